package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.health.OffloadingIssues;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.BackupGap;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.OffloadingInfo;
import io.argosy.proto.v1.RestoreState;
import io.argosy.wire.text.Durations;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Describes the continuous backup of each broker group. */
public record DescribeBackup() implements ClusterQuery.Admin<ListResult<DescribeBackup.Row>> {

    /**
     * The backup status of one broker group.
     *
     * @param fromLeader whether the status came from the leader. Only the leader knows how far the backup lags, and
     *     whether writing to the object store fails
     */
    public record Row(String brokerGroup, BackupInfo backup, boolean fromLeader) {

        /** Returns the state as the CLI shows it, such as {@code archiving} or {@code handed-over}. */
        public String state() {
            return backup.getState().name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        /** Returns the age of the oldest committed entry that is not in the backup, if it is known. */
        public Optional<Duration> lag() {
            boolean archiving =
                    backup.getState() != BackupInfo.State.OFF && backup.getState() != BackupInfo.State.TAKEN_OVER;
            return fromLeader && archiving ? Optional.of(Duration.ofMillis(backup.getLagMillis())) : Optional.empty();
        }

        /** Describes the grace period in which a wrong window can be corrected, if one is running. */
        public Optional<String> describeWindowGracePeriod() {
            return earliestRestoreTime(backup.getGraceUntilMillis())
                    .map(until -> "history older than " + restoreWindowText(backup)
                            + " is deleted after a grace period of"
                            + " one hour, which ends at " + until + ". To keep more, run 'argosy backup alter --window"
                            + " DURATION' before then");
        }

        /** Returns empty if offloading is off, and no file is offloaded. */
        Optional<OffloadingInfo> offloading() {
            return Optional.of(backup).filter(BackupInfo::hasOffloading).map(BackupInfo::getOffloading);
        }

        private Optional<Long> waitingBytes() {
            return offloading().filter(known -> fromLeader).map(OffloadingInfo::getWaitingBytes);
        }

        /** Returns one line for each problem of offloading, and one while it is being switched off. */
        public List<String> describeOffloading() {
            List<String> lines = new ArrayList<>();
            if (backup.hasOffloading() && !backup.getOffloading().getEnabled()) {
                lines.add("offloading is off, and the offloaded messages are moving back to the replicas");
            }
            OffloadingIssues.findIssues(brokerGroup, List.of(backup.getOffloading()))
                    .forEach(issue -> lines.add(issue.formatLine()));
            return lines;
        }

        /** Returns one line for each problem and each gap of the backup. */
        public List<String> describeProblemsAndGaps() {
            List<String> lines = new ArrayList<>();
            if (!backup.getProblem().isEmpty()) {
                lines.add(backup.getProblem());
            }
            if (!backup.getDamage().isEmpty()) {
                lines.add("the daily verification found a problem: " + backup.getDamage());
            }
            for (BackupGap gap : backup.getGapsList()) {
                lines.add(
                        "gap: no time after " + formatTime(gap.getFromMillis()).orElse("the start")
                                + formatTime(gap.getUntilMillis())
                                        .map(until -> " and before " + until)
                                        .orElse("")
                                + " can be restored");
            }
            return lines.stream().map(ControlCharEscaper::escape).toList();
        }
    }

    private static final OutputFields<BackupGap> GAP_FIELDS = new OutputFields<BackupGap>()
            .json("firstIndex", BackupGap::getFirstIndex)
            .json("lastIndex", BackupGap::getLastIndex)
            .json("from", gap -> formatTime(gap.getFromMillis()))
            .json("until", gap -> formatTime(gap.getUntilMillis()));

    private static final OutputFields<OffloadingInfo> OFFLOADING_FIELDS = new OutputFields<OffloadingInfo>()
            .json("enabled", OffloadingInfo::getEnabled)
            .json("limitBytes", info -> Optional.of(info.getLimitBytes()).filter(bytes -> bytes != 0))
            .json("localLogBytes", OffloadingInfo::getLocalLogBytes)
            .json("offloadedBytes", OffloadingInfo::getOffloadedBytes)
            .json("offloadedFiles", OffloadingInfo::getOffloadedFiles)
            .json("cachedBytes", OffloadingInfo::getCachedBytes)
            .json("missingFiles", OffloadingInfo::getMissingFiles)
            .jsonIfSet("missing", OffloadingInfo::getMissing)
            .jsonIfSet("problem", OffloadingInfo::getProblem)
            .json("readableUntil", info -> formatTime(info.getReadableUntilMillis()));

