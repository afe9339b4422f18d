package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.group.AppliedProgress.Refused;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.Topics;
import io.argosy.proto.v1.GroupFailure;
import io.argosy.wire.protocol.FailureText;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Counts the messages of a consumer group that wait for another attempt by what its consumers said of the last one. */
record GroupFailures(AppliedProgress progress, Topics topics) {

    private static final int LOOKS_MAX = 2000;
    private static final int KINDS_MAX = 10;

    /** The most frequent first, as far as the caller may read them. */
    List<GroupFailure> of(String group, ContentRights rights) {
        List<Refused> refused = progress.refused(group, topicId -> rights.readsFailures(topicId, group), LOOKS_MAX);
        Map<Refused, GroupFailure.Builder> byKind = new LinkedHashMap<>();
        for (Refused message : refused) {
            String kind = FailureText.kind(message.failure());
            GroupFailure.Builder counted = byKind.computeIfAbsent(
                    new Refused(message.topicId(), kind),
                    first -> GroupFailure.newBuilder()
                            .setTopic(name(message.topicId()))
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

    private String name(int topicId) {
        return topics.topic(topicId).map(TopicView::name).orElse("");
    }
}
