package io.argosy.broker.state.history;

import java.nio.ByteBuffer;

/**
 * The messages [firstOffset, endOffset) of one queue in one history file. Its fields let a search by position, time or size pass
 * it without opening the file.
 *
 * @param highestRecordMillis the highest record time of the queue up to the last message
 * @param queueBytesBefore the size in the log of all earlier messages of the queue
 * @param logBytes the size that the messages had in the log, including those that compaction has removed
 * @param fileBytes their share of the size of the file
 */
public record HistoryExtent(
        int topicId,
        int queueId,
        long firstOffset,
        long endOffset,
        long firstLogIndex,
        long lastLogIndex,
        long firstMillis,
        long lastMillis,
        long highestRecordMillis,
        long queueBytesBefore,
        long logBytes,
        int fileBytes,
        int pagePosition,
        int pageBytes,
        int pageChecksum) {

    static final int ENCODED_BYTES = 96;

    /** Returns the size in the log of all messages of the queue below the end offset. */
    public long queueBytesAtEnd() {
        return queueBytesBefore + logBytes;
    }

    /** Returns the fraction of the messages that lie below the offset. */
    public double fractionBelow(long offset) {
        return Math.max(0, Math.min(1, (double) (offset - firstOffset) / (endOffset - firstOffset)));
    }

    /** Returns the part of {@link #fileBytes} that the messages from the offset on take. */
    public long fileBytesFrom(long offset) {
        return fileBytes - (long) (fractionBelow(offset) * fileBytes);
    }

    /** Like {@link #fileBytesFrom}, for the messages before {@code to}. */
    public long fileBytesBetween(long from, long to) {
        return fileBytesFrom(from) - fileBytesFrom(to);
    }

    ByteBuffer writeTo(ByteBuffer out) {
        return out.putInt(topicId)
                .putInt(queueId)
                .putLong(firstOffset)
                .putLong(endOffset)
                .putLong(firstLogIndex)
                .putLong(lastLogIndex)
                .putLong(firstMillis)
                .putLong(lastMillis)
                .putLong(highestRecordMillis)
                .putLong(queueBytesBefore)
                .putLong(logBytes)
                .putInt(fileBytes)
                .putInt(pagePosition)
                .putInt(pageBytes)
                .putInt(pageChecksum);
    }

    static HistoryExtent readFrom(ByteBuffer in) {
        return new HistoryExtent(
                in.getInt(),
                in.getInt(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getInt(),
                in.getInt(),
                in.getInt(),
                in.getInt());
    }
}
