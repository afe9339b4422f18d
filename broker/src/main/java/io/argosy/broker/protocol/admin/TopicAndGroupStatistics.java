package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.leases.FailingConsumerBackoff.BackoffStatus;
import io.argosy.broker.leader.session.GroupSubscriptions;
import io.argosy.broker.state.RetryCounts;
import io.argosy.broker.state.group.ConsumerGroupViews.GroupView;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.TopicProgress;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.GroupTopicFigures;
import io.argosy.proto.v1.LevelLag;
import io.argosy.proto.v1.PendingRetries;
import io.argosy.proto.v1.RefusedFilter;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.wire.name.ResourceNames;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Computes the message counts of topics and the lag of consumer groups from this replica's applied state. */
record TopicAndGroupStatistics(AdminDependencies dependencies) {

    TopicFigures topicStats(TopicView topic) {
        long messages = 0;
        long written = 0;
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            // Read the start offset before the end offset. Both can advance concurrently, so in the other order the
            // start could exceed the end.
            long first = dependencies.state().queues().minOffset(topic.topicId(), queueId);
            long end = dependencies.state().queues().maxOffset(topic.topicId(), queueId);
            messages += Math.max(0, end - first); // The topic may be deleted concurrently.
            written += end;
        }
        return TopicFigures.newBuilder()
                .setName(topic.name())
                .setMessages(messages)
                .setWritten(written)
                .setHasGaps(dependencies.state().queues().retainsGaps(topic))
                .build();
    }

    /** Returns the statistics of the consumer groups, in the order of {@code names}. */
    List<GroupFigures> statsOfGroups(List<String> names, Map<String, GroupSubscriptions> readings) {
        Map<String, Integer> clients = dependencies.leader().clients().countByGroup();
        return names.stream()
                .map(name -> groupStats(name, clients.getOrDefault(name, 0), Optional.ofNullable(readings.get(name))))
                .toList();
    }

    private GroupFigures groupStats(String name, int clients, Optional<GroupSubscriptions> reading) {
        var figures =
                GroupFigures.newBuilder().setName(name).setClients(clients).setDeadLetters(deadLetterCount(name));
        List<QueueView> queues = dependencies
                .state()
                .consumerGroups()
                .group(name)
                .map(GroupView::queues)
                .orElse(List.of());
        long lag = 0;
        long inFlight = 0;
        long done = 0;
        long deletedUnread = 0;
        OptionalLong oldestMillis = OptionalLong.empty();
        for (TopicProgress progress :
                TopicProgress.of(queues, dependencies.state().queues()::storeTimeMillisAt)) {
            lag += progress.lag();
            inFlight += progress.inFlight();
            done += progress.completedCount();
            deletedUnread += progress.deletedUnreadCount();
            oldestMillis = TopicProgress.earlier(oldestMillis, progress.oldestMillis());
            dependencies
                    .topics()
                    .topic(progress.topicId())
                    .ifPresent(topic -> figures.addTopics(topic.name())
                            .addByTopic(groupTopicStats(name, topic, progress, reading)
                                    .setHasUnknownLag(queues.stream()
                                            .anyMatch(queue -> queue.topicId() == topic.topicId()
                                                    && queue.lacksOffset()
                                                    && queue.unreadCount() > 0))
                                    .addAllLevels(laggingLevels(topic, queues))));
        }
        if (reading.filter(GroupSubscriptions::hasInvalidFilter).isPresent()) {
            figures.addAllRefusedFilters(rejectedFilters(name));
        }
        pendingRetries(name, queues).ifPresent(figures::setPendingRetries);
        return figures.setLag(lag)
                .addAllConflicts(dependencies.leader().remotingGroups().conflicts(name))
                .setInFlight(inFlight)
                .setDone(done)
                .setDeletedUnread(deletedUnread)
                .setOldestUnreadMillis(oldestMillis.orElse(0))
                .build();
    }

    private List<LevelLag> laggingLevels(TopicView topic, List<QueueView> queues) {
        if (!topic.isPriority()) {
            return List.of();
        }
        return queues.stream()
                .filter(queue -> queue.topicId() == topic.topicId() && queue.lag() > 0)
                .map(queue -> LevelLag.newBuilder()
                        .setLevel(queue.queueId())
                        .setLag(queue.lag())
                        .setInFlight(queue.inFlight())
                        .setOldestUnreadMillis(oldestMillis(queue).orElse(0))
                        .build())
                .toList();
    }

    OptionalLong oldestMillis(QueueView queue) {
        return TopicProgress.oldestMillis(queue, dependencies.state().queues()::storeTimeMillisAt);
    }

    private GroupTopicFigures.Builder groupTopicStats(
            String group, TopicView topic, TopicProgress progress, Optional<GroupSubscriptions> reading) {
        Optional<BackoffStatus> waiting = dependencies
                .consumeService()
                .inspector()
                .backoff(group, topic.topicId())
                .filter(any -> progress.lag() > 0);
        return GroupTopicFigures.newBuilder()
                .setTopic(topic.name())
                .setLag(progress.lag())
                .setOldestUnreadMillis(progress.oldestMillis().orElse(0))
                .setInFlight(progress.inFlight())
                .setSubscribed(reading.filter(read -> read.mightSubscribeTo(topic.name()))
                                .isPresent()
                        || isActiveRetryTopic(group, topic.name()))
                .setAllFailSinceMillis(waiting.map(BackoffStatus::sinceMillis).orElse(0L))
                .setAllFailRefused(
                        waiting.filter(BackoffStatus::lastFailureWasNack).isPresent())
                .setDone(progress.completedCount())
                .setDeletedUnread(progress.deletedUnreadCount())
                .setFailing(dependencies.state().consumerGroups().countFailingMessages(group, topic.topicId()))
                .setAbsentFilters(
                        progress.lag() > progress.inFlight()
                                ? dependencies.consumeService().inspector().countOfflineFilters(group, topic)
                                : 0);
    }

    /** Returns whether the topic is the retry topic of connected push consumers, whose recorded subscriptions omit it. */
    boolean isActiveRetryTopic(String group, String topic) {
        return topic.equals(ResourceNames.RETRY_PREFIX + group)
                && dependencies
                        .leader()
                        .remotingGroups()
                        .mode(group)
                        .filter(mode -> !mode.getPulling() && !mode.getBroadcasting())
                        .isPresent();
    }

    Optional<PendingRetries> pendingRetries(String group, List<QueueView> queues) {
        return RetryCounts.of(dependencies.state(), group, queues)
                .map(counts -> PendingRetries.newBuilder()
                        .setWaiting(counts.notYetDue())
                        .setDue(counts.dueUnacked())
                        .build());
    }

    List<RefusedFilter> rejectedFilters(String group) {
        return dependencies.leader().clients().invalidFilters(group).stream()
                .map(filter -> RefusedFilter.newBuilder()
                        .setClientId(filter.clientId())
                        .setTopic(filter.topic())
                        .setExpression(filter.expression())
                        .setSql(filter.sql())
                        .setReason(filter.reason())
                        .build())
                .toList();
    }

    private long deadLetterCount(String group) {
        return dependencies
                .topics()
                .topic(ResourceNames.DEAD_LETTER_PREFIX + group)
                .map(deadLetters -> topicStats(deadLetters).getMessages())
                .orElse(0L);
    }
}
