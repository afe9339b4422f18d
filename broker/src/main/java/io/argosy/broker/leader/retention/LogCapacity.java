package io.argosy.broker.leader.retention;

import io.argosy.raft.storage.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Determines how large the log and the history files of one replica may be. {@link ReplicaCapacities} derives the storage limit from it.
 */
@FunctionalInterface
public interface LogCapacity {

    /** The log's share of the free disk space. The rest is left for the state store and other users of the disk. */
    double FREE_DISK_RATIO = 0.9;

    /**
     * Returns the size in bytes at which the log counts as full.
     *
     * @param logBytes the current size of the log and the history files
     * @param spareBytes the size of trimmed files whose space can be reclaimed
     */
    long logBytesMax(long logBytes, long spareBytes);

    /** Returns the size that the disk allows, regardless of the configuration. */
    default long diskBytesMax(long logBytes, long spareBytes) {
        return isFixed() ? Long.MAX_VALUE : logBytesMax(logBytes, spareBytes);
    }

    /** Returns whether the limit is configured, instead of following the free disk space. */
    default boolean isFixed() {
        return false;
    }

    static LogCapacity fixed(long logBytesMax) {
        return new LogCapacity() {
            @Override
            public long logBytesMax(long logBytes, long spareBytes) {
                return logBytesMax;
            }

            @Override
            public boolean isFixed() {
                return true;
            }
        };
    }

    /**
     * Returns a capacity that equals the log's current size plus 90% of its part of the free disk space.
     *
     * @param replicasPerDisk the number of replicas that divide the free space
     */
    static LogCapacity fromFreeDiskSpace(Disk disk, Path directory, int replicasPerDisk) {
        return (logBytes, spareBytes) -> {
            try {
                return logBytes
                        + (long) (FREE_DISK_RATIO
                                * ((double) disk.usableBytes(directory) / replicasPerDisk + spareBytes));
            } catch (IOException e) {
                throw new UncheckedIOException("cannot determine the free space of " + directory, e);
            }
        };
    }
}
