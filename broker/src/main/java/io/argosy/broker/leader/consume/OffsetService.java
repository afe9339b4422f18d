package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ConsumerOffsetApi;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.group.ConsumerKind;
import io.argosy.broker.leader.group.remoting.RemotingGroupRegistry;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Implements {@link ConsumerOffsetApi}. A request is validated on the calling thread. Offset commits then run on a
 * single event loop thread, which determines their order.
 */
record OffsetService(
        ConsumeContext shared,
        RecreatedTopicOffsetGuard offsetGuard,
        RestoredOffsetGuard restoreGuard,
        RemotingGroupRegistry remotingGroups,
        StartOffsetResolver startOffsets)
        implements ConsumerOffsetApi {

    @Override
    public void commit(CallContext context, GroupQueue target, long offset, Completion<EmptyResult> completion) {
        GroupQueueKey queue = authorize(context, target);
        ConsumeValidator.validateOffset(offset);
        ConsumerKind kind = target.usesRemotingProtocol() ? ConsumerKind.REMOTING : ConsumerKind.PULL;
        shared.groups()
                .admitToQueue(context, kind, queue.group(), target.queue().topic(), queue.queueId());
        RecreatedTopicOffsetGuard.ClientPosition reader =
                offsetGuard.clientPosition(context, topicOf(queue), queue.queueId(), target.usesRemotingProtocol());
        if (reader.isStaleCommit(offset)) {
            commitStartOfRecreatedTopic(queue, completion);
            return;
        }
        if (target.usesRemotingProtocol()) {
            restoreGuard.admitCommit(context, queue, offset);
        }
        reader.onCommitted(offset);
        long before = shared.dependencies().groupTable().pullOffset(queue).orElse(offset);
        Optional<ProgressChange> remotingChange = target.usesRemotingProtocol()
                ? Optional.of(progressChangeForRemotingCommit(queue, remotingGroups.commit(context, queue, offset)))
                : Optional.empty();
        shared.progress().runAsLeader(completion, () -> {
            shared.progress()
                    .chargeCommit(context, queue.group(), Map.of(target.queue(), new CommittedOffset(offset, "")));
            propose(queue, remotingChange.orElseGet(() -> progressChangeForPullCommit(queue, offset)), completion);
        });
        shared.dependencies().liveness().recordReceived(context.uniqueClientKey(), (int) Math.max(0, offset - before));
    }

    /** Replaces a commit meant for the deleted topic with offset 0, unless the new topic already has a commit. */
    private void commitStartOfRecreatedTopic(GroupQueueKey queue, Completion<EmptyResult> completion) {
        if (shared.dependencies().groupTable().copyProgress(queue).isPresent()) {
            completion.complete(EmptyResult.DONE);
        } else {
            shared.progress()
                    .runAsLeader(completion, () -> propose(queue, new ProgressChange.PullCommitted(0), completion));
        }
    }

    /**
     * Converts the offset commit of a consumer that uses RocketMQ's remoting protocol into a change of its consumer
     * group's progress. Other members of the group may acknowledge single messages, and their position in the queue is
     * stored separately. If so, the change moves that position to the committed offset too.
     *
     * <p>An operator's offset reset also sets that position, so a commit below it must be a reset itself. In the consumer
     * group's own retry topic, the position passes skipped retries without the consumer's knowledge, so it never goes back.
     */
    private ProgressChange progressChangeForRemotingCommit(GroupQueueKey queue, long offset) {
        QueueProgress progress = progressOf(queue);
        long position = progress.hasStartOffset() ? progress.resumeOffset().orElseThrow() : progress.baseOffset();
        if (offset < position && topicOf(queue).name().equals(ResourceNames.RETRY_PREFIX + queue.group())) {
            return new ProgressChange.PullCommitted(offset);
        }
        if (offset < position) {
            return new ProgressChange.OffsetReset(offset, progress.minValidReceiptNonce());
        }
        return progress.hasStartOffset()
                ? new ProgressChange.Skipped(offset)
                : new ProgressChange.PullCommitted(offset);
    }

    /**
     * Converts the offset commit of an Argosy pull consumer into a change of its consumer group's progress. A commit
     * below an operator's offset reset is a reset itself, so that lag and retention count the messages as unread again.
     * It leaves the position of consumers that acknowledge single messages unchanged if they are active or ahead. It never
     * raises that position, because the pull consumer's filter may have passed over messages that wait for them.
     */
    private ProgressChange progressChangeForPullCommit(GroupQueueKey queue, long offset) {
        if (!shared.term().isLoaded(new GroupTopicKey(queue.group(), queue.topicId()))) {
            QueueProgress progress = progressOf(queue);
            boolean onlyCommits = !progress.hasStartOffset()
                    || (!progress.hasLeases() && progress.pullOffset().orElse(0) >= progress.baseOffset());
            if (onlyCommits && offset < progress.baseOffset()) {
                return new ProgressChange.OffsetReset(offset, progress.minValidReceiptNonce());
            }
        }
        return new ProgressChange.PullCommitted(offset);
    }

    private QueueProgress progressOf(GroupQueueKey queue) {
        return shared.dependencies().groupTable().copyProgress(queue).orElseGet(QueueProgress::new);
    }

    private void propose(GroupQueueKey queue, ProgressChange change, Completion<EmptyResult> completion) {
        if (shared.progress().rejectIfOverloaded(completion)) {
            return;
        }
        shared.replicator().enqueue(queue, change);
        GroupTopicKey key = new GroupTopicKey(queue.group(), queue.topicId());
        if (!(change instanceof ProgressChange.PullCommitted) && shared.term().isLoaded(key)) {
            // Reload the consumer group's in-memory delivery state. Members that acknowledge single messages then also
            // continue at the committed offset.
            shared.term().reopen(key);
        }
        shared.progress().runAfterCommit(completion, () -> completion.complete(EmptyResult.DONE));
    }

    @Override
    public void fetchCommitted(CallContext context, GroupQueue target, Completion<Long> completion) {
        GroupQueueKey queue = authorize(context, target);
        TopicView topic = topicOf(queue);
        if (target.usesRemotingProtocol()) {
            offsetGuard.clientPosition(context, topic, queue.queueId(), true).clear();
        }
        Runnable respond = () -> respondWithOffset(context, queue, target.usesRemotingProtocol(), completion);
        shared.progress()
                .runAfterLeadershipConfirmed(
                        completion,
                        () -> startOffsets.commitIfStartingAtLatest(queue.group(), topic, completion, respond));
    }

    private void respondWithOffset(
            CallContext context, GroupQueueKey queue, boolean remoting, Completion<Long> completion) {
        if (remoting) {
            restoreGuard.onResumed(context, queue);
        }
        ConsumerGroupTable groupTable = shared.dependencies().groupTable();
        // A pull consumer's own commit applies even if it has not moved the consumers that acknowledge single messages.
        OptionalLong offset = remoting ? OptionalLong.empty() : groupTable.pullOffset(queue);
        if (offset.isEmpty()) {
            offset = progressOf(queue).resumeOffset();
        }
        if (offset.isEmpty() && remoting) {
            offset = startOffsets.earliestStartOffset(queue);
        }
        if (offset.isPresent()) {
            long resumeOffset = remotingGroups.onOffsetQuery(context, queue).orElse(0);
            long reported = Math.max(offset.getAsLong(), resumeOffset);
            restoreGuard.onOffsetReported(context, queue.topicId(), queue.queueId(), reported);
            completion.complete(reported);
        } else {
            completion.reject(
                    ErrorCode.OFFSET_NOT_FOUND, "group " + queue.group() + " committed no offset in this queue");
        }
    }

    @Override
    public void findOffset(CallContext context, OffsetQuery query, Completion<Long> completion) {
        ConsumeValidator.requireClientId(context);
        String name = query.queue().topic();
        Optional<TopicView> found =
                shared.dependencies().topicAccess().findAuthorizedTopic(context, Use.ACKNOWLEDGE, name);
        if (found.isEmpty() && ResourceNames.isDlqTopic(name)) {
            // Report offset 0 instead of an error. Clients see a dead-letter topic in the routing metadata even before
            // its first message has created it.
            shared.progress().runAfterLeadershipConfirmed(completion, () -> completion.complete(0L));
            return;
        }
        TopicView topic =
                found.orElseThrow(() -> shared.dependencies().topicAccess().missing(name));
        int queueId = ConsumeValidator.validateQueueId(topic, query.queue());
        if (query.position() == Position.TIMESTAMP && query.timestampMillis().isEmpty()) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST, "a policy of BEGINNING, END or TIMESTAMP with its time is required");
        }
        shared.progress().runAfterLeadershipConfirmed(completion, () -> {
            long offset = offsetOf(query, topic.topicId(), queueId);
            restoreGuard.onOffsetReported(context, topic.topicId(), queueId, offset);
            completion.complete(offset);
        });
    }

    private long offsetOf(OffsetQuery query, int topicId, int queueId) {
        QueueMessageSource queues = shared.queueMessages();
        return switch (query.position()) {
            case BEGINNING -> queues.contiguousStart(topicId, queueId);
            case OLDEST_STORED -> queues.minOffset(topicId, queueId);
            case END -> queues.stableOffset(topicId, queueId);
            case COMMITTED_END -> queues.committedEndOffset(topicId, queueId);
            case TIMESTAMP ->
                Math.min(
                        queues.stableOffset(topicId, queueId),
                        Math.max(
                                queues.contiguousStart(topicId, queueId),
                                queues.offsetAt(
                                        topicId,
                                        queueId,
                                        query.timestampMillis().orElseThrow())));
        };
    }

    private GroupQueueKey authorize(CallContext context, GroupQueue target) {
        ConsumeValidator.requireClientId(context);
        TopicAccessChecker topicAccess = shared.dependencies().topicAccess();
        String group = topicAccess.authorizeGroup(context, target.group());
        TopicView topic = topicAccess.requireAuthorizedTopic(
                context, Use.ACKNOWLEDGE, target.queue().topic());
        return new GroupQueueKey(group, topic.topicId(), ConsumeValidator.validateQueueId(topic, target.queue()));
    }

    private TopicView topicOf(GroupQueueKey queue) {
        Optional<TopicView> topic = shared.dependencies().topics().topic(queue.topicId());
        return topic.orElseThrow(() -> new BrokerError(ErrorCode.TOPIC_NOT_FOUND, "the topic was deleted"));
    }
}
