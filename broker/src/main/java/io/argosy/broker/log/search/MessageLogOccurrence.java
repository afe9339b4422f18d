package io.argosy.broker.log.search;

import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.pending.PendingMessage;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * One occurrence of a message in a log entry. A message that was delayed or moved to a dead-letter queue occurs several
 * times.
 *
 * @param ordinalInEntry the index of the message within its entry
 * @param timestampMillis the entry's time, by the leader's clock
 * @param topicId the destination topic
 * @param condition the condition that the message waits for; empty if it is enqueued immediately
 * @param cause why the message is enqueued, if it was stored before or is part of an atomic send
 * @param bytes the serialized {@code apache.rocketmq.v2.Message}
 */
record MessageLogOccurrence(
        long logIndex,
        long term,
        int ordinalInEntry,
        long timestampMillis,
        int topicId,
        int queueId,
        Optional<PendingReleaseCondition> condition,
        Optional<ConditionalEnqueue.Cause> cause,
        ByteBuffer bytes) {

    long pendingMessageTicket() {
        return PendingMessage.ticket(logIndex, ordinalInEntry);
    }

    /** Returns a copy without the message bytes, for callers that keep many occurrences in memory. */
    MessageLogOccurrence withoutBytes() {
        return new MessageLogOccurrence(
                logIndex,
                term,
                ordinalInEntry,
                timestampMillis,
                topicId,
                queueId,
                condition,
                cause,
                ByteBuffer.allocate(0));
    }

    SearchPosition position() {
        return new SearchPosition(logIndex, ordinalInEntry);
    }
}
