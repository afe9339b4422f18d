package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.ForwardingDisk;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class LogCapacityTest {

    private static LogCapacity capacityOf(long freeBytes, int replicasPerDisk) {
        return LogCapacity.fromFreeDiskSpace(
                new ForwardingDisk(new FileSystemDisk()) {
                    @Override
                    public long usableBytes(Path directory) {
                        return freeBytes;
                    }
                },
                Path.of("/log"),
                replicasPerDisk);
    }

    /** A limit that falls as the other replicas write would reject sends for its grace period. */
    @Test
    void replicasOnOneDiskKeepTheirCapacityWhileAllOfThemGrow() {
        assertThat(capacityOf(3000, 3).logBytesMax(0, 0)).isEqualTo(900);
        assertThat(capacityOf(3000 - 3 * 800, 3).logBytesMax(800, 0)).isEqualTo(980);
    }

    /** Their space comes back by itself; if it did not count, one trim would ask for the next. */
    @Test
    void trimmedSegmentFilesCountAsFreeSpace() {
        LogCapacity capacity = capacityOf(100, 1);

        assertThat(capacity.logBytesMax(1000, 0)).isEqualTo(1090);
        assertThat(capacity.logBytesMax(600, 400)).isEqualTo(1050);
    }

    @Test
    void adviceMentionsTheSizeSettingOnlyIfItLimitsCapacity() {
        assertThat(new StorageCapacity(1000, true, 900, 900, 1000).describeLimit())
                .startsWith("disk full")
                .doesNotContain("raft.maxBytes");
        assertThat(new StorageCapacity(100, true, 100, 100, 100).describeLimit())
                .contains("raise raft.maxBytes");
        assertThat(new StorageCapacity(100, true, 50, 100, 100).describeLimit()).contains("other replicas");
    }
}