    public static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .columnAndJson("BROKER GROUP", "brokerGroup", Row::brokerGroup)
            .columnAndJson("STATE", "state", Row::state)
            .column("LAG", row -> row.lag().map(Durations::formatRounded))
            .json("lagMillis", row -> row.lag().map(Duration::toMillis))
            .json("lagBytes", row -> row.lag().map(known -> row.backup.getLagBytes()))
            .columnAndJson(
                    "RESTORABLE FROM",
                    "restorableFrom",
                    row -> earliestRestoreTime(row.backup.getRestorableFromMillis()),
                    ColumnLayout.PLAIN.withHideOrder(2))
            .json("archivedUntil", row -> formatTime(row.backup.getArchivedMillis()))
            .json("archivedIndex", row -> row.backup.getArchivedIndex())
            .column("GAPS", row -> row.backup.getGapsCount())
            .json("gaps", row -> GAP_FIELDS.toJsonArray(row.backup.getGapsList()))
            .column(
                    "SIZE",
                    row -> TextFormatting.formatSize(row.backup.getSizeBytes()),
                    ColumnLayout.PLAIN.withHideOrder(1))
            .json("sizeBytes", row -> row.backup.getSizeBytes())
            .column(
                    "OFFLOADED",
                    row -> row.offloading().map(info -> TextFormatting.formatSize(info.getOffloadedBytes())),
                    ColumnLayout.SPARSE)
            .column(
                    "CACHED",
                    row -> row.offloading().map(info -> TextFormatting.formatSize(info.getCachedBytes())),
                    ColumnLayout.SPARSE.withHideOrder(3))
            .column(
                    "WAITING",
                    row -> row.waitingBytes().map(TextFormatting::formatSize),
                    ColumnLayout.SPARSE.withHideOrder(4))
            .json(
                    "offloading",
                    row -> row.offloading().map(info -> {
                        ObjectNode json = OFFLOADING_FIELDS.json(info);
                        row.waitingBytes().ifPresent(bytes -> json.put("waitingBytes", bytes));
                        return json;
                    }))
            .json("windowMillis", row -> row.backup.getWindowMillis())
            .json("graceUntil", row -> formatTime(row.backup.getGraceUntilMillis()))
            .jsonIfSet("handOverMark", row -> row.backup.getHandOverMark())
            .jsonIfSet("url", row -> row.backup.getUrl())
            .json("encrypted", row -> row.backup.getEncrypted())
            .jsonIfSet("timeline", row -> row.backup.getTimeline())
            .json("checkpoint", row -> formatTime(row.backup.getCheckpointMillis()))
            .json("verified", row -> formatTime(row.backup.getVerifiedMillis()))
            .jsonIfSet("damage", row -> row.backup.getDamage())
            .jsonIfSet("problem", row -> row.backup.getProblem());

    /** Returns how far back the backup must be restorable, in command-line notation such as "7d" or "90m". */
    public static String restoreWindowText(BackupInfo backup) {
        return Durations.format(backup.getWindowMillis());
    }

    private static Optional<String> formatTime(long millis) {
        return millis == 0
                ? Optional.empty()
                : Optional.of(Instant.ofEpochMilli(millis).toString());
    }

    /** Rounds up to a whole second, so that the displayed time is restorable too. */
    private static Optional<String> earliestRestoreTime(long millis) {
        return millis == 0
                ? Optional.empty()
                : Optional.of(Instant.ofEpochMilli(millis + 999)
                        .truncatedTo(ChronoUnit.SECONDS)
                        .toString());
    }

    /** Returns the backup of one broker group as its leader knows it, or as a follower does if there is no leader. */
    public static Row fetchBackupStatus(AdminClient admin, Group group) {
        DescribeReplicaResponse first = admin.describeBrokerGroup(group);
        DescribeReplicaResponse replica = isLeader(first)
                ? first
                : admin.describeEachReplica(group).stream()
                        .flatMap(result -> result.response().stream())
                        .filter(DescribeBackup::isLeader)
                        .findFirst()
                        .orElse(first);
        BackupInfo.Builder backup = replica.getBackup().toBuilder();
        if (replica.hasRestore() && replica.getRestore().getState() != RestoreState.RESTORE_STATE_PROMOTED) {
            backup.setProblem("this broker group is being restored or is a standby, and writes no backup until it is"
                    + " promoted; 'argosy backup status --admin HOST:PORT' shows its progress");
        }
        return new Row(group.name(), backup.build(), isLeader(replica));
    }

    private static boolean isLeader(DescribeReplicaResponse replica) {
        return replica.getLeaderId() == replica.getReplicaId();
    }

    @Override
    public ListResult<Row> run(AdminClient admin, BrokerGroupFanOut fanOut) {
        return new ListResult<>(
                "Backup",
                fanOut.queryRows(admin, group -> List.of(fetchBackupStatus(admin, group)), (row, name) -> row),
                FIELDS);
    }
}
