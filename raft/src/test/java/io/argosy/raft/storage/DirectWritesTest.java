package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.joinSingleMemberGroup;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.Disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Direct appends on the real file system, and the fallbacks where it has none. */
class DirectWritesTest {

    @TempDir
    private Path directory;

    private final AtomicLong nowNanos = new AtomicLong();
    private final HighWriteRateDetector writeRateDetector = new HighWriteRateDetector(nowNanos::get);
    private final List<DirectIoWriteChannel> openedChannels = new ArrayList<>();

    private FileSystemDisk disk(DirectIoWriteChannel.Opener opener) {
        return new FileSystemDisk(DiskFullDetector.ofThisSystem(), writeRateDetector, file -> {
            DirectIoWriteChannel channel = opener.open(file);
            openedChannels.add(channel);
            return channel;
        });
    }

    private void assumeDirectIo() throws IOException {
        Path probe = Files.createFile(directory.resolve("probe"));
        try {
            DirectIoWriteChannel.open(probe).close();
        } catch (IOException e) {
            abort("the file system has no direct I/O: " + e);
        }
    }

    @Test
    void onlyLargeAppendsAtAHighRateAreDirect() throws IOException {
        assumeDirectIo();
        try (DiskFile file = disk(DirectIoWriteChannel::open).open(directory.resolve("file"), true)) {
            for (int i = 0; i < 10; i++) {
                nowNanos.addAndGet(HighWriteRateDetector.WINDOW_NANOS);
                assertThat(file.directIoBlockBytes(HighWriteRateDetector.THRESHOLD_BYTES - 1))
                        .isEmpty();
            }

            assertThat(file.directIoBlockBytes(FileSystemDisk.DIRECT_IO_BYTES_MIN))
                    .isPresent();
            assertThat(file.directIoBlockBytes(FileSystemDisk.DIRECT_IO_BYTES_MIN - 1))
                    .isEmpty();

            nowNanos.addAndGet(HighWriteRateDetector.HIGH_RATE_COOLDOWN_NANOS - 1);
            assertThat(file.directIoBlockBytes(1 << 20)).isPresent();
            nowNanos.incrementAndGet();
            assertThat(file.directIoBlockBytes(1 << 20)).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 16})
    void directAppendsAreReadBack(int blocksPerUnit) throws IOException {
        assumeDirectIo();

        appendAndReadBack(disk(file -> {
            DirectIoWriteChannel real = DirectIoWriteChannel.open(file);
            return new DirectIoWriteChannel(real.channel(), real.blockBytes() * blocksPerUnit);
        }));

        assertThat(openedChannels)
                .isNotEmpty()
                .noneMatch(direct -> direct.channel().isOpen());
    }

    @Test
    void fileSystemWithoutDirectIoIsWrittenThroughThePageCache() throws IOException {
        appendAndReadBack(disk(file -> {
            throw new IOException("Invalid argument");
        }));
    }

    @Test
    void rejectedDirectWriteIsRepeatedThroughThePageCache() throws IOException {
        assumeDirectIo();

        // Java rejects writes that are not aligned to the real block size.
        appendAndReadBack(disk(
                file -> new DirectIoWriteChannel(DirectIoWriteChannel.open(file).channel(), 256)));

        assertThat(openedChannels).isNotEmpty();
    }

    @Test
    void blocksAreAtLeastAPageAndAtMost64KiB() throws IOException {
        assertThat(DirectIoWriteChannel.alignmentFor(512)).isEqualTo(4096);
        assertThat(DirectIoWriteChannel.alignmentFor(16 << 10)).isEqualTo(16 << 10);
        assertThatThrownBy(() -> DirectIoWriteChannel.alignmentFor(128 << 10)).hasMessageContaining("131072");
        assertThatThrownBy(() -> DirectIoWriteChannel.alignmentFor(6000)).hasMessageContaining("6000");
    }

    /** The sizes make the staging buffer grow, overflow in the middle of an append, and shrink again. */
    private void appendAndReadBack(Disk disk) throws IOException {
        writeRateDetector.recordAndCheckRate(HighWriteRateDetector.THRESHOLD_BYTES);
        SplittableRandom random = new SplittableRandom(1);
        Path data = directory.resolve("store");
        RaftConfig.StorageConfig config = TestStores.fsyncConfig(16 << 20);
        int[][] appends = {{700}, {200_000, 5}, {100}, {300_001}, {3 << 20, 2 << 20}, {9 << 20}, {2 << 20}, {9}};
        List<LogEntry> written = new ArrayList<>();
        try (DiskReplicaStore store = DiskReplicaStore.openWithoutMaintenanceThread(
                disk, data, config, () -> new UUID(1, random.nextLong()))) {
            joinSingleMemberGroup(store, new UUID(7, 7));
            for (int[] sizes : appends) {
                int from = written.size();
                for (int size : sizes) {
                    byte[] payload = new byte[size];
                    random.nextBytes(payload);
                    written.add(LogEntry.of(written.size() + 2L, 1, EntryType.COMMAND, ByteBuffer.wrap(payload)));
                }
                store.log().append(written.subList(from, written.size()));
                assertLogContains(store.log(), written.subList(from, written.size()));
            }
        }
        try (DiskReplicaStore store = DiskReplicaStore.openWithoutMaintenanceThread(
                disk, data, config, () -> new UUID(1, random.nextLong()))) {
            store.log().verify();
            assertThat(store.log().corruptRanges()).isEmpty();
            assertLogContains(store.log(), written);
        }
    }

    private static void assertLogContains(RaftLog log, List<LogEntry> entries) throws IOException {
        for (LogEntry entry : entries) {
            assertThat(log.read(entry.index(), 1).get(0).payload()).isEqualTo(entry.payload());
        }
    }
}
