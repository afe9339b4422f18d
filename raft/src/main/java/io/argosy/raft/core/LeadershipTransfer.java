package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChangeReason;

/**
 * A leadership transfer in progress (Raft dissertation, 3.10; R13). The leader rejects proposals, waits until the
 * target has its whole log, and sends it TimeoutNow. The transfer is aborted after one election timeout.
 */
final class LeadershipTransfer {

    private final ReplicaId target;
    private final RoleChangeReason reason;
    private final long deadlineNanos;
    private boolean timeoutNowSent;

    LeadershipTransfer(ReplicaId target, RoleChangeReason reason, long deadlineNanos) {
        this.target = target;
        this.reason = reason;
        this.deadlineNanos = deadlineNanos;
    }

    RoleChangeReason reason() {
        return reason;
    }

    ReplicaId target() {
        return target;
    }

    /**
     * Returns whether the leader must now send TimeoutNow, which makes the transfer target start an election. That is
     * the case once the target has the whole log. After returning true, this method returns false until
     * {@code allowResend} is called.
     */
    boolean shouldSendTimeoutNow(long targetMatchIndex, long lastIndex) {
        if (timeoutNowSent || targetMatchIndex < lastIndex) {
            return false;
        }
        timeoutNowSent = true;
        return true;
    }

    /**
     * Allows the TimeoutNow message to be sent to the transfer target again, in case it was lost. A target that has
     * already started its election ignores the duplicate.
     */
    void allowResend() {
        timeoutNowSent = false;
    }

    boolean isExpired(long nowNanos) {
        return nowNanos - deadlineNanos >= 0;
    }
}
