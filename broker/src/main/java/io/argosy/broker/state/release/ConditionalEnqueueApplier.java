package io.argosy.broker.state.release;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.queue.EntryShares;
import io.argosy.broker.state.queue.MessageTtls;
import io.argosy.broker.state.queue.PublishApplier;
import io.argosy.broker.state.queue.PublishApplier.MessageLocation;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.TagHashes;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Applies {@link ConditionalEnqueue} commands (RELEASE entries). If the command's precondition still holds, it enqueues
 * the messages and atomically applies the accompanying state change, such as an acknowledgement.
 */
public record ConditionalEnqueueApplier(
        TopicTable topics,
        QueueIndex queues,
        ConsumerGroupTable groupTable,
        PendingMessageTable pendingTable,
        PublishApplier publishApplier,
        FeatureLevel features)
        implements CommandApplier {

    /**
     * The result of applying a {@link ConditionalEnqueue} command, which appends messages only if its precondition
     * holds.
     */
    public enum Outcome {
        DONE,
        /**
         * Nothing was enqueued. The command also had to acknowledge a delivered message, but the consumer's lease
         * (temporary claim) on that message is no longer the expected one. Either another log entry changed the lease
         * first, or this command is a duplicate.
         */
        NO_CAUSE,
        NO_SUCH_QUEUE,
        /** An atomic send was rejected because some of its messages, but not all, had been stored before. */
        SOME_STORED
    }

    /**
     * The result of an atomic send, which publishes to several queues and acknowledges input messages in one step.
     *
     * @param locations the queue and offset of each message, whether stored now or by an earlier attempt; empty unless the
     *     outcome is DONE
     */
    public record AtomicSendResult(Outcome outcome, List<MessageLocation> locations) {}

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.RELEASE);
    }

    @Override
    public void reload(StateStore store) {}

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        ConditionalEnqueue release = ConditionalEnqueue.decode(payload);
        PublishBatch batch = release.messages();
        if (release.cause() instanceof ConditionalEnqueue.AtomicSend together) {
            return applyAtomicSend(together, batch, entry, entryTimeMillis);
        }
        Optional<TopicView> topic =
                topics.topicIncludingDeleted(batch.topicId()).filter(found -> found.hasQueue(batch.queueId()));
        if (release.cause() instanceof ConditionalEnqueue.PendingDue due) {
            return enqueueDueMessages(due, batch, topic, entry, entryTimeMillis);
        }
        if (release.cause() instanceof ConditionalEnqueue.Imported imported) {
            return topic.isPresent() ? enqueueImported(imported, batch, topic.get(), entry) : Outcome.NO_SUCH_QUEUE;
        }
        // This command moves a message into or out of a dead-letter queue. Reject it if the target topic is deleted:
        // the original would be acknowledged, and its copy lost with the topic.
        if (topic.isEmpty() || topic.get().isDeleted() || topic.get().isImporting()) {
            return Outcome.NO_SUCH_QUEUE;
        }
        if (release.cause() instanceof ConditionalEnqueue.Expired expired) {
            int first = 0;
            int i = 0;
            while (i <= batch.count()) {
                int acked = i == batch.count()
                        ? 0
                        : groupTable.ackExpiredMessages(expired.originals().subList(i, batch.count()));
                if (acked == 0) {
                    if (first < i) {
                        append(topic.get(), batch, first, i - first, MessageTtls.NONE, entry, entryTimeMillis);
                    }
                    first = i + 1;
                }
                i += Math.max(1, acked);
            }
            return Outcome.DONE;
        }
        if (!groupTable.ackLeasedMessage(
                release.cause().deadLetteredOrRedrivenMessage().orElseThrow())) {
            return Outcome.NO_CAUSE;
        }
        append(topic.get(), batch, 0, batch.count(), MessageTtls.NONE, entry, entryTimeMillis);
        return Outcome.DONE;
    }

    /** A range has one store time, so the messages of each time get their own. */
    private Outcome enqueueImported(
            ConditionalEnqueue.Imported imported, PublishBatch batch, TopicView topic, LogEntry entry) {
        if (!topic.isImporting() || queues.nextOffset(topic, batch.queueId()) != imported.firstOffset()) {
            queues.countUnindexedEntry(topic.topicId(), entry.index(), EntryShares.entryBytes(entry, features));
            return Outcome.NO_CAUSE;
        }
        List<Long> times = imported.storeMillis();
        TagHashes groups = messageGroupsOf(topic, batch);
        int first = 0;
        for (int end = 1; end <= batch.count(); end++) {
            if (end == batch.count() || !times.get(end).equals(times.get(first))) {
                append(topic, batch, groups, first, end - first, MessageTtls.NONE, entry, times.get(first));
                first = end;
            }
        }
        return Outcome.DONE;
    }

    /** Checks all preconditions before changing any state, so that the send takes effect entirely or not at all. */
    private AtomicSendResult applyAtomicSend(
            ConditionalEnqueue.AtomicSend together, PublishBatch batch, LogEntry entry, long entryTimeMillis) {
        List<MessageLocation> before = publishApplier.findStoredLocations(batch, together.targets(), entryTimeMillis);
        if (before.size() == batch.count()) {
            return new AtomicSendResult(Outcome.DONE, before);
        }
        if (!before.isEmpty()) {
            return new AtomicSendResult(Outcome.SOME_STORED, List.of());
        }
        if (!together.targets().stream().allMatch(this::queueExists)) {
            return new AtomicSendResult(Outcome.NO_SUCH_QUEUE, List.of());
        }
        if (!together.ackedMessages().stream().allMatch(groupTable::hasLease)) {
            return new AtomicSendResult(Outcome.NO_CAUSE, List.of());
        }
        together.ackedMessages().forEach(groupTable::ackLeasedMessage);
        return new AtomicSendResult(
                Outcome.DONE, publishApplier.storeAtomicSend(batch, together.targets(), entry, entryTimeMillis));
    }

    private boolean queueExists(ConditionalEnqueue.QueueTarget place) {
        return topics.topicForSends(place.topicId())
                .filter(topic -> topic.hasQueue(place.queueId()))
                .isPresent();
    }

    /**
     * Appends delayed or transactional messages to their queue, skipping any that were already enqueued or canceled. If
     * the topic was deleted permanently, the messages are dropped. A soft-deleted topic still receives them, because it
     * may be restored.
     */
    private Outcome enqueueDueMessages(
            ConditionalEnqueue.PendingDue due,
            PublishBatch batch,
            Optional<TopicView> topic,
            LogEntry entry,
            long entryTimeMillis) {
        cancelRecalledCopies(due, batch, entryTimeMillis);
        MessageTtls ttls = MessageTtls.of(batch);
        int first = 0;
        for (int i = 0; i <= batch.count(); i++) {
            if (i == batch.count() || !pendingTable.markEnqueued(due.tickets().get(i), entryTimeMillis)) {
                if (topic.isPresent() && i > first) {
                    append(
                            topic.get(),
                            batch,
                            first,
                            i - first,
                            ttls.resolve(topic.get(), features),
                            entry,
                            entryTimeMillis);
                }
                first = i + 1;
            }
        }
        return topic.isPresent() ? Outcome.DONE : Outcome.NO_SUCH_QUEUE;
    }

    /** The leader has checked the messages too, but a recall can precede its command in the log. */
    private void cancelRecalledCopies(ConditionalEnqueue.PendingDue due, PublishBatch batch, long entryTimeMillis) {

        for (int i = 0; i < batch.count(); i++) {
            pendingTable.cancelIfRecalled(due.tickets().get(i), batch.message(i), entryTimeMillis);
        }
    }

    private void append(
            TopicView topic,
            PublishBatch batch,
            int first,
            int count,
            MessageTtls ttls,
            LogEntry entry,
            long entryTimeMillis) {
        append(topic, batch, messageGroupsOf(topic, batch), first, count, ttls, entry, entryTimeMillis);
    }

    /** Older broker versions do not index the ordering keys of this command, and all replicas must build the same index. */
    private TagHashes messageGroupsOf(TopicView topic, PublishBatch batch) {
        return topic.isFifo() && features.isOn(Feature.ATOMIC_SEND) ? TagHashes.ofMessageGroups(batch) : TagHashes.NONE;
    }

    private void append(
            TopicView topic,
            PublishBatch batch,
            TagHashes groups,
            int first,
            int count,
            MessageTtls ttls,
            LogEntry entry,
            long storeMillis) {
        int sizeBytes =
                EntryShares.bytesAttributedToMessages(EntryShares.entryBytes(entry, features), batch, first, count);
        queues.append(
                topic,
                batch.queueId(),
                entry.index(),
                first,
                count,
                storeMillis,
                batch::tagHash,
                groups,
                ttls,
                sizeBytes);
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {}
}
