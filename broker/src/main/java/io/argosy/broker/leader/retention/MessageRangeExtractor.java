package io.argosy.broker.leader.retention;

import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import java.nio.ByteBuffer;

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
        return MessageEntry.of(whole).slice(range, topic).copy();
    }
}
