package io.argosy.broker.leader.leases;

/** Limits the new messages of one consumer group in one topic, by its unacknowledged messages and the leader's memory. */
final class DeliveryLimits {

    /** Whether the last receive request left messages in a queue because there was no memory to track them. */
    boolean limitedByMemory;

    private final ConsumeConfig config;
    private final LeaseTable leases;
    private final FailingConsumerBackoff backoff;

    DeliveryLimits(ConsumeConfig config, LeaseTable leases, FailingConsumerBackoff backoff) {
        this.config = config;
        this.leases = leases;
        this.backoff = backoff;
    }

    /** Returns how many new messages fit the limit of unacknowledged ones. Redeliveries are already counted. */
    int remainingUnackedCapacity() {
        return (leases.isFull()
                        ? Math.min(SubscriptionDispatcher.GUARANTEED_IN_FLIGHT_MESSAGES, config.leasesMax())
                        : config.leasesMax())
                - leases.count();
    }

    /**
     * Returns how many more messages may be delivered for the first time, given the limit on unacknowledged messages. A
     * consumer group that fails on every message occasionally gets one new message beyond that limit. Otherwise it
     * could never recover if all its outstanding messages are poison messages.
     */
    int remainingUnackedCapacity(Redelivery redelivery) {
        return redelivery == Redelivery.NONE && backoff.mayProbeWithNewMessage() ? 1 : remainingUnackedCapacity();
    }

    /**
     * Returns the offset below which the queue's messages may be delivered. This is normally the end of the queue. If
     * the memory for tracking out-of-order acknowledgements is exhausted, it is at most a fixed distance after the
     * first unacknowledged message.
     */
    long deliverableEndOffset(QueueDeliveryState queue) {
        return leases.isAckTrackingMemoryFull()
                ? Math.min(queue.endOffset, queue.progress.baseOffset() + config.offsetsBeyondFirstUnackedMax())
                : queue.endOffset;
    }
}
