package io.argosy.raft.storage;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.SegmentSummary;
import io.argosy.raft.VerifiedBytes;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The durable log of one replica. One thread appends, truncates, syncs and trims, and any thread may read. An
 * IOException from a write or sync is fatal and stops the replica (R30).
 */
public interface RaftLog extends Closeable {

    /** Returns the lowest index in the log, or {@code lastIndex() + 1} if the log is empty. */
    long firstIndex();

    /** Returns the highest index written, or 0 if nothing was ever written. */
    long lastIndex();

    /**
     * Returns each term in the log with the index at which it starts, in ascending order. The first element also gives
     * the term of the entry at {@code firstIndex() - 1}.
     */
    List<TermStart> terms();

    /** Returns the membership in effect before the first index and all memberships in the log, in index order. */
    List<IndexedMembership> memberships();

    /** Appends entries that directly follow {@link #lastIndex()} as one batch. They are durable after {@link #sync}. */
    void append(List<LogEntry> entries) throws IOException;

    /** Sets whether the following appends may bypass the page cache with direct I/O. By default, they may. */
    void allowDirectIo(boolean allowed);

    /** Makes all previous appends and truncations durable. */
    void sync() throws IOException;

    /**
     * Durably removes the entries at and after the index, so that their stale bytes are never read as entries (R20).
     *
     * @param prevTerm the term of the entry before the index. The caller supplies it because this log may have lost the
     *     segment that held that entry
     */
    void truncateFrom(long index, long prevTerm) throws IOException;

    /** Like {@link #truncateFrom(long, long)}, using this log's term for the entry before the index. */
    void truncateFrom(long index) throws IOException;

    /**
     * Removes the segments whose entries are all at or below the index. Their files may be kept for reuse, or be
     * deleted gradually.
     */
    void trim(long upToIndex) throws IOException;

    /** Seals the active segment unless it has no entries, so that a trim can remove it. */
    void rollSegment() throws IOException;

    /**
     * Returns the size of the trimmed segment files that are kept for reuse, which {@link #sizeBytes()} excludes.
     * Thread-safe.
     */
    long spareSegmentBytes();

    /** Lets the files that are kept for reuse shrink gradually to the given total size. Thread-safe. */
    default void limitSpareSegments(long bytesMax) {}

    /**
     * Frees disk space by immediately deleting all trimmed segment files that were kept for reuse. Called before a
     * write is rejected for lack of space.
     *
     * @return false if there were no such files
     */
    boolean deleteSpareSegments() throws IOException;

    /**
     * Reads at least one entry, and further entries until {@code bytesMax} or the end of the log is reached.
     *
     * @throws io.argosy.raft.RaftNode.CorruptEntryException if the first entry fails its checksum; the corruption is
     *     recorded in {@link #corruptRanges()}
     * @throws io.argosy.raft.RaftNode.TrimmedException if the first entry was trimmed
     * @throws IllegalArgumentException if {@code fromIndex} is beyond the last index
     */
    List<LogEntry> read(long fromIndex, int bytesMax) throws IOException;

    /**
     * Reads the entries whose log indexes are in the array, from array position {@code from} to {@code to} (exclusive).
     * The indexes must be ascending, and nearby entries are read together. Returns the leading entries that fit into
     * the buffer, and at least one.
     *
     * @param room the buffer to read into. The returned payloads are views of it, unless an entry is too large for it
     * @throws io.argosy.raft.RaftNode.CorruptEntryException if the first entry is corrupt
     * @throws io.argosy.raft.RaftNode.TrimmedException if the first entry was trimmed
     * @throws IllegalArgumentException if the first entry is beyond the last index
     */
    List<LogEntry> read(long[] indexes, int from, int to, ByteBuffer room) throws IOException;

    /** Implements {@link io.argosy.raft.RaftNode.LogReader#verifyPayload}. Thread-safe. */
    default Optional<VerifiedBytes> verifyPayload(long index, ByteBuffer scratch) {
        return Optional.empty();
    }

    /** Returns the segments, oldest first. The last one is the active segment. Thread-safe. */
    List<SegmentSummary> segments();

    /**
     * Returns the first index of the segment that contains the given index. Peers use it to copy older entries one
     * segment at a time.
     */
    long firstIndexOfSegmentContaining(long index);

    /**
     * Returns whether the term that {@link #terms()} gives for the index is reliable. For a corrupt entry, it may be
     * only a guess.
     */
    boolean isTermKnown(long index);

    /**
     * Returns whether the term of the entry before the index is reliably known. For the entry just before the log, that
     * term is stored only in the first segment's header.
     */
    boolean isPrevTermKnown(long index);

    /**
     * Returns the index ranges of the sealed segments that must be rewritten to repair the log. Segments with corrupt
     * entries come first, oldest first. They are followed by segments in which only redundant metadata (a header copy
     * or record trailer) is corrupt.
     */
    List<IndexRange> rangesToRepair();

    /** Returns the ranges of log entries that are known to be corrupt or missing on this disk. */
    List<CorruptRange> corruptRanges();

    /**
     * Returns whether the entry is corrupt and may never have been durable. It could have been torn by a crash before
     * its fsync, or corrupted afterward, and there is no way to tell (docs/internals/raft-rules.md, section 9).
     */
    boolean hasPossiblyTornRanges(long index);

    /**
     * Returns the names of the segment files whose entries are intact, but whose redundant metadata (a header copy or
     * record trailer) is corrupt. Such segments must be rewritten, like those with corrupt entries.
     */
    List<String> filesWithCorruptMetadata();

    /** Verifies all segments in one pass, and records any corruption. */
    void verify() throws IOException;

    long sizeBytes();
}
