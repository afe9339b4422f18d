package io.argosy.broker.api;

/** Cancels (recalls) delayed messages that have not been delivered yet. */
public interface DelayedRecallApi {

    /**
     * Cancels the delivery of a delayed message, or fails with {@link ErrorCode#NOT_FOUND} if the message was already
     * delivered. The request can be retried.
     *
     * @param completion receives the message ID
     */
    void recall(Caller caller, String recallHandle, Completion<String> completion);
}
