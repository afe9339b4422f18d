package io.argosy.admin.health;

import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.proto.v1.DescribeReplicaResponse;
import java.util.List;

/** Detects a lower storage limit that waits for the end of its grace period. Only the leader reports one. */
record PendingLimitCheck(ObservedReplica observed, DescribeReplicaResponse status) {

    List<HealthIssue> findIssues() {
        return status.getGaugesList().stream()
                .filter(gauge -> gauge.getName().equals("argosy_log_limit_pending_bytes") && gauge.getValue() > 0)
                .map(gauge -> issueOf((long) gauge.getValue()))
                .toList();
    }

    private HealthIssue issueOf(long limitBytes) {
        String group = observed.group().name();
        return new HealthIssue(
                HealthIssueKind.LIMIT_FALLS_SOON,
                group,
                "the storage limit of broker group " + group + " falls to " + TextFormatting.formatSize(limitBytes)
                        + " within an hour, and then deletes needed messages or rejects sends.",
                "Let the consumers catch up, or raise raft.maxBytes and run 'argosy raft reload' for each replica.",
                JsonDocuments.newObject().put("limitBytes", limitBytes));
    }
}
