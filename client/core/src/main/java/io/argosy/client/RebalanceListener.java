package io.argosy.client;

import java.util.Set;

/**
 * The rebalance listener of a {@link PullConsumer}, which is notified when queues of subscribed topics are assigned or
 * revoked.
 *
 * <p>The listener runs inside {@link PullConsumer#poll} or {@link PullConsumer#close}, on the calling thread, and its
 * exceptions propagate from that call. It may call the consumer, for example to seek.
 */
public interface RebalanceListener {

    /**
     * Called when queues are assigned. Each is read from its committed offset, or from the beginning if it has none.
     */
    default void assigned(Set<QueueRef> queues) {}

    /**
     * Called when queues move to other consumers. Finish processing their polled messages here, because those are
     * committed when this method returns. If it throws, nothing is committed, and the next consumer starts at the
     * previously committed offset.
     *
     * <p>A consumer that had no contact with the leader for 8 s, or did not poll for 5 minutes, has already lost its
     * queues. They are then no longer in {@link PullConsumer#assigned} and cannot be committed.
     */
    default void revoked(Set<QueueRef> queues) {}
}
