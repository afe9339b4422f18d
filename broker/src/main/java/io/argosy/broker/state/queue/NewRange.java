package io.argosy.broker.state.queue;

import static io.argosy.broker.state.queue.ConsecutiveMessageRange.NO_BATCH_TIME;

/**
 * The consecutive messages of one log entry that are about to be appended to a queue. An applier fills one instance again for each
 * range, so that a send allocates none.
 */
final class NewRange {

    private long logIndex;
    private int firstOrdinal;
    private int count;
    private long storeMillis;
    private TagHashes tags = TagHashes.NONE;
    private TagHashes groups = TagHashes.NONE;
    private MessageTtls ttls = MessageTtls.NONE;
    private int sizeBytes;
    private long batchTimeMillis;
    private long transaction;

    /** Describes another range. {@link QueueIndex#append} explains the parameters. */
    NewRange set(
            long logIndex,
            int firstOrdinal,
            int count,
            long storeMillis,
            TagHashes tags,
            TagHashes groups,
            MessageTtls ttls,
            int sizeBytes) {
        this.logIndex = logIndex;
        this.firstOrdinal = firstOrdinal;
        this.count = count;
        this.storeMillis = storeMillis;
        this.tags = tags;
        this.groups = groups;
        this.ttls = ttls;
        this.sizeBytes = sizeBytes;
        this.batchTimeMillis = NO_BATCH_TIME;
        this.transaction = ConsecutiveMessageRange.NO_TRANSACTION;
        return this;
    }

    /**
     * Marks the range as a Kafka record batch.
     *
     * @param maxTimestampMillis the highest record time in the batch
     */
    NewRange setRecordBatch(long maxTimestampMillis, long transaction) {
        this.batchTimeMillis = Math.max(-1, maxTimestampMillis); // No search finds a negative time.
        this.transaction = transaction;
        return this;
    }

    long logIndex() {
        return logIndex;
    }

    int count() {
        return count;
    }

    int sizeBytes() {
        return sizeBytes;
    }

    @SuppressWarnings("ReferenceEquality")
    boolean hasTtls() {
        return ttls != MessageTtls.NONE;
    }

    long highestRecordMillis() {
        return batchTimeMillis == NO_BATCH_TIME ? storeMillis : batchTimeMillis;
    }

    /** @param highestSoFarMillis the queue's highest record time, including this range */
    byte[] encodeRow(long bytesBefore, long highestSoFarMillis) {
        return withOptionalParts(
                ConsecutiveMessageRange.encode(
                        logIndex, firstOrdinal, count, storeMillis, tags, groups, sizeBytes, bytesBefore),
                highestSoFarMillis);
    }

    /** Encodes the range for a {@link QueueIndexWriteBuffer}, which stores no message groups. */
    byte[] encodeMultiQueuePart(long highestSoFarMillis) {
        return withOptionalParts(
                ConsecutiveMessageRange.encodeMultiQueuePart(
                        logIndex, firstOrdinal, count, storeMillis, tags, sizeBytes),
                highestSoFarMillis);
    }

    /** The record times are omitted if the store time implies them. */
    private byte[] withOptionalParts(byte[] plain, long highestSoFarMillis) {
        byte[] range = batchTimeMillis != NO_BATCH_TIME || highestSoFarMillis > storeMillis
                ? ConsecutiveMessageRange.withRecordTimes(plain, batchTimeMillis, highestSoFarMillis)
                : plain;
        range = ConsecutiveMessageRange.withTransaction(range, transaction);
        return hasTtls() ? ConsecutiveMessageRange.withTtls(range, ttls) : range;
    }
}
