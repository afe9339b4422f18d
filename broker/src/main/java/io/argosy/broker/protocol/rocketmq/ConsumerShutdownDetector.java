package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.MonotonicScheduler;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Detects that a push consumer on one connection is shutting down, so that its long polls do not delay the shutdown. A
 * RocketMQ gRPC push consumer queries its queue assignment every 5 s. On shutdown it stops these queries, waits for its
 * open receive calls, and only then announces its termination. When a consumer misses a query, its receive calls are
 * therefore completed early, with or without messages. A consumer that was only late simply sends new receive calls.
 */
final class ConsumerShutdownDetector {

    /**
     * A push consumer queries its queue assignment every 5 s. If no query arrives for this long, it is presumed to be
     * shutting down. The extra 50 ms allow for network delay.
     */
    private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(5_050);

    private final MonotonicScheduler timers;
    private final Consumer<String> answerReceives;

    /** The time of each active consumer's last assignment query, by client key. Guarded by this. */
    private final Map<String, Long> askedNanos = new HashMap<>(2);

    /**
     * @param answerReceives ends the open receive calls of the given consumer; called on the timer thread when that
     *     consumer has stopped querying its queue assignment
     */
    ConsumerShutdownDetector(MonotonicScheduler timers, Consumer<String> answerReceives) {
        this.timers = timers;
        this.answerReceives = answerReceives;
    }

    /** Records that the consumer has queried its queue assignment, which shows that it is not shutting down. */
    void queried(String client) {
        synchronized (this) {
            if (askedNanos.put(client, timers.nanoTime()) != null) {
                return;
            }
        }
        checkAfter(SILENCE_NANOS, client);
    }

    private void checkAfter(long nanos, String client) {
        timers.schedule(nanos, () -> check(client));
    }

    private void check(String client) {
        long leftNanos;
        synchronized (this) {
            leftNanos = askedNanos.getOrDefault(client, 0L) + SILENCE_NANOS - timers.nanoTime();
            if (leftNanos <= 0) {
                askedNanos.remove(client);
            }
        }
        if (leftNanos > 0) {
            checkAfter(leftNanos, client);
        } else {
            answerReceives.accept(client);
        }
    }
}
