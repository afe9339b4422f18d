package io.argosy.broker.leader.consume;

import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.leader.core.RecentEntries;
import io.argosy.broker.leader.leases.ChangeProposer;
import io.argosy.broker.leader.leases.LiveTerm;
import io.argosy.broker.leader.leases.QueueMessages;
import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;

/** Decides where pull and remoting consumers start in a queue for which their consumer group has no offset. */
final class StartOffsets {

    private static final int SUBSCRIPTIONS_MAX = 10_000;

    private final Consuming consuming;

    /** Consumer groups that subscribed to a topic before it existed: all its messages are new to them. */
    private final RecentEntries<Boolean> awaited = new RecentEntries<>(SUBSCRIPTIONS_MAX);

    /** The time when a remoting consumer group began to read a topic, if it did so under this leader. */
    private final RecentEntries<Long> beganMillis = new RecentEntries<>(SUBSCRIPTIONS_MAX);

    /** The subscriptions whose start offsets are proposed and not yet applied. Used on the event loop only. */
    private final Set<LiveTerm.Key> proposed = new HashSet<>();

    StartOffsets(Consuming consuming) {
        this.consuming = consuming;
    }

    /** Records a subscription to a topic that may not exist yet. Thread-safe. */
    void subscribed(String group, String topic) {
        if (consuming.parts().topics().topic(topic).isEmpty()
                && consuming.policies().startsAtTheEnd(group)) {
            awaited.put(RecentEntries.key(group, topic), true);
        }
    }

    /**
     * Commits the end of every queue if the group starts at the latest message and has not read the topic, and then
     * runs the action on a worker. All queues are committed together, so a queue without an offset was added later.
     */
    void commitIfLatest(String group, TopicView topic, PendingRequest completion, Runnable action) {
        if (topic.name().startsWith(ResourceNames.RETRY_PREFIX)
                || !consuming.policies().startsAtTheEnd(group)
                || consuming.parts().applied().hasBegun(group, topic.topicId())) {
            action.run();
            return;
        }
        QueueMessages queues = consuming.queueMessages();
        boolean allNew = awaited.get(RecentEntries.key(group, topic.name())).isPresent();
        List<Long> starts = IntStream.range(0, topic.queueCount())
                .mapToObj(queueId -> allNew
                        ? queues.minOffset(topic.topicId(), queueId)
                        : queues.maxOffset(topic.topicId(), queueId))
                .toList();
        Runnable committed = () -> {
            awaited.remove(RecentEntries.key(group, topic.name()));
            consuming.parts().workers().execute(action);
        };
        LiveTerm.Key key = new LiveTerm.Key(group, topic.topicId());
        consuming.onLeaderLoop(completion, () -> commit(key, starts, completion, committed));
    }

    private void commit(LiveTerm.Key key, List<Long> starts, PendingRequest completion, Runnable committed) {
        ChangeProposer proposer = consuming.proposer();
        if (consuming.rejectIfOverloaded(completion)) {
            return;
        }
        if (!consuming.parts().applied().hasBegun(key.group(), key.topicId()) && proposed.add(key)) {
            for (int queueId = 0; queueId < starts.size(); queueId++) {
                proposer.now(
                        new QueueRef(key.group(), key.topicId(), queueId),
                        new ProgressChange.PullCommitted(starts.get(queueId)));
            }
            proposer.answer(outcome -> proposed.remove(key));
        }
        consuming.whenCommitted(completion, committed);
    }

    /**
     * Returns the oldest retained offset if a remoting consumer must start there although the queue's first message
     * has expired; empty if the client's own setting applies. On a worker.
     */
    OptionalLong oldestIfWanted(QueueRef queue) {
        AppliedProgress applied = consuming.parts().applied();
        QueueMessages queues = consuming.queueMessages();
        long oldest = queues.minOffset(queue.topicId(), queue.queueId());
        RecentEntries.Key key = RecentEntries.key(queue.group(), Integer.toString(queue.topicId()));
        boolean begun = applied.hasBegun(queue.group(), queue.topicId());
        if (!begun) {
            beganMillis.put(key, consuming.nowMillis());
        }
        // A member that starts later sees offsets in other queues, yet its queue's messages may predate the group.
        long since = beganMillis.get(key).orElseGet(() -> applied.createdMillis(queue.group()));
        boolean wanted = oldest > 0
                && (applied.settings(queue.group()).start().isPresent()
                        || (begun && queues.offsetAt(queue.topicId(), queue.queueId(), since) <= oldest));
        return wanted ? OptionalLong.of(oldest) : OptionalLong.empty();
    }
}
