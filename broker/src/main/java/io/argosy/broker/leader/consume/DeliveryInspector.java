package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.leases.FailingConsumerBackoff;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.leases.OfflineFilterBacklog;
import io.argosy.broker.leader.leases.OfflineFilterBacklogCounter;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.state.topic.TopicView;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Answers operators' questions about the delivery of messages to a consumer group. */
public record DeliveryInspector(LeaseContext leases, LeaderSubscriptions term) {

    /**
     * Lists the consumer group's message filters that no connected consumer uses, each with its backlog. A filter stays
     * in effect for a while after its last consumer has left, so that the messages that match it are not skipped.
     * Thread-safe.
     */
    public void listOfflineFilters(String group, Consumer<List<OfflineFilterBacklog>> callback) {
        OfflineFilterBacklogCounter.count(leases, group, callback);
    }

    /** Counts the consumer group's {@linkplain #listOfflineFilters offline filters} for the topic. Thread-safe. */
    public int countOfflineFilters(String group, TopicView topic) {
        return OfflineFilterBacklogCounter.countFilters(leases, group, topic);
    }

    /** Returns whether this is the last delivery attempt that the consumer group allows. Thread-safe. */
    public boolean isLastAttempt(String group, int attempt) {
        return leases.deliverySettings().isLastAttempt(group, attempt);
    }

    /** Returns the backoff status; empty if there is no backoff or this replica is not the leader. Thread-safe. */
    public Optional<FailingConsumerBackoff.BackoffStatus> backoff(String group, int topicId) {
        return term.backoff(new GroupTopicKey(group, topicId));
    }

    public QueueMessageSource queueMessages() {
        return leases.queueMessages();
    }
}
