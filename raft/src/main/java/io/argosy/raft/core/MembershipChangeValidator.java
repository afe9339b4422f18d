package io.argosy.raft.core;

import io.argosy.raft.Membership;
import io.argosy.raft.MembershipChange;
import io.argosy.raft.RaftAdminRejection;
import io.argosy.raft.RaftAdminRejection.Reason;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.PeerProgress.ReplicationState;
import java.util.Optional;

/**
 * Validates membership changes on the leader, so that an operator cannot make the Raft group unavailable or lose data.
 * For example, a majority of the new voters must be responsive. Raft's own safety rules for membership changes (R49,
 * R50) are checked earlier, by {@link RaftCore}.
 */
final class MembershipChangeValidator {

    private final RaftCoreConfig config;
    private final RaftLogView log;
    private final LogReplicator replicator;
    private final CatchUpTracker catchUp;
    private final MissingDataTracker missingData;

    MembershipChangeValidator(
            RaftCoreConfig config,
            RaftLogView log,
            LogReplicator replicator,
            CatchUpTracker catchUp,
            MissingDataTracker missingData) {
        this.config = config;
        this.log = log;
        this.replicator = replicator;
        this.catchUp = catchUp;
        this.missingData = missingData;
    }

    sealed interface ValidationResult {
        record Allowed(Membership next) implements ValidationResult {}

        record Denied(RaftAdminRejection reason) implements ValidationResult {}
    }

    ValidationResult validate(MembershipChange change, Membership now, long nowNanos) {
        try {
            return switch (change) {
                case MembershipChange.AddLearner add -> validateAddition(add.member(), now);
                case MembershipChange.Promote promote -> validatePromotion(promote.id(), now, nowNanos);
                case MembershipChange.Remove remove -> validateRemoval(remove.id(), now, nowNanos);
                case MembershipChange.SetPriority prioritise ->
                    now.member(prioritise.id()).isEmpty()
                            ? denyUnknownReplica(prioritise.id(), now)
                            : new ValidationResult.Allowed(now.withPriority(prioritise.id(), prioritise.priority()));
                case MembershipChange.ChangeFlush changeFlush ->
                    new ValidationResult.Allowed(now.withFlushMode(changeFlush.flush()));
            };
        } catch (IllegalArgumentException e) {
            return deny(Reason.TOO_LARGE, String.valueOf(e.getMessage()));
        }
    }

    private static ValidationResult validateAddition(RaftMember member, Membership now) {
        if (now.isRetired(member.id())) {
            return deny(
                    Reason.ID_RETIRED,
                    "id " + member.id()
                            + " belonged to a replica that was removed, and ids cannot be reused: configure the new"
                            + " replica with a new id");
        }
        Optional<RaftMember> holder = now.member(member.id());
        if (holder.isPresent()) {
            boolean same = holder.get().hasStoreUuid(member.storeUuid());
            return deny(
                    Reason.ID_TAKEN,
                    same
                            ? "replica " + member.id()
                                    + " is already a member; if its disk is new or was wiped it needs a new id: add it with a"
                                    + " new id, then remove the old id"
                            : "id " + member.id() + " belongs to store "
                                    + holder.get().storeUuid() + ", not to store " + member.storeUuid()
                                    + ": a new or wiped disk needs a new id; remove the old replica once the new one"
                                    + " is a voter");
        }
        for (RaftMember other : now.members()) {
            if (other.hasStoreUuid(member.storeUuid())) {
                return deny(
                        Reason.STORE_TAKEN,
                        "store " + member.storeUuid() + " is already a member, as replica " + other.id()
                                + ": start the new replica with an empty data directory, not with a copy");
            }
        }
        return new ValidationResult.Allowed(now.withLearner(member));
    }

