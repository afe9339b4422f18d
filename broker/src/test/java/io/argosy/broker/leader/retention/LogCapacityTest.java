package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.ForwardingDisk;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class LogCapacityTest {

    /** Their space comes back by itself; if it did not count, one trim would ask for the next. */
    @Test
    void filesThatATrimLeftCountAsFree() {
        LogCapacity room = LogCapacity.freeSpace(
                new ForwardingDisk(new FileSystemDisk()) {
                    @Override
                    public long usableBytes(Path folder) {
                        return 100;
                    }
                },
                Path.of("/log"));

        assertThat(room.logBytesMax(1000, 0)).isEqualTo(1090);
        assertThat(room.logBytesMax(600, 400)).isEqualTo(1050);
    }
}
