package io.argosy.broker.leader.leases;

import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.raft.RaftNode.CorruptEntryException;
import org.jspecify.annotations.Nullable;

/**
 * Looks up when the time to live of a topic's messages ends. It reads the queue index on the event loop, and keeps the
 * last result, so that consecutive offsets share a read. It reads nothing for a topic without expiring messages.
 */
final class MessageDeadlines {

    private static final int READ_AHEAD_MAX = 4096;
    private static final long[] NONE = {};

    private final MessageExpiry.Environment environment;
    private @Nullable QueueDeliveryState cachedQueue;
    private long cachedOffset;
    private long[] cachedMillis = NONE;

    MessageDeadlines(MessageExpiry.Environment environment) {
        this.environment = environment;
    }

    /** Returns the end of the message's time to live, or {@link ConsecutiveMessageRange#NO_DEADLINE}. */
    long of(QueueDeliveryState queue, long offset) {
        return environment.hasExpiringMessages()
                ? read(queue, offset, 1, ConsecutiveMessageRange.NO_DEADLINE)
                : ConsecutiveMessageRange.NO_DEADLINE;
    }

    boolean isExpired(QueueDeliveryState queue, long offset, long nowMillis) {
        return firstExpired(queue, offset, offset + 1, nowMillis) == offset;
    }

    /** Returns the offset of the first expired message in [first, end), or {@code end} if there is none. */
    long firstExpired(QueueDeliveryState queue, long first, long end, long nowMillis) {
        return firstExpired(queue, first, end, nowMillis, ConsecutiveMessageRange.NO_DEADLINE);
    }

    /** Like {@link #firstExpired}, but also stops at a message whose file must be downloaded first. */
    long firstExpiredOrUnknown(QueueDeliveryState queue, long first, long end, long nowMillis) {
        return firstExpired(queue, first, end, nowMillis, Long.MIN_VALUE);
    }

    private long firstExpired(QueueDeliveryState queue, long first, long end, long nowMillis, long unknownMillis) {
        long offset = environment.hasExpiringMessages() ? first : end;
        while (offset < end && read(queue, offset, end - offset, unknownMillis) > nowMillis) {
            offset++;
        }
        return offset;
    }

    /** @param unknownMillis the result while the message's file is being downloaded */
    private long read(QueueDeliveryState queue, long offset, long expectedCount, long unknownMillis) {
        long position = queue == cachedQueue ? offset - cachedOffset : -1;
        if (position < 0 || position >= cachedMillis.length) {
            boolean sequential = position > 0 && position <= 2L * cachedMillis.length;
            long count = Math.min(READ_AHEAD_MAX, Math.max(expectedCount, sequential ? 4L * cachedMillis.length : 1));
            // An offset beyond the end must not be cached, because its message may still get a deadline.
            try {
                cachedMillis = environment.readDeadlines(
                        queue.key.queueId(), offset, (int) Math.max(1, Math.min(count, queue.endOffset - offset)));
            } catch (FileNotCachedException e) {
                environment.awaitDownload(queue.key.queueId(), e);
                return unknownMillis;
            } catch (CorruptEntryException e) {
                // The message is unreadable too, so its delivery fails, and the next attempt reads its deadline again.
                return ConsecutiveMessageRange.NO_DEADLINE;
            }
            cachedQueue = queue;
            cachedOffset = offset;
        }
        return cachedMillis[(int) (offset - cachedOffset)];
    }

    void clearCache() {
        cachedMillis = NONE;
    }
}
