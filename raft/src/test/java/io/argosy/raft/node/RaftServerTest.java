package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.raft.storage.TestFiles;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.testing.Background;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftServerTest {

    private final MemoryNetwork network = new MemoryNetwork();

    @TempDir
    Path directory;

    private Replicas threeReplicas() {
        return Replicas.inMemory(directory, 3, network);
    }

    private static List<String> numberedCommands(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    }

    private static List<CompletableFuture<ProposeResult>> proposeAll(RaftServer node, List<String> commands) {
        return commands.stream().map(command -> Replicas.propose(node, command)).toList();
    }

    private static void assertDiskFull(ProposeResult result) {
        assertThat(result).isInstanceOf(ProposeResult.Busy.class);
        assertThat(((ProposeResult.Busy) result).reason()).contains("disk full");
    }

    /** Returns the result of the first of up to 1,000 large proposals that is not committed, or of the last. */
    private static ProposeResult proposeUntilRejected(RaftServer node) {
        ProposeResult result;
        int attempts = 0;
        do {
            result = Replicas.propose(node, ByteBuffer.allocate(100_000)).join();
        } while (result instanceof ProposeResult.Committed && ++attempts < 1000);
        return result;
    }

    @Test
    void threeReplicasElectALeaderAndApplyTheSameCommandsInProposalOrder() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            List<String> commands = numberedCommands("c", 5000);

            List<CompletableFuture<ProposeResult>> results = proposeAll(replicas.leaderNode(), commands);

            long previous = 0;
            for (CompletableFuture<ProposeResult> result : results) {
                ProposeResult.Committed committed = (ProposeResult.Committed) result.join();
                assertThat(committed.index()).isGreaterThan(previous);
                previous = committed.index();
            }
            replicas.awaitCommands(commands::equals);
        }
    }

    @Test
    void singleReplicaFormsAGroup() throws IOException {
        try (Replicas replicas = Replicas.inMemory(directory, 1, network).bootstrapped()) {
            replicas.commit("alone");

            assertThat(replicas.stateMachine(1).commands()).containsExactly("alone");
        }
    }

    @Test
    void acknowledgedCommandsSurviveAFullRestart() throws IOException {
        List<String> commands = numberedCommands("c", 500);
        UUID group;
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            proposeAll(replicas.leaderNode(), commands).forEach(CompletableFuture::join);
            group = replicas.node(1).status().groupUuid().orElseThrow();
        }

        try (Replicas replicas = threeReplicas().startAll()) {
            replicas.leader();

            replicas.awaitCommands(commands::equals);
            assertThat(replicas.node(2).status().groupUuid()).contains(group);
        }
    }

    @Test
    void stoppedLeaderIsReplacedAndCatchesUpAfterARestart() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("before");
            int first = replicas.leader();
            replicas.stop(first);

            replicas.commit("without");
            assertThat(replicas.leader()).isNotEqualTo(first);
            replicas.start(first);

            replicas.awaitCommands(List.of("before", "without")::equals);
        }
    }

    @Test
    void followerBehindTheInMemoryTailCatchesUpFromDisk() throws IOException {
        try (Replicas replicas = threeReplicas()
                .limits(new RaftConfig.ReplicationLimits(64 << 10, 256 << 10, 64 << 20, 256 << 10, 1, 100 << 20))
                .bootstrapped()) {
            int away = replicas.follower();
            replicas.stop(away);
            String big = "x".repeat(10_000);
            List<String> commands = numberedCommands(big, 300);
            proposeAll(replicas.leaderNode(), commands).forEach(CompletableFuture::join);

            replicas.start(away);

            replicas.awaitCommands(commands::equals);
        }
    }

    @Test
    @Tag("R45")
    @Tag("R54")
    void partitionedLeaderAnswersNoReadsAndItsPendingProposalsResolveAfterItRejoins() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            int old = replicas.leader();
            network.isolate(Replicas.id(old));
            CompletableFuture<ProposeResult> lost = Replicas.propose(replicas.node(old), "lost");
            CompletableFuture<Long> read = replicas.node(old).readIndex();
            await().until(() -> replicas.runningIds().stream()
                    .anyMatch(n -> n != old && replicas.node(n).status().isLeader()));
            await().until(() -> !replicas.node(old).status().isLeader());
            assertThatThrownBy(read::join).hasCauseInstanceOf(RaftNode.NotLeaderException.class);
            assertThat(lost).isNotDone();
            replicas.commit("kept");

            network.heal(Replicas.id(old));

            assertThat(lost.join()).isInstanceOf(ProposeResult.NotLeader.class);
            replicas.awaitCommands(List.of("kept")::equals);
        }
    }

    @Test
    void followerRejectsProposalsAndNamesTheLeader() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            int leader = replicas.leader();
            RaftServer follower = replicas.node(replicas.follower());
            // Only a majority is known to have heard from the leader.
            await().until(() -> follower.status().leader().isPresent());

            ProposeResult result = Replicas.propose(follower, "x").join();

            assertThat(result)
                    .isInstanceOfSatisfying(
                            ProposeResult.NotLeader.class,
                            notLeader -> assertThat(notLeader.leader()).contains(Replicas.id(leader)));
        }
    }

    @Test
    void readIndexCoversEarlierCommitsAndIsRejectedByFollowers() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            ProposeResult.Committed committed = replicas.commit("x");

            assertThat(replicas.leaderNode().readIndex().join()).isGreaterThanOrEqualTo(committed.index());
            assertThatThrownBy(
                            () -> replicas.node(replicas.follower()).readIndex().join())
                    .isInstanceOf(CompletionException.class)
                    .hasCauseInstanceOf(RaftNode.NotLeaderException.class);
        }
    }

    @Test
    void committedEntriesAreReadFromMemoryAndFromDisk() throws IOException {
        long index;
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            index = replicas.commit("payload").index();
            RaftNode.LogReader log = replicas.leaderNode().log();

            assertThat(log.cachedEntry(index)).map(LogEntry::index).contains(index);
            assertThat(log.cachedEntry(index + 1)).isEmpty();
            assertThat(log.read(index, 1).join()).hasSize(1);
            assertThatThrownBy(() -> log.read(index + 100, 1).join())
                    .hasCauseInstanceOf(IllegalArgumentException.class);
        }
        try (Replicas replicas = threeReplicas().startAll()) {
            RaftServer node = replicas.leaderNode();
            await().until(() -> node.status().appliedIndex() > index);

            List<LogEntry> read = node.log().read(index, 1 << 20).join();

            assertThat(read.get(0).index()).isEqualTo(index);
            assertThat(read.get(0).payload())
                    .isEqualTo(ByteBuffer.wrap("payload".getBytes(java.nio.charset.StandardCharsets.UTF_8)));
            assertThat(node.log().read(1, 1).join().get(0).type()).isEqualTo(EntryType.CONFIG);
        }
    }

    // Bootstrap

    @Test
    void emptyStoresStayUninitializedUntilBootstrapped() throws IOException {
        try (Replicas replicas = threeReplicas().startAll()) {
            RaftStatus before = replicas.node(1).status();

            UUID group = replicas.node(2).bootstrap().join();

            assertThat(before.nonMember()).isTrue();
            assertThat(before.groupUuid()).isEmpty();
            replicas.leader();
            for (int number : replicas.runningIds()) {
                assertThat(replicas.node(number).status().groupUuid()).contains(group);
                assertThat(replicas.node(number).status().nonMember()).isFalse();
            }
            assertThat(replicas.node(3).bootstrap().join()).isEqualTo(group);
        }
    }

    @Test
    void bootstrapFailsWhileASeedReplicaIsMissing() throws IOException {
        try (Replicas replicas = threeReplicas()) {
            replicas.start(1);
            replicas.start(2);

            assertThatThrownBy(() -> replicas.node(1).bootstrap().join())
                    .cause()
                    .hasMessageContainingAll("replica 3 at", " did not say what its store is") // Older tools read it.
                    .isInstanceOfSatisfying(
                            RaftNode.BootstrapException.class,
                            e -> assertThat(e.reason).isEqualTo(ErrorReason.REPLICA_UNREACHABLE));
            assertThat(replicas.node(1).status().groupUuid()).isEmpty();
        }
    }

    @Test
    void twoWipedReplicasOfThreeStayNonMembersAndElectNoLeader() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("kept");
        }
        TestFiles.deleteRecursively(directory.resolve("replica2"));
        TestFiles.deleteRecursively(directory.resolve("replica3"));

        try (Replicas replicas = threeReplicas().startAll()) {
            assertThatThrownBy(() -> replicas.node(2).bootstrap().join())
                    .hasCauseInstanceOf(RaftNode.BootstrapException.class)
                    .hasMessageContaining("replica 1 at")
                    .hasMessageContaining("is not empty");
            assertThatThrownBy(() ->
                            replicas.node(2).finishBootstrap(Replicas.id(1)).join())
                    .hasCauseInstanceOf(RaftNode.BootstrapException.class)
                    .hasMessageContaining("does not report a group that was created with replica 2");
            assertThat(replicas.node(2).status().nonMember()).isTrue();
            assertThat(replicas.node(3).status().nonMember()).isTrue();
            assertThat(replicas.servers()).noneMatch(node -> node.status().isLeader());
        }
    }

    @Test
    void interruptedBootstrapIsFinishedByAnySeedReplica() throws IOException {
        UUID group;
        try (Replicas replicas = threeReplicas().startAll()) {
            network.allowJoins(Replicas.id(3), false);
            assertThatThrownBy(() -> replicas.node(1).bootstrap().join())
                    .hasCauseInstanceOf(RaftNode.BootstrapException.class)
                    .hasMessageContaining("replica 3 at")
                    .hasMessageContaining("did not adopt");
            assertThat(replicas.node(3).status().groupUuid()).isEmpty();
            group = replicas.node(1).status().groupUuid().orElseThrow();
            network.allowJoins(Replicas.id(3), true);

            assertThat(replicas.node(3).bootstrap().join()).isEqualTo(group);

            replicas.commit("complete");
            replicas.awaitCommands(List.of("complete")::equals);
        }
    }

    @Test
    void replicaThatMissedBootstrapJoinsAutomaticallyEvenAfterAMembershipChange() throws IOException {
        try (Replicas replicas = threeReplicas().startAll()) {
            network.allowJoins(Replicas.id(3), false);
            assertThatThrownBy(() -> replicas.node(1).bootstrap().join()).hasMessageContaining("did not adopt");
            replicas.commit("before");
            replicas.leaderNode().operations().setPriority(Replicas.id(3), 1).join();
            replicas.stop(2);

            replicas.node(3).finishBootstrap(Replicas.id(1)).join();

            replicas.commit("after");
            replicas.awaitCommands(List.of("before", "after")::equals);
            assertThat(replicas.node(3).log().readBlocking(1, 1).get(0).payload())
                    .isEqualTo(replicas.node(1).log().readBlocking(1, 1).get(0).payload());
        }
    }

    @Test
    void repeatedBootstrapGivesALateReplicaTheInitialMembership() throws IOException {
        try (Replicas replicas = threeReplicas().startAll()) {
            network.allowJoins(Replicas.id(3), false);
            assertThatThrownBy(() -> replicas.node(1).bootstrap().join()).hasMessageContaining("did not adopt");
            replicas.commit("before");
            RaftNode leader = replicas.leaderNode();
            leader.operations().setPriority(Replicas.id(2), 1).join();
            network.allowJoins(Replicas.id(3), true);

            replicas.node(3).bootstrap().join();

            replicas.awaitCommands(List.of("before")::equals);
            assertThat(replicas.node(3).log().readBlocking(1, 1).get(0).payload())
                    .isEqualTo(leader.log().readBlocking(1, 1).get(0).payload());
        }
    }

    // Failures

    @Test
    @Tag("R2")
    @Tag("R30")
    void failedFsyncStopsTheReplicaAndNothingIsAcknowledgedAfterIt() throws IOException {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(1));
        try (Replicas replicas =
                Replicas.inMemory(directory, 1, network).withDisk(1, disk).bootstrapped()) {
            replicas.commit("good");
            disk.setOperationHook(operation -> {
                if (operation == FaultyDisk.Operation.FORCE) {
                    disk.failNthOperation(1);
                }
            });

            CompletableFuture<ProposeResult> result = Replicas.propose(replicas.node(1), "bad");

            await().until(() -> replicas.exitCodes.get(Replicas.id(1)) != null);
            assertThat(replicas.exitCodes).containsEntry(Replicas.id(1), FatalErrorHandler.EXIT_DISK_FAILED);
            assertThat(replicas.node(1).status().failure()).isPresent();
            replicas.stop(1);
            assertThat(result.join()).isInstanceOf(ProposeResult.Indeterminate.class);
        }
    }

    @Test
    @Tag("R42")
    void stateMachineThatThrowsStopsItsReplica() throws IOException {
        try (Replicas replicas = Replicas.inMemory(directory, 1, network).bootstrapped()) {
            CompletableFuture<ProposeResult> result = Replicas.propose(replicas.node(1), "poison");

            await().until(() -> replicas.exitCodes.get(Replicas.id(1)) != null);
            assertThat(replicas.exitCodes).containsEntry(Replicas.id(1), FatalErrorHandler.EXIT_INTERNAL_ERROR);
            assertThat(result).isNotDone();
            String failure = replicas.node(1).status().failure().orElseThrow();
            Path evidence = Path.of(failure.substring(failure.indexOf("evidence: ") + "evidence: ".length()));
            assertThat(evidence).isDirectoryContaining("glob:**/{what,state,config,inputs}.txt");
            assertThat(evidence.resolve("what.txt")).content().contains("lane applier");
            assertThat(evidence.resolve("state.txt")).content().contains("core role=LEADER");
            assertThat(evidence.resolve("inputs.txt")).content().contains("PROPOSAL bytes=6");
        }
    }

    @Test
    void secondStartOnTheSameDirectoryIsRejected() throws IOException {
        try (Replicas replicas = threeReplicas()) {
            replicas.start(1);

            assertThatThrownBy(() -> replicas.start(1)).isInstanceOf(Disk.StoreLockedException.class);
        }
    }

    @Test
    void fullLogRejectsProposalsAsBusyButServesReads() throws IOException {
        try (Replicas replicas = threeReplicas()
                .storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 2 << 20))
                .bootstrapped()) {
            RaftServer leader = replicas.leaderNode();

            assertDiskFull(proposeUntilRejected(leader));
            assertThat(leader.status().logBytes()).isLessThan(2 << 20);
            assertThat(leader.log().read(1, 1).join()).hasSize(1);
            assertThat(leader.readIndex().join()).isPositive();
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    @Test
    void onlyTheDiskLimitsSpaceReclaimingCommands() throws IOException {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(1));
        disk.setQuota(36 << 20);
        try (Replicas replicas = Replicas.inMemory(directory, 1, network)
                .storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 2 << 20))
                .withDisk(1, disk)
                .bootstrapped()) {
            RaftServer leader = replicas.leaderNode();
            ByteBuffer makesRoom = ByteBuffer.allocate(12 << 20).put(0, (byte) 1);

            assertThat(Replicas.propose(leader, ByteBuffer.allocate(3 << 20)).join())
                    .isInstanceOf(ProposeResult.Busy.class);
            assertThat(Replicas.propose(leader, makesRoom.duplicate()).join())
                    .isInstanceOf(ProposeResult.Committed.class);
            assertThat(Replicas.propose(leader, makesRoom.duplicate()).join())
                    .isInstanceOf(ProposeResult.Committed.class);
            assertThat(Replicas.propose(leader, ByteBuffer.allocate(15 << 20).put(0, (byte) 1))
                            .join())
                    .isInstanceOf(ProposeResult.Busy.class);
        }
    }

    @Test
    @Tag("R35")
    void fullDiskRejectsProposalsAsBusyUntilSpaceIsFreed() throws IOException {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(1));
        disk.setQuota(24 << 20);
        try (Replicas replicas = Replicas.inMemory(directory, 1, network)
                .storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 4 << 20, 1L << 40))
                .withDisk(1, disk)
                .withDefaultTiming()
                .bootstrapped()) {
            RaftServer node = replicas.node(1);
            assertThat(proposeUntilRejected(node)).isInstanceOf(ProposeResult.Busy.class);

            disk.setQuota(64 << 20);

            await().until(() ->
                    Replicas.propose(node, ByteBuffer.allocate(100_000)).join() instanceof ProposeResult.Committed);
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    @Test
    void fullStateMachineDiskRejectsProposalsAsBusyUntilSpaceIsFreed() throws IOException {
        try (Replicas replicas = Replicas.inMemory(directory, 1, network).bootstrapped()) {
            replicas.commit("first");
            replicas.stateMachine(1).setDiskFull(true);

            assertDiskFull(Replicas.propose(replicas.node(1), "rejected").join());
            assertThat(replicas.node(1).status().diskFull()).isTrue();
            assertThat(replicas.node(1).status().isLeader()).isTrue();

            replicas.stateMachine(1).setDiskFull(false);
            replicas.commit("second");
            assertThat(replicas.stateMachine(1).commands()).containsExactly("first", "second");
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    /** R36: what the old copy lacks is not lost, and the replica catches up with the others. */
    @Test
    @Tag("R36")
    void replicaRestoredFromAnOlderCopyCatchesUp() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            replicas.commit("first");
            int old = replicas.follower();
            replicas.stop(old);
            Path directoryOfOld = replicas.directoryOf(Replicas.id(old));
            Path copy = directory.resolve("copy");
            copy(directoryOfOld, copy);
            replicas.start(old);
            int lagging = replicas.followerOtherThan(old);
            replicas.stop(lagging);
            replicas.commit("second");
            int leader = replicas.leader();
            replicas.stop(old);
            TestFiles.deleteRecursively(directoryOfOld);
            copy(copy, directoryOfOld);
            replicas.deleteState(old);

            replicas.start(old);
            replicas.awaitCommands(List.of("first", "second")::equals);
            replicas.stop(leader);
            replicas.start(lagging);
            replicas.commit("third");

            replicas.awaitCommands(List.of("first", "second", "third")::equals);
        }
    }

    @Test
    @Tag("R54")
    void closeMakesPendingProposalsIndeterminateAndRejectsNewProposals() throws IOException {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            int leader = replicas.leader();
            RaftServer node = replicas.node(leader);
            network.isolate(Replicas.id(leader));
            CompletableFuture<ProposeResult> undecided = Replicas.propose(node, "undecided");
            await().until(() -> node.status().lastIndex() > node.status().commitIndex());

            replicas.stop(leader);

            assertThat(undecided.join()).isInstanceOf(ProposeResult.Indeterminate.class);
            assertThat(Replicas.propose(node, "late").join()).isInstanceOf(ProposeResult.NotLeader.class);
        }
    }

    @Test
    @Tag("R58")
    void stoppingDoesNotWaitForAStateMachineThatHangs() throws IOException {
        try (Replicas replicas = Replicas.inMemory(directory, 1, network).bootstrapped()) {
            RaftServer node = replicas.node(1);
            CompletableFuture<ProposeResult> undecided;
            // Applying takes this lock as well.
            synchronized (replicas.stateMachine(1)) {
                undecided = Replicas.propose(node, "hangs");
                await().until(() -> node.status().commitIndex() > node.status().appliedIndex());

                CompletableFuture<Void> stopped = CompletableFuture.runAsync(() -> node.close(100), Background.THREADS);

                await().atMost(Replicas.TIMEOUT.multipliedBy(2)).until(stopped::isDone);
            }
            assertThat(undecided.join()).isInstanceOf(ProposeResult.Indeterminate.class);
            await("the release of the data directory")
                    .ignoreExceptionsInstanceOf(Disk.StoreLockedException.class)
                    .untilAsserted(() -> replicas.start(1));
        }
    }

    /** R58: a callback may wait for a thread that calls the replica. */
    @Test
    @Tag("R58")
    void runningCallbackDoesNotBlockOtherCallers() throws IOException {
        try (Replicas replicas = Replicas.inMemory(directory, 1, network).bootstrapped()) {
            RaftServer node = replicas.node(1);
            CompletableFuture<ProposeResult> second = new CompletableFuture<>();
            ByteBuffer payload = ByteBuffer.allocate(1);
            int crc = LogEntry.crcOf(payload);

            node.propose(
                    payload,
                    crc,
                    first -> CompletableFuture.runAsync(
                                    () -> node.propose(payload, crc, second::complete), Background.THREADS)
                            .join());

            await().until(second::isDone);
            assertThat(second.join()).isInstanceOf(ProposeResult.Committed.class);
        }
    }

    @Test
    void logIsTrimmedOnlyAsFarAsTheStateMachineIsDurable() throws IOException {
        try (Replicas replicas = Replicas.inMemory(directory, 1, network)
                .storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 1L << 30))
                .bootstrapped()) {
            RaftServer node = replicas.node(1);
            for (int i = 0; i < 50; i++) {
                Replicas.propose(node, ByteBuffer.allocate(100_000)).join();
            }
            node.trim(40);
            assertThat(node.log().read(1, 1).join()).hasSize(1);

            replicas.stateMachine(1).makeDurable();
            await().until(() -> {
                node.trim(40);
                return node.log().firstIndex() > 1;
            });

            assertThat(node.log().firstIndex()).isLessThanOrEqualTo(41);
            replicas.commit("goes on");
        }
    }

    @Test
    void asynchronousFlushCommitsAndSurvivesARestart() throws IOException {
        RaftConfig.StorageConfig storage = new RaftConfig.StorageConfig(RaftConfig.FlushMode.ASYNC, 8 << 20, 1L << 30);
        List<String> commands = numberedCommands("c", 200);
        try (Replicas replicas = threeReplicas().storage(storage).bootstrapped()) {
            proposeAll(replicas.leaderNode(), commands).forEach(CompletableFuture::join);
        }

        try (Replicas replicas = threeReplicas().storage(storage).startAll()) {
            replicas.leader();

            replicas.awaitCommands(commands::equals);
        }
    }

    @Test
    void electionReplicationAndFailoverWorkOverGrpc() throws IOException {
        try (Replicas replicas = Replicas.overGrpc(directory, 3).bootstrapped()) {
            List<String> commands = numberedCommands("c", 2000);
            proposeAll(replicas.leaderNode(), commands).forEach(CompletableFuture::join);
            replicas.awaitCommands(commands::equals);
            int first = replicas.leader();
            replicas.stop(first);

            replicas.commit("after");
            replicas.start(first);

            replicas.awaitCommands(seen -> seen.size() == 2001 && seen.get(2000).equals("after"));
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
