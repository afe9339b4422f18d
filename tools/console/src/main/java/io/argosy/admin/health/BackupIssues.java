package io.argosy.admin.health;

import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.proto.v1.BackupGap;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.BackupInfo.State;
import io.argosy.proto.v1.DescribeReplicaResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Detects the health issues of a broker group's continuous backup. */
final class BackupIssues {

    private BackupIssues() {}

    /** @param responses the statuses of the replicas of the broker group */
    static List<HealthIssue> findIssues(String group, List<DescribeReplicaResponse> responses) {
        // Use the backup status that the leader reports, because it is the most complete. Without a leader, use a
        // follower's status, which still shows gaps in the backup and a planned switch to a standby cluster.
        return responses.stream()
                .max(Comparator.comparingLong(DescribeReplicaResponse::getTerm)
                        .thenComparing(status -> status.getLeaderId() == status.getReplicaId())
                        .thenComparingLong(DescribeReplicaResponse::getAppliedIndex))
                .map(status -> findIssues(group, status.getBackup()))
                .orElse(List.of());
    }

    private static List<HealthIssue> findIssues(String group, BackupInfo backup) {
        List<HealthIssue> issues = new ArrayList<>();
        String subject = "the backup of broker group " + group;
        fenceReason(backup.getState())
                .ifPresent(reason -> issues.add(new HealthIssue(
                        HealthIssueKind.BROKER_GROUP_FENCED,
                        group,
                        "broker group " + group + " rejects all sends and receives, because " + reason)));
        failureReason(backup)
                .ifPresent(
                        reason -> issues.add(new HealthIssue(HealthIssueKind.BACKUP_BROKEN, group, subject + reason)));
        backup.getGapsList().stream()
                .filter(BackupGap::getRecent)
                .reduce((older, newer) -> newer)
                .ifPresent(gap -> issues.add(gapIssue(group, subject, gap)));
        double lagSeconds = backup.getLagMillis() / 1000.0;
        if (lagSeconds > AlertThreshold.BACKUP_LAG_SECONDS.value()) {
            issues.add(new HealthIssue(
                            HealthIssueKind.BACKUP_LAGS,
                            group,
                            subject + " is " + TextFormatting.formatTimeSpan(lagSeconds) + " behind: "
                                    + (backup.getProblem().isEmpty()
                                            ? "check the speed of the store and backup.bytesPerSecond"
                                            : backup.getProblem()))
                    .withDetail("seconds", lagSeconds));
        }
        return issues;
    }

    private static Optional<String> fenceReason(State state) {
        return switch (state) {
            case HANDING_OVER, HANDED_OVER ->
                Optional.of("of a hand-over: promote the standby cluster, or run 'argosy backup hand-over --cancel'");
            case TAKEN_OVER ->
                Optional.of("another cluster has taken over its backup: move its clients there, and stop its brokers");
            case OFF, STARTING, ARCHIVING, FAILING, DIVERGED, UNRECOGNIZED -> Optional.empty();
        };
    }

    private static Optional<String> failureReason(BackupInfo backup) {
        if (backup.getState() == State.DIVERGED) {
            return Optional.of(" has stopped: " + backup.getProblem());
        }
        if (!backup.getDamage().isEmpty()) {
            return Optional.of(" is damaged: " + backup.getDamage()
                    + ". Run 'argosy backup verify' for details, and 'argosy backup reset' for a complete new backup");
        }
        return backup.getCheckpointOverdue()
                ? Optional.of(" has had no new restorable checkpoint for three checkpoint intervals: see 'argosy backup"
                        + " status'")
                : Optional.empty();
    }

    private static HealthIssue gapIssue(String group, String subject, BackupGap gap) {
        String from = Instant.ofEpochMilli(gap.getFromMillis()).toString();
        var figures = JsonDocuments.newObject().put("from", from);
        String until = "";
        if (gap.getUntilMillis() != 0) {
            figures.put("until", Instant.ofEpochMilli(gap.getUntilMillis()).toString());
            until = " and before " + figures.get("until").asText();
        }
        return new HealthIssue(
                HealthIssueKind.BACKUP_GAP,
                group,
                subject + " has a gap: no time after " + from + until
                        + " can be restored, because the log filled up while the backup was behind. Check the store,"
                        + " and consider a larger raft.maxBytes",
                "",
                figures);
    }
}
