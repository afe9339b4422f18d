package io.argosy.broker.state.group;

/**
 * The record of a message that was delivered and not acknowledged. An expired lease is kept to count the attempts.
 *
 * @param attempt the number of the last delivery, starting at 1; 0 if the only delivery was undone
 * @param visibleAtMillis when the message can be redelivered, in epoch milliseconds on the leader's clock
 * @param nonce the value that a receipt handle must carry to be valid for this lease, with the Raft term in its upper
 *     half; negative in a stale lease
 * @param clientId the client that holds the message; empty while the message awaits redelivery
 * @param attemptKey the hash of the client and the request's attempt_id; 0 once the lease is {@link #confirmed}
 * @param failure the reason given with a negative acknowledgement, kept until the next delivery; otherwise empty
 */
public record Lease(
        int attempt, long visibleAtMillis, long nonce, String clientId, long attemptKey, Kind kind, String failure) {

    /** The source of a lease's duration. The codes are persisted. */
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

    /** Returns whether a push consumer holds the message. Such a lease also ends when the consumer goes away. */
    public boolean autoRenew() {
        return kind != Kind.TIMED;
    }

    public Lease visibleAt(long millis) {
        return new Lease(attempt, millis, nonce, clientId, attemptKey, kind, failure);
    }

    /**
     * Returns this lease released by its consumer, with the message invisible until the given time.
     *
     * @param counts whether the delivery counts as an attempt
     */
    public Lease released(boolean counts, long millis) {
        return new Lease(counts ? attempt : attempt - 1, millis, nonce, "", 0, Kind.TIMED, failure);
    }

    /** Returns whether the message has reached any consumer. */
    public boolean wasDelivered() {
        return attempt > 0 || nonce != 0;
    }

    /**
     * Returns whether the message was sent to a push consumer so recently that a broken connection may have lost it.
     */
    public boolean isUnconfirmed() {
        return autoRenew() && attemptKey != 0;
    }

    /**
     * Returns this lease marked as received by its consumer, so that a lost connection or a failover no longer shortens
     * it.
     */
    public Lease confirmed() {
        return new Lease(attempt, visibleAtMillis, nonce, clientId, 0, kind, failure);
    }

    /** Returns this lease marked as received by its consumer, and extended at least until the given time. */
    public Lease renewed(long untilMillis) {
        return new Lease(attempt, Math.max(visibleAtMillis, untilMillis), nonce, clientId, 0, Kind.RENEWABLE, failure);
    }

    /**
     * Returns this lease marked stale, because the group's offset was reset while a consumer was processing the
     * message. A stale lease accepts no receipt handle. It only blocks the message group until the consumer uses its
     * handle, disconnects or times out.
     *
     * @param redeliver whether the message is redelivered afterwards; otherwise it is skipped
     */
    public Lease stale(boolean redeliver) {
        return new Lease(redeliver ? 1 : 0, visibleAtMillis, -handleNonce(), clientId, attemptKey, kind, "");
    }

    public boolean isStale() {
        return nonce < 0;
    }

    /** Returns whether an offset reset moved the group past this message while a consumer was processing it. */
    public boolean isSkipped() {
        return isStale() && attempt == 0;
    }

    /**
     * Returns the nonce in the consumer's receipt handle, even if an offset reset has since marked the lease as stale.
     */
    public long handleNonce() {
        return Math.abs(nonce);
    }

    /** Returns whether a consumer holds the message and the lease has not expired. */
    public boolean isInFlight(long nowMillis) {
        return !clientId.isEmpty() && visibleAtMillis > nowMillis;
    }

    /**
     * Returns the lease for a message that never reached its client: the message is visible immediately, and the
     * attempt is not counted.
     */
    public Lease undone() {
        return new Lease(attempt - 1, 0, 0, "", 0, false);
    }
}
