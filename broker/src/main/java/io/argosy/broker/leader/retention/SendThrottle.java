package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.core.MonotonicScheduler;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/**
 * Slows producers that would fill the log before a trim has freed space. Beyond the allowed rate, their responses are delayed, which slows every producer that limits
 * its sends in flight. A topic's delay is proportional to its traffic, so quiet topics are barely affected. The busiest topics are reported to the
 * {@link FloodGate}. Thread-safe.
 */
public final class SendThrottle {

    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Well below the 3 s after which RocketMQ's clients retry a send. */
    private static final long DELAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    /** Learns of each send beyond the allowed rate to a topic that has at least half of the busiest topic's traffic. */
    @FunctionalInterface
    interface ExcessListener {
        /** @param hasLongestDelay whether the producers exceed the rate even with the longest delay */
        void onRateExceeded(int topicId, boolean hasLongestDelay);
    }

    private final IntFunction<OptionalLong> allowedBytesPerSecond;
    private final ExcessListener excessListener;
    private final MonotonicScheduler timers;

    /** The delayed responses by topic ID, oldest first. */
    private final Map<Integer, Queue<Runnable>> delayedResponses = new ConcurrentHashMap<>();

    /** By topic ID, the time that its sends take at its allowed rate, since all sends were last within their rates. */
    private final Map<Integer, Long> topicNanos = new HashMap<>();

    private long busiestTopicNanos;

    /** The time at which the sends so far would be complete at the allowed rate. */
    private long throttledUntilNanos;

    private volatile boolean stopped;
    private long delayedCount;

    /** @param allowedBytesPerSecond see {@link LogSpaceGate#allowedBytesPerSecond} */
    SendThrottle(
            IntFunction<OptionalLong> allowedBytesPerSecond, ExcessListener excessListener, MonotonicScheduler timers) {
        this.excessListener = excessListener;
        this.allowedBytesPerSecond = allowedBytesPerSecond;
        this.timers = timers;
        this.throttledUntilNanos = timers.nanoTime();
    }

    /** Runs the response to a stored send now, or later on the timer thread. A topic's responses keep their order. */
    void respond(int topicId, int sizeBytes, Runnable response) {
        OptionalLong rate = allowedBytesPerSecond.apply(topicId);
        long delayNanos = rate.isPresent() ? delayNanos(topicId, sizeBytes, rate.getAsLong()) : 0;
        if (delayNanos <= 0 && !delayedResponses.containsKey(topicId)) {
            response.run();
            return;
        }
        Queue<Runnable> responses;
        synchronized (this) {
            responses = delayedResponses.computeIfAbsent(topicId, id -> new ConcurrentLinkedQueue<>());
            responses.add(response);
            delayedCount++;
        }
        timers.schedule(stopped ? 0 : Math.max(0, delayNanos), () -> sendOldestDelayedResponse(topicId, responses));
    }

    /** Ends all current and future delays, so that a shutdown does not cut off the responses to stored sends. */
    public void stop() {
        stopped = true;
        timers.schedule(
                0,
                () -> delayedResponses.forEach((topicId, responses) -> {
                    while (!responses.isEmpty()) {
                        sendOldestDelayedResponse(topicId, responses);
                    }
                }));
    }

    public synchronized long delayedCount() {
        return delayedCount;
    }

    private void sendOldestDelayedResponse(int topicId, Queue<Runnable> responses) {
        Optional.ofNullable(responses.poll()).ifPresent(Runnable::run);
        synchronized (this) {
            if (responses.isEmpty()) {
                delayedResponses.remove(topicId, responses);
            }
        }
    }

    private synchronized long delayNanos(int topicId, int sizeBytes, long allowedRate) {
        long nowNanos = timers.nanoTime();
        long aheadNanos = Math.max(0, Math.min(throttledUntilNanos - nowNanos, BURST_NANOS + DELAY_NANOS_MAX));
        if (aheadNanos == 0) {
            topicNanos.clear();
            busiestTopicNanos = 0;
        }
        long bytesPerSecond = Math.max(1, allowedRate);
        long costNanos = TimeUnit.SECONDS.toNanos(sizeBytes) / bytesPerSecond;
        throttledUntilNanos = nowNanos + aheadNanos + costNanos;
        long nanos = topicNanos.merge(topicId, Math.max(1, costNanos), Long::sum);
        busiestTopicNanos = Math.max(busiestTopicNanos, nanos);
        boolean hasLongestDelay = aheadNanos == BURST_NANOS + DELAY_NANOS_MAX;
        // A producer that waits for each response is slowed by the delay alone.
        boolean outrunsDelay = hasLongestDelay || (aheadNanos > BURST_NANOS && delayedResponses.containsKey(topicId));
        if (outrunsDelay && nanos >= busiestTopicNanos / 2) {
            excessListener.onRateExceeded(topicId, hasLongestDelay);
        }
        return (long) ((aheadNanos - BURST_NANOS) * ((double) nanos / busiestTopicNanos));
    }
}
