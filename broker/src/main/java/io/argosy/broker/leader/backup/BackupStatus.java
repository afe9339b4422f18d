package io.argosy.broker.leader.backup;

import io.argosy.archive.HandOverMark;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.proto.v1.BackupGap;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.BackupInfo.State;
import java.time.Duration;
import java.util.Optional;

/**
 * The part of the backup's status that only the leader knows.
 *
 * @param progress how far the backup has come in the object store, which may be ahead of the replicated progress
 * @param pendingSinceMillis the commit time of the oldest entry that is not backed up yet; 0 if there is none
 * @param problem why a task of the backup has failed
 * @param stalled whether the problem stops log entries from being backed up; false if only a checkpoint, an expiry or a
 *     verification has failed
 * @param handedOver whether a hand-over to a standby cluster is complete
 * @param handOverMark the mark of the complete hand-over, if the feature level has marks
 */
record BackupStatus(
        BackupProgress progress,
        long pendingSinceMillis,
        long pendingBytes,
        Optional<String> problem,
        boolean stalled,
        boolean diverged,
        boolean handedOver,
        Optional<HandOverMark> handOverMark) {

    /** How long a gap (entries trimmed before upload) stays a health issue once the backup is restorable again. */
    private static final Duration GAP_REPORTING_PERIOD = Duration.ofDays(1);

    /**
     * Builds the backup status that the admin API returns.
     *
     * @param leader the leader's own knowledge of the backup; empty on a follower
     */
    static BackupInfo describe(BackupState state, Optional<BackupStatus> leader, BackupConfig config, long nowMillis) {
        BackupStatus own = leader.orElseGet(() ->
                new BackupStatus(state.progress(), 0, 0, Optional.empty(), false, false, false, Optional.empty()));
        BackupProgress progress = own.progress;
        // A checkpoint (a state snapshot in the backup) is dated by its last log entry. An idle broker group writes
        // only periodic heartbeat entries, so a fresh checkpoint can look one heartbeat interval old.
        long overdueMillis = config.checkpointInterval()
                .multipliedBy(3)
                .plus(ProgressReporter.HEARTBEAT_INTERVAL)
                .toMillis();
        BackupInfo.Builder info = BackupInfo.newBuilder()
                .setState(own.state(state))
                .setUrl(config.url().orElse(""))
                .setEncrypted(config.keyFile().isPresent())
                .setWindowMillis(state.restoreWindow().toMillis())
                .setTimeline(state.timeline()
                        .map(timeline -> timeline.id().toString())
                        .orElse(""))
                .setArchivedIndex(progress.archivedIndex())
                .setArchivedMillis(progress.archivedMillis())
                .setLagMillis(own.pendingSinceMillis == 0 ? 0 : Math.max(0, nowMillis - own.pendingSinceMillis))
                .setLagBytes(own.pendingBytes)
                .setRestorableFromMillis(progress.restorableFromMillis())
                .setCheckpointMillis(progress.checkpointMillis())
                .setCheckpointOverdue(state.mode().isArchiving()
                        && nowMillis - Math.max(progress.checkpointMillis(), state.sinceMillis()) > overdueMillis)
                .setSizeBytes(progress.sizeBytes())
                .setProblem(own.problem.orElse(""))
                .setVerifiedMillis(progress.verifiedMillis())
                .setDamage(progress.detectedCorruption())
                .setHandOverMark(own.handOverMark.map(HandOverMark::toString).orElse(""))
                .setGraceUntilMillis(state.isInGracePeriod(nowMillis) ? state.expirySuspendedUntilMillis() : 0)
                .setNowMillis(nowMillis);
        for (BackupState.Gap gap : state.gaps()) {
            info.addGaps(BackupGap.newBuilder()
                    .setFirstIndex(gap.firstIndex())
                    .setLastIndex(gap.lastIndex())
                    .setFromMillis(gap.fromMillis())
                    .setUntilMillis(gap.untilMillis())
                    .setDeletedMillis(gap.lastDeletionMillis())
                    .setRecent(gap.isOpen() || nowMillis - gap.untilMillis() < GAP_REPORTING_PERIOD.toMillis()));
        }
        return info.build();
    }

    private State state(BackupState state) {
        return switch (state.mode()) {
            case OFF -> State.OFF;
            case TAKEN_OVER -> State.TAKEN_OVER;
            case HANDING_OVER -> handedOver ? State.HANDED_OVER : State.HANDING_OVER;
            case ON -> {
                boolean restorable =
                        progress.checkpointIndex() > 0 && state.gaps().stream().noneMatch(BackupState.Gap::isOpen);
                if (stalled || (problem.isPresent() && !restorable)) {
                    yield diverged ? State.DIVERGED : State.FAILING;
                }
                yield restorable ? State.ARCHIVING : State.STARTING;
            }
        };
    }
}
