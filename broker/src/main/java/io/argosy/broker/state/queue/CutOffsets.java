package io.argosy.broker.state.queue;

import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.StartOffsets;
import io.argosy.broker.state.store.StateStore;
import java.util.function.BooleanSupplier;

/**
 * Knows which deleted offsets of a queue a reader may skip without an error (docs/adr/0113). These are the offsets from the queue's
 * <i>skip floor</i> to the end of its last cut for space. Each of them was cut and counted as a loss, and no other deletion has followed.
 * Below feature level 23, the skip floor is 0. For these readers, the deletion of acknowledged messages between unread ones is a cut too (docs/adr/0112). The applier thread writes; any thread may read, without blocking.
 */
public final class CutOffsets {

    /** Tells which messages of a deletion are counted as a loss, for a consumer group or for the topic. */
    @FunctionalInterface
    public interface LossCounter {
        /** Returns the lowest retained offset from which all offsets below {@code end} will be counted; {@code end} if there is none. */
        long startOfCountedLoss(int topicId, int queueId, long end, DeleteBefore.Cause cause);
    }

    private final StartOffsets cutEnds;
    private final StartOffsets skipFloors;
    private final StartOffsets contiguousStarts;
    private BooleanSupplier storesSkipFloors = () -> false;
    private LossCounter lossCounter = (topicId, queueId, end, cause) -> end;

    CutOffsets(StateStore store) {
        cutEnds = StartOffsets.ofCuts(store);
        skipFloors = StartOffsets.ofSkipFloors(store);
        contiguousStarts = StartOffsets.ofContiguousStarts(store);
    }

    /** Call this before the first entry is applied. */
    public void setLossCounter(BooleanSupplier enabled, LossCounter counter) {
        storesSkipFloors = enabled;
        lossCounter = counter;
    }

    /** Returns whether a message at or after the offset was deleted for lack of space. */
    boolean wasCutFrom(int topicId, int queueId, long offset) {
        return offset >= 0 && offset < cutEnds.get(topicId, queueId);
    }

    boolean isCountedCutFrom(int topicId, int queueId, long offset) {
        return wasCutFrom(topicId, queueId, offset) && offset >= skipFloors.get(topicId, queueId);
    }

    boolean hasContiguousStarts(int topicId) {
        return contiguousStarts.hasTopic(topicId);
    }

    long contiguousStart(int topicId, int queueId) {
        return contiguousStarts.get(topicId, queueId);
    }

    /** Records that the offsets from the queue's {@linkplain QueueOffsetRanges#contiguousStart contiguous start} up to {@code end} are being deleted. */
    void onDeletion(int topicId, int queueId, long start, long end, DeleteBefore.Cause cause) {
        if (end <= start) {
            return;
        }
        if (storesSkipFloors.getAsBoolean()) {
            raiseSkipFloor(topicId, queueId, end, cause);
        }
        if (isCut(cause)) {
            cutEnds.raise(topicId, queueId, end);
        }
        if (cause == DeleteBefore.Cause.ACKNOWLEDGED) {
            contiguousStarts.raise(topicId, queueId, end);
        }
    }

    private static boolean isCut(DeleteBefore.Cause cause) {
        return cause == DeleteBefore.Cause.SPACE || cause == DeleteBefore.Cause.ACKNOWLEDGED;
    }

    private void raiseSkipFloor(int topicId, int queueId, long end, DeleteBefore.Cause cause) {
        long lastCutEnd = cutEnds.get(topicId, queueId);
        if (!isCut(cause)) {
            // Unlike the new start offset, this value needs no write when the next messages expire.
            skipFloors.raise(topicId, queueId, lastCutEnd);
            return;
        }
        long countedFrom = lossCounter.startOfCountedLoss(topicId, queueId, end, cause);
        if (countedFrom > lastCutEnd) {
            skipFloors.raise(topicId, queueId, countedFrom);
        }
    }

    void onTopicDeleted(int topicId) {
        cutEnds.onTopicDeleted(topicId);
        skipFloors.onTopicDeleted(topicId);
        contiguousStarts.onTopicDeleted(topicId);
    }

    void writeTo(StateStore.Batch batch) {
        cutEnds.writeTo(batch);
        skipFloors.writeTo(batch);
        contiguousStarts.writeTo(batch);
    }

    /** A reader that sees the end of a cut must also see its skip floor. */
    void publishChanges() {
        skipFloors.publishChanges();
        cutEnds.publishChanges();
        contiguousStarts.publishChanges();
    }

    void reload(StateStore store) {
        skipFloors.reload(store);
        cutEnds.reload(store);
        contiguousStarts.reload(store);
    }
}
