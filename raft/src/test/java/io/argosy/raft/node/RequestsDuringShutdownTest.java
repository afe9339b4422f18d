package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.wire.testing.Background;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls that reach a replica while it stops. */
@Tag("R58")
class RequestsDuringShutdownTest {

    private static final ReplicaId SELF = new ReplicaId(1);
    private static final InetSocketAddress ADDRESS = InetSocketAddress.createUnresolved("localhost", 1);
    private static final RaftConfig CONFIG =
            TestEnvironments.config(SELF, Map.of(SELF, ADDRESS), Path.of("/group"), RaftConfig.StorageConfig.DEFAULT);

    /** R58: even a callback that reports the shutdown may wait for a thread that calls the replica. */
    @Test
    void callbackOfARequestRejectedDuringShutdownDoesNotBlockOtherCallers() throws IOException {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(1));
        ReplicaEventLoop replica = new ReplicaEventLoop(
                CONFIG,
                disk,
                DiskReplicaStore.openWithoutMaintenanceThread(
                        disk, CONFIG.dataDir(), CONFIG.storage(), UUID::randomUUID),
                new ListStateMachine(),
                new MemoryNetwork().transport(SELF),
                TestEnvironments.of(
                        System::nanoTime, new SplittableRandom(1), UUID::randomUUID, Thread::new, (code, cause) -> {}),
                new ReplicaEventLoop.WorkerSignals(() -> {}, () -> {}, () -> {}, () -> {}, Runnable::run));
        replica.start();
        replica.stepDownAndStop();
        replica.step();

        CompletableFuture<Boolean> othersWereHeard = replica.readIndex().handle((index, rejected) -> {
            CompletableFuture<Boolean> other = CompletableFuture.supplyAsync(
                    () -> replica.readIndex().isCompletedExceptionally(), Background.THREADS);
            return other.completeOnTimeout(false, 60, TimeUnit.SECONDS).join();
        });
        assertThat(replica.step()).isEqualTo(SteppedWorker.WORKER_STOPPED);

        assertThat(othersWereHeard).isCompletedWithValue(true);
    }
}
