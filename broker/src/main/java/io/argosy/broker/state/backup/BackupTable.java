package io.argosy.broker.state.backup;

import io.argosy.broker.state.backup.BackupState.Gap;
import io.argosy.broker.state.backup.BackupState.Mode;
import io.argosy.broker.state.backup.BackupState.TimelineFork;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.command.BackupTimeline;
import io.argosy.broker.state.command.BeginBackupTimeline;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.RecordBackupProgress;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Applies the backup commands to the replicated state; each returns the new {@link BackupState}. Also records a gap in
 * the backup when retention deletes log entries that were not backed up.
 */
public final class BackupTable implements CommandApplier {

    /** The maximum number of backup gaps that the replicated state remembers. All replicas must use the same limit. */
    static final int GAPS_MAX = 64;

    private final FeatureLevel features;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile BackupState visibleState = BackupState.INITIAL;

    /** The working copy, including changes that are not stored or visible yet. Applier thread only. */
    private BackupState state = BackupState.INITIAL;

    public BackupTable(StateStore store, FeatureLevel features) {
        this.features = features;
        reload(store);
    }

    public BackupState current() {
        return visibleState;
    }

    /** Registers an action that runs on the applier thread after each change. */
    public void onChange(Runnable action) {
        listeners.add(action);
    }

