package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.history.MessageRow;
import io.argosy.broker.state.store.LogIndexLruCache;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A sparse row as readers need it: with one batch for each run of consecutive offsets. Immutable. */
final class SplitRow {

    /** Holds the largest Kafka batch with the most runs. */
    private static final long CACHE_BYTES = 24 << 20;

    private static final int OBJECT_OVERHEAD_BYTES = 104;

    private final ConsecutiveMessageRange range;

    /** By the position of a run's first message. */
    private final @Nullable MessagePayload[] runs;

    private final int sizeBytes;

    SplitRow(ConsecutiveMessageRange range, MessagePayload payload) {
        this.range = range;
        runs = new @Nullable MessagePayload[range.count()];
        // The batch has been sliced before, so it needs no topic name.
        MessageEntry.Slicer slicer = SparsePayload.batchOf(payload).slicer(range, "", SparsePayload.codecOf(payload));
        long bytes = 4 * OBJECT_OVERHEAD_BYTES + (long) Integer.BYTES * runs.length;
        for (Survivors.Runs run = range.runs(); run.next(); ) {
            if (!run.isGap) {
                int first = run.survivorsBefore;
                MessagePayload batch = slicer.copy(
                        IntStream.range(first, first + run.end - run.start).toArray(), run.start);
                runs[run.start] = batch;
                bytes += batch.sizeBytes() + OBJECT_OVERHEAD_BYTES;
            }
        }
        sizeBytes = Math.toIntExact(bytes);
    }

    static LogIndexLruCache<SplitRow> newCache() {
        return new LogIndexLruCache<>(CACHE_BYTES, row -> row.sizeBytes);
    }

    static long cacheKey(ConsecutiveMessageRange sparse) {
        return sparse.logIndex() << Character.SIZE | sparse.firstOrdinal();
    }

    /** Passes only remove messages, so their number identifies the version of a row. */
    boolean isOf(ConsecutiveMessageRange sparse) {
        return cacheKey(range) == cacheKey(sparse) && range.storedCount() == sparse.storedCount();
    }

    MessageRow rowOf(int topicId, int queueId, ConsecutiveMessageRange part) {
        ConsecutiveMessageRange run = part.whole();
        MessagePayload batch = Objects.requireNonNull(runs[(int) (run.baseOffset() - range.baseOffset())]);
        return new MessageRow(topicId, queueId, run.baseOffset(), run.endOffset(), batch);
    }
}
