package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.group.AppliedProgress.Refused;
import io.argosy.broker.state.topic.Topics;
import io.argosy.proto.v1.GroupFailure;
import io.argosy.wire.protocol.FailureText;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts a consumer group's messages that await redelivery, grouped by the failure reason that the consumer reported.
 */
record GroupFailures(AppliedProgress progress, Topics topics) {

    private static final int LOOKS_MAX = 2000;
    private static final int KINDS_MAX = 10;

    /** Returns the failure reasons that the caller may read, most frequent first. */
    List<GroupFailure> of(String group, ContentRights rights) {
        List<Refused> refused = progress.refused(group, topicId -> rights.readsFailures(topicId, group), LOOKS_MAX);
        Map<Refused, GroupFailure.Builder> byKind = new LinkedHashMap<>();
        for (Refused message : refused) {
            String kind = FailureText.kind(message.failure());
            GroupFailure.Builder counted = byKind.computeIfAbsent(
                    new Refused(message.topicId(), kind),
                    first -> GroupFailure.newBuilder()
                            .setTopic(topics.nameOf(message.topicId()))
                            .setFailure(message.failure())
                            .setMore(refused.size() == LOOKS_MAX));
            counted.setMessages(counted.getMessages() + 1);
            if (!counted.getFailure().equals(message.failure())) {
                counted.setFailure(kind);
            }
        }
        return byKind.values().stream()
                .map(GroupFailure.Builder::build)
                .sorted(Comparator.comparingLong(GroupFailure::getMessages).reversed())
                .limit(KINDS_MAX)
                .toList();
    }
}
