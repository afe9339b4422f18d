package io.argosy.admin.health;

import io.argosy.admin.format.JsonDocuments;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.GaugeValue;
import java.util.ArrayList;
import java.util.List;

/** Detects the issues of a replica's retention and compaction, from the metrics of the Prometheus alerts. */
record RetentionGaugeCheck(ObservedReplica observed, DescribeReplicaResponse status) {

    List<HealthIssue> findIssues() {
        List<HealthIssue> issues = new ArrayList<>();
        status.getGaugesList().stream().filter(gauge -> gauge.getValue() > 0).forEach(gauge -> check(gauge, issues));
        return issues;
    }

    private void check(GaugeValue gauge, List<HealthIssue> issues) {
        switch (gauge.getName()) {
            case "argosy_log_capacity_low" ->
                issues.add(
                        observed.newHealthIssue(
                                HealthIssueKind.CAPACITY_LOW,
                                " cannot hold the storage limit of its broker group, and stops replicating if its disk fills up."
                                        + " Free up or add disk space, or give all replicas the same raft.maxBytes that fits every disk"));
            case "argosy_retention_obstacle" -> issues.add(obstacleIssue(gauge.getLabel()));
            case "argosy_topic_unread_age_ratio" -> {
                if (gauge.getValue() > AlertThreshold.UNREAD_AGE_SHARE.value()) {
                    long percent = Math.round(100 * gauge.getValue());
                    issues.add(topicIssue(
                                    HealthIssueKind.UNREAD_EXPIRING,
                                    gauge,
                                    "has unread messages that expire soon: their age is " + percent
                                            + " % of its retention. Consume or redrive them, or raise its --retention")
                            .withDetail("percent", (double) percent));
                }
            }
            case "argosy_group_absence_ratio" -> {
                if (gauge.getValue() > AlertThreshold.GROUP_ABSENCE_SHARE.value()) {
                    issues.add(new HealthIssue(
                                    HealthIssueKind.GROUP_EXPIRING,
                                    gauge.getLabel(),
                                    "consumer group " + gauge.getLabel()
                                            + " has no consumers and expires soon, after which a full"
                                            + " storage can delete its unread messages. Start its consumers, or give its topics --when-full refuse")
                            .withDetail("percent", (double) Math.round(100 * gauge.getValue())));
                }
            }
            case "argosy_topic_compaction_failed" ->
                issues.add(topicIssue(
                        HealthIssueKind.COMPACTION_FAILED,
                        gauge,
                        "cannot be compacted. The leader retries every minute, and its log has the cause"));
            case "argosy_topic_compaction_overdue" ->
                issues.add(
                        topicIssue(
                                HealthIssueKind.COMPACTION_OVERDUE,
                                gauge,
                                "has been due for compaction for over 30 minutes. Check the load on the leader's disk and CPU"));
            case "argosy_topic_compaction_paused" ->
                issues.add(topicIssue(
                        HealthIssueKind.COMPACTION_PAUSED,
                        gauge,
                        "is compacted only if its space is needed, until a day after the restore or forced recovery"));
            default -> {}
        }
    }

    private HealthIssue obstacleIssue(String obstacle) {
        String name = observed.group().name();
        String problem = "broker group " + name + " cannot free space: " + obstacle + ".";
        String advice = "Look up this obstacle in docs/operate/troubleshooting.md.";
        if (obstacle.equals("peer_settings")) {
            problem = "broker group " + name + " deletes no messages until it has copied the settings of the other"
                    + " broker groups, for at most an hour.";
            advice = "Start them, or make their admin ports reachable. If one is permanently lost, run"
                    + " 'argosy broker-group forget NAME'.";
        }
        return new HealthIssue(
                HealthIssueKind.RETENTION_BLOCKED,
                name,
                problem,
                advice,
                JsonDocuments.newObject().put("obstacle", obstacle));
    }

    private static HealthIssue topicIssue(HealthIssueKind kind, GaugeValue gauge, String rest) {
        return new HealthIssue(kind, gauge.getLabel(), "topic " + gauge.getLabel() + " " + rest);
    }
}
