package io.argosy.broker.log.search;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.LogReader;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A replica's log on a disk with damaged entries, of which it may not have the older part yet. */
final class FaultyLog implements LogReader {

    final Set<Long> damaged = ConcurrentHashMap.newKeySet();
    volatile long missingBelow;
    volatile long uncachedBelow;
    final AtomicLong diskReads = new AtomicLong();
    private final LogReader whole;

    FaultyLog(LogReader whole) {
        this.whole = whole;
    }

    @Override
    public long firstIndex() {
        return Math.max(missingBelow, whole.firstIndex());
    }

    @Override
    public long indexAfterBytes(long bytes) {
        return whole.indexAfterBytes(bytes);
    }

    @Override
    public Optional<LogEntry> cached(long index) {
        return damaged.contains(index) || index < uncachedBelow ? Optional.empty() : whole.cached(index);
    }

    @Override
    public CompletableFuture<List<LogEntry>> read(long fromIndex, int bytesMax) {
        return damaged.contains(fromIndex)
                ? CompletableFuture.failedFuture(new CorruptEntryException("entry " + fromIndex))
                : whole.read(fromIndex, bytesMax);
    }

    @Override
    public List<LogEntry> readBlocking(long fromIndex, int bytesMax) {
        if (damaged.contains(fromIndex)) {
            throw new CorruptEntryException("entry " + fromIndex);
        }
        diskReads.incrementAndGet();
        return whole.readBlocking(fromIndex, 1);
    }
}
