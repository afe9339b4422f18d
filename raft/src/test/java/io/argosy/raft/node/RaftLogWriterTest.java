package io.argosy.raft.node;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.LogEnd;
import io.argosy.raft.core.RaftOutput.PersistRequest;
import io.argosy.raft.node.RaftLogWriter.WriterListener;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.raft.storage.TestStores;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Writes that are reported as persisted survive a power loss directly after the report (D3). */
class RaftLogWriterTest {

    private static final Path DIRECTORY = Path.of("/group");
    private static final RaftConfig CONFIG = config(TestStores.fsyncConfig(16 << 20));

    private static RaftConfig config(RaftConfig.StorageConfig storage) {
        ReplicaId self = new ReplicaId(1);
        InetSocketAddress address = InetSocketAddress.createUnresolved("localhost", 1);
        return TestEnvironments.config(self, Map.of(self, address), DIRECTORY, storage);
    }

    private static DiskReplicaStore open(FaultyDisk disk, SplittableRandom random) throws IOException {
        return TestStores.open(disk, DIRECTORY, CONFIG.storage(), random);
    }

    private static PersistRequest persistRequest(long index) {
        return persistRequest(index, 700);
    }

    private static PersistRequest persistRequest(long index, int payloadBytes) {
        LogEntry entry = LogEntry.of(index, 1, EntryType.COMMAND, ByteBuffer.wrap(new byte[payloadBytes]));
        return new PersistRequest(index, 1, Optional.empty(), OptionalLong.empty(), 0, List.of(entry), List.of());
    }

    private static RaftLogWriter writer(FaultyDisk disk, DiskReplicaStore store) throws IOException {
        return writer(CONFIG, disk, store);
    }

    private static RaftLogWriter writer(RaftConfig config, FaultyDisk disk, DiskReplicaStore store) throws IOException {
        MemoryNetwork network = new MemoryNetwork();
        return new RaftLogWriter(
                config,
                disk,
                store,
                network.transport(CONFIG.self()),
                () -> 1,
                new WriterListener() {
                    @Override
                    public void onPersisted() {
                        // Asked for below.
                    }

                    @Override
                    public void onJoined(Membership membership, CompletableFuture<Void> response) {
                        throw new AssertionError("nothing was adopted");
                    }

                    @Override
                    public void onTrimmed() {
                        // The log tells.
                    }
                },
                () -> {});
    }

    private static RaftLogWriter writerThatDidNotSync(FaultyDisk disk, DiskReplicaStore store) throws IOException {
        RaftLogWriter writer = writer(disk, store);
        writer.setAsyncFlush(true);
        writer.persist(persistRequest(1));
        writer.step();
        return writer;
    }

    @Test
    void writesSurviveAPowerLossOnceAsyncFlushIsDisabled() throws IOException {
        for (int seed = 0; seed < 20; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            FaultyDisk disk = new FaultyDisk(random);
            RaftLogWriter writer = writerThatDidNotSync(disk, open(disk, random));
            assertThat(writer.persistedSequence()).isEqualTo(1);

            writer.setAsyncFlush(false);
            writer.persist(persistRequest(2));
            writer.step();
            assertThat(writer.persistedSequence()).isEqualTo(2);

            try (DiskReplicaStore left = open(disk.crash(), random)) {
                assertThat(left.log().lastIndex()).as("seed %d", seed).isEqualTo(2);
                assertThat(left.log().corruptRanges()).as("seed %d", seed).isEmpty();
                assertThat(left.hardState().highestLogEnd()).as("seed %d", seed).isEqualTo(LogEnd.NONE);
            }
        }
    }

