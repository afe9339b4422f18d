package io.argosy.admin.health;

import io.argosy.admin.format.JsonDocuments;
import io.argosy.proto.v1.DeletedUnread;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.FullTopic;
import io.argosy.wire.name.ShellQuoting;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Detects health issues about unread messages: retention has deleted them, or they fill the log and block new messages.
 */
public final class UnreadRetentionIssues {

    private UnreadRetentionIssues() {}

    /**
     * Returns the issues that the replicas report.
     *
     * @param answers the statuses of the replicas of one broker group
     */
    public static List<HealthIssue> of(List<DescribeReplicaResponse> answers) {
        List<HealthIssue> issues = new ArrayList<>();
        Map<String, DeletedUnread> most = new TreeMap<>();
        for (DescribeReplicaResponse own : answers) {
            own.getFullTopicsList()
                    .forEach(full -> issues.add(full(full, own.getDiskState().equals("FULL"))));
            // Each replica counts the messages deleted unread only since it last started, so keep the largest count.
            own.getDeletedUnreadList()
                    .forEach(each -> most.merge(
                            each.getGroup() + "/" + each.getTopic(),
                            each,
                            (one, other) -> one.getMessages() >= other.getMessages() ? one : other));
        }
        most.values().forEach(each -> issues.add(lost(each)));
        return issues;
    }

    private static HealthIssue full(FullTopic full, boolean stopsAll) {
        return new HealthIssue(
                HealthIssueKind.TOPIC_FULL,
                full.getTopic(),
                "topic " + full.getTopic()
                        + " rejects new messages, because it must keep the messages that consumer group "
                        + full.getGroup() + " has not read"
                        + (stopsAll
                                ? ". Later messages in the log cannot be deleted either, which blocks all topics"
                                : "")
                        + "; start more consumers of " + full.getGroup(),
                "",
                JsonDocuments.object().put("group", full.getGroup()).put("topic", full.getTopic()));
    }

    private static HealthIssue lost(DeletedUnread lost) {
        return new HealthIssue(
                HealthIssueKind.LOST_UNREAD,
                lost.getGroup(),
                lost.getMessages() + " messages of topic " + lost.getTopic()
                        + " were deleted before the consumer group read them.",
                "argosy group describe " + ShellQuoting.quoteLast(lost.getGroup()) + " shows its offsets.",
                JsonDocuments.object()
                        .put("group", lost.getGroup())
                        .put("topic", lost.getTopic())
                        .put("messages", lost.getMessages()));
    }
}
