package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SmallStorageLimitTest {

    private static RaftConfig.StorageConfig limitOf(long mebibytes) {
        return new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, mebibytes << 20);
    }

    private static LocalCluster create(Path directory, long limitMebibytes) throws Exception {
        return LocalCluster.create(
                directory, 1, RaftConfig.ReplicationLimits.DEFAULT, limitOf(limitMebibytes), new FileSystemDisk());
    }

    @Test
    void onlyADataDirectoryThatIsInUseStartsWithALimitOfFewSegments(@TempDir Path directory) throws Exception {
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> create(directory, 7).close())
                    .isInstanceOfSatisfying(
                            ServerStartException.class,
                            e -> assertThat(e.exitCode()).isEqualTo(ExitCode.BAD_CONFIGURATION))
                    .hasMessageContainingAll("raft.maxBytes is 7MiB", "at least 8MiB");
        }
        create(directory, 8).close();

        try (LocalCluster cluster =
                LocalCluster.reopen(directory, 1, limitOf(7), new FileSystemDisk(), Instant.now())) {
            assertThat(cluster.awaitLeader()).isEqualTo(1);
        }
    }
}
