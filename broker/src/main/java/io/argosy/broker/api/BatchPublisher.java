package io.argosy.broker.api;

/**
 * Publishes message batches in Argosy's own binary format ({@link io.argosy.wire.batch.CompactBatch}), which are stored
 * without being re-encoded. A batch is stored completely or not at all. Retries are safe, because the broker
 * deduplicates batches by producer ID and sequence number.
 */
public interface BatchPublisher {

    /** Starts publishing the batches of one request, which all belong to the topic with the given full name. */
    Writer openWriter(Caller caller, String topic, int batchCount);

    /**
     * Publishes the message batches of one produce request, in the order in which they are passed to it. Small batches
     * may share a log entry. Not thread-safe.
     */
    interface Writer {

        /**
         * Publishes one batch. A small batch may be buffered until {@link #flush}, so that it can share a log entry.
         *
         * @param bytes the array that contains the batch. The broker writes the time and the topic ID into the batch's
         *     header; the caller must not change the batch afterwards.
         * @param completion receives the queue offset of the first message. Delayed and transactional messages have no
         *     offset yet, so for them it receives the ID (ticket) that the broker assigned to the first message.
         */
        void publish(byte[] bytes, int batchAt, int batchBytes, Completion<Long> completion);

        /** Publishes the buffered batches. Must be called after the last batch. */
        void flush();
    }
}
