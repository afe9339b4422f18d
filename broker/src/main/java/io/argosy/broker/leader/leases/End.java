package io.argosy.broker.leader.leases;

/**
 * How an attempt ends without an acknowledgement. One that counts may be the last: then the message becomes a dead
 * letter.
 */
enum End {
    REFUSED(true),
    /** A simple consumer is alive, and did not acknowledge the message within its invisible duration. */
    TIME_OVER(true),
    /** Its consumer ended, and had nothing else; or was trying this message apart from others. */
    CONSUMER_ENDED(true),
    /** Its consumer ended, and any of its messages may be to blame. */
    CONSUMER_ENDED_WITH_SEVERAL(false),
    /** The consumer closed in an orderly way. */
    TAKEN_BACK(false),
    /** The consumer is alive, and may never have received the message. Every expiry at a push consumer ends so. */
    ANSWER_LOST(false);

    final boolean counts;

    End(boolean counts) {
        this.counts = counts;
    }

    /** As the dead letter says it. */
    String reason() {
        return this == REFUSED ? "refused by its consumer" : "not acknowledged in time";
    }
}
