package io.argosy.broker.log;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.LogReader;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.raft.SegmentSummary;
import io.argosy.raft.VerifiedBytes;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Reads the committed entries of a replica's log. A replica has one instance, and all its readers use it, so this class
 * alone decides where an entry comes from: Raft's tail cache or the local disk. It is thread-safe and has no thread or
 * cache of its own.
 *
 * <p>A read whose first entry is unavailable fails with one of these exceptions:
 *
 * <ul>
 *   <li>{@link TrimmedException}: retention has deleted the entry.
 *   <li>{@link CorruptEntryException}: the entry is corrupt on this replica. Another replica may have an intact copy.
 *   <li>{@link NotCommittedException}: the entry is not committed on this replica, or a snapshot is replacing the log.
 * </ul>
 *
 * <p>Entries from one disk read share a buffer that may be much larger than they are. A caller that keeps an entry must
 * keep {@link LogEntry#withUnsharedPayload}.
 */
public final class MessageLog {

    private final Supplier<LogReader> raftLog;

    /**
     * Creates the reader.
     *
     * @param raftLog called for every read, because the log's readers are created before the Raft node starts
     */
    public MessageLog(Supplier<LogReader> raftLog) {
        this.raftLog = raftLog;
    }

    /** Returns the index of the oldest entry that can be read. Does not block. */
    public long firstIndex() {
        return raftLog.get().firstIndex();
    }

    /** Returns this replica's segments, oldest first. The last one is not sealed. Does not block. */
    public List<SegmentSummary> segments() {
        return raftLog.get().segments();
    }

    /** Returns the term of a committed entry, or of the entry just before {@link #firstIndex}. May block on the disk. */
    public long termAt(long index) {
        return raftLog.get().termAt(index);
    }

    /** Returns the log entry if it is in Raft's in-memory cache of recent entries. Does not block. */
    public Optional<LogEntry> cachedEntry(long index) {
        return raftLog.get().cachedEntry(index);
    }

    /** Reads consecutive entries on Raft's reader threads: at least one, and more until {@code bytesMax} is reached. */
    public CompletableFuture<List<LogEntry>> read(long fromIndex, int bytesMax) {
        return raftLog.get().read(fromIndex, bytesMax);
    }

    /** Reads like {@link #read}, but on the calling thread, which waits for the disk. */
    public List<LogEntry> readBlocking(long fromIndex, int bytesMax) {
        return raftLog.get().readBlocking(fromIndex, bytesMax);
    }

    /**
     * Reads log entries that need not be consecutive, with few large disk reads. The calling thread waits for the disk.
     *
     * @param indexes the log indexes to read, in ascending order
     * @param buffer the buffer to read into; the returned payloads are views of it and are valid until it is reused.
     *     It is filled from its start, and its position ends after the bytes that were used
     * @return a prefix of the requested entries: at least one, and as many as fit into the buffer
     */
    public List<LogEntry> readScattered(long[] indexes, ByteBuffer buffer) {
        return raftLog.get().readBlocking(indexes, 0, indexes.length, buffer);
    }

    /**
     * Verifies an entry's payload in its file, so that it can be sent without a copy. The calling thread waits for the disk.
     *
     * @return empty if the caller must read the entry instead, which also reports any error
     */
    public Optional<VerifiedBytes> verifyPayload(long index, ByteBuffer scratch) {
        return raftLog.get().verifyPayload(index, scratch);
    }
}
