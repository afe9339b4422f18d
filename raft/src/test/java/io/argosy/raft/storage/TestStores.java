package io.argosy.raft.storage;

import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.random.RandomGenerator;

/** Opens stepped stores whose UUIDs come from the test's seeded generator. */
public final class TestStores {

    private TestStores() {}

    public static RaftConfig.StorageConfig fsyncConfig(long segmentBytes) {
        return new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, segmentBytes, 0);
    }

    public static DiskReplicaStore open(
            Disk disk, Path directory, RaftConfig.StorageConfig config, RandomGenerator random) throws IOException {
        return DiskReplicaStore.openWithoutMaintenanceThread(
                disk, directory, config, () -> new UUID(random.nextLong(), random.nextLong()));
    }

    /** Makes the store replica 1, the only member of the group, and returns that membership. */
    public static Membership joinSingleMemberGroup(DiskReplicaStore store, UUID group) throws IOException {
        Membership membership = new Membership(group, List.of(new RaftMember(new ReplicaId(1), store.storeUuid())));
        store.joinGroup("g", membership);
        return membership;
    }

    public static void appendAndSync(DiskReplicaStore store, List<LogEntry> entries) throws IOException {
        store.log().append(entries);
        store.log().sync();
    }
}
