package io.argosy.broker.state.queue;

import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordBatchSlicer;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.raft.OpenFileRange;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A record batch for a Kafka consumer, which receives the {@link #prefix} and then the {@link #rest}.
 *
 * @param endOffset the offset after the last record
 * @param batch the batch without its base offset and leader epoch, from index 0. It can be a view of a log entry
 * @param restInFile if not null, the bytes that follow the prefix. {@code batch} then has only the header, and the methods that
 *     need the records must not be called
 */
public record FetchedRecordBatch(
        long baseOffset,
        long endOffset,
        ByteBuffer batch,
        @Nullable OpenFileRange restInFile) {

    /** Creates a batch that is in memory. */
    public FetchedRecordBatch(long baseOffset, long endOffset, ByteBuffer batch) {
        this(baseOffset, endOffset, batch, null);
    }

    /**
     * Rewrites the batches of one queue for a client that would deliver the records of skip markers (ADR 83). Beside
     * other batches, markers become gaps. Otherwise, each becomes a batch that looks compacted: its record precedes the
     * requested offset, so the client discards it, and continues after the batch's last offset.
     */
    public static List<FetchedRecordBatch> hideMarkerRecords(List<FetchedRecordBatch> batches, long requestedOffset) {
        List<FetchedRecordBatch> visible =
                batches.stream().filter(each -> !each.isMarker()).toList();
        // The markers are not merged, because Sarama advances by only one offset for each.
        return visible.isEmpty()
                ? batches.stream()
                        .map(marker -> marker.startingAt(requestedOffset - 1))
                        .toList()
                : visible;
    }

    public FetchedRecordBatch withoutRecordsBefore(long offset) {
        if (offset <= baseOffset) {
            return this;
        }
        return slice(offset, endOffset, RecordBatch.of(batch).codec());
    }

    /** Returns the records in [first, end), or the whole batch if they are most of it, or would be no smaller. */
    public FetchedRecordBatch reducedTo(long first, long end) {
        if (2 * (end - first) > endOffset - baseOffset) {
            return this;
        }
        FetchedRecordBatch part = slice(first, end, RecordCodec.NONE);
        return part.sizeBytes() < sizeBytes() ? part : this;
    }

    private FetchedRecordBatch slice(long first, long end, RecordCodec codec) {
        int firstIndex = (int) (first - baseOffset);
        int[] indexes = IntStream.range(firstIndex, (int) (end - baseOffset)).toArray();
        RecordBatch part = new RecordBatchSlicer(RecordBatch.of(batch), codec).slice(indexes, firstIndex);
        return new FetchedRecordBatch(first, end, part.bytes());
    }

    private boolean isMarker() {
        return (batch.getShort(RecordBatch.ATTRIBUTES_POSITION) & RecordBatch.CONTROL_FLAG) != 0;
    }

    private FetchedRecordBatch startingAt(long offset) {
        ByteBuffer copy = ByteBuffer.allocate(sizeBytes())
                .put(0, batch, 0, sizeBytes())
                .putInt(RecordBatch.LAST_OFFSET_DELTA_POSITION, (int)
                        Math.min(Integer.MAX_VALUE, endOffset - 1 - offset));
        copy.putInt(RecordBatch.CHECKSUM_POSITION, RecordBatch.checksumOf(copy));
        return new FetchedRecordBatch(offset, endOffset, copy);
    }

    public int recordCount() {
        return batch.getInt(RecordBatch.COUNT_POSITION);
    }

    public int sizeBytes() {
        return restInFile == null ? batch.limit() : RecordBatch.FORMAT_POSITION + restInFile.sizeBytes();
    }

    /** Returns the base offset, the length and the leader epoch, which the checksum does not cover. */
    public ByteBuffer prefix(int leaderEpoch) {
        return ByteBuffer.allocate(RecordBatch.FORMAT_POSITION)
                .putLong(baseOffset)
                .putInt(batch.getInt(RecordBatch.LENGTH_POSITION))
                .putInt(leaderEpoch)
                .flip();
    }

    public ByteBuffer rest() {
        return batch.slice(RecordBatch.FORMAT_POSITION, sizeBytes() - RecordBatch.FORMAT_POSITION);
    }

    public void writeTo(ByteBuffer target, int leaderEpoch) {
        target.put(prefix(leaderEpoch)).put(rest());
    }
}
