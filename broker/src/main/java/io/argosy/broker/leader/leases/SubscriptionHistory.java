package io.argosy.broker.leader.leases;

import java.util.HashMap;
import java.util.Map;

/**
 * The state of a subscription that lasts for the leader's whole term. A seek or a change of the topic replaces the
 * {@link SubscriptionDispatcher} itself.
 */
final class SubscriptionHistory {

    /** The backoff, whose status any thread can read. Only the event loop uses the other fields. */
    final FailureBackoff backoff;

    /** The {@link PushLeases#deliveryNanos} at the time when the subscription was suspended; empty once it is open. */
    final Map<Long, Long> deliveryNanos = new HashMap<>();

    /** Whether this leader has adjusted the leases from earlier terms. */
    boolean takenOver;

    SubscriptionHistory(FailureBackoff backoff) {
        this.backoff = backoff;
    }
}
