package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.transport.BulkTransferMessages;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The moment in which a replica has the state of a snapshot and still its old log. Three replicas without threads: the
 * test steps their workers and moves their clock.
 *
 * <p>Each test begins with a deposed leader whose log ends in several segments of entries that were never committed.
 * Its applier has just restored the state, and no other worker has run since.
 */
class SnapshotInstallTest {

    private static final int SEGMENT_BYTES = 64 << 10;
    private static final String PAYLOAD_PADDING = "x".repeat(SEGMENT_BYTES / 4);
    private static final int UNCOMMITTED_ENTRIES = 12;
    private static final int STEPS_MAX = 100_000;
    private static final InetSocketAddress ADDRESS = InetSocketAddress.createUnresolved("localhost", 1);

    @TempDir
    Path directory;

    private final MemoryNetwork network = new MemoryNetwork();
    private final List<Node> nodes = new ArrayList<>();
    private final List<SteppedWorker> workers = new ArrayList<>();
    private long steps;
    private long nowNanos;

    private Node deposedLeader;
    private Node leader;
    /** The last entry that the deposed leader knows to be committed. */
    private long committedIndex;

    private long snapshotIndex;

    private record Node(ReplicaId id, ReplicaEventLoop replica, DiskReplicaStore store, ListStateMachine machine) {

        boolean isLeader() {
            return replica.status().role() == RaftRole.LEADER;
        }

        long appliedIndex() {
            return replica.applier().appliedIndex();
        }
    }

    @BeforeEach
    void restoreTheStateOfADeposedLeader() throws IOException {
        Map<ReplicaId, InetSocketAddress> peers = new TreeMap<>();
        for (int i = 1; i <= 3; i++) {
            peers.put(new ReplicaId(i), ADDRESS);
        }
        for (ReplicaId id : peers.keySet()) {
            start(id, peers);
        }
        CompletableFuture<UUID> bootstrapped = nodes.get(0).replica.bootstrap();
        stepUntil("the group is bootstrapped", bootstrapped::isDone);
        assertThat(bootstrapped).isCompleted();

        deposedLeader = electAmong(nodes);
        commit(deposedLeader, "first");
        committedIndex = deposedLeader.appliedIndex();
        network.isolate(deposedLeader.id);
        for (int i = 1; i <= UNCOMMITTED_ENTRIES; i++) {
            assertThat(propose(deposedLeader, "never committed " + PAYLOAD_PADDING))
                    .isNotDone();
            long index = committedIndex + i;
            stepUntil("the entry is written", () -> deposedLeader.store.log().lastIndex() == index);
        }

        leader = electAmong(
                nodes.stream().filter(node -> !node.id.equals(deposedLeader.id)).toList());
        for (int i = 0; i < 2 * UNCOMMITTED_ENTRIES; i++) {
            commit(leader, "committed " + PAYLOAD_PADDING);
        }
        snapshotIndex = leader.appliedIndex();
        leader.machine.makeDurable();
        leader.replica.trim(snapshotIndex);
        stepUntil(
                "the leader has trimmed what the deposed one needs",
                () -> leader.store.log().firstIndex() > committedIndex + UNCOMMITTED_ENTRIES + 1);

        network.heal(deposedLeader.id);
        stepUntil("the state is restored", () -> deposedLeader.machine.durableAppliedIndex() == snapshotIndex);
        assertThat(deposedLeader.replica.core().isInstallingSnapshot()).isTrue();
        assertThat(deposedLeader.store.log().firstIndex()).isEqualTo(1);
        assertThat(deposedLeader.store.log().lastIndex()).isEqualTo(committedIndex + UNCOMMITTED_ENTRIES);
    }

    @AfterEach
    void close() throws IOException {
        for (Node node : nodes) {
            node.replica.bulkTransferWorker().stop();
            node.replica.bulkTransferWorker().step(); // closes the snapshot that it gave
            node.store.close();
        }
    }

    /** The restored state allows the trim at once, but the core learns of that state only when the takeover ends. */
    @Test
    @Tag("R23")
    void logCanBeTrimmedBeforeTheRaftCoreLearnsOfTheRestoredSnapshot() {
        deposedLeader.replica.trim(snapshotIndex);
        deposedLeader.replica.writer().step();
        assertThat(deposedLeader.store.log().firstIndex())
                .as("trimmed beyond the state that the core knows")
                .isGreaterThan(committedIndex + 1);

        deposedLeader.replica.step();
        assertThat(deposedLeader.replica.core().isInstallingSnapshot())
                .as("the event loop learned of the trim before the installation ended")
                .isTrue();

        commit(leader, "after the snapshot");
        stepUntil("the deposed leader has caught up", () -> deposedLeader.appliedIndex() == leader.appliedIndex());
        assertThat(deposedLeader.machine.commands()).isEqualTo(leader.machine.commands());
        assertThat(deposedLeader.store.log().firstIndex()).isEqualTo(snapshotIndex + 1);
    }

