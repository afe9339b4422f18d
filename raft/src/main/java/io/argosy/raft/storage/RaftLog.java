package io.argosy.raft.storage;

import io.argosy.raft.Entry;
import io.argosy.raft.RaftStatus.Damage;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredState.ConfigAt;
import io.argosy.raft.core.RestoredState.TermStart;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The log of one replica. One thread appends, truncates, syncs and trims; reads may come from any thread. An
 * IOException from a write or a sync is final: the replica stops (R30).
 */
public interface RaftLog extends Closeable {

    /** Lowest index held; {@code lastIndex() + 1} if the log is empty. */
    long firstIndex();

    /** Highest index written; 0 if nothing was ever written. */
    long lastIndex();

    /** First index of each term, ascending; the first element covers {@code firstIndex() - 1}. */
    List<TermStart> terms();

    /** Memberships in the log and the one in force before its first index, ascending. */
    List<ConfigAt> configs();

    /**
     * Writes entries that follow {@link #lastIndex()} without a gap, as one batch. Not durable before {@link #sync}.
     */
    void append(List<Entry> entries) throws IOException;

    /** Sets whether the following appends may bypass the page cache. They may until this method is called. */
    void allowDirectIo(boolean allowed);

    /** Makes everything appended and truncated so far durable. */
    void sync() throws IOException;

    /**
     * Drops the index and everything after it, durably before it returns (R20: no stale bytes pose as entries).
     *
     * @param prevTerm of the entry before the index: the file that told it may be lost
     */
    void truncateFrom(long index, long prevTerm) throws IOException;

    /** As {@link #truncateFrom(long, long)}, with the term that this log assumes for the entry before the index. */
    void truncateFrom(long index) throws IOException;

    /**
     * Drops whole segments whose entries all lie at or below the index. Their files may stay for new segments, and for
     * as long as it takes to give their space back.
     */
    void trim(long upToIndex) throws IOException;

    /** Size of files that a trim left; they are no log, and not in {@link #sizeBytes()}. Any thread. */
    long spareBytes();

    /**
     * Deletes those files at once, before anything is refused for want of space.
     *
     * @return false if there were none
     */
    boolean giveUpSpares() throws IOException;

    /**
     * Entries from the index on, at least one, until the bytes are reached or the log ends.
     *
     * @throws io.argosy.raft.RaftNode.DamagedEntryException if the first entry fails its checksum; the damage is
     *     recorded in {@link #damage()}
     * @throws io.argosy.raft.RaftNode.TrimmedException if the first entry was trimmed
     * @throws IllegalArgumentException if the first index lies after the last
     */
    List<Entry> read(long fromIndex, int bytesMax) throws IOException;

    /**
     * Entries at ascending indexes, those in [from, to) of the array: as many from the first on as have room, at least
     * one. Neighbours are read together.
     *
     * @param room overwritten; the payloads of the entries are views of it. An entry that is too large for it has its
     *     own
     * @throws io.argosy.raft.RaftNode.DamagedEntryException if the first one is damaged
     * @throws io.argosy.raft.RaftNode.TrimmedException if the first one was trimmed
     * @throws IllegalArgumentException if the first one lies after the last index
     */
    List<Entry> read(long[] indexes, int from, int to, ByteBuffer room) throws IOException;

    /**
     * The first entry after the oldest {@code bytes} of the log; the last one if there are no more. Exact about files;
     * within one, entries are taken for equally large. Any thread.
     */
    long indexBehind(long bytes);

    /** Lowest index of the file that holds the index: where a copy of it best begins. */
    long segmentStart(long index);

    /** Whether {@link #terms()} tells the term of the index for certain, though its entry may be damaged. */
    boolean termKnown(long index);

    /**
     * As {@link #termKnown}, of the entry before the index. That may be the one before the log: only the header of the
     * first file tells its term.
     */
    boolean isTermKnownInFrontOf(long index);

    /**
     * Files to rewrite: because of damage, the oldest first, then those that lost a spare copy. Not the segment that is
     * written.
     */
    List<IndexRange> patchRanges();

    /** Ranges that are known to be damaged. */
    List<Damage> damage();

    /**
     * Whether the entry is damaged, and nothing proves that it was ever durable here: its write may have been torn by a
     * loss of power, or it rotted (docs/internals/raft-rules.md, 9).
     */
    boolean isDoubtful(long index);

    /** Files that lost a spare copy of a header or a trailer, but no entry; they must be rewritten as well. */
    List<String> worn();

    /** Reads and checks all segments in one go. Damage found is recorded. */
    void verify() throws IOException;

    long sizeBytes();
}
