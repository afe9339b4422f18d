package io.argosy.raft.storage;

import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.storage.StoreIdentity.JoinedGroup;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Creates the store of a replica whose log is imported from another Raft group before the replica first runs. The
 * caller appends the imported entries, which keep their indexes and terms.
 */
public final class ImportedStores {

    private ImportedStores() {}

    /** Returns whether the directory contains a store that has joined a Raft group. Does not open the store. */
    public static boolean belongsToGroup(Disk disk, Path directory) throws IOException {
        return StoreIdentity.load(disk, directory)
                .flatMap(StoreIdentity::joinedGroup)
                .isPresent();
    }

    /**
     * Replaces the store in the replica's directory, if any, by one whose log continues after the given index. This
     * erases the term and vote, so the replica must never have run as a member of the group. The call is not atomic,
     * and must be repeated after a crash.
     *
     * @param membership the initial membership of the new group, which lists the replica and gives its store UUID
     * @param afterIndex the index before the first imported entry. If it is 0, the membership becomes entry 1
     * @param afterTerm the term of the entry at that index
     * @param uuids generates random UUIDs
     */
    public static DiskReplicaStore create(
            Disk disk, RaftConfig config, Membership membership, long afterIndex, long afterTerm, Supplier<UUID> uuids)
            throws IOException {
        Path directory = config.dataDir();
        long segmentBytes = config.storage().segmentBytes();
        UUID storeUuid = membership.voter(config.self()).orElseThrow().storeUuid();
        disk.createDirectories(directory);
        Closeable lock = disk.lock(directory);
        try (lock) {
            var files = new SegmentedLog.LogDirectory(
                    disk,
                    directory,
                    segmentBytes,
                    () -> uuids.get().getLeastSignificantBits(),
                    new SpareSegmentPool(disk, directory, segmentBytes));
            Optional<IndexedMembership> inEffect =
                    afterIndex == 0 ? Optional.empty() : Optional.of(new IndexedMembership(1, membership));
            HardStateFile.create(disk, directory).close();
            SegmentedLog.createAfter(files, afterIndex, afterTerm, SegmentHeader.PreviousSegment.NONE, inEffect)
                    .close();
            new StoreIdentity(storeUuid, Optional.of(new JoinedGroup(config.groupName(), membership)), 0)
                    .save(disk, directory);
        }
        return DiskReplicaStore.open(disk, directory, config.storage(), uuids);
    }
}
