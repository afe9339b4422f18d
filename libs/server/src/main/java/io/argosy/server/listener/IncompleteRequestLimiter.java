package io.argosy.server.listener;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits, across all connections, the calls whose request is still arriving and whose memory is not charged to any
 * caller (calls "on probation"). This applies if the caller is unauthenticated or has reached its limit of request
 * memory.
 *
 * <p>When there are too many such calls, the oldest one is aborted. A genuine request arrives right after its headers,
 * so stalled calls cannot block it. Thread-safe.
 */
final class IncompleteRequestLimiter {

    /**
     * The maximum number of incomplete calls that are not charged to any caller. Each can buffer one flow-control
     * window, 8 MiB in total.
     */
    static final int CALLS_MAX = 128;

    /** The action that aborts each call, oldest first; guarded by this. */
    private final Set<Runnable> aborts = new LinkedHashSet<>();

    /** @param abort the action that aborts the call, which also serves as its key; runs on any thread */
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
