package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.ForwardingDisk;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class LogCapacityTest {

    /** Their space comes back by itself; if it did not count, one trim would ask for the next. */
    @Test
    void trimmedSegmentFilesCountAsFreeSpace() {
        LogCapacity capacity = LogCapacity.fromFreeDiskSpace(
                new ForwardingDisk(new FileSystemDisk()) {
                    @Override
                    public long usableBytes(Path directory) {
                        return 100;
                    }
                },
                Path.of("/log"));

        assertThat(capacity.logBytesMax(1000, 0)).isEqualTo(1090);
        assertThat(capacity.logBytesMax(600, 400)).isEqualTo(1050);
    }

    @Test
    void adviceMentionsTheSizeSettingOnlyIfItLimitsCapacity() {
        LogCapacity disk = (logBytes, spareBytes) -> 1000;

        assertThat(new LogSizeLimit(0, disk).describeLimit())
                .startsWith("disk full")
                .doesNotContain("raft.maxBytes");
        assertThat(new LogSizeLimit(100, disk).describeLimit()).contains("raft.maxBytes");
    }
}
