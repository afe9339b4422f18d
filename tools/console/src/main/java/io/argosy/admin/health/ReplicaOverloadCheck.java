package io.argosy.admin.health;

import io.argosy.admin.format.TextFormatting;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.GaugeValue;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.DoubleStream;

/**
 * Detects that a running replica is slow or close to a resource limit, using the same metrics as the Prometheus alerts.
 */
record ReplicaOverloadCheck(ObservedReplica each, DescribeReplicaResponse own) {

    private static final String HELD = "argosy_working_memory_bytes";

    List<HealthIssue> issues(List<ObservedReplica> seen) {
        List<HealthIssue> issues = new ArrayList<>();
        if (own.getDiskState().equals("SLOW")) {
            issues.add(each.issue(HealthIssueKind.DISK_SLOW, " has an unresponsive disk: check its machine"));
        }
        if (!own.getDiskState().equals("FULL")
                && own.getDiskFreeBytes() < AlertThreshold.DISK_FREE_SHARE.value() * own.getDiskBytes()) {
            long percent = 100 * own.getDiskFreeBytes() / own.getDiskBytes();
            issues.add(each.issue(
                            HealthIssueKind.DISK_NEARLY_FULL,
                            " has " + percent
                                    + " % of its disk left: free up disk space, or set a smaller raft.maxBytes")
                    .with("percent", (double) percent));
        }
        if (isFull("argosy_client_connections", AlertThreshold.CONNECTIONS_SHARE)) {
            issues.add(each.issue(
                    HealthIssueKind.CONNECTIONS_FULL,
                    " is close to its connection limit: check for clients that reconnect repeatedly, or raise the limit"
                            + " of open files"));
        }
        if (isFull("argosy_client_request_bytes", AlertThreshold.REQUEST_MEMORY_SHARE)
                || isFull("argosy_client_answer_bytes", AlertThreshold.ANSWER_MEMORY_SHARE)) {
            issues.add(each.issue(
                    HealthIssueKind.CLIENT_MEMORY_FULL,
                    " has no memory left for requests or responses, so requests are waiting. Increase its"
                            + " heap, or look for clients that read slowly or send faster than the disks can write"));
        }
        double heldMax = values(own, HELD + "_max").sum();
        if (isFull(HELD, AlertThreshold.HELD_MEMORY_SHARE)
                || values(own, HELD)
                        .anyMatch(bytes -> bytes > AlertThreshold.HELD_MEMORY_USE_SHARE.value() * heldMax)) {
            issues.add(each.issue(
                    HealthIssueKind.HELD_MEMORY_FULL,
                    " has no memory left to track in-flight messages, so consumers receive fewer messages: start more"
                            + " consumers, or increase its heap"));
        }
        double lag = lagSeconds(seen);
        if (lag > AlertThreshold.REPLICA_LAG_SECONDS.value()
                && each.silence(seen).isEmpty()) {
            issues.add(each.issue(
                            HealthIssueKind.REPLICA_LAGS,
                            " has not replicated what its leader wrote in the last " + TextFormatting.span(lag)
                                    + ". Check its disk and network. Do not restart another replica until this replica catches up")
                    .with("seconds", lag));
        }
        double overdue = values(own, "argosy_waiting_overdue_seconds").sum();
        if (overdue > AlertThreshold.OVERDUE_SECONDS.value()) {
            issues.add(new HealthIssue(
                            HealthIssueKind.DELAYED_LATE,
                            each.group().name(),
                            "delayed messages in broker group " + each.group().name() + " are "
                                    + TextFormatting.span(overdue)
                                    + " overdue. Either the broker group cannot write to its log, or too many messages are due at once")
                    .with("seconds", overdue));
        }
        return issues;
    }

    /** Returns the replica's replication lag, as measured by its leader. */
    private double lagSeconds(List<ObservedReplica> seen) {
        String id = Integer.toString(each.replica().replicaId());
        return ObservedReplica.leaderOf(each.group(), seen).stream()
                .flatMap(leader -> leader.getGaugesList().stream())
                .filter(gauge -> gauge.getName().equals("argosy_raft_follower_lag_seconds")
                        && gauge.getLabel().equals(id))
                .mapToDouble(GaugeValue::getValue)
                .sum();
    }

    private boolean isFull(String gauge, AlertThreshold share) {
        return values(own, gauge).sum()
                > share.value() * values(own, gauge + "_max").sum();
    }

    private static DoubleStream values(DescribeReplicaResponse own, String name) {
        return own.getGaugesList().stream()
                .filter(gauge -> gauge.getName().equals(name))
                .mapToDouble(GaugeValue::getValue);
    }
}
