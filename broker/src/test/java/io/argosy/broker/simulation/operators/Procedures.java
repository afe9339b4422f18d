package io.argosy.broker.simulation.operators;

import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.RestoreState;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Follows the manual from any state that earlier mistakes have left, and checks {@link Rule#CORRECT_PROCEDURE_SUCCEEDS}.
 * A minority of the clocks may be wrong meanwhile.
 */
final class Procedures {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Simulation simulation;
    private final Site otherSite;
    private final Primary primary;

    private Procedures(Primary primary, Site otherSite) {
        this.simulation = otherSite.simulation;
        this.primary = primary;
        this.otherSite = otherSite;
    }

    /** Makes sure that the primary has a working backup, and then runs one procedure. */
    static void runProcedure(Primary primary, Site other) {
        Simulation simulation = other.simulation;
        simulation.log("the stores are reachable, and the operator follows the manual");
        primary.site.network.down = false;
        other.network.down = false;
        simulation.advanceTime(2 * Primary.BACKUP_INTERVAL.toMillis());
        if (primary.hasBackupState(BackupInfo.State.HANDING_OVER)
                || primary.hasBackupState(BackupInfo.State.HANDED_OVER)) {
            primary.runBackupCommand(Action.CANCEL_HAND_OVER);
        }
        if (primary.isFenced()) {
            return;
        }
        boolean usable = primary.store.isIntact() && primary.hasBackupState(BackupInfo.State.ARCHIVING);
        Procedures procedures = new Procedures(usable ? primary : backUpToNewStore(primary), other);
        Optional<Primary> before = other.primary();
        switch (simulation.random.nextInt(6)) {
            case 0, 1 -> procedures.handOver();
            case 2 -> procedures.cancelHandOver();
            case 3 -> procedures.takeOver();
            default -> procedures.restoreToPointInTime();
        }
        // Only a restore shows whether a wrong clock has misdated the backup of the promoted site.
        if (Arrays.stream(other.clockSkewMillis).anyMatch(skew -> skew != 0)) {
            other.primary()
                    .filter(promoted -> promoted.hasBackupState(BackupInfo.State.ARCHIVING)
                            && before.filter(promoted::equals).isEmpty())
                    .ifPresent(promoted -> new Procedures(promoted, primary.site).restoreToPointInTime());
        }
    }

    static Primary backUpToNewStore(Primary primary) {
        Primary restarted = primary.restart(new ObservedStore(primary.site.simulation));
        runBackupCommand(restarted, restarted.hasBackupState(BackupInfo.State.OFF) ? Action.ENABLE : Action.RESET);
        awaitState(restarted, BackupInfo.State.ARCHIVING);
        return restarted;
    }

    private void handOver() {
        Standby standby = awaitStandby(Optional.empty());
        primary.send();
        runBackupCommand(primary, Action.HAND_OVER);
        awaitState(primary, BackupInfo.State.HANDED_OVER);
        promote(standby, true, Optional.of(primary.handOverMark().orElseThrow()));
    }

    private void cancelHandOver() {
        runBackupCommand(primary, Action.HAND_OVER);
        simulation.advanceTime(simulation.random.nextInt(500));
        runBackupCommand(primary, Action.CANCEL_HAND_OVER);
        requireAcceptsSends(primary);
    }

    private void takeOver() {
        Standby standby = awaitStandby(Optional.empty());
        primary.send();
        if (simulation.oneIn(2)) {
            primary.site.log("is destroyed");
            primary.site.stop();
        }
        promote(standby, true, Optional.empty());
    }

    private void restoreToPointInTime() {
        requireAcceptsSends(primary);
        Instant time = Instant.ofEpochMilli(simulation.millis());
        simulation.advanceTime(simulation.random.nextInt(1, 1000));
        requireAcceptsSends(primary);
        long index = primary.lastIndex();
        require(
                simulation.await(TIMEOUT, () -> primary.store.uploadedIndex(primary.history) >= index),
                () -> "no upload: " + primary.backupStatus());
        promote(awaitStandby(Optional.of(time)), simulation.oneIn(2), Optional.empty());
        History restored = otherSite.primary().orElseThrow().history;
        for (History.Message message : primary.history.messages) {
            require(
                    message.index() <= primary.history.trimIndex
                            || restored.messages.contains(message) == (message.millis() <= time.toEpochMilli()),
                    () -> "the restore does not end at " + time + ": see " + message);
        }
        simulation.recordOutcome(Outcome.RESTORE_TO_A_TIME);
    }

    /** Keeps a standby that has the right settings, regardless of what it has replayed so far. */
    private Standby awaitStandby(Optional<Instant> to) {
        Standby.Settings settings = Standby.Settings.validSettings(primary.store, to);
        Standby standby = otherSite
                .standby()
                .filter(running -> running.settings.equals(settings))
                .orElseGet(() -> otherSite.replaceClusterWith(new Standby(otherSite, settings)));
        RestoreState wanted = to.isPresent() ? RestoreState.RESTORE_STATE_READY : RestoreState.RESTORE_STATE_FOLLOWING;
        boolean ready = simulation.await(TIMEOUT, () -> {
            primary.send();
            standby.replay();
            return standby.status().stream().allMatch(info -> info.getState() == wanted);
        });
        require(ready, () -> "the replay does not finish: " + standby.status());
        return standby;
    }

    /** Promotes while uploads arrive or the store fails. After a failure of the store, the command is repeated. */
    private void promote(Standby standby, boolean takeOver, Optional<Primary.IssuedHandOverMark> mark) {
        Operator.interruptPromotion(
                otherSite,
                takeOver && simulation.oneIn(2) ? () -> otherSite.network.down = true : primary::sendAndUpload);
        int sealsBefore = primary.store.timelineSealCount();
        PromotionAttempt attempt = new PromotionAttempt(standby, takeOver, mark, List.of());
        Optional<Primary> promoted = attempt.run();
        boolean storeFailed = otherSite.network.down;
        otherSite.network.down = false;
        if (promoted.isEmpty() && storeFailed) {
            simulation.recordOutcomeIf(primary.store.timelineSealCount() > sealsBefore, Outcome.RESUMED_AFTER_SEAL);
            promoted = attempt.run();
        }
        require(promoted.isPresent(), attempt::error);
        requireAcceptsSends(promoted.orElseThrow());
        if (takeOver) {
            awaitState(promoted.orElseThrow(), BackupInfo.State.ARCHIVING);
            primary.site.primary().ifPresent(old -> awaitState(old, BackupInfo.State.TAKEN_OVER));
        }
    }

    private void requireAcceptsSends(Primary group) {
        int before = group.history.messages.size();
        group.send();
        require(
                simulation.await(TIMEOUT, () -> group.history.messages.size() > before),
                () -> "a send fails: " + group.backupStatus());
    }

    private static void runBackupCommand(Primary group, Action action) {
        require(group.runBackupCommand(action), () -> action + " is rejected");
    }

    private static void awaitState(Primary group, BackupInfo.State state) {
        require(
                group.site.simulation.await(TIMEOUT, () -> group.hasBackupState(state)),
                () -> "the backup is not " + state + ": " + group.backupStatus());
    }

    private static void require(boolean holds, Supplier<String> detail) {
        Rule.CORRECT_PROCEDURE_SUCCEEDS.require(holds, detail);
    }
}
