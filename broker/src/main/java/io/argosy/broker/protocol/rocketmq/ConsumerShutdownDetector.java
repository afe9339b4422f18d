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

    /** A push consumer queries its assignment every 5 s until it shuts down. The extra 50 ms allow for delay. */
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(5_050);

    private final MonotonicScheduler timers;
    private final Consumer<String> endLongPolls;

    /** The time of each active consumer's last assignment query, by client key. Guarded by this. */
    private final Map<String, Long> lastAssignmentQueryNanos = new HashMap<>(2);

    /**
     * @param endLongPolls ends the open receive calls of the given consumer; called on the timer thread when that
     *     consumer has stopped querying its queue assignment
     */
    ConsumerShutdownDetector(MonotonicScheduler timers, Consumer<String> endLongPolls) {
        this.timers = timers;
        this.endLongPolls = endLongPolls;
    }

    /** Records that the consumer has queried its queue assignment, which shows that it is not shutting down. */
    void onAssignmentQuery(String client) {
        synchronized (this) {
            if (lastAssignmentQueryNanos.put(client, timers.nanoTime()) != null) {
                return;
            }
        }
        scheduleCheck(IDLE_TIMEOUT_NANOS, client);
    }

    private void scheduleCheck(long nanos, String client) {
        timers.schedule(nanos, () -> checkIdleTimeout(client));
    }

    private void checkIdleTimeout(String client) {
        long leftNanos;
        synchronized (this) {
            leftNanos = lastAssignmentQueryNanos.getOrDefault(client, 0L) + IDLE_TIMEOUT_NANOS - timers.nanoTime();
            if (leftNanos <= 0) {
                lastAssignmentQueryNanos.remove(client);
            }
        }
        if (leftNanos > 0) {
            scheduleCheck(leftNanos, client);
        } else {
            endLongPolls.accept(client);
        }
    }
}
