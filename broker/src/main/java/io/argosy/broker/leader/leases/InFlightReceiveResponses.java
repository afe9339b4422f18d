package io.argosy.broker.leader.leases;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The responses to receive requests that are still being loaded or written, by attempt id.
 *
 * <p>A client that retries a request gets the same leases in a second response. If the first response then fails, its
 * leases must not be undone, because the second one may have arrived. Thread-safe.
 */
public final class InFlightReceiveResponses {

    private final Map<Long, LeasedBatch> byAttemptKey = new ConcurrentHashMap<>();

    /** Records a response. It replaces an earlier response to the same attempt id. */
    public void add(LeasedBatch response) {
        if (response.attemptKey() != 0) {
            byAttemptKey.put(response.attemptKey(), response);
        }
    }

    /**
     * Removes a response that was written or has failed.
     *
     * @return whether no other response has carried the same leases, so that they can be undone
     */
    public boolean remove(LeasedBatch response) {
        boolean newest = response.attemptKey() == 0 || byAttemptKey.remove(response.attemptKey(), response);
        return newest && !response.repeated();
    }

    void clear() {
        byAttemptKey.clear();
    }
}
