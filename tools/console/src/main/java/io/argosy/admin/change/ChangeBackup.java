package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.query.DescribeBackup;
import io.argosy.admin.query.ListResult;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Changes the continuous backup of the selected broker groups, for example by enabling or disabling it. If the change
 * reaches only some of the broker groups, it can safely be run again.
 *
 * @param restoreWindow how far back in time a restore must be possible; empty keeps the current value
 * @param acceptTwoPrimaries whether to lift a fence even if the store cannot rule out a take-over
 */
public record ChangeBackup(Action action, Optional<Duration> restoreWindow, boolean acceptTwoPrimaries)
        implements ClusterChange {

    public ChangeBackup(Action action) {
        this(action, Optional.empty(), false);
    }

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        ChangeBackupRequest request = ChangeBackupRequest.newBuilder()
                .setAction(action)
                .setWindowMillis(restoreWindow.map(Duration::toMillis).orElse(0L))
                .setAcceptTwoPrimaries(acceptTwoPrimaries)
                .build();
        List<DescribeBackup.Row> rows =
                fanOut.sendChange(admin, fanOut.groups(admin), stub -> stub.changeBackup(request)).stream()
                        .map(part -> new DescribeBackup.Row(
                                part.group().name(), part.response().getBackup(), true))
                        .toList();
        String names = rows.stream().map(DescribeBackup.Row::brokerGroup).collect(Collectors.joining(", "));
        BackupInfo first = rows.get(0).backup();
        return new ChangeResult(
                "BackupChanged",
                new ListResult<>("Backup", rows, DescribeBackup.FIELDS).json(),
                formatSummary(names, first) + describeHistoryExpiry(rows),
                action == Action.ENABLE ? List.of(secretsNeededForRestoreNote(first)) : List.of());
    }

    private String formatSummary(String names, BackupInfo backup) {
        String kept = DescribeBackup.restoreWindowText(backup);
        return switch (action) {
            case ENABLE ->
                "enabled the backup of " + names + " to " + backup.getUrl() + " with a window of " + kept
                        + "; it is restorable once 'argosy backup status' shows archiving";
            case DISABLE -> "disabled the backup of " + names + "; its objects stay in the store";
            case ALTER -> "the backup window of " + names + " is now " + kept;
            case RESET ->
                "started a new backup timeline for " + names
                        + "; it is restorable once 'argosy backup status' shows archiving";
            case HAND_OVER -> "stopped serving clients in " + names;
            case CANCEL_HAND_OVER -> "serving clients in " + names + "; no hand-over is in progress";
            case OFFLOAD_ON, OFFLOAD_OFF, UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalStateException("the broker accepted " + action);
        };
    }

    /** Says when the window begins to delete history, which differs between feature levels. */
    private String describeHistoryExpiry(List<DescribeBackup.Row> rows) {
        if (action != Action.ALTER && action != Action.ENABLE) {
            return "";
        }
        Optional<String> withoutGrace = Optional.of("older history is deleted after the next checkpoint")
                .filter(text -> action == Action.ALTER);
        return rows.stream()
                .flatMap(row -> row.describeWindowGracePeriod().or(() -> withoutGrace).stream()
                        .map(text -> System.lineSeparator() + row.brokerGroup() + ": " + text))
                .collect(Collectors.joining());
    }

    private static String secretsNeededForRestoreNote(BackupInfo backup) {
        return backup.getEncrypted()
                ? "note: a restore needs the cluster secret and the key file, which are not in the backup. Keep copies"
                        + " of both at another site"
                : "note: a restore needs the cluster secret, which is not in the backup. Keep a copy at another site."
                        + " The backup is not encrypted, because backup.keyFile is not set";
    }
}
