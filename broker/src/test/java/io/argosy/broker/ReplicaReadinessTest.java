package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.LeadershipTracker;
import io.argosy.raft.RaftRole;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

final class ReplicaReadinessTest {

    private final AtomicReference<RaftStatus> status =
            new AtomicReference<>(status(Optional.empty(), Optional.empty(), 0, 0));
    private final AtomicBoolean isGroupMember = new AtomicBoolean();
    private Optional<String> rejectionReason = Optional.empty();
    private final LeadershipTracker leadership = new LeadershipTracker(new ReplicaId(1));
    private final ReplicaReadiness readiness = new ReplicaReadiness(
            status::get,
            leadership,
            id -> isGroupMember.get(),
            () -> rejectionReason,
            new StartupCatchUpTracker(status::get, leader -> CompletableFuture.completedFuture(9L), () -> 0));

    @Test
    void emptyReplicaIsNotReadyUntilItJoinsAGroup() {
        assertThat(readiness.notReadyReason())
                .hasValueSatisfying(text -> assertThat(text).contains("bootstrap"));
    }

    @Test
    void replicaWhoseDirectoryWasEmptiedIsReplaced() {
        isGroupMember.set(true);

        assertThat(readiness.notReadyReason())
                .hasValueSatisfying(text -> assertThat(text)
                        .contains("belongs to no group", "argosy raft replace --replica 1 --with N")
                        .doesNotContain("bootstrap"));
    }

    @Test
    void replicaWithoutALeaderIsNotReady() {
        status.set(status(Optional.of(new UUID(1, 1)), Optional.empty(), 9, 9));

        assertThat(readiness.notReadyReason()).contains("no leader is known, term 3");

        rejectionReason = Optional.of("its secret is another one");
        assertThat(readiness.notReadyReason()).contains("no leader is known, term 3; its secret is another one");
    }

    @Test
    void lagAfterTheInitialCatchUpDoesNotAffectReadiness() {
        Optional<UUID> group = Optional.of(new UUID(1, 1));
        Optional<ReplicaId> leader = Optional.of(new ReplicaId(2));

        status.set(status(group, leader, 9, 4));
        assertThat(readiness.notReadyReason()).contains("applied 4 of 9 entries");
        status.set(status(group, leader, 20, 9));
        assertThat(readiness.notReadyReason()).isEmpty();
        status.set(status(group, leader, 90, 10));
        assertThat(readiness.notReadyReason()).isEmpty();
    }

    @Test
    void restartedLeaderIsNotReadyBeforeItServesClients() {
        status.set(status(Optional.of(new UUID(1, 1)), Optional.of(new ReplicaId(1)), 0, 0));

        assertThat(readiness.notReadyReason()).contains("this replica was elected, and is still applying its log");
    }

    @Test
    void fullDiskIsReportedButTheReplicaStaysReady() {
        Optional<UUID> group = Optional.of(new UUID(1, 1));
        Optional<ReplicaId> leader = Optional.of(new ReplicaId(2));
        status.set(status(group, leader, 9, 9, false));
        assertThat(readiness.diskFullWarning()).isEmpty();

        status.set(status(group, leader, 9, 9, true));

        assertThat(readiness.notReadyReason()).isEmpty();
        assertThat(readiness.diskFullWarning())
                .hasValueSatisfying(text -> assertThat(text).startsWith("disk full"));
    }

    static RaftStatus status(Optional<UUID> group, Optional<ReplicaId> leader, long commitIndex, long appliedIndex) {
        return status(group, leader, commitIndex, appliedIndex, false);
    }

    private static RaftStatus status(
            Optional<UUID> group, Optional<ReplicaId> leader, long commitIndex, long appliedIndex, boolean diskFull) {
        return new RaftStatus(
                new ReplicaId(1),
                new UUID(7, 7),
                group,
                Optional.empty(),
                false,
                leader.equals(Optional.of(new ReplicaId(1))) ? RaftRole.LEADER : RaftRole.FOLLOWER,
                3,
                leader,
                Optional.empty(),
                1,
                commitIndex,
                commitIndex,
                commitIndex,
                appliedIndex,
                0,
                0,
                List.of(),
                List.of(),
                false,
                diskFull,
                false,
                Optional.empty(),
                Optional.empty());
    }
}
