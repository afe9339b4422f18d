package io.argosy.admin.health;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.proto.v1.MemberConflict;
import java.util.Optional;

/**
 * Turns conflicts between the consumers of one consumer group, such as different subscriptions or a shared client ID,
 * into health issues. Brokers report such conflicts for clients of RocketMQ's remoting protocol.
 */
public final class ConsumerConflictIssues {

    private static final String FIX_HINT = "Give all consumers of the group the same subscriptions, or use a separate"
            + " consumer group for each subscription.";

    private ConsumerConflictIssues() {}

    /** Returns empty for an unknown kind of conflict, which a newer broker may report. */
    public static Optional<HealthIssue> issueFor(String group, MemberConflict conflict) {
        String topic = conflict.getTopic();
        String client = conflict.getClientId();
        String detail = conflict.getDetail();
        String otherClient = conflict.getOtherClientId();
        String otherDetail = conflict.getOtherDetail();
        ObjectNode figures = JsonDocuments.newObject()
                .put("topic", topic)
                .put("client", client)
                .put("detail", detail);
        figures.put("otherClient", otherClient).put("otherDetail", otherDetail);
        return switch (conflict.getKind()) {
            case SAME_CLIENT_ID ->
                Optional.of(new HealthIssue(
                        HealthIssueKind.SAME_CLIENT_ID,
                        group,
                        "Two consumers, at " + detail + " and " + otherDetail + ", use the same client ID " + client
                                + ". Both read the same queues, so their messages are processed twice.",
                        "Give each process its own instance name, with setInstanceName or -Drocketmq.client.name.",
                        figures));
            case DIFFERENT_TOPICS ->
                Optional.of(new HealthIssue(
                        HealthIssueKind.DIFFERENT_TOPICS,
                        group,
                        "Consumer " + client + " subscribes to " + topic + ", but consumer " + otherClient
                                + " does not. No consumer reads the queues of " + topic + " that are assigned to "
                                + otherClient + ".",
                        FIX_HINT,
                        figures));
            case DIFFERENT_FILTERS ->
                Optional.of(new HealthIssue(
                        HealthIssueKind.DIFFERENT_FILTERS,
                        group,
                        "Consumers share the queues of " + topic + " but use different filters: " + client + " uses "
                                + detail + ", and " + otherClient + " uses " + otherDetail
                                + ". Each consumer permanently skips the messages in its queues that only the other"
                                + " filter matches. A push consumer with a SQL92 filter receives them instead.",
                        FIX_HINT,
                        figures));
            case DISJOINT_SUBSCRIPTIONS ->
                Optional.of(new HealthIssue(
                        HealthIssueKind.DISJOINT_SUBSCRIPTIONS,
                        group,
                        "Consumers have unrelated subscriptions: " + client + " reads " + detail + ", and "
                                + otherClient + " reads " + otherDetail
                                + ". Each subscription is served from all queues, but its messages and retries can be"
                                + " lost while only the other consumers are running.",
                        "Use a separate consumer group for each subscription.",
                        figures));
            case KIND_UNSPECIFIED, UNRECOGNIZED -> Optional.empty();
        };
    }
}
