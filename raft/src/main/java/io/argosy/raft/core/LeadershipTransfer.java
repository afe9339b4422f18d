package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;

/**
 * A leadership transfer in progress (Raft dissertation, 3.10; R13). The leader rejects proposals, waits until the
 * target has its whole log, and sends it TimeoutNow. The transfer is aborted after one election timeout.
 */
final class LeadershipTransfer {

    private final ReplicaId target;
    private final long deadlineNanos;
    private boolean asked;

    LeadershipTransfer(ReplicaId target, long deadlineNanos) {
        this.target = target;
        this.deadlineNanos = deadlineNanos;
    }

    ReplicaId target() {
        return target;
    }

    /** Returns true once when the target has the whole log, to signal that TimeoutNow must be sent. */
    boolean shouldSend(long targetMatchIndex, long lastIndex) {
        if (asked || targetMatchIndex < lastIndex) {
            return false;
        }
        asked = true;
        return true;
    }

    /** Allows TimeoutNow to be resent, in case it was lost. A target that is already campaigning ignores it. */
    void allowResend() {
        asked = false;
    }

    boolean isExpired(long nowNanos) {
        return nowNanos - deadlineNanos >= 0;
    }
}
