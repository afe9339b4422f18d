package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.retention.TopicAtRisk;
import io.argosy.broker.leader.retention.WriteBlockedTopic;
import io.argosy.proto.v1.DeletedUnread;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.FullTopic;
import io.argosy.proto.v1.TopicRisk;

/** Adds to a replica's description the unread messages that are at risk, were deleted, or block sends. */
final class UnreadMessageReport {

    /** The most items in each list of losses or risks. */
    private static final int ITEMS_PER_LIST_MAX = 100;

    private UnreadMessageReport() {}

    static void addTo(DescribeReplicaResponse.Builder response, LeaderWiring leader) {
        leader.deletionMonitor().losses().stream()
                .limit(ITEMS_PER_LIST_MAX)
                .forEach(loss -> response.addDeletedUnread(DeletedUnread.newBuilder()
                        .setGroup(loss.group())
                        .setTopic(loss.topic().name())
                        .setMessages(loss.messages())));
        leader.deletionMonitor().topicLosses().stream()
                .limit(ITEMS_PER_LIST_MAX)
                .forEach(loss -> response.addDeletedWithoutGroup(
                        DeletedUnread.newBuilder().setTopic(loss.topic().name()).setMessages(loss.messages())));
        leader.gate()
                .fullTopics()
                .forEach(full -> response.addFullTopics(FullTopic.newBuilder()
                        .setTopic(full.topic().name())
                        .setGroup(full.group().orElse(""))
                        .setIsShare(full.cause() != WriteBlockedTopic.Cause.RESERVE)
                        .setReserveBytes(full.limitBytes())));
        leader.topicsAtRisk().stream()
                .filter(risk -> risk.consequence() != TopicAtRisk.Consequence.SHORTENS_RETENTION)
                .limit(ITEMS_PER_LIST_MAX)
                .forEach(risk -> response.addTopicsAtRisk(toProto(risk)));
    }

    private static TopicRisk toProto(TopicAtRisk risk) {
        return TopicRisk.newBuilder()
                .setTopic(risk.topic().name())
                .setGroup(risk.backlog().slowestGroup().orElse(""))
                .setUnreadBytes(risk.backlog().unreadBytes())
                .setShareBytes(risk.shareBytes())
                .setIsProtected(risk.isBacklogProtected())
                .setConsequence(
                        switch (risk.consequence()) {
                            case DELETES_UNREAD -> TopicRisk.Consequence.CONSEQUENCE_DELETES_UNREAD;
                            case REJECTS_SENDS -> TopicRisk.Consequence.CONSEQUENCE_REJECTS_SENDS;
                            case SHORTENS_RETENTION -> TopicRisk.Consequence.CONSEQUENCE_UNSPECIFIED;
                        })
                .setLargestTopic(risk.largestBacklog().topic().name())
                .setLargestStoredBytes(risk.largestBacklog().storedBytes())
                .build();
    }
}
