package io.argosy.raft.node;

import java.util.concurrent.TimeUnit;

/**
 * Determines which log entries have been cached in memory long enough to be evicted. Followers and caught-up consumers
 * need only the entries of the last second. Keeping older entries would make every young-generation garbage collection
 * copy them. Used only by the Raft event loop.
 */
final class CacheEvictionAgeTracker {

    static final long SAMPLE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private long sampleNanos;
    private long sampleIndex;
    private long evictableIndex;

    CacheEvictionAgeTracker(long nowNanos) {
        this.sampleNanos = nowNanos;
    }

    /**
     * Returns the index up to which cached log entries are old enough to evict. This is the log's last index as it was
     * about half a second to one second ago, or 0 shortly after startup.
     */
    long evictableUpTo(long lastIndex, long nowNanos) {
        if (nowNanos - sampleNanos >= SAMPLE_INTERVAL_NANOS) {
            evictableIndex = sampleIndex;
            sampleIndex = lastIndex;
            sampleNanos = nowNanos;
        }
        return evictableIndex;
    }
}
