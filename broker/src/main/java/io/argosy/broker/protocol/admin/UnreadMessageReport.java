package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.retention.TopicAtRisk;
import io.argosy.broker.leader.retention.WriteBlockedTopic;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.LocalHistory;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.DeletedUnread;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.FullTopic;
import io.argosy.proto.v1.TopicRisk;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Adds to a replica's description its history files, and the messages that are at risk, were deleted, or block sends. */
final class UnreadMessageReport {

    /** The most items in each list of losses or risks. */
    private static final int ITEMS_PER_LIST_MAX = 100;

    private UnreadMessageReport() {}

    static void addTo(DescribeReplicaResponse.Builder response, LeaderWiring leader) {
        response.addAllDeletedUnread(mostRecent(leader.deletionMonitor().losses().stream()
                .map(loss -> toProto(leader, loss.group(), loss.topic(), loss.messages()))));
        response.addAllDeletedWithoutGroup(mostRecent(leader.deletionMonitor().topicLosses().stream()
                .map(loss -> toProto(leader, "", loss.topic(), loss.messages()))));
        leader.gate()
                .fullTopics()
                .forEach(full -> response.addFullTopics(FullTopic.newBuilder()
                        .setTopic(full.topic().name())
                        .setGroup(full.blockingGroup().orElse(""))
                        .setIsShare(full.cause() != WriteBlockedTopic.Cause.RESERVE)
                        .setKeepsForever(full.topic().keepsAllWhenFull()
                                && full.cause() != WriteBlockedTopic.Cause.RESERVE
                                && full.isFilledByOwnMessages())
                        .setCompacted(full.topic().isCompacted())
                        .setAwaitsCoordinator(full.cause() == WriteBlockedTopic.Cause.OPEN_BRANCH)
                        .setIsNamespaceLimit(full.cause() == WriteBlockedTopic.Cause.NAMESPACE)
                        .setFailedMessageTopic(full.failedMessageTopic().orElse(""))
                        .setMostlyPending(full.isMostlyPending())
                        .setRemedy(full.isFilledByOwnMessages() ? "" : full.remedy())
                        .setReserveBytes(full.limitBytes())));
        Map<Boolean, List<TopicRisk>> risks = leader.topicsAtRisk().stream()
                .collect(Collectors.partitioningBy(
                        risk -> risk.consequence() == TopicAtRisk.Consequence.SHORTENS_RETENTION,
                        Collectors.mapping(UnreadMessageReport::toProto, Collectors.toList())));
        risks.forEach((shortensRetention, list) -> list.stream()
                .limit(ITEMS_PER_LIST_MAX)
                .forEach(shortensRetention ? response::addRetentionRisks : response::addTopicsAtRisk));
        leader.spaceMonitor().latestPolicy().ifPresent(policy -> response.setRetainedBytes(policy.retainedBytes()));
        LocalHistory history = leader.state().localHistory();
        response.setHistoryBytes(history.sizeBytes())
                .setMissingHistoryFiles(
                        history.missingFiles(HistoryFile.State.LIVE).size());
    }

    /** Returns the largest first. Large old losses must not displace a new one. */
    private static List<DeletedUnread> mostRecent(Stream<DeletedUnread> losses) {
        return losses.sorted(Comparator.comparingLong(DeletedUnread::getLastLossMillis)
                        .reversed())
                .limit(ITEMS_PER_LIST_MAX)
                .sorted(Comparator.comparingLong(DeletedUnread::getMessages).reversed())
                .toList();
    }

    private static DeletedUnread toProto(LeaderWiring leader, String group, TopicView topic, long messages) {
        return DeletedUnread.newBuilder()
                .setGroup(group)
                .setTopic(topic.name())
                .setMessages(messages)
                .setLastLossMillis(leader.state().consumerGroups().lastLossMillis(group, topic.topicId()))
                .build();
    }

    private static TopicRisk toProto(TopicAtRisk risk) {
        boolean isLimitedByReserve = risk.topic().rejectsWhenFull()
                && risk.shareBytes() <= risk.topic().reserveBytes();
        Optional<WriteBlockedTopic> byOthers = risk.expectedBlock().filter(block -> !block.isFilledByOwnMessages());
        Optional<String> group = risk.expectedBlock().isPresent()
                ? risk.expectedBlock().get().blockingGroup()
                : risk.backlog().slowestGroup();
        return TopicRisk.newBuilder()
                .setTopic(risk.topic().name())
                .setGroup(group.orElse(""))
                .setUnreadBytes(risk.backlog().unreadBytes())
                .setRetainedBytes(risk.backlog().retainedBytes())
                .setKeepsForever(risk.topic().keepsAllWhenFull() && !isLimitedByReserve && byOthers.isEmpty())
                .setCompacted(risk.topic().isCompacted())
                .setShareBytes(risk.shareBytes())
                .setIsProtected(risk.isBacklogProtected())
                .setConsequence(
                        switch (risk.consequence()) {
                            case DELETES_UNREAD -> TopicRisk.Consequence.CONSEQUENCE_DELETES_UNREAD;
                            case REJECTS_SENDS -> TopicRisk.Consequence.CONSEQUENCE_REJECTS_SENDS;
                            case SHORTENS_RETENTION -> TopicRisk.Consequence.CONSEQUENCE_SHORTENS_RETENTION;
                        })
                .setLargestTopic(risk.largestBacklog().topic().name())
                .setLargestStoredBytes(risk.largestBacklog().storedBytes())
                .build();
    }
}
