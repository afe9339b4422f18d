package io.argosy.broker.state.queue;

import com.github.luben.zstd.Zstd;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.records.RecordCodec;
import java.nio.ByteBuffer;

/** Encodes the data of a sparse row, whose layout the package {@code state.history} specifies. Other payloads are commands. */
public final class SparsePayload {

    /** No command has this kind. */
    private static final byte MARK = -1;

    private static final int CODEC_POSITION = 1;
    private static final int COUNT_POSITION = 2;
    private static final int COMMAND_BYTES_POSITION = 4;
    private static final int HEADER_BYTES = 8;

    /** The higher levels are slow, and are needed only where a producer has compressed better than the first one. */
    private static final int[] LEVELS = {3, 9, 19};

    private SparsePayload() {}

    /**
     * Compresses a command at the lowest level that reaches the wanted size, or else at the highest.
     *
     * @param codec the producer's codec, with which consumers receive the messages
     */
    public static MessagePayload encode(MessagePayload command, int count, RecordCodec codec, long wantedBytes) {
        byte[] plain = command.copy().bytes().array();
        byte[] frame = Zstd.compress(plain, LEVELS[0]);
        for (int i = 1; i < LEVELS.length && frame.length > wantedBytes; i++) {
            frame = Zstd.compress(plain, LEVELS[i]);
        }
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + frame.length);
        bytes.put(MARK).put((byte) codec.code()).putChar((char) count).putInt(plain.length);
        return new MessagePayload(bytes.put(frame).flip(), command.firstOrdinal());
    }

    /** Returns 0 unless the payload is sparse. */
    static int survivorCount(MessagePayload payload) {
        ByteBuffer bytes = payload.bytes();
        return bytes.get(bytes.position()) == MARK ? bytes.getChar(bytes.position() + COUNT_POSITION) : 0;
    }

    /** Returns the producer's codec of any payload. */
    public static RecordCodec codecOf(MessagePayload payload) {
        return survivorCount(payload) == 0
                ? MessageEntry.of(payload).codec()
                : RecordCodec.ofCode(payload.bytes().slice().get(CODEC_POSITION));
    }

    /** Returns the batch of any payload. Survivors are numbered consecutively in it, so it is not for consumers. */
    public static MessageEntry batchOf(MessagePayload payload) {
        if (survivorCount(payload) == 0) {
            return MessageEntry.of(payload);
        }
        ByteBuffer bytes = payload.bytes().slice();
        byte[] frame = new byte[bytes.limit() - HEADER_BYTES];
        bytes.get(HEADER_BYTES, frame);
        byte[] command = Zstd.decompress(frame, bytes.getInt(COMMAND_BYTES_POSITION));
        return MessageEntry.of(new MessagePayload(ByteBuffer.wrap(command), payload.firstOrdinal()));
    }
}
