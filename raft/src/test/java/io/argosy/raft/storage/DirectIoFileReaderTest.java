package io.argosy.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectIoFileReaderTest {

    private static final int BUFFER_BYTES = 1 << 16;
    private static final int CHUNK_BYTES = 1 << 20;

    private final byte[] content = new byte[(1 << 20) + 123];
    private final Random random = new Random(1);
    private boolean inPageCache;
    private DirectIoFileReader reader;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        random.nextBytes(content);
        Path file = Files.write(directory.resolve("file"), content);
        reader = new DirectIoFileReader(file, DirectIoFileReader.buffers(BUFFER_BYTES), position -> inPageCache);
        assumeTrue(reader.shouldBypassCache(0, 1), "the file system reads through the page cache only");
    }

    @AfterEach
    void close() throws IOException {
        reader.close();
    }

    @Test
    void readsTheFileContentFromAnyPosition() throws IOException {
        for (int i = 0; i < 200; i++) {
            int from = random.nextInt(content.length);
            int bytes = 1 + random.nextInt(3 * BUFFER_BYTES);
            ByteBuffer target = ByteBuffer.allocate(bytes);

            int available = Math.min(bytes, content.length - from);
            assertThat(reader.readFully(target, from)).isEqualTo(available);
            assertThat(Arrays.mismatch(target.array(), 0, available, content, from, from + available))
                    .as("first wrong byte from %s on", from)
                    .isNegative();
        }
        assertThat(reader.read(ByteBuffer.allocate(1), content.length)).isNegative();
        assertThat(reader.read(ByteBuffer.allocate(1), 10L * content.length)).isNegative();
    }

    @Test
    void cachedEndOfAFileIsNotReadFromTheDisk(@TempDir Path directory) throws IOException {
        Path path = Files.write(directory.resolve("segment"), content);
        ByteBuffer target = ByteBuffer.allocate(content.length);
        try (Disk.DiskFile file = new FileSystemDisk().open(path, false)) {
            file.force();
            long before = DirectIoFileReader.threadDiskReadBytes();

            Disk.PositionalReader backlogReader = file::readUncached;
            assertThat(backlogReader.readFully(target, 0)).isEqualTo(content.length);

            assertThat(DirectIoFileReader.threadDiskReadBytes() - before).isLessThan(content.length / 2);
        }
    }

    @Test
    void pageCacheResidencyIsRecheckedAfterAWholeRegionIsRead() throws IOException {
        long part = 7 * DirectIoFileReader.REGION_BYTES;
        inPageCache = true;
        assertThat(reader.shouldBypassCache(part, CHUNK_BYTES)).isFalse();
        inPageCache = false;
        for (long at = CHUNK_BYTES; at < DirectIoFileReader.REGION_BYTES; at += CHUNK_BYTES) {
            assertThat(reader.shouldBypassCache(part + at, CHUNK_BYTES)).isFalse();
        }

        assertThat(reader.shouldBypassCache(part, CHUNK_BYTES)).isTrue();
    }

    @Test
    void cachedReadIsAdmittedOnlyWhereDirectIoIsNotUsed() throws IOException {
        long part = 7 * DirectIoFileReader.REGION_BYTES;
        assertThat(reader.admitsCachedRead(part, 100 * CHUNK_BYTES)).isFalse();
        inPageCache = true; // The probe itself loads its page.

        assertThat(reader.shouldBypassCache(part, CHUNK_BYTES)).isTrue();
        assertThat(reader.admitsCachedRead(2 * part, CHUNK_BYTES)).isTrue();
    }

    @Test
    void unreadableProbedPageDoesNotFailTheReadsOfItsRegion(@TempDir Path directory) throws IOException {
        Path file = Files.write(directory.resolve("damaged"), content);
        try (var damaged = new DirectIoFileReader(file, DirectIoFileReader.buffers(BUFFER_BYTES), position -> {
            throw new IOException("Input/output error");
        })) {
            assertThat(damaged.admitsCachedRead(0, 0)).isTrue();
            assertThat(damaged.shouldBypassCache(DirectIoFileReader.REGION_BYTES, CHUNK_BYTES))
                    .isFalse();
        }
    }

    @Test
    void secondReaderLoadsDataIntoThePageCache() throws IOException {
        long part = 7 * DirectIoFileReader.REGION_BYTES;
        for (long at = 0; at < DirectIoFileReader.REGION_BYTES; at += CHUNK_BYTES) {
            assertThat(reader.shouldBypassCache(part + at, CHUNK_BYTES)).isTrue();
        }
        for (long again = 0; again < DirectIoFileReader.REGION_BYTES / 2; again += CHUNK_BYTES) {
            reader.shouldBypassCache(part, CHUNK_BYTES);
        }

        assertThat(reader.shouldBypassCache(part, CHUNK_BYTES)).isFalse();
        assertThat(reader.shouldBypassCache(part + DirectIoFileReader.REGION_BYTES, CHUNK_BYTES))
                .isTrue();
    }
}
