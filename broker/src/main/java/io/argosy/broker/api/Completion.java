package io.argosy.broker.api;

import java.util.concurrent.Executor;

/**
 * The callback through which an API method delivers its outcome to the protocol handler. It may be called on any thread,
 * including the calling thread before the method returns, and the state machine's applier thread.
 *
 * @param <R> the result of a successful request
 */
public interface Completion<R> extends PendingRequest {

    /** Completes the request successfully. The protocol handler encodes the result before this method returns. */
    void complete(R result);

    /**
     * Returns the executor on which the protocol handler prefers to get its result. An implementation of the API may use
     * it to keep work off the applier thread, and must ask for it before the API method returns.
     */
    default Executor resultExecutor() {
        return Runnable::run;
    }

    /**
     * Completes the request with the result unless the client has cancelled it, and returns whether the response was
     * sent. A protocol handler that takes long to encode results overrides this method, so that it checks for
     * cancellation after encoding.
     */
    default boolean completeUnlessCancelled(R result) {
        if (isCancelled()) {
            return false;
        }
        complete(result);
        return true;
    }
}
