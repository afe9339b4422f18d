package io.argosy.client;

/** The result that a {@link MessageListener} returns for a message. */
public enum ConsumeResult {
    /** The message was processed, and the consumer acknowledges it. */
    SUCCESS,
    /**
     * Processing failed. The message is redelivered after the consumer group's retry delay, or moves to the dead-letter
     * queue after the last delivery attempt.
     */
    FAILURE
}
