package io.argosy.broker.leader.backup;

import io.argosy.archive.Archive;
import io.argosy.broker.leader.history.HistoryCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The store, files, threads and randomness that the backup uses. A server and the simulator provide different ones.
 *
 * @param settings the settings in effect; see {@link Archiver#replaceUnusedConfig}
 * @param origin opens {@link BackupConfig#originUrl}, if there is one
 * @param checkpointDirectory a local directory for checkpoints during their upload; the backup may delete its contents
 * @param ioExecutor runs tasks that block on the store or the disk; it needs {@link #IO_THREADS} threads for full speed
 * @param yieldCpu blocks an I/O thread for a moment, to leave the CPU to the threads that serve clients
 * @param recoveryEpoch the number of forced recoveries of the broker group
 * @param ids supplies random IDs
 * @param checkpointLogBytes with offloading, the least growth of the log that causes a checkpoint
 */
public record BackupEnvironment(
        AtomicReference<BackupConfig> settings,
        ArchiveOpener archive,
        Optional<ArchiveOpener> origin,
        Snapshotter snapshots,
        Path checkpointDirectory,
        Executor ioExecutor,
        Runnable yieldCpu,
        LongSupplier recoveryEpoch,
        Supplier<UUID> ids,
        long checkpointLogBytes) {

    /**
     * The number of I/O threads that the backup needs: one for each parallel upload, plus five. Those five read the
     * Raft log, upload history files, write the backup's journal, handle checkpoints and expiry, and verify the backup.
     * Offloading adds its uploads and downloads.
     */
    public static final int IO_THREADS =
            ChunkPipeline.UPLOADS_MAX + 5 + OffloadUploader.UPLOADS_MAX + HistoryCache.DOWNLOADS_MAX;

    public BackupEnvironment(
            BackupConfig config,
            ArchiveOpener archive,
            Optional<ArchiveOpener> origin,
            Snapshotter snapshots,
            Path checkpointDirectory,
            Executor ioExecutor,
            Runnable yieldCpu,
            LongSupplier recoveryEpoch,
            Supplier<UUID> ids) {
        this(
                new AtomicReference<>(config),
                archive,
                origin,
                snapshots,
                checkpointDirectory,
                ioExecutor,
                yieldCpu,
                recoveryEpoch,
                ids,
                CheckpointSchedule.LOG_BYTES_DEFAULT);
    }

    public BackupConfig config() {
        return Objects.requireNonNull(settings.get());
    }

    /** Opens this broker group's backup in the object store. May block. */
    @FunctionalInterface
    public interface ArchiveOpener {
        /** @throws IOException if the store is not configured or the key file is unusable; the message says which */
        Archive open() throws IOException;
    }

    /** Writes a snapshot of the replicated state. Blocks on the disk. */
    @FunctionalInterface
    public interface Snapshotter {
        /**
         * Writes a snapshot of the replicated state.
         *
         * @param directory the directory to create for the snapshot; it must not exist yet
         * @return the index of the last log entry that the snapshot includes
         */
        long snapshot(Path directory) throws IOException;
    }
}
