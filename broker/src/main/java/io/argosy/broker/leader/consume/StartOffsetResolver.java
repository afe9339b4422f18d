package io.argosy.broker.leader.consume;

import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.group.ConsumerKind;
import io.argosy.broker.leader.group.ReadState.Verdict;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.ProgressReplicator;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.leader.leases.StartOffsetSource;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange.PullCommitted;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.name.ResourceNames;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Chooses where a consumer starts to read a queue if its consumer group has no committed offset there.
 */
public final class StartOffsetResolver {

    private static final int SUBSCRIPTIONS_MAX = 10_000;

    private final ConsumeContext shared;
    private final TopicStartTimes startTimes;

    /** Subscriptions that predate their topic. They start at its first message, even if set to the latest. */
    private final PerUserLruCache<Boolean> awaitedTopics = new PerUserLruCache<>(SUBSCRIPTIONS_MAX);

    /** When each consumer group first read each topic through remoting, if this replica was the leader then. */
    private final PerUserLruCache<Long> firstReadMillis = new PerUserLruCache<>(SUBSCRIPTIONS_MAX);

    /** Prevents proposing start offsets again before they are applied. Used on the event loop only. */
    private final Set<GroupTopicKey> proposedKeys = new HashSet<>();

    StartOffsetResolver(ConsumeContext shared, TopicStartTimes startTimes) {
        this.startTimes = startTimes;
        this.shared = shared;
    }

    /** If the topic does not exist yet, makes the consumer group start at its first message. Thread-safe. */
    public void onSubscribed(String group, String topic) {
        if (shared.dependencies().topics().topic(topic).isEmpty()
                && shared.deliverySettings().startsAtLatest(group)) {
            awaitedTopics.put(PerUserLruCache.key(group, topic), true);
        }
    }

    /**
     * Commits the current end of every queue as the consumer group's start position, and then runs the action on a
     * worker thread. Commits only if the consumer group starts at the latest message and has never read the topic. All
     * queues are committed at once, so any queue without an offset must have been added to the topic later. A queue
     * whose offset was reset keeps it.
     */
    void commitIfStartingAtLatest(String group, TopicView topic, PendingRequest completion, Runnable action) {
        if (topic.name().startsWith(ResourceNames.RETRY_PREFIX)
                || !shared.deliverySettings().startsAtLatest(group)
                || shared.dependencies().groupTable().hasTopicStart(group, topic.topicId())) {
            action.run();
            return;
        }
        QueueMessageSource queues = shared.queueMessages();
        boolean allNew =
                awaitedTopics.get(PerUserLruCache.key(group, topic.name())).isPresent();
        long nowMillis = shared.nowMillis();
        List<Long> ownStarts = IntStream.range(0, topic.queueCount())
                .mapToObj(queueId -> allNew
                        ? queues.contiguousStart(topic.topicId(), queueId)
                        : queues.stableOffset(topic.topicId(), queueId))
                .toList();
        Runnable committed = () -> {
            awaitedTopics.remove(PerUserLruCache.key(group, topic.name()));
            shared.dependencies().workers().execute(action);
        };
        GroupTopicKey key = new GroupTopicKey(group, topic.topicId());
        StartOffsetSource source = allNew ? StartOffsetSource.NONE : startTimes;
        var _ = source.earlierStarts(group, topic, nowMillis).thenAccept(earlier -> {
            List<Long> starts = IntStream.range(0, ownStarts.size())
                    .mapToObj(
                            queueId -> Math.min(ownStarts.get(queueId), earlier.getOrDefault(queueId, Long.MAX_VALUE)))
                    .toList();
            shared.progress().runAsLeader(completion, () -> commit(key, starts, completion, committed));
        });
    }

