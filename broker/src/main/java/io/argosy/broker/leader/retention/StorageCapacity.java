package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

/**
 * How much a broker group can store, as one replica sees it.
 *
 * @param limitBytes the storage limit, which alone decides about deletions for lack of space
 * @param isLimitKnown false until enough voters have reported for the first limit. Meanwhile it is this replica's own capacity
 * @param usableBytes the part of the limit that a majority can hold now, so that sends can be committed
 * @param ownBytes what this replica can hold now
 * @param configuredBytes this replica's {@code raft.maxBytes}, or the stored limit during the grace period of a lower one;
 *     {@link Long#MAX_VALUE} without one
 */
public record StorageCapacity(
        long limitBytes, boolean isLimitKnown, long usableBytes, long ownBytes, long configuredBytes) {

    /** Returns whether this replica has space for everything that the broker group accepts. */
    public boolean canHoldLimit() {
        return ownBytes >= THRESHOLDS.full() * limitBytes;
    }

    /** Returns the size against which this replica rejects sends, and therefore hands over its leadership. */
    long writableBytes() {
        return Math.min(usableBytes, ownBytes);
    }

    /** Describes for operators what limits {@link #writableBytes}, and how to raise it. */
    String describeLimit() {
        if (usableBytes < THRESHOLDS.full() * ownBytes) {
            return "disk full: other replicas can hold only " + usableBytes
                    + " bytes; free space on their disks, or raise their raft.maxBytes";
        }
        return ownBytes == configuredBytes
                ? "log full: it is limited to " + writableBytes() + " bytes; raise raft.maxBytes"
                : "disk full: free space on the disk of this replica's data directory, or enlarge that disk";
    }
}
