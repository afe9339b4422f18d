package io.argosy.broker.state.records;

import java.nio.ByteBuffer;

/**
 * Copies records of a stored batch into batches of their own. The records keep their timestamps and producer fields,
 * and the base offset of a slice is the position of its first record in the batch that was sent. Not thread-safe.
 */
public final class RecordBatchSlicer {

    /** Compressing less gains little, and starting a compressor is slow. */
    private static final int COMPRESSED_BYTES_MIN = 512;

    private final RecordBatch source;
    private final RecordCursor cursor;
    private final RecordCodec codec;

    public RecordBatchSlicer(RecordBatch source, RecordCodec codec) {
        this.codec = codec;
        this.source = source;
        this.cursor = source.cursor();
    }

    /** Returns the records with the indexes, which must follow those of the previous call, numbered from position {@code first} on. */
    public RecordBatch slice(int[] indexes, int first) {
        int count = indexes.length;
        var builder = new RecordBatchBuilder(cursor.recordsBytes() / source.count() * count, Integer.MAX_VALUE);
        long maxTimestampMillis = -1;
        while (builder.count() < count && cursor.next()) {
            if (cursor.index() == indexes[builder.count()]) {
                builder.addCopyOf(cursor);
                maxTimestampMillis = Math.max(maxTimestampMillis, cursor.timestampMillis());
            }
        }
        ByteBuffer plain = builder.records();
        ByteBuffer compressed = plain.remaining() < COMPRESSED_BYTES_MIN ? plain : codec.compress(plain);
        boolean isSmaller = compressed.remaining() < plain.remaining();
        ByteBuffer records = isSmaller ? compressed : plain;
        ByteBuffer batch = ByteBuffer.allocate(RecordBatch.HEADER_BYTES + records.remaining())
                .put(source.bytes().limit(RecordBatch.HEADER_BYTES))
                .put(records)
                .flip();
        int attributes = batch.getShort(RecordBatch.ATTRIBUTES_POSITION) & ~RecordBatch.CODEC_MASK;
        batch.putLong(0, (long) source.firstIndex() + first)
                .putInt(RecordBatch.LENGTH_POSITION, batch.limit() - RecordBatch.LEADER_EPOCH_POSITION)
                .putShort(RecordBatch.ATTRIBUTES_POSITION, (short) (isSmaller ? attributes | codec.code() : attributes))
                .putInt(RecordBatch.LAST_OFFSET_DELTA_POSITION, count - 1)
                .putLong(RecordBatch.MAX_TIMESTAMP_POSITION, maxTimestampMillis)
                .putInt(RecordBatch.COUNT_POSITION, count);
        if (source.isIdempotent()) {
            batch.putInt(RecordBatch.BASE_SEQUENCE_POSITION, RecordBatch.sequenceAfter(source.baseSequence(), first));
        }
        return RecordBatch.of(batch.putInt(RecordBatch.CHECKSUM_POSITION, RecordBatch.checksumOf(batch)));
    }
}
