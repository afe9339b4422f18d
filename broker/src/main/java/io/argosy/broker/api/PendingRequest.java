package io.argosy.broker.api;

/**
 * A request that has not been answered yet: the part of a {@link Completion} that does not depend on the result type.
 * Implementations are thread-safe and do not block. A request ends at most once.
 */
public interface PendingRequest {

    void reject(BrokerError error);

    default void reject(ErrorCode code, String text) {
        reject(new BrokerError(code, text));
    }

    /** Ends a request that had no effect because this replica is not the leader. It can be retried at the leader. */
    void notLeader();

    /** Ends a request after a loss of leadership. It can be retried unchanged: the next leader deduplicates it. */
    default void outcomeUnknown() {
        notLeader();
    }

    /** Returns whether the client has cancelled the request or disconnected, so that no response would reach it. */
    boolean isCancelled();

    /** Runs the action once if the request is cancelled before it ends, or immediately if it is already cancelled. */
    void onCancel(Runnable action);

    /** Runs the action if the response that was just sent waits at a replica that has become unresponsive. */
    default void onResponseStalled(Runnable action) {}
}
