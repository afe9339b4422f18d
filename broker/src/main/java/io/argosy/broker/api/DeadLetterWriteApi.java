package io.argosy.broker.api;

import java.nio.ByteBuffer;

/** Dead-letters messages for consumers that read by offset. Such consumers have no lease, so nothing is acknowledged. */
public interface DeadLetterWriteApi {

    /** Stores a copy of a message in the dead-letter queue of a consumer group. */
    void copy(CallContext context, CopyRequest request, Completion<EmptyResult> completion);

    /**
     * A message that has failed its last attempt.
     *
     * @param source the topic that the message was read from or sent to, with its queue ID in its original topic
     * @param offset the offset in the original topic; 0 if it is unknown
     * @param namedOrigin the original topic that a retried message names; shown to operators, but never written to
     * @param message the message in its stored format
     * @param senderId the same only for retries of this request, which are deduplicated
     */
    record CopyRequest(
            String group,
            QueueName source,
            long offset,
            String namedOrigin,
            ByteBuffer message,
            int attempts,
            String reason,
            long senderId) {}
}