    @Override
    public void reload(StateStore store) {
        state = store.get(KeyRange.BACKUP_STATE).map(BackupState::decode).orElse(BackupState.INITIAL);
        publishChanges();
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.CONFIGURE_BACKUP, Command.Kind.BACKUP_PROGRESS, Command.Kind.BACKUP_TIMELINE);
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        Command.Kind kind = Command.kindOf(payload);
        if (kind == Command.Kind.CONFIGURE_BACKUP) {
            state = configure(ConfigureBackup.decode(payload), entry.index(), entryTimeMillis);
        } else if (kind == Command.Kind.BACKUP_TIMELINE) {
            state = beginTimeline(BeginBackupTimeline.decode(payload), entryTimeMillis);
        } else {
            state = recordProgress(RecordBackupProgress.decode(payload), entryTimeMillis);
        }
        return state;
    }

    private BackupState configure(ConfigureBackup command, long index, long nowMillis) {
        Mode mode = state.mode();
        BackupState altered =
                command.restoreWindow().isZero() ? state : state.withRestoreWindow(command.restoreWindow());
        // A backup that is enabled again applies its window to the timelines that it has left in the store.
        if (mode == Mode.OFF
                ? state.sinceMillis() != 0
                : altered.restoreWindow().compareTo(state.restoreWindow()) < 0) {
            altered = withGracePeriod(altered, nowMillis);
        }
        return switch (command.action()) {
            case ENABLE -> mode == Mode.OFF ? stateStartingAfterIndex(index, altered, nowMillis) : altered;
            case DISABLE -> mode == Mode.ON ? disabledState(nowMillis) : state;
            case ALTER -> mode == Mode.OFF ? state : altered;
            case RESET -> mode == Mode.OFF ? state : stateStartingAfterIndex(lastDeletableIndex(), state, nowMillis);
            case HAND_OVER -> mode == Mode.ON ? state.withMode(Mode.HANDING_OVER) : state;
            case CANCEL_HAND_OVER -> mode == Mode.HANDING_OVER ? state.withMode(Mode.ON) : state;
        };
    }

    private BackupState withGracePeriod(BackupState from, long nowMillis) {
        return features.isOn(Feature.BACKUP_WINDOW_GRACE)
                ? from.withExpirySuspendedUntil(nowMillis + UndoWindow.RETENTION_REDUCTION.toMillis())
                : from;
    }

    /** Returns the state of a backup that needs a new timeline, and must not miss any log entry after the index. */
    private static BackupState stateStartingAfterIndex(long index, BackupState from, long nowMillis) {
        return withoutTimeline(from, nowMillis).withMode(Mode.ON).withStartIndex(index);
    }

    /**
     * Returns the last log entry that retention can delete without causing a gap. All checkpoints of a timeline are
     * taken after the start index. If the timeline misses an entry up to that index, it therefore has no checkpoint yet,
     * and only becomes restorable later.
     */
    private long lastDeletableIndex() {
        return Math.max(state.startIndex(), state.progress().archivedIndex());
    }

    private BackupState disabledState(long nowMillis) {
        return withoutTimeline(state, nowMillis).withMode(Mode.OFF).withGaps(List.of(), state.totalGapCount());
    }

    /** Returns the state without a current backup timeline. The next timeline must upload everything again. */
    private static BackupState withoutTimeline(BackupState from, long nowMillis) {
        return from.withTimeline(
                Optional.empty(),
                from.forkPointForNewTimeline().map(fork -> new TimelineFork(fork.timeline(), fork.index(), false)),
                nowMillis);
    }

    private BackupState beginTimeline(BeginBackupTimeline command, long nowMillis) {
        BackupTimeline next = command.timeline();
        boolean owned = state.timeline()
                .filter(current ->
                        current.groupUuid().equals(next.groupUuid()) && current.recoveryEpoch() == next.recoveryEpoch())
                .isPresent();
        Optional<TimelineFork> parent = state.forkPointForNewTimeline();
        // The new timeline may reuse its parent's objects only if the backup was not reset after this was proposed.
        boolean inheritable = command.lastInheritedLogIndex() == 0
                || parent.filter(
                                fork -> fork.parentObjectsReusable() && fork.index() == command.lastInheritedLogIndex())
                        .isPresent();
        if (!state.mode().isArchiving() || owned || !inheritable) {
            return state;
        }
        return state.withTimeline(Optional.of(next), parent, nowMillis)
                .withProgress(new BackupProgress(0, command.lastInheritedLogIndex(), 0, 0, 0, 0, 0, 0, ""));
    }

    private BackupState recordProgress(RecordBackupProgress command, long nowMillis) {
        if (command.timeline().equals(RecordBackupProgress.NO_TIMELINE)) {
            return command.takenOverByOtherCluster() && state.timeline().isEmpty()
                    ? state.withMode(Mode.TAKEN_OVER)
                    : state;
        }
        if (state.timeline().filter(own -> own.id().equals(command.timeline())).isEmpty()) {
            return state;
        }
        BackupState next = command.takenOverByOtherCluster() ? state.withMode(Mode.TAKEN_OVER) : state;
        BackupProgress progress = command.progress();
        if (progress.lastJournalRecordNumber() < state.progress().lastJournalRecordNumber()) {
            return next;
        }
        long windowStartMillis = state.isInGracePeriod(nowMillis)
                ? 0
                : nowMillis - state.restoreWindow().toMillis();
        List<Gap> gaps = state.gaps().stream()
                .filter(gap -> gap.isOpen() || gap.untilMillis() >= windowStartMillis)
                .map(gap -> gap.isOpen() && progress.checkpointIndex() > gap.lastIndex()
                        ? new Gap(
                                gap.firstIndex(),
                                gap.lastIndex(),
                                gap.fromMillis(),
                                gap.lastDeletionMillis(),
                                progress.checkpointMillis())
                        : gap)
                .toList();
        if (progress.checkpointIndex() > 0) {
            // A checkpoint waits until the store has its offloaded files.
            next = next.withOriginExpiry(0);
        }
        return next.withProgress(progress).withGaps(gaps, state.totalGapCount());
    }

    /**
     * Records a gap in the backup if retention deletes log entries that were not backed up. Further deletions extend
     * the same gap until the backup is restorable again. Runs while the TRIM_LOG command is applied.
     */
    public void onLogTrimmed(long previousIndex, long upToIndex, long entryTimeMillis) {
        long firstIndex = Math.max(previousIndex, lastDeletableIndex()) + 1;
        if (!state.mode().isArchiving() || upToIndex < firstIndex) {
            return;
        }
        List<Gap> gaps = new ArrayList<>(state.gaps());
        if (!gaps.isEmpty() && gaps.get(gaps.size() - 1).isOpen()) {
            Gap open = gaps.remove(gaps.size() - 1);
            gaps.add(new Gap(open.firstIndex(), upToIndex, open.fromMillis(), entryTimeMillis, 0));
            state = state.withGaps(gaps, state.totalGapCount());
            return;
        }
        long archivedMillis = state.progress().archivedMillis();
        gaps.add(new Gap(
                firstIndex, upToIndex, archivedMillis == 0 ? state.sinceMillis() : archivedMillis, entryTimeMillis, 0));
        state = state.withGaps(
                gaps.subList(Math.max(0, gaps.size() - GAPS_MAX), gaps.size()), state.totalGapCount() + 1);
    }

    /**
     * Resets the backup state at the end of a restore, because the replayed state describes the original broker group's
     * backup. If the original was rejecting clients for a hand-over, that ends too. Call this while the RESTORED
     * command is applied.
     *
     * @param takenOver the end of the restored history, if this broker group continues the original's backup; empty for
     *     an independent copy, whose backup is turned off
     */
    public void onRestored(Optional<TimelineFork> takenOver, long entryTimeMillis) {
        long originExpiryMillis =
                takenOver.isEmpty() && features.isOn(Feature.OFFLOADING) ? state.earliestFileExpiryMillis() : 0;
        // A restore to an earlier time can bring back a shorter window.
        state = (takenOver.isPresent()
                        ? withGracePeriod(state, entryTimeMillis).withMode(Mode.ON)
                        : disabledState(entryTimeMillis))
                .withTimeline(Optional.empty(), takenOver, entryTimeMillis)
                .withOriginExpiry(originExpiryMillis);
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        if (!state.equals(visibleState)) {
            batch.put(KeyRange.BACKUP_STATE, state.encode());
        }
    }

    @Override
    public void publishChanges() {
        if (!state.equals(visibleState)) {
            visibleState = state;
            listeners.forEach(Runnable::run);
        }
    }
}
