package io.argosy.broker.api;

/**
 * The callback through which an API method delivers its outcome to the protocol handler. It may be called on any thread,
 * including the calling thread before the method returns, and the state machine's applier thread.
 *
 * @param <R> the result of a successful request
 */
public interface Completion<R> extends PendingRequest {

    /** Ends the request successfully. The handler encodes the result before this method returns. */
    void complete(R result);

    /**
     * Ends the request successfully unless it is cancelled, and returns whether the response was sent. A handler whose
     * encoding takes time overrides this method to check for a cancellation after it has encoded the result.
     */
    default boolean completeUnlessCancelled(R result) {
        if (cancelled()) {
            return false;
        }
        complete(result);
        return true;
    }
}
