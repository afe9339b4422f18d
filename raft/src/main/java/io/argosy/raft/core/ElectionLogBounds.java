package io.argosy.raft.core;

import io.argosy.raft.core.RaftMessage.AppendRequest;
import java.util.OptionalLong;

/**
 * Determines the last log position for elections after this replica has lost entries (docs/internals/raft-rules.md,
 * section 9). The replica may have acknowledged every entry that it ever had. It therefore grants votes as if its log
 * still reached the old end, but campaigns only with the entries that it can still send.
 *
 * <p>This lasts until the log reaches the old end again. The log then has either the same last entry or an entry of a
 * later leader, which follows all entries committed in earlier terms, so no acknowledged entry is missing.
 */
final class ElectionLogBounds {

    private final RaftLogView log;
    private final DurabilityTracker durability;
    private final MissingDataTracker shortfall;

    /** The term at startup, which is an upper bound for the terms of the entries that were in the log then. */
    private final long restoredTerm;
    /** The end of the log before lost entries were discarded. Part of the hard state. */
    private LogEnd reached;

    /** The time at which an append from this leader first encountered local entries whose terms are lost. */
    private OptionalLong unknownMetNanos = OptionalLong.empty();

    /** The stream session and index of the last append that this replica rejected because of missing entries. */
    private long rejectedSession;

    private long rejectedIndex;
    /** The index at which the durable log again has all entries that this leader counted as acknowledged. */
    private OptionalLong resendTarget = OptionalLong.empty();

    ElectionLogBounds(RaftLogView log, DurabilityTracker durability, MissingDataTracker shortfall, HardState restored) {
        this.log = log;
        this.durability = durability;
        this.shortfall = shortfall;
        this.reached = restored.reached();
        this.restoredTerm = restored.term();
    }

    LogEnd reached() {
        return reached;
    }

    /** Returns the log end used to grant votes: that of the longest log that this replica may have acknowledged. */
    LogEnd end() {
        long atLeast = log.lastTerm();
        LogEnd end =
                new LogEnd(isUnknown(log.lastIndex()) ? Math.max(restoredTerm, atLeast) : atLeast, log.lastIndex());
        return end.max(reached);
    }

    /** Returns the log end used to campaign: that of the entries that this replica can still send to others. */
    LogEnd offeredEnd(long commitIndex) {
        long lost = shortfall.firstLostAfter(commitIndex);
        long index = lost == 0 ? log.lastIndex() : lost - 1;
        return new LogEnd(log.termAt(index), index);
    }

    /** Returns whether the log still has every entry that it ever had. */
    boolean hasLostNothing(long commitIndex) {
        return !offeredEnd(commitIndex).isBehind(end());
    }

    /**
     * Returns whether the first entry after the given end is lost locally, and nothing proves that it was ever durable.
     * The later entries are useless without it. If all voters report this, the entry can be discarded: a committed
     * entry would have been synced by a majority, and all those copies would have to be corrupt. Returns false while a
     * snapshot is being installed, because repairs are not reported then.
     */
    boolean hasDoubtfulAfter(LogEnd end, long commitIndex) {
        long index = log.lastIndexWithTermAtMost(log.lastIndex(), end.term());
        long common = log.termAt(index) == end.term() ? Math.min(index, end.index()) : index;
        return !end.isBehind(reached)
                && common >= commitIndex
                && !shortfall.installing()
                && shortfall.firstUnknownAfter(commitIndex) == 0
                && shortfall.isDoubtful(common + 1);
    }

    /** Returns whether the entry's term is lost. The index may also be the one just before the first index. */
    boolean isUnknown(long index) {
        return shortfall.isUnknown(index) || log.isUnknownFront(index);
    }

    /**
     * Returns whether a lost entry can have had this term. Terms never decrease along the log, so the known terms on
     * either side are its bounds.
     */
    boolean mayBeOfTerm(long index, long entryTerm) {
        long behind = shortfall.firstKnownAfter(index);
        return log.termAt(index) <= entryTerm && (behind > log.lastIndex() || entryTerm <= log.termAt(behind));
    }

    /**
     * Returns whether acknowledged entries after the index may still matter once a snapshot of that index is installed.
     * That is the case if the entry's term is lost, because the entry may then be the snapshot's last entry.
     */
    boolean mayHaveAckedAfter(long index, long snapshotTerm) {
        return index < log.lastIndex() && shortfall.isUnknown(index) && log.termAt(index) <= snapshotTerm;
    }

