package io.argosy.broker.state.queue;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A message read from the log.
 *
 * @param bytes the serialized apache.rocketmq.v2.Message. It may be a view that keeps the whole log entry in memory,
 *     unless the message was converted from the Argosy client's batch format
 * @param timestampMillis the timestamp of the message's log entry
 * @param targetGroup the only consumer group that may receive the message, if it was moved back from that group's
 *     dead-letter queue; empty if it is for all groups
 */
public record StoredMessage(
        long offset, ByteBuffer bytes, long timestampMillis, long logIndex, int ordinal, Optional<String> targetGroup)
        implements StoredMessages {

    @Override
    public int count() {
        return 1;
    }

    @Override
    public int sizeBytes() {
        return bytes.remaining();
    }

    /** Returns whether the message was lost in a damaged backup, or skipped by an import. It then has no bytes, and every reader skips it. */
    public boolean isLost() {
        return bytes.capacity() == 0;
    }

    @Override
    public boolean isVisibleTo(String group) {
        return !isLost() && (targetGroup.isEmpty() || targetGroup.get().equals(group));
    }
}
