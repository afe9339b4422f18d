package io.argosy.broker.leader.backup;

import io.argosy.archive.CheckpointUpload;
import io.argosy.archive.JournalWriter;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.BackupProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes checkpoints of the state and uploads them piece by piece. The session commits an uploaded checkpoint once the
 * journal has all entries up to its index.
 */
final class CheckpointUploader {

    private static final Logger log = LoggerFactory.getLogger(CheckpointUploader.class);

    /** The shortest time between two checkpoints, which applies while the backup has no usable one. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** A checkpoint that is not in the journal yet. */
    private record Pending(long index, Path directory, CheckpointUpload upload) {}

    private final SessionContext context;
    private final JournalWriter writer;
    private final TaskSlot slot;

    private Optional<Pending> pending = Optional.empty();
    private boolean uploaded;
    private Optional<Long> takenNanos = Optional.empty();

    CheckpointUploader(SessionContext context, JournalWriter writer) {
        this.context = context;
        this.writer = writer;
        this.slot = new TaskSlot(context);
    }

    /** @param mayStart whether a new checkpoint may be taken now */
    void advance(BackupProgress progress, boolean mayStart) {
        if (!slot.isReady()) {
            return;
        }
        if (pending.isEmpty()) {
            if (mayStart && isDue(progress)) {
                takenNanos = Optional.of(context.nanos());
                // After a failed verification, an unchanged file may be the damaged one, so upload all files again.
                boolean reusePieces = progress.damage().isEmpty();
                slot.run("take a checkpoint", () -> take(reusePieces), taken -> pending = Optional.of(taken));
            }
        } else if (!uploaded && context.mayUpload()) {
            Pending checkpoint = pending.get();
            long bytesBefore = checkpoint.upload.uploadedBytes();
            slot.run("upload a checkpoint", () -> uploadNext(checkpoint), more -> {
                uploaded = !more;
                context.chargeUpload(checkpoint.upload.uploadedBytes() - bytesBefore);
            });
        }
    }

    private boolean isDue(BackupProgress progress) {
        List<BackupState.Gap> gaps = context.state().gaps();
        boolean missing = progress.checkpointIndex() == 0
                || gaps.stream().anyMatch(gap -> gap.isOpen() && gap.lastIndex() >= progress.checkpointIndex());
        Duration interval = context.environment.config().checkpointInterval();
        return context.applied().index() > progress.checkpointIndex()
                && (missing || context.millis() - progress.checkpointMillis() >= interval.toMillis())
                && takenNanos
                        .map(nanos -> context.hasPassed(nanos, missing ? PAUSE : interval))
                        .orElse(true);
    }

    /** Runs on the I/O executor. */
    private Pending take(boolean reusePieces) throws IOException {
        Path parent = Files.createDirectories(context.environment.checkpointDirectory());
        Path directory = parent.resolve(context.environment.ids().get().toString());
        boolean keep = false;
        try {
            // Read the trim index first: the snapshot's own can only be higher, so no needed entry is left out.
            long neededFromIndex = context.trimIndex() + 1;
            long index = context.environment.snapshots().snapshot(directory);
            CheckpointUpload upload =
                    writer.beginCheckpoint(index, neededFromIndex, directory, context.term, reusePieces);
            keep = !context.isClosed();
            return new Pending(index, directory, upload);
        } finally {
            if (!keep) {
                delete(directory);
            }
        }
    }

    /** Runs on the I/O executor. */
    private static boolean uploadNext(Pending checkpoint) throws IOException {
        boolean more = checkpoint.upload.uploadNext();
        if (!more) {
            delete(checkpoint.directory);
        }
        return more;
    }

    /** Returns the uploaded checkpoint, if the journal has reached its index. */
    Optional<CheckpointUpload> committable(long archivedIndex) {
        return pending.filter(checkpoint -> uploaded && checkpoint.index <= archivedIndex)
                .map(Pending::upload);
    }

    /** Forgets the uploaded checkpoint, which the journal has accepted or rejected. */
    void finished() {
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
        pending.ifPresent(checkpoint -> context.environment.io().execute(() -> delete(checkpoint.directory)));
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
