package io.argosy.raft.core;

import io.argosy.raft.LogEntry;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The work that {@code RaftCore} produces in one event loop iteration, like etcd's Ready. The event loop must, in this
 * order, pass {@code persist} to the log writer, send {@code immediateMessages}, apply entries up to {@code commitIndex},
 * complete reads, and announce any role change.
 *
 * <p>Safety depends on this order: a vote or an entry must be durable before any message reports it (Raft paper, figure
 * 2).
 *
 * @param immediateMessages the messages that need not wait for the disk write
 * @param commitIndex the index up to which entries must be applied; never decreases
 * @param readsReady the linearizable reads for which a majority has confirmed this leader
 * @param failedReads the identifiers of the reads that failed because this replica is not the leader
 * @param membership the new membership in effect, after an append, a bootstrap or a truncation
 * @param logReads the entries to read from the disk, because followers need them and they are no longer in memory
 * @param snapshotSource the leader from which to fetch a snapshot, unless a fetch is in progress; after the fetch, the
 *     event loop calls {@link RaftCore#beginSnapshotInstall}
 */
public record RaftOutput(
        Optional<PersistRequest> persist,
        List<OutboundMessage> immediateMessages,
        long commitIndex,
        List<ReadReady> readsReady,
        List<Long> failedReads,
        Optional<RoleChange> roleChange,
        Optional<IndexedMembership> membership,
        List<LogRead> logReads,
        Optional<ReplicaId> snapshotSource) {

    /**
     * One request to the log writer, which processes requests in FIFO order. The writer stores the term and vote, then
     * truncates the log, then appends the entries (R5). Once everything is durable, the event loop calls
     * {@link RaftCore#onPersisted} with {@code sequence} and then sends {@code sendAfterDurable}.
     *
     * @param sequence increases by one with each request
     * @param term this replica's term when the request was issued (R39)
     * @param truncateFrom the first index to remove before appending
     * @param prevTerm the term of the entry before {@code truncateFrom}
     */
    public record PersistRequest(
            long sequence,
            long term,
            Optional<HardState> hardState,
            OptionalLong truncateFrom,
            long prevTerm,
            List<LogEntry> entries,
            List<OutboundMessage> sendAfterDurable) {}

    public record OutboundMessage(ReplicaId to, RaftMessage message) {}

    /**
     * A linearizable read for which a majority has confirmed that this replica is still the leader.
     *
     * @param index the log index that must be applied before the read is served
     */
    public record ReadReady(long context, long index) {}

    /** A request to read entries from the disk for a follower, and pass them to {@link RaftCore#onLogRead}. */
    public record LogRead(ReplicaId peer, long session, long fromIndex, int bytesMax) {}
}
