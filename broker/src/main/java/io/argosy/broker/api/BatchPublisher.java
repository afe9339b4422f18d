package io.argosy.broker.api;

/**
 * Publishes compact batches ({@link io.argosy.wire.batch.CompactBatch}), which are stored without being re-encoded. A
 * batch is stored completely or not at all. It can be retried, because its producer ID and sequence number deduplicate
 * it.
 */
public interface BatchPublisher {

    /** Starts publishing the batches of one request, which all belong to the topic with the given full name. */
    Writer begin(Caller caller, String topic, int batchCount);

    /** Publishes batches in the order of the calls. Small batches may share a log entry. Not thread-safe. */
    interface Writer {

        /**
         * Publishes one batch. A small batch may be buffered until {@link #flush}, so that it can share a log entry.
         *
         * @param bytes the array that contains the batch. The broker writes the time and the topic ID into the batch's
         *     header; the caller must not change the batch afterwards.
         * @param completion receives the queue offset of the first message. Delayed and half messages have no offset
         *     yet, so for them it receives the first message's ticket (the ID of a pending message).
         */
        void publish(byte[] bytes, int batchAt, int batchBytes, Completion<Long> completion);

        /** Publishes the buffered batches. Must be called after the last batch. */
        void flush();
    }
}
