package io.argosy.broker.leader.leases;

/**
 * The ways in which a delivery attempt ends without an acknowledgement. Only some count towards the maximum number of
 * attempts, after which the message is dead-lettered.
 */
enum DeliveryFailureKind {
    REFUSED(true),
    /** A simple consumer is alive, and did not acknowledge the message within its invisible duration. */
    TIME_OVER(true),
    /**
     * The consumer terminated, probably because of this message: it held no other message, or this one was already a
     * suspected poison message.
     */
    CONSUMER_ENDED(true),
    /** The consumer terminated while it held several messages, any of which may be the cause. */
    CONSUMER_ENDED_WITH_SEVERAL(false),
    /** The consumer closed in an orderly way. */
    TAKEN_BACK(false),
    /**
     * The consumer is alive, and may never have received the message. Every expiry at a live push consumer has this
     * outcome.
     */
    ANSWER_LOST(false);

    final boolean counts;

    DeliveryFailureKind(boolean counts) {
        this.counts = counts;
    }

    /** Returns the reason that is recorded in the dead-letter message. */
    String reason() {
        return this == REFUSED ? "refused by its consumer" : "not acknowledged in time";
    }
}