    /** The state covers the indexes of the old entries, but other entries were committed there. */
    @Test
    @Tag("R24")
    void oldLogIsNotReadDuringSnapshotInstall() {
        long index = committedIndex + 1;
        assertThatThrownBy(
                        () -> deposedLeader.replica.log().readBlocking(index, SEGMENT_BYTES), "a read of the old log")
                .isInstanceOf(NotCommittedException.class);
        assertThat(deposedLeader.replica.log().cachedEntry(index)).isEmpty();

        CompletableFuture<BulkTransferMessages.Response> toPeer = deposedLeader
                .replica
                .bulkTransferWorker()
                .serve(leader.id, new BulkTransferMessages.ReadLog(index, index, SEGMENT_BYTES));
        deposedLeader.replica.bulkTransferWorker().step();
        assertThat(toPeer.getNow(null))
                .isInstanceOfSatisfying(
                        BulkTransferMessages.LogChunk.class,
                        part -> assertThat(part.committedIndex()).isEqualTo(committedIndex));

        commit(leader, "after the snapshot");
        stepUntil("the deposed leader has caught up", () -> deposedLeader.appliedIndex() == leader.appliedIndex());
        assertThat(deposedLeader.replica.log().readBlocking(snapshotIndex + 1, SEGMENT_BYTES))
                .extracting(
                        entry -> StandardCharsets.UTF_8.decode(entry.payload()).toString())
                .containsExactly("after the snapshot");
    }

    private void start(ReplicaId id, Map<ReplicaId, InetSocketAddress> peers) throws IOException {
        var storage = new RaftConfig.StorageConfig(
                RaftConfig.FlushMode.FSYNC, SEGMENT_BYTES, 0, RaftConfig.ScrubConfig.NEVER);
        RaftConfig config = TestEnvironments.config(id, peers, directory.resolve("replica-" + id.value()), storage);
        Disk disk = new FileSystemDisk();
        DiskReplicaStore store = DiskReplicaStore.openWithoutMaintenanceThread(
                disk, config.dataDir(), config.storage(), () -> new UUID(7, id.value()));
        ListStateMachine machine = new ListStateMachine();
        ReplicaEventLoop replica = new ReplicaEventLoop(
                config,
                disk,
                store,
                machine,
                network.transport(id),
                TestEnvironments.of(
                        () -> nowNanos,
                        new SplittableRandom(id.value()),
                        () -> new UUID(1, 1),
                        Thread::new,
                        (code, cause) -> {}),
                new ReplicaEventLoop.WorkerSignals(() -> {}, () -> {}, () -> {}, () -> {}, Runnable::run));
        nodes.add(new Node(id, replica, store, machine));
        workers.addAll(List.of(replica, replica.writer(), replica.applier(), replica.bulkTransferWorker()));
        replica.start();
    }

    private Node electAmong(List<Node> candidates) {
        stepUntil("a replica leads", () -> candidates.stream().anyMatch(Node::isLeader));
        return candidates.stream().filter(Node::isLeader).findFirst().orElseThrow();
    }

    private static CompletableFuture<ProposeResult> propose(Node node, String command) {
        CompletableFuture<ProposeResult> result = new CompletableFuture<>();
        ByteBuffer payload = StandardCharsets.UTF_8.encode(command);
        node.replica.propose(payload, LogEntry.crcOf(payload), result::complete);
        return result;
    }

    private void commit(Node node, String command) {
        CompletableFuture<ProposeResult> result = propose(node, command);
        stepUntil("the proposal is answered", result::isDone);
        assertThat(result.join()).isInstanceOf(ProposeResult.Committed.class);
    }

    /** Steps the workers in turn, and stops as soon as the condition is true. */
    private void stepUntil(String what, BooleanSupplier condition) {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            assertThat(i).as("steps until %s", what).isLessThan(STEPS_MAX);
            nowNanos += 100_000;
            workers.get((int) (steps++ % workers.size())).step();
        }
    }
}
