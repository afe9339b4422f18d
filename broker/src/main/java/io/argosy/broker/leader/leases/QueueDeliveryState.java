package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.QueueProgress;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The leader's in-memory delivery state for one consumer group in one queue. It has the group's progress, including
 * changes that are not replicated yet, and the messages that can be delivered next. A {@link SubscriptionDispatcher}
 * has one instance per queue.
 */
public final class QueueDeliveryState {

    public final GroupQueueKey key;
    final QueueProgress progress;
    /** By {@link UnackedRange#lastOffset}. */
    final NavigableMap<Long, UnackedRange> deliveries = new TreeMap<>();

    /** The messages that wait for redelivery, except {@link PoisonMessageDetector#waitingSuspects}. */
    final NavigableMap<Long, UnackedRange> redeliverable = new TreeMap<>();

    final LastAttemptIndex lastAttempts = new LastAttemptIndex(this::waitingForRedelivery);
    /** The part of {@link #deliveries} in the state {@link UnackedRange.State#EXPIRED}. */
    final NavigableMap<Long, UnackedRange> expired = new TreeMap<>();
    /**
     * The end of each skipped interval that is too long for the bitmap of acknowledgements, by its first offset. Delivery passes it
     * at once, and the progress when all earlier messages are acknowledged. A new leader finds it again.
     */
    final NavigableMap<Long, Long> longGaps = new TreeMap<>();

    /** The number of messages in {@link #expired}. */
    int expiredCount;

    /** The offset that was last redelivered as a probe of {@link FailingConsumerBackoff}. */
    long lastRedeliveredBackoffProbeOffset = -1;

    /** The queue's newest offset, if it was just delivered as a backoff probe; otherwise -1. */
    long newMessageBackoffProbeOffset = -1;

    final PoisonMessageDetector poisonMessageDetector;
    /** The queue's end offset, which is one past the last committed message that this replica has applied. */
    long endOffset;
    /** Whether this queue is in the dispatcher's round-robin list of queues that may have messages to deliver. */
    boolean inReadyQueues;
    /** Whether the next messages are in an offloaded file that is being downloaded. Nothing is leased meanwhile. */
    boolean awaitsDownload;
    /** Messages matching no filter were skipped up to this offset. Reset when {@link #filterSetVersion} changes. */
    long unmatchedSkippedUpToOffset;

    int filterSetVersion;
    /**
     * The offset up to which a FIFO queue's messages have been tested against the connected consumers' filters
     * ({@link #onlineFilterMatches}). A tested message that matches no filter is set aside, so that it does not block its ordering
     * key.
     */
    long onlineFiltersTestedUpToOffset;

    List<FilterMatchOffsets> onlineFilterMatches = List.of();
    /** The base offset when the last filter scan started. Prevents a second scan from the same offset. */
    long lastFilterScanOffset = -1;
    /** The bytes charged to the leader's memory limit for acknowledgements above the base offset. */
    long ackTrackingBytes;
    /** The scheduler that delivers messages with the same ordering key in order; empty unless the topic is FIFO. */
    final Optional<FifoDeliveryScheduler> fifoScheduler;

    QueueDeliveryState(
            GroupQueueKey key,
            QueueProgress progress,
            long endOffset,
            boolean inOrder,
            MemoryCharge groupBytes,
            ConsumerCrashTracker consumers) {
        this.key = key;
        this.progress = progress;
        this.endOffset = endOffset;
        this.poisonMessageDetector = new PoisonMessageDetector(consumers);
        this.fifoScheduler = inOrder
                ? Optional.of(new FifoDeliveryScheduler(
                        progress.baseOffset(),
                        offset -> progress.isAcked(offset)
                                || afterLongGap(offset) > offset
                                || isDeferredByFilters(offset)
                                || isReservedExpired(offset),
                        groupBytes))
                : Optional.empty();
    }

    private Stream<UnackedRange> waitingForRedelivery() {
        return Stream.concat(redeliverable.values().stream(), poisonMessageDetector.waitingSuspects.stream());
    }

    /** Returns the first range of delivered, unacknowledged messages that overlaps [from, end). */
    Optional<UnackedRange> firstDelivery(long from, long end) {
        Map.Entry<Long, UnackedRange> entry = from < end ? deliveries.ceilingEntry(from) : null;
        return entry == null || entry.getValue().offset >= end ? Optional.empty() : Optional.of(entry.getValue());
    }

    void addLongGap(long first, long end) {
        long from = afterLongGap(first);
        if (from < end) {
            longGaps.subMap(from, end).values().removeIf(containedEnd -> containedEnd <= end);
            longGaps.put(from, end);
        }
    }

    /** Returns the offset, or the end of the {@linkplain #longGaps long gap} that holds it. */
    long afterLongGap(long offset) {
        Map.Entry<Long, Long> gap = longGaps.floorEntry(offset);
        return gap == null || gap.getValue() <= offset ? offset : afterLongGap(gap.getValue());
    }

    /** Returns the lowest offset that is neither acknowledged, leased nor in a long gap. */
    long nextOffset() {
        long offset = progress.nextOffset();
        while (afterLongGap(offset) > offset) {
            offset = progress.nextUndelivered(afterLongGap(offset));
        }
        return offset;
    }

    boolean isReservedExpired(long offset) {
        Map.Entry<Long, UnackedRange> entry = expired.isEmpty() ? null : expired.ceilingEntry(offset);
        return entry != null && entry.getValue().offset <= offset;
    }

    /** A deferred message matches no connected consumer's filter, and does not block its message group. */
    private boolean isDeferredByFilters(long offset) {
        if (offset >= onlineFiltersTestedUpToOffset) {
            return false;
        }
        for (FilterMatchOffsets matches : onlineFilterMatches) {
            if (matches.matches(offset)) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether the deferred messages must be tested against this filter, which may be new. */
    boolean mustRetestDeferredMessagesWith(MessageFilter filter) {
        return onlineFiltersTestedUpToOffset > 0
                && onlineFilterMatches.stream()
                        .noneMatch(matches -> matches.filter.equals(filter) && !matches.isDropped());
    }

    /** Makes the deferred messages deliverable again. Call this when a new filter may match them. */
    void makeUnmatchedMessagesDeliverable() {
        if (onlineFiltersTestedUpToOffset > 0) {
            onlineFiltersTestedUpToOffset = 0;
            fifoScheduler.ifPresent(known -> known.reset(progress.baseOffset()));
        }
    }

    /** Returns whether the queue may have a message to deliver, regardless of memory limits. */
    boolean hasMessages() {
        return !awaitsDownload
                && fifoScheduler
                        .map(known -> known.hasReadyGroup() || known.needsScan(endOffset))
                        .orElseGet(() -> !redeliverable.isEmpty()
                                || !poisonMessageDetector.waitingSuspects.isEmpty()
                                || nextOffset() < endOffset);
    }
}
