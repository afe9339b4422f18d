package io.argosy.broker.metrics;

import io.argosy.broker.leader.backup.Archiver;
import io.argosy.broker.state.backup.BackupTable;
import io.argosy.proto.v1.BackupGap;
import io.argosy.proto.v1.BackupInfo;
import java.util.function.ToDoubleFunction;

/** Registers the metrics of the continuous backup. */
public final class BackupMetrics {

    private BackupMetrics() {}

    public static void register(BrokerMetrics metrics, Archiver archiver, BackupTable table) {
        Gauges gauges = (name, description, value) -> metrics.registerGauge(
                "argosy.backup." + name, description, () -> value.applyAsDouble(archiver.status()));
        gauges.add(
                "state",
                "State of the backup: 0 off, 1 starting, 2 archiving, 3 failing, 4 diverged, 5 handing over, 6 handed"
                        + " over, 7 taken over",
                BackupInfo::getStateValue);
        gauges.add(
                "lag.seconds",
                "Age of the oldest committed log entry that is not in the backup; 0 on followers",
                info -> info.getLagMillis() / 1000.0);
        gauges.add(
                "lag.bytes",
                "Size of the committed log entries that are not in the backup; 0 on followers",
                BackupInfo::getLagBytes);
        gauges.add(
                "checkpoint.age.seconds",
                "Age of the newest restorable checkpoint; 0 if there is none",
                info -> info.getCheckpointMillis() == 0
                        ? 0
                        : Math.max(0, info.getNowMillis() - info.getCheckpointMillis()) / 1000.0);
        gauges.add("size.bytes", "Size of the current timeline in the store", BackupInfo::getSizeBytes);
        gauges.add(
                "recent.gaps",
                "Gaps in the backup that are open, or ended less than a day ago",
                info -> info.getGapsList().stream().filter(BackupGap::getRecent).count());
        gauges.add(
                "broken",
                "1 if the backup has diverged, has a damaged object, or has no recent checkpoint",
                info -> info.getState() == BackupInfo.State.DIVERGED
                                || !info.getDamage().isEmpty()
                                || info.getCheckpointOverdue()
                        ? 1
                        : 0);
        metrics.registerGauge(
                "argosy.backup.fenced",
                "1 while the broker group rejects clients because of a hand-over or take-over",
                () -> table.current().mode().isFenced() ? 1 : 0);
        metrics.registerCounter(
                "argosy.backup.gaps",
                "Gaps that the backup of the broker group has ever had",
                () -> table.current().totalGapCount());
        metrics.registerCounter(
                "argosy.backup.errors", "Failed backup tasks, such as requests to the store", archiver::errorCount);
    }

    @FunctionalInterface
    private interface Gauges {
        void add(String name, String description, ToDoubleFunction<BackupInfo> value);
    }
}
