package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.group.ConsumerGroupRegistry;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.leases.ProgressReplicator;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.group.DeleteTopicProgress;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.topic.TopicView;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/** Implements the operators' commands that delete, restore or move the progress of a consumer group. */
public final class ConsumerGroupAdmin {

    private final LeaseContext context;
    private final ProgressReplicator replicator;
    private final LeaderSubscriptions term;
    private final ConsumerGroupRegistry groups;

    ConsumerGroupAdmin(ProgressLog progress, ConsumerGroupRegistry groups) {
        this.context = progress.context();
        this.replicator = context.replicator();
        this.term = progress.subscriptions();
        this.groups = groups;
    }

    /** How an operator changes the offset of a consumer group. */
    public enum ResetMode {
        /** Moves to the new offset, and forgets which messages are in flight or individually acknowledged. */
        SEEK,
        /** Skips the messages before the new offset. Later messages stay in flight or acknowledged. */
        SKIP
    }

    /**
     * Deletes a consumer group and its offsets, after the group's outstanding progress updates are committed. The
     * deletion is rejected while a consumer of the group is long polling. Thread-safe.
     */
    public void deleteGroup(String group, Consumer<Outcome<?>> callback) {
        deleteGroup(group, 0, callback);
    }

    /** @param untilMillis the time until which the deletion can be undone; 0 if it is permanent */
    public void deleteGroup(String group, long untilMillis, Consumer<Outcome<?>> callback) {
        deleteOrRestoreGroup(
                group, nonce -> new DeleteConsumerGroup(context.clock().millis(), group, nonce, untilMillis), callback);
    }

    /**
     * Restores a deleted consumer group under the given name. Like {@link #deleteGroup}, this is rejected while a
     * consumer is long polling under that name. A successful outcome carries an {@link UndoWindow.Result}. Thread-safe.
     */
    public void undeleteGroup(int groupId, String name, UndoWindow.Action step, Consumer<Outcome<?>> callback) {
        long now = context.clock().millis();
        deleteOrRestoreGroup(
                name,
                nonce -> RestoreOrPurgeDeleted.ofGroup(
                        now, groupId, step, now + UndoWindow.UNDELETE_PERIOD.toMillis(), nonce, name),
                callback);
    }

    /**
     * Deletes a consumer group, or undoes its deletion. Discards the group's in-memory state, and then proposes the
     * command to the Raft log.
     *
     * @param command builds the log command, given a new lease ID (the increasing number that is embedded in receipt
     *     handles)
     */
    private void deleteOrRestoreGroup(String group, LongFunction<Command> command, Consumer<Outcome<?>> callback) {
        runAsLeader(callback, () -> {
            if (groups.isInUse(group)) {
                callback.accept(retryLater("a consumer of group " + group + " is waiting for messages: stop it first"));
                return;
            }
            term.onGroupDeleted(group);
            replicator.onCommit(outcome -> {
                if (outcome.isDone()) {
                    proposeGroupDeleteOrRestore(group, command.apply(term.nextUniqueLeaseNonce()), callback);
                } else {
                    callback.accept(outcome);
                }
            });
        });
    }

    private void proposeGroupDeleteOrRestore(String group, Command command, Consumer<Outcome<?>> callback) {
        Consumer<Outcome<?>> onOutcome = outcome -> {
            // A consumer that arrived during replication may have reloaded the deleted group's offsets.
            term.onGroupDeleted(group);
            callback.accept(outcome);
        };
        context.proposer()
                .propose(command, Object.class, outcome -> context.loop().execute(() -> onOutcome.accept(outcome)));
    }

    /**
     * Deletes a consumer group's offsets in a topic, after the group's outstanding progress updates are committed. The
     * deletion is rejected while a consumer of the group is long polling the topic. Thread-safe.
     */
    public void deleteOffsets(String group, int topicId, Consumer<Outcome<?>> callback) {
        deleteOffsets(
                new GroupTopicKey(group, topicId),
                new DeleteTopicProgress(context.clock().millis(), group, topicId),
                callback);
    }

    /** Like {@link #deleteOffsets}, but only hides the offsets of some queues from Kafka consumers. Thread-safe. */
    public void deleteKafkaOffsets(
            String group, int topicId, List<GroupQueueKey> queues, Consumer<Outcome<?>> callback) {
        var changes = queues.stream()
                .map(queue -> new UpdateConsumerProgress.QueueChange(queue, CommittedOffset.DELETED))
                .toList();
        deleteOffsets(
                new GroupTopicKey(group, topicId),
                new UpdateConsumerProgress(context.clock().millis(), List.of(group), changes),
                callback);
    }

    private void deleteOffsets(GroupTopicKey key, Command command, Consumer<Outcome<?>> callback) {
        String group = key.group();
        runAsLeader(callback, () -> {
            if (term.hasWaiters(key) || !term.suspend(key)) {
                callback.accept(retryLater("a consumer of group " + group
                        + " is waiting for messages of the topic, or a seek is in progress: stop it first"));
                return;
            }
            replicator.onCommit(stored -> {
                if (!stored.isDone()) {
                    callback.accept(stored);
                    term.resumeAfterCommit(key, stored);
                } else if (term.isSuspended(key)) {
                    proposeOffsetDeletion(key, command, callback);
                } else {
                    callback.accept(ProgressReplicator.NOT_LEADER); // The leader's term has ended in the meantime.
                }
            });
        });
    }

    private void proposeOffsetDeletion(GroupTopicKey key, Command command, Consumer<Outcome<?>> callback) {
        Consumer<Outcome<?>> onOutcome = outcome -> {
            term.resume(key);
            callback.accept(outcome);
        };
        context.proposer().propose(command, outcome -> context.loop().execute(() -> onOutcome.accept(outcome)));
    }

