package io.argosy.raft;

import java.util.Locale;

/** The reason why a leader stepped down, or why a replica started an election. */
public enum RoleChangeReason {
    /** The leader is shutting down. */
    SHUTDOWN(true),
    /** The leader's disk lagged far behind the disks of its followers, or a write hung. */
    SLOW_DISK(true),
    /** The leader found corruption in its log or its state. */
    CORRUPT_DATA(true),
    /** No majority responded to the leader for an election timeout. */
    NO_QUORUM(true),
    /** The leader learned of an election that it had not requested. */
    HIGHER_TERM(true),
    /** The leader was removed from the membership. */
    REMOVED(true),
    /** An operator or the state machine requested a leadership transfer. */
    TRANSFER_REQUESTED(true),
    /** The leader transferred its leadership to a replica with a higher priority. */
    LOWER_PRIORITY(true),
    /** The leader transferred its leadership because of a drain, a full disk, a wrong clock or missing old entries. */
    INELIGIBLE(true),
    /** The replica heard from no leader for an election timeout. */
    ELECTION_TIMEOUT(false),
    /** The leader's port refuses connections. */
    LEADER_DOWN(false),
    /** The leader announced that it had stepped down. */
    LEADER_RESIGNED(false),
    /** The leader chose this replica as its successor. */
    TRANSFER_TARGET(false);

    private final boolean stepDown;

    RoleChangeReason(boolean stepDown) {
        this.stepDown = stepDown;
    }

    /** Returns true for the reason of a step-down, and false for that of an election. */
    public boolean isStepDown() {
        return stepDown;
    }

    /** Returns the name that logs and metrics use. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
