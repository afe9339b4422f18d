package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static io.argosy.raft.storage.TestStores.joinSingleMemberGroup;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.storage.FaultyDisk.PowerLostException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file of the log is rewritten, and power is lost in every operation of that (R32, R38). */
class PatchCrashTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final RaftConfig.StorageConfig CONFIG = TestStores.fsyncConfig(16 << 10);

    private final Random random = new Random(5);
    private final List<LogEntry> entries = new ArrayList<>();
    private FaultyDisk disk = new FaultyDisk(random);

    private DiskReplicaStore open(FaultyDisk from) throws IOException {
        return TestStores.open(from, DIRECTORY, CONFIG, random);
    }

    /** A log of several files, with terms that change, a membership in the middle and a truncation. */
    private DiskReplicaStore writeSampleLog() throws IOException {
        DiskReplicaStore store = open(disk);
        Membership members = joinSingleMemberGroup(store, new UUID(7, 7));
        entries.add(LogEntry.of(1, 0, EntryType.CONFIG, members.encode()));
        for (int i = 0; i < 40; i++) {
            if (i == 25) {
                long from = entries.size() - 3L;
                store.log().truncateFrom(from);
                entries.subList((int) from - 1, entries.size()).clear();
            }
            byte[] payload = new byte[1500];
            random.nextBytes(payload);
            long index = entries.size() + 1L;
            LogEntry entry = i == 14
                    ? LogEntry.of(index, 3, EntryType.CONFIG, members.encode())
                    : LogEntry.of(index, 1 + index / 6, EntryType.COMMAND, ByteBuffer.wrap(payload));
            entries.add(entry);
            appendAndSync(store, List.of(entry));
        }
        store.runMaintenance();
        return store;
    }

    private static List<String> segmentFiles(FaultyDisk disk) {
        return disk.list(DIRECTORY).stream()
                .filter(n -> n.endsWith(LogSegment.SUFFIX))
                .toList();
    }

    /** Repairs like {@code MissingLogFetcher}, but from {@link #entries} instead of peers. */
    private void repair(DiskReplicaStore store) throws IOException {
        while (!store.log().corruptRanges().isEmpty()
                || !store.log().filesWithCorruptMetadata().isEmpty()) {
            if (store.log().rangesToRepair().isEmpty()) {
                store.rollIfCorrupt();
            }
            IndexRange range = store.log().rangesToRepair().get(0);
            try (ReplacementSegment patch = store.beginReplacementSegment(range, termOf(range.from() - 1))) {
                while (!patch.isComplete()) {
                    patch.add(List.of(entries.get((int) patch.nextIndex() - 1)));
                }
                patch.seal();
                assertThat(store.insertSegment(patch)).isTrue();
            }
        }
    }

    private long termOf(long index) {
        return index == 0 ? 0 : entries.get((int) index - 1).term();
    }

    /** Everything that can be read is as it was; returns how many entries can't. */
    private int verifyEntries(DiskReplicaStore store, long firstIndex, String description) throws IOException {
        RaftLog log = store.log();
        assertThat(log.lastIndex()).as(description).isGreaterThanOrEqualTo(entries.size());
        assertThat(log.firstIndex()).as(description).isEqualTo(firstIndex);
        int damaged = 0;
        for (LogEntry entry : entries.subList((int) firstIndex - 1, entries.size())) {
            try {
                LogEntry found = log.read(entry.index(), 1).get(0);
                assertThat(found.term()).as(description).isEqualTo(entry.term());
                assertThat(found.payload()).as(description).isEqualTo(entry.payload());
            } catch (CorruptEntryException e) {
                damaged++;
            }
        }
        return damaged;
    }

    private interface Corruption {
        void apply(FaultyDisk disk, Path file);
    }

    private void assertCrashSafe(String description, int segment, Corruption corruption) throws IOException {
        disk = new FaultyDisk(random);
        entries.clear();
        writeSampleLog().close();
        FaultyDisk intact = disk;
        boolean sawOld = false;
        boolean sawNew = false;
        boolean finished = false;
        for (int failAt = 1; !finished; failAt++) {
            String where = description + ", power lost in operation " + failAt;
            FaultyDisk corruptDisk = intact.copy();
            List<String> logs = segmentFiles(corruptDisk);
            corruption.apply(corruptDisk, DIRECTORY.resolve(logs.get(segment < 0 ? logs.size() + segment : segment)));
            DiskReplicaStore store = open(corruptDisk);
            readAll(store);
            assertThat(store.log().corruptRanges().isEmpty()
                            && store.log().filesWithCorruptMetadata().isEmpty())
                    .as(where)
                    .isFalse();
            corruptDisk.losePowerAt(failAt);
            try {
                repair(store);
                finished = true;
            } catch (PowerLostException e) {
                assertThat(failAt).as(where).isLessThan(400);
            }
            FaultyDisk after = corruptDisk.crash();
            // The start may be cut as well.
            after.losePowerAt(1 + random.nextInt(10));
            try {
                open(after).close();
            } catch (PowerLostException e) {
                after = after.crash();
            }
            after.losePowerAt(Long.MAX_VALUE / 2);

            DiskReplicaStore reopened = open(after);
            readAll(reopened);
            int damaged = verifyEntries(reopened, 1, where);
            sawOld |= damaged > 0 || !reopened.log().filesWithCorruptMetadata().isEmpty();
            sawNew |= damaged == 0 && reopened.log().filesWithCorruptMetadata().isEmpty();
            if (finished) {
                assertThat(reopened.log().corruptRanges()).as(where).isEmpty();
            }
            repair(reopened);
            assertThat(verifyEntries(reopened, 1, where)).as(where).isZero();
            assertThat(reopened.restoredState(0).electable()).as(where).isTrue();
            assertThat(reopened.restoredState(0).membership().orElseThrow().index())
                    .as(where)
                    .isEqualTo(16);
            reopened.close();
            DiskReplicaStore last = open(after);
            readAll(last);
            assertThat(verifyEntries(last, 1, where)).as(where).isZero();
            assertThat(last.log().corruptRanges()).as(where).isEmpty();
            assertThat(after.list(DIRECTORY.resolve(ReplacementSegment.DIRECTORY)))
                    .as(where)
                    .isEmpty();
            last.close();
        }
        assertThat(sawNew).as(description).isTrue();
        assertThat(sawOld).as(description).isTrue();
    }

    private static void readAll(DiskReplicaStore store) throws IOException {
        LogVerifier check = store.newLogVerifier();
        while (!check.isDone()) {
            check.step(1 << 20);
        }
    }

    @Test
    void repairOfAPayloadIsAllOrNothing() throws IOException {
        assertCrashSafe("payload", 1, (d, file) -> d.flipBits(file, SegmentHeader.BYTES + 3000, 8));
    }

    @Test
    void repairOfTheFirstFileIsAllOrNothing() throws IOException {
        assertCrashSafe("first file", 0, (d, file) -> d.flipBits(file, SegmentHeader.BYTES + 3000, 8));
    }

    @Test
    void repairOfBothHeadersIsAllOrNothing() throws IOException {
        assertCrashSafe("headers", 1, (d, file) -> corruptHeaders(d, String.valueOf(file.getFileName())));
    }

    @Test
    void restoringAMissingFileIsAtomic() throws IOException {
        assertCrashSafe("lost", 1, FaultyDisk::loseFile);
    }

    @Test
    void restoringATruncatedFileIsAtomic() throws IOException {
        assertCrashSafe("cut", 1, (d, file) -> d.truncateFile(file, SegmentHeader.BYTES + 5000));
    }

    @Test
    void repairOfTheActiveSegmentIsAtomic() throws IOException {
        assertCrashSafe("active", -1, (d, file) -> d.flipBits(file, SegmentHeader.BYTES + 700, 8));
    }

    @Test
    void repairOfOneCorruptHeaderCopyIsAtomic() throws IOException {
        assertCrashSafe("spare", 1, (d, file) -> d.flipBits(file, 20, 8));
    }

    /** A patch that is corrupted or truncated before its insertion must again be reported as corruption. */
    @Test
    void corruptReplacementSegmentIsNeverServed() throws IOException {
        writeSampleLog().close();
        FaultyDisk intact = disk;
        for (int at = 0; at < 15_000; at += 61) {
            if (!CaseSampler.includes(at, 12)) {
                continue;
            }
            for (int way = 0; way < 2; way++) {
                String where = (way == 0 ? "flipped at " : "cut at ") + at;
                FaultyDisk corrupted = intact.copy();
                corrupted.flipBits(DIRECTORY.resolve(segmentFiles(corrupted).get(1)), SegmentHeader.BYTES + 3000, 8);
                DiskReplicaStore store = open(corrupted);
                readAll(store);
                IndexRange range = store.log().rangesToRepair().get(0);
                try (ReplacementSegment patch = store.beginReplacementSegment(range, termOf(range.from() - 1))) {
                    patch.add(entries.subList((int) range.from() - 1, (int) range.to()));
                    patch.seal();
                    Path file = DIRECTORY
                            .resolve(ReplacementSegment.DIRECTORY)
                            .resolve(LogSegment.baseFileName(range.from()) + LogSegment.SUFFIX);
                    if (at >= corrupted.content(file).length) {
                        continue;
                    }
                    if (way == 0) {
                        corrupted.flipBits(file, at, 1 << random.nextInt(8));
                    } else {
                        corrupted.truncateFile(file, at);
                    }
                    store.insertSegment(patch);
                }
                readAll(store);
                verifyEntries(store, 1, where);
                store.close();
                DiskReplicaStore reopened = open(corrupted);
                readAll(reopened);
                verifyEntries(reopened, 1, where);
                repair(reopened);
                assertThat(verifyEntries(reopened, 1, where)).as(where).isZero();
                reopened.close();
            }
        }
    }

    /** After a crash, the log either ends before the index or keeps its length, with missing entries corrupt. */
    @ParameterizedTest
    @ValueSource(strings = {"0", "01", "02", "1", "12", "012", "all"})
    void truncationOfALogThatLostFilesIsAllOrNothing(String lost) throws IOException {
        assertTruncationIsCrashSafe(lost, 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "01", "all"})
    void truncationOfATrimmedLogThatLostFilesIsAllOrNothing(String lost) throws IOException {
        assertTruncationIsCrashSafe(lost, 12);
    }

    private void assertTruncationIsCrashSafe(String lost, long trimTo) throws IOException {
        long first;
        try (DiskReplicaStore store = writeSampleLog()) {
            store.log().trim(trimTo);
            first = store.log().firstIndex();
        }
        FaultyDisk intact = disk;
        List<String> logs = segmentFiles(intact);
        List<String> gone = new ArrayList<>();
        for (int i = 0; i < logs.size(); i++) {
            if (lost.equals("all") || lost.contains(String.valueOf(i))) {
                gone.add(logs.get(i));
            }
        }
        List<LogEntry> before = List.copyOf(entries);
        boolean sawOld = false;
        Set<Long> indexes = new TreeSet<>(List.of((long) before.size()));
        for (String name : logs) {
            long begins = LogSegment.parseFirstIndex(name).orElseThrow();
            indexes.addAll(List.of(begins - 1, begins, begins + 1));
        }
        // Entry 1 comes from the store's identity.
        indexes.removeIf(index -> index < Math.max(2, first) || index > before.size());
        // The last index always stays, because every operation can interrupt its truncation.
        indexes.removeIf(index -> !CaseSampler.includes(index + lost.hashCode(), 23) && index != before.size());
        for (long index : indexes) {
            boolean finished = false;
            for (int failAt = 1; !finished; failAt++) {
                String where = "truncation from " + index + ", power lost in operation " + failAt;
                entries.clear();
                entries.addAll(before);
                FaultyDisk corruptDisk = intact.copy();
                gone.forEach(name -> corruptHeaders(corruptDisk, name));
                DiskReplicaStore store = open(corruptDisk);
                corruptDisk.losePowerAt(failAt);
                try {
                    store.log().truncateFrom(index, termOf(index - 1));
                    finished = true;
                } catch (PowerLostException e) {
                    assertThat(failAt).as(where).isLessThan(100);
                }
                disk = corruptDisk.crash();
                DiskReplicaStore reopened = open(disk);
                readAll(reopened);
                if (finished || reopened.log().lastIndex() < before.size()) {
                    assertThat(reopened.log().lastIndex()).as(where).isEqualTo(index - 1);
                    entries.subList((int) index - 1, entries.size()).clear();
                } else {
                    sawOld = true;
                }
                verifyEntries(reopened, first, where);
                reopened.log().truncateFrom(index, termOf(index - 1));
                entries.subList((int) index - 1, entries.size()).clear();
                appendMore(reopened);
                repair(reopened);
                reopened.close();
                DiskReplicaStore last = open(disk);
                readAll(last);
                assertThat(verifyEntries(last, first, where)).as(where).isZero();
                assertThat(last.log().lastIndex()).as(where).isEqualTo(entries.size());
                assertThat(last.log().corruptRanges()).as(where).isEmpty();
                last.close();
            }
        }
        assertThat(sawOld).isTrue();
    }

    private void appendMore(DiskReplicaStore store) throws IOException {
        for (int i = 0; i < 15; i++) {
            long index = entries.size() + 1L;
            entries.add(LogEntry.of(index, 20, EntryType.COMMAND, ByteBuffer.wrap(new byte[1500])));
            appendAndSync(store, entries.subList((int) index - 1, (int) index));
        }
    }

    private static void corruptHeaders(FaultyDisk where, String name) {
        where.flipBits(DIRECTORY.resolve(name), 20, 8);
        where.flipBits(DIRECTORY.resolve(name), SegmentHeader.BYTES_PER_HEADER_COPY + 20, 8);
    }

    /** Bodies below a snapshot come one file at a time, newest first (D2). */
    @Test
    void backfillOfOlderSegmentsIsAtomicPerFile() throws IOException {
        boolean finished = false;
        for (int failAt = 1; !finished; failAt++) {
            String where = "power lost in operation " + failAt;
            disk = new FaultyDisk(random);
            entries.clear();
            DiskReplicaStore store = writeSampleLog();
            store.log().trim(entries.size());
            long begins = store.log().firstIndex();
            assertThat(begins).isGreaterThan(20);
            disk.losePowerAt(failAt);
            try {
                prepend(store, begins - 10, begins - 1);
                prepend(store, begins - 20, begins - 11);
                finished = true;
            } catch (PowerLostException e) {
                assertThat(failAt).as(where).isLessThan(400);
            }
            disk = disk.crash();
            DiskReplicaStore reopened = open(disk);
            readAll(reopened);
            assertThat(reopened.log().firstIndex()).as(where).isIn(begins, begins - 10, begins - 20);
            assertThat(reopened.log().corruptRanges()).as(where).isEmpty();
            assertThat(verifyEntries(reopened, reopened.log().firstIndex(), where))
                    .as(where)
                    .isZero();
            long first = reopened.log().firstIndex();
            prepend(reopened, first - 5, first - 1);
            reopened.close();
            reopened = open(disk);
            assertThat(verifyEntries(reopened, first - 5, where)).as(where).isZero();
            assertThat(reopened.log().corruptRanges()).as(where).isEmpty();
            reopened.close();
        }
    }

    private void prepend(DiskReplicaStore store, long from, long to) throws IOException {
        try (ReplacementSegment patch = store.beginReplacementSegment(new IndexRange(from, to), termOf(from - 1))) {
            patch.add(entries.subList((int) from - 1, (int) to));
            patch.seal();
            assertThat(store.insertSegment(patch)).isTrue();
        }
    }
}
