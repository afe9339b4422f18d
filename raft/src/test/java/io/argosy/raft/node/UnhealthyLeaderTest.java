package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.wire.testing.FreePort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A leader that should not lead hands over after twenty election timeouts. So these replicas run on virtual time. */
class UnhealthyLeaderTest {

    private static final RaftConfig.ElectionTiming TIMING = RaftConfig.ElectionTiming.DEFAULT;
    private static final RaftConfig.StorageConfig STORAGE =
            new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 1L << 40);
    private static final RaftConfig.ReplicationLimits LIMITS =
            new RaftConfig.ReplicationLimits(1 << 20, 8 << 20, 64 << 20, 16 << 20, 2, 100 << 20);
    private static final int QUOTA_BYTES = 6 << 20;
    private static final ReplicaId FIRST = Replicas.id(1);

    private final MemoryNetwork network = new MemoryNetwork();
    private final List<SteppedReplica> replicas = new ArrayList<>();
    private final List<DiskReplicaStore> stores = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();
    private long nowNanos;
    private boolean firstDiskHangs;
    private boolean hasHangingWrite;

    /** Of three replicas, the first one leads and has a small disk. */
    @BeforeEach
    void bootstrap() throws IOException {
        Map<ReplicaId, InetSocketAddress> addresses = new TreeMap<>();
        for (int number = 1; number <= 3; number++) {
            addresses.put(Replicas.id(number), FreePort.address());
        }
        for (Map.Entry<ReplicaId, InetSocketAddress> entry : addresses.entrySet()) {
            start(new RaftConfig(
                    "g1", entry.getKey(), addresses, entry.getValue(), Path.of("/store"), TIMING, LIMITS, STORAGE));
        }
        await(firstReplica().bootstrap());
        runUntil(() -> leader().isPresent());
        runUntil(() -> firstReplica().status().isLeader()
                || await(leader().orElseThrow().adminOperations().transferLeadership(Optional.of(FIRST)))
                        instanceof RaftAdminResult.Done);
        runUntil(() -> firstReplica().status().isLeader());
        assertThat(propose(firstReplica(), 1)).isInstanceOf(ProposeResult.Committed.class);
    }

    private void start(RaftConfig config) throws IOException {
        SplittableRandom random = new SplittableRandom(config.self().value());
        FaultyDisk disk = new FaultyDisk(random.split());
        if (config.self().equals(FIRST)) {
            disk.setQuota(QUOTA_BYTES);
        }
        DiskReplicaStore store =
                DiskReplicaStore.openWithoutMaintenanceThread(disk, config.dataDir(), STORAGE, UUID::randomUUID);
        stores.add(store);
        Runnable stepsAnyway = () -> {};
        SteppedReplica replica = new SteppedReplica(
                config,
                disk,
                store,
                new ListStateMachine(),
                network.transport(config.self()),
                TestEnvironments.of(
                        () -> nowNanos,
                        random,
                        UUID::randomUUID,
                        Thread::new,
                        (exitCode, cause) -> failures.add(cause)),
                new SteppedReplica.WakeCallbacks(stepsAnyway, stepsAnyway, stepsAnyway, stepsAnyway, Runnable::run));
        replicas.add(replica);
        replica.start();
    }

    @AfterEach
    void close() throws IOException {
        for (DiskReplicaStore store : stores) {
            store.close();
        }
    }

    private SteppedReplica firstReplica() {
        return replicas.get(0);
    }

    private Optional<SteppedReplica> leader() {
        return replicas.stream().filter(replica -> replica.status().isLeader()).findFirst();
    }

    private void runUntil(BooleanSupplier condition) {
        long endNanos = nowNanos + Replicas.TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(nowNanos).as("virtual time").isLessThan(endNanos);
            nowNanos += TIMING.tick().toNanos() / 2;
            for (SteppedReplica replica : replicas) {
                replica.stepEventLoop(false);
                if (firstDiskHangs && replica == firstReplica()) {
                    hasHangingWrite = hasHangingWrite || replica.gatherWrites();
                } else if (replica.gatherWrites()) {
                    replica.performWrites();
                } else {
                    replica.stepIdleWriter();
                }
                replica.stepApplier();
                replica.stepBulkTransfer();
            }
            assertThat(failures).isEmpty();
        }
    }

    private <T> T await(CompletableFuture<T> asked) {
        runUntil(asked::isDone);
        return asked.join();
    }

    private ProposeResult propose(SteppedReplica at, int bytes) {
        ByteBuffer payload = ByteBuffer.allocate(bytes);
        CompletableFuture<ProposeResult> result = new CompletableFuture<>();
        at.propose(payload, LogEntry.crcOf(payload), result::complete);
        return await(result);
    }

    private void assertAnotherReplicaBecomesLeader() {
        runUntil(() -> leader().filter(leader -> leader != firstReplica()).isPresent());
        assertThat(propose(leader().orElseThrow(), 1)).isInstanceOf(ProposeResult.Committed.class);
    }

    @Test
    @Tag("R35")
    void leaderWithAFullDiskTransfersLeadershipToAReplicaWithFreeSpace() {
        for (RaftStatus status = firstReplica().status();
                !status.diskFull();
                status = firstReplica().status()) {
            assertThat(status.isLeader()).isTrue();
            propose(firstReplica(), 100_000);
            assertThat(firstReplica().status().logBytes()).isLessThan(QUOTA_BYTES);
        }

        assertAnotherReplicaBecomesLeader();

        assertThat(firstReplica().status().diskFull()).isTrue();
    }

    @Test
    @Tag("R34")
    void proposalOfALeaderWhoseDiskHangsEndsAsIndeterminate() {
        firstDiskHangs = true;
        long startNanos = nowNanos;

        assertThat(propose(firstReplica(), 1)).isInstanceOf(ProposeResult.Indeterminate.class);

        assertThat(nowNanos - startNanos)
                .isLessThan(TIMING.electionMin().multipliedBy(11).toNanos());
        assertAnotherReplicaBecomesLeader();
    }

    @Test
    @Tag("R62")
    void leaderWithASkewedClockTransfersLeadership() {
        network.reportClockSkew(FIRST);

        assertAnotherReplicaBecomesLeader();

        assertThat(firstReplica().status().diskFull()).isFalse();
    }

    @Test
    void stepDownAndElectionAreLoggedWithTheReasonAndRecentPeakLatencies() {
        Logger logger = (Logger) LoggerFactory.getLogger(ReplicaEventLoop.class);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.list = new CopyOnWriteArrayList<>();
        logged.start();
        logger.addAppender(logged);
        try {
            network.reportClockSkew(FIRST);
            assertAnotherReplicaBecomesLeader();
        } finally {
            logger.detachAppender(logged);
        }

        String delays = " longestWriteMs=[0-9]+ longestPauseMs=[0-9]+ ";
        assertThat(logged.list)
                .map(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.matches("stepped down reason=ineligible" + delays + "replica=1 group=g1"))
                .anyMatch(line ->
                        line.matches("started an election reason=transfer_target" + delays + "replica=[23] group=g1"));
    }
}
