package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.TraceSettings;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;

/** A single replica with retention and the send gate, whose consumer groups can expire. */
abstract class GatedHistoryFixture extends HistoryFixture {

    final Set<String> expiredGroups = new HashSet<>();
    private Runnable periodicMeasurement = () -> {};
    private Optional<TopicSpaceGate> gate = Optional.empty();

    @BeforeEach
    void wire() {
        leader.raft.trimOnlyWholeSegments();
        retention = leader.retention(
                LogCapacity.fixed(LIMIT_BYTES),
                LIMIT_BYTES / 32,
                expiredGroups::contains,
                (losses, full, then) -> then.run(),
                leader.clock);
        SpaceMonitor space = leader.spaceMonitor(LogCapacity.fixed(LIMIT_BYTES), expiredGroups::contains);
        TopicBacklogs backlogs = newBacklogs();
        var created = new TopicSpaceGate(
                leader.state, backlogs, space::limits, retention.gate(), new ManualTimers(), () -> true);
        leader.machine.onApplied(created::onApplied);
        gate = Optional.of(created);
        periodicMeasurement = backlogs::measureAll;
    }

    TopicBacklogs newBacklogs() {
        return new TopicBacklogs(
                leader.state,
                Optional.of(leader.messageLog),
                expiredGroups::contains,
                TraceSettings.DEFAULT,
                leader.clock,
                () -> 0);
    }

    @Override
    void restart() {
        super.restart();
        wire();
    }

    int createTopic(String name, FullLogPolicy whenFull) {
        return createTopic(name, 1, THREE_DAYS, whenFull);
    }

    TopicView topic(int topicId) {
        return leader.topics.topic(topicId).orElseThrow();
    }

    TopicBacklog backlog(int topicId) {
        return newBacklogs().backlogOf(topic(topicId));
    }

    /** Runs the periodic work of the broker, and returns why a send to the topic is then rejected. */
    Optional<String> rejection(int topicId) {
        TrimFixture.checkAsTheBrokerDoes(retention);
        periodicMeasurement.run();
        gate.orElseThrow().recheckBlockedTopics();
        return rejectionWithoutPeriodicWork(topicId);
    }

    Optional<String> rejectionWithoutPeriodicWork(int topicId) {
        return gate.orElseThrow().rejectionReason().or(() -> gate.orElseThrow().rejectionReason(topic(topicId)));
    }

    Optional<String> deadLetterRejection(int deadLetters, String origin) {
        return gate.orElseThrow().deadLetterRejectionReason(topic(deadLetters), origin);
    }

    Optional<String> redriveRejection(int deadLetters, int destination) {
        return gate.orElseThrow().redriveRejectionReason(deadLetters, topic(destination));
    }

    /** Sends single messages to queue 0 until one is rejected, and returns how many were accepted. */
    int offer(int topicId, int messagesMax) {
        int sent = 0;
        for (; sent < messagesMax && rejection(topicId).isEmpty(); sent++) {
            store(topicId, 1);
        }
        return sent;
    }

    /** Sends single messages, which the consumer group acknowledges at once. None may be rejected. */
    void sendAcknowledged(String group, int topicId, int messages) {
        for (int i = 0; i < messages; i++) {
            assertThat(rejection(topicId)).isEmpty();
            store(topicId, 1);
            acknowledge(group, topicId, leader.queues.maxOffset(topicId, 0) - 1, 1);
        }
    }

    void acknowledge(String group, int topicId, long first, int count) {
        change(group, topicId, new ProgressChange.Opened(0));
        change(group, topicId, new ProgressChange.Acked(first, count));
    }

    void change(String group, int topicId, ProgressChange change) {
        leader.commit(new UpdateConsumerProgress(
                now(), List.of(group), List.of(new QueueChange(new GroupQueueKey(group, topicId, 0), change))));
    }

    List<Long> offsets(int topicId) {
        return messages(topicId).stream()
                .filter(message -> !message.isLost())
                .map(StoredMessage::offset)
                .toList();
    }

    long lostCount(String group) {
        return leader.groupTable.group(group).orElseThrow().queues().stream()
                .mapToLong(queue -> queue.deletedUnreadCount())
                .sum();
    }
}
