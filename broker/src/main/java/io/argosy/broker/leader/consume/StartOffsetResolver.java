package io.argosy.broker.leader.consume;

import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.ProgressReplicator;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange.PullCommitted;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;

/** Decides where pull and remoting consumers start in a queue for which their consumer group has no offset. */
final class StartOffsetResolver {

    private static final int SUBSCRIPTIONS_MAX = 10_000;

    private final ConsumeService service;

    /** Consumer groups that subscribed to a topic before it existed: all its messages are new to them. */
    private final PerUserLruCache<Boolean> awaited = new PerUserLruCache<>(SUBSCRIPTIONS_MAX);

    /** The time when a remoting consumer group began to read a topic, if it did so under this leader. */
    private final PerUserLruCache<Long> beganMillis = new PerUserLruCache<>(SUBSCRIPTIONS_MAX);

    /** The subscriptions whose start offsets are proposed and not yet applied. Used on the event loop only. */
    private final Set<GroupTopicKey> proposed = new HashSet<>();

    StartOffsetResolver(ConsumeService service) {
        this.service = service;
    }

    /** Records a subscription to a topic that may not exist yet. Thread-safe. */
    void subscribed(String group, String topic) {
        if (service.parts().topics().topic(topic).isEmpty()
                && service.policies().startsAtLatest(group)) {
            awaited.put(PerUserLruCache.key(group, topic), true);
        }
    }

    /**
     * Commits the end offset of every queue as the start position, if the group starts at the latest message and has
     * never read the topic. Then runs the action on a worker. All queues are committed together, so a queue without an
     * offset must have been added later.
     */
    void commitIfLatest(String group, TopicView topic, PendingRequest completion, Runnable action) {
        if (topic.name().startsWith(ResourceNames.RETRY_PREFIX)
                || !service.policies().startsAtLatest(group)
                || service.parts().applied().hasProgress(group, topic.topicId())) {
            action.run();
            return;
        }
        QueueMessageSource queues = service.queueMessages();
        boolean allNew = awaited.get(PerUserLruCache.key(group, topic.name())).isPresent();
        List<Long> starts = IntStream.range(0, topic.queueCount())
                .mapToObj(queueId -> allNew
                        ? queues.minOffset(topic.topicId(), queueId)
                        : queues.maxOffset(topic.topicId(), queueId))
                .toList();
        Runnable committed = () -> {
            awaited.remove(PerUserLruCache.key(group, topic.name()));
            service.parts().workers().execute(action);
        };
        GroupTopicKey key = new GroupTopicKey(group, topic.topicId());
        service.onLeaderLoop(completion, () -> commit(key, starts, completion, committed));
    }

    private void commit(GroupTopicKey key, List<Long> starts, PendingRequest completion, Runnable committed) {
        ProgressReplicator proposer = service.proposer();
        if (service.rejectIfOverloaded(completion)) {
            return;
        }
        if (!service.parts().applied().hasProgress(key.group(), key.topicId()) && proposed.add(key)) {
            for (int queueId = 0; queueId < starts.size(); queueId++) {
                proposer.now(
                        new GroupQueueKey(key.group(), key.topicId(), queueId), new PullCommitted(starts.get(queueId)));
            }
            proposer.onCommit(outcome -> proposed.remove(key));
        }
        service.whenCommitted(completion, committed);
    }

    /**
     * Returns the oldest retained offset if a remoting consumer must start there, in a queue whose first messages have
     * expired. Returns empty if the client's own start setting applies. Runs on a worker.
     */
    OptionalLong oldestIfWanted(GroupQueueKey queue) {
        ConsumerGroupTable applied = service.parts().applied();
        QueueMessageSource queues = service.queueMessages();
        long oldest = queues.minOffset(queue.topicId(), queue.queueId());
        PerUserLruCache.Key key = PerUserLruCache.key(queue.group(), Integer.toString(queue.topicId()));
        boolean begun = applied.hasProgress(queue.group(), queue.topicId());
        if (!begun) {
            beganMillis.put(key, service.nowMillis());
        }
        // Offsets in other queues do not prove that this queue's messages are new to the group, so compare their time
        // with the time when the group began to read.
        long since = beganMillis.get(key).orElseGet(() -> applied.createdMillis(queue.group()));
        boolean wanted = oldest > 0
                && (applied.settings(queue.group()).start().isPresent()
                        || (begun && queues.offsetAt(queue.topicId(), queue.queueId(), since) <= oldest));
        return wanted ? OptionalLong.of(oldest) : OptionalLong.empty();
    }
}
