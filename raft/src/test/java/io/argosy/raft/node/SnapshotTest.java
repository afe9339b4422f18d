package io.argosy.raft.node;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.transport.BulkTransferMessages;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower that lacks entries which its group has trimmed catches up by a snapshot. */
class SnapshotTest {

    @TempDir
    private Path directory = Path.of(".");

    private Replicas threeReplicas(boolean grpc) {
        Replicas replicas =
                grpc ? Replicas.overGrpc(directory, 3) : Replicas.inMemory(directory, 3, new MemoryNetwork());
        return replicas.storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 64 << 10, 1L << 30));
    }

    /** Commits commands and drops the older half of the log everywhere. */
    private static void writeAndTrim(Replicas replicas, String name, int count) {
        replicas.commit(name);
        replicas.commitPaddedCommands(name, count);
        trim(replicas);
        // The status shows the trim before the Raft core learns of it, and until then the leader can still send the
        // trimmed entries from memory. The log writer reports the trim to the core before it reports this write.
        replicas.commit(name + " is trimmed");
    }

    private static void trim(Replicas replicas) {
        long index = replicas.leaderNode().status().appliedIndex();
        for (int number : replicas.runningIds()) {
            RaftNode node = replicas.node(number);
            await().until(() -> node.status().appliedIndex() >= index);
            replicas.stateMachine(number).makeDurable();
            node.trim(index);
            await().until(() -> node.status().firstIndex() > 1);
        }
    }

    private static void awaitConvergence(Replicas replicas) {
        String last = "last" + replicas.leaderNode().status().commitIndex();
        replicas.commit(last);
        replicas.awaitCommands(commands -> commands.contains(last));
        Set<String> expected =
                new TreeSet<>(replicas.stateMachine(replicas.leader()).commands());
        for (int number : replicas.runningIds()) {
            assertThat(new TreeSet<>(replicas.stateMachine(number).commands())).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void followerBehindTheLogStartCatchesUpBySnapshot(boolean grpc) throws Exception {
        assumeTrue(grpc || LongRun.ENABLED, LongRun.SKIP_REASON);
        try (Replicas replicas = threeReplicas(grpc).bootstrapped()) {
            int behind = replicas.follower();
            replicas.commit("before");
            replicas.stop(behind);
            writeAndTrim(replicas, "a", 100);

            replicas.start(behind);

            awaitConvergence(replicas);
            // The state is restored before the log is reset.
            await().untilAsserted(() -> {
                assertThat(replicas.node(behind).status().firstIndex()).isGreaterThan(100);
                assertThat(replicas.node(behind).status().catchup()).isEmpty();
            });
            // The replica counts towards the quorum again.
            replicas.stop(replicas.followerOtherThan(behind));
            replicas.commit("with the one that came back");
            // The replica also recovers from its own disk.
            replicas.stop(behind);
            replicas.start(behind);
            awaitConvergence(replicas);
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    /** Otherwise a busy leader would fill its log, and reject sends, until the unused snapshot expires. */
    @Test
    void snapshotStopsBlockingTrimsOnceAllPeersHaveCaughtUp() throws Exception {
        try (Replicas replicas = threeReplicas(false).bootstrapped()) {
            int behind = replicas.follower();
            replicas.stop(behind);
            writeAndTrim(replicas, "a", 100);
            replicas.start(behind);
            awaitConvergence(replicas);
            RaftNode leader = replicas.leaderNode();
            long afterSnapshot = leader.status().lastIndex() + 1;
            replicas.commitPaddedCommands("b", 100);
            await().until(() -> leader.status().peers().stream().allMatch(peer -> peer.matchIndex() > afterSnapshot));
            replicas.stateMachine(replicas.leader()).makeDurable();

            // One call, because a later one would succeed as soon as the snapshot has expired.
            leader.trim(leader.status().appliedIndex());

            await().until(() -> leader.status().firstIndex() > afterSnapshot);
            // The log no longer continues that snapshot, so the next peer that needs one must get a new one.
            replicas.stop(behind);
            writeAndTrim(replicas, "c", 100);
            replicas.start(behind);
            awaitConvergence(replicas);
        }
    }

    @Test
    void snapshotForAReplicaThatIsDownBlocksNoTrim() throws Exception {
        try (Replicas replicas = threeReplicas(false).bootstrapped()) {
            int behind = replicas.follower();
            replicas.stop(behind);
            writeAndTrim(replicas, "a", 100);
            replicas.start(behind);
            await().until(() -> replicas.node(behind).status().firstIndex() > 100);
            replicas.stop(behind);
            RaftNode leader = replicas.leaderNode();
            long afterSnapshot = leader.status().lastIndex() + 1;
            replicas.commitPaddedCommands("b", 100);
            await().until(() -> leader.status().peers().stream().anyMatch(peer -> peer.unresponsive()));
            replicas.stateMachine(replicas.leader()).makeDurable();

            // One call, because a later one would succeed as soon as the snapshot has expired.
            leader.trim(leader.status().appliedIndex());

            await().until(() -> leader.status().firstIndex() > afterSnapshot);
            replicas.start(behind);
            awaitConvergence(replicas);
        }
    }

    @Test
    void replicaThatLostItsStateGetsASnapshotAndKeepsAcknowledgedEntries() throws Exception {
        try (Replicas replicas = threeReplicas(false).bootstrapped()) {
            writeAndTrim(replicas, "a", 100);
            int follower = replicas.follower();
            long had = replicas.node(follower).status().lastIndex();
            replicas.stop(follower);
            replicas.deleteState(follower);

            RaftServer node = replicas.start(follower);

            assertThat(node.status().lastIndex()).isGreaterThanOrEqualTo(had);
            awaitConvergence(replicas);
            assertThat(node.status().firstIndex()).isLessThanOrEqualTo(had);
            // The replica counts towards the quorum, and recovers everything after a restart.
            replicas.stop(replicas.followerOtherThan(follower));
            replicas.commit("with the one that lost its state");
            replicas.stateMachine(follower).makeDurable();
            replicas.stop(follower);
            replicas.start(follower);
            awaitConvergence(replicas);
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    @Test
    @Tag("R26")
    void followerCatchesUpBySnapshotRepeatedly() throws Exception {
        try (Replicas replicas = threeReplicas(false).bootstrapped()) {
            for (int round = 0; round < (LongRun.ENABLED ? 4 : 2); round++) {
                int behind = replicas.follower();
                replicas.stop(behind);
                writeAndTrim(replicas, "round" + round + "-", 60);
                replicas.start(behind);
                awaitConvergence(replicas);
            }
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    @Test
    void leaderRestoredFromASnapshotServesSnapshots() throws Exception {
        try (Replicas replicas = threeReplicas(false).bootstrapped()) {
            int first = replicas.follower();
            replicas.stop(first);
            writeAndTrim(replicas, "a", 60);
            replicas.start(first);
            awaitConvergence(replicas);
            int old = replicas.leader();
            replicas.stop(old);
            int leader = replicas.leader();
            assertThat(leader).isNotEqualTo(old);
            writeAndTrim(replicas, "b", 60);

            replicas.start(old);

            awaitConvergence(replicas);
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    private DiskReplicaStore openedStore() throws IOException {
        return DiskReplicaStore.openWithoutMaintenanceThread(
                new FileSystemDisk(),
                directory,
                new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 64 << 10, 1L << 30),
                UUID::randomUUID);
    }

    @Test
    void replicaWithNoAppliedEntriesRejectsSnapshotRequestsAndKeepsRunning() throws Exception {
        try (DiskReplicaStore store = openedStore()) {
            ListStateMachine machine = new ListStateMachine();
            PeerSnapshotServer source = new PeerSnapshotServer(machine, store);

            assertThat(source.offerRecentOrNewSnapshot(() -> 1))
                    .isInstanceOfSatisfying(
                            BulkTransferMessages.Rejected.class,
                            rejected -> assertThat(rejected.reason()).isEqualTo(BulkTransferMessages.Reason.LATER));

            assertThat(source.logTrimLimitIndex()).isEqualTo(Long.MAX_VALUE);
            LogEntry first = LogEntry.of(1, 1, EntryType.COMMAND, ByteBuffer.wrap(new byte[] {'a'}));
            appendAndSync(store, List.of(first));
            machine.apply(List.of(first));
            assertThat(source.offerRecentOrNewSnapshot(() -> 2))
                    .isInstanceOf(BulkTransferMessages.OpenedSnapshot.class);
            source.releaseSnapshot();
        }
    }

    @Test
    void slowlyCreatedSnapshotIsReusedWhenThePeerRetries() throws Exception {
        try (DiskReplicaStore store = openedStore()) {
            ListStateMachine machine = new ListStateMachine();
            LogEntry first = LogEntry.of(1, 1, EntryType.COMMAND, ByteBuffer.wrap(new byte[] {'a'}));
            appendAndSync(store, List.of(first));
            machine.apply(List.of(first));
            PeerSnapshotServer source = new PeerSnapshotServer(machine, store);
            // Five minutes pass between the start of the snapshot and its end, when it pins the log.
            LongSupplier nanoClock =
                    () -> source.logTrimLimitIndex() == Long.MAX_VALUE ? 0 : TimeUnit.MINUTES.toNanos(5);
            var taken = (BulkTransferMessages.OpenedSnapshot) source.offerRecentOrNewSnapshot(nanoClock);

            source.step(nanoClock.getAsLong());

            assertThat(source.offerRecentOrNewSnapshot(nanoClock))
                    .isInstanceOfSatisfying(
                            BulkTransferMessages.OpenedSnapshot.class,
                            again -> assertThat(again.id()).isEqualTo(taken.id()));
            source.releaseSnapshot();
        }
    }

    /** R25: an entry that is lost may have changed the membership, which a snapshot names. */
    @Test
    void replicaWithACorruptLogServesNoSnapshot() throws Exception {
        try (DiskReplicaStore store = openedStore()) {
            ListStateMachine machine = new ListStateMachine();
            LogEntry first = LogEntry.of(1, 1, EntryType.COMMAND, ByteBuffer.wrap(new byte[] {'a'}));
            machine.apply(List.of(first));
            store.restoredState(1);
            assertThat(store.log().corruptRanges()).isNotEmpty();

            assertThat(new PeerSnapshotServer(machine, store).offerRecentOrNewSnapshot(() -> 1))
                    .isInstanceOfSatisfying(
                            BulkTransferMessages.Rejected.class,
                            rejected -> assertThat(rejected.reason()).isEqualTo(BulkTransferMessages.Reason.LATER));
        }
    }
}
