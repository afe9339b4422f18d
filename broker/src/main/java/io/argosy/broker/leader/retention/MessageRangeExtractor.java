package io.argosy.broker.leader.retention;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.MarkLost;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.message.CompactBatchExpander;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Cuts the messages of one queue out of a log entry, so that saving them does not copy the messages of other queues,
 * dropped duplicates or canceled messages.
 */
final class MessageRangeExtractor {

    private MessageRangeExtractor() {}

    /** Returns a command with the range's messages. It does not share its bytes with the entry. */
    static MessagePayload extract(ByteBuffer entryPayload, ConsecutiveMessageRange range, String topic) {
        MessagePayload whole = MessagePayload.of(entryPayload, range.firstOrdinal());
        // The saved offsets of a queue are consecutive, so lost messages are saved as their placeholder.
        if (MarkLost.matches(entryPayload)) {
            return whole.copy();
        }
        // A redriven message stays in its command, which names the only consumer group that may receive it.
        if (ConditionalEnqueue.targetGroupOf(whole.bytes()).isPresent()) {
            return whole.copy();
        }
        ByteBuffer messages = ConditionalEnqueue.publishPayload(whole.bytes());
        if (Command.kindOf(messages) == Command.Kind.PUBLISH) {
            PublishBatch part = PublishBatch.of(messages).part(range.firstOrdinal(), range.count());
            return new MessagePayload(part.encode(), range.firstOrdinal()).copy();
        }
        CompactBatch batch = CompactBatch.of(messages);
        return batch.count() == range.count()
                ? whole.copy()
                : singly(batch, range, whole, topic).orElseGet(whole::copy);
    }

    /** Converts a part of a compact batch to individual messages; empty if these are larger than the whole batch. */
    private static Optional<MessagePayload> singly(
            CompactBatch batch, ConsecutiveMessageRange range, MessagePayload whole, String topic) {
        // Decompression cannot fail, because the leader verified the message bodies before it stored the batch.
        var expander = new CompactBatchExpander(batch, batch.openBodies().orElseThrow(), topic);
        List<ByteBuffer> messages = new ArrayList<>();
        int bytes = 0;
        for (int i = 0; i < range.count(); i++) {
            messages.add(expander.message(range.firstOrdinal() - whole.firstOrdinal() + i));
            bytes += messages.get(i).remaining();
            if (PublishBatch.overheadBytes(range.count()) + bytes >= whole.sizeBytes()) {
                return Optional.empty();
            }
        }
        PublishBatch.Builder singles = new PublishBatch.Builder(
                batch.topicId(),
                batch.queueId(),
                batch.timestampMillis(),
                PublishBatch.ClientHash.NONE,
                range.count(),
                bytes);
        for (int i = 0; i < range.count(); i++) {
            singles.add(messages.get(i), 0, messages.get(i).remaining(), range.tagHash(i));
        }
        return Optional.of(new MessagePayload(singles.build().encode(), range.firstOrdinal()));
    }
}
