package io.argosy.raft.node;

import static io.argosy.raft.node.Replicas.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.raft.Membership;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftAdminRejection.Reason;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode.AdminOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Admin operations over real connections. The configuration of the initial replicas does not list new ones. */
class OperationsTest {

    @TempDir
    Path directory;

    private Replicas threeReplicas() {
        return Replicas.overGrpc(directory, 3);
    }

    private static RaftAdminResult callLeader(
            Replicas replicas, Function<AdminOperations, CompletableFuture<RaftAdminResult>> ask) {
        return ask.apply(replicas.leaderNode().operations()).join();
    }

    /** Retries, because some rejections are temporary. */
    private static void awaitSuccess(
            Replicas replicas, Function<AdminOperations, CompletableFuture<RaftAdminResult>> ask) {
        await().until(() -> callLeader(replicas, ask), result -> result instanceof RaftAdminResult.Done);
    }

    private static Reason rejectionReasonOf(
            Replicas replicas, Function<AdminOperations, CompletableFuture<RaftAdminResult>> ask) {
        RaftAdminResult result = callLeader(replicas, ask);
        assertThat(result).isInstanceOf(RaftAdminResult.Rejected.class);
        return ((RaftAdminResult.Rejected) result).reason().reason();
    }

    private static Membership membership(Replicas replicas) {
        return replicas.leaderNode().status().membership().orElseThrow();
    }

    private static List<String> commands(int count) {
        return IntStream.range(0, count).mapToObj(i -> "c" + i).toList();
    }

    @Test
    void newReplicaIsAddedCatchesUpAndIsPromoted() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            List<String> commands = commands(2_000);
            int leader = replicas.leader();
            commands.stream()
                    .map(command -> Replicas.propose(replicas.node(leader), command))
                    .toList()
                    .forEach(CompletableFuture::join);
            replicas.startNonMember(4);

            awaitSuccess(replicas, o -> o.addLearner(id(4), replicas.addressOf(4), "client=x"));
            assertThat(replicas.node(4).status().nonMember()).isTrue();
            awaitSuccess(replicas, o -> o.promote(id(4)));

