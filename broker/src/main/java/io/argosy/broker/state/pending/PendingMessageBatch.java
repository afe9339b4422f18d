package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The delayed or transactional messages of one log entry, all for the same queue. An instance is an immutable view of
 * the entry's payload.
 */
public interface PendingMessageBatch {

    /**
     * Wraps the payload of a log entry that stores delayed or transactional messages.
     *
     * @throws IllegalArgumentException if the payload is not a HOLD or HOLD_COMPACT command
     */
    static PendingMessageBatch of(ByteBuffer payload) {
        return Command.kindOf(payload) == Command.Kind.HOLD_COMPACT
                ? of(StorePendingBatch.decode(payload))
                : of(StorePendingMessages.decode(payload));
    }

    static PendingMessageBatch of(StorePendingMessages command) {
        return new PlainPendingBatch(command);
    }

    static PendingMessageBatch of(StorePendingBatch command) {
        return new CompactPendingBatch(command);
    }

    int topicId();

    int queueId();

    /** Returns the user who sent the messages; empty if unknown. */
    String user();

    /** Returns the number of messages, from 1 to 65535. */
    int count();

    /** Returns the total size of the messages as encoded in the log entry. */
    int sizeBytes();

    /** Returns the approximate total size of the messages if they were stored individually in the state store. */
    default int expandedBytes() {
        return sizeBytes();
    }

    PendingReleaseCondition releaseCondition(int ordinal);

    /** Returns the hash of a message's tag, as stored in the queue index. */
    int tagHash(int ordinal);

    /** Returns one serialized apache.rocketmq.v2.Message, which may be a view of the payload. */
    ByteBuffer message(int ordinal);

    /** Returns the entry's command if it holds a compact batch; empty if the messages are individually encoded. */
    default Optional<StorePendingBatch> compactCommand() {
        return Optional.empty();
    }

    /** Returns the entry's compact batch; empty if the messages are individually encoded. */
    default Optional<CompactBatch> asCompactBatch() {
        return compactCommand().map(StorePendingBatch::batch);
    }
}
