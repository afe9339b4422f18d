package io.argosy.broker.log.search;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishMultiQueue;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.message.CompactBatchExpander;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Extracts the messages that match a search from a log entry.
 *
 * @param topics resolves topic IDs to names, because batches from the Argosy client store only the ID
 */
record EntryMessageExtractor(TopicCatalog topics) {

    /**
     * Passes the log entry's matching messages to {@code found}, in order. This may include messages that never reached
     * a queue, such as duplicates.
     */
    void find(LogEntry entry, SearchMatcher matcher, Consumer<MessageLogOccurrence> found) {
        if (entry.type() != EntryType.COMMAND) {
            return;
        }
        ByteBuffer payload = entry.payload();
        switch (Command.kindOf(payload)) {
            case PUBLISH ->
                single(entry, PublishBatch.of(payload), Optional.empty(), none -> Optional.empty(), matcher, found);
            case PUBLISH_COMPACT ->
                compact(entry, CompactBatch.of(payload), 0, Optional::empty, none -> Optional.empty(), matcher, found);
            case PUBLISH_MULTI -> {
                int firstOrdinal = 0;
                for (CompactBatch batch : PublishMultiQueue.decode(payload).batches()) {
                    compact(entry, batch, firstOrdinal, Optional::empty, none -> Optional.empty(), matcher, found);
                    firstOrdinal += batch.count();
                }
            }
            case HOLD_COMPACT -> {
                StorePendingBatch hold = StorePendingBatch.decode(payload);
                IntFunction<Optional<PendingReleaseCondition>> until = ordinal -> Optional.of(hold.until(ordinal));
                compact(entry, hold.batch(), 0, Optional::empty, until, matcher, found);
            }
            case RELEASE_COMPACT -> {
                ReleasePendingBatch release = ReleasePendingBatch.decode(payload);
                Supplier<Optional<ConditionalEnqueue.Cause>> cause = () -> Optional.of(release.cause());
                compact(entry, release.batch(), 0, cause, none -> Optional.empty(), matcher, found);
            }
            case HOLD -> {
                StorePendingMessages hold = StorePendingMessages.decode(payload);
                single(
                        entry,
                        hold.messages(),
                        Optional.empty(),
                        ordinal -> Optional.of(hold.conditions().get(ordinal)),
                        matcher,
                        found);
            }
            case RELEASE -> {
                ConditionalEnqueue release = ConditionalEnqueue.decode(payload);
                Optional<ConditionalEnqueue.Cause> cause = Optional.of(release.cause());
                single(entry, release.messages(), cause, none -> Optional.empty(), matcher, found);
            }
            default -> {
                // Other commands contain no messages.
            }
        }
    }

    private static void single(
            LogEntry entry,
            PublishBatch batch,
            Optional<ConditionalEnqueue.Cause> cause,
            IntFunction<Optional<PendingReleaseCondition>> until,
            SearchMatcher matcher,
            Consumer<MessageLogOccurrence> found) {
        List<ConditionalEnqueue.QueueTarget> places = cause.filter(ConditionalEnqueue.AtomicSend.class::isInstance)
                .map(together -> ((ConditionalEnqueue.AtomicSend) together).targets())
                .orElseGet(() ->
                        List.of(new ConditionalEnqueue.QueueTarget(batch.topicId(), batch.queueId(), batch.count())));
        ByteBuffer bytes = batch.encode();
        int position = batch.messagesPosition();
        int ordinal = 0;
        for (ConditionalEnqueue.QueueTarget target : places) {
            for (int left = target.count(); left > 0; left--) {
                int length = batch.messageLength(ordinal);
                if (matcher.matches(bytes, position, length, target.topicId())) {
                    ByteBuffer own = ByteBuffer.allocate(length)
                            .put(bytes.slice(position, length))
                            .flip();
                    found.accept(new MessageLogOccurrence(
                            entry.index(),
                            entry.term(),
                            ordinal,
                            batch.timestampMillis(),
                            target.topicId(),
                            target.queueId(),
                            until.apply(ordinal),
                            cause,
                            own));
                }
                position += length;
                ordinal++;
            }
        }
    }

    /**
     * Finds the matching messages in a batch from the Argosy client. Finds none if the topic is deleted or the bodies
     * cannot be decompressed.
     *
     * @param firstOrdinal the position of the batch's first message among all messages of the log entry
     */
    private void compact(
            LogEntry entry,
            CompactBatch batch,
            int firstOrdinal,
            Supplier<Optional<ConditionalEnqueue.Cause>> cause,
            IntFunction<Optional<PendingReleaseCondition>> until,
            SearchMatcher matcher,
            Consumer<MessageLogOccurrence> found) {
        List<Integer> ordinals = new ArrayList<>();
        matcher.findIn(batch, ordinals::add);
        if (ordinals.isEmpty()) {
            return;
        }
        Optional<CompactBatchExpander> expansion = topics.topic(batch.topicId())
                .map(TopicView::name)
                .flatMap(name -> batch.openBodies().map(bodies -> new CompactBatchExpander(batch, bodies, name)));
        Optional<ConditionalEnqueue.Cause> why = cause.get();
        expansion.ifPresent(open -> ordinals.forEach(ordinal -> found.accept(new MessageLogOccurrence(
                entry.index(),
                entry.term(),
                firstOrdinal + ordinal,
                Command.timestampMillisOf(entry.payload()),
                batch.topicId(),
                batch.queueId(),
                until.apply(ordinal),
                why,
                open.message(ordinal)))));
    }
}
