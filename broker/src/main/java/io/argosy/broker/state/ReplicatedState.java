package io.argosy.broker.state;

import io.argosy.broker.state.audit.ChangeLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.group.ConsumerRecords;
import io.argosy.broker.state.pending.WaitingMessages;
import io.argosy.broker.state.queue.CompactApplier;
import io.argosy.broker.state.queue.PublishApplier;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.release.ReleaseApplier;
import io.argosy.broker.state.settings.SharedSettings;
import io.argosy.broker.state.store.BrokerStateMachine;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.TopicTable;
import java.util.List;

/**
 * The broker's state machine and all of its command appliers. The server and the simulator both assemble the state
 * here, so the simulator runs the production wiring.
 */
public record ReplicatedState(
        BrokerStateMachine machine,
        FeatureLevel features,
        TopicTable topics,
        QueueIndex queues,
        PublishApplier published,
        CompactApplier compact,
        AppliedProgress progress,
        ReleaseApplier released,
        WaitingMessages waiting,
        SharedSettings settings,
        ChangeLog changes,
        ConsumerRecords consumers) {

    /** Creates all appliers and loads their persisted state from the store. */
    public static ReplicatedState of(StateStore store) {
        FeatureLevel features = new FeatureLevel(store);
        TopicTable topics = new TopicTable(store);
        QueueIndex queues = new QueueIndex(store, topics);
        WaitingMessages waiting = new WaitingMessages(store, features);
        queues.limitTrims(waiting::trimmable);
        PublishApplier published = new PublishApplier(store, topics, queues, waiting, features);
        CompactApplier compact = new CompactApplier(store, topics, queues, waiting, features);
        AppliedProgress progress = new AppliedProgress(
                store,
                topicId -> topics.stored(topicId).isPresent(),
                topicId -> topics.topic(topicId).isPresent(),
                queues,
                () -> features.isOn(Feature.ACK_TIMEOUT));
        topics.onDelete(progress::topicDeleted);
        topics.onReturn((topicId, renamed, entryTimeMillis) -> progress.topicReturned(topicId, entryTimeMillis));
        topics.onSpread(progress::topicSpread);
        ReleaseApplier released = new ReleaseApplier(topics, queues, progress, waiting, published, features);
        SharedSettings settings = new SharedSettings(store);
        ChangeLog changes = new ChangeLog(store);
        ConsumerRecords consumers = new ConsumerRecords(store);
        BrokerStateMachine machine = new BrokerStateMachine(
                store,
                List.of(
                        features, topics, queues, published, compact, progress, released, waiting, settings, changes,
                        consumers));
        return new ReplicatedState(
                machine, features, topics, queues, published, compact, progress, released, waiting, settings, changes,
                consumers);
    }
}
