package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FaultyDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LogApplierTest {

    private final AtomicInteger wakeCount = new AtomicInteger();
    private final ListStateMachine machine = new ListStateMachine();
    private DiskReplicaStore store;
    private LogApplier applier;

    @BeforeEach
    void open() throws IOException {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(1));
        store = DiskReplicaStore.openWithoutMaintenanceThread(
                disk, Path.of("/store"), RaftConfig.StorageConfig.DEFAULT, UUID::randomUUID);
        LogTailCache tail = new LogTailCache(Long.MAX_VALUE);
        tail.add(
                LongStream.rangeClosed(1, 9)
                        .mapToObj(index -> LogEntry.of(index, 1, EntryType.COMMAND, ByteBuffer.allocate(10)))
                        .toList(),
                0);
        applier = new LogApplier(machine, 0, tail, store.log(), () -> {}, wakeCount::incrementAndGet);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    /** Steps until there is nothing to do now. */
    private long runUntilIdle() {
        long waitNanos = applier.step();
        while (waitNanos == 0) {
            waitNanos = applier.step();
        }
        return waitNanos;
    }

    @Test
    void entriesWithoutWaitersAreBatched() {
        applier.applyUpTo(1, false);
        assertThat(wakeCount).hasValue(1);
        assertThat(runUntilIdle()).isBetween(1L, TimeUnit.MILLISECONDS.toNanos(50));
        assertThat(applier.appliedIndex()).isEqualTo(1);

        applier.applyUpTo(2, false);
        applier.applyUpTo(3, false);
        assertThat(wakeCount).hasValue(1);
        assertThat(applier.hasWork()).isFalse();

        runUntilIdle(); // The time is over.
        assertThat(applier.appliedIndex()).isEqualTo(3);
        assertThat(runUntilIdle()).isEqualTo(TimeUnit.SECONDS.toNanos(1));
        applier.applyUpTo(4, false);
        assertThat(wakeCount).hasValue(2);
        assertThat(applier.hasWork()).isTrue();
    }

    @Test
    void awaitedEntriesAreAppliedImmediately() {
        applier.applyUpTo(1, false);
        runUntilIdle();
        applier.applyUpTo(2, true);
        assertThat(wakeCount).hasValue(2);
        assertThat(applier.hasWork()).isTrue();

        runUntilIdle();
        applier.applyUpTo(3, false);
        runUntilIdle();
        CompletableFuture<Long> read = new CompletableFuture<>();
        applier.registerWaiter(5, read);
        assertThat(applier.hasWork()).isFalse();
        applier.applyUpTo(5, false);
        assertThat(applier.hasWork()).isTrue();
        runUntilIdle();
        assertThat(read).isCompletedWithValue(5L);
    }

    @Test
    void batchThatHitsAFullDiskIsRetriedBeforeAnythingElse() {
        machine.setDiskFull(true);
        applier.applyUpTo(2, true);
        assertThat(runUntilIdle()).isEqualTo(TimeUnit.SECONDS.toNanos(1));
        assertThat(applier.appliedIndex()).isZero();

        applier.applyUpTo(5, true);
        assertThat(applier.hasWork()).isFalse();
        runUntilIdle();
        assertThat(machine.rejectedBatches()).containsExactly("1 to 2", "1 to 2");

        machine.setDiskFull(false);
        runUntilIdle();
        assertThat(applier.appliedIndex()).isEqualTo(5);
        assertThat(machine.commands()).hasSize(5);
    }

    @Test
    void fullDiskDoesNotBlockAStop() {
        machine.setDiskFull(true);
        applier.applyUpTo(2, true);
        runUntilIdle();

        applier.drainAndStop();
        assertThat(applier.step()).isEqualTo(SteppedWorker.WORKER_STOPPED);
    }
}
