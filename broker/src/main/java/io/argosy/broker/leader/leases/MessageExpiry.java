package io.argosy.broker.leader.leases;

import io.argosy.broker.state.history.FileNotCachedException;
import java.util.function.LongPredicate;

/**
 * Removes the expired messages that a receive request reaches, for one consumer group in one topic (ADR 67). They are
 * discarded, or reserved for a move to the dead-letter queue. The work is done in bounded steps, so that the event loop
 * serves other consumer groups in between. Runs on the event loop.
 */
final class MessageExpiry {

    private static final int MESSAGES_PER_STEP = 4096;

    /** No undelivered message is reserved while this many wait for their move, in one queue or in all together. */
    private static final int RESERVED_PER_QUEUE_MAX = 2048;

    private static final int RESERVED_MAX = 8192;

    /** The services that expiry needs from the broker. */
    interface Environment {

        boolean hasExpiringMessages();

        /** See {@link QueueMessageSource#deadlines}. */
        long[] readDeadlines(int queueId, long offset, int count);

        /** Suspends delivery from the queue until the file with its next deadlines is downloaded. */
        void awaitDownload(int queueId, FileNotCachedException miss);

        long nowMillis();

        boolean discardsExpired();

        /** Starts moving the queue's {@linkplain LeaseTable#reservedExpired reserved messages}. */
        void deadLetterExpired(int queueId);

        /** Runs the action after other tasks of the event loop, and then retries the waiting receive requests. */
        void scheduleNextStep(Runnable action);
    }

    private final Environment environment;
    private final MessageDeadlines deadlines;
    private final LeaseTable leases;
    private int remainingInStep = MESSAGES_PER_STEP;
    private long nowMillis;
    private boolean queueBlocked;

    MessageExpiry(Environment environment, MessageDeadlines deadlines, LeaseTable leases) {
        this.environment = environment;
        this.deadlines = deadlines;
        this.leases = leases;
    }

    /** Must be called each time a receive request turns to a queue. */
    void beginQueue() {
        queueBlocked = false;
        if (environment.hasExpiringMessages()) {
            nowMillis = environment.nowMillis();
        }
    }

    /** Returns whether the request has reached an expired message that cannot be removed yet. It is retried later. */
    boolean isQueueBlocked() {
        return queueBlocked;
    }

    /** Returns whether the message may be delivered. If it has expired, it is removed or blocks the queue. */
    boolean admit(QueueDeliveryState queue, long offset) {
        return admit(queue, offset, offset + 1, offset + 1, next -> false) > offset;
    }

    /**
     * Returns the end of the unexpired messages at the beginning of [first, end). If the first message has expired, it
     * is removed or blocks the queue.
     *
     * @param limit the offset up to which directly following messages are removed too, if they are undelivered, expired
     *     and {@code wanted}
     */
    long admit(QueueDeliveryState queue, long first, long end, long limit, LongPredicate wanted) {
        long expired = deadlines.firstExpiredOrUnknown(queue, first, end, nowMillis);
        if (expired > first) {
            return expired;
        }
        if (deadlines.isExpired(queue, first, nowMillis)) {
            remove(queue, first, limit, wanted);
        } else {
            queueBlocked = true;
        }
        return expired;
    }

    private void remove(QueueDeliveryState queue, long first, long limit, LongPredicate wanted) {
        boolean discard = environment.discardsExpired();
        boolean retry = queue.progress.lease(first).isPresent();
        // A message that waits for a retry already has its memory.
        int allowed = discard || retry ? remainingInStep : Math.min(remainingInStep, reservableCount(queue));
        if (allowed <= 0) {
            queueBlocked = true;
            return;
        }
        long end = first + 1;
        long endMax = retry ? end : queue.progress.endOfUndelivered(first, Math.min(limit, first + allowed));
        while (end < endMax && wanted.test(end) && deadlines.isExpired(queue, end, nowMillis)) {
            end++;
        }
        int count = (int) (end - first);
        countTowardStep(count);
        if (discard) {
            leases.discardExpired(queue.key.queueId(), first, count);
        } else {
            leases.reserveExpired(queue, first, count, nowMillis);
            environment.deadLetterExpired(queue.key.queueId());
        }
    }

    private int reservableCount(QueueDeliveryState queue) {
        int max = leases.isFull() ? SubscriptionDispatcher.GUARANTEED_IN_FLIGHT_MESSAGES : RESERVED_MAX;
        return Math.min(max - leases.reservedExpiredCount(), RESERVED_PER_QUEUE_MAX - queue.expiredCount);
    }

    private void countTowardStep(int messages) {
        if (remainingInStep == MESSAGES_PER_STEP) {
            environment.scheduleNextStep(() -> remainingInStep = MESSAGES_PER_STEP);
        }
        remainingInStep -= messages;
    }
}
