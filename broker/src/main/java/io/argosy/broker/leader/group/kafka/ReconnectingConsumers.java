package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.consume.ProgressLog;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.group.ConsumerGroupTable;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Reserves topics for the RocketMQ and Argosy consumers that a new leader does not know yet. Event loop only. */
final class ReconnectingConsumers {
    private final ProgressLog progress;
    private final ConsumerGroupTable table;
    private final Predicate<String> mayHaveOtherConsumers;
    private Set<String> awaitedGroups = Set.of();
    private long deadlineNanos;

    ReconnectingConsumers(ProgressLog progress, Predicate<String> mayHaveOtherConsumers) {
        this.progress = progress;
        this.table = progress.dependencies().groupTable();
        this.mayHaveOtherConsumers = mayHaveOtherConsumers;
    }

    void onElected() {
        awaitedGroups = table.groups().stream().filter(mayHaveOtherConsumers).collect(Collectors.toSet());
        deadlineNanos = progress.loop().nanoTime() + ClientRegistry.NEW_LEADER_GRACE.toNanos();
    }

    /** Throws a retriable error if consumers of the previous leader may still be reading one of the topics. */
    void requireNoneExpected(String group, List<String> topics) {
        if (awaitedGroups.contains(group)
                && progress.loop().nanoTime() - deadlineNanos < 0
                && topics.stream()
                        .flatMap(name -> progress.dependencies().topics().topic(name).stream())
                        .anyMatch(topic -> table.hasPosition(group, topic.topicId()))) {
            throw new BrokerError(
                    ErrorCode.HA_NOT_AVAILABLE,
                    "the leader has just changed, and RocketMQ or Argosy consumers of consumer group " + group
                            + " may still be reconnecting: Kafka consumers wait for up to "
                            + ClientRegistry.NEW_LEADER_GRACE.toSeconds() + " seconds");
        }
    }
}