    /**
     * Describes how an append request relates to local entries whose terms are lost.
     *
     * @param first the index of the first such entry that is not committed, or 0 if there is none
     * @param hidesPrevious whether the request's previous entry is lost or follows a lost entry
     * @param isReplaced whether the leader's entries replace the lost entries
     */
    record LostTermGap(long first, boolean hidesPrevious, boolean isReplaced) {

        private static final LostTermGap NONE = new LostTermGap(0, false, false);

        /** Lowers the rejection hint to before the gap if the gap hides the request's previous entry. */
        long before(long hint) {
            return hidesPrevious ? Math.min(hint, first - 1) : hint;
        }
    }

    /** Returns the gap that affects the request, or {@link LostTermGap#NONE} if no entry has lost its term. */
    LostTermGap gap(AppendRequest m, long commitIndex, long nowNanos, long spanNanos) {
        boolean replaced = replacesUnknown(commitIndex, m.commitIndex(), nowNanos, spanNanos);
        long first = shortfall.firstUnknownAfter(commitIndex);
        if (first == 0) {
            return LostTermGap.NONE;
        }
        long prev = m.prevIndex();
        return new LostTermGap(first, prev >= first && (replaced || shortfall.isUnknown(prev)), replaced);
    }

    /**
     * Returns whether the leader's entries replace the local entries whose terms are lost. This happens only after a
     * delay, because other replicas may commit those entries meanwhile, and the file is then repaired without a
     * truncation.
     */
    private boolean replacesUnknown(long commitIndex, long leaderCommitIndex, long nowNanos, long spanNanos) {
        long unknown = shortfall.firstUnknownAfter(commitIndex);
        if (unknown == 0 || leaderCommitIndex >= unknown) {
            unknownMetNanos = OptionalLong.empty();
            return false;
        }
        if (unknownMetNanos.isEmpty()) {
            unknownMetNanos = OptionalLong.of(nowNanos);
        }
        return nowNanos - unknownMetNanos.getAsLong() >= spanNanos;
    }

    // ------------------------------------------------------------------------------ the old end of the log

    /** Remembers the current end of the log. Must be called before lost entries are discarded. */
    void rememberEnd() {
        reached = end();
    }

    /** Records that this replica has acknowledged an entry that it no longer has. */
    void rememberLoss(LogEnd acknowledged) {
        reached = acknowledged.max(reached);
    }

    /** Records that an append on this stream was rejected because it does not match the local log. */
    void recordRejection(long session, long prevIndex) {
        rejectedSession = session;
        rejectedIndex = prevIndex;
    }

    /**
     * Determines the index up to which the leader must resend the log. A new stream starts after the last entry that
     * the leader counts as acknowledged. If this replica has that entry, it has all earlier entries. If it rejected the
     * append, the leader resets its match index (R36), and the next append below that index carries the leader's commit
     * index.
     */
    void noteResendTarget(AppendRequest m, long term) {
        if (reached.isUnknown() && reached.term() == term && resendTarget.isEmpty()) {
            if (m.session() != rejectedSession || m.prevIndex() < rejectedIndex) {
                resendTarget = OptionalLong.of(Math.max(m.prevIndex(), m.commitIndex()));
            }
        }
    }

    /**
     * Clears the remembered log end once all entries acknowledged up to it are restored or can no longer be committed.
     * Must be called when the durable index advances.
     */
    void clearIfRestored(long term, long commitIndex) {
        if (reached.equals(LogEnd.NONE)) {
            return;
        }
        if (isResent(term)
                || (shortfall.firstUnknownAfter(commitIndex) == 0
                        && log.firstIndex() <= durability.durableIndex()
                        && !durableEnd().isBehind(reached))) {
            reached = LogEnd.NONE;
        }
    }

    private LogEnd durableEnd() {
        return new LogEnd(log.termAt(durability.durableIndex()), durability.durableIndex());
    }

    /**
     * Returns whether the leader to which the lost entries were acknowledged has resent them. The leader then no longer
     * counts the lost copies, and this log has all entries that were committed at that time, followed by an entry of
     * the leader's term.
     */
    private boolean isResent(long term) {
        return reached.isUnknown()
                && reached.term() == term
                && resendTarget.isPresent()
                && durability.durableIndex() >= resendTarget.getAsLong()
                && log.termAt(durability.durableIndex()) == term;
    }
}
