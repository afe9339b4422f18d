package io.argosy.raft.core;

import io.argosy.raft.core.RaftMessage.AppendRequest;
import java.util.OptionalLong;

/**
 * Keeps elections safe after this replica has lost log entries, for example to disk corruption
 * (docs/internals/raft-rules.md, section 9). The replica may have acknowledged the lost entries. It therefore votes as
 * if its log still had them, but campaigns only with the entries that it can still send.
 *
 * <p>This ends when no committed entry can be missing any more. That is the case once the log has its former last entry
 * again. It is also the case once the log has an entry of a later term, which follows all entries committed earlier.
 */
final class LostEntryElectionBounds {

    private final RaftLogView log;
    private final DurabilityTracker durability;
    private final MissingDataTracker missingData;

    /** The term at startup, which is an upper bound for the terms of the entries that were in the log then. */
    private final long termAtStartup;
    /** Where the log ended before corrupt or missing entries were discarded. Persisted with the term and vote. */
    private LogEnd highestLogEnd;

    /**
     * When this replica began to wait before letting the leader overwrite corrupt local entries whose terms are
     * unknown. The wait starts with the leader's first append, and gives a repair from a peer time to succeed.
     */
    private OptionalLong overwriteWaitStartNanos = OptionalLong.empty();

    /**
     * The ID of the replication stream that carried the last append that this replica rejected for not matching its
     * log. The field {@code rejectedAppendIndex} holds that append's {@code prevIndex}.
     */
    private long rejectedAppendSession;

    private long rejectedAppendIndex;
    /**
     * The index up to which the leader must refill this log, after a power loss destroyed acknowledged entries. Once
     * that index is durable, no committed entry is missing any more.
     */
    private OptionalLong resendUpToIndex = OptionalLong.empty();

    LostEntryElectionBounds(
            RaftLogView log, DurabilityTracker durability, MissingDataTracker missingData, HardState restored) {
        this.log = log;
        this.durability = durability;
        this.missingData = missingData;
        this.highestLogEnd = restored.highestLogEnd();
        this.termAtStartup = restored.term();
    }

    LogEnd highestLogEnd() {
        return highestLogEnd;
    }

    /**
     * Returns the last term and index with which a candidate's log is compared before granting a vote. Lost entries are
     * included, because this replica may have acknowledged them.
     */
    LogEnd logEndForVoting() {
        long atLeast = log.lastTerm();
        LogEnd end = new LogEnd(
                isTermUnknown(log.lastIndex()) ? Math.max(termAtStartup, atLeast) : atLeast, log.lastIndex());
        return end.max(highestLogEnd);
    }

    /**
     * Returns the last log term and index that this replica claims when it requests votes. If an uncommitted entry is
     * corrupt or missing locally, the claimed log ends just before it, because as the leader this replica could not
     * send that entry to others.
     */
    LogEnd logEndForCampaign(long commitIndex) {
        long lost = missingData.firstLostIndexAfter(commitIndex);
        long index = lost == 0 ? log.lastIndex() : lost - 1;
        return new LogEnd(log.termAt(index), index);
    }

    /** Returns whether the log still has every entry that it ever had. */
    boolean hasNoLostEntries(long commitIndex) {
        return !logEndForCampaign(commitIndex).isBehind(logEndForVoting());
    }

    /**
     * Returns whether this replica's log is longer than a candidate's log, which ends at {@code end}, only because of a
     * possibly torn write. That is the case if the first entry that the candidate lacks is corrupt here, and may never
     * have been fsynced.
     *
     * <p>If every voter with a longer log reports this, the entry was almost certainly not committed and can be
     * discarded. A committed entry is fsynced on a majority, and all those copies would have to be corrupt.
     *
     * <p>Always returns false while a snapshot is being installed, because this class does not learn of log repairs
     * during that time.
     */
    boolean mayHaveTornEntriesAfter(LogEnd end, long commitIndex) {
        long index = log.lastIndexWithTermAtMost(log.lastIndex(), end.term());
        long common = log.termAt(index) == end.term() ? Math.min(index, end.index()) : index;
        return !end.isBehind(highestLogEnd)
                && common >= commitIndex
                && !missingData.installingSnapshot()
                && missingData.nextIndexWithUnknownTerm(commitIndex) == 0
                && missingData.isPossiblyTorn(common + 1);
    }

    /**
     * Returns whether corruption has made the term of the entry at this index unknown. The index may also be the one
     * just before the log's first index.
     */
    boolean isTermUnknown(long index) {
        return missingData.isTermUnknown(index) || log.isUnknownTermBeforeLogStart(index);
    }

    /**
     * Returns whether the corrupt or missing entry at this index could have had the given term. Terms never decrease
     * along the log, so the entry's term lies between the nearest known terms before and after it.
     */
    boolean lostEntryCouldHaveTerm(long index, long entryTerm) {
        long behind = missingData.nextIndexWithKnownTerm(index);
        return log.termAt(index) <= entryTerm && (behind > log.lastIndex() || entryTerm <= log.termAt(behind));
    }

    /**
     * Returns whether replacing the log with a snapshot at this index could discard valid, acknowledged entries.
     * Normally, the term of the local entry at that index shows whether the later entries are valid. The risk exists if
     * that entry is corrupt and its term is unknown.
     */
    boolean mayHaveAckedAfter(long index, long snapshotTerm) {
        return index < log.lastIndex() && missingData.isTermUnknown(index) && log.termAt(index) <= snapshotTerm;
    }