    private static DiskReplicaStore trimmedStore(FaultyDisk disk, RaftConfig.StorageConfig storage) throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        DiskReplicaStore store = TestStores.open(disk, DIRECTORY, storage, random);
        for (int i = 1; i <= 40; i++) {
            appendAndSync(store, persistRequest(i).entries());
        }
        store.log().trim(30);
        return store;
    }

    /** A log at its limit is trimmed and extended constantly, so it needs spare segments most. */
    @Test
    void fullLogKeepsSpareSegmentFiles() throws IOException {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(1));
        RaftConfig.StorageConfig limited = new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 16 << 10, 20 << 10);
        DiskReplicaStore store = trimmedStore(disk, limited);

        RaftLogWriter writer = writer(config(limited), disk, store);

        assertThat(writer.proposalRejectionReason(16 << 10)).isPresent();
        assertThat(disk.list(DIRECTORY)).anyMatch(name -> name.endsWith(".spare"));
        store.close();
    }

    @Test
    void spareSegmentsAreDeletedBeforeAWriteWaitsForSpace() throws IOException {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(1));
        DiskReplicaStore store = trimmedStore(disk, TestStores.fsyncConfig(16 << 10));
        RaftLogWriter writer = writer(disk, store);
        assertThat(disk.list(DIRECTORY)).anyMatch(name -> name.endsWith(".spare"));

        disk.limitFreeSpace(0);
        writer.persist(persistRequest(41));
        writer.step();

        assertThat(writer.persistedSequence()).isEqualTo(41);
        assertThat(disk.list(DIRECTORY)).noneMatch(name -> name.endsWith(".spare"));
        store.close();
    }

    /** R5: a crash must not leave an entry of a term that the hard state does not know. */
    @Test
    @Tag("R5")
    void termIsDurableBeforeItsFirstEntryAtEveryPowerLossPoint() throws IOException {
        for (int seed = 0; seed < 10; seed++) {
            boolean finished = false;
            for (int cut = 1; !finished; cut++) {
                SplittableRandom random = new SplittableRandom(seed * 100L + cut);
                FaultyDisk disk = new FaultyDisk(random);
                RaftLogWriter writer = writer(disk, open(disk, random));
                Optional<HardState> hardState = Optional.of(new HardState(1, Optional.empty()));
                List<LogEntry> entries = persistRequest(1).entries();
                writer.persist(new PersistRequest(1, 1, hardState, OptionalLong.empty(), 0, entries, List.of()));
                disk.losePowerAt(cut);
                try {
                    writer.step();
                    finished = writer.persistedSequence() == 1;
                } catch (DiskFailure e) {
                    // The power is gone.
                }

                try (DiskReplicaStore left = open(disk.crash(), random)) {
                    assertThat(left.hardState().term())
                            .as("seed %d, operation %d", seed, cut)
                            .isGreaterThanOrEqualTo(left.log().lastIndex());
                }
            }
        }
    }

    @Test
    void powerLossAfterAnAsyncWriteIsDetected() throws IOException {
        for (int seed = 0; seed < 20; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            FaultyDisk disk = new FaultyDisk(random);
            writerThatDidNotSync(disk, open(disk, random));

            try (DiskReplicaStore left = open(disk.crash(), random)) {
                assertThat(left.hardState().highestLogEnd().isUnknown())
                        .as("seed %d", seed)
                        .isTrue();
            }
        }
    }

    @Test
    void logTrimMakesEarlierUnsyncedWritesDurable() throws IOException {
        for (int seed = 0; seed < 20; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            FaultyDisk disk = new FaultyDisk(random);
            RaftLogWriter writer = writerThatDidNotSync(disk, open(disk, random));
            writer.persist(persistRequest(2));
            writer.step();

            writer.trim(1);
            writer.step();

            try (DiskReplicaStore left = open(disk.crash(), random)) {
                assertThat(left.log().lastIndex()).as("seed %d", seed).isEqualTo(2);
                assertThat(left.log().corruptRanges()).as("seed %d", seed).isEmpty();
            }
        }
    }

    @Test
    void rolledSegmentCanBeTrimmedAndTheEmptyLogSurvivesAPowerLoss() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        FaultyDisk disk = new FaultyDisk(random);
        DiskReplicaStore store = open(disk, random);
        long emptyBytes = store.log().sizeBytes();
        RaftLogWriter writer = writerThatDidNotSync(disk, store);

        writer.rollSegment();
        writer.rollSegment();
        writer.trim(1);
        while (writer.hasWork() || writer.selectWork()) {
            writer.step();
        }

        assertThat(store.log().sizeBytes()).isEqualTo(emptyBytes);
        try (DiskReplicaStore left = open(disk.crash(), random)) {
            assertThat(left.log().firstIndex()).isEqualTo(2);
            assertThat(left.log().lastIndex()).isEqualTo(1);
            assertThat(left.log().corruptRanges()).isEmpty();
        }
    }

    @Test
    void largeUnsyncedBacklogTriggersAnEarlySync() throws IOException {
        for (int seed = 0; seed < 5; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            FaultyDisk disk = new FaultyDisk(random);
            RaftLogWriter writer = writer(disk, open(disk, random));
            writer.setAsyncFlush(true);

            for (int index = 1; index <= 4; index++) {
                writer.persist(persistRequest(index, 1 << 20));
                writer.step();
            }
            assertThat(writer.persistedSequence()).isEqualTo(4);
            writer.step();

            try (DiskReplicaStore left = open(disk.crash(), random)) {
                assertThat(left.log().lastIndex()).as("seed %d", seed).isEqualTo(4);
            }
        }
    }
}
