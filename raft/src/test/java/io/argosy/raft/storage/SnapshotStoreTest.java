package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RestoredRaftState;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.storage.FaultyDisk.PowerLostException;
import io.argosy.raft.storage.IncomingSnapshot.FileChunk;
import io.argosy.raft.storage.SnapshotManifest.SnapshotFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Snapshots on disk: received, published, taken over, with power failures at every operation (R23, R24, R26). */
class SnapshotStoreTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final long INDEX = 100;
    private static final long TERM = 7;
    private static final int CHUNK_BYTES = 700;

    private final Random random = new Random(11);
    private final List<byte[]> contents = new ArrayList<>();
    private final SnapshotManifest manifest = manifest();

    private SnapshotManifest manifest() {
        List<SnapshotFile> files = new ArrayList<>();
        int[] sizes = {1500, 0, 700, 2100};
        for (int i = 0; i < sizes.length; i++) {
            byte[] bytes = new byte[sizes[i]];
            random.nextBytes(bytes);
            contents.add(bytes);
            files.add(new SnapshotFile("00000" + i + ".sst", bytes.length, LogEntry.crcOf(ByteBuffer.wrap(bytes))));
        }
        return new SnapshotManifest(
                INDEX, TERM, Optional.of(new IndexedMembership(40, membership(new UUID(1, 1)))), files);
    }

    private UUID uuid() {
        return new UUID(random.nextLong(), random.nextLong());
    }

    private static Membership membership(UUID store) {
        return new Membership(new UUID(7, 7), List.of(new RaftMember(new ReplicaId(1), store)));
    }

    private DiskReplicaStore open(Disk disk) throws IOException {
        return DiskReplicaStore.openWithoutMaintenanceThread(
                disk, DIRECTORY, TestStores.fsyncConfig(12 << 10), this::uuid);
    }

    /** A store with a log of several segments, the last entries of which the group gave up. */
    private DiskReplicaStore storeWithLog(Disk disk) throws IOException {
        DiskReplicaStore store = open(disk);
        store.joinGroup("g", membership(store.storeUuid()));
        append(store, 2, 60, 1);
        return store;
    }

    private static void append(DiskReplicaStore store, long from, long to, long term) throws IOException {
        for (long index = from; index <= to; index++) {
            byte[] payload = new byte[400];
            appendAndSync(store, List.of(LogEntry.of(index, term, EntryType.COMMAND, ByteBuffer.wrap(payload))));
        }
    }

    private IncomingSnapshot receiveSnapshot(DiskReplicaStore store) throws IOException {
        IncomingSnapshot incoming = store.receiveSnapshot(manifest);
        for (Optional<FileChunk> part = incoming.nextChunk(CHUNK_BYTES);
                part.isPresent();
                part = incoming.nextChunk(CHUNK_BYTES)) {
            ByteBuffer bytes = chunkContent(part.get());
            assertThat(incoming.write(part.get(), bytes, LogEntry.crcOf(bytes))).isTrue();
        }
        return incoming;
    }

    private ByteBuffer chunkContent(FileChunk part) {
        return ByteBuffer.wrap(contents.get(part.fileIndex()), (int) part.offset(), part.bytes());
    }

    private void requireIntact(Disk disk, Path directory) throws IOException {
        for (int i = 0; i < contents.size(); i++) {
            try (Disk.DiskFile file = disk.open(directory.resolve("00000" + i + ".sst"), false)) {
                ByteBuffer found = ByteBuffer.allocate((int) file.sizeBytes());
                file.readFully(found, 0);
                assertThat(found.array()).isEqualTo(contents.get(i));
            }
        }
    }

    @Test
    @Tag("R23")
    @Tag("R24")
    void snapshotInstallIsAtomicUnderPowerFailure() throws IOException {
        boolean sawOld = false;
        boolean sawPublished = false;
        boolean finished = false;
        for (int failAt = 1; !finished; failAt++) {
            FaultyDisk disk = new FaultyDisk(random);
            DiskReplicaStore store = storeWithLog(disk);
            disk.losePowerAt(failAt);
            boolean discarded = false;
            try {
                IncomingSnapshot incoming = receiveSnapshot(store);
                assertThat(incoming.verify()).isTrue();
                incoming.publish(false);
                store.resetLog(manifest);
                store.discardSnapshot();
                discarded = true;
                append(store, INDEX + 1, INDEX + 3, TERM);
                finished = true;
            } catch (PowerLostException e) {
                // Crashed below.
            }
            disk = disk.crash();

            // The start may be cut as well.
            disk.losePowerAt(1 + random.nextInt(12));
            try {
                store = open(disk);
                store.close();
            } catch (PowerLostException e) {
                disk = disk.crash();
            }
            disk.losePowerAt(Long.MAX_VALUE / 2);
            store = open(disk);

            if (store.publishedSnapshot().isPresent()) {
                sawPublished = true;
                assertThat(discarded).isFalse();
                assertThat(store.publishedSnapshot()).contains(manifest);
                requireIntact(disk, store.snapshotDirectory());
                requireLogStartsAfterSnapshot(store, INDEX);
                store.discardSnapshot();
                append(store, INDEX + 1, INDEX + 2, TERM);
                store.close();
                requireLogStartsAfterSnapshot(open(disk), INDEX + 2);
            } else if (store.log().firstIndex() == 1) {
                sawOld = true;
                assertThat(discarded).isFalse();
                assertThat(store.log().lastIndex()).isEqualTo(60);
                assertThat(store.log().corruptRanges()).isEmpty();
                assertThat(disk.list(store.snapshotDirectory())).isEmpty();
            } else {
                requireLogStartsAfterSnapshot(store, store.log().lastIndex());
                assertThat(disk.list(store.snapshotDirectory())).isEmpty();
            }
        }
        assertThat(sawOld).isTrue();
        assertThat(sawPublished).isTrue();
    }

    private static void requireLogStartsAfterSnapshot(DiskReplicaStore store, long lastIndex) throws IOException {
        assertThat(store.log().firstIndex()).isEqualTo(INDEX + 1);
        assertThat(store.log().lastIndex()).isEqualTo(lastIndex);
        assertThat(store.log().corruptRanges()).isEmpty();
        RestoredRaftState restored = store.restoredState(INDEX);
        assertThat(restored.terms().get(0)).isEqualTo(new RestoredRaftState.TermStart(INDEX, TERM));
        assertThat(restored.membership().orElseThrow().index()).isEqualTo(40);
    }

    @Test
    void interruptedSnapshotTransferResumes() throws IOException {
        FaultyDisk disk = new FaultyDisk(random);
        DiskReplicaStore store = storeWithLog(disk);
        IncomingSnapshot incoming = store.receiveSnapshot(manifest);
        FileChunk first = incoming.nextChunk(CHUNK_BYTES).orElseThrow();
        assertThat(incoming.write(first, chunkContent(first), LogEntry.crcOf(chunkContent(first))))
                .isTrue();

        FileChunk second = incoming.nextChunk(CHUNK_BYTES).orElseThrow();

        assertThat(second).isEqualTo(new FileChunk(0, CHUNK_BYTES, CHUNK_BYTES));
        // A duplicate or misplaced chunk is not written.
        assertThat(incoming.write(first, chunkContent(first), LogEntry.crcOf(chunkContent(first))))
                .isFalse();
        assertThat(incoming.nextChunk(CHUNK_BYTES)).contains(second);
        assertThat(incoming.receivedBytes()).isEqualTo(CHUNK_BYTES);
    }

    @Test
    @Tag("R24")
    void everyFlippedBitOfAChunkIsRejected() throws IOException {
        FaultyDisk disk = new FaultyDisk(random);
        DiskReplicaStore store = storeWithLog(disk);
        IncomingSnapshot incoming = store.receiveSnapshot(manifest);
        FileChunk part = incoming.nextChunk(100).orElseThrow();
        int crc = LogEntry.crcOf(chunkContent(part));
        for (int bit = 0; bit < part.bytes() * 8; bit++) {
            byte[] flipped = new byte[part.bytes()];
            chunkContent(part).get(flipped);
            flipped[bit / 8] ^= (byte) (1 << bit % 8);

            assertThat(incoming.write(part, ByteBuffer.wrap(flipped), crc)).isFalse();
        }
        assertThat(incoming.write(part, chunkContent(part), crc)).isTrue();
    }

    @Test
    @Tag("R24")
    void fileCorruptedBeforePublicationIsDetected() throws IOException {
        FaultyDisk disk = new FaultyDisk(random);
        DiskReplicaStore store = storeWithLog(disk);
        IncomingSnapshot incoming = receiveSnapshot(store);
        assertThat(incoming.verify()).isTrue();

        disk.flipBits(store.snapshotDirectory().resolve("000003.sst"), 1234, 4);

        assertThat(incoming.verify()).isFalse();
    }

    /** Between its publication and its end a snapshot is all that the replica has. */
    @Test
    void corruptOrIncompleteSnapshotIsRejectedWithRecoveryAdvice() throws IOException {
        FaultyDisk whole = new FaultyDisk(random);
        DiskReplicaStore store = storeWithLog(whole);
        receiveSnapshot(store).publish(false);
        store.close();
        open(whole.copy()).close();
        List<Path> files = new ArrayList<>(List.of(DIRECTORY.resolve(IncomingSnapshot.MANIFEST)));
        whole.list(store.snapshotDirectory())
                .forEach(name -> files.add(store.snapshotDirectory().resolve(name)));
        for (Path file : files) {
            int size = whole.content(file).length;
            for (int at = 0; at < size; at++) {
                if (!CaseSampler.includes(at, 13)) {
                    continue;
                }
                FaultyDisk flipped = whole.copy();
                flipped.flipBits(file, at, 1 << random.nextInt(8));
                FaultyDisk cut = whole.copy();
                cut.truncateFile(file, at);
                for (FaultyDisk corrupted : List.of(flipped, cut)) {
                    assertThatThrownBy(() -> open(corrupted))
                            .as("%s at %d", file, at)
                            .isInstanceOf(CorruptStoreException.class)
                            .hasMessageContaining("remove the replica from its group and add it again");
                }
            }
            FaultyDisk lost = whole.copy();
            lost.loseFile(file);
            if (file.endsWith(IncomingSnapshot.MANIFEST)) {
                // This looks as if it was never published, and nothing was taken over yet.
                DiskReplicaStore old = open(lost);
                assertThat(old.log().lastIndex()).isEqualTo(60);
                old.close();
            } else {
                assertThatThrownBy(() -> open(lost)).isInstanceOf(CorruptStoreException.class);
            }
        }
    }

    @Test
    void everyFlippedBitOfAManifestIsFound() {
        byte[] bytes = new byte[manifest.encode().remaining()];
        manifest.encode().get(bytes);
        assertThat(SnapshotManifest.decode(ByteBuffer.wrap(bytes))).contains(manifest);
        for (int bit = 0; bit < bytes.length * 8; bit++) {
            bytes[bit / 8] ^= (byte) (1 << bit % 8);
            assertThat(SnapshotManifest.decode(ByteBuffer.wrap(bytes))).isEmpty();
            bytes[bit / 8] ^= (byte) (1 << bit % 8);
        }
    }

    @Test
    void fileNamesCannotEscapeTheSnapshotDirectory() {
        for (String name : List.of("../identity", "/etc/passwd", "a/b", ".", "..", "", ".hidden")) {
            assertThatThrownBy(() -> new SnapshotFile(name, 1, 1)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void offeredSnapshotIsReadInChunks() throws IOException {
        FaultyDisk disk = new FaultyDisk(random);
        DiskReplicaStore store = storeWithLog(disk);
        Path directory = store.checkpointDirectory();
        for (int i = 0; i < contents.size(); i++) {
            try (Disk.DiskFile file = disk.open(directory.resolve("00000" + i + ".sst"), true)) {
                file.write(new ByteBuffer[] {ByteBuffer.wrap(contents.get(i))}, 1, 0);
            }
        }

        OutgoingSnapshot offered = store.prepareOutgoingSnapshot(55);

        assertThat(offered.manifest().index()).isEqualTo(55);
        assertThat(offered.manifest().term()).isEqualTo(1);
        assertThat(offered.manifest().membership().orElseThrow().index()).isEqualTo(1);
        assertThat(offered.manifest().files()).isEqualTo(manifest.files());
        assertThat(offered.read(3, 700, 1400)).isEqualTo(ByteBuffer.wrap(contents.get(3), 700, 1400));
        assertThatThrownBy(() -> offered.read(3, 700, 1401)).isInstanceOf(IllegalArgumentException.class);
        offered.close();
        assertThat(disk.list(directory)).isEmpty();
        assertThatThrownBy(() -> store.prepareOutgoingSnapshot(61)).isInstanceOf(IOException.class);
    }

    /** R25: the log of the replica that installs it begins after its index; later memberships come as entries. */
    @Test
    @Tag("R25")
    void offeredSnapshotHasTheMembershipAtItsOwnIndex() throws IOException {
        DiskReplicaStore store = storeWithLog(new FaultyDisk(random));
        Membership second = membership(uuid());
        Membership third = membership(uuid());
        store.log().append(List.of(LogEntry.of(61, 1, EntryType.CONFIG, second.encode())));
        append(store, 62, 70, 1);
        appendAndSync(store, List.of(LogEntry.of(71, 1, EntryType.CONFIG, third.encode())));

        assertThat(outgoingSnapshotMembership(store, 60))
                .isEqualTo(new IndexedMembership(1, membership(store.storeUuid())));
        assertThat(outgoingSnapshotMembership(store, 61)).isEqualTo(new IndexedMembership(61, second));
        assertThat(outgoingSnapshotMembership(store, 70)).isEqualTo(new IndexedMembership(61, second));
        assertThat(outgoingSnapshotMembership(store, 71)).isEqualTo(new IndexedMembership(71, third));
    }

    private static IndexedMembership outgoingSnapshotMembership(DiskReplicaStore store, long index) throws IOException {
        store.checkpointDirectory();
        try (OutgoingSnapshot offered = store.prepareOutgoingSnapshot(index)) {
            return offered.manifest().membership().orElseThrow();
        }
    }
}