    /**
     * Describes how an append request is affected by local entries that are so corrupt that their terms are unknown.
     *
     * @param firstIndex the index of the first such entry that is not committed, or 0 if there is none
     * @param prevTermUnknown whether those entries make it impossible to check the request's {@code prevIndex} and
     *     {@code prevTerm}
     * @param overwrittenByLeader whether the leader's entries overwrite the corrupt entries
     */
    record LostTermGap(long firstIndex, boolean prevTermUnknown, boolean overwrittenByLeader) {

        private static final LostTermGap NONE = new LostTermGap(0, false, false);

        /**
         * Returns the index at which the leader should retry a rejected append. If corrupt entries prevent matching the
         * request's {@code prevIndex}, the hint is lowered to before those entries.
         */
        long appendRetryIndex(long hint) {
            return prevTermUnknown ? Math.min(hint, firstIndex - 1) : hint;
        }
    }

    /**
     * Determines how corrupt local entries with unknown terms affect an append request. Returns
     * {@link LostTermGap#NONE} if there are no such entries.
     */
    LostTermGap checkAppendAgainstLostTerms(AppendRequest m, long commitIndex, long nowNanos, long spanNanos) {
        boolean replaced = mayOverwriteUnknownTerms(commitIndex, m.commitIndex(), nowNanos, spanNanos);
        long first = missingData.nextIndexWithUnknownTerm(commitIndex);
        if (first == 0) {
            return LostTermGap.NONE;
        }
        long prev = m.prevIndex();
        return new LostTermGap(first, prev >= first && (replaced || missingData.isTermUnknown(prev)), replaced);
    }

    /**
     * Returns whether the leader may now overwrite corrupt local entries whose terms are unknown. This is allowed only
     * after a delay. Meanwhile, the other replicas may commit those entries, and the local copies can then be repaired
     * without truncating the log.
     */
    private boolean mayOverwriteUnknownTerms(long commitIndex, long leaderCommitIndex, long nowNanos, long spanNanos) {
        long unknown = missingData.nextIndexWithUnknownTerm(commitIndex);
        if (unknown == 0 || leaderCommitIndex >= unknown) {
            overwriteWaitStartNanos = OptionalLong.empty();
            return false;
        }
        if (overwriteWaitStartNanos.isEmpty()) {
            overwriteWaitStartNanos = OptionalLong.of(nowNanos);
        }
        return nowNanos - overwriteWaitStartNanos.getAsLong() >= spanNanos;
    }

    // ------------------------------------------------------------ where the log ended before entries were lost

    /**
     * Remembers the log's current last term and index, so that later votes still take the entries up to there into
     * account. Must be called before corrupt or missing entries are discarded.
     */
    void rememberLogEndForVoting() {
        highestLogEnd = logEndForVoting();
    }

    /** Records that this replica has acknowledged an entry that it no longer has. */
    void recordLostEntry(LogEnd acknowledged) {
        highestLogEnd = acknowledged.max(highestLogEnd);
    }

    /**
     * Records that this replica rejected an append because it does not match the local log. The session identifies the
     * leader's replication stream on which the append arrived.
     */
    void recordAppendRejection(long session, long prevIndex) {
        rejectedAppendSession = session;
        rejectedAppendIndex = prevIndex;
    }

    /**
     * Determines up to which index the leader must resend entries, after a power loss has destroyed an unknown number
     * of entries that this replica had acknowledged.
     *
     * <p>On a new stream, the leader's first append starts right after the last entry that this replica had
     * acknowledged. If the append matches, no entry that the leader counted toward a commit was lost. Otherwise this
     * replica rejects the append. The leader then discards this replica's earlier acknowledgements (R36), and retries
     * from a lower index. The log must be refilled up to the commit index in that retried append.
     */
    void updateLastIndexLeaderMustResend(AppendRequest m, long term) {
        if (highestLogEnd.isUnknown() && highestLogEnd.term() == term && resendUpToIndex.isEmpty()) {
            if (m.session() != rejectedAppendSession || m.prevIndex() < rejectedAppendIndex) {
                resendUpToIndex = OptionalLong.of(Math.max(m.prevIndex(), m.commitIndex()));
            }
        }
    }

    /**
     * Stops voting as if this replica still had its lost entries, once that is safe. It is safe when each lost entry
     * has been restored or can no longer be committed. Must be called whenever the durable index advances.
     */
    void clearIfLostEntriesRestored(long term, long commitIndex) {
        if (highestLogEnd.equals(LogEnd.NONE)) {
            return;
        }
        if (hasLeaderResentLostEntries(term)
                || (missingData.nextIndexWithUnknownTerm(commitIndex) == 0
                        && log.firstIndex() <= durability.durableIndex()
                        && !durableLogEnd().isBehind(highestLogEnd))) {
            highestLogEnd = LogEnd.NONE;
        }
    }

    private LogEnd durableLogEnd() {
        return new LogEnd(log.termAt(durability.durableIndex()), durability.durableIndex());
    }

    /**
     * Returns whether the current leader has refilled this log, after a power loss destroyed an unknown number of
     * acknowledged entries. The log counts as refilled once it is durable up to {@code resendUpToIndex}. Its last durable
     * entry must also be from the current term.
     */
    private boolean hasLeaderResentLostEntries(long term) {
        return highestLogEnd.isUnknown()
                && highestLogEnd.term() == term
                && resendUpToIndex.isPresent()
                && durability.durableIndex() >= resendUpToIndex.getAsLong()
                && log.termAt(durability.durableIndex()) == term;
    }
}
