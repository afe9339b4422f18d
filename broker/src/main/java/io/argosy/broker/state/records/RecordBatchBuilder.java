package io.argosy.broker.state.records;

import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds an uncompressed record batch whose records have the broker's store time, unless they are given another. Not thread-safe. */
public final class RecordBatchBuilder {
    private static final int TRANSACTIONAL_CONTROL_FLAGS = 0x30;
    private static final int VARINT_BYTES_MAX = 5;

    private final int bytesMax;
    private ByteBuffer batch;
    private int count;

    private ByteBuffer headers = ByteBuffer.allocate(0);
    private int headerCount;
    private long timestampDelta;

    private long timestampDeltaMax = Long.MIN_VALUE;
    private boolean hasTimestampDeltas;

    /** @param bytesMax the maximum size of the batch, unless its first record is larger */
    public RecordBatchBuilder(int expectedRecordsBytes, int bytesMax) {
        this.bytesMax = bytesMax;
        this.batch = ByteBuffer.allocate(
                        RecordBatch.HEADER_BYTES + Math.max(0, Math.min(expectedRecordsBytes, bytesMax)))
                .position(RecordBatch.HEADER_BYTES);
    }

    /**
     * Returns a batch that takes one offset, and that clients hide from applications: the commit marker of an empty
     * transaction. A batch without records would not do, because KafkaJS fetches it again forever.
     */
    public static ByteBuffer skipMarker(long timestampMillis) {
        var builder = new RecordBatchBuilder(0, 0);
        // The key is a version and the type, and the value is a version and the coordinator's epoch.
        builder.add(ByteBuffer.wrap(new byte[] {0, 0, 0, 1}), ByteBuffer.allocate(6));
        return builder.build(TRANSACTIONAL_CONTROL_FLAGS, timestampMillis, 0, (short) 0);
    }

    /** Encodes the key and headers of the cursor's record as a record without a value, outside of any batch. */
    public static ByteBuffer encodeKeyAndHeaders(RecordCursor record) {
        var builder = new RecordBatchBuilder(0, 0);
        builder.addHeadersOf(record);
        builder.add(record.key(), null);
        return builder.records();
    }

    /** Returns a cursor on a result of {@link #encodeKeyAndHeaders}; empty if the bytes are anything else. */
    public static Optional<RecordCursor> decodeKeyAndHeaders(ByteBuffer encoded) {
        RecordCursor record = new RecordCursor(encoded.slice(), 1, 0, false);
        try {
            record.next();
            while (record.nextHeader()) {
                // Reading a header validates it.
            }
            return Optional.of(record);
        } catch (InvalidBatchException malformed) {
            return Optional.empty();
        }
    }

    /** Adds a header to the next record. */
    public void addHeader(ByteBuffer name, @Nullable ByteBuffer value) {
        headers = withSpace(headers, stringBytes(name) + stringBytes(value));
        putString(headers, name);
        putString(headers, value);
        headerCount++;
    }

    /** Adds all headers of the cursor's record to the next record. */
    public void addHeadersOf(RecordCursor record) {
        record.rewindHeaders();
        while (record.nextHeader()) {
            addHeader(record.headerName(), record.headerValue());
        }
    }

    /** Sets the difference between the next record's timestamp and the store time. */
    public void setTimestampDelta(long millis) {
        timestampDelta = millis;
    }

    /** Adds a record with the headers and the timestamp that were given since the last call, and returns false if it does not fit. */
    public boolean add(@Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        int length = Byte.BYTES
                + varintBytes(timestampDelta)
                + varintBytes(count)
                + stringBytes(key)
                + stringBytes(value)
                + varintBytes(headerCount)
                + headers.position();
        boolean fits = count == 0 || batch.position() + varintBytes(length) + length <= bytesMax;
        if (fits) {
            batch = withSpace(batch, VARINT_BYTES_MAX + length);
            putVarint(batch, length);
            batch.put((byte) 0); // The attributes.
            putVarint(batch, timestampDelta);
            putVarint(batch, count++);
            putString(batch, key);
            putString(batch, value);
            putVarint(batch, headerCount);
            batch.put(headers.flip());
            timestampDeltaMax = Math.max(timestampDeltaMax, timestampDelta);
            hasTimestampDeltas |= timestampDelta != 0;
        }
        headers.clear();
        headerCount = 0;
        timestampDelta = 0;
        return fits;
    }

