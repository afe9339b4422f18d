package io.argosy.broker.state.queue;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A message of the log.
 *
 * @param bytes of an apache.rocketmq.v2.Message; a view of the entry, which it keeps in memory while it is held, or,
 *     out of a compact batch, bytes of its own
 * @param timestampMillis entry time
 * @param targetGroup the consumer group that the message was redriven to; empty if it is for all groups
 */
public record StoredMessage(
        long offset, ByteBuffer bytes, long timestampMillis, long logIndex, int ordinal, Optional<String> targetGroup) {

    /** A message for all consumer groups. */
    public StoredMessage(long offset, ByteBuffer bytes, long timestampMillis, long logIndex, int ordinal) {
        this(offset, bytes, timestampMillis, logIndex, ordinal, Optional.empty());
    }

    /** Whether the message may be delivered to the consumer group. */
    public boolean isFor(String group) {
        return targetGroup.isEmpty() || targetGroup.get().equals(group);
    }
}
