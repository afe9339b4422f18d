package io.argosy.broker.state.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.backup.BackupState.Gap;
import io.argosy.broker.state.backup.BackupState.Mode;
import io.argosy.broker.state.backup.BackupState.TimelineFork;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.command.BackupTimeline;
import io.argosy.broker.state.command.BeginBackupTimeline;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.RecordBackupProgress;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class BackupTableTest {

    private static final UUID GROUP = new UUID(9, 9);
    private static final BackupTimeline FIRST_TIMELINE = new BackupTimeline(new UUID(1, 1), GROUP, 0);
    private static final BackupTimeline SECOND_TIMELINE = new BackupTimeline(new UUID(2, 2), GROUP, 0);

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final ReplicatedState state = ReplicatedState.of(store);
    private long logIndex;

    /** Applies the command, and checks that a restart would load the same state. */
    private BackupState apply(Command command) {
        state.machine().apply(List.of(LogEntry.of(++logIndex, 1, EntryType.COMMAND, command.encode())));
        assertThat(new BackupTable(store, state.features()).current())
                .isEqualTo(state.backup().current());
        return state.backup().current();
    }

    private BackupState configure(Action action) {
        return apply(new ConfigureBackup(1, action, Duration.ZERO));
    }

    /** Enables backup, and fills the log up to index 100. */
    private void enableBackup() {
        configure(Action.ENABLE);
        apply(new BeginBackupTimeline(1, FIRST_TIMELINE, 0));
        while (logIndex < 100) {
            apply(new TrimLog(1, 0));
        }
    }

    private BackupState recordBackupProgress(long nowMillis, long record, long archivedIndex, long checkpointIndex) {
        BackupProgress progress = new BackupProgress(
                record, archivedIndex, archivedIndex * 10, checkpointIndex, checkpointIndex * 10, 1, 1, 0, "");
        return apply(new RecordBackupProgress(nowMillis, FIRST_TIMELINE.id(), false, progress));
    }

    @Test
    void trimmingArchivedEntriesRecordsNoBackupGap() {
        enableBackup();
        recordBackupProgress(1, 1, 50, 0);

        assertThat(apply(new TrimLog(2, 50)).gaps()).isEmpty();
    }

    @Test
    void trimmingEntriesOlderThanTheBackupRecordsNoGap() {
        while (logIndex < 29) {
            apply(new TrimLog(1, 0));
        }
        enableBackup();

        assertThat(apply(new TrimLog(2, 30)).totalGapCount()).isZero();
        assertThat(apply(new TrimLog(3, 40)).gaps()).containsExactly(new Gap(31, 40, 1, 3, 0));
    }

    @Test
    void backupGapAfterAResetExcludesPreviouslyArchivedEntries() {
        enableBackup();
        recordBackupProgress(1, 1, 50, 40);
        configure(Action.RESET);
        apply(new BeginBackupTimeline(1, SECOND_TIMELINE, 0));
        configure(Action.RESET);

        assertThat(apply(new TrimLog(2, 50)).totalGapCount()).isZero();
        assertThat(apply(new TrimLog(3, 60)).gaps()).containsExactly(new Gap(51, 60, 1, 3, 0));
    }

    @Test
    void stateWithoutAStartIndexIsReadable() {
        enableBackup();
        byte[] stored = state.backup().current().encode();

        assertThat(BackupState.decode(Arrays.copyOf(stored, stored.length - Long.BYTES)))
                .isEqualTo(state.backup().current().withStartIndex(0));
    }

    @Test
    void trimsOfUnarchivedEntriesExtendOneGapUntilTheNextRestorableCheckpoint() {
        enableBackup();
        recordBackupProgress(1, 1, 50, 40);

        apply(new TrimLog(2000, 51));
        apply(new TrimLog(3000, 60));

        assertThat(recordBackupProgress(3000, 2, 70, 40).gaps()).containsExactly(new Gap(51, 60, 500, 3000, 0));
        assertThat(recordBackupProgress(3000, 3, 80, 75).gaps()).containsExactly(new Gap(51, 60, 500, 3000, 750));
        assertThat(apply(new TrimLog(4000, 90)).totalGapCount()).isEqualTo(2);
    }

    @Test
    void closedGapIsRemovedOnceOutsideTheRestoreWindow() {
        enableBackup();
        apply(new TrimLog(2, 60));
        recordBackupProgress(2, 1, 80, 75);

        BackupState later = recordBackupProgress(BackupState.RESTORE_WINDOW_DEFAULT.toMillis() + 751, 2, 90, 75);

        assertThat(later.gaps()).isEmpty();
        assertThat(later.totalGapCount()).isEqualTo(1);
    }

    @Test
    void shorterRestoreWindowKeepsBackupGapsDuringItsGracePeriod() {
        enableBackup();
        apply(new TrimLog(2, 60));
        recordBackupProgress(2, 1, 80, 75);
        apply(new ConfigureBackup(1_000, Action.ALTER, Duration.ofMinutes(1)));

        assertThat(recordBackupProgress(3_600_999, 2, 90, 75).gaps()).hasSize(1);
        assertThat(recordBackupProgress(3_601_000, 3, 90, 75).gaps()).isEmpty();
    }

    @Test
    void groupWithoutBackupStoresNothing() {
        apply(new TrimLog(1, 1));

        assertThat(state.backup().current()).isSameAs(BackupState.INITIAL);
    }

    @Test
    void lateCommandsOfAnEarlierLeaderOrTimelineHaveNoEffect() {
        enableBackup();
        BackupState current = recordBackupProgress(1, 5, 50, 0);

        assertThat(recordBackupProgress(1, 4, 40, 0)).isEqualTo(current);
        assertThat(apply(new BeginBackupTimeline(1, SECOND_TIMELINE, 0))).isEqualTo(current);
        assertThat(apply(new RecordBackupProgress(1, SECOND_TIMELINE.id(), true, BackupProgress.NONE)))
                .isEqualTo(current);
    }

    @Test
    void groupFencedByATakeOverStaysFencedUntilReset() {
        enableBackup();
        recordBackupProgress(1, 5, 50, 0);
        apply(new RecordBackupProgress(1, FIRST_TIMELINE.id(), true, BackupProgress.NONE));

        for (Action action : List.of(Action.ENABLE, Action.DISABLE, Action.HAND_OVER, Action.CANCEL_HAND_OVER)) {
            assertThat(configure(action).mode()).isEqualTo(Mode.TAKEN_OVER);
        }
        BackupState reset = configure(Action.RESET);

        assertThat(reset.mode()).isEqualTo(Mode.ON);
        assertThat(reset.timeline()).isEmpty();
        assertThat(reset.parent()).contains(new TimelineFork(FIRST_TIMELINE.id(), 50, false));
        assertThat(apply(new BeginBackupTimeline(1, SECOND_TIMELINE, 50)).timeline())
                .isEmpty();
        assertThat(apply(new BeginBackupTimeline(1, SECOND_TIMELINE, 0)).timeline())
                .contains(SECOND_TIMELINE);
    }

    @Test
    void groupRestoredFromBackupIsNotFencedByAReplayedHandOverCommand() {
        enableBackup();
        configure(Action.HAND_OVER);
        Optional<TimelineFork> end = Optional.of(new TimelineFork(FIRST_TIMELINE.id(), logIndex, true));

        state.backup().onRestored(end, 1);
        BackupState takenOver = apply(new TrimLog(1, 0));
        state.backup().onRestored(Optional.empty(), 1);
        BackupState copy = apply(new TrimLog(1, 0));

        assertThat(takenOver.mode()).isEqualTo(Mode.ON);
        assertThat(takenOver.timeline()).isEmpty();
        assertThat(takenOver.parent()).isEqualTo(end);
        assertThat(copy.mode()).isEqualTo(Mode.OFF);
    }

    @Test
    void copyRecordsWhenTheOriginalMayDeleteItsFilesUntilItHasACheckpoint() {
        enableBackup();
        apply(new RaiseFeatureLevel(9_000, Feature.OFFLOADING.level()));
        recordBackupProgress(9_000, 1, 2_000, 40);
        long expiryMillis = 20_000 + BackupState.RESTORE_WINDOW_DEFAULT.toMillis();

        assertThat(apply(new MarkRestored(90_000, 1, Optional.empty())).originExpiryMillis())
                .isEqualTo(expiryMillis);
        enableBackup();
        assertThat(recordBackupProgress(90_000, 1, 50, 0).originExpiryMillis()).isEqualTo(expiryMillis);
        assertThat(recordBackupProgress(90_000, 2, 50, 40).originExpiryMillis()).isZero();
    }
}
