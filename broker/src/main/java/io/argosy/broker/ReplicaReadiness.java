package io.argosy.broker;

import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * The readiness check of a replica. A replica is ready if it knows a leader and has caught up once since it started.
 * Later lag does not matter, because every replica can forward any request to the leader.
 *
 * @param isMember tests whether name servers list the replica ID as a member of the group
 * @param rejectionReason the reason why a peer rejects this replica's connections, if any
 */
record ReplicaReadiness(
        Supplier<RaftStatus> status,
        LeadershipView leadership,
        IntPredicate isMember,
        Supplier<Optional<String>> rejectionReason,
        StartupCatchUpTracker catchUpTracker) {

    /** A full disk does not fail readiness, because the replica still serves consumers and can forward sends. */
    Optional<String> diskFullWarning() {
        return status.get().diskFull()
                ? Optional.of("disk full, or the log has reached raft.maxBytes: this replica rejects new messages. Free"
                        + " space on the disk of its data directory, or raise raft.maxBytes if it is set; the replica then"
                        + " resumes automatically")
                : Optional.empty();
    }

    Optional<String> notReadyReason() {
        RaftStatus now = status.get();
        if (now.failure().isPresent()) {
            return Optional.of("the replica has failed: " + now.failure().get());
        }
        if (now.groupUuid().isEmpty()) {
            return Optional.of("the store is empty and belongs to no group: " + operatorAdvice(now.self()));
        }
        if (now.nonMember()) {
            return Optional.of("this replica is not a voter of its group: it is waiting to be added");
        }
        if (now.leader().isEmpty()) {
            return Optional.of("no leader is known, term " + now.term()
                    + rejectionReason.get().map(reason -> "; " + reason).orElse(""));
        }
        if (now.isLeader() && !leadership.view().isLeader()) {
            // After a restart, its commit index is still too low to show this, and it would disconnect Kafka clients.
            return Optional.of("this replica was elected, and is still applying its log");
        }
        return catchUpTracker.describeRemainingCatchUp();
    }

    private String operatorAdvice(ReplicaId self) {
        return isMember.test(self.value())
                ? "replica " + self
                        + " has lost its data, and its id cannot be reused. Replace it with a replica that has a new"
                        + " id: argosy raft replace --replica " + self + " --with N --peer HOST:PORT"
                : "create the broker group (argosy raft bootstrap), or add this replica to the existing"
                        + " broker group (argosy raft add)";
    }
}
