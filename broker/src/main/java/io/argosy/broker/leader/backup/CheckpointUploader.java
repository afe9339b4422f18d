package io.argosy.broker.leader.backup;

import io.argosy.archive.CheckpointUpload;
import io.argosy.archive.DamagedObjectException;
import io.argosy.archive.HistoryObjects;
import io.argosy.archive.JournalWriter;
import io.argosy.broker.leader.backup.CheckpointSchedule.Kind;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.MissingObjects;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes checkpoints (snapshots of the replicated state) and uploads them to the backup piece by piece.
 * {@link ArchiveSession} commits an uploaded checkpoint once all log entries up to its index are backed up.
 */
final class CheckpointUploader {

    private static final Logger log = LoggerFactory.getLogger(CheckpointUploader.class);

    /**
     * A checkpoint that has been taken, but is not yet committed to the backup.
     *
     * @param filesToUpload the history files that it lists and that the store still lacks
     */
    private record PendingCheckpoint(
            Kind kind, long index, Path directory, CheckpointUpload upload, Deque<HistoryFileName> filesToUpload) {}

    private final SessionContext context;
    private final JournalWriter writer;
    private final HistoryUploader history;
    private final TaskSlot slot;
    private final CheckpointSchedule schedule;

    private Optional<PendingCheckpoint> pending = Optional.empty();
    private boolean uploaded;

    CheckpointUploader(SessionContext context, JournalWriter writer) {
        this.context = context;
        this.writer = writer;
        this.history = new HistoryUploader(context.dependencies.state(), writer);
        this.slot = new TaskSlot(context);
        this.schedule = new CheckpointSchedule(context, writer.head());
    }

    /**
     * Takes a checkpoint if one is due, or uploads the next piece of the current checkpoint.
     *
     * @param mayStart whether a new checkpoint may be taken now
     */
    void startDueTasks(BackupProgress progress, boolean mayStart) {
        if (!slot.isReady()) {
            return;
        }
        if (pending.isEmpty()) {
            Optional<Kind> due = mayStart ? schedule.dueKind(progress, writer.head()) : Optional.empty();
            if (due.isPresent()) {
                schedule.onStarted();
                slot.run(
                        "take a checkpoint",
                        () -> takeCheckpoint(due.get(), progress.detectedCorruption()),
                        taken -> pending = Optional.of(taken));
            }
        } else if (!pending.get().filesToUpload.isEmpty()) {
            uploadNextHistoryFile(pending.get().filesToUpload);
        } else if (!uploaded && context.mayUpload()) {
            PendingCheckpoint checkpoint = pending.get();
            long bytesBefore = checkpoint.upload.uploadedBytes();
            slot.run("upload a checkpoint", () -> uploadNext(checkpoint), more -> {
                if (!more) {
                    uploaded = true;
                    schedule.onUploaded(checkpoint.kind);
                }
                context.chargeUploadRateLimit(checkpoint.upload.uploadedBytes() - bytesBefore);
            });
        }
    }

    private void uploadNextHistoryFile(Deque<HistoryFileName> files) {
        HistoryFileName file = files.getFirst();
        Optional<HistoryFile> committed = history.committedFile(file.id());
        if (committed.isEmpty()) {
            // The file was dropped. The next checkpoint skips the files that are uploaded by now.
            abandon();
            onFinished();
            schedule.onAbandoned();
        } else if (context.mayUpload()) {
            slot.run("upload a history file", () -> upload(committed.get()), bytes -> {
                files.removeFirst();
                context.chargeUploadRateLimit(bytes);
            });
        }
    }

    /** Returns the uploaded bytes. Runs on the I/O executor. */
    private long upload(HistoryFile file) throws IOException {
        if (!file.isOffloaded()) {
            return history.upload(file.name());
        }
        try {
            history.copyOffloaded(file.name(), new OffloadedObjects(context.dependencies));
            return file.name().sizeBytes();
        } catch (DamagedObjectException e) {
            if (history.hasIntactCopy(file.name())) {
                long bytes = history.upload(file.name());
                missingObjects().remove(file.name());
                log.warn("uploaded a damaged backup object again, from the cache: {}", e.getMessage());
                return bytes;
            }
            // No retry can bring the file back, and the other messages need the checkpoint. The status reports the
            // file.
            log.debug("a checkpoint lists a missing offloaded file cause={}", e.getMessage());
            return 0;
        }
    }

    private MissingObjects missingObjects() {
        return context.dependencies.state().localHistory().missingObjects();
    }

