package io.argosy.raft.node;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.LogReader;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.raft.SegmentSummary;
import io.argosy.raft.VerifiedBytes;
import io.argosy.raft.storage.RaftLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;

/** Reads committed entries from the tail cache, or otherwise from the disk on a pool of reader threads (D14). */
final class CommittedLogReader implements LogReader {

    private static final int WAITING_READS_MAX = 1024;

    private final LogTailCache tailCache;
    private final RaftLog raftLog;
    private final Executor readExecutor;
    /** The highest readable index. Later entries are not known to be committed, and may still be replaced. */
    private final LongSupplier committedIndex;

    private final Runnable onCorruption;
    private final Semaphore readPermits = new Semaphore(WAITING_READS_MAX);

    CommittedLogReader(
            LogTailCache tailCache,
            RaftLog raftLog,
            Executor readExecutor,
            LongSupplier committedIndex,
            Runnable onCorruption) {
        this.tailCache = tailCache;
        this.raftLog = raftLog;
        this.readExecutor = readExecutor;
        this.committedIndex = committedIndex;
        this.onCorruption = onCorruption;
    }

    @Override
    public long firstIndex() {
        return raftLog.firstIndex();
    }

    @Override
    public List<SegmentSummary> segments() {
        return raftLog.segments();
    }

    @Override
    public long termAt(long index) {
        // Get the log's list of Raft terms before reading its first index. If the log is trimmed between the two calls,
        // this list still has the term of the entry just before the new first index.
        var terms = raftLog.terms();
        if (index != raftLog.firstIndex() - 1) {
            return LogReader.super.termAt(index);
        }
        long term = terms.get(0).term();
        for (var start : terms) {
            term = start.firstIndex() <= index ? start.term() : term;
        }
        return term;
    }

    @Override
    public Optional<LogEntry> cachedEntry(long index) {
        return index > committedIndex.getAsLong() ? Optional.empty() : tailCache.get(index);
    }

    @Override
    public CompletableFuture<List<LogEntry>> read(long fromIndex, int bytesMax) {
        List<LogEntry> run = tailCache.slice(fromIndex, committedIndex.getAsLong(), bytesMax, Integer.MAX_VALUE);
        if (!run.isEmpty()) {
            return CompletableFuture.completedFuture(run);
        }
        if (!readPermits.tryAcquire()) {
            return CompletableFuture.failedFuture(
                    new RejectedExecutionException(WAITING_READS_MAX + " log reads are already queued"));
        }
        CompletableFuture<List<LogEntry>> response = new CompletableFuture<>();
        try {
            readExecutor.execute(() -> {
                readPermits.release();
                try {
                    response.complete(readBlocking(fromIndex, bytesMax));
                } catch (RuntimeException e) {
                    response.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            readPermits.release();
            response.completeExceptionally(e);
        }
        return response;
    }

    @Override
    public List<LogEntry> readBlocking(long fromIndex, int bytesMax) {
        long committed = requireCommitted(fromIndex);
        List<LogEntry> run = tailCache.slice(fromIndex, committed, bytesMax, Integer.MAX_VALUE);
        return run.isEmpty() ? readFromDisk(fromIndex, committed, bytesMax) : run;
    }

    @Override
    public List<LogEntry> readBlocking(long[] indexes, int from, int to, ByteBuffer room) {
        long committed = requireCommitted(indexes[from]);
        int committedTo = from + 1;
        while (committedTo < to && indexes[committedTo] <= committed) {
            committedTo++;
        }
        try {
            return raftLog.read(indexes, from, committedTo, room);
        } catch (CorruptEntryException e) {
            onCorruption.run();
            throw e;
        } catch (IOException e) {
            throw new UncheckedIOException("reading entry " + indexes[from] + " failed", e);
        }
    }

    @Override
    public Optional<VerifiedBytes> verifyPayload(long index, ByteBuffer scratch) {
        return index > committedIndex.getAsLong() ? Optional.empty() : raftLog.verifyPayload(index, scratch);
    }

    /** Returns the commit index, and throws if the wanted index is beyond it. */
    private long requireCommitted(long wanted) {
        long committed = committedIndex.getAsLong();
        if (wanted > committed) {
            throw new NotCommittedException("entry " + wanted + " is after the last committed entry, " + committed);
        }
        return committed;
    }

    /**
     * Reads entries from the disk on the calling thread.
     *
     * @param toIndex the last index to return; later entries on disk may be about to be truncated
     */
    List<LogEntry> readFromDisk(long fromIndex, long toIndex, int bytesMax) {
        try {
            List<LogEntry> read = raftLog.read(fromIndex, bytesMax);
            return read.subList(0, (int) Math.min(read.size(), toIndex - fromIndex + 1));
        } catch (CorruptEntryException e) {
            onCorruption.run();
            throw e;
        } catch (IOException e) {
            throw new UncheckedIOException("reading entry " + fromIndex + " failed", e);
        }
    }
}
