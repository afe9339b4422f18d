package io.argosy.broker.log.search;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.message.CompactBatchExpander;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * Extracts the messages that match a search from a log entry.
 *
 * @param topics resolves topic IDs to names, because batches from the Argosy client store only the ID
 */
record EntryMessageExtractor(TopicCatalog topics, QueueIndex queues) {

    /** Visits the matches in order, including messages that never reached a queue, such as duplicates. */
    void find(LogEntry entry, SearchMatcher matcher, Consumer<MessageLogOccurrence> found) {
        for (MessageEntry messages : MessageEntry.allOf(entry)) {
            messages.visit(
                    batch -> findInMessages(entry, messages, batch, matcher, found),
                    batch -> findInCompactBatch(entry, messages, batch, matcher, found),
                    records -> findInRecords(entry, messages, records, matcher, found));
        }
    }

    private static void findInMessages(
            LogEntry entry,
            MessageEntry messages,
            PublishBatch batch,
            SearchMatcher matcher,
            Consumer<MessageLogOccurrence> found) {
        Optional<ConditionalEnqueue.Cause> cause = messages.enqueueCause();
        List<PendingReleaseCondition> conditions = null; // Decoded at the first match.
        List<ConditionalEnqueue.QueueTarget> places = cause.filter(ConditionalEnqueue.AtomicSend.class::isInstance)
                .map(together -> ((ConditionalEnqueue.AtomicSend) together).targets())
                .orElseGet(() ->
                        List.of(new ConditionalEnqueue.QueueTarget(batch.topicId(), batch.queueId(), batch.count())));
        ByteBuffer bytes = batch.encode();
        int position = batch.messagesPosition();
        int ordinal = 0;
        for (ConditionalEnqueue.QueueTarget target : places) {
            for (int left = target.messageCount(); left > 0; left--) {
                int length = batch.messageLength(ordinal);
                if (matcher.matches(bytes, position, length, target.topicId())) {
                    conditions = conditions == null ? messages.releaseConditions() : conditions;
                    ByteBuffer own = ByteBuffer.allocate(length)
                            .put(bytes.slice(position, length))
                            .flip();
                    found.accept(new MessageLogOccurrence(
                            entry.index(),
                            entry.term(),
                            ordinal,
                            cause.orElse(null) instanceof ConditionalEnqueue.Imported imported
                                    ? imported.storeMillis().get(ordinal)
                                    : batch.timestampMillis(),
                            target.topicId(),
                            target.queueId(),
                            conditions.isEmpty() ? Optional.empty() : Optional.of(conditions.get(ordinal)),
                            cause,
                            own));
                }
                position += length;
                ordinal++;
            }
        }
    }

    /** Finds nothing if the topic is deleted. */
    private void findInRecords(
            LogEntry entry,
            MessageEntry messages,
            PublishRecords records,
            SearchMatcher matcher,
            Consumer<MessageLogOccurrence> found) {
        List<Integer> ordinals = new ArrayList<>();
        matcher.findIn(records, index -> ordinals.add(messages.firstOrdinal() + index));
        if (records.batch().isTransactional()) {
            // Only committed records have an offset.
            ordinals.removeIf(ordinal -> queues.offsetOf(records.topicId(), records.queueId(), entry.index(), ordinal)
                    .isEmpty());
        }
        Optional<TopicView> topic = topics.topicIncludingDeleted(records.topicId());
        if (ordinals.isEmpty() || topic.isEmpty()) {
            return;
        }
        IntFunction<ByteBuffer> byOrdinal = messages.messages(topic.get().name());
        ordinals.forEach(ordinal -> found.accept(new MessageLogOccurrence(
                entry.index(),
                entry.term(),
                ordinal,
                records.timestampMillis(),
                records.topicId(),
                records.queueId(),
                Optional.empty(),
                Optional.empty(),
                byOrdinal.apply(ordinal))));
    }

    /** Finds nothing if the topic is deleted permanently or the bodies cannot be decompressed. */
    private void findInCompactBatch(
            LogEntry entry,
            MessageEntry messages,
            CompactBatch batch,
            SearchMatcher matcher,
            Consumer<MessageLogOccurrence> found) {
        List<Integer> ordinals = new ArrayList<>();
        matcher.findIn(batch, ordinals::add);
        if (ordinals.isEmpty()) {
            return;
        }
        Optional<CompactBatchExpander> expansion = topics.topicIncludingDeleted(batch.topicId())
                .map(TopicView::name)
                .flatMap(name -> batch.decompressBodies().map(bodies -> new CompactBatchExpander(batch, bodies, name)));
        Optional<ConditionalEnqueue.Cause> reason = messages.enqueueCause();
        List<PendingReleaseCondition> conditions = messages.releaseConditions();
        expansion.ifPresent(open -> ordinals.forEach(ordinal -> found.accept(new MessageLogOccurrence(
                entry.index(),
                entry.term(),
                messages.firstOrdinal() + ordinal,
                Command.timestampMillisOf(entry.payload()),
                batch.topicId(),
                batch.queueId(),
                conditions.isEmpty() ? Optional.empty() : Optional.of(conditions.get(ordinal)),
                reason,
                open.message(ordinal)))));
    }
}
