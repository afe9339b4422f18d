package io.argosy.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Opening a log scans its newest segment. Of the others, it reads only the header and the index. */
class StartupReadsTest {

    private static final int SEGMENT_BYTES = 1 << 20;
    private static final int ENTRIES_PER_SEGMENT = 10;
    private static final Path DIRECTORY = Path.of("/data");

    private static final class CountingDisk extends ForwardingDisk {
        long readBytes;

        CountingDisk(Disk disk) {
            super(disk);
        }

        @Override
        public DiskFile open(Path file, boolean create) throws IOException {
            return new ForwardingFile(super.open(file, create)) {
                @Override
                public int read(ByteBuffer target, long position) throws IOException {
                    int count = super.read(target, position);
                    readBytes += Math.max(0, count);
                    return count;
                }
            };
        }
    }

    private static long bytesReadToOpen(int segments) throws IOException {
        var random = new SplittableRandom(1);
        var disk = new CountingDisk(new FaultyDisk(random));
        var config = TestStores.fsyncConfig(SEGMENT_BYTES);
        try (DiskReplicaStore store = TestStores.open(disk, DIRECTORY, config, random)) {
            TestStores.joinSingleMemberGroup(store, new UUID(1, 1));
            for (int i = 0; i < segments * ENTRIES_PER_SEGMENT; i++) {
                long index = store.log().lastIndex() + 1;
                TestStores.appendAndSync(
                        store, List.of(LogEntry.of(index, 1, EntryType.COMMAND, ByteBuffer.allocate(100_000))));
            }
        }
        disk.readBytes = 0;
        TestStores.open(disk, DIRECTORY, config, random).close();
        return disk.readBytes;
    }

    @Test
    void tenTimesTheSegmentsAddLessThanOnePercentOfTheirSize() throws IOException {
        long small = bytesReadToOpen(2);

        assertThat(small).isGreaterThan(SEGMENT_BYTES / 2);
        assertThat(bytesReadToOpen(20) - small).isLessThan(18 * SEGMENT_BYTES / 100);
    }
}
