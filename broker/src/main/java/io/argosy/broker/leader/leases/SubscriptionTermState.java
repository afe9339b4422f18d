package io.argosy.broker.leader.leases;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The state of one consumer group in one topic that must last for the leader's whole Raft term. It is kept outside the
 * {@link SubscriptionDispatcher}, because the dispatcher is replaced after an offset reset or a change of the topic's
 * settings.
 */
final class SubscriptionTermState {

    /** Any thread may read its status, whereas the other fields are used only on the event loop. */
    final FailingConsumerBackoff backoff;

    /** Holds {@link PushLeaseAdjuster#deliveryTimesByLeaseNonce} while the lease table is rebuilt; otherwise empty. */
    final Map<Long, Long> deliveryTimesByLeaseNonce = new HashMap<>();

    /** Holds {@link LeaseTable#clockOffset} while the lease table is rebuilt. */
    OptionalLong clockOffset = OptionalLong.empty();

    /** Whether the expiry times of inherited leases were adjusted, which must happen only once per term. */
    boolean inheritedLeaseExpiriesAdjusted;

    /** The user of the latest consumer, which pays for dead-letter messages and stored filters. */
    String consumingUser = "";

    SubscriptionTermState(FailingConsumerBackoff backoff) {
        this.backoff = backoff;
    }
}
