package io.argosy.chaos.history;

import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/** A test message's body: an ID (8 bytes), a checksum of the other bytes (4), and padding derived from the ID. */
public final class TestMessageBody {

    private static final int HEADER_BYTES = 12;

    private TestMessageBody() {}

    public static byte[] of(long id, int sizeBytes) {
        ByteBuffer body = ByteBuffer.allocate(Math.max(HEADER_BYTES, sizeBytes));
        body.putLong(id).putInt(0);
        long filling = id;
        while (body.hasRemaining()) {
            filling = filling * 6364136223846793005L + 1442695040888963407L;
            body.put((byte) (filling >>> 56));
        }
        return body.putInt(8, checksum(body.array())).array();
    }

    /** Returns the ID stored in a body, or empty if the body is corrupt. */
    public static OptionalLong parseId(byte[] bytes) {
        ByteBuffer body = ByteBuffer.wrap(bytes);
        return bytes.length >= HEADER_BYTES && body.getInt(8) == checksum(bytes)
                ? OptionalLong.of(body.getLong(0))
                : OptionalLong.empty();
    }

    /**
     * Returns whether the message's transaction commits (70 % do). The result depends only on the ID, so every producer
     * responds to a transaction status check the same way.
     */
    public static boolean shouldCommitTransaction(long id) {
        return Math.floorMod(id * 2654435761L, 10) < 7;
    }

    private static int checksum(byte[] body) {
        CRC32C crc = new CRC32C();
        crc.update(body, 0, 8);
        crc.update(body, HEADER_BYTES, body.length - HEADER_BYTES);
        return (int) crc.getValue();
    }
}
