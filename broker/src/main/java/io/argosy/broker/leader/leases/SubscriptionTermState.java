package io.argosy.broker.leader.leases;

import java.util.HashMap;
import java.util.Map;

/**
 * The state of one consumer group in one topic that must last for the leader's whole Raft term. It is kept outside the
 * {@link SubscriptionDispatcher}, because the dispatcher is replaced after an offset reset or a change of the topic's
 * settings.
 */
final class SubscriptionTermState {

    /**
     * Slows down delivery while the consumer group fails on every message. Any thread may read its status, whereas the
     * other fields of this class are used only on the event loop.
     */
    final FailingConsumerBackoff backoff;

    /**
     * The send times of recently delivered messages (see {@link PushLeaseAdjuster#deliveryNanos}), saved here while the
     * consumer group's lease table is being rebuilt. Empty at all other times.
     */
    final Map<Long, Long> deliveryNanos = new HashMap<>();

    /**
     * Whether this leader has already adjusted the expiry times of the message leases that it inherited from earlier
     * leaders. That must happen only once per term.
     */
    boolean leasesAdjusted;

    SubscriptionTermState(FailingConsumerBackoff backoff) {
        this.backoff = backoff;
    }
}
