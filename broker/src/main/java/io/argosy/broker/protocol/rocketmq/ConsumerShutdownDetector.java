package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.MonotonicScheduler;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Detects push consumers on one connection that are shutting down. A RocketMQ gRPC push consumer queries its queue
 * assignment every 5 s. On shutdown it stops these queries, waits for its pending receives, and only then announces its
 * termination. The receives of a consumer that misses a query are therefore completed early, with or without messages.
 * A consumer that was only late simply receives again.
 */
final class ConsumerShutdownDetector {

    /** The interval between assignment queries, plus an allowance for network delay. */
    private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(5_050);

    private final MonotonicScheduler timers;
    private final Consumer<String> answerReceives;

    /** The time of each active consumer's last assignment query, by client key. Guarded by this. */
    private final Map<String, Long> askedNanos = new HashMap<>(2);

    /** @param answerReceives called on the timer thread with a consumer that has stopped querying */
    ConsumerShutdownDetector(MonotonicScheduler timers, Consumer<String> answerReceives) {
        this.timers = timers;
        this.answerReceives = answerReceives;
    }

    /** Records an assignment query of the consumer. */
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
