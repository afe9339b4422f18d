package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import java.nio.ByteBuffer;

/**
 * The delayed or transactional messages of a log entry that stores each one as a separate protobuf message (a HOLD
 * command).
 */
final class PlainPendingBatch implements PendingMessageBatch {

    private final StorePendingMessages command;
    private final PublishBatch batch;
    private final ByteBuffer payload;
    /** The byte position at which each message starts, followed by the position at which the last message ends. */
    private final int[] messagePositions;

    PlainPendingBatch(StorePendingMessages command) {
        this.command = command;
        batch = command.messages();
        payload = batch.encode();
        messagePositions = new int[batch.count() + 1];
        messagePositions[0] = batch.messagesPosition();
        for (int i = 0; i < batch.count(); i++) {
            messagePositions[i + 1] = messagePositions[i] + batch.messageLength(i);
        }
    }

    @Override
    public int topicId() {
        return batch.topicId();
    }

    @Override
    public int queueId() {
        return batch.queueId();
    }

    @Override
    public String user() {
        return command.user();
    }

    @Override
    public int count() {
        return batch.count();
    }

    @Override
    public int sizeBytes() {
        return messagePositions[count()] - messagePositions[0];
    }

    @Override
    public PendingReleaseCondition releaseCondition(int ordinal) {
        return command.conditions().get(ordinal);
    }

    @Override
    public int tagHash(int ordinal) {
        return batch.tagHash(ordinal);
    }

    @Override
    public ByteBuffer message(int ordinal) {
        return payload.slice(messagePositions[ordinal], batch.messageLength(ordinal));
    }
}
