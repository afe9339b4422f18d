package io.argosy.raft.node;

import java.util.concurrent.TimeUnit;

/**
 * Determines which log entries have been cached in memory long enough to be evicted. Followers and caught-up consumers
 * need only the entries of the last second. Keeping older entries would make every young-generation garbage collection
 * copy them. Used only by the Raft event loop.
 */
final class CacheEvictionAgeTracker {

    static final long SPAN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private long markNanos;
    private long markIndex;
    private long oldIndex;

    CacheEvictionAgeTracker(long nowNanos) {
        this.markNanos = nowNanos;
    }

    /**
     * Returns the index up to which cached log entries are old enough to evict. This is the log's last index as it was
     * about half a second to one second ago, or 0 shortly after startup.
     */
    long oldUpTo(long lastIndex, long nowNanos) {
        if (nowNanos - markNanos >= SPAN_NANOS) {
            oldIndex = markIndex;
            markIndex = lastIndex;
            markNanos = nowNanos;
        }
        return oldIndex;
    }
}
