package io.argosy.server.listener;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits, across all connections, the number of calls whose request is still arriving but does not count against any
 * caller's memory limit. The code calls these "on probation". They come from callers that are unauthenticated or have
 * used up their request memory.
 *
 * <p>When there are too many such calls, the oldest one is aborted. A legitimate request arrives right after its
 * headers, so it completes before it becomes the oldest. Thread-safe.
 */
final class IncompleteRequestLimiter {

    /**
     * The maximum number of calls with a partly received request that does not count against any caller's memory limit.
     * Each call can buffer one HTTP/2 flow-control window, so together they use at most 8 MiB.
     */
    static final int CALLS_MAX = 128;

    /** For each tracked call, the action that aborts it, oldest call first. Guarded by this. */
    private final Set<Runnable> aborts = new LinkedHashSet<>();

    /**
     * Starts tracking a call whose request is incomplete, and aborts the oldest tracked call if there are now too many.
     *
     * @param abort the action that aborts the call, which also serves as its key; runs on any thread
     */
    void add(Runnable abort) {
        Runnable oldest;
        synchronized (this) {
            aborts.add(abort);
            if (aborts.size() <= CALLS_MAX) {
                return;
            }
            oldest = aborts.iterator().next();
            aborts.remove(oldest);
        }
        oldest.run();
    }

    synchronized void remove(Runnable abort) {
        aborts.remove(abort);
    }
}
