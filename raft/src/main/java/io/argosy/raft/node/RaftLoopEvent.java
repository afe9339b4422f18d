package io.argosy.raft.node;

import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.MembershipChange;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.storage.SnapshotManifest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** An event for the replica's event loop. Events are processed in the order in which they were queued. */
sealed interface RaftLoopEvent
        permits RaftProposal,
                RaftLoopEvent.MessageReceived,
                RaftLoopEvent.PeerStateChanged,
                RaftLoopEvent.ReadIndexRequested,
                RaftLoopEvent.LogReadCompleted,
                RaftLoopEvent.RareEvent {

    record MessageReceived(ReplicaId from, RaftMessage message, int sizeBytes) implements RaftLoopEvent {}

    record PeerStateChanged(ReplicaId peer, PeerEvent event, long session) implements RaftLoopEvent {}

    enum PeerEvent {
        RESET,
        UNREACHABLE,
        LOST
    }

    record ReadIndexRequested(CompletableFuture<Long> response) implements RaftLoopEvent {}

    /**
     * The result of reading log entries for a follower.
     *
     * @param entries the entries, or an empty list if the read failed
     */
    record LogReadCompleted(ReplicaId peer, long session, List<LogEntry> entries) implements RaftLoopEvent {}

    /**
     * An event outside normal replication, such as an administrative request, a repair or a snapshot. The diagnostic
     * input history records only the type of such an event.
     */
    sealed interface RareEvent extends RaftLoopEvent {}

    record Adopted(Membership membership, CompletableFuture<Void> response) implements RareEvent {}

    record Trimmed() implements RareEvent {}

    record DamageFound() implements RareEvent {}

    /**
     * Reports that a corrupt log segment cannot be repaired. The first entry of the given range is corrupt on this
     * replica, and the peers have already trimmed that entry from their logs.
     */
    record Unrepairable(IndexRange entries) implements RareEvent {}

    /** A snapshot has been fetched and verified. */
    record SnapshotComplete(SnapshotManifest manifest) implements RareEvent {}

    /** The state machine has restored the snapshot. */
    record StateRestored(SnapshotManifest manifest, boolean keepsLog) implements RareEvent {}

    /**
     * Reports that a snapshot's installation is complete. The log was kept unchanged if {@code keepsLog} is set, and
     * otherwise now starts after the snapshot's index.
     */
    record SnapshotTakenOver(SnapshotManifest manifest, boolean keepsLog) implements RareEvent {}

    /** A segment with corrupt or missing entries has been replaced. */
    record LogRepaired() implements RareEvent {}

    record Change(MembershipChange change, CompletableFuture<RaftAdminResult> response) implements RareEvent {}

    /** A dry run of a membership change. */
    record Judge(MembershipChange change, CompletableFuture<RaftAdminResult> response) implements RareEvent {}

    record Transfer(Optional<ReplicaId> to, CompletableFuture<RaftAdminResult> response) implements RareEvent {}

    record SkipToTerm(long term) implements RareEvent {}

    record Close() implements RareEvent {}
}
