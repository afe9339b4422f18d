package io.argosy.broker.log.search;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.LogReader;
import io.argosy.raft.SegmentSummary;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A replica's log on a disk with damaged entries, of which it may not have the older part yet. */
final class FaultyLog implements LogReader {

    final Set<Long> corruptIndexes = ConcurrentHashMap.newKeySet();
    volatile long firstAvailableIndex;
    volatile long firstCachedIndex;
    final AtomicLong diskReads = new AtomicLong();
    private final LogReader delegate;

    FaultyLog(LogReader delegate) {
        this.delegate = delegate;
    }

    @Override
    public long firstIndex() {
        return Math.max(firstAvailableIndex, delegate.firstIndex());
    }

    @Override
    public List<SegmentSummary> segments() {
        return delegate.segments();
    }

    @Override
    public Optional<LogEntry> cachedEntry(long index) {
        return corruptIndexes.contains(index) || index < firstCachedIndex
                ? Optional.empty()
                : delegate.cachedEntry(index);
    }

    @Override
    public CompletableFuture<List<LogEntry>> read(long fromIndex, int bytesMax) {
        return corruptIndexes.contains(fromIndex)
                ? CompletableFuture.failedFuture(new CorruptEntryException("entry " + fromIndex))
                : delegate.read(fromIndex, bytesMax);
    }

    @Override
    public List<LogEntry> readBlocking(long fromIndex, int bytesMax) {
        if (corruptIndexes.contains(fromIndex)) {
            throw new CorruptEntryException("entry " + fromIndex);
        }
        diskReads.incrementAndGet();
        return delegate.readBlocking(fromIndex, 1);
    }
}
