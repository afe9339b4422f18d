package io.argosy.broker.state.release;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.Release;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.pending.WaitingMessages;
import io.argosy.broker.state.queue.PublishApplier;
import io.argosy.broker.state.queue.PublishApplier.Slot;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.TagHashes;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.Entry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Applies RELEASE entries: if the command's precondition still holds, enqueues its messages and atomically applies the
 * accompanying state change.
 */
public record ReleaseApplier(
        TopicTable topics,
        QueueIndex queues,
        AppliedProgress progress,
        WaitingMessages waiting,
        PublishApplier published,
        FeatureLevel features)
        implements CommandApplier {

    /** The result of applying a RELEASE entry. */
    public enum Outcome {
        DONE,
        /** The precondition no longer holds, because another entry came first or this entry is a duplicate. */
        NO_CAUSE,
        NO_SUCH_QUEUE,
        /** An atomic send was not applied, because only some of its messages were duplicates. */
        SOME_STORED
    }

    /**
     * The result of an atomic send.
     *
     * @param slots the location of each message, whether stored now or earlier; empty unless the outcome is DONE
     */
    public record Placed(Outcome outcome, List<Slot> slots) {}

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.RELEASE);
    }

    @Override
    public void reload(StateStore store) {}

    @Override
    public Object sequence(Entry entry, ByteBuffer payload, long entryTimeMillis) {
        Release release = Release.decode(payload);
        PublishBatch batch = release.messages();
        if (release.cause() instanceof Release.Together together) {
            return together(together, batch, entry.index(), entryTimeMillis);
        }
        Optional<TopicView> topic = topics.stored(batch.topicId()).filter(found -> found.hasQueue(batch.queueId()));
        if (release.cause() instanceof Release.Due due) {
            return deliver(due, batch, topic, entry.index(), entryTimeMillis);
        }
        // Reject a deleted target topic: the source message would be acknowledged, and its copy lost with the topic.
        if (topic.isEmpty() || topic.get().isDeleted()) {
            return Outcome.NO_SUCH_QUEUE;
        }
        if (!progress.bury(release.cause().movedMessage().orElseThrow(), entryTimeMillis)) {
            return Outcome.NO_CAUSE;
        }
        append(topic.get(), batch, 0, batch.count(), entry.index(), entryTimeMillis);
        return Outcome.DONE;
    }

    /** Applies an atomic send. All checks run before any state changes, so it takes effect entirely or not at all. */
    private Placed together(Release.Together together, PublishBatch batch, long logIndex, long entryTimeMillis) {
        List<Slot> before = published.findStored(batch, together.places(), entryTimeMillis);
        if (before.size() == batch.count()) {
            return new Placed(Outcome.DONE, before);
        }
        if (!before.isEmpty()) {
            return new Placed(Outcome.SOME_STORED, List.of());
        }
        if (!together.places().stream().allMatch(this::exists)) {
            return new Placed(Outcome.NO_SUCH_QUEUE, List.of());
        }
        if (!together.settled().stream().allMatch(progress::stands)) {
            return new Placed(Outcome.NO_CAUSE, List.of());
        }
        together.settled().forEach(settled -> progress.bury(settled, entryTimeMillis));
        return new Placed(Outcome.DONE, published.storeTogether(batch, together.places(), logIndex, entryTimeMillis));
    }

    private boolean exists(Release.Place place) {
        return topics.topic(place.topicId())
                .filter(topic -> topic.hasQueue(place.queueId()))
                .isPresent();
    }

    /**
     * Enqueues the messages that are still pending. Messages for a purged topic are dropped. A soft-deleted topic still
     * receives them, because it may be restored.
     */
    private Outcome deliver(
            Release.Due due, PublishBatch batch, Optional<TopicView> topic, long logIndex, long entryTimeMillis) {
        int first = 0;
        for (int i = 0; i <= batch.count(); i++) {
            if (i == batch.count() || !waiting.take(due.tickets().get(i), entryTimeMillis)) {
                if (topic.isPresent() && i > first) {
                    append(topic.get(), batch, first, i - first, logIndex, entryTimeMillis);
                }
                first = i + 1;
            }
        }
        return topic.isPresent() ? Outcome.DONE : Outcome.NO_SUCH_QUEUE;
    }

    private void append(
            TopicView topic, PublishBatch batch, int first, int count, long logIndex, long entryTimeMillis) {
        // Below this feature level, no replica indexed the message groups of messages that return to their topic, so
        // they were not ordered.
        TagHashes groups =
                topic.isFifo() && features.isOn(Feature.TOGETHER) ? TagHashes.ofGroups(batch) : TagHashes.NONE;
        queues.append(topic, batch.queueId(), logIndex, first, count, entryTimeMillis, batch::tagHash, groups);
    }

    @Override
    public void index(StateStore.Batch batch) {}
}
