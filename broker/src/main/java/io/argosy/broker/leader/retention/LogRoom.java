package io.argosy.broker.leader.retention;

import io.argosy.raft.storage.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** How large the log may become. Asked again at each look, because others fill the disk as well. */
@FunctionalInterface
public interface LogRoom {

    /** The rest is left to the state store and to other users of the disk. */
    double FREE_SHARE = 0.9;

    /**
     * @param logBytes of the log as it is
     * @param spareBytes of files that trims left, whose space comes back
     * @return bytes at which the log counts as full
     */
    long logBytesMax(long logBytes, long spareBytes);

    /** What makes it as small as it is, and what to do about that; for people. */
    default String limit() {
        return "disk full: free space where this replica runs, or raise its raft.maxBytes";
    }

    static LogRoom fixed(long logBytesMax) {
        return new LogRoom() {
            @Override
            public long logBytesMax(long logBytes, long spareBytes) {
                return logBytesMax;
            }

            @Override
            public String limit() {
                return "log full: it is limited to " + logBytesMax + " bytes; raise raft.maxBytes";
            }
        };
    }

    /**
     * What the log has and 90 % of what is free by now. Replicas that share a disk so leave each other room: each sees
     * the space shrink that the others take.
     */
    static LogRoom freeSpace(Disk disk, Path folder) {
        return (logBytes, spareBytes) -> {
            try {
                return logBytes + (long) (FREE_SHARE * (disk.usableBytes(folder) + spareBytes));
            } catch (IOException e) {
                throw new UncheckedIOException("cannot determine the free space of " + folder, e);
            }
        };
    }
}
