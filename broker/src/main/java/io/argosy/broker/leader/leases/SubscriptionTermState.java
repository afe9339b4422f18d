package io.argosy.broker.leader.leases;

import java.util.HashMap;
import java.util.Map;

/**
 * The part of a subscription's state that lasts for the leader's whole term. It is kept outside the
 * {@link SubscriptionDispatcher}, which is replaced on a seek or a change of the topic.
 */
final class SubscriptionTermState {

    /** The backoff, whose status any thread can read. Only the event loop uses the other fields. */
    final FailingConsumerBackoff backoff;

    /** The {@link PushLeaseAdjuster#deliveryNanos} at the time when the subscription was suspended; empty once it is open. */
    final Map<Long, Long> deliveryNanos = new HashMap<>();

    /** Whether this leader has adjusted the leases from earlier terms. */
    boolean takenOver;

    SubscriptionTermState(FailingConsumerBackoff backoff) {
        this.backoff = backoff;
    }
}
