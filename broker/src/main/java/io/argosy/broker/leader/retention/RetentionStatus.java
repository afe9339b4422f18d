package io.argosy.broker.leader.retention;

import java.util.Map;
import java.util.Optional;

/**
 * The state of retention at its last check, for monitoring. A follower reports only its capacity.
 *
 * @param capacity empty until the first check
 * @param compactionIssues by topic name
 * @param deferredLimitBytes the lower storage limit that waits for the end of its grace period; 0 if there is none
 */
public record RetentionStatus(
        Optional<StorageCapacity> capacity,
        RetentionStep step,
        RetentionObstacle obstacle,
        Map<String, CompactionIssue> compactionIssues,
        long deferredLimitBytes) {

    /** Why a pass that is due has not finished. */
    public enum CompactionIssue {
        /** The last attempt has failed, and is retried within a minute. */
        FAILED,
        /** For a day after a restore, a pass runs only if its space is needed. */
        PAUSED,
        /** The pass has been due for half an hour. */
        OVERDUE
    }
}
