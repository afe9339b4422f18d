package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Entries that changed the membership are lost, and the replica counts no majorities of an older one (R50). */
class LostMembershipTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final Path FILE = DIRECTORY.resolve(MembershipFile.FILE_NAME);
    private static final RaftConfig.StorageConfig CONFIG = TestStores.fsyncConfig(12 << 10);

    private final Random random = new Random(5);
    private final FaultyDisk disk = new FaultyDisk(random);
    private final Membership initialMembership = new Membership(new UUID(7, 7), List.of(member(1)));
    private final Membership secondMembership = initialMembership.withLearner(member(2));
    private final Membership thirdMembership = secondMembership.withLearner(member(3));

    private static RaftMember member(int id) {
        return new RaftMember(new ReplicaId(id), new UUID(0, id));
    }

    private DiskReplicaStore open() throws IOException {
        return open(disk);
    }

    private DiskReplicaStore open(FaultyDisk from) throws IOException {
        return TestStores.open(from, DIRECTORY, CONFIG, random);
    }

    @BeforeEach
    void createGroupWithEntries() throws IOException {
        try (DiskReplicaStore store = open()) {
            store.joinGroup("g", initialMembership);
            appendCommands(store, 30);
        }
    }

    private static LogEntry command(long index) {
        return LogEntry.of(index, 1, EntryType.COMMAND, ByteBuffer.wrap(new byte[400]));
    }

    private static void appendCommands(DiskReplicaStore store, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            appendAndSync(store, List.of(command(store.log().lastIndex() + 1)));
        }
    }

    /** Fills until the last file holds no more than the returned entry. */
    private static long rollSegment(DiskReplicaStore store) throws IOException {
        do {
            appendCommands(store, 1);
        } while (store.log().firstIndexOfSegmentContaining(store.log().lastIndex())
                != store.log().lastIndex());
        return store.log().lastIndex();
    }

    private static long appendMembership(DiskReplicaStore store, Membership to) throws IOException {
        long index = store.log().lastIndex() + 1;
        appendAndSync(store, List.of(LogEntry.of(index, 1, EntryType.CONFIG, to.encode())));
        return index;
    }

    private void corruptHeaders(long firstIndexOfFile) {
        Path file = DIRECTORY.resolve(LogSegment.baseFileName(firstIndexOfFile) + LogSegment.SUFFIX);
        disk.flipBits(file, 100, 4);
        disk.flipBits(file, SegmentHeader.BYTES_PER_HEADER_COPY + 100, 4);
    }

    /** The file that holds the change is unreadable. */
    private long appendAndLoseMembership(Membership to) throws IOException {
        long file;
        try (DiskReplicaStore store = open()) {
            file = rollSegment(store);
            appendMembership(store, to);
        }
        corruptHeaders(file);
        return file;
    }

    @Test
    void membershipSurvivesTheLossOfItsLogEntry() throws IOException {
        appendAndLoseMembership(secondMembership);
        for (int start = 0; start < 3; start++) {
            try (DiskReplicaStore store = open()) {
                assertThat(store.log().corruptRanges()).isNotEmpty();
                assertThat(store.membership()).contains(secondMembership);
                appendCommands(store, 40);
            }
        }
    }

    @Test
    void membershipStaysInEffectAfterItsEntryIsTrimmed() throws IOException {
        long lost = appendAndLoseMembership(secondMembership);
        long next;
        try (DiskReplicaStore store = open()) {
            next = store.log().lastIndex() + 1;
            appendCommands(store, 60);
            store.log().trim(store.log().lastIndex());
            assertThat(store.log().firstIndex()).isGreaterThan(next);
            assertThat(store.membership()).contains(secondMembership);
        }
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().firstIndex()).isGreaterThan(lost);
            assertThat(store.membership()).contains(secondMembership);
        }
    }

    @Test
    void membershipIsInEffectAgainAfterALaterOneIsTruncated() throws IOException {
        long file = appendAndLoseMembership(secondMembership);
        try (DiskReplicaStore store = open()) {
            appendCommands(store, 1);
            long later = appendMembership(store, thirdMembership);
            assertThat(store.membership()).contains(thirdMembership);
            store.log().truncateFrom(later);
            assertThat(store.membership()).contains(secondMembership);
        }
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().corruptRanges().get(0).fromIndex()).isEqualTo(file);
            assertThat(store.membership()).contains(secondMembership);
        }
    }

    @Test
    void previousMembershipStaysInEffectAfterTruncationAndSegmentCorruption() throws IOException {
        long file;
        long later;
        try (DiskReplicaStore store = open()) {
            file = rollSegment(store);
            appendMembership(store, secondMembership);
            later = appendMembership(store, thirdMembership);
            store.log().truncateFrom(later);
        }
        corruptHeaders(file);
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(secondMembership);
        }
    }

    @Test
    void truncatedMembershipDoesNotReturnAfterSegmentCorruption() throws IOException {
        long file;
        try (DiskReplicaStore store = open()) {
            file = rollSegment(store);
            long index = appendMembership(store, secondMembership);
            store.log().truncateFrom(index);
            assertThat(store.membership()).contains(initialMembership);
            appendCommands(store, 1);
            assertThat(store.log().lastIndex()).isEqualTo(index);
        }
        corruptHeaders(file);
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().corruptRanges().get(0).toIndex()).isEqualTo(file + 1);
            assertThat(store.membership()).contains(initialMembership);
        }
    }

    @Test
    void truncatedMembershipDoesNotReturnAfterARestart() throws IOException {
        try (DiskReplicaStore store = open()) {
            store.log().truncateFrom(appendMembership(store, secondMembership));
        }
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(initialMembership);
            assertThat(store.restoredState(0).membership().orElseThrow().membership())
                    .isEqualTo(initialMembership);
        }
    }

    /** The tail mark is older than the entry, so that only the state machine knows that it was there. */
    @Test
    void appliedMembershipIsInEffectEvenIfTheLogEndsBeforeIt() throws IOException {
        FaultyDisk cut;
        Path file;
        long endBytes;
        long index;
        try (DiskReplicaStore store = open()) {
            file = DIRECTORY.resolve(LogSegment.baseFileName(rollSegment(store)) + LogSegment.SUFFIX);
            store.runMaintenance();
            endBytes = store.log().sizeBytes();
            for (String name : disk.list(DIRECTORY)) {
                boolean sealed = name.endsWith(LogSegment.SUFFIX) && !file.endsWith(name);
                endBytes -= sealed ? disk.content(DIRECTORY.resolve(name)).length : 0;
            }
            index = appendMembership(store, secondMembership);
            cut = disk.copy();
        }
        cut.truncateFile(file, (int) endBytes);
        try (DiskReplicaStore store = open(cut)) {
            assertThat(store.log().lastIndex()).isEqualTo(index - 1);
            assertThat(store.membership()).contains(initialMembership);

            assertThat(store.restoredState(index).membership().orElseThrow().membership())
                    .isEqualTo(secondMembership);
        }
        try (DiskReplicaStore store = open(cut)) {
            assertThat(store.membership()).contains(secondMembership);
        }
    }

    /** An entry that was never committed may come back as another one. */
    @Test
    void repairedLogEntriesOverrideThePersistedMembership() throws IOException {
        long file = appendAndLoseMembership(secondMembership);
        try (DiskReplicaStore store = open()) {
            appendCommands(store, 1);
            assertThat(store.log().rangesToRepair().get(0).from()).isEqualTo(file);
            rewriteRange(store, store.log().rangesToRepair().get(0));
            assertThat(store.membership()).contains(initialMembership);
        }
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(initialMembership);
            rollSegment(store);
            for (IndexRange range : store.log().rangesToRepair()) {
                rewriteRange(store, range); // begun while the change was thought to be before it
            }
        }
        corruptHeaders(file);
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().corruptRanges()).isNotEmpty();
            assertThat(store.membership()).contains(initialMembership);
        }
    }

    private static void rewriteRange(DiskReplicaStore store, IndexRange range) throws IOException {
        try (ReplacementSegment patch = store.beginReplacementSegment(range, 1)) {
            while (!patch.isComplete()) {
                patch.add(List.of(command(patch.nextIndex())));
            }
            patch.seal();
            assertThat(store.insertSegment(patch)).isTrue();
        }
    }

    /** Power was lost before the membership file was updated, and again during the snapshot's installation. */
    @Test
    void snapshotThatIsBeingInstalledDeterminesTheMembership() throws IOException {
        byte[] recordedBefore = disk.content(FILE);
        long lost = appendAndLoseMembership(secondMembership);
        try (Disk.DiskFile file = disk.open(FILE, false)) {
            file.write(new ByteBuffer[] {ByteBuffer.wrap(recordedBefore)}, 1, 0);
            file.force();
        }
        SnapshotManifest snapshot;
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(initialMembership);
            appendCommands(store, 3);
            ByteBuffer state = ByteBuffer.wrap(new byte[10]);
            snapshot = new SnapshotManifest(
                    store.log().lastIndex(),
                    1,
                    Optional.of(new IndexedMembership(lost, secondMembership)),
                    List.of(new SnapshotManifest.SnapshotFile("state", 10, LogEntry.crcOf(state))));
            IncomingSnapshot incoming = store.receiveSnapshot(snapshot);
            assertThat(incoming.write(incoming.nextChunk(100).orElseThrow(), state, LogEntry.crcOf(state)))
                    .isTrue();
            assertThat(incoming.verify()).isTrue();
            incoming.publish(true);
        }
        FaultyDisk endIsLost = disk.copy();
        endIsLost.loseFile(DIRECTORY.resolve(DurableLogEndMark.FILE_NAME));
        endIsLost.list(DIRECTORY).stream()
                .filter(name -> LogSegment.parseFirstIndex(name).orElse(0L) >= lost)
                .forEach(name -> endIsLost.loseFile(DIRECTORY.resolve(name)));
        for (FaultyDisk disk : List.of(disk, endIsLost)) {
            for (int start = 0; start < 2; start++) {
                try (DiskReplicaStore store = open(disk)) {
                    assertThat(store.restoredState(snapshot.index())
                                    .membership()
                                    .orElseThrow())
                            .isEqualTo(new IndexedMembership(lost, secondMembership));
                    assertThat(store.log().corruptRanges()).isNotEmpty();
                    store.discardSnapshot();
                }
            }
        }
    }

    /** The header of a file names what was in force when the file was begun. */
    @Test
    void lostMembershipKnownOnlyFromASegmentHeaderIsIgnored() throws IOException {
        byte[] recordedBefore = disk.content(FILE);
        long lost;
        try (DiskReplicaStore store = open()) {
            lost = rollSegment(store);
            appendMembership(store, secondMembership);
            rollSegment(store);
        }
        try (Disk.DiskFile file = disk.open(FILE, false)) {
            file.write(new ByteBuffer[] {ByteBuffer.wrap(recordedBefore)}, 1, 0);
            file.force();
        }
        corruptHeaders(lost);
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().corruptRanges()).isNotEmpty();
            assertThat(store.membership()).contains(initialMembership);
        }
    }

    @Test
    void replacementSegmentWithAHigherTermThanFollowingEntriesIsRejected() throws IOException {
        long lost;
        long behind;
        try (DiskReplicaStore store = open()) {
            lost = rollSegment(store);
            behind = rollSegment(store);
            appendCommands(store, 1); // still the file that is written: it has no index yet, so that the start scans it
        }
        corruptHeaders(lost);
        Path file = DIRECTORY.resolve(LogSegment.baseFileName(behind) + LogSegment.SUFFIX);
        for (int i = 0; i < 512; i++) {
            disk.flipBits(file, SegmentHeader.BYTES + i, 255);
        }
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().isTermKnown(behind)).isFalse();
            assertThat(store.log().isTermKnown(behind + 1)).isTrue();
            try (ReplacementSegment patch = store.beginReplacementSegment(new IndexRange(lost, behind - 1), 1)) {
                while (!patch.isComplete()) {
                    patch.add(List.of(
                            LogEntry.of(patch.nextIndex(), 3, EntryType.COMMAND, ByteBuffer.wrap(new byte[400]))));
                }
                patch.seal();
                assertThat(store.insertSegment(patch)).isFalse();
            }
        }
    }

    @Test
    void missingMembershipFileIsRebuiltFromAnIntactLog() throws IOException {
        try (DiskReplicaStore store = open()) {
            appendMembership(store, secondMembership);
        }
        disk.loseFile(FILE);
        open().close();
        disk.flipBits(FILE, 20, 4);
        disk.flipBits(FILE, MembershipFile.SLOT_BYTES + 20, 4);
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(secondMembership);
        }
        corruptHeaders(1);
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(secondMembership);
        }
    }

    @Test
    void logWithGapsIsRejectedWithoutMembershipFile() throws IOException {
        appendAndLoseMembership(secondMembership);
        disk.loseFile(FILE);
        assertThatThrownBy(this::open)
                .isInstanceOf(CorruptStoreException.class)
                .hasMessageContaining("membership")
                .hasMessageContaining("add it again empty");
    }

    @Test
    void logBehindTheStateMachineIsRejectedWithoutMembershipFile() throws IOException {
        disk.loseFile(FILE);
        try (DiskReplicaStore store = open()) {
            long applied = store.log().lastIndex() + 1;
            assertThatThrownBy(() -> store.restoredState(applied)).isInstanceOf(CorruptStoreException.class);
        }
    }
}
