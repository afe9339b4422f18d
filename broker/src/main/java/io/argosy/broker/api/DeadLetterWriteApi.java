package io.argosy.broker.api;

import java.nio.ByteBuffer;

/**
 * Writes failed messages to a dead-letter queue for consumers that track their own offsets. The broker keeps no
 * per-message delivery state for such consumers, so it only stores a copy and does not acknowledge the original
 * message.
 */
public interface DeadLetterWriteApi {

    /** Stores a copy of a message in the dead-letter queue of a consumer group. */
    void copyToDlq(CallContext context, CopyRequest request, Completion<EmptyResult> completion);

    /**
     * A request to copy a message to the dead-letter queue after its last delivery attempt has failed.
     *
     * @param source the topic that the message was read from or sent to, paired with the ID of the message's queue in
     *     its original topic
     * @param offset the message's offset in its original topic; 0 if it is unknown
     * @param claimedOriginTopic the original topic according to the properties of a retried message; it is only shown to
     *     operators, and nothing is written to that topic
     * @param message the message in its stored format
     * @param senderId a deduplication ID, which only retries of this request share
     */
    record CopyRequest(
            String group,
            QueueName source,
            long offset,
            String claimedOriginTopic,
            ByteBuffer message,
            int attempts,
            String reason,
            long senderId) {}
}
