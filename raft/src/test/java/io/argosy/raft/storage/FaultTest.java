package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static io.argosy.raft.storage.TestStores.joinSingleMemberGroup;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.HardState;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Disks that return errors, fill up, and readers that run beside the writer (R22, R30, R31, R35). */
class FaultTest {

    private static final Path DIRECTORY = Path.of("/store");

    private final Random random = new Random(1);
    private FaultyDisk disk = new FaultyDisk(random);

    private DiskReplicaStore open(long segmentBytes) throws IOException {
        return open(disk, segmentBytes);
    }

    private DiskReplicaStore open(FaultyDisk from, long segmentBytes) throws IOException {
        return TestStores.open(from, DIRECTORY, TestStores.fsyncConfig(segmentBytes), random);
    }

    private static LogEntry entry(long index, long term, int payloadBytes) {
        byte[] payload = new byte[payloadBytes];
        new SplittableRandom(index * 31 + term).nextBytes(payload);
        return LogEntry.of(index, term, EntryType.COMMAND, ByteBuffer.wrap(payload));
    }

    private static List<LogEntry> entries(long from, int count, long term, int payloadBytes) {
        List<LogEntry> result = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            result.add(entry(from + i, term, payloadBytes));
        }
        return result;
    }

    private DiskReplicaStore openAndJoin(long segmentBytes) throws IOException {
        DiskReplicaStore store = open(segmentBytes);
        joinSingleMemberGroup(store, new UUID(1, 1));
        return store;
    }

    @Test
    @Tag("R30")
    void ioErrorInAnyOperationIsFatal() throws IOException {
        for (int n = 1; n < 30; n++) {
            disk = new FaultyDisk(random);
            DiskReplicaStore store = openAndJoin(16 << 10);
            long acknowledged = 1;
            boolean failed = false;
            disk.failNthOperation(n);
            for (int i = 0; i < 12; i++) {
                try {
                    long next = store.log().lastIndex() + 1;
                    appendAndSync(store, entries(next, 2, 1, 900));
                    assertThat(failed)
                            .as("nothing succeeds after the error, n=%d", n)
                            .isFalse();
                    acknowledged = next + 1;
                    if (i == 7) {
                        store.log().truncateFrom(next);
                        acknowledged = next - 1;
                    }
                    if (i == 9) {
                        store.log().trim(5);
                    }
                } catch (IOException e) {
                    failed = true;
                }
            }
            assertThat(failed).as("n=%d", n).isTrue();
            disk = disk.crash();
            DiskReplicaStore reopened = open(16 << 10);
            assertThat(reopened.log().lastIndex()).as("n=%d", n).isGreaterThanOrEqualTo(acknowledged);
            for (long i = reopened.log().firstIndex(); i <= acknowledged; i++) {
                if (i > 1) {
                    assertThat(reopened.log().read(i, 1).get(0).payload())
                            .isEqualTo(entry(i, 1, 900).payload());
                }
            }
            reopened.close();
        }
    }

    @Test
    @Tag("R2")
    void failedVoteWriteStopsTheStore() throws IOException {
        for (int n = 1; n <= 4; n++) {
            disk = new FaultyDisk(random);
            DiskReplicaStore store = openAndJoin(16 << 10);
            HardState vote = new HardState(1, Optional.of(new ReplicaId(2)));
            disk.failNthOperation(n);

            assertThatThrownBy(() -> store.saveHardState(vote)).isInstanceOf(IOException.class);

            assertThat(store.hardState()).isEqualTo(HardState.INITIAL);
            assertThatThrownBy(() -> store.log().append(entries(2, 1, 1, 10)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("failed before");
        }
    }

    @Test
    void fullDiskRejectsAppendsUntilSpaceIsFreed() throws IOException {
        int rejected = 0;
        for (int quota = 30_000; quota < 60_000; quota += 377) {
            disk = new FaultyDisk(random);
            DiskReplicaStore store = openAndJoin(16 << 10);
            disk.setQuota(quota);
            long next = 2;
            for (int i = 0; i < 60; i++) {
                int count = 1 + i % 3;
                try {
                    appendAndSync(store, entries(next, count, 1, 700 + i));
                    next += count;
                } catch (DiskFullException e) {
                    rejected++;
                    assertThat(store.log().lastIndex()).isEqualTo(next - 1);
                    if (i % 7 == 0) {
                        disk.setQuota(quota + 5_000L + i * 1_000L);
                    } else if (i % 5 == 0 && next > 4) {
                        try {
                            store.log().truncateFrom(next - 1);
                            next--;
                        } catch (DiskFullException full) {
                            assertThat(store.log().lastIndex()).isEqualTo(next - 1);
                        }
                    }
                }
            }
            assertThat(store.log().corruptRanges()).isEmpty();
            for (long i = 1; i < next; i++) {
                assertThat(store.log().read(i, 1).get(0).index()).isEqualTo(i);
            }
            disk.setQuota(Long.MAX_VALUE);
            disk = disk.crash();
            DiskReplicaStore reopened = open(16 << 10);
            assertThat(reopened.log().lastIndex()).isEqualTo(next - 1);
            assertThat(reopened.log().corruptRanges()).isEmpty();
            reopened.close();
        }
        assertThat(rejected).isGreaterThan(100);
    }

    /** A write is torn in the middle of a record, and other entries are written in its place. */
    @Test
    void entryThatOverwritesATornWriteIsReadable() throws IOException {
        DiskReplicaStore store = openAndJoin(1 << 20);
        Path file = DIRECTORY.resolve(LogSegment.baseFileName(1) + LogSegment.SUFFIX);
        int before = disk.content(file).length;
        store.log().append(entries(2, 20, 1, 4_000));
        byte[] written = disk.content(file);
        for (int at = before + 70_000; at < written.length; at++) {
            disk.flipBits(file, at, written[at]);
        }
        disk = disk.copy();

        DiskReplicaStore reopened = open(1 << 20);
        assertThat(reopened.log().lastIndex()).isEqualTo(1);
        for (int i = 2; i < 42; i++) {
            reopened.log().append(entries(i, 1, 2, 3_000));
        }

        for (int i = 2; i < 42; i++) {
            assertThat(reopened.log().read(i, 1).get(0).term()).isEqualTo(2);
        }
        assertThat(reopened.log().corruptRanges()).isEmpty();
        reopened.close();
    }

    @Test
    void logOpensOnAFullDiskWithoutTheIndexOfASegment() throws IOException {
        try (DiskReplicaStore store = openAndJoin(16 << 10)) {
            for (int i = 2; i < 60; i++) {
                appendAndSync(store, entries(i, 1, 1, 900));
            }
        }
        disk.list(DIRECTORY).stream()
                .filter(name -> name.endsWith(LogSegment.INDEX_SUFFIX))
                .forEach(name -> disk.loseFile(DIRECTORY.resolve(name)));
        disk.limitFreeSpace(0);

        try (DiskReplicaStore store = open(16 << 10)) {
            assertThat(store.log().lastIndex()).isEqualTo(59);
            assertThat(store.log().corruptRanges()).isEmpty();
        }
    }

    @Test
    void concurrentReadersNeverSeeAnEntryThatWasNotWritten() throws Exception {
        DiskReplicaStore store = openAndJoin(64 << 10);
        RaftLog log = store.log();
        AtomicBoolean done = new AtomicBoolean();
        List<FutureTask<Boolean>> readers = new ArrayList<>();
        for (int seed = 0; seed < 3; seed++) {
            Random choice = new Random(seed);
            FutureTask<Boolean> reader = new FutureTask<>(() -> {
                while (!done.get()) {
                    readAndVerify(log, choice);
                }
                return true;
            });
            new Thread(reader, "reader-" + seed).start();
            readers.add(reader);
        }

        long term = 1;
        for (int i = 0; i < 400; i++) {
            log.append(entries(log.lastIndex() + 1, 1 + i % 5, term, 2000));
            log.sync();
            if (i % 7 == 3) {
                log.truncateFrom(Math.max(log.firstIndex() + 1, log.lastIndex() - i % 40));
                term++;
            }
            if (i % 31 == 30) {
                log.trim(log.lastIndex() - 20);
            }
        }
        done.set(true);

        for (FutureTask<Boolean> reader : readers) {
            assertThat(reader.get()).isTrue();
        }
        assertThat(log.corruptRanges()).isEmpty();
    }

    @Test
    void readRacingWithTruncationReportsNoCorruption() throws IOException {
        DiskReplicaStore store = openAndJoin(64 << 10);
        RaftLog log = store.log();
        log.append(entries(2, 5, 1, 2000));
        log.sync();
        disk.flipBits(
                DIRECTORY.resolve(LogSegment.baseFileName(1) + LogSegment.SUFFIX), SegmentHeader.BYTES + 5_000, 1);
        long damaged = firstCorruptIndex(disk.copy());
        AtomicInteger reads = new AtomicInteger();
        disk.readHook(() -> {
            // The first read meets the flip; before it is looked at more closely, the entry is gone.
            if (reads.incrementAndGet() == 2) {
                truncate(log);
            }
        });

        assertThatThrownBy(() -> log.read(damaged, 1)).isInstanceOf(IllegalArgumentException.class);

        log.append(entries(2, 5, 2, 500));
        assertThat(log.read(damaged, 1).get(0).term()).isEqualTo(2);
        assertThat(log.corruptRanges()).isEmpty();
    }

    private long firstCorruptIndex(FaultyDisk twin) throws IOException {
        DiskReplicaStore store = open(twin, 64 << 10);
        store.log().verify();
        return store.log().corruptRanges().get(0).fromIndex();
    }

    private static void truncate(RaftLog log) {
        try {
            log.truncateFrom(2);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The payload depends on index and term, which exposes a mix of an entry and its replacement. */
    private static void readAndVerify(RaftLog log, Random choice) throws IOException {
        long first = log.firstIndex();
        long from = first + choice.nextLong(Math.max(1, log.lastIndex() - first + 1));
        List<LogEntry> found;
        try {
            found = log.read(from, 20_000);
        } catch (io.argosy.raft.RaftNode.TrimmedException | IllegalArgumentException e) {
            // Trimmed or truncated since the bounds were read.
            return;
        }
        long expected = from;
        long term = 0;
        for (LogEntry entry : found) {
            assertThat(entry.index()).isEqualTo(expected++);
            assertThat(entry.term()).isGreaterThanOrEqualTo(term);
            term = entry.term();
            if (entry.type() == EntryType.COMMAND) {
                assertThat(entry.payload())
                        .isEqualTo(entry(entry.index(), entry.term(), 2000).payload());
            }
        }
    }

    @Test
    void readErrorThrowsInsteadOfReturningNoEntries() throws IOException {
        DiskReplicaStore store = openAndJoin(64 << 10);
        store.log().append(entries(2, 3, 1, 100));
        disk.losePowerAt(1);
        assertThatThrownBy(() -> store.log().sync()).isInstanceOf(IOException.class);

        assertThatThrownBy(() -> store.log().read(2, 1)).isInstanceOf(IOException.class);
        assertThat(store.log().corruptRanges()).isEmpty();
    }

    @Test
    void multiRecordBatchesAndMaximumSizeEntriesAreReadBack() throws IOException {
        DiskReplicaStore store = openAndJoin(256L << 20);
        store.log().append(entries(2, 9, 1, 1 << 20));
        appendAndSync(store, List.of(entry(11, 2, LogEntry.PAYLOAD_BYTES_MAX), entry(12, 3, 0), entry(13, 3, 5)));

        for (int opened = 0; opened < 2; opened++) {
            for (long i = 2; i <= 13; i++) {
                LogEntry found = store.log().read(i, 1).get(0);
                assertThat(found.index()).isEqualTo(i);
            }
            assertThat(store.log().read(2, 3 << 20)).hasSize(3);
            assertThat(store.log().read(11, 1).get(0).payload())
                    .isEqualTo(entry(11, 2, LogEntry.PAYLOAD_BYTES_MAX).payload());
            store.close();
            store = open(256L << 20);
        }
        store.close();
    }

    /** A killed process leaves its writes in the page cache; the next one counts them as its log. */
    @Test
    void writesOfAKilledProcessAreDurableAfterRecovery() throws IOException {
        DiskReplicaStore store = openAndJoin(64 << 10);
        store.saveHardState(new HardState(3, Optional.empty()));
        store.log().append(entries(2, 3, 3, 100));
        disk.afterProcessCrash();

        DiskReplicaStore reopened = open(64 << 10);
        long found = reopened.log().lastIndex();
        disk = disk.crash();

        DiskReplicaStore afterPowerLoss = open(64 << 10);
        assertThat(found).isEqualTo(4);
        assertThat(afterPowerLoss.log().lastIndex()).isEqualTo(found);
        assertThat(afterPowerLoss.log().corruptRanges()).isEmpty();
        afterPowerLoss.close();
    }

    /** Pages whose force failed pass for clean, yet they are not on the disk. */
    @Test
    void writesLeftInMemoryByAFailedFsyncAreDurableAfterRecovery() throws IOException {
        for (int failing = 1; failing <= 4; failing++) {
            disk = new FaultyDisk(new java.util.SplittableRandom(failing));
            DiskReplicaStore store = openAndJoin(64 << 10);
            disk.failNthOperation(failing);
            try {
                store.saveHardState(new HardState(3, Optional.empty()));
                appendAndSync(store, entries(2, 3, 3, 100));
            } catch (IOException expected) {
                // One of them fails.
            }
            disk.afterProcessCrash();

            DiskReplicaStore reopened = open(64 << 10);
            long found = reopened.log().lastIndex();
            HardState vote = reopened.hardState();
            disk = disk.crash();

            DiskReplicaStore afterPowerLoss = open(64 << 10);
            assertThat(afterPowerLoss.log().lastIndex()).isEqualTo(found);
            assertThat(afterPowerLoss.hardState()).isEqualTo(vote);
            assertThat(afterPowerLoss.log().corruptRanges()).isEmpty();
            afterPowerLoss.close();
        }
    }

    /** Found by simulation: recovery writes the end of the log again, and a torn write destroyed what was synced. */
    @Test
    void powerFailureWhileOpeningLosesNoEntries() throws IOException {
        for (int failing = 1, seedsThatLostPower = 30; seedsThatLostPower > 0; failing++) {
            seedsThatLostPower = 0;
            for (int seed = 0; seed < 30; seed++) {
                disk = new FaultyDisk(new java.util.SplittableRandom(seed));
                DiskReplicaStore store = openAndJoin(64 << 10);
                store.runMaintenance();
                appendAndSync(store, entries(2, 3, 3, 700));
                disk = disk.crash();
                disk.losePowerAt(failing);
                try {
                    open(64 << 10).close();
                } catch (IOException expected) {
                    // In one of the operations that it takes.
                }
                seedsThatLostPower += disk.powerLost() ? 1 : 0;
                disk = disk.crash();

                DiskReplicaStore reopened = open(64 << 10);

                assertThat(reopened.log().corruptRanges())
                        .as("power lost in operation %s", failing)
                        .isEmpty();
                assertThat(reopened.log().lastIndex()).isEqualTo(4);
                reopened.close();
            }
        }
    }

    /** A disk that writes to a wrong place says nothing; what was there and what should be there are both damaged. */
    @Test
    void misdirectedWriteIsDetectedAsCorruption() throws IOException {
        int damaged = 0;
        for (int sectors : new int[] {1, -1, 3, 8, -8, 16}) {
            for (int n = 1; n < 70; n++) {
                if (!CaseSampler.includes(n + sectors, 3)) {
                    continue;
                }
                String where = "operation " + n + " by " + sectors + " sectors";
                disk = new FaultyDisk(new java.util.SplittableRandom(n));
                DiskReplicaStore store = openAndJoin(16 << 10);
                disk.misdirectAt(n, sectors);
                HardState vote = HardState.INITIAL;
                for (int i = 0; i < 14; i++) {
                    appendAndSync(store, entries(2 + 2L * i, 2, 1, 900));
                    // The evidence of the last record, without which a record that is not there was never written.
                    store.runMaintenance();
                    if (i % 5 == 0) {
                        vote = new HardState(1 + i, Optional.of(new ReplicaId(1 + i)));
                        store.saveHardState(vote);
                    }
                }
                disk = disk.crash();

                DiskReplicaStore reopened = open(16 << 10);
                reopened.log().verify();

                assertThat(reopened.hardState()).as(where).isEqualTo(vote);
                assertThat(reopened.log().lastIndex()).as(where).isGreaterThanOrEqualTo(29);
                for (long index = 2; index <= 29; index++) {
                    try {
                        LogEntry found = reopened.log().read(index, 1).get(0);
                        assertThat(found.payload())
                                .as(where)
                                .isEqualTo(entry(index, 1, 900).payload());
                    } catch (io.argosy.raft.RaftNode.CorruptEntryException e) {
                        damaged++;
                        assertThat(reopened.log().corruptRanges()).as(where).isNotEmpty();
                    }
                }
                reopened.close();
            }
        }
        assertThat(damaged).isGreaterThan(LongRun.ENABLED ? 100 : 33);
    }

    /** A later record may end where the torn one began, and the old trailer would look like a lost truncation. */
    @Test
    @Tag("R33")
    void tornTailIsRemovedAndDoesNotReappearAfterNewWrites() throws IOException {
        Path file = DIRECTORY.resolve(LogSegment.baseFileName(1) + LogSegment.SUFFIX);
        DiskReplicaStore store = openAndJoin(64 << 10);
        appendAndSync(store, entries(2, 1, 1, 20));
        int end = disk.content(file).length;
        store.log().append(entries(3, 1, 1, 20));
        store.log().append(entries(4, 1, 1, 20));
        assertThat(disk.content(file)).hasSize(end + 2 * SegmentRecordHeader.SECTOR_BYTES);
        // Power is lost: of the two records that were not synced the disk got the second one only.
        disk = disk.copy();
        try (Disk.DiskFile lost = disk.open(file, false)) {
            lost.write(new ByteBuffer[] {ByteBuffer.allocate(SegmentRecordHeader.SECTOR_BYTES)}, 1, end);
            lost.force();
        }

        DiskReplicaStore reopened = open(64 << 10);
        assertThat(reopened.log().lastIndex()).isEqualTo(2);
        appendAndSync(reopened, entries(3, 3, 2, 20));
        assertThat(disk.content(file).length).isGreaterThanOrEqualTo(end + SegmentRecordHeader.SECTOR_BYTES);
        disk = disk.copy();

        try (DiskReplicaStore third = open(64 << 10)) {
            assertThat(third.log().corruptRanges()).isEmpty();
            assertThat(third.log().lastIndex()).isEqualTo(5);
            assertThat(third.log().read(5, 1).get(0).term()).isEqualTo(2);
        }
    }
}
