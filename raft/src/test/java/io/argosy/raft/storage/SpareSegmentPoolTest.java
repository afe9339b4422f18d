package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftStatus.CorruptRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** New segments in the files of trimmed ones: what those held never counts again. */
@Tag("R33")
class SpareSegmentPoolTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final int SEGMENT_BYTES = 20 << 10;

    private final Random random = new Random(5);
    private FaultyDisk disk = new FaultyDisk(random);

    private DiskReplicaStore open() throws IOException {
        RaftConfig.StorageConfig config = TestStores.fsyncConfig(SEGMENT_BYTES);
        return TestStores.open(disk, DIRECTORY, config, random);
    }

    /** All entries have the same size, so in a recycled file new records begin where old ones did. */
    private static void append(DiskReplicaStore store, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            long index = store.log().lastIndex() + 1;
            byte[] payload = new byte[900];
            new SplittableRandom(index).nextBytes(payload);
            appendAndSync(store, List.of(LogEntry.of(index, 1, EntryType.COMMAND, ByteBuffer.wrap(payload))));
        }
    }

    private static void assertLogIntact(DiskReplicaStore store) throws IOException {
        for (long index = store.log().firstIndex(); index <= store.log().lastIndex(); index++) {
            byte[] payload = new byte[900];
            new SplittableRandom(index).nextBytes(payload);
            assertThat(store.log().read(index, 1).get(0).payload()).isEqualTo(ByteBuffer.wrap(payload));
        }
        assertThat(store.log().corruptRanges()).isEmpty();
    }

    private List<String> filesWithSuffix(String suffix) {
        return disk.list(DIRECTORY).stream()
                .filter(name -> name.endsWith(suffix))
                .toList();
    }

    /** The last segment is begun in a file that was used before. */
    private DiskReplicaStore openAndRecycleSegments() throws IOException {
        DiskReplicaStore store = open();
        append(store, 40);
        store.log().trim(30);
        while (filesWithSuffix(SpareSegmentPool.SUFFIX).size() > 2) {
            store.runMaintenance();
        }
        String active = lastSegmentFile();
        while (lastSegmentFile().equals(active)) {
            append(store, 1);
        }
        assertThat(filesWithSuffix(SpareSegmentPool.SUFFIX)).hasSize(1);
        return store;
    }

    private String lastSegmentFile() {
        List<String> logs = filesWithSuffix(LogSegment.SUFFIX);
        return logs.get(logs.size() - 1);
    }

    @Test
    void newSegmentReusesATrimmedFileAndItsAllocatedBlocks() throws IOException {
        DiskReplicaStore store = openAndRecycleSegments();
        int size = disk.content(DIRECTORY.resolve(lastSegmentFile())).length;
        assertThat(size).isGreaterThan(SEGMENT_BYTES / 2);

        append(store, 3);

        assertThat(disk.content(DIRECTORY.resolve(lastSegmentFile()))).hasSize(size);
        assertLogIntact(store);
        store.close();
    }

    /** Old records begin where new ones do, and say that the bytes before them were synced. */
    @Test
    void staleRecordInARecycledFileIsIgnored() throws IOException {
        DiskReplicaStore store = openAndRecycleSegments();
        for (int i = 0; i < 5; i++) {
            append(store, 1);
            FaultyDisk before = disk;
            disk = before.copy(); // as after a kill

            DiskReplicaStore reopened = open();

            assertThat(reopened.log().lastIndex()).isEqualTo(store.log().lastIndex());
            assertLogIntact(reopened);
            append(reopened, 2);
            assertLogIntact(reopened);
            reopened.close();
            disk = before;
        }
        store.close();
    }

    /** The reader would find other entries in the file, and report them as damage. */
    @Test
    void fileIsNotRecycledWhileBeingRead() throws IOException {
        DiskReplicaStore store = open();
        append(store, 40);
        LogVerifier reading = store.newLogVerifier();
        reading.step(1);

        store.log().trim(12);

        assertThat(store.log().firstIndex()).isGreaterThan(1);
        assertThat(filesWithSuffix(SpareSegmentPool.SUFFIX)).isEmpty();
        append(store, 40);
        while (!reading.isDone()) {
            reading.step(1 << 20);
        }
        assertLogIntact(store);
        store.close();
    }

    /** A device may hold up all writes while it takes back the blocks of a large file. */
    @Test
    void excessSpareSpaceIsReleasedGradually() throws IOException {
        disk.createDirectories(DIRECTORY);
        for (int i = 0; i < 4; i++) {
            try (Disk.DiskFile file = disk.open(DIRECTORY.resolve(i + SpareSegmentPool.SUFFIX), true)) {
                file.write(
                        new ByteBuffer[] {ByteBuffer.allocate(1)}, 1, SpareSegmentPool.SHRINK_STEP_BYTES * 5 / 2 - 1);
            }
        }
        SpareSegmentPool spares = new SpareSegmentPool(disk, DIRECTORY, SEGMENT_BYTES);
        long before = spares.sizeBytes();
        assertThat(before).isEqualTo(SpareSegmentPool.SHRINK_STEP_BYTES * 10);
        assertThat(spares.shrinkSurplusFile(4, 0, Long.MAX_VALUE)).isFalse();

        for (int files = 3; files >= 2; files--) {
            for (int step = 0; step < 3; step++) {
                assertThat(spares.shrinkSurplusFile(2, 0, Long.MAX_VALUE)).isTrue();
                assertThat(before - spares.sizeBytes()).isBetween(1L, SpareSegmentPool.SHRINK_STEP_BYTES);
                assertThat(spareBytesOnDisk()).isEqualTo(spares.sizeBytes());
                before = spares.sizeBytes();
            }
            assertThat(filesWithSuffix(SpareSegmentPool.SUFFIX)).hasSize(files);
        }
        assertThat(spares.shrinkSurplusFile(2, 0, Long.MAX_VALUE)).isFalse();
        assertThat(spares.shrinkSurplusFile(0, 0, Long.MAX_VALUE)).isFalse();

        assertThat(spares.shrinkSurplusFile(2, 1000, SEGMENT_BYTES)).isFalse();
        assertThat(spares.shrinkSurplusFile(2, 1000, SEGMENT_BYTES - 1)).isTrue();
        assertThat(spares.shrinkSurplusFile(2, SEGMENT_BYTES * 8, SEGMENT_BYTES * 2 - 1))
                .isTrue();
    }

    @Test
    void byteLimitReleasesEvenTheLastSpareFile() throws IOException {
        try (DiskReplicaStore store = openAndRecycleSegments()) {
            store.log().limitSpareSegments(store.log().spareSegmentBytes());
            store.runMaintenance();
            assertThat(filesWithSuffix(SpareSegmentPool.SUFFIX)).hasSize(1);

            store.log().limitSpareSegments(-1);
            store.runMaintenance();
            store.runMaintenance();

            assertThat(filesWithSuffix(SpareSegmentPool.SUFFIX)).isEmpty();
            assertLogIntact(store);
        }
    }

    private long spareBytesOnDisk() {
        return filesWithSuffix(SpareSegmentPool.SUFFIX).stream()
                .mapToLong(name -> disk.content(DIRECTORY.resolve(name)).length)
                .sum();
    }

    @Test
    void deletedSpareFileIsTolerated() throws IOException {
        openAndRecycleSegments().close();
        DiskReplicaStore store = open();
        disk.delete(DIRECTORY.resolve(filesWithSuffix(SpareSegmentPool.SUFFIX).get(0)));

        append(store, 60);
        store.runMaintenance();

        assertLogIntact(store);
        store.close();
    }

    @Test
    void spareSegmentsSurviveARestartAndCanBeDeleted() throws IOException {
        openAndRecycleSegments().close();
        DiskReplicaStore store = open();
        assertThat(filesWithSuffix(SpareSegmentPool.SUFFIX)).hasSize(1);
        long logBytes = store.log().sizeBytes();

        assertThat(store.log().deleteSpareSegments()).isTrue();

        assertThat(store.log().deleteSpareSegments()).isFalse();
        assertThat(filesWithSuffix(SpareSegmentPool.SUFFIX)).isEmpty();
        assertThat(store.log().sizeBytes()).isEqualTo(logBytes);
        append(store, 40);
        assertLogIntact(store);
        store.close();
    }

    /** Power is lost in each operation of a log that goes round and round. */
    @Test
    void segmentRecyclingSurvivesPowerFailureInEveryOperation() throws IOException {
        for (int variant = 0; variant < 4; variant++) {
            if (!CaseSampler.includes(variant, 4)) {
                continue;
            }
            boolean finished = false;
            for (int failAt = 1; !finished; failAt++) {
                disk = new FaultyDisk(new Random(variant * 10_000L + failAt));
                DiskReplicaStore store = openAndRecycleSegments();
                long synced = store.log().lastIndex();
                disk.losePowerAt(failAt);
                try {
                    for (int round = 0; round < 3; round++) {
                        for (int i = 0; i < 12; i++) {
                            append(store, 1);
                            synced++;
                        }
                        store.log().trim(synced - 12);
                    }
                    finished = true;
                } catch (FaultyDisk.PowerLostException e) {
                    // Looked at below.
                }
                disk = disk.crash();

                DiskReplicaStore reopened = open();
                assertThat(reopened.log().lastIndex())
                        .as("operation %d", failAt)
                        .isBetween(synced, synced + 1);
                List<Long> damaged = new ArrayList<>();
                for (CorruptRange found : reopened.log().corruptRanges()) {
                    damaged.add(found.fromIndex());
                    assertThat(found.detail()).as("operation %d", failAt).doesNotContain("segment header");
                }
                // Its trailer may have reached the disk, and not all of its body.
                assertThat(damaged).as("operation %d", failAt).isSubsetOf(synced + 1);
                if (!damaged.isEmpty()) {
                    reopened.log().truncateFrom(synced + 1);
                }
                append(reopened, 30);
                reopened.log().trim(reopened.log().lastIndex() - 12);
                append(reopened, 30);
                assertLogIntact(reopened);
                reopened.close();
                DiskReplicaStore third = open();
                assertLogIntact(third);
                third.close();
            }
        }
    }

    /** A file of 1 GiB that is full of records of its older life. */
    private static final class OldFile implements Disk.DiskFile {
        private static final long BYTES = 1L << 30;
        private final byte[] staleRecords = new byte[8192];
        private long bytesRead;

        OldFile() {
            Arrays.fill(staleRecords, (byte) 0x5A);
            // A scan stops to decode wherever a record might begin.
            for (int at = 0; at < staleRecords.length; at += 64) {
                staleRecords[at] = (byte) 0xA7;
            }
        }

        @Override
        public long sizeBytes() {
            return BYTES;
        }

        @Override
        public int read(ByteBuffer target, long position) {
            int count = target.remaining();
            while (target.hasRemaining()) {
                target.put(staleRecords, 0, Math.min(staleRecords.length, target.remaining()));
            }
            bytesRead += count;
            return count;
        }

        @Override
        public void write(ByteBuffer[] sources, int count, long position) {
            throw new AssertionError("a scan writes nothing");
        }

        @Override
        public void force() {
            throw new AssertionError("a scan writes nothing");
        }

        @Override
        public void truncate(long sizeBytes) {
            throw new AssertionError("a scan writes nothing");
        }

        @Override
        public void close() {
            // Nothing is open.
        }
    }

    @Test
    void startupDoesNotScanAllOfARecycledFile() throws IOException {
        OldFile file = new OldFile();
        SegmentHeader header = new SegmentHeader(7, 1, 0, SegmentHeader.PreviousSegment.NONE, Optional.empty());
        SegmentScanner.DurabilityProof proof = SegmentScanner.DurabilityProof.NONE;

        SegmentScanner scan =
                new SegmentScanner(new SegmentScanner.ScannedFile(file, "old"), header, proof, OldFile.BYTES, 0).run();

        assertThat(scan.position()).isEqualTo(SegmentHeader.BYTES);
        assertThat(scan.corruptRanges).isEmpty();
        assertThat(file.bytesRead).isLessThan(80 << 20);
    }
}
