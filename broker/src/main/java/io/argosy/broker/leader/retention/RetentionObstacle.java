package io.argosy.broker.leader.retention;

/**
 * Why retention frees no space. Except for {@link #JOB_FAILED} and {@link #PEER_SETTINGS}, an obstacle is reported
 * only in a storage that is nearly full.
 */
public enum RetentionObstacle {
    NONE(""),
    JOB_FAILED("old entries cannot be moved or copied, and the leader's log has the cause"),
    BACKUP("the trim waits for the backup for a few seconds"),
    STORE("old messages cannot be offloaded, and 'argosy backup status' shows an operator why"),
    NO_BACKUP("old messages can be neither deleted nor offloaded until an operator runs 'argosy backup enable'"),
    COMPACTION_FAILED("a topic cannot be compacted, and the leader's log has the cause"),
    DISK_SPACE("no message is deleted until the disks of most replicas have been short of space for an hour"),
    UNDELETABLE_MESSAGES("the remaining messages must not be deleted"),
    OPEN_SEGMENT("the deleted messages are in the newest log segment"),
    PEER_SETTINGS("no message is deleted until the settings of the other broker groups are copied");

    private final String description;

    RetentionObstacle(String description) {
        this.description = description;
    }

    /** Producers of all topics get this text, so it contains no names. */
    public String description() {
        return description;
    }
}
