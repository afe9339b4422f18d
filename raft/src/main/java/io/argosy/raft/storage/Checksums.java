package io.argosy.raft.storage;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Computes the CRC-32C checksums of the storage files. Instances are not thread-safe. */
final class Checksums {

    private final CRC32C crc = new CRC32C();
    private final ByteBuffer epochAndPositionSeed = ByteBuffer.allocate(16);

    /** Returns the CRC-32C of a range of the buffer, without changing its position or limit. */
    static int of(ByteBuffer bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().limit(from + length).position(from));
        return (int) crc.getValue();
    }

    /**
     * Returns the CRC-32C of a range of the buffer, seeded with the segment's random ID ({@code epoch}) and the file
     * position. The seed ties a record to its location. The same bytes then fail verification anywhere else, such as in
     * a reused file or inside a message body. Leaves the buffer's position and limit unchanged.
     */
    int seededCrc(long epoch, long position, ByteBuffer bytes, int from, int length) {
        crc.reset();
        epochAndPositionSeed.clear();
        epochAndPositionSeed.putLong(epoch).putLong(position).flip();
        crc.update(epochAndPositionSeed);
        return update(bytes, from, length);
    }

    private int update(ByteBuffer bytes, int from, int length) {
        int limit = bytes.limit();
        int position = bytes.position();
        bytes.limit(from + length).position(from);
        crc.update(bytes);
        bytes.limit(limit).position(position);
        return (int) crc.getValue();
    }

    void reset() {
        crc.reset();
    }

    void add(ByteBuffer bytes, int from, int length) {
        update(bytes, from, length);
    }

    int value() {
        return (int) crc.getValue();
    }
}
