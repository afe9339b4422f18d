package io.argosy.broker.leader.consume;

import io.argosy.broker.api.Caller;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.topic.TopicView;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The part of the {@link ConsumeService} that the coordinator of Kafka consumer groups uses. Their commits share log
 * entries, and one order, with all other changes of consumer progress. Event loop only, unless noted.
 */
public final class ProgressLog {
    private final ConsumeService service;

    public ProgressLog(ConsumeService service) {
        this.service = service;
    }

    public ConsumeService.Dependencies dependencies() {
        return service.dependencies();
    }

    public EventLoop loop() {
        return service.loop();
    }

    /** Runs the action on the event loop, or fails the request if this replica is not the leader. Thread-safe. */
    public void runAsLeader(PendingRequest request, Runnable action) {
        service.runOnLeaderLoop(request, action);
    }

    /** Runs one of the two actions on the event loop. Thread-safe. */
    public void runAsLeader(Runnable action, Runnable otherwise) {
        service.term().executeAsLeader(action, otherwise);
    }

    /** Runs the action on a worker once a quorum has confirmed the leader, or fails the request. Thread-safe. */
    public void runAfterLeadershipConfirmed(PendingRequest request, Runnable action) {
        service.runAfterLeadershipConfirmed(request, action);
    }

    /** Calls the listener once all changes made so far are applied, or have failed. */
    public void onCommit(Consumer<Outcome<?>> listener) {
        service.replicator().onCommit(listener);
    }

    /** Charges a commit to the caller's quota. */
    public void chargeCommit(Caller caller, String group, Map<QueueName, CommittedOffset> offsets) {
        dependencies()
                .topicAccess()
                .logWrites()
                .chargeCommit(caller.identity().user(), group, offsets, this::endOffsetOf);
    }

    private long endOffsetOf(QueueName queue) {
        return dependencies()
                .topics()
                .topic(queue.topic())
                .filter(topic -> topic.hasQueue(queue.queueId()))
                .map(topic -> service.queueMessages().maxOffset(topic.topicId(), queue.queueId()))
                .orElse(-1L);
    }

    /** Runs the action once these offsets and all earlier changes are applied, or fails the request. */
    public void commit(Map<GroupQueueKey, CommittedOffset> offsets, PendingRequest request, Runnable action) {
        if (service.rejectIfOverloaded(request)) {
            return;
        }
        offsets.forEach(service.replicator()::enqueue);
        unloadPositions(offsets.keySet());
        service.runAfterProgressCommitted(request, action);
    }

    /** Drops the positions that former consumers, which acknowledged single messages, have left in memory. */
    public void unloadPositions(Set<GroupQueueKey> queues) {
        for (GroupQueueKey queue : queues) {
            GroupTopicKey key = new GroupTopicKey(queue.group(), queue.topicId());
            if (service.term().isLoaded(key)) {
                service.term().reopen(key);
            }
        }
    }

    /** Makes retention count the consumer group for the topic, without giving it an offset to resume at. */
    public void subscribe(String group, int topicId) {
        if (!dependencies().groupTable().hasProgress(group, topicId)
                && !service.replicator().isOverloaded()) {
            GroupQueueKey queue = new GroupQueueKey(group, topicId, 0);
            service.term()
                    .whenLeading(
                            () -> service.replicator().enqueue(queue, ProgressChange.Advanced.SUBSCRIBED), () -> {});
        }
    }

    /** Returns whether the consumer group has a remoting member or a waiting receive request for the topic. */
    public boolean isBeingRead(String group, TopicView topic) {
        return service.isReadViaRemoting(group, topic.name())
                || service.term().hasWaiters(new GroupTopicKey(group, topic.topicId()));
    }
}
