package io.argosy.broker.leader.leases;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the responses to receive requests that are still being loaded or sent, by the attempt ID that the client
 * reuses when it retries a request.
 *
 * <p>A retried request gets the same messages in a second response. If the first response then fails, its messages must
 * not be made available to other consumers, because the second response may have arrived. Thread-safe.
 */
public final class InFlightReceiveResponses {

    private final Map<Long, LeasedBatch> byAttemptKey = new ConcurrentHashMap<>();

    /** Registers a response that is about to be sent, replacing the response to an earlier try of the request. */
    public void add(LeasedBatch response) {
        if (response.receiveAttemptKey() != 0) {
            byAttemptKey.put(response.receiveAttemptKey(), response);
        }
    }

    /**
     * Unregisters a response that was sent or has failed.
     *
     * @return true if no other response has carried the same messages, so that any unsent ones may be given to other
     *     consumers
     */
    public boolean remove(LeasedBatch response) {
        boolean newest =
                response.receiveAttemptKey() == 0 || byAttemptKey.remove(response.receiveAttemptKey(), response);
        return newest && !response.resent();
    }

    void clear() {
        byAttemptKey.clear();
    }
}
