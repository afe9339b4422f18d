package io.argosy.server.listener;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the number of calls whose request is still arriving and has no memory reserved for it. Such calls come from
 * callers that are unauthenticated or have reached their memory limit. The code calls them "on probation".
 *
 * <p>When the server has too many such calls, the oldest one is aborted. This rarely hits a legitimate call, whose
 * request arrives right after its headers. Thread-safe.
 */
final class IncompleteRequestLimiter {

    /**
     * The maximum number of calls whose request is still arriving and has no memory reserved for it. Each call can
     * buffer 64 KiB, so together they use at most 8 MiB.
     */
    static final int CALLS_MAX = 128;

    /** For each tracked call, the action that aborts it, oldest call first. Guarded by this. */
    private final Set<Runnable> abortActions = new LinkedHashSet<>();

    /**
     * Starts tracking a call whose request is incomplete, and aborts the oldest tracked call if there are now too many.
     *
     * @param abort the action that aborts the call, which also serves as its key; runs on any thread
     */
    void add(Runnable abort) {
        Runnable oldest;
        synchronized (this) {
            abortActions.add(abort);
            if (abortActions.size() <= CALLS_MAX) {
                return;
            }
            oldest = abortActions.iterator().next();
            abortActions.remove(oldest);
        }
        oldest.run();
    }

    synchronized void remove(Runnable abort) {
        abortActions.remove(abort);
    }
}
