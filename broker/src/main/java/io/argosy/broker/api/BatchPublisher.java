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
         * Publishes one batch, or holds it back until {@link #flush}.
         *
         * @param bytes contain the batch. The broker writes the time and the topic ID into the batch's header; the
         *     caller must not change the batch afterwards.
         * @param completion receives the queue offset of the first message, or its ticket if the batch contains delayed
         *     or half messages
         */
        void publish(byte[] bytes, int batchAt, int batchBytes, Completion<Long> completion);

        /** Publishes the batches that were held back. Must be called after the last batch. */
        void flush();
    }
}
