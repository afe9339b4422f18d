package io.argosy.broker.state.saved;

import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.store.KeyRange;
import java.nio.ByteBuffer;

/**
 * The saved messages of one queue that came from one log entry. They have the offsets [firstOffset, endOffset).
 *
 * @param bytesBefore the bytes of the queue's earlier rows, including released ones
 */
public record SavedRow(
        int topicId, int queueId, long firstOffset, long endOffset, long bytesBefore, MessagePayload payload) {

    private static final int PAYLOAD_POSITION = 12;

    public boolean contains(int topicId, int queueId, long offset) {
        return this.topicId == topicId && this.queueId == queueId && offset >= firstOffset && offset < endOffset;
    }

    static byte[] key(int topicId, int queueId, long endOffset) {
        return KeyRange.SAVED_MESSAGES
                .newKey(16)
                .putInt(topicId)
                .putInt(queueId)
                .putLong(endOffset)
                .array();
    }

    byte[] encode() {
        return ByteBuffer.allocate(PAYLOAD_POSITION + payload.sizeBytes())
                .putLong(bytesBefore)
                .putChar((char) (endOffset - firstOffset))
                .putChar((char) payload.firstOrdinal())
                .put(payload.bytes())
                .array();
    }

    static SavedRow decode(byte[] key, byte[] value) {
        ByteBuffer ids = ByteBuffer.wrap(key);
        ByteBuffer row = ByteBuffer.wrap(value);
        long endOffset = ids.getLong(8);
        return new SavedRow(
                ids.getInt(0),
                ids.getInt(4),
                endOffset - row.getChar(8),
                endOffset,
                row.getLong(0),
                new MessagePayload(row.slice(PAYLOAD_POSITION, value.length - PAYLOAD_POSITION), row.getChar(10)));
    }
}