    private void commit(GroupTopicKey key, List<Long> starts, PendingRequest completion, Runnable committed) {
        ProgressReplicator replicator = shared.replicator();
        if (shared.progress().rejectIfOverloaded(completion)) {
            return;
        }
        ConsumerGroupTable groupTable = shared.dependencies().groupTable();
        if (!groupTable.hasTopicStart(key.group(), key.topicId()) && proposedKeys.add(key)) {
            for (int queueId = 0; queueId < starts.size(); queueId++) {
                var queue = new GroupQueueKey(key.group(), key.topicId(), queueId);
                if (groupTable
                        .copyProgress(queue)
                        .filter(QueueProgress::hasPosition)
                        .isEmpty()) {
                    replicator.enqueueUrgently(queue, new PullCommitted(starts.get(queueId)));
                }
            }
            replicator.onCommit(outcome -> proposedKeys.remove(key));
        }
        shared.progress().runAfterCommit(completion, committed);
    }

    /**
     * Chooses where a RocketMQ remoting consumer starts in a queue that has no committed offset. This matters if
     * retention has already deleted the queue's first messages. Runs on a worker thread.
     *
     * @return the oldest retained offset if the consumer must start there; empty if the client's own start setting
     *     applies
     */
    OptionalLong earliestStartOffset(GroupQueueKey queue) {
        ConsumerGroupTable groupTable = shared.dependencies().groupTable();
        QueueMessageSource queues = shared.queueMessages();
        long oldest = queues.contiguousStart(queue.topicId(), queue.queueId());
        PerUserLruCache.Key key = PerUserLruCache.key(queue.group(), Integer.toString(queue.topicId()));
        boolean begun = groupTable.hasPosition(queue.group(), queue.topicId());
        if (!begun) {
            firstReadMillis.put(key, shared.nowMillis());
        }
        // Find out when the consumer group began to read the topic. If this queue's oldest message was stored after
        // that time, the consumer group must not miss it, and starts there.
        long since = firstReadMillis.get(key).orElseGet(() -> groupTable.createdMillis(queue.group()));
        boolean wanted = oldest > 0
                && (groupTable.settings(queue.group()).start().isPresent()
                        || (begun && queues.offsetAt(queue.topicId(), queue.queueId(), since) <= oldest));
        return wanted ? OptionalLong.of(oldest) : OptionalLong.empty();
    }

    /**
     * Stores a consumer group's start offsets in these topics now, instead of at its first poll. Affects only a
     * consumer group without offsets that starts at the latest message, or reads a {@code refuse} topic. Thread-safe.
     *
     * <p>A RocketMQ SimpleConsumer polls the cluster's broker groups one at a time, so its first poll may arrive here
     * late. Without this call, it would miss the messages that were stored, or deleted as read, before that poll.
     */
    public void storeStartOffsets(String user, String group, Set<String> topics) {
        if (ResourceNames.isToolConsumerGroup(group)) {
            return;
        }
        boolean startsAtLatest = shared.deliverySettings().startsAtLatest(group);
        for (String name : topics) {
            shared.dependencies()
                    .topics()
                    .topic(name)
                    .filter(topic -> startsAtLatest || topic.rejectsWhenFull())
                    .filter(topic -> !shared.dependencies().groupTable().hasTopicStart(group, topic.topicId())
                            && shared.groups().verdict(ConsumerKind.LEASE, group, name) == Verdict.ADMIT)
                    .filter(topic -> fitsQuota(user, group))
                    .ifPresent(topic -> {
                        shared.enableAppendNotifications();
                        shared.term()
                                .executeAsLeader(
                                        () -> shared.term()
                                                .withSubscription(group, topic, subscription -> {}, () -> {}),
                                        () -> {});
                    });
        }
    }

    /** Storing the offsets creates the consumer group. The consumer gets the error with its first receive. */
    private boolean fitsQuota(String user, String group) {
        return shared.dependencies()
                .topicAccess()
                .reserveQuota(() -> new AuthenticationResult(user, ""), Resource.GROUP, group)
                .isEmpty();
    }
}
