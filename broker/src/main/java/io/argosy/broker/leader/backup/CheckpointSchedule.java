package io.argosy.broker.leader.backup;

import io.argosy.archive.Checkpoint;
import io.argosy.archive.JournalHead;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.raft.RaftStatus;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when a checkpoint is due. Regular checkpoints follow {@code backup.checkpointInterval}. With offloading, the replay of the
 * log since the last checkpoint dominates a restore, so the growth of the log causes intermediate checkpoints too (docs/adr/0150).
 */
final class CheckpointSchedule {

    enum Kind {
        /** Checks that the store has all history files under the newest key, and is followed by the expiry. */
        REGULAR,

        /** Omits both, because each lists all history files. */
        INTERMEDIATE
    }

    /** A replica replays this much in about ten seconds. */
    static final long LOG_BYTES_DEFAULT = 1L << 30;

    /** The log must grow by this multiple of the last checkpoint's upload, so that a large state cannot dominate the backup. */
    private static final int LOG_BYTES_PER_CHECKPOINT_BYTE = 10;

    /** Each change of the catalog lists all checkpoints, so a large backup spreads about this many over its window. */
    private static final int CHECKPOINTS_PER_WINDOW = 10_000;

    /** The delay between attempts to take a checkpoint while the backup has no usable one. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final SessionContext context;

    private Optional<Long> lastStartNanos = Optional.empty();

    /** When this session began its newest regular checkpoint whose upload has completed. */
    private Optional<Long> lastRegularStartNanos = Optional.empty();

    /** The value of {@link SessionContext.AppliedEnd#bytes} at the last checkpoint. An estimate for that of a predecessor. */
    private long appliedBytesAtLastStart;

    CheckpointSchedule(SessionContext context, JournalHead head) {
        this.context = context;
        long index =
                head.checkpoints().isEmpty() ? 0 : head.checkpoints().getLast().index();
        // The entries after the checkpoint may be trimmed, so the remaining ones only supply the average size.
        RaftStatus log = context.dependencies.raft().status();
        double entryBytes = (double) log.logBytes() / Math.max(1, log.lastIndex() - log.firstIndex() + 1);
        this.appliedBytesAtLastStart =
                context.appliedEnd().bytes() - (long) (entryBytes * Math.max(0, log.appliedIndex() - index));
    }

    /** Returns empty if no checkpoint is due. */
    Optional<Kind> dueKind(BackupProgress progress, JournalHead head) {
        if (context.appliedEnd().index() <= progress.checkpointIndex()) {
            return Optional.empty();
        }
        if (lacksUsableCheckpoint(progress)) {
            return hasElapsed(lastStartNanos, RETRY_DELAY) ? Optional.of(Kind.REGULAR) : Optional.empty();
        }
        Duration interval = context.environment.config().checkpointInterval();
        if (context.nowMillis() - progress.checkpointMillis() >= interval.toMillis()
                && hasElapsed(lastStartNanos, interval)) {
            return Optional.of(Kind.REGULAR);
        }
        if (hasLogGrownEnough(head)) {
            return Optional.of(hasElapsed(lastRegularStartNanos, interval) ? Kind.REGULAR : Kind.INTERMEDIATE);
        }
        return Optional.empty();
    }

    private boolean lacksUsableCheckpoint(BackupProgress progress) {
        for (BackupState.Gap gap : context.state().gaps()) {
            if (gap.isOpen() && gap.lastIndex() >= progress.checkpointIndex()) {
                return true;
            }
        }
        return progress.checkpointIndex() == 0;
    }

    private boolean hasElapsed(Optional<Long> sinceNanos, Duration time) {
        return sinceNanos.isEmpty() || context.hasElapsed(sinceNanos.get(), time);
    }

    private boolean hasLogGrownEnough(JournalHead head) {
        long grownBytes = context.appliedEnd().bytes() - appliedBytesAtLastStart;
        if (grownBytes < context.environment.checkpointLogBytes()
                || !context.dependencies
                        .state()
                        .history()
                        .manifest()
                        .offloading()
                        .enabled()) {
            return false;
        }
        Checkpoint newest = head.checkpoints().getLast();
        return grownBytes >= LOG_BYTES_PER_CHECKPOINT_BYTE * newest.incrementalBytes()
                && grownBytes >= head.sizeBytes() / CHECKPOINTS_PER_WINDOW;
    }

    void onStarted() {
        lastStartNanos = Optional.of(context.nowNanos());
        appliedBytesAtLastStart = context.appliedEnd().bytes();
    }

    void onUploaded(Kind kind) {
        if (kind == Kind.REGULAR) {
            lastRegularStartNanos = lastStartNanos;
        }
    }

    /** Lets the replacement of an abandoned checkpoint start without the interval's delay. */
    void onAbandoned() {
        lastStartNanos = Optional.empty();
    }
}
