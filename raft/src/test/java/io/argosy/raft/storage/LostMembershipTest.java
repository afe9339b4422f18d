package io.argosy.raft.storage;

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
    private static final Path FILE = DIRECTORY.resolve(MembershipFile.NAME);
    private static final RaftConfig.StorageConfig CONFIG = TestStores.fsyncConfig(12 << 10);

    private final Random random = new Random(5);
    private final FaultyDisk disk = new FaultyDisk(random);
    private final Membership initialMembership = new Membership(new UUID(7, 7), List.of(member(1)));
    private final Membership second = initialMembership.withLearner(member(2));
    private final Membership third = second.withLearner(member(3));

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
            fill(store, 30);
        }
    }

    private static LogEntry command(long index) {
        return LogEntry.of(index, 1, EntryType.COMMAND, ByteBuffer.wrap(new byte[400]));
    }

    private static void fill(DiskReplicaStore store, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            store.log().append(List.of(command(store.log().lastIndex() + 1)));
            store.log().sync();
        }
    }

    /** Fills until the last file holds no more than the returned entry. */
    private static long rollSegment(DiskReplicaStore store) throws IOException {
        do {
            fill(store, 1);
        } while (store.log().segmentStart(store.log().lastIndex())
                != store.log().lastIndex());
        return store.log().lastIndex();
    }

    private static long change(DiskReplicaStore store, Membership to) throws IOException {
        long index = store.log().lastIndex() + 1;
        store.log().append(List.of(LogEntry.of(index, 1, EntryType.CONFIG, to.encode())));
        store.log().sync();
        return index;
    }

    private void loseHeaders(long firstIndexOfFile) {
        Path file = DIRECTORY.resolve(LogSegment.name(firstIndexOfFile) + LogSegment.SUFFIX);
        disk.flipBits(file, 100, 4);
        disk.flipBits(file, SegmentHeader.COPY_BYTES + 100, 4);
    }

    /** The file that holds the change is unreadable. */
    private long appendAndLoseMembership(Membership to) throws IOException {
        long file;
        try (DiskReplicaStore store = open()) {
            file = rollSegment(store);
            change(store, to);
        }
        loseHeaders(file);
        return file;
    }

    @Test
    void membershipOfALostEntryIsInEffect() throws IOException {
        appendAndLoseMembership(second);
        for (int start = 0; start < 3; start++) {
            try (DiskReplicaStore store = open()) {
                assertThat(store.log().corruptRanges()).isNotEmpty();
                assertThat(store.membership()).contains(second);
                fill(store, 40);
            }
        }
    }

    @Test
    void membershipStaysInEffectAfterItsEntryIsTrimmed() throws IOException {
        long lost = appendAndLoseMembership(second);
        long next;
        try (DiskReplicaStore store = open()) {
            next = store.log().lastIndex() + 1;
            fill(store, 60);
            store.log().trim(store.log().lastIndex());
            assertThat(store.log().firstIndex()).isGreaterThan(next);
            assertThat(store.membership()).contains(second);
        }
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().firstIndex()).isGreaterThan(lost);
            assertThat(store.membership()).contains(second);
        }
    }

    @Test
    void membershipIsInEffectAgainAfterALaterOneIsTruncated() throws IOException {
        long file = appendAndLoseMembership(second);
        try (DiskReplicaStore store = open()) {
            fill(store, 1);
            long later = change(store, third);
            assertThat(store.membership()).contains(third);
            store.log().truncateFrom(later);
            assertThat(store.membership()).contains(second);
        }
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().corruptRanges().get(0).fromIndex()).isEqualTo(file);
            assertThat(store.membership()).contains(second);
        }
    }

    @Test
    void twoChangesInALostFileLeaveTheOlderOneWhenTheNewerIsTruncated() throws IOException {
        long file;
        long later;
        try (DiskReplicaStore store = open()) {
            file = rollSegment(store);
            change(store, second);
            later = change(store, third);
            store.log().truncateFrom(later);
        }
        loseHeaders(file);
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(second);
        }
    }

    @Test
    void truncatedMembershipIsNotInEffectWhenTheEntryThatReplacedItIsLost() throws IOException {
        long file;
        try (DiskReplicaStore store = open()) {
            file = rollSegment(store);
            long index = change(store, second);
            store.log().truncateFrom(index);
            assertThat(store.membership()).contains(initialMembership);
            fill(store, 1);
            assertThat(store.log().lastIndex()).isEqualTo(index);
        }
        loseHeaders(file);
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().corruptRanges().get(0).toIndex()).isEqualTo(file + 1);
            assertThat(store.membership()).contains(initialMembership);
        }
    }

    @Test
    void membershipThatNoLogContainsIsNotInEffect() throws IOException {
        try (DiskReplicaStore store = open()) {
            store.log().truncateFrom(change(store, second));
        }
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(initialMembership);
            assertThat(store.restored(0).membership().orElseThrow().membership())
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
            file = DIRECTORY.resolve(LogSegment.name(rollSegment(store)) + LogSegment.SUFFIX);
            store.maintain();
            endBytes = store.log().sizeBytes();
            for (String name : disk.list(DIRECTORY)) {
                boolean sealed = name.endsWith(LogSegment.SUFFIX) && !file.endsWith(name);
                endBytes -= sealed ? disk.content(DIRECTORY.resolve(name)).length : 0;
            }
            index = change(store, second);
            cut = disk.copy();
        }
        cut.truncateFile(file, (int) endBytes);
        try (DiskReplicaStore store = open(cut)) {
            assertThat(store.log().lastIndex()).isEqualTo(index - 1);
            assertThat(store.membership()).contains(initialMembership);

            assertThat(store.restored(index).membership().orElseThrow().membership())
                    .isEqualTo(second);
        }
        try (DiskReplicaStore store = open(cut)) {
            assertThat(store.membership()).contains(second);
        }
    }

    /** An entry that was never committed may come back as another one. */
    @Test
    void repairedEntriesOverrideTheMembershipInTheFiles() throws IOException {
        long file = appendAndLoseMembership(second);
        try (DiskReplicaStore store = open()) {
            fill(store, 1);
            assertThat(store.log().patchRanges().get(0).from()).isEqualTo(file);
            rewriteRange(store, store.log().patchRanges().get(0));
            assertThat(store.membership()).contains(initialMembership);
        }
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(initialMembership);
            rollSegment(store);
            for (IndexRange range : store.log().patchRanges()) {
                rewriteRange(store, range); // begun while the change was thought to be before it
            }
        }
        loseHeaders(file);
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().corruptRanges()).isNotEmpty();
            assertThat(store.membership()).contains(initialMembership);
        }
    }

    private static void rewriteRange(DiskReplicaStore store, IndexRange range) throws IOException {
        try (ReplacementSegment patch = store.beginPatch(range, 1)) {
            while (!patch.isComplete()) {
                patch.add(List.of(command(patch.nextIndex())));
            }
            patch.seal();
            assertThat(store.insert(patch)).isTrue();
        }
    }

    /**
     * Power was lost before the change was put beside the log, and again while a snapshot that tells of it was taken
     * over.
     */
    @Test
    void snapshotThatIsBeingInstalledDeterminesTheMembership() throws IOException {
        byte[] recordedBefore = disk.content(FILE);
        long lost = appendAndLoseMembership(second);
        try (Disk.DiskFile file = disk.open(FILE, false)) {
            file.write(new ByteBuffer[] {ByteBuffer.wrap(recordedBefore)}, 1, 0);
            file.force();
        }
        SnapshotManifest snapshot;
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(initialMembership);
            fill(store, 3);
            ByteBuffer state = ByteBuffer.wrap(new byte[10]);
            snapshot = new SnapshotManifest(
                    store.log().lastIndex(),
                    1,
                    Optional.of(new IndexedMembership(lost, second)),
                    List.of(new SnapshotManifest.SnapshotFile("state", 10, LogEntry.crcOf(state))));
            IncomingSnapshot incoming = store.receiveSnapshot(snapshot);
            assertThat(incoming.write(incoming.next(100).orElseThrow(), state, LogEntry.crcOf(state)))
                    .isTrue();
            assertThat(incoming.verify()).isTrue();
            incoming.publish(true);
        }
        FaultyDisk endIsLost = disk.copy();
        endIsLost.loseFile(DIRECTORY.resolve(DurableLogEndMark.NAME));
        endIsLost.list(DIRECTORY).stream()
                .filter(name -> LogSegment.firstIndex(name).orElse(0L) >= lost)
                .forEach(name -> endIsLost.loseFile(DIRECTORY.resolve(name)));
        for (FaultyDisk disk : List.of(disk, endIsLost)) {
            for (int start = 0; start < 2; start++) {
                try (DiskReplicaStore store = open(disk)) {
                    assertThat(store.restored(snapshot.index()).membership().orElseThrow())
                            .isEqualTo(new IndexedMembership(lost, second));
                    assertThat(store.log().corruptRanges()).isNotEmpty();
                    store.discardSnapshot();
                }
            }
        }
    }

    /** The header of a file names what was in force when the file was begun. */
    @Test
    void segmentHeaderDoesNotRestoreAnUnrecordedLostMembership() throws IOException {
        byte[] recordedBefore = disk.content(FILE);
        long lost;
        try (DiskReplicaStore store = open()) {
            lost = rollSegment(store);
            change(store, second);
            rollSegment(store);
        }
        try (Disk.DiskFile file = disk.open(FILE, false)) {
            file.write(new ByteBuffer[] {ByteBuffer.wrap(recordedBefore)}, 1, 0);
            file.force();
        }
        loseHeaders(lost);
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().corruptRanges()).isNotEmpty();
            assertThat(store.membership()).contains(initialMembership);
        }
    }

    @Test
    void patchWithAHigherTermThanFollowingEntriesIsRejected() throws IOException {
        long lost;
        long behind;
        try (DiskReplicaStore store = open()) {
            lost = rollSegment(store);
            behind = rollSegment(store);
            fill(store, 1); // still the file that is written: it has no index yet, so that the start scans it
        }
        loseHeaders(lost);
        Path file = DIRECTORY.resolve(LogSegment.name(behind) + LogSegment.SUFFIX);
        for (int i = 0; i < 512; i++) {
            disk.flipBits(file, SegmentHeader.BYTES + i, 255);
        }
        try (DiskReplicaStore store = open()) {
            assertThat(store.log().termKnown(behind)).isFalse();
            assertThat(store.log().termKnown(behind + 1)).isTrue();
            try (ReplacementSegment patch = store.beginPatch(new IndexRange(lost, behind - 1), 1)) {
                while (!patch.isComplete()) {
                    patch.add(List.of(
                            LogEntry.of(patch.nextIndex(), 3, EntryType.COMMAND, ByteBuffer.wrap(new byte[400]))));
                }
                patch.seal();
                assertThat(store.insert(patch)).isFalse();
            }
        }
    }

    @Test
    void missingMembershipFileIsRebuiltFromAnIntactLog() throws IOException {
        try (DiskReplicaStore store = open()) {
            change(store, second);
        }
        disk.loseFile(FILE);
        open().close();
        disk.flipBits(FILE, 20, 4);
        disk.flipBits(FILE, MembershipFile.SLOT_BYTES + 20, 4);
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(second);
        }
        loseHeaders(1);
        try (DiskReplicaStore store = open()) {
            assertThat(store.membership()).contains(second);
        }
    }

    @Test
    void logWithGapsIsRejectedWithoutMembershipFile() throws IOException {
        appendAndLoseMembership(second);
        disk.loseFile(FILE);
        assertThatThrownBy(this::open)
                .isInstanceOf(CorruptStoreException.class)
                .hasMessageContaining("membership")
                .hasMessageContaining("add it again empty");
    }

    @Test
    void logBehindTheStateIsRejectedWithoutMembershipFile() throws IOException {
        disk.loseFile(FILE);
        try (DiskReplicaStore store = open()) {
            long applied = store.log().lastIndex() + 1;
            assertThatThrownBy(() -> store.restored(applied)).isInstanceOf(CorruptStoreException.class);
        }
    }
}
