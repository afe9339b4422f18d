package io.argosy.broker.leader.backup;

import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.command.RecordBackupProgress;
import java.time.Duration;
import java.util.UUID;

/**
 * Replicates the progress of the backup after each change, so that retention and the next leader can rely on it. It
 * also does so once a minute without a change. That entry passes through the store like any other, so it detects a
 * failed store while the broker group is idle, and shows a standby that the primary is alive.
 */
final class ProgressReporter {

    static final Duration HEARTBEAT = Duration.ofMinutes(1);

    private final SessionContext context;
    private final UUID timeline;
    private final TaskSlot slot;
    private long changes;
    private long reportedChanges;
    private long reportedNanos;

    ProgressReporter(SessionContext context, UUID timeline) {
        this.context = context;
        this.timeline = timeline;
        this.slot = new TaskSlot(context);
        this.reportedNanos = context.nanos();
    }

    void changed() {
        changes++;
    }

    /** @param takenOver whether to fence the broker group */
    void advance(BackupProgress progress, boolean takenOver) {
        if (slot.isReady() && (changes > reportedChanges || context.hasPassed(reportedNanos, HEARTBEAT))) {
            long reporting = changes;
            slot.await(
                    "replicate the progress",
                    context.propose(new RecordBackupProgress(context.millis(), timeline, takenOver, progress)),
                    state -> {
                        reportedChanges = reporting;
                        reportedNanos = context.nanos();
                    });
        }
    }
}
