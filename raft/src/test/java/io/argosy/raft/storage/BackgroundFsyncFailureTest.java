package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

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
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The force of the log's keeper fails, in a group that flushes asynchronously: it notes that entries may be lost. */
class BackgroundFsyncFailureTest {

    private static final HardState VOTED_STATE = new HardState(5, Optional.of(new ReplicaId(2)));

    @TempDir
    Path directory;

    /** Once armed, the keeper's next force of the tail mark fails. */
    private abstract static class FailingFsyncDisk extends ForwardingDisk {
        private final Thread writerThread = Thread.currentThread();
        private volatile boolean failureArmed;
        private volatile Thread maintenanceThread = writerThread;

        FailingFsyncDisk() {
            super(new FileSystemDisk());
        }

        abstract void beforeFsyncFailure() throws InterruptedException;

        abstract void onHardStateFsync(boolean inBackground) throws InterruptedException;

        @Override
        public DiskFile open(Path file, boolean create) throws IOException {
            String name = String.valueOf(file.getFileName());
            return new ForwardingFile(super.open(file, create)) {
                @Override
                public void force() throws IOException {
                    boolean inBackground = Thread.currentThread() != writerThread;
                    try {
                        if (failureArmed && inBackground && name.equals(DurableLogEndMark.FILE_NAME)) {
                            maintenanceThread = Thread.currentThread();
                            beforeFsyncFailure();
                            throw new IOException("made to fail");
                        }
                        super.force();
                        if (failureArmed && name.equals(HardStateFile.FILE_NAME)) {
                            onHardStateFsync(inBackground);
                        }
                    } catch (InterruptedException e) {
                        throw new IOException(e);
                    }
                }
            };
        }
    }

    private DiskReplicaStore populatedStore(FailingFsyncDisk disk) throws IOException {
        DiskReplicaStore store =
                DiskReplicaStore.open(disk, directory, RaftConfig.StorageConfig.DEFAULT, UUID::randomUUID);
        store.saveHardState(new HardState(4, Optional.empty()));
        store.allowUnsyncedAcks(true);
        disk.failureArmed = true;
        appendAndSync(store, List.of(LogEntry.of(1, 4, EntryType.COMMAND, ByteBuffer.allocate(200))));
        return store;
    }

    private HardState hardStateAfterRestart() throws IOException {
        try (DiskReplicaStore reopened = DiskReplicaStore.open(
                new FileSystemDisk(), directory, RaftConfig.StorageConfig.DEFAULT, UUID::randomUUID)) {
            return reopened.hardState();
        }
    }

    /** Fails in the middle of the writer's next save of the hard state. */
    private static final class DiskFailingDuringSave extends FailingFsyncDisk {
        private final CountDownLatch saveStarted = new CountDownLatch(1);
        private final CountDownLatch backgroundSlotWrites = new CountDownLatch(2);
        private int slotWriteCount;

        @Override
        void beforeFsyncFailure() throws InterruptedException {
            saveStarted.await();
        }

        @Override
        void onHardStateFsync(boolean inBackground) {
            if (inBackground) {
                backgroundSlotWrites.countDown();
            } else if (++slotWriteCount == 2) {
                saveStarted.countDown();
                await().until(() -> super.maintenanceThread.getState() == Thread.State.BLOCKED
                        || backgroundSlotWrites.getCount() == 0);
            }
        }
    }

    @Test
    void persistingAnFsyncFailureDoesNotOverwriteAConcurrentVote() throws IOException {
        DiskFailingDuringSave disk = new DiskFailingDuringSave();
        try (DiskReplicaStore store = populatedStore(disk)) {
            store.saveHardState(VOTED_STATE);

            await().until(() -> ((FailingFsyncDisk) disk).maintenanceThread.getState() == Thread.State.TERMINATED);
            assertThatThrownBy(() -> store.saveHardState(new HardState(6, Optional.empty())))
                    .isInstanceOf(IOException.class);
        }
        assertThat(hardStateAfterRestart().term()).isEqualTo(5);
        assertThat(hardStateAfterRestart().votedFor()).isEqualTo(VOTED_STATE.votedFor());
        assertThat(hardStateAfterRestart().highestLogEnd()).isNotEqualTo(LogEnd.NONE);
    }

    /** Holds the note back before it counts as written. */
    private static final class DelayedFailureRecord extends FailingFsyncDisk {
        private final CountDownLatch recordingStarted = new CountDownLatch(1);
        private final CountDownLatch mayContinue = new CountDownLatch(1);

        @Override
        void beforeFsyncFailure() {}

        @Override
        void onHardStateFsync(boolean inBackground) throws InterruptedException {
            if (inBackground) {
                recordingStarted.countDown();
                mayContinue.await();
            }
        }
    }

    /** The listener may end the process, so the note must be on disk before it is called. */
    @Test
    void failureIsRecordedBeforeItIsReported() throws Exception {
        DelayedFailureRecord disk = new DelayedFailureRecord();
        try (DiskReplicaStore store = populatedStore(disk)) {
            disk.recordingStarted.await();

            store.log().sync();

            disk.mayContinue.countDown();
            await().until(() -> ((FailingFsyncDisk) disk).maintenanceThread.getState() == Thread.State.TERMINATED);
            assertThatThrownBy(() -> store.log().sync()).isInstanceOf(IOException.class);
        }
    }
}
