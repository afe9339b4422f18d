package io.argosy.server.listener;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The calls whose request has not fully arrived and is not charged to any caller, on all connections of a server. Their
 * callers are unauthenticated or have used up their share of the request memory.
 *
 * <p>When there are too many, the oldest call is aborted, not the newest. A genuine request arrives within a moment of
 * its headers, so stalled calls cannot keep it out. Thread-safe.
 */
final class CallsOnProbation {

    /** Each call can hold one flow-control window, so that all together hold 8 MiB. */
    static final int CALLS_MAX = 128;

    /** The action that aborts each call, oldest first; guarded by this. */
    private final Set<Runnable> aborts = new LinkedHashSet<>();

    /** @param abort ends the call and identifies it; runs on any thread */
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
