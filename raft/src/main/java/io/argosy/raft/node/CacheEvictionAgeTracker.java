package io.argosy.raft.node;

import java.util.concurrent.TimeUnit;

/**
 * Determines which cached entries are old enough to evict. Followers and tailing consumers need only entries younger
 * than a second, and older entries would be copied by every young garbage collection. Owned by the event loop.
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
     * Returns the index up to which cached entries are old enough to evict. This is the log's last index as of one to
     * two sampling intervals ago, or 0 if there is no such sample.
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
