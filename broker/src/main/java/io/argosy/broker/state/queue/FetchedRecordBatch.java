package io.argosy.broker.state.queue;

import io.argosy.broker.state.records.RecordBatch;
import java.nio.ByteBuffer;

/**
 * A record batch for a Kafka consumer, which receives the {@link #prefix} and then the {@link #rest}.
 *
 * @param endOffset the offset after the last record
 * @param batch the batch without its base offset and leader epoch, from index 0. It can be a view of a log entry
 */
public record FetchedRecordBatch(long baseOffset, long endOffset, ByteBuffer batch) {
    /** With a real epoch, clients would validate their position after a failover, which never truncates a queue. */
    private static final int NO_LEADER_EPOCH = -1;

    public int sizeBytes() {
        return batch.limit();
    }

    /** Returns the base offset, the length and the leader epoch, which the checksum does not cover. */
    public ByteBuffer prefix() {
        return ByteBuffer.allocate(RecordBatch.FORMAT_POSITION)
                .putLong(baseOffset)
                .putInt(batch.getInt(RecordBatch.LENGTH_POSITION))
                .putInt(NO_LEADER_EPOCH)
                .flip();
    }

    public ByteBuffer rest() {
        return batch.slice(RecordBatch.FORMAT_POSITION, sizeBytes() - RecordBatch.FORMAT_POSITION);
    }

    public void writeTo(ByteBuffer target) {
        target.put(prefix()).put(rest());
    }
}
