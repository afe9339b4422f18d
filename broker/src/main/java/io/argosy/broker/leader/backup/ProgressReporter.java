package io.argosy.broker.leader.backup;

import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.command.RecordBackupProgress;
import java.time.Duration;
import java.util.UUID;

/**
 * Writes the backup's progress to the Raft log after each change, so that retention and the next leader can rely on it.
 *
 * <p>Without a change, it still writes a heartbeat entry once a minute, which is backed up like any other entry. An
 * idle broker group thus notices when the object store fails, and a standby cluster sees that the primary is alive.
 */
final class ProgressReporter {

    static final Duration HEARTBEAT_INTERVAL = Duration.ofMinutes(1);

    private final SessionContext context;
    private final UUID timeline;
    private final TaskSlot slot;
    private long changeCount;
    private long reportedChangeCount;
    private long lastReportNanos;

    ProgressReporter(SessionContext context, UUID timeline) {
        this.context = context;
        this.timeline = timeline;
        this.slot = new TaskSlot(context);
        this.lastReportNanos = context.nowNanos();
    }

    void markChanged() {
        changeCount++;
    }

    /**
     * Proposes a progress report if the progress has changed or a heartbeat is due.
     *
     * @param takenOver whether another cluster has taken over the backup, so that this broker group must reject clients
     */
    void reportIfDue(BackupProgress progress, boolean takenOver) {
        if (slot.isReady()
                && (changeCount > reportedChangeCount || context.hasElapsed(lastReportNanos, HEARTBEAT_INTERVAL))) {
            long reporting = changeCount;
            slot.await(
                    "replicate the progress",
                    context.propose(new RecordBackupProgress(context.nowMillis(), timeline, takenOver, progress)),
                    state -> {
                        reportedChangeCount = reporting;
                        lastReportNanos = context.nowNanos();
                    });
        }
    }
}
