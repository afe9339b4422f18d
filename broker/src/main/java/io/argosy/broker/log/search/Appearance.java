package io.argosy.broker.log.search;

import io.argosy.broker.state.command.Release;
import io.argosy.broker.state.command.Until;
import io.argosy.broker.state.pending.WaitingMessage;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A message as an entry of the log brings it: a message that waited, or became a dead letter, has several.
 *
 * @param ordinal of the message in its entry
 * @param timestampMillis the leader's clock
 * @param topicId where it goes
 * @param until what it waits for; empty if it does not
 * @param cause why it comes now, if it was there before or comes with others
 * @param bytes of an apache.rocketmq.v2.Message
 */
record Appearance(
        long logIndex,
        long term,
        int ordinal,
        long timestampMillis,
        int topicId,
        int queueId,
        Optional<Until> until,
        Optional<Release.Cause> cause,
        ByteBuffer bytes) {

    /** Under which it waits, if it does. */
    long ticket() {
        return WaitingMessage.ticket(logIndex, ordinal);
    }

    /** For those that remember many: a message may be large. */
    Appearance withoutBytes() {
        return new Appearance(
                logIndex, term, ordinal, timestampMillis, topicId, queueId, until, cause, ByteBuffer.allocate(0));
    }

    Position position() {
        return new Position(logIndex, ordinal);
    }
}
