package io.argosy.broker.state.queue;

import static java.util.Objects.requireNonNull;

import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordCursor;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the messages of a range as Kafka consumers see them, with their offsets. The stored batch can begin before the
 * range and end after it. Lost messages, and those that only one consumer group receives, are omitted. Not thread-safe.
 */
public final class RangeRecordCursor {

    private final MessageEntry entry;
    private final ConsecutiveMessageRange range;
    private @Nullable RecordCursor records;
    private long batchBaseOffset;
    private long offset;

    RangeRecordCursor(MessageEntry entry, ConsecutiveMessageRange range) {
        this.entry = entry;
        this.range = range;
        this.offset = entry.isHiddenFromKafka() ? range.endOffset() : range.baseOffset() - 1;
    }

    /** Moves to the next record, and returns false if there is none. */
    public boolean next() {
        if (++offset >= range.endOffset()) {
            return false;
        }
        do {
            if (records == null || !records.next()) {
                FetchedRecordBatch part = entry.toRecordBatch(
                        range.subRange(offset, range.endOffset()), MessageEntry.EXPANDED_RECORDS_BYTES);
                records = RecordBatch.of(part.batch()).cursor();
                batchBaseOffset = part.baseOffset();
            }
        } while (batchBaseOffset + records.index() < offset);
        return true;
    }

    public long offset() {
        return offset;
    }

    /** Returns the current record. The caller must not move it to another one. */
    public RecordCursor record() {
        return requireNonNull(records);
    }
}
