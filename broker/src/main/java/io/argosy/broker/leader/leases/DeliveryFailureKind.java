package io.argosy.broker.leader.leases;

/**
 * The ways in which a delivery attempt can end without an acknowledgement. Only those marked {@code true} count toward
 * the maximum number of attempts, after which the message is moved to the dead-letter queue.
 */
enum DeliveryFailureKind {
    NACKED(true),
    /**
     * A RocketMQ SimpleConsumer is still alive, but did not acknowledge the message within the visibility timeout that
     * it requested.
     */
    ACK_TIMEOUT(true),
    /**
     * The consumer terminated, probably because of this message: it was processing no other message, or this message
     * was already suspected of crashing consumers.
     */
    CONSUMER_DIED(true),
    /**
     * The consumer terminated while it was processing several messages, so it is unknown whether this one was the
     * cause.
     */
    CONSUMER_DIED_WITH_SEVERAL(false),
    /** The consumer shut down cleanly before it acknowledged the message. */
    CONSUMER_CLOSED(false),
    /**
     * The consumer may never have received the message, because the response may have been lost. This is
     * assumed whenever the lease of a live push consumer expires.
     */
    RESPONSE_LOST(false);

    final boolean countsAsAttempt;

    DeliveryFailureKind(boolean countsAsAttempt) {
        this.countsAsAttempt = countsAsAttempt;
    }

    /** Returns the reason that is recorded in the dead-letter message. */
    String reason() {
        return this == NACKED ? "refused by its consumer" : "not acknowledged in time";
    }
}
