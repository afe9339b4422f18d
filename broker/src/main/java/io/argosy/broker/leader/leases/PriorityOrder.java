package io.argosy.broker.leader.leases;

import static io.argosy.wire.protocol.SettingDefaults.PRIORITY_FACTOR_STRICT;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.function.IntSupplier;

/**
 * Decides in which order a receive request visits the queues (levels) of a priority topic. The consumer group's priority
 * factor is the percentage of requests that start at the highest level. The other requests are spread evenly, and start
 * at each level that has messages in turn. Runs on the event loop.
 */
final class PriorityOrder {

    private final IntSupplier factor;
    /** Each request adds its share of a rotation. A request rotates when a whole one has accumulated. */
    private int rotationPercent;

    private int lastRotationLevel;

    private boolean nextProbeRotates;
    private int lastProbeRotationLevel = -1;

    PriorityOrder(IntSupplier factor) {
        this.factor = factor;
    }

    private static void sortByLevel(Deque<QueueDeliveryState> queues, Comparator<Integer> order) {
        List<QueueDeliveryState> sorted = new ArrayList<>(queues);
        sorted.sort(Comparator.comparing(queue -> queue.key.queueId(), order));
        queues.clear();
        queues.addAll(sorted);
    }

    /** Sorts the queues for the next request: downward from its first level, and then from the highest level. */
    void sort(Deque<QueueDeliveryState> queues) {
        int below = nextRotationPercent() >= PRIORITY_FACTOR_STRICT ? lastRotationLevel : Integer.MAX_VALUE;
        sortByLevel(
                queues, Comparator.comparing((Integer level) -> level >= below).thenComparingInt(level -> -level));
    }

    /**
     * Sorts the queues for the next backoff probe. Every other probe starts at the highest level. The rest start at each
     * level in turn, or poison messages at the highest level would hide a recovery.
     */
    void sortForProbe(Deque<QueueDeliveryState> queues) {
        Comparator<Integer> inTurn = Comparator.comparing((Integer level) -> level <= lastProbeRotationLevel)
                .thenComparingInt(level -> level);
        sortByLevel(queues, nextProbeRotates ? inTurn : Comparator.reverseOrder());
    }

    void onProbed(LeasedBatch batch) {
        if (nextProbeRotates) {
            lastProbeRotationLevel = batch.ranges().get(0).queue().key.queueId();
        }
        nextProbeRotates = !nextProbeRotates;
    }

    /** Counts a request that received messages. Empty polls do not count, or they would distort the percentage. */
    void onServed(LeasedBatch batch) {
        rotationPercent = nextRotationPercent();
        if (rotationPercent >= PRIORITY_FACTOR_STRICT) {
            rotationPercent -= PRIORITY_FACTOR_STRICT;
            lastRotationLevel = batch.ranges().get(0).queue().key.queueId();
        }
    }

    private int nextRotationPercent() {
        return rotationPercent + PRIORITY_FACTOR_STRICT - factor.getAsInt();
    }
}