    private ValidationResult validatePromotion(ReplicaId id, Membership now, long nowNanos) {
        if (now.voter(id).isPresent()) {
            return deny(Reason.ALREADY_VOTER, "replica " + id + " is already a voter: no change is needed");
        }
        int position = replicator.positionInPeerArray(id);
        if (now.learner(id).isEmpty() || position < 0) {
            return denyUnknownReplica(id, now);
        }
        PeerProgress peer = replicator.peers()[position];
        if (!replicator.isLive(peer, nowNanos)) {
            return deny(
                    Reason.UNREACHABLE,
                    "replica " + id + " does not respond to the leader: start it, or fix the network between them");
        }
        if (replicator.isBackfilling(peer)) {
            return deny(
                    Reason.HOLLOW,
                    "replica " + id + " is still backfilling older messages: wait until it has finished");
        }
        if (peer.state != ReplicationState.REPLICATE || !peer.matchConfirmed || !catchUp.isCaughtUp(peer.matchIndex)) {
            return deny(
                    Reason.NOT_CAUGHT_UP,
                    "replica " + id + " has entries up to " + peer.matchIndex + " of " + log.lastIndex()
                            + ": wait until it has caught up");
        }
        return checkQuorum(now.withLearnerPromoted(id), nowNanos);
    }

    private ValidationResult validateRemoval(ReplicaId id, Membership now, long nowNanos) {
        if (now.learner(id).isPresent()) {
            return new ValidationResult.Allowed(now.withoutMember(id));
        }
        if (now.voter(id).isEmpty()) {
            return denyUnknownReplica(id, now);
        }
        if (now.voters().size() == 1) {
            return deny(Reason.LAST_VOTER, "replica " + id + " is the only voter: promote another replica first");
        }
        if (missingData.isBackfilling() && !config.self().equals(id)) {
            return denyRemovingLastLogCopy(config.self(), id);
        }
        for (PeerProgress peer : replicator.peers()) {
            if (!peer.voter || peer.id.equals(id) || !replicator.isBackfilling(peer)) {
                continue;
            }
            if (peer.hasReportedLogRange()) {
                return denyRemovingLastLogCopy(peer.id, id);
            }
            // This voter has not yet reported which entries it has, so the replica being removed might hold their last
            // copy. Wait for the report only if the voter is responsive. Otherwise a dead voter would block every
            // removal.
            if (replicator.isLive(peer, nowNanos)) {
                return deny(
                        Reason.NOT_HEARD_YET,
                        "replica " + peer.id + " has not reported the range of its log to this leader yet: try again");
            }
        }
        return checkQuorum(now.withoutMember(id), nowNanos);
    }

    private ValidationResult checkQuorum(Membership next, long nowNanos) {
        int live = next.voter(config.self()).isPresent() ? 1 : 0;
        for (PeerProgress peer : replicator.peers()) {
            if (next.voter(peer.id).isPresent() && replicator.isLive(peer, nowNanos)) {
                live++;
            }
        }
        return live >= next.majority()
                ? new ValidationResult.Allowed(next)
                : deny(
                        Reason.QUORUM_AT_RISK,
                        "only " + live + " of the " + next.voters().size()
                                + " voters in the new membership respond, and a commit needs " + next.majority()
                                + ": start the others, or first remove the replicas that are permanently lost");
    }

    private static ValidationResult denyRemovingLastLogCopy(ReplicaId backfilling, ReplicaId removed) {
        return deny(
                Reason.HOLLOW,
                "replica " + backfilling + " is still backfilling older messages, and replica " + removed
                        + " may have the last copy: wait until the backfill has finished");
    }

    private static ValidationResult denyUnknownReplica(ReplicaId id, Membership now) {
        return deny(
                Reason.UNKNOWN_REPLICA,
                now.isRetired(id)
                        ? "replica " + id + " was removed, and ids cannot be reused: add a replica with a new id"
                        : "the group has no replica " + id + ": 'argosy raft status' lists its replicas");
    }

    private static ValidationResult deny(Reason reason, String text) {
        return new ValidationResult.Denied(new RaftAdminRejection(reason, text));
    }
}
