package io.argosy.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.LogEnd;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A store whose log is written without syncing it knows at its next start whether anything may be gone (D3). */
class UnsyncedStoreTest {

    private static final Path DIRECTORY = Path.of("/data");
    private static final HardState STATE = new HardState(4, Optional.of(new ReplicaId(2)));

    private final SplittableRandom random = new SplittableRandom(7);
    private FaultyDisk disk = new FaultyDisk(random);

    private DiskReplicaStore open() throws IOException {
        return TestStores.open(disk, DIRECTORY, RaftConfig.StorageConfig.DEFAULT, random);
    }

    private DiskReplicaStore populatedStore() throws IOException {
        DiskReplicaStore store = open();
        store.saveHardState(STATE);
        store.allowUnsyncedAcks(true);
        store.log().append(List.of(LogEntry.of(1, 4, EntryType.COMMAND, ByteBuffer.allocate(2_000))));
        return store;
    }

    @Test
    void powerLossMarksTheLogEndAsUnknown() throws IOException {
        populatedStore();
        disk = disk.crash();

        try (DiskReplicaStore store = open()) {
            assertThat(store.hardState()).isEqualTo(STATE.withUnknownLogEnd());
        }
        // Said once, remembered until the log has gone on.
        disk = disk.afterProcessCrash();
        try (DiskReplicaStore store = open()) {
            assertThat(store.hardState()).isEqualTo(STATE.withUnknownLogEnd());
            store.saveHardState(new HardState(5, Optional.empty()));
        }
        disk = disk.crash();
        try (DiskReplicaStore store = open()) {
            assertThat(store.hardState().highestLogEnd()).isEqualTo(LogEnd.NONE);
        }
    }

    private void assertThatNothingIsLost() throws IOException {
        try (DiskReplicaStore store = open()) {
            assertThat(store.hardState()).isEqualTo(STATE);
            assertThat(store.log().lastIndex()).isEqualTo(1);
        }
    }

    @Test
    void processCrashLosesNoEntries() throws IOException {
        populatedStore();
        disk = disk.afterProcessCrash();

        assertThatNothingIsLost();
    }

    /** The page cache may let go of what a failed force was to write. */
    @Test
    void failedFsyncMarksTheLogEndAsUnknownWithoutReboot() throws IOException {
        DiskReplicaStore store = populatedStore();
        disk.failNthOperation(1);
        assertThatThrownBy(() -> store.log().sync()).isInstanceOf(IOException.class);
        disk = disk.afterProcessCrash();

        try (DiskReplicaStore reopened = open()) {
            assertThat(reopened.hardState()).isEqualTo(STATE.withUnknownLogEnd());
        }
    }

    @Test
    void cleanShutdownSyncsPendingWrites() throws IOException {
        populatedStore().close();
        disk = disk.crash();

        assertThatNothingIsLost();
    }

    @Test
    void disablingAsyncFlushSyncsPendingWrites() throws IOException {
        populatedStore().allowUnsyncedAcks(false);
        disk = disk.crash();

        assertThatNothingIsLost();
    }
}
