package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupTable.NackedMessage;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.proto.v1.GroupFailure;
import io.argosy.wire.protocol.ConsumerFailureText;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts a consumer group's messages that await redelivery, grouped by the failure reason that the consumer reported.
 */
record FailureReasonCounter(ConsumerGroupTable groupTable, TopicCatalog topics) {

    private static final int SCANNED_MESSAGES_MAX = 2000;
    private static final int REASONS_MAX = 10;

    /** Returns the failure reasons that the caller may read, most frequent first. */
    List<GroupFailure> countByReason(String group, MessageRedactionPolicy redaction) {
        List<NackedMessage> rejected = groupTable.nackedMessages(
                group, topicId -> redaction.canReadFailures(topicId, group), SCANNED_MESSAGES_MAX);
        Map<NackedMessage, GroupFailure.Builder> byKind = new LinkedHashMap<>();
        for (NackedMessage message : rejected) {
            String kind = ConsumerFailureText.failureKindOf(message.failure());
            GroupFailure.Builder counted = byKind.computeIfAbsent(
                    new NackedMessage(message.topicId(), kind),
                    first -> GroupFailure.newBuilder()
                            .setTopic(topics.nameOf(message.topicId()))
                            .setFailure(message.failure())
                            .setMore(rejected.size() == SCANNED_MESSAGES_MAX));
            counted.setMessages(counted.getMessages() + 1);
            if (!counted.getFailure().equals(message.failure())) {
                counted.setFailure(kind);
            }
        }
        return byKind.values().stream()
                .map(GroupFailure.Builder::build)
                .sorted(Comparator.comparingLong(GroupFailure::getMessages).reversed())
                .limit(REASONS_MAX)
                .toList();
    }
}
