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
import io.argosy.raft.SegmentSummary;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.RestoredRaftState;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The store on the real file system. */
class DiskReplicaStoreTest {

    private static final RaftConfig.StorageConfig CONFIG = TestStores.fsyncConfig(64 << 10);

    @TempDir
    private Path directory;

    private final FileSystemDisk disk = new FileSystemDisk();

    private DiskReplicaStore open() throws IOException {
        return DiskReplicaStore.open(disk, directory, CONFIG, UUID::randomUUID);
    }

    private static LogEntry entry(long index, long term, int payloadBytes) {
        byte[] bytes = new byte[payloadBytes];
        byte[] text = ("entry " + index + " of term " + term).getBytes(StandardCharsets.UTF_8);
        System.arraycopy(text, 0, bytes, 0, Math.min(text.length, bytes.length));
        return LogEntry.of(index, term, EntryType.COMMAND, ByteBuffer.wrap(bytes));
    }

    @Test
    void keepsIdentityHardStateAndEntriesOverARestart() throws IOException {
        UUID uuid;
        Membership membership;
        try (DiskReplicaStore store = open()) {
            uuid = store.storeUuid();
            assertThat(store.groupUuid()).isEmpty();
            assertThat(store.restoredState(0).membership()).isEmpty();
            membership = new Membership(UUID.randomUUID(), List.of(new RaftMember(new ReplicaId(1), uuid)));
            store.joinGroup("default", membership);
            store.joinGroup("default", membership);
            store.saveHardState(new HardState(3, Optional.of(new ReplicaId(1))));
            appendAndSync(store, List.of(entry(2, 3, 100), entry(3, 3, 5000), entry(4, 5, 0)));
        }

        try (DiskReplicaStore store = open()) {
            RestoredRaftState restored = store.restoredState(1);

            assertThat(store.storeUuid()).isEqualTo(uuid);
            assertThat(store.groupUuid()).contains(membership.groupUuid());
            assertThat(restored.hardState()).isEqualTo(new HardState(3, Optional.of(new ReplicaId(1))));
            assertThat(restored.membership()).contains(new RestoredRaftState.IndexedMembership(1, membership));
            assertThat(restored.electable()).isTrue();
            assertThat(restored.firstIndex()).isEqualTo(1);
            assertThat(restored.lastIndex()).isEqualTo(4);
            assertThat(restored.terms()).containsExactly(new TermStart(0, 0), new TermStart(2, 3), new TermStart(4, 5));
            assertThat(store.log().read(3, 1).get(0).payload())
                    .isEqualTo(entry(3, 3, 5000).payload());
            assertThat(store.log().read(1, 1 << 20)).hasSize(4);
        }
    }

    @Test
    void rollsTrimsAndTruncatesOverSegments() throws IOException {
        try (DiskReplicaStore store = open()) {
            RaftLog log = store.log();
            for (long i = 1; i <= 100; i++) {
                log.append(List.of(entry(i, i / 10, 4000)));
                log.sync();
            }
            log.trim(50);
            log.truncateFrom(70);
            log.append(List.of(entry(70, 77, 10)));
            log.sync();
        }

        try (DiskReplicaStore store = open()) {
            RaftLog log = store.log();
            assertThat(log.firstIndex()).isBetween(40L, 51L);
            assertThat(log.lastIndex()).isEqualTo(70);
            assertThat(log.terms().get(0).firstIndex()).isEqualTo(log.firstIndex() - 1);
            assertThat(log.read(70, 1).get(0).term()).isEqualTo(77);
            assertThat(log.read(69, 1).get(0).term()).isEqualTo(6);
            for (long i = log.firstIndex(); i < 70; i++) {
                assertThat(log.read(i, 1).get(0).payload())
                        .isEqualTo(entry(i, i / 10, 4000).payload());
            }
            log.verify();
            assertThat(log.corruptRanges()).isEmpty();
        }
    }

    @Test
    void trimFreesExactlyTheReportedSegments() throws IOException {
        try (DiskReplicaStore store = open()) {
            RaftLog log = store.log();
            for (long i = 1; i <= 40; i++) {
                log.append(List.of(entry(i, 1, 8000)));
            }
            log.append(LongStream.rangeClosed(41, 2000)
                    .mapToObj(i -> entry(i, 1, 10))
                    .toList());
            log.sync();
            long before = log.sizeBytes();

            List<SegmentSummary> segments = log.segments();

            assertThat(segments.stream().mapToLong(SegmentSummary::bytes).sum()).isEqualTo(before);
            assertThat(segments.get(segments.size() - 1).lastIndex()).isEqualTo(2000);
            log.trim(segments.get(1).lastIndex() - 1);
            assertThat(log.sizeBytes()).isEqualTo(before - segments.get(0).bytes());
            log.trim(segments.get(1).lastIndex());
            assertThat(log.firstIndex()).isEqualTo(segments.get(2).firstIndex());
            assertThat(log.segments()).isEqualTo(segments.subList(2, segments.size()));
        }
    }

    @Test
    void rejectsASecondOpenOfTheSameDirectory() throws IOException {
        DiskReplicaStore store = open();
        try (store) {
            assertThatThrownBy(this::open)
                    .isInstanceOf(Disk.StoreLockedException.class)
                    .hasMessageContaining(directory.toString())
                    .hasMessageContaining("in use");
        }
        open().close();
    }

    @Test
    void rejectsJoiningASecondGroup() throws IOException {
        try (DiskReplicaStore store = open()) {
            RaftMember self = new RaftMember(new ReplicaId(1), store.storeUuid());
            store.joinGroup("a", new Membership(UUID.randomUUID(), List.of(self)));

            assertThatThrownBy(() -> store.joinGroup("b", new Membership(UUID.randomUUID(), List.of(self))))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("(a)");
        }
    }
}
