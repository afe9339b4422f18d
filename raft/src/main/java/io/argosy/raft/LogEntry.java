package io.argosy.raft;

import io.argosy.wire.grpc.ByteBufferWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * An immutable Raft log entry. It is encoded as one big-endian frame, with the same bytes on the network and on every
 * replica's disk:
 *
 * <pre>
 * field         offset  sizeBytes  meaning
 * payloadBytes       0          4  length of the payload, 0 to {@link #PAYLOAD_BYTES_MAX}
 * index              4          8  log index, from 1
 * term              12          8  term of the leader that created the entry, from 0
 * type              20          1  {@link EntryType#code()}
 * version           21          1  frame layout, 1
 * reserved          22          2  0
 * payloadCrc        24          4  CRC-32C of the payload
 * headerCrc         28          4  CRC-32C of bytes 0 to 27
 * payload           32          n
 * </pre>
 *
 * <p>The header has its own checksum, so that a corrupt length is not mistaken for a torn write. The payload checksum
 * can be computed outside the event loop, before the index and term are known.
 */
public final class LogEntry {

    public static final int HEADER_BYTES = 32;
    public static final int PAYLOAD_CRC_POSITION = 24;
    public static final int PAYLOAD_BYTES_MAX = 16 << 20;
    private static final byte VERSION = 1;

    private final long index;
    private final long term;
    private final EntryType type;
    private final ByteBuffer payload;
    private final int payloadCrc;

    private LogEntry(long index, long term, EntryType type, ByteBuffer payload, int payloadCrc) {
        this.index = index;
        this.term = term;
        this.type = type;
        this.payload = payload;
        this.payloadCrc = payloadCrc;
    }

    /**
     * Creates an entry without copying the payload.
     *
     * @param payload the bytes from position to limit, which must not change afterwards
     * @param payloadCrc the {@link #crcOf(ByteBuffer)} of the payload
     */
    public static LogEntry of(long index, long term, EntryType type, ByteBuffer payload, int payloadCrc) {
        if (index < 1 || term < 0) {
            throw new IllegalArgumentException("index " + index + " or term " + term + " out of range");
        }
        if (payload.remaining() > PAYLOAD_BYTES_MAX) {
            throw new IllegalArgumentException("payload of " + payload.remaining() + " bytes");
        }
        return new LogEntry(index, term, type, payload.duplicate(), payloadCrc);
    }

    /** Like {@link #of(long, long, EntryType, ByteBuffer, int)}, but computes the checksum. */
    public static LogEntry of(long index, long term, EntryType type, ByteBuffer payload) {
        return of(index, term, type, payload, crcOf(payload));
    }

    /** Returns the CRC-32C of the remaining bytes, without changing the buffer's position or limit. */
    public static int crcOf(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }

    public long index() {
        return index;
    }

    public long term() {
        return term;
    }

    public EntryType type() {
        return type;
    }

    /** Returns a read-only view of the payload with an independent position. */
    public ByteBuffer payload() {
        return payload.asReadOnlyBuffer();
    }

    /**
     * Returns an equal entry that is safe to keep for a long time, copying the payload if necessary. The payload of an
     * entry that came from the disk or the network may be a small slice of a large buffer, and would keep that whole
     * buffer in memory.
     */
    @SuppressWarnings("ByteBufferBackingArray") // Only the length of the array is read.
    public LogEntry withUnsharedPayload() {
        if (payload.hasArray() && payload.array().length / 2 <= payload.remaining()) {
            return this;
        }
        ByteBuffer own = ByteBuffer.allocate(payload.remaining()).put(payload.duplicate());
        return new LogEntry(index, term, type, own.flip(), payloadCrc);
    }

    /** Writes the payload to the stream, as {@link ByteBufferWriter#write} does. */
    public void writePayload(OutputStream target, byte[] scratch) throws IOException {
        ByteBufferWriter.write(payload, target, scratch);
    }

    public int payloadBytes() {
        return payload.remaining();
    }

    public int payloadCrc() {
        return payloadCrc;
    }

    /** Returns the size of the header plus the payload. */
    public int frameBytes() {
        return HEADER_BYTES + payload.remaining();
    }

    public void encodeHeader(ByteBuffer target) {
        int start = target.position();
        target.putInt(payload.remaining())
                .putLong(index)
                .putLong(term)
                .put(type.code())
                .put(VERSION)
                .putShort((short) 0)
                .putInt(payloadCrc);
        target.putInt(crcOf(target.duplicate().position(start).limit(start + HEADER_BYTES - 4)));
    }

    /** The result of {@link #decode}. Only a complete frame with valid checksums yields an entry. */
    public sealed interface DecodeResult {
        record Complete(LogEntry entry) implements DecodeResult {}

        /** The result when the buffer ends before the encoded entry is complete. */
        record Truncated() implements DecodeResult {}

        /**
         * The header fails its checksum or has invalid values, so none of its fields can be trusted, not even the
         * length.
         */
        record BadHeader(String reason) implements DecodeResult {}

        /** The header is valid but the payload fails its checksum. The index, term and length are known. */
        record BadPayload(long index, long term, int payloadBytes) implements DecodeResult {}
    }

    /** Decodes one frame and verifies both checksums. Advances the position only for {@link DecodeResult.Complete}. */
    public static DecodeResult decode(ByteBuffer source) {
        if (source.remaining() < HEADER_BYTES) {
            return new DecodeResult.Truncated();
        }
        int start = source.position();
        if (source.getInt(start + 28)
                != crcOf(source.duplicate().position(start).limit(start + 28))) {
            return new DecodeResult.BadHeader("header checksum");
        }
        int payloadBytes = source.getInt(start);
        long index = source.getLong(start + 4);
        long term = source.getLong(start + 12);
        if (payloadBytes < 0 || payloadBytes > PAYLOAD_BYTES_MAX || index < 1 || term < 0) {
            return new DecodeResult.BadHeader("length " + payloadBytes + ", index " + index + ", term " + term);
        }
        if (source.get(start + 21) != VERSION) {
            return new DecodeResult.BadHeader("frame version " + source.get(start + 21));
        }
        EntryType type;
        try {
            type = EntryType.ofCode(source.get(start + 20));
        } catch (IllegalArgumentException e) {
            return new DecodeResult.BadHeader("entry type " + source.get(start + 20));
        }
        if (source.remaining() < HEADER_BYTES + payloadBytes) {
            return new DecodeResult.Truncated();
        }
        ByteBuffer payload = source.slice(start + HEADER_BYTES, payloadBytes);
        int payloadCrc = source.getInt(start + PAYLOAD_CRC_POSITION);
        if (crcOf(payload) != payloadCrc) {
            return new DecodeResult.BadPayload(index, term, payloadBytes);
        }
        source.position(start + HEADER_BYTES + payloadBytes);
        return new DecodeResult.Complete(new LogEntry(index, term, type, payload, payloadCrc));
    }

    @Override
    public String toString() {
        return type + "(" + index + "@" + term + ", " + payload.remaining() + "B)";
    }
}
