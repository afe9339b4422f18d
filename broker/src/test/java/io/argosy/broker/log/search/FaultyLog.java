package io.argosy.broker.log.search;

import io.argosy.raft.Entry;
import io.argosy.raft.RaftNode.DamagedEntryException;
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
    public long indexBehind(long bytes) {
        return whole.indexBehind(bytes);
    }

    @Override
    public Optional<Entry> cached(long index) {
        return damaged.contains(index) || index < uncachedBelow ? Optional.empty() : whole.cached(index);
    }

    @Override
    public CompletableFuture<List<Entry>> read(long fromIndex, int bytesMax) {
        return damaged.contains(fromIndex)
                ? CompletableFuture.failedFuture(new DamagedEntryException("entry " + fromIndex))
                : whole.read(fromIndex, bytesMax);
    }

    @Override
    public List<Entry> readBlocking(long fromIndex, int bytesMax) {
        if (damaged.contains(fromIndex)) {
            throw new DamagedEntryException("entry " + fromIndex);
        }
        diskReads.incrementAndGet();
        return whole.readBlocking(fromIndex, 1);
    }
}
