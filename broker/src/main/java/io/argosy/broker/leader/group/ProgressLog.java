package io.argosy.broker.leader.group;

import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.DownloadRetry;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.leases.ProgressReplicator;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Runs consumers' requests on the leader's event loop, and replicates their changes of progress. All kinds of consumer
 * share its log entries, and one order. Event loop only, unless noted.
 */
public record ProgressLog(LeaseContext context, LeaderSubscriptions subscriptions) {

    public EventLoop loop() {
        return context.loop();
    }

    /** Runs the action on the event loop, or fails the request if this replica is not the leader. Thread-safe. */
    public void runAsLeader(PendingRequest request, Runnable action) {
        subscriptions.executeAsLeader(action, request::notLeader);
    }

    /** Calls the listener once all changes made so far are applied, or have failed. */
    public void onCommit(Consumer<Outcome<?>> listener) {
        context.replicator().onCommit(listener);
    }

    /** Runs the action on a worker after a leadership confirmation that concurrent requests share. Thread-safe. */
    public void runAfterLeadershipConfirmed(PendingRequest completion, Runnable action) {
        runAsLeader(completion, () -> {
            var _ = subscriptions
                    .leadershipConfirmation()
                    .thenComposeAsync(confirmed -> DownloadRetry.run(action, context.workers()), context.workers())
                    .whenComplete((done, failure) -> {
                        if (failure != null && failure.getCause() instanceof CorruptEntryException unreadable) {
                            completion.reject(
                                    ErrorCode.INTERNAL_ERROR,
                                    "messages cannot be read now: " + unreadable.getMessage());
                        } else if (failure != null) {
                            completion.notLeader();
                        }
                    });
        });
    }

    /** Runs the action once all progress changes proposed so far are committed, or else fails the request. */
    public void runAfterCommit(PendingRequest completion, Runnable action) {
        onCommit(outcome -> {
            if (outcome.isDone()) {
                action.run();
            } else if (outcome instanceof Outcome.NotLeader) {
                completion.notLeader();
            } else {
                completion.reject(ErrorCode.HA_NOT_AVAILABLE, "the log accepts no entries now; retry the request");
            }
        });
    }

    /** Rejects the request and returns true if too many progress updates await replication. */
    public boolean rejectIfOverloaded(PendingRequest completion) {
        if (!context.replicator().isOverloaded()) {
            return false;
        }
        completion.reject(ProgressReplicator.overloadError());
        return true;
    }

    /** Creates the consumer group if necessary, and then runs the action or fails the request. Thread-safe. */
    public void ensureGroupThenRun(String group, PendingRequest completion, Runnable action) {
        if (context.groupTable().exists(group)) {
            action.run();
            return;
        }
        runAsLeader(completion, () -> {
            if (!rejectIfOverloaded(completion)) {
                subscriptions.ensureGroup(group);
                runAfterCommit(completion, action);
            }
        });
    }

    /** Charges a commit to the caller's quota. */
    public void chargeCommit(Caller caller, String group, Map<QueueName, CommittedOffset> offsets) {
        context.logWrites().chargeCommit(caller.identity().user(), group, offsets, this::endOffsetOf);
    }

    private long endOffsetOf(QueueName queue) {
        return context.topics()
                .topic(queue.topic())
                .filter(topic -> topic.hasQueue(queue.queueId()))
                .map(topic -> context.queueMessages().maxOffset(topic.topicId(), queue.queueId()))
                .orElse(-1L);
    }

    /** Runs the action once these offsets and all earlier changes are applied, or fails the request. */
    public void commit(Map<GroupQueueKey, CommittedOffset> offsets, PendingRequest request, Runnable action) {
        if (rejectIfOverloaded(request)) {
            return;
        }
        offsets.forEach(context.replicator()::enqueue);
        unloadPositions(offsets.keySet());
        runAfterCommit(request, action);
    }

    /** Drops the positions that former consumers, which acknowledged single messages, have left in memory. */
    public void unloadPositions(Set<GroupQueueKey> queues) {
        for (GroupQueueKey queue : queues) {
            GroupTopicKey key = new GroupTopicKey(queue.group(), queue.topicId());
            if (subscriptions.isLoaded(key)) {
                subscriptions.reopen(key);
            }
        }
    }

    /** Makes retention count the consumer group for the topic, without giving it an offset to resume at. */
    public void subscribe(String group, int topicId) {
        subscribe(group, topicId, ProgressChange.Advanced.SUBSCRIBED);
    }

    /** Like {@link #subscribe(String, int)}, for a consumer group of another broker group, which has not read the stored messages. */
    public void adoptSubscription(String group, int topicId) {
        subscribe(group, topicId, ProgressChange.Advanced.READS_IN_PEER);
    }

    private void subscribe(String group, int topicId, ProgressChange change) {
        if (!context.groupTable().hasProgress(group, topicId)
                && !context.replicator().isOverloaded()) {
            GroupQueueKey queue = new GroupQueueKey(group, topicId, 0);
            subscriptions.whenLeading(() -> context.replicator().enqueue(queue, change), () -> {});
        }
    }
}