    /**
     * Resets a consumer group's offsets in a topic. Delivery is suspended first, and the reset waits until earlier
     * acknowledgements and other progress updates are committed. The outcome {@code Busy} is not final: the reset is
     * retried, and takes effect unless the leader changes. Thread-safe.
     *
     * @param offsets the new offsets by queue ID
     */
    public void seek(
            String group, int topicId, ResetMode move, Map<Integer, Long> offsets, Consumer<Outcome<?>> callback) {
        GroupTopicKey key = new GroupTopicKey(group, topicId);
        whenSuspended(key, callback, () -> proposeSeek(key, move, offsets, callback));
    }

    /**
     * Acknowledges messages in a retry topic, so that the pulls of remoting consumers omit them. The outcomes are those of {@link #seek}.
     *
     * @param firstUnread the offset at which the consumer group continues
     */
    public void skipRetries(GroupQueueKey queue, long firstUnread, List<Long> offsets, Consumer<Outcome<?>> callback) {
        GroupTopicKey key = new GroupTopicKey(queue.group(), queue.topicId());
        whenSuspended(key, callback, () -> {
            if (context.groupTable()
                    .copyProgress(queue)
                    .filter(progress -> progress.pullOffset().isPresent())
                    .isEmpty()) {
                replicator.enqueueUrgently(queue, new ProgressChange.PullCommitted(firstUnread));
            }
            // The state needs a bit for each offset from the lowest unacknowledged one.
            replicator.enqueueUrgently(queue, new ProgressChange.Skipped(firstUnread));
            offsets.forEach(offset -> replicator.enqueueUrgently(queue, new ProgressChange.Acked(offset, 1)));
            replicator.onCommit(outcome -> {
                callback.accept(outcome);
                term.resumeAfterCommit(key, outcome);
            });
        });
    }

    /** Suspends delivery, and runs the change once the earlier progress is committed. The change must resume delivery. */
    private void whenSuspended(GroupTopicKey key, Consumer<Outcome<?>> callback, Runnable change) {
        runAsLeader(callback, () -> {
            if (!term.suspend(key)) {
                callback.accept(retryLater("another seek or skip of this group is in progress: try again in a moment"));
                return;
            }
            replicator.onCommit(outcome -> {
                if (!outcome.isDone()) {
                    term.resume(key);
                    // The offset reset was never proposed. Do not report Busy, because to the caller that would mean
                    // that the reset is still being retried.
                    callback.accept(outcome.isBusy() ? new Outcome.Unknown<>() : outcome);
                } else if (term.isSuspended(key)) {
                    change.run();
                } else {
                    // This replica lost its leadership during the wait. It may have been re-elected since, but the
                    // offset reset must start over.
                    callback.accept(ProgressReplicator.NOT_LEADER);
                }
            });
        });
    }

    private void proposeSeek(
            GroupTopicKey key, ResetMode move, Map<Integer, Long> offsets, Consumer<Outcome<?>> callback) {
        // In a FIFO topic, an offset reset must not break ordering. Messages that consumers are still processing
        // therefore stay marked as in flight. This needs a minimum feature level, because older brokers cannot tell
        // such messages from those delivered after the reset.
        boolean inOrder = context.deliverySettings().isFilterRetentionEnabled()
                && context.topics()
                        .topic(key.topicId())
                        .filter(TopicView::isFifo)
                        .isPresent();
        Map<Integer, QueueProgress> before = context.groupTable().copyProgress(key.group(), key.topicId());
        boolean received = before.values().stream().anyMatch(QueueProgress::hasStartOffset);
        // A start offset would make Kafka consumers read the other queues from their oldest messages.
        boolean omitsQueues = context.topics()
                .topic(key.topicId())
                .filter(topic -> offsets.size() < topic.queueCount())
                .isPresent();
        boolean leavesTopicUnread =
                omitsQueues && before.values().stream().noneMatch(QueueProgress::fixesTopicStart) && !received;
        long handlesFrom =
                leavesTopicUnread ? QueueProgress.NONCE_OF_RESET_AMONG_UNREAD_QUEUES : term.nextUniqueLeaseNonce();
        offsets.forEach((queueId, offset) -> {
            var queue = new GroupQueueKey(key.group(), key.topicId(), queueId);
            var plan = new OffsetResetPlan(
                    move, offset, handlesFrom, context.groupTable().keptEndOffsetOfReset(queue, offset));
            QueueProgress known = before.get(queueId);
            List<ProgressChange> changes;
            if ((known == null || known.resumeOffset().isEmpty()) && !received) {
                changes = plan.changesForNeverReadQueue(omitsQueues || !before.isEmpty());
            } else if (known != null && inOrder) {
                changes = plan.changesForFifoQueue(known, context.clock().millis());
            } else {
                changes = List.of(plan.toSingleChange());
            }
            changes.forEach(change -> replicator.enqueueUrgently(queue, change));
        });
        replicator.onCommit(sought -> {
            callback.accept(sought);
            term.resumeAfterCommit(key, sought);
        });
    }

    /** Runs the action on a worker once outstanding progress updates are applied. Only the leader waits. */
    public void runAfterProgressApplied(Runnable action) {
        Runnable onWorker = () -> context.workers().execute(action);
        term.executeAsLeader(() -> replicator.onCommit(outcome -> onWorker.run()), onWorker);
    }

    /** Runs an operator's command on the event loop if this replica is the leader, and otherwise fails it. */
    private void runAsLeader(Consumer<Outcome<?>> callback, Runnable command) {
        term.executeAsLeader(command, () -> callback.accept(ProgressReplicator.NOT_LEADER));
    }

    private static Outcome<?> retryLater(String reason) {
        return new Outcome.Rejected<>(BrokerError.retryLater(reason));
    }
}
