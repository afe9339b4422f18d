package io.argosy.raft.storage;

import io.argosy.raft.RaftConfig;
import java.io.IOException;
import java.nio.file.Path;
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
        return DiskReplicaStore.openWithoutThread(
                disk, directory, config, () -> new UUID(random.nextLong(), random.nextLong()));
    }
}