    /** Writes a snapshot of the state to a local directory, and prepares its upload. Runs on the I/O executor. */
    private PendingCheckpoint takeCheckpoint(Kind kind, String knownDamage) throws IOException {
        Path parent = Files.createDirectories(context.environment.checkpointDirectory());
        Path directory = parent.resolve(context.environment.ids().get().toString());
        boolean keep = false;
        try {
            // To restore this snapshot, all log entries that retention has not deleted yet are needed too. Read the
            // first such index before taking the snapshot. The index only grows, so an early read cannot omit an entry.
            long neededFromIndex = context.trimIndex() + 1;
            // A file that becomes live after this listing is added by a needed entry, and is uploaded with its commit.
            List<HistoryFileName> files =
                    context.dependencies.state().history().manifest().filesIn(HistoryFile.State.LIVE).stream()
                            .map(HistoryFile::name)
                            .toList();
            long index = context.environment.snapshots().snapshot(directory);
            HistoryObjects.writeList(
                    directory, files.stream().map(HistoryFileName::toString).toList());
            // Each file that has become live since the last regular checkpoint was uploaded before its commit was
            // backed up.
            Deque<HistoryFileName> filesToUpload =
                    kind == Kind.REGULAR ? filesToUpload(files, knownDamage) : new ArrayDeque<>();
            // Pieces that are already in the object store are normally skipped. If the backup is known to be damaged,
            // upload
            // all pieces again, because any of them may be affected.
            boolean reusePieces = knownDamage.isEmpty();
            CheckpointUpload upload =
                    writer.beginCheckpoint(index, neededFromIndex, directory, context.term, reusePieces);
            keep = !context.isClosed();
            return new PendingCheckpoint(kind, index, directory, upload, filesToUpload);
        } finally {
            if (!keep) {
                delete(directory);
            }
        }
    }

    /** Returns the files that the store lacks under the newest key, or that are damaged. Runs on the I/O executor. */
    private Deque<HistoryFileName> filesToUpload(List<HistoryFileName> files, String knownDamage) throws IOException {
        Set<String> stored = files.isEmpty() ? Set.of() : writer.history().storedNames();
        Deque<HistoryFileName> filesToUpload = new ArrayDeque<>(files);
        // Reading a missing file again shows whether an operator has restored its object.
        filesToUpload.removeIf(file -> stored.contains(file.toString())
                && !knownDamage.contains(file.toString())
                && missingObjects().causeOf(file).isEmpty());
        return filesToUpload;
    }

    /** Uploads the next piece of a checkpoint, and returns whether more remain. Runs on the I/O executor. */
    private static boolean uploadNext(PendingCheckpoint checkpoint) throws IOException {
        boolean more = checkpoint.upload.uploadNext();
        if (!more) {
            delete(checkpoint.directory);
        }
        return more;
    }

    /** Returns the fully uploaded checkpoint, once all log entries up to its index are backed up. */
    Optional<CheckpointUpload> committableUpload(long archivedIndex) {
        return pending.filter(checkpoint -> uploaded && checkpoint.index <= archivedIndex)
                .map(PendingCheckpoint::upload);
    }

    /** Returns whether the checkpoint in progress is a regular one. */
    boolean isRegular() {
        return pending.orElseThrow().kind == Kind.REGULAR;
    }

    /** Forgets the uploaded checkpoint, after the attempt to commit it to the backup has succeeded or failed. */
    void onFinished() {
        pending = Optional.empty();
        uploaded = false;
    }

    boolean isIdle() {
        return pending.isEmpty() && !slot.isRunning();
    }

    Optional<String> problem() {
        return slot.problem();
    }

    /** Deletes the local files of a checkpoint that will not be uploaded any further. */
    void abandon() {
        pending.ifPresent(checkpoint -> context.environment.ioExecutor().execute(() -> delete(checkpoint.directory)));
    }

    /** Deletes a file, or a directory with its contents. A failure is only logged, because it costs only disk space. */
    static void delete(Path path) {
        try {
            if (Files.isDirectory(path)) {
                try (Stream<Path> children = Files.list(path)) {
                    children.toList().forEach(CheckpointUploader::delete);
                }
            }
            Files.deleteIfExists(path);
        } catch (NoSuchFileException e) {
            log.debug("another task has deleted the local backup checkpoint path={}", path);
        } catch (IOException e) {
            log.warn("cannot delete a local backup checkpoint path={} cause={}", path, e.toString());
        }
    }
}
