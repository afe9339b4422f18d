package io.argosy.admin.health;

import io.argosy.admin.format.TextFormatting;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.GaugeValue;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.DoubleStream;

/** Detects that a running replica is slow or near a resource limit, from the metrics of the Prometheus alerts. */
record ReplicaOverloadCheck(ObservedReplica observed, DescribeReplicaResponse status) {

    private static final String WORKING_MEMORY_GAUGE = "argosy_working_memory_bytes";

    List<HealthIssue> findIssues(List<ObservedReplica> seen) {
        List<HealthIssue> issues = new ArrayList<>();
        if (status.getDiskState().equals("SLOW")) {
            issues.add(
                    observed.newHealthIssue(HealthIssueKind.DISK_SLOW, " has an unresponsive disk: check its machine"));
        }
        if (!status.getDiskState().equals("FULL")
                && status.getDiskFreeBytes() < AlertThreshold.DISK_FREE_SHARE.value() * status.getDiskBytes()) {
            long percent = 100 * status.getDiskFreeBytes() / status.getDiskBytes();
            issues.add(observed.newHealthIssue(
                            HealthIssueKind.DISK_NEARLY_FULL,
                            " has " + percent
                                    + " % of its disk left: free up disk space, or set a smaller raft.maxBytes")
                    .withDetail("percent", (double) percent));
        }
        if (isNearLimit("argosy_client_connections", AlertThreshold.CONNECTIONS_SHARE)) {
            issues.add(observed.newHealthIssue(
                    HealthIssueKind.CONNECTIONS_FULL,
                    " is close to its connection limit: check for clients that reconnect repeatedly, or raise the limit"
                            + " of open files"));
        }
        if (isNearLimit("argosy_client_request_bytes", AlertThreshold.REQUEST_MEMORY_SHARE)
                || isNearLimit("argosy_client_answer_bytes", AlertThreshold.ANSWER_MEMORY_SHARE)) {
            issues.add(observed.newHealthIssue(
                    HealthIssueKind.CLIENT_MEMORY_FULL,
                    " has no memory left for requests or responses, so requests are waiting. Increase its"
                            + " heap, or look for clients that read slowly or send faster than the disks can write"));
        }
        double heldMax = gaugeValues(status, WORKING_MEMORY_GAUGE + "_max").sum();
        if (isNearLimit(WORKING_MEMORY_GAUGE, AlertThreshold.HELD_MEMORY_SHARE)
                || gaugeValues(status, WORKING_MEMORY_GAUGE)
                        .anyMatch(bytes -> bytes > AlertThreshold.HELD_MEMORY_USE_SHARE.value() * heldMax)) {
            issues.add(observed.newHealthIssue(
                    HealthIssueKind.HELD_MEMORY_FULL,
                    " has no memory left to track in-flight messages, so consumers receive fewer messages: start more"
                            + " consumers, or increase its heap"));
        }
        double lag = lagSeconds(seen);
        if (lag > AlertThreshold.REPLICA_LAG_SECONDS.value()
                && observed.unresponsiveMillis(seen).isEmpty()) {
            issues.add(observed.newHealthIssue(
                            HealthIssueKind.REPLICA_LAGS,
                            " has not replicated what its leader wrote in the last "
                                    + TextFormatting.formatTimeSpan(lag)
                                    + ". Check its disk and network. Do not restart another replica until this replica catches up")
                    .withDetail("seconds", lag));
        }
        double overdue = gaugeValues(status, "argosy_waiting_overdue_seconds").sum();
        if (overdue > AlertThreshold.OVERDUE_SECONDS.value()) {
            issues.add(new HealthIssue(
                            HealthIssueKind.DELAYED_LATE,
                            observed.group().name(),
                            "delayed messages in broker group "
                                    + observed.group().name() + " are "
                                    + TextFormatting.formatTimeSpan(overdue)
                                    + " overdue. Either the broker group cannot write to its log, or too many messages are due at once")
                    .withDetail("seconds", overdue));
        }
        return issues;
    }

    /** Returns the replica's replication lag, as measured by its leader. */
    private double lagSeconds(List<ObservedReplica> seen) {
        String id = Integer.toString(observed.replica().replicaId());
        return ObservedReplica.leaderOf(observed.group(), seen).stream()
                .flatMap(leader -> leader.getGaugesList().stream())
                .filter(gauge -> gauge.getName().equals("argosy_raft_follower_lag_seconds")
                        && gauge.getLabel().equals(id))
                .mapToDouble(GaugeValue::getValue)
                .sum();
    }

    private boolean isNearLimit(String gauge, AlertThreshold share) {
        return gaugeValues(status, gauge).sum()
                > share.value() * gaugeValues(status, gauge + "_max").sum();
    }

    private static DoubleStream gaugeValues(DescribeReplicaResponse status, String name) {
        return status.getGaugesList().stream()
                .filter(gauge -> gauge.getName().equals(name))
                .mapToDouble(GaugeValue::getValue);
    }
}
