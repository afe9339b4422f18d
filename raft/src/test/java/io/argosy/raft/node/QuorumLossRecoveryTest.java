package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.node.QuorumLossRecovery.PlanResult;
import io.argosy.raft.node.QuorumLossRecovery.SurvivingReplica;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.wire.route.HistoryTerms;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QuorumLossRecoveryTest {

    private static final RaftConfig.StorageConfig STORAGE =
            new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 8 << 20, 1L << 30);

    @TempDir
    private Path directory;

    private static QuorumLossRecovery open(Replicas replicas, int... numbers) throws IOException {
        List<Path> directories = Arrays.stream(numbers)
                .mapToObj(number -> replicas.directoryOf(Replicas.id(number)))
                .toList();
        return QuorumLossRecovery.open(new FileSystemDisk(), directories, STORAGE, data -> 0);
    }

    private static Set<ReplicaId> ids(int... numbers) {
        return IntStream.of(numbers).mapToObj(ReplicaId::new).collect(Collectors.toSet());
    }

    private static String rejectionReasonOf(PlanResult judged) {
        assertThat(judged).isInstanceOf(PlanResult.Rejected.class);
        return ((PlanResult.Rejected) judged).reason();
    }

    @Test
    void soleSurvivorBecomesLeaderAndDeadReplicasAreFenced() throws Exception {
        try (Replicas replicas = Replicas.overGrpc(directory, 3).bootstrapped()) {
            replicas.commit("kept");
            replicas.awaitCommands(List.of("kept")::equals);
            replicas.stopAll();
            try (QuorumLossRecovery loss = open(replicas, 2)) {
                PlanResult.RecoveryPlan plan = (PlanResult.RecoveryPlan) loss.plan(ids(1, 3), Optional.empty());
                assertThat(plan.recoveryEpoch()).isEqualTo(1);
                assertThat(plan.membership().voters())
                        .singleElement()
                        .satisfies(voter -> assertThat(voter.id()).isEqualTo(Replicas.id(2)));
                assertThat(plan.term()).isGreaterThan(HistoryTerms.JUMP);
                List<ByteBuffer> repeated = new ArrayList<>();
                loss.forEachUnappliedCommand(plan, repeated::add);
                loss.execute(plan, repeated);
            }

            RaftServer last = replicas.start(2);

            replicas.skipToFirstElection();
            await().until(() -> last.status().isLeader());
            assertThat(Replicas.propose(last, "new").join()).isInstanceOf(ProposeResult.Committed.class);
            assertThat(replicas.stateMachine(2).commands()).containsExactly("kept", "kept", "new");

            // The other two are a majority of the old membership, and their log diverges from the recovered one.
            replicas.start(1);
            replicas.start(3);
            await().until(() -> replicas.node(1).status().isLeader()
                    || replicas.node(3).status().isLeader());
            assertThat(last.status().isLeader()).isTrue();
            assertThat(Replicas.propose(last, "newer").join()).isInstanceOf(ProposeResult.Committed.class);
            assertThat(replicas.stateMachine(1).commands()).doesNotContain("new", "newer");
        }
    }

    @Test
    void groupContinuesWithItsMostAdvancedSurvivorAndGrowsAgain() throws Exception {
        try (Replicas replicas = Replicas.overGrpc(directory, 5).bootstrapped()) {
            replicas.commit("a");
            replicas.awaitCommands(List.of("a")::equals);
            int behind = replicas.follower();
            replicas.stop(behind);
            replicas.commit("b");
            int ahead = replicas.leader();
            replicas.stopAll();
            Set<ReplicaId> dead = IntStream.rangeClosed(1, 5)
                    .filter(number -> number != behind && number != ahead)
                    .mapToObj(ReplicaId::new)
                    .collect(Collectors.toSet());
            try (QuorumLossRecovery loss = open(replicas, behind, ahead)) {
                PlanResult.RecoveryPlan plan = (PlanResult.RecoveryPlan) loss.plan(dead, Optional.empty());
                assertThat(plan.source().id()).isEqualTo(Replicas.id(ahead));
                loss.execute(plan, List.of());
            }

            replicas.start(behind);
            replicas.start(ahead);

            RaftServer leader = replicas.node(ahead);
            replicas.skipToFirstElection();
            await().until(() -> leader.status().isLeader());
            assertThat(Replicas.propose(leader, "c").join()).isInstanceOf(ProposeResult.Committed.class);
            replicas.awaitCommands(List.of("a", "b", "c")::equals);

            replicas.startNonMember(6);
            await().untilAsserted(() -> assertThat(leader.operations()
                            .addLearner(Replicas.id(6), replicas.addressOf(6), "")
                            .join())
                    .isInstanceOf(io.argosy.raft.RaftAdminResult.Done.class));
            await().until(() -> replicas.stateMachine(6).commands().equals(List.of("a", "b", "c")));
        }
    }

    @Test
    void recoveryIsRejectedIfASafetyPreconditionFails() throws Exception {
        try (Replicas replicas =
                Replicas.inMemory(directory, 3, new MemoryNetwork()).bootstrapped()) {
            replicas.commit("a");
            assertThatThrownBy(() -> open(replicas, 1)).isInstanceOf(Disk.StoreLockedException.class);
            replicas.stopAll();

            try (QuorumLossRecovery loss = open(replicas, 1)) {
                assertThat(rejectionReasonOf(loss.plan(ids(2), Optional.empty())))
                        .contains("replica 3 of the group is neither");
                assertThat(rejectionReasonOf(loss.plan(ids(1, 2, 3), Optional.empty())))
                        .contains("its directory was given");
                assertThat(rejectionReasonOf(loss.plan(ids(2, 3, 4), Optional.empty())))
                        .contains("not a member");
                assertThat(rejectionReasonOf(loss.plan(ids(2, 3), Optional.of(Replicas.id(2)))))
                        .contains("no directory of replica 2");
            }
            try (QuorumLossRecovery loss = open(replicas, 1, 3)) {
                assertThat(rejectionReasonOf(loss.plan(ids(2), Optional.empty())))
                        .contains("a majority: start them");
            }
            assertThatThrownBy(() -> QuorumLossRecovery.open(
                            new FileSystemDisk(), List.of(directory.resolve("nowhere")), STORAGE, data -> 0))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("not the data directory");
        }
    }

    @Test
    void planningChangesNothing() throws Exception {
        try (Replicas replicas =
                Replicas.inMemory(directory, 3, new MemoryNetwork()).bootstrapped()) {
            replicas.commit("a");
            replicas.awaitCommands(List.of("a")::equals);
            replicas.stopAll();
            List<SurvivingReplica> before;
            try (QuorumLossRecovery loss = open(replicas, 1)) {
                before = new ArrayList<>(loss.survivors());
                loss.plan(ids(2, 3), Optional.empty());
            }

            try (QuorumLossRecovery loss = open(replicas, 1)) {
                assertThat(loss.survivors()).isEqualTo(before);
                assertThat(before.get(0).recoveryEpoch()).isZero();
                assertThat(before.get(0).lastIndex()).isGreaterThan(1);
            }
        }
    }
}