            replicas.awaitCommands(commands::equals);
            assertThat(membership(replicas).voters()).hasSize(4);
            assertThat(membership(replicas).voter(id(4)).orElseThrow().applicationMetadata())
                    .isEqualTo("client=x");
            await().until(() -> !replicas.node(4).status().nonMember());
        }
    }

    @Test
    void leaderSkipsTermsAndKeepsItsEntries() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("before");
            replicas.node(replicas.follower()).operations().skipToTerm(1_000_000);

            await().until(() -> {
                replicas.leaderNode().operations().skipToTerm(1_000);
                return replicas.servers().stream()
                        .allMatch(server -> server.status().term() > 1_000);
            });

            assertThat(replicas.commit("after").term()).isBetween(1_001L, 2_000L);
            replicas.awaitCommands(List.of("before", "after")::equals);
        }
    }

    @Test
    void forbiddenOperationsAreRejectedWithTheirReasons() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("open the term");
            replicas.startNonMember(4);
            replicas.startNonMember(5);
            int follower = replicas.follower();

            assertThat(replicas.node(follower).operations().promote(id(4)).join())
                    .isInstanceOf(RaftAdminResult.NotLeader.class);
            assertThat(rejectionReasonOf(replicas, o -> o.promote(id(4)))).isEqualTo(Reason.UNKNOWN_REPLICA);
            assertThat(rejectionReasonOf(replicas, o -> o.addLearner(id(5), replicas.addressOf(4), "")))
                    .isEqualTo(Reason.WRONG_STORE);
            assertThat(rejectionReasonOf(replicas, o -> o.addLearner(id(6), "127.0.0.1:1", "")))
                    .isEqualTo(Reason.UNREACHABLE);
            assertThat(rejectionReasonOf(replicas, o -> o.addLearner(id(6), "nonsense", "")))
                    .isEqualTo(Reason.WRONG_STORE);
            assertThat(rejectionReasonOf(replicas, o -> o.addLearner(id(follower), replicas.addressOf(4), "")))
                    .isEqualTo(Reason.ID_TAKEN);
            assertThat(replicas.node(4).status().groupUuid()).isEmpty();
        }
    }

    @Test
    void removedReplicaStaysInactiveAndItsIdIsNotReused() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("one");
            int removed = replicas.follower();

            awaitSuccess(replicas, o -> o.remove(id(removed)));
            replicas.commit("two");

            assertThat(membership(replicas).retiredIds()).containsExactly(id(removed));
            assertThat(rejectionReasonOf(replicas, o -> o.addLearner(id(removed), "127.0.0.1:1", "")))
                    .isEqualTo(Reason.ID_RETIRED);
            await().until(() -> replicas.node(removed).status().nonMember());
        }
    }

    @Test
    void leadershipIsTransferredToTheRequestedReplica() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("one");
            int follower = replicas.follower();

            awaitSuccess(replicas, o -> o.transferLeadership(Optional.of(id(follower))));

            // The others may hear of a leader before its own status says so.
            await().until(() -> replicas.node(follower).status().isLeader());
            replicas.commit("two");
        }
    }

    /** Proposals that the leader took are committed under the next one; the others were never taken. */
    @Test
    void leadershipTransferCausesNoLostOrIndeterminateProposals() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("first");
            for (int round = 0; round < 5; round++) {
                int leader = replicas.leader();
                int follower = replicas.follower();
                List<CompletableFuture<ProposeResult>> results = new ArrayList<>();
                for (int i = 0; i < 200; i++) {
                    results.add(Replicas.propose(replicas.node(leader), "r" + round + "-" + i));
                }
                CompletableFuture<RaftAdminResult> transfer =
                        replicas.node(leader).operations().transferLeadership(Optional.of(id(follower)));
                for (int i = 0; i < 200; i++) {
                    results.add(Replicas.propose(replicas.node(leader), "s" + round + "-" + i));
                }

                transfer.join();
                for (CompletableFuture<ProposeResult> result : results) {
                    assertThat(result.join())
                            .isInstanceOfAny(ProposeResult.Committed.class, ProposeResult.NotLeader.class);
                }
            }
        }
    }

    @Test
    void leaderTransfersLeadershipBeforeShutdown() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("one");
            int leader = replicas.leader();
            RaftServer old = replicas.node(leader);
            // A follower can take over only after a heartbeat response has reported the range of its log.
            await().untilAsserted(() -> assertThat(old.status().peers())
                    .hasSize(2)
                    .allMatch(peer -> peer.state().equals("REPLICATE") && !peer.backfilling() && !peer.unresponsive()));
            long term = old.status().term();

            replicas.stop(leader);

            // The old leader may learn of its successor before the successor's own status shows it.
            int next = replicas.leader();
            assertThat(old.status().leader()).contains(id(next));
            assertThat(replicas.node(next).status().term()).isEqualTo(term + 1);
        }
    }

    /** D2: another replica may have the only copy of the entries that a backfilling replica lacks. */
    @Test
    void backfillingReplicaBlocksRemovalsAndDoesNotLead() throws IOException {
        try (Replicas replicas = threeReplicas()
                .storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 64 << 10, 1L << 30))
                .bootstrapped()) {
            replicas.commit("first");
            int leader = replicas.leader();
            replicas.commitPaddedCommands("", 100);
            int backfilling = replicas.follower();
            int other = 6 - leader - backfilling;
            replicas.stateMachine(leader).retainFrom(1);
            replicas.stateMachine(other).retainFrom(1);
            await().until(() -> replicas.node(backfilling).status().appliedIndex() > 100);
            replicas.stateMachine(backfilling).makeDurable();
            replicas.node(backfilling).trim(60);
            awaitBackfilling(replicas, leader, backfilling, true);

            assertThat(rejectionReasonOf(replicas, o -> o.remove(id(other)))).isEqualTo(Reason.HOLLOW);
            assertThat(rejectionReasonOf(replicas, o -> o.transferLeadership(Optional.of(id(backfilling)))))
                    .isEqualTo(Reason.HOLLOW);

            replicas.stateMachine(backfilling).retainFrom(1);
            replicas.stop(backfilling);
            replicas.start(backfilling);
            awaitBackfilling(replicas, leader, backfilling, false);
            awaitSuccess(replicas, o -> o.transferLeadership(Optional.of(id(backfilling))));
            awaitSuccess(replicas, o -> o.remove(id(other)));
        }
    }

    @Test
    void replicaThatLacksASharedFileIsBackfillingAndReadsItFromAPeer() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("first");
            int leader = replicas.leader();
            int lacking = replicas.follower();
            for (int number : replicas.runningIds()) {
                replicas.stateMachine(number).retainFrom(1);
            }
            replicas.stateMachine(lacking).setSharedFile("");
            awaitBackfilling(replicas, leader, lacking, true);

            assertThat(rejectionReasonOf(replicas, o -> o.transferLeadership(Optional.of(id(lacking)))))
                    .isEqualTo(Reason.HOLLOW);
            assertThat(replicas.node(leader)
                            .readPeerFile(id(lacking), "file", 0, 0)
                            .join())
                    .isEmpty();
            RaftServer node = replicas.node(lacking);
            assertThat(node.readPeerFile(id(leader), "file", 0, 0).join()).contains(ByteBuffer.allocate(0));
            assertThat(node.readPeerFile(id(leader), "file", 3, 4).join())
                    .contains(StandardCharsets.UTF_8.encode("tent"));

            replicas.stateMachine(lacking).setSharedFile("content");
            awaitBackfilling(replicas, leader, lacking, false);
            awaitSuccess(replicas, o -> o.transferLeadership(Optional.of(id(lacking))));
        }
    }

    /** Otherwise one file that is corrupt everywhere would stop all topics. */
    @Test
    void groupElectsALeaderEvenIfEveryReplicaLacksASharedFile() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("first");
            int leader = replicas.leader();
            for (int number : replicas.runningIds()) {
                replicas.stateMachine(number).retainFrom(1);
                replicas.stateMachine(number).setSharedFile("");
            }
            awaitBackfilling(replicas, leader, replicas.follower(), true);

            replicas.stop(leader);

            assertThat(replicas.commit("second").index()).isPositive();
        }
    }

    private static void awaitBackfilling(Replicas replicas, int leader, int peer, boolean backfilling) {
        await().until(() -> replicas.node(leader).status().peers().stream()
                .anyMatch(p -> p.id().equals(id(peer)) && p.backfilling() == backfilling));
    }

    @Test
    void groupMovesToThreeOtherReplicas() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("first");
            for (int number = 4; number <= 6; number++) {
                int joiner = number;
                replicas.startNonMember(joiner);
                awaitSuccess(replicas, o -> o.addLearner(id(joiner), replicas.addressOf(joiner), ""));
                awaitSuccess(replicas, o -> o.promote(id(joiner)));
            }
            // The leader last, by itself: it hands over once its removal is committed.
            List<Integer> founders = new ArrayList<>(List.of(1, 2, 3));
            int leader = replicas.leader();
            founders.sort((a, b) -> Boolean.compare(a == leader, b == leader));
            for (int founder : founders) {
                await().until(() -> {
                    RaftAdminResult result = callLeader(replicas, o -> o.remove(id(founder)));
                    return result instanceof RaftAdminResult.Done
                            || (result instanceof RaftAdminResult.Rejected rejected
                                    && rejected.reason().reason() == Reason.UNKNOWN_REPLICA);
                });
            }
            founders.forEach(replicas::stop);
            replicas.commit("last");

            replicas.awaitCommands(commands -> commands.contains("first") && commands.contains("last"));
            assertThat(membership(replicas).voters())
                    .extracting(m -> m.id().value())
                    .containsExactly(4, 5, 6);
        }
    }
}
