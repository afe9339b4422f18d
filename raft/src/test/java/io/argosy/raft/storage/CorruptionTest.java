package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static io.argosy.raft.storage.TestStores.joinSingleMemberGroup;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.RestoredRaftState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Flipped bytes and truncated or lost files are kept and reported, never served or treated as torn writes (R32). */
class CorruptionTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final RaftConfig.StorageConfig CONFIG = TestStores.fsyncConfig(16 << 10);

    private final Random random = new Random(42);
    private final List<LogEntry> entries = new ArrayList<>();
    private FaultyDisk disk = new FaultyDisk(random);

    private DiskReplicaStore openStore(FaultyDisk from) throws IOException {
        return TestStores.open(from, DIRECTORY, CONFIG, random);
    }

    private void append(DiskReplicaStore store, int count, int bytes) throws IOException {
        List<LogEntry> batch = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] payload = new byte[bytes];
            random.nextBytes(payload);
            long index = store.log().lastIndex() + 1 + i;
            batch.add(LogEntry.of(index, 1 + index / 7, EntryType.COMMAND, ByteBuffer.wrap(payload)));
        }
        store.log().append(batch);
        entries.addAll(batch);
    }

    /** Two sealed segments and one in use, everything durable. */
    @BeforeEach
    void writeSampleLog() throws IOException {
        DiskReplicaStore store = joinGroup();
        for (int i = 0; i < 9; i++) {
            append(store, 1 + i % 3, 700);
            store.log().sync();
        }
        store.log().truncateFrom(store.log().lastIndex() - 1);
        entries.subList(entries.size() - 2, entries.size()).clear();
        append(store, 1, 333);
        append(store, 2, 90);
        store.log().sync();
        assertThat(segmentFiles(disk)).hasSize(3);
        // As after kill -9: nothing was closed in order, the tail mark lags behind.
        disk = disk.copy();
    }

    /** Entry 1 is the membership, the hard state is that of term 9. */
    private DiskReplicaStore joinGroup() throws IOException {
        DiskReplicaStore store = openStore(disk);
        Membership membership = joinSingleMemberGroup(store, UUID.randomUUID());
        entries.add(LogEntry.of(1, 0, EntryType.CONFIG, membership.encode()));
        store.saveHardState(new HardState(5, Optional.of(new ReplicaId(3))));
        store.saveHardState(new HardState(9, Optional.of(new ReplicaId(1))));
        return store;
    }

    private static List<String> segmentFiles(FaultyDisk disk) {
        return disk.list(DIRECTORY).stream().filter(n -> n.endsWith(".log")).toList();
    }

    /** Opens, reads, appends and reopens. Returns whether corruption was found. */
    private boolean openAndDetectCorruption(FaultyDisk corrupted, String description) throws IOException {
        DiskReplicaStore store = openStore(corrupted);
        boolean damaged = verifyStoreAndDetectCorruption(store, description);
        long last = store.log().lastIndex();
        appendAndSync(store, List.of(LogEntry.of(last + 1, 50, EntryType.NOOP, ByteBuffer.allocate(0))));
        store.close();

        DiskReplicaStore reopened = openStore(corrupted);
        assertThat(reopened.log().lastIndex()).as(description).isEqualTo(last + 1);
        assertThat(reopened.log().read(last + 1, 1).get(0).term())
                .as(description)
                .isEqualTo(50);
        if (damaged) {
            reopened.log().verify();
            assertThat(reopened.log().corruptRanges()).as(description).isNotEmpty();
        }
        verifyStoreAndDetectCorruption(reopened, description);
        reopened.close();
        return damaged;
    }

    private boolean verifyStoreAndDetectCorruption(DiskReplicaStore store, String description) throws IOException {
        RaftLog log = store.log();
        RestoredRaftState restored = store.restoredState(1);
        assertThat(restored.hardState()).as(description).isEqualTo(new HardState(9, Optional.of(new ReplicaId(1))));
        assertThat(log.firstIndex()).as(description).isEqualTo(1);
        assertThat(log.lastIndex()).as(description).isGreaterThanOrEqualTo(entries.size());
        boolean damaged = false;
        for (LogEntry entry : entries) {
            try {
                LogEntry found = log.read(entry.index(), 1).get(0);
                assertThat(found.index()).as(description).isEqualTo(entry.index());
                assertThat(found.term()).as(description).isEqualTo(entry.term());
                assertThat(found.payload()).as(description).isEqualTo(entry.payload());
            } catch (CorruptEntryException e) {
                damaged = true;
            }
        }
        if (damaged) {
            assertThat(log.corruptRanges()).as(description).isNotEmpty();
            assertThat(store.restoredState(1).electable()).as(description).isFalse();
        }
        return damaged;
    }

    private void shutDownCleanly() throws IOException {
        try (DiskReplicaStore store = openStore(disk)) {
            store.runMaintenance();
        }
    }

    @Test
    void flippedByteIsNeverServedAndDropsNoAckedEntry() throws IOException {
        int opened = 0;
        int damaged = 0;
        for (int marked = 0; marked < 2; marked++) {
            if (marked == 1) {
                shutDownCleanly();
            }
            for (String name : disk.list(DIRECTORY)) {
                Path file = DIRECTORY.resolve(name);
                int size = disk.content(file).length;
                for (int at = 0; at < size; at += name.endsWith(".log") && at >= SegmentHeader.BYTES ? 11 : 127) {
                    if (!CaseSampler.includes(at, 9)) {
                        continue;
                    }
                    String description = name + " at " + at + " marked " + marked;
                    FaultyDisk corrupted = disk.copy();
                    corrupted.flipBits(file, at, 1 << random.nextInt(8));
                    if (name.equals(StoreIdentity.FILE_NAME)) {
                        assertThatThrownBy(() -> openStore(corrupted))
                                .as(description)
                                .isInstanceOf(CorruptStoreException.class);
                        continue;
                    }
                    opened++;
                    damaged += openAndDetectCorruption(corrupted, description) ? 1 : 0;
                }
            }
        }
        assertThat(damaged).isGreaterThan(opened / 3);
    }

    @Test
    void flippedBitInASmallLogIsNeverServedAndDropsNoAckedEntry() throws IOException {
        disk = new FaultyDisk(random);
        entries.clear();
        DiskReplicaStore store = joinGroup();
        append(store, 2, 20);
        store.log().sync();
        store.log().truncateFrom(store.log().lastIndex());
        entries.remove(entries.size() - 1);
        append(store, 1, 30);
        store.log().sync();
        store.close();
        int damaged = 0;
        int bitsOfAByte = 0;
        for (int bit = 0; bit < 8; bit++) {
            bitsOfAByte += CaseSampler.includes(bit, 8) ? 1 : 0;
        }
        for (String name : disk.list(DIRECTORY)) {
            Path file = DIRECTORY.resolve(name);
            byte[] bytes = disk.content(file);
            for (int at = 0; at < bytes.length; at++) {
                if (isPadding(bytes, at)) {
                    continue;
                }
                for (int bit = 0; bit < 8; bit++) {
                    if (!CaseSampler.includes(at + bit, 8)) {
                        continue;
                    }
                    String description = name + " at " + at + " bit " + bit;
                    FaultyDisk corrupted = disk.copy();
                    corrupted.flipBits(file, at, 1 << bit);
                    if (name.equals(StoreIdentity.FILE_NAME)) {
                        assertThatThrownBy(() -> openStore(corrupted))
                                .as(description)
                                .isInstanceOf(CorruptStoreException.class);
                    } else if (openAndDetectCorruption(corrupted, description)) {
                        damaged++;
                    }
                }
            }
        }
        assertThat(damaged).isGreaterThan(bitsOfAByte * (20 + 30));
    }

    /** In long runs of zeros, only every 61st byte is tested. */
    private static boolean isPadding(byte[] bytes, int at) {
        for (int i = Math.max(0, at - 32); i <= at; i++) {
            if (bytes[i] != 0) {
                return false;
            }
        }
        return at % 61 != 0;
    }

    @Test
    void overwrittenSectorIsCorruptionNotATornWrite() throws IOException {
        shutDownCleanly();
        for (String name : segmentFiles(disk)) {
            Path file = DIRECTORY.resolve(name);
            int size = disk.content(file).length;
            for (int sector = SegmentHeader.BYTES; sector + 512 <= size; sector += 512) {
                for (int fill = 0; fill < 2; fill++) {
                    FaultyDisk corrupted = disk.copy();
                    byte[] bytes = corrupted.content(file);
                    for (int i = sector; i < sector + 512; i++) {
                        int wanted = fill == 0 ? 0 : random.nextInt();
                        corrupted.flipBits(file, i, bytes[i] ^ wanted);
                    }
                    openAndDetectCorruption(corrupted, name + " sector at " + sector);
                }
            }
        }
    }

    @Test
    void lastLogIndexSurvivesATruncatedOrMissingSegmentFile() throws IOException {
        shutDownCleanly();
        for (String name : segmentFiles(disk)) {
            Path file = DIRECTORY.resolve(name);
            int size = disk.content(file).length;
            for (int cut = 0; cut < size - 600; cut += 97) {
                if (cut > 0 && !CaseSampler.includes(cut, 3)) {
                    continue;
                }
                FaultyDisk corrupted = disk.copy();
                corrupted.truncateFile(file, cut);
                assertThat(openAndDetectCorruption(corrupted, name + " cut at " + cut))
                        .as(name + " cut at " + cut)
                        .isTrue();
            }
            FaultyDisk corrupted = disk.copy();
            corrupted.loseFile(file);
            assertThat(openAndDetectCorruption(corrupted, name + " lost")).isTrue();
        }
    }

    @Test
    void storeOpensAfterATornLastWrite() throws IOException {
        DiskReplicaStore store = openStore(disk);
        store.runMaintenance();
        long synced = store.log().lastIndex();
        append(store, 3, 400);
        String name = segmentFiles(disk).get(segmentFiles(disk).size() - 1);
        Path file = DIRECTORY.resolve(name);
        int size = disk.content(file).length;
        for (int cut = size; cut > size - 1536; cut--) {
            if (!CaseSampler.includes(cut, 3)) {
                continue;
            }
            FaultyDisk corrupted = disk.copy();
            corrupted.truncateFile(file, cut);
            DiskReplicaStore cutStore = openStore(corrupted);
            assertThat(cutStore.log().corruptRanges()).isEmpty();
            assertThat(cutStore.log().lastIndex()).isIn(synced, synced + 3);
            cutStore.close();
        }
    }

    @Test
    void lostIndexOrDurableEndFileLosesNoEntries() throws IOException {
        for (String name : disk.list(DIRECTORY)) {
            if (name.endsWith(".index") || name.equals(DurableLogEndMark.FILE_NAME)) {
                FaultyDisk corrupted = disk.copy();
                corrupted.loseFile(DIRECTORY.resolve(name));
                assertThat(openAndDetectCorruption(corrupted, name)).isFalse();
            }
        }
    }

    @Test
    @Tag("R3")
    void storeDoesNotOpenWithoutHardStateOrIdentity() throws IOException {
        FaultyDisk noVote = disk.copy();
        noVote.loseFile(DIRECTORY.resolve(HardStateFile.FILE_NAME));
        assertThatThrownBy(() -> openStore(noVote))
                .isInstanceOf(CorruptStoreException.class)
                .hasMessageContaining("lost the record of its vote");

        FaultyDisk bothSlots = disk.copy();
        bothSlots.flipBits(DIRECTORY.resolve(HardStateFile.FILE_NAME), 20, 1);
        openStore(bothSlots).close();
        bothSlots.flipBits(DIRECTORY.resolve(HardStateFile.FILE_NAME), 20, 1);
        bothSlots.flipBits(DIRECTORY.resolve(HardStateFile.FILE_NAME), TwoSlotFile.SLOT_BYTES + 20, 1);
        assertThatThrownBy(() -> openStore(bothSlots))
                .isInstanceOf(CorruptStoreException.class)
                .hasMessageContaining("both copies");

        FaultyDisk noName = disk.copy();
        noName.loseFile(DIRECTORY.resolve(StoreIdentity.FILE_NAME));
        assertThatThrownBy(() -> openStore(noName))
                .isInstanceOf(CorruptStoreException.class)
                .hasMessageContaining("identity");
    }

    @Test
    void verifyFindsCorruptionInAnUnreadSealedSegment() throws IOException {
        DiskReplicaStore store = openStore(disk);
        String sealed = segmentFiles(disk).get(0);
        disk.flipBits(DIRECTORY.resolve(sealed), SegmentHeader.BYTES + 2000, 1);
        assertThat(store.log().corruptRanges()).isEmpty();

        store.log().verify();

        assertThat(store.log().corruptRanges())
                .singleElement()
                .satisfies(d -> assertThat(d.file()).isEqualTo(sealed));
        store.close();
        DiskReplicaStore reopened = openStore(disk);
        assertThat(reopened.restoredState(0).electable()).isFalse();
        reopened.close();
    }

    /** The known terms of corrupt entries do not apply to the entries that replace them. */
    @Test
    @Tag("R20")
    void truncationDiscardsTheRecordedTermsOfCorruptEntries() throws IOException {
        DiskReplicaStore store = openStore(disk);
        Path file = DIRECTORY.resolve(segmentFiles(disk).get(segmentFiles(disk).size() - 1));
        long index = store.log().lastIndex() + 1;
        int before = appendSingleEntry(store, file, index, 40);
        disk.flipBits(file, before + SegmentRecordHeader.HEADER_BYTES + LogEntry.HEADER_BYTES, 1);
        store.log().verify();
        assertThat(store.log().corruptRanges()).isNotEmpty();
        assertThat(store.log().isTermKnown(index)).isTrue();

        store.log().truncateFrom(index);
        int replaced = appendSingleEntry(store, file, index, 41);
        int behind = appendSingleEntry(store, file, index + 1, 41);
        for (int at = replaced; at < behind; at++) {
            disk.flipBits(file, at, 0xff);
        }
        store.log().verify();

        assertThat(store.log().corruptRanges())
                .singleElement()
                .satisfies(d -> assertThat(d.fromIndex()).isEqualTo(index));
        assertThat(store.log().isTermKnown(index)).isFalse();
        FaultyDisk later = disk.copy();
        store.close();
        DiskReplicaStore reopened = openStore(later);
        assertThat(reopened.log().corruptRanges()).isNotEmpty();
        assertThat(reopened.log().isTermKnown(index)).isFalse();
        reopened.close();
    }

    /** Returns where its record begins in the last file. */
    private int appendSingleEntry(DiskReplicaStore store, Path lastFile, long index, long term) throws IOException {
        int position = disk.content(lastFile).length;
        appendAndSync(store, List.of(LogEntry.of(index, term, EntryType.COMMAND, ByteBuffer.allocate(300))));
        return position;
    }

    @Test
    void missingAppliedEntriesCountAsCorrupt() throws IOException {
        DiskReplicaStore store = openStore(disk);
        long last = store.log().lastIndex();

        RestoredRaftState restored = store.restoredState(last + 5);

        assertThat(restored.lastIndex()).isEqualTo(last + 5);
        assertThat(restored.electable()).isFalse();
        assertThatThrownBy(() -> store.log().read(last + 2, 1)).isInstanceOf(CorruptEntryException.class);
        store.close();
        DiskReplicaStore reopened = openStore(disk);
        assertThat(reopened.log().lastIndex()).isEqualTo(last + 5);
        assertThat(reopened.log().corruptRanges()).isNotEmpty();
        reopened.close();
    }

    @Test
    void membershipWithACorruptEntrySurvivesARestart() throws IOException {
        DiskReplicaStore store = openStore(disk);
        Membership founding = store.membership().orElseThrow();
        Membership later = new Membership(
                founding.groupUuid(),
                List.of(founding.members().get(0), new RaftMember(new ReplicaId(2), UUID.randomUUID())));
        long last = store.log().lastIndex();
        appendAndSync(store, List.of(LogEntry.of(last + 1, 40, EntryType.CONFIG, later.encode())));
        while (segmentFiles(disk).size() == 3) {
            append(store, 1, 700);
            store.log().sync();
        }
        // The file beside the log holds the last two.
        long newer = store.log().lastIndex() + 1;
        appendAndSync(
                store,
                List.of(
                        LogEntry.of(newer, 40, EntryType.CONFIG, founding.encode()),
                        LogEntry.of(newer + 1, 40, EntryType.CONFIG, later.encode())));
        store.close();
        for (String sealed : segmentFiles(disk).subList(0, 3)) {
            corruptRecords(DIRECTORY.resolve(sealed));
        }

        DiskReplicaStore reopened = openStore(disk);

        assertThat(reopened.log().corruptRanges()).isNotEmpty();
        assertThat(reopened.membership()).contains(later);
        assertThat(reopened.restoredState(0).memberships())
                .extracting(c -> c.index())
                .containsExactly(1L, last + 1, newer, newer + 1);
        reopened.close();
    }

    @Test
    void initialMembershipSurvivesCorruptionOfTheOnlySegment() throws IOException {
        disk = new FaultyDisk(random);
        DiskReplicaStore store = openStore(disk);
        byte[] recordedBefore = disk.content(DIRECTORY.resolve(MembershipFile.FILE_NAME));
        Membership founding = joinSingleMemberGroup(store, UUID.randomUUID());
        append(store, 1, 300);
        store.log().sync();
        store.close();
        // As if the process had died before it put the membership beside the log.
        try (Disk.DiskFile file = disk.open(DIRECTORY.resolve(MembershipFile.FILE_NAME), false)) {
            file.write(new ByteBuffer[] {ByteBuffer.wrap(recordedBefore)}, 1, 0);
            file.force();
        }
        disk.flipBits(
                DIRECTORY.resolve(segmentFiles(disk).get(0)),
                SegmentHeader.BYTES + SegmentRecordHeader.HEADER_BYTES + LogEntry.HEADER_BYTES,
                1);

        DiskReplicaStore reopened = openStore(disk);

        assertThat(reopened.log().corruptRanges())
                .singleElement()
                .satisfies(d -> assertThat(d.fromIndex()).isEqualTo(1));
        assertThat(reopened.membership()).contains(founding);
        reopened.close();
    }

    /** Damages every record, but not the header. */
    private void corruptRecords(Path file) {
        int size = disk.content(file).length;
        for (int at = SegmentHeader.BYTES; at < size; at += 97) {
            disk.flipBits(file, at, 1);
        }
        disk.loseFile(Path.of(file.toString().replace(LogSegment.SUFFIX, LogSegment.INDEX_SUFFIX)));
    }
}
