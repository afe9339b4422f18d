package io.argosy.raft.node;

import io.argosy.raft.Entry;
import io.argosy.raft.Membership;
import io.argosy.raft.MembershipChange;
import io.argosy.raft.OperatorResult;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.Message;
import io.argosy.raft.storage.SnapshotManifest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** An event for the replica's event loop. Events are processed in the order in which they were queued. */
sealed interface Input permits Proposal, Input.Received, Input.Peer, Input.Read, Input.LogRead, Input.Other {

    record Received(ReplicaId from, Message message, int sizeBytes) implements Input {}

    record Peer(ReplicaId peer, PeerEvent event, long session) implements Input {}

    enum PeerEvent {
        RESET,
        UNREACHABLE,
        LOST
    }

    record Read(CompletableFuture<Long> answer) implements Input {}

    /**
     * The result of reading log entries for a follower.
     *
     * @param entries the entries, or an empty list if the read failed
     */
    record LogRead(ReplicaId peer, long session, List<Entry> entries) implements Input {}

    /** An infrequent event. */
    sealed interface Other extends Input {}

    record Adopted(Membership membership, CompletableFuture<Void> answer) implements Other {}

    record Trimmed() implements Other {}

    record DamageFound() implements Other {}

    /** The first of these entries is corrupt locally and trimmed on the peers, so its segment cannot be repaired. */
    record Unrepairable(IndexRange entries) implements Other {}

    /** A snapshot has been fetched and verified. */
    record SnapshotComplete(SnapshotManifest manifest) implements Other {}

    /** The state machine has restored the snapshot. */
    record StateRestored(SnapshotManifest manifest, boolean keepsLog) implements Other {}

    /** The snapshot is installed: the log now starts after it, or was kept unchanged. */
    record SnapshotTakenOver(SnapshotManifest manifest, boolean keepsLog) implements Other {}

    /** A segment with corrupt or missing entries has been replaced. */
    record LogRepaired() implements Other {}

    record Change(MembershipChange change, CompletableFuture<OperatorResult> answer) implements Other {}

    /** A dry run of a membership change. */
    record Judge(MembershipChange change, CompletableFuture<OperatorResult> answer) implements Other {}

    record Transfer(Optional<ReplicaId> to, CompletableFuture<OperatorResult> answer) implements Other {}

    record Close() implements Other {}
}
