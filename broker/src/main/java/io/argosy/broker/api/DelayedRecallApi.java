package io.argosy.broker.api;

/** Recalls messages that were published with a delivery time. */
public interface DelayedRecallApi {

    /**
     * Cancels the delivery of a delayed message, or fails with {@link ErrorCode#NOT_FOUND} if the message was already
     * delivered. The request can be retried.
     *
     * @param completion receives the message ID
     */
    void recall(Caller caller, String recallHandle, Completion<String> completion);
}
