package io.argosy.broker.state.history;

import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * How far a topic is compacted. A topic has one from its first compaction job on, and its queues can then have gaps.
 *
 * @param movedIndex the log index up to which the topic's retained messages are in live files, even if others are not
 * @param cleanIndex the log index up to which the last finished pass has left one message per key; 0 if none has finished
 * @param cleanBytes the total size that the topic's messages up to {@code cleanIndex} had in the log
 * @param finishedMillis when that pass finished
 * @param tombstoneIndex the {@code cleanIndex} of the oldest pass that left tombstones; 0 if none wait for removal
 * @param tombstoneMillis when that pass finished. Only from then on is no older value of their keys left
 */
public record CompactionProgress(
        int topicId,
        long movedIndex,
        long cleanIndex,
        long cleanBytes,
        long finishedMillis,
        long tombstoneIndex,
        long tombstoneMillis) {

    static final int ENCODED_BYTES = 52;

    public static CompactionProgress none(int topicId) {
        return new CompactionProgress(topicId, 0, 0, 0, 0, 0, 0);
    }

    /** Returns the log index up to which tombstones may be removed now. */
    public long expiredTombstoneIndex(long nowMillis, Duration deleteRetention) {
        return nowMillis - tombstoneMillis >= deleteRetention.toMillis() ? tombstoneIndex : 0;
    }

    public CompactionProgress withMovedIndex(long index) {
        return new CompactionProgress(
                topicId, index, cleanIndex, cleanBytes, finishedMillis, tombstoneIndex, tombstoneMillis);
    }

    ByteBuffer writeTo(ByteBuffer out) {
        return out.putInt(topicId)
                .putLong(movedIndex)
                .putLong(cleanIndex)
                .putLong(cleanBytes)
                .putLong(finishedMillis)
                .putLong(tombstoneIndex)
                .putLong(tombstoneMillis);
    }

    static CompactionProgress readFrom(ByteBuffer in) {
        return new CompactionProgress(
                in.getInt(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }
}
