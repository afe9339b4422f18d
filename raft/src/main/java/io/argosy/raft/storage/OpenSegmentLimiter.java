package io.argosy.raft.storage;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the number of open segment files by closing the least recently used ones that are not in use. A log may have
 * thousands of segments, and file descriptors are limited. Thread-safe.
 */
final class OpenSegmentLimiter {

    /** The maximum number of open segments, each of which uses two to four file descriptors. */
    static final int FILES_MAX = 64;

    static final long NEVER_USED = -1;

    private final AtomicLong useCounter = new AtomicLong();

    /**
     * Records a use of the segment. If that use had to open the segment's file, closes the least recently used files
     * that exceed the limit on open segments.
     *
     * @param all all segments of the log
     */
    void recordUse(LogSegment segment, List<LogSegment> all) throws IOException {
        boolean opened = segment.lastAccessSequence == NEVER_USED;
        long now = opened ? useCounter.incrementAndGet() : useCounter.get();
        if (segment.lastAccessSequence != now) {
            segment.lastAccessSequence = now;
        }
        if (opened && all.size() > FILES_MAX) {
            closeLeastRecentlyUsed(all);
        }
    }

    private synchronized void closeLeastRecentlyUsed(List<LogSegment> all) throws IOException {
        // Copy the access times before sorting, because other readers keep changing them.
        List<LastAccess> open = all.stream()
                .filter(LogSegment::isOpen)
                .map(segment -> new LastAccess(segment, segment.lastAccessSequence))
                .sorted(Comparator.comparingLong(LastAccess::lastUse))
                .toList();
        for (LastAccess oldest : open.subList(0, Math.max(0, open.size() - FILES_MAX))) {
            oldest.segment.closeIfIdle();
        }
    }

    private record LastAccess(LogSegment segment, long lastUse) {}
}
