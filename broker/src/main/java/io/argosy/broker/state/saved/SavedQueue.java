package io.argosy.broker.state.saved;

import io.argosy.broker.state.store.KeyRange;
import java.nio.ByteBuffer;

/**
 * The saved messages of one queue, which have the offsets [firstOffset, endOffset).
 *
 * @param releasedBytes the bytes of the messages that were saved before {@code firstOffset} and have been released
 * @param bytes the bytes of the saved messages
 * @param nextLogIndex a lower bound for the log index of the message at {@code endOffset}, or {@link #NO_NEXT_LOG_INDEX} if the
 *     queue has no such message yet. A trim stops before this index
 */
public record SavedQueue(
        int topicId, int queueId, long firstOffset, long endOffset, long releasedBytes, long bytes, long nextLogIndex) {

    public static final long NO_NEXT_LOG_INDEX = Long.MAX_VALUE;

    public boolean contains(long offset) {
        return offset >= firstOffset && offset < endOffset;
    }

    SavedQueue withNextLogIndex(long logIndex) {
        return new SavedQueue(topicId, queueId, firstOffset, endOffset, releasedBytes, bytes, logIndex);
    }

    static byte[] key(int topicId, int queueId) {
        return KeyRange.SAVED_QUEUES.newKey(8).putInt(topicId).putInt(queueId).array();
    }

    byte[] encode() {
        return ByteBuffer.allocate(5 * Long.BYTES)
                .putLong(firstOffset)
                .putLong(endOffset)
                .putLong(releasedBytes)
                .putLong(bytes)
                .putLong(nextLogIndex)
                .array();
    }

    static SavedQueue decode(byte[] key, byte[] value) {
        ByteBuffer ids = ByteBuffer.wrap(key).position(1);
        ByteBuffer row = ByteBuffer.wrap(value);
        return new SavedQueue(
                ids.getInt(), ids.getInt(), row.getLong(), row.getLong(), row.getLong(), row.getLong(), row.getLong());
    }
}
