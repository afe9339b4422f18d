package io.argosy.broker.state.command;

import java.time.Duration;

/**
 * The grace periods in which destructive operations can be undone (docs/adr/0024). The log entry of each such operation
 * contains its deadline for undoing it.
 */
public final class UndoWindow {

    /** How long a deleted topic or consumer group can be restored. Another value needs a feature level. */
    public static final Duration UNDELETE_PERIOD = Duration.ofDays(1);

    /**
     * The delay before a shortened topic retention or backup window takes effect, during which an operator can still
     * undo the change. The state machine adds it to a backup window's change, so another value needs a feature level.
     */
    public static final Duration RETENTION_REDUCTION = Duration.ofHours(1);

    /**
     * The maximum number of soft-deleted topics that can be restored. The same limit applies separately to consumer
     * groups. Above the limit, the oldest deletion becomes permanent. All replicas must use the same value, so changing
     * it needs a new feature level.
     */
    public static final int SOFT_DELETED_MAX = 10_000;

    private UndoWindow() {}

    /** The action to take on a soft-deleted topic or consumer group. The codes are persisted. */
    public enum Action {
        GONE(0),
        /** Restores the topic or consumer group, unless its name is in use. */
        BACK(1),
        /** Restores the topic or consumer group, and soft-deletes the one that currently has its name. */
        REPLACE(2);

        private final byte code;

        Action(int code) {
            this.code = (byte) code;
        }

        public byte code() {
            return code;
        }

        /** @throws IllegalArgumentException if no step has this code */
        public static Action ofCode(byte code) {
            return EnumCodes.find(values(), action -> action.code, code, "step after a deletion");
        }
    }

    /** The result of restoring or purging a soft-deleted topic or consumer group. */
    public enum Result {
        /** The action succeeded, or the topic or consumer group had already been restored under this name. */
        DONE,
        NAME_TAKEN,
        /** No matching soft-deleted topic or consumer group exists. */
        MISSING
    }
}
