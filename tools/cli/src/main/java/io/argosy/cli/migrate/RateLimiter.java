package io.argosy.cli.migrate;

import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Limits the bytes per second that a migration reads from RocketMQ. Thread-safe. */
final class RateLimiter {

    /** A read is stored only after its wait, so a long one would hide the progress from {@code status}. */
    private static final int READS_PER_SECOND = 4;

    /** The average size of a message in each queue's last read. */
    private final Map<Origin, Long> messageBytes = new ConcurrentHashMap<>();

    /** 0 for no limit. */
    private final long bytesPerSecond;

    private long paidUntilNanos = System.nanoTime();

    RateLimiter(long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Returns how many of the wanted messages the next read of a queue may ask for. */
    int countMax(Origin origin, int wantedCount) {
        if (bytesPerSecond == 0) {
            return wantedCount;
        }
        long count = bytesPerSecond / READS_PER_SECOND / messageBytes.getOrDefault(origin, Long.MAX_VALUE);
        return (int) Math.min(wantedCount, Math.max(1, count));
    }

    /** Waits until the limit allows the messages that were just read. */
    void charge(Origin origin, List<StoredRemotingMessage> messages) {
        if (bytesPerSecond > 0 && !messages.isEmpty()) {
            long bytes =
                    messages.stream().mapToLong(message -> message.raw().size()).sum();
            messageBytes.put(origin, bytes / messages.size());
            Workers.pause(reserve(bytes));
        }
    }

    private synchronized Duration reserve(long bytes) {
        long nowNanos = System.nanoTime();
        long waitNanos = Math.max(0, paidUntilNanos - nowNanos) + (long) (1e9 * bytes / bytesPerSecond);
        paidUntilNanos = nowNanos + waitNanos;
        return Duration.ofNanos(waitNanos);
    }
}
