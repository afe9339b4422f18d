package io.argosy.broker.state.group;

/**
 * The record of a message that was delivered to a consumer and not acknowledged. An expired lease is kept to count the
 * delivery attempts.
 *
 * @param attempt the number of the last delivery, starting at 1; 0 if the only delivery never reached its consumer
 * @param visibleAtMillis when the message can be redelivered, in epoch milliseconds on the leader's clock
 * @param receiptNonce the number that identifies this delivery and that a valid receipt handle must carry. Its upper half is
 *     the Raft term. It is negated when an offset reset invalidates the lease
 * @param clientId the client that holds the message; empty while the message awaits redelivery
 * @param receiveAttemptHash a hash of the client and its receive request's attempt_id, which identifies a retry of that
 *     request; 0 once the lease is {@link #withDeliveryConfirmed}
 * @param failure the reason given with a negative acknowledgement, kept until the next delivery; otherwise empty
 */
public record Lease(
        int attempt,
        long visibleAtMillis,
        long receiptNonce,
        String clientId,
        long receiveAttemptHash,
        Kind kind,
        String failure) {

    /** The rule that sets how long a delivered message stays hidden from other consumers. The codes are persisted. */
    public enum Kind {
        /**
         * The lease lasts for the duration that the consumer requested, or for the delay before a failed message is
         * retried.
         */
        TIMED(0),
        /** The lease of a push consumer, which lasts until the consumer group's acknowledgement timeout. */
        PUSH(1),
        /**
         * A short lease that a push consumer keeps renewing while it processes the message. Requires feature level 11.
         */
        RENEWABLE(2),
        /** The lease of a Kafka share consumer, which ends with its session. Requires feature level 23. */
        SHARE(3),
        /** A share consumer has rejected the message, which any leader must dead-letter. Requires feature level 23. */
        REJECTED(4);

        final int code;

        Kind(int code) {
            this.code = code;
        }

        static Kind ofCode(int code) {
            return switch (code) {
                case 0 -> TIMED;
                case 1 -> PUSH;
                case 2 -> RENEWABLE;
                case 3 -> SHARE;
                case 4 -> REJECTED;
                default -> throw new IllegalArgumentException("unknown kind of lease: " + code);
            };
        }
    }

    public Lease(int attempt, long visibleAtMillis, long nonce, String clientId, long attemptKey, boolean autoRenew) {
        this(attempt, visibleAtMillis, nonce, clientId, attemptKey, autoRenew ? Kind.PUSH : Kind.TIMED, "");
    }

    /** Returns whether a push consumer holds the message. Such a lease also ends when the consumer goes away. */
    public boolean autoRenew() {
        return kind == Kind.PUSH || kind == Kind.RENEWABLE;
    }

    public Lease withVisibleAt(long millis) {
        return new Lease(attempt, millis, receiptNonce, clientId, receiveAttemptHash, kind, failure);
    }

    /**
     * Returns a copy of this lease after its consumer has given the message back. The message stays invisible until the
     * given time.
     *
     * @param counts whether the delivery counts toward the limit on delivery attempts
     */
    public Lease asReleased(boolean counts, long millis) {
        return new Lease(counts ? attempt : attempt - 1, millis, receiptNonce, "", 0, Kind.TIMED, failure);
    }

    /** Returns a copy of this lease after its consumer has given up on the message. */
    public Lease asRejected(long millis) {
        return new Lease(attempt, millis, receiptNonce, "", 0, Kind.REJECTED, failure);
    }

    /** Returns whether the message has reached any consumer. */
    public boolean wasDelivered() {
        return attempt > 0 || receiptNonce != 0;
    }

    /** Returns whether the message was sent to a push consumer, but a broken connection may still have lost it. */
    public boolean isDeliveryUnconfirmed() {
        return autoRenew() && receiveAttemptHash != 0;
    }

    /** Returns a copy marked as received, so that a lost connection or a failover causes no early redelivery. */
    public Lease withDeliveryConfirmed() {
        return withReceiveAttemptHash(0);
    }

    public Lease withReceiveAttemptHash(long hash) {
        return new Lease(attempt, visibleAtMillis, receiptNonce, clientId, hash, kind, failure);
    }

    /** Returns this lease marked as received by its consumer, and extended at least until the given time. */
    public Lease renewed(long untilMillis) {
        return new Lease(
                attempt, Math.max(visibleAtMillis, untilMillis), receiptNonce, clientId, 0, Kind.RENEWABLE, failure);
    }

    /**
     * Returns a copy of this lease that is marked stale. A lease becomes stale if the consumer group's offset is reset
     * while a consumer is processing the message. The consumer's receipt handle is then invalid. In a FIFO topic, the
     * lease still blocks later messages with the same ordering key, until the consumer responds, disconnects or times
     * out.
     *
     * @param redeliver whether the message is redelivered when the stale lease ends; otherwise it is skipped
     */
    public Lease asStaleAfterSeek(boolean redeliver) {
        return new Lease(
                redeliver ? 1 : 0, visibleAtMillis, -receiptHandleNonce(), clientId, receiveAttemptHash, kind, "");
    }

    public boolean isStaleAfterSeek() {
        return receiptNonce < 0;
    }

    /** Returns whether an offset reset skipped this message while a consumer was processing it. */
    public boolean isSkipped() {
        return isStaleAfterSeek() && attempt == 0;
    }

    /** Returns the original nonce, even if an offset reset has negated the stored one to invalidate the lease. */
    public long receiptHandleNonce() {
        return Math.abs(receiptNonce);
    }

    /** Returns whether a consumer holds the message and the lease has not expired. */
    public boolean isInFlight(long nowMillis) {
        return !clientId.isEmpty() && visibleAtMillis > nowMillis;
    }

    /** Returns the lease for a message that never arrived: visible immediately, with the attempt not counted. */
    public Lease asUndelivered() {
        return new Lease(attempt - 1, 0, 0, "", 0, false);
    }
}
