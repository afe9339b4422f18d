package io.argosy.broker.leader.group;

import static io.argosy.broker.leader.group.ReadState.Verdict.ADMIT;
import static io.argosy.broker.leader.group.ReadState.Verdict.REJECT;
import static io.argosy.broker.leader.group.ReadState.Verdict.RETRY;
import static io.argosy.broker.leader.group.ReadState.Verdict.WITHHOLD;

/**
 * Who reads a topic for a consumer group. The first state whose condition holds applies. The arguments are the transition
 * table: what happens to a further consumer of each {@link ConsumerKind}, in the order Kafka, remoting, pull and lease.
 */
public enum ReadState {
    /** Kafka members subscribe to the topic. */
    KAFKA(ADMIT, REJECT, REJECT, REJECT),
    /** Kafka members subscribed before a failover, and their coordinator in another broker group has yet to report them. */
    AWAITING_KAFKA(ADMIT, RETRY, RETRY, RETRY),
    /** Remoting members subscribe to the topic. */
    REMOTING(REJECT, ADMIT, ADMIT, WITHHOLD),
    /** A receive request is waiting, or a RocketMQ, Argosy or share consumer subscribes to the topic or may do so. */
    LEASED_OR_PULLED(REJECT, ADMIT, ADMIT, ADMIT),
    /** RocketMQ, Argosy or share consumers of the previous leader may still be reconnecting. */
    AWAITING_RECONNECTION(RETRY, ADMIT, ADMIT, ADMIT),
    IDLE(ADMIT, ADMIT, ADMIT, ADMIT);

    /** The decision about a consumer's request. */
    public enum Verdict {
        ADMIT,
        /** The request is accepted, but gets no messages while the state lasts. */
        WITHHOLD,
        /** The request fails with a retriable error. */
        RETRY,
        REJECT
    }

    private final Verdict kafka;
    private final Verdict remoting;
    private final Verdict pull;
    private final Verdict lease;

    ReadState(Verdict kafka, Verdict remoting, Verdict pull, Verdict lease) {
        this.kafka = kafka;
        this.remoting = remoting;
        this.pull = pull;
        this.lease = lease;
    }

    Verdict verdictFor(ConsumerKind kind) {
        return switch (kind) {
            case KAFKA -> kafka;
            case REMOTING -> remoting;
            case PULL -> pull;
            case LEASE -> lease;
        };
    }
}
