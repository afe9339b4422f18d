package io.argosy.broker.state.group;

/**
 * The record of a message that was delivered and not acknowledged. An expired lease remains, to count the attempts.
 *
 * @param attempt number of the last delivery, from 1; 0 if the only delivery was undone
 * @param visibleAtMillis leader's clock, since 1970: from then on the message can be redelivered
 * @param nonce equal in the receipt handles that are valid for this lease; term in the upper half. Negative in a stale
 *     lease
 * @param clientId the client that holds the message; empty while the message waits for its next attempt
 * @param attemptKey hash of the client and the attempt_id of the request; 0 once the lease is {@link #confirmed}
 * @param failure the reason that a consumer gave with its negative acknowledgement, until the next delivery; else empty
 */
public record Lease(
        int attempt, long visibleAtMillis, long nonce, String clientId, long attemptKey, Kind kind, String failure) {

    /** The source of a lease's duration. The codes are stored. */
    public enum Kind {
        /** The duration that a simple consumer asked for, or a retry delay. */
        TIMED(0),
        /** The acknowledgement timeout of the consumer group. */
        PUSH(1),
        /** A short duration that the push consumer extends. From feature level 11 on. */
        RENEWABLE(2);

        final int code;

        Kind(int code) {
            this.code = code;
        }

        static Kind ofCode(int code) {
            return switch (code) {
                case 0 -> TIMED;
                case 1 -> PUSH;
                case 2 -> RENEWABLE;
                default -> throw new IllegalArgumentException("unknown kind of lease: " + code);
            };
        }
    }

    public Lease(int attempt, long visibleAtMillis, long nonce, String clientId, long attemptKey, boolean autoRenew) {
        this(attempt, visibleAtMillis, nonce, clientId, attemptKey, autoRenew ? Kind.PUSH : Kind.TIMED, "");
    }

    /** Returns whether a push consumer holds the message. Such a lease also ends when its consumer does. */
    public boolean autoRenew() {
        return kind != Kind.TIMED;
    }

    public Lease visibleAt(long millis) {
        return new Lease(attempt, millis, nonce, clientId, attemptKey, kind, failure);
    }

    /**
     * No consumer has the message any more, and none gets it before that time.
     *
     * @param counts whether this was an attempt
     */
    public Lease over(boolean counts, long millis) {
        return new Lease(counts ? attempt : attempt - 1, millis, nonce, "", 0, Kind.TIMED, failure);
    }

    /** Some consumer got the message. */
    public boolean wasHeard() {
        return attempt > 0 || nonce != 0;
    }

    /** Returns whether a push consumer got the message so recently that a lost connection may have lost it. */
    public boolean isUnconfirmed() {
        return autoRenew() && attemptKey != 0;
    }

    /** Returns this lease in a form that a lost connection or a failover does not shorten. */
    public Lease confirmed() {
        return new Lease(attempt, visibleAtMillis, nonce, clientId, 0, kind, failure);
    }

    /** Returns this lease, confirmed and lasting at least until the given time. */
    public Lease renewed(long untilMillis) {
        return new Lease(attempt, Math.max(visibleAtMillis, untilMillis), nonce, clientId, 0, Kind.RENEWABLE, failure);
    }

    /**
     * The group goes on elsewhere while a consumer works on the message. No handle is good for this lease any more: it
     * says that the consumer is busy with the message group until it has used its handle, is gone, or its time is over.
     *
     * @param comesAgain after that; else the group is done with the message
     */
    public Lease stale(boolean comesAgain) {
        return new Lease(comesAgain ? 1 : 0, visibleAtMillis, -handleNonce(), clientId, attemptKey, kind, "");
    }

    public boolean isStale() {
        return nonce < 0;
    }

    /** It is stale, and the message lies before the place where the group went on. */
    public boolean isSkipped() {
        return isStale() && attempt == 0;
    }

    /** As it stands in the handle that the consumer got, whether that is still good or not. */
    public long handleNonce() {
        return Math.abs(nonce);
    }

    /** A consumer works on the message. */
    public boolean isInWork(long nowMillis) {
        return !clientId.isEmpty() && visibleAtMillis > nowMillis;
    }

    /** The message never reached the client: visible at once, and this attempt does not count. */
    public Lease undone() {
        return new Lease(attempt - 1, 0, 0, "", 0, false);
    }
}