    /** Adds the cursor's record with only its offset changed. Its timestamp is relative to that of its old batch. */
    void addCopyOf(RecordCursor record) {
        ByteBuffer head = record.bytesBeforeOffset();
        ByteBuffer tail = record.bytesAfterOffset();
        int length = head.remaining() + varintBytes(count) + tail.remaining();
        batch = withSpace(batch, VARINT_BYTES_MAX + length);
        putVarint(batch, length);
        putVarint(batch.put(head), count++);
        batch.put(tail);
    }

    /** Returns the encoded records without a batch header. */
    ByteBuffer records() {
        return batch.slice(RecordBatch.HEADER_BYTES, batch.position() - RecordBatch.HEADER_BYTES);
    }

    public int count() {
        return count;
    }

    /** Finishes the batch. As in a stored batch, the base offset and the leader epoch are not set. */
    public ByteBuffer build(long storeTimeMillis) {
        return build(hasTimestampDeltas ? 0 : RecordBatch.LOG_APPEND_TIME_FLAG, storeTimeMillis, -1, (short) -1);
    }

    private ByteBuffer build(int attributes, long timestampMillis, long producerId, short producerEpoch) {
        batch.flip()
                .putInt(RecordBatch.LENGTH_POSITION, batch.limit() - RecordBatch.LEADER_EPOCH_POSITION)
                .put(RecordBatch.FORMAT_POSITION, RecordBatch.FORMAT)
                .putShort(RecordBatch.ATTRIBUTES_POSITION, (short) attributes)
                .putInt(RecordBatch.LAST_OFFSET_DELTA_POSITION, count - 1)
                .putLong(RecordBatch.BASE_TIMESTAMP_POSITION, timestampMillis)
                .putLong(
                        RecordBatch.MAX_TIMESTAMP_POSITION,
                        timestampMillis + (hasTimestampDeltas ? timestampDeltaMax : 0))
                .putLong(RecordBatch.PRODUCER_ID_POSITION, producerId)
                .putShort(RecordBatch.PRODUCER_EPOCH_POSITION, producerEpoch)
                .putInt(RecordBatch.BASE_SEQUENCE_POSITION, -1)
                .putInt(RecordBatch.COUNT_POSITION, count);
        return batch.putInt(RecordBatch.CHECKSUM_POSITION, RecordBatch.checksumOf(batch));
    }

    private static ByteBuffer withSpace(ByteBuffer buffer, int bytes) {
        return buffer.remaining() >= bytes
                ? buffer
                : ByteBuffer.allocate(Math.max(buffer.position() + bytes, 2 * buffer.capacity()))
                        .put(buffer.flip());
    }

    private static int stringBytes(@Nullable ByteBuffer string) {
        return string == null ? 1 : varintBytes(string.remaining()) + string.remaining();
    }

    private static void putString(ByteBuffer target, @Nullable ByteBuffer string) {
        putVarint(target, string == null ? -1 : string.remaining());
        if (string != null) {
            target.put(string.duplicate());
        }
    }

    /** Returns the size of a number: 7 bits per byte, including one bit for the sign. */
    private static int varintBytes(long value) {
        return (Long.SIZE - Long.numberOfLeadingZeros(value < 0 ? ~value : value)) / 7 + 1;
    }

    private static void putVarint(ByteBuffer target, long value) {
        long zigzag = (value << 1) ^ (value >> 63);
        for (; zigzag >>> 7 != 0; zigzag >>>= 7) {
            target.put((byte) (zigzag | 0x80));
        }
        target.put((byte) zigzag);
    }
}
