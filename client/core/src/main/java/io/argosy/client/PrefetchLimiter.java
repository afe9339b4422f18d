package io.argosy.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;

/**
 * Decides when a push consumer may request messages, and how many. Receive requests that must wait are served in order
 * of arrival. Thread-safe.
 *
 * <p>Two limits apply. The <em>cache limit</em> bounds memory. It counts the unprocessed messages and the space
 * reserved for receive requests in flight.
 *
 * <p>The <em>prefetch target</em> keeps one consumer from taking a whole backlog. It equals the number of listener
 * threads plus the number of messages processed in the last second. It does not count reserved space, because a long
 * poll on an idle topic would then block the receive requests of a busy topic.
 */
final class PrefetchLimiter {

    /**
     * The period over which the listener's processing rate is measured. The consumer prefetches about as many messages
     * as its listener processes in one such period.
     */
    private static final long RATE_WINDOW_NANOS = Duration.ofSeconds(1).toNanos();

    private static final int PRIORITY_PREFETCH_DIVISOR = 10;

    /**
     * The push consumer's options that limit prefetching.
     *
     * @param concurrency the number of messages that all listener threads together can process at a time
     * @param concurrentReceivesPerTopic the number of concurrent receive requests per topic, among which the messages to prefetch are
     *     divided
     */
    record Limits(int messagesMax, long bytesMax, int concurrency, int concurrentReceivesPerTopic) {}

    private record Waiter(int requestedMessages, int bytes, int batchMessages, IntConsumer onGranted) {}

    private final Limits limits;
    private final LongSupplier nanoClock;

    // The receive requests that wait for cache space. This field and those below are guarded by this object's monitor,
    // because listener threads and network threads both update them for each message.
    private final Deque<Waiter> waiters = new ArrayDeque<>();
    private int cachedMessages;
    private long cachedBytes;
    private int reservedMessages;
    private long reservedBytes;
    private long rateWindowStartNanos;
    private int processedInWindow;
    private int processedInLastWindow;
    private volatile boolean hasPriorities;

    PrefetchLimiter(Limits limits, LongSupplier nanoClock) {
        this.limits = limits;
        this.nanoClock = nanoClock;
        this.rateWindowStartNanos = nanoClock.getAsLong();
    }

    /**
     * Reserves cache space for a receive request of 1 to {@code requested} messages, as soon as the prefetch limits allow
     * it.
     *
     * @param bytes the size limit of the response
     * @param batchMessages the number of cached messages up to which the request ignores the space reserved for others, so
     *     that long polls on idle topics do not keep a batch from filling
     * @param receive called once, without the lock held, with the number of messages reserved; {@link #onReceived} must
     *     be called afterwards
     */
    void reserve(int requested, int bytes, int batchMessages, IntConsumer receive) {
        synchronized (this) {
            waiters.add(new Waiter(requested, bytes, batchMessages, receive));
        }
        grantToWaiters();
    }

    /**
     * Records that a receive request has completed. Frees the cache space reserved for the request, and counts the
     * messages that actually arrived, which is 0 after a failure.
     */
    void onReceived(int reservation, int bytesReservation, int messages, long bytes) {
        synchronized (this) {
            reservedMessages -= reservation;
            reservedBytes -= bytesReservation;
            cachedMessages += messages;
            cachedBytes += bytes;
        }
        grantToWaiters();
    }

    /** Prefetches only 100 ms of work from now on, because an urgent message waits behind all prefetched ones. */
    void onPriorityReceived() {
        hasPriorities = true;
    }

    /** Records that the listener has finished a message. */
    void onMessageProcessed(long bytes) {
        remove(bytes, 1);
    }

    /** Frees the cache space of a message that the listener has not seen. This does not affect the measured rate. */
    void onMessageDropped(long bytes) {
        remove(bytes, 0);
    }

    private void remove(long bytes, int processed) {
        long nowNanos = nanoClock.getAsLong();
        synchronized (this) {
            advanceRateWindow(nowNanos);
            processedInWindow += processed;
            cachedMessages--;
            cachedBytes -= bytes;
            if (waiters.isEmpty() || availableCapacity() <= 0) {
                return;
            }
        }
        grantToWaiters();
    }

    /** Returns the number of received messages that are waiting for the listener or being processed by it. */
    synchronized int cachedMessages() {
        return cachedMessages;
    }

    /** Returns whether any receive request is waiting for space in the consumer's message cache. */
    synchronized boolean hasWaiters() {
        return !waiters.isEmpty();
    }

    /** Returns whether the next receive request waits because of the size of the cached messages. */
    synchronized boolean isWaitingForMemory() {
        return !waiters.isEmpty() && cachedBytes + reservedBytes + waiters.element().bytes > limits.bytesMax;
    }

    private void advanceRateWindow(long nowNanos) {
        long elapsedNanos = nowNanos - rateWindowStartNanos;
        if (elapsedNanos >= RATE_WINDOW_NANOS) {
            processedInLastWindow = elapsedNanos < 2 * RATE_WINDOW_NANOS ? processedInWindow : 0;
            processedInWindow = 0;
            rateWindowStartNanos = nowNanos - elapsedNanos % RATE_WINDOW_NANOS;
        }
    }

    /**
     * Returns how many messages the next receive request may ask for. A result of 0 or less means that the request must
     * wait.
     */
    private int availableCapacity() {
        int processed = Math.max(processedInWindow, processedInLastWindow);
        int target = limits.concurrency + (hasPriorities ? processed / PRIORITY_PREFETCH_DIVISOR : processed);
        int belowTarget = target - cachedMessages;
        if (belowTarget <= 0 || isWaitingForMemory()) {
            return 0;
        }
        int share = (belowTarget + limits.concurrentReceivesPerTopic - 1) / limits.concurrentReceivesPerTopic;
        int unreserved = Math.max(limits.messagesMax - reservedMessages, waiters.element().batchMessages);
        int available = Math.min(share, unreserved - cachedMessages);
        // While many messages wait for the listener, a request for only a few more would waste a round trip. The
        // waiting requests share this minimum, because each of them is granted the available number.
        int minimum = (cachedMessages - limits.concurrency) / Math.max(8, 4 * waiters.size());
        return available < Math.min(waiters.element().requestedMessages, minimum) ? 0 : available;
    }

    private void grantToWaiters() {
        while (true) {
            Waiter next;
            int granted;
            synchronized (this) {
                advanceRateWindow(nanoClock.getAsLong());
                int available = waiters.isEmpty() ? 0 : availableCapacity();
                if (available <= 0) {
                    return;
                }
                next = waiters.remove();
                granted = Math.min(next.requestedMessages, available);
                reservedMessages += granted;
                reservedBytes += next.bytes;
            }
            next.onGranted.accept(granted);
        }
    }
}
