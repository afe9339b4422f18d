package io.argosy.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.CheckpointUpload;
import io.argosy.archive.ChunkBuilder;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.InMemoryStore.Fault;
import io.argosy.archive.InMemoryStore.FaultPolicy;
import io.argosy.archive.JournalWriter;
import io.argosy.archive.LogPosition;
import io.argosy.archive.Seal;
import io.argosy.archive.TimelineOwner;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.RecordAuditEvent;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.proto.v1.Promotion;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerProver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Promotes a standby with one replica on the test's thread, while the test acts as the primary. */
final class PromoterTest {

    private static final long MILLIS = 1_700_000_000_000L;
    private static final long STATE_BYTES = 32 << 20;
    private static final UUID FIRST = new UUID(1, 1);
    private static final UUID SECOND = new UUID(1, 2);
    private static final TimelineOwner PRIMARY = new TimelineOwner(new UUID(2, 1), 0);
    private static final Seal RESET = new Seal(Seal.Reason.RESET, PRIMARY.groupUuid(), MILLIS);

    @TempDir
    private Path directory;

    /** The store as the standby sees it. The primary's requests have no faults. */
    private final InMemoryStore store = new InMemoryStore();

    private final Archive archive = new Archive(store.withFaults(FaultPolicy.NONE), ArchiveKeys.NONE, "g1");
    private JournalWriter primary;
    private Optional<BackupReplayer> started = Optional.empty();

    @BeforeEach
    void writeBackup() throws IOException {
        primary = begin(FIRST, MILLIS);
        try (RocksStateStore state = RocksStateStore.open(directory.resolve("primary"), STATE_BYTES)) {
            ReplicatedState.of(state).machine().apply(List.of(append(), append()));
            Path snapshot = directory.resolve("snapshot");
            CheckpointUpload upload = primary.beginCheckpoint(state.snapshot(snapshot), 1, snapshot, 1, false);
            while (upload.uploadNext()) {
                assertThat(upload.doneBytes()).isLessThanOrEqualTo(upload.totalBytes());
            }
            primary.commitCheckpoint(upload, MILLIS);
        }
    }

    @AfterEach
    void closeStandby() throws IOException {
        if (started.isPresent()) {
            started.get().close();
        }
    }

    private JournalWriter begin(UUID timeline, long nowMillis) throws IOException {
        return archive.begin(timeline, PRIMARY, new LogPosition(0, 0, MILLIS, 0), nowMillis);
    }

    /** Adds one entry to the primary's timeline. */
    private LogEntry append() {
        ChunkBuilder chunk = new ChunkBuilder(primary.head().last());
        Command command = new RecordAuditEvent(MILLIS, RecordAuditEvent.NEW, ByteBuffer.allocate(0));
        LogEntry entry = LogEntry.of(chunk.previous().index() + 1, 1, EntryType.COMMAND, command.encode());
        chunk.add(new ArchivedEntry(
                entry.index(), entry.term(), entry.type().code(), MILLIS, entry.payloadCrc(), entry.payload()));
        try {
            primary.commitChunks(List.of(primary.upload(chunk, 1)), MILLIS);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return entry;
    }

    /** Starts the standby, and replays until it has to wait. */
    private Promoter standby(Optional<UUID> timeline) throws IOException {
        InetSocketAddress unusedAddress = InetSocketAddress.createUnresolved("localhost", 1);
        RaftConfig raft = new RaftConfig(
                "g1",
                new ReplicaId(1),
                Map.of(new ReplicaId(1), unusedAddress),
                unusedAddress,
                directory.resolve("standby"),
                RaftConfig.ElectionTiming.DEFAULT,
                RaftConfig.ReplicationLimits.DEFAULT,
                new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 0));
        RestoreConfig config = new RestoreConfig("file:/backup", Optional.empty(), timeline);
        ArchiveOpener opener = () -> new Archive(store, ArchiveKeys.NONE, "g1");
        FileSystemDisk disk = new FileSystemDisk();
        RestoreFile file = RestoreFile.open(disk, raft.dataFolder());
        RestoreAgreement agreement = new RestoreAgreement(raft, file, UUID::randomUUID);
        agreement.update(List.of());
        BackupReplayer replayer = new BackupReplayer(
                config, opener, file, new ReplayedStore.Location(disk, raft, STATE_BYTES), Runnable::run, () -> 0);
        started = Optional.of(replayer);
        Duration wait;
        do {
            wait = replayer.step();
        } while (wait.isZero());
        PeerProver prover = new PeerProver(
                ClusterSecret.of("a secret for this test".getBytes(StandardCharsets.UTF_8)),
                "g1/1",
                new SecureRandom(),
                Duration.ofSeconds(1));
        return new Promoter(
                config,
                true,
                opener,
                file,
                new RestorePeers(new TreeMap<>(), prover),
                agreement,
                replayer,
                () -> Instant.ofEpochMilli(MILLIS),
                new SplittableRandom(1));
    }

    private BackupReplayer replayer() {
        return started.orElseThrow();
    }

    private long replayedIndex() {
        return replayer().progress().position().orElseThrow().index();
    }

    private String keyContaining(String part) {
        return store.keys().stream()
                .filter(key -> key.contains(part))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void replayDoesNotPassTheEndOfACopyWhileThePrimaryWrites() throws Exception {
        Promoter promoter = standby(Optional.empty());
        // Whenever the promotion lists the timelines, the primary writes and the replay thread gets a turn.
        FaultPolicy interleave = new FaultPolicy() {
            @Override
            public Fault faultOf(InMemoryStore.Operation operation, String key) {
                if (key.equals("g1/")) {
                    store.setFaults(FaultPolicy.NONE);
                    append();
                    var unused = replayer().step();
                    store.setFaults(this);
                }
                return Fault.NONE;
            }
        };
        store.setFaults(interleave);

        Promotion promotion = promoter.promote(false);

        assertThat(primary.head().last().index()).isGreaterThan(promotion.getEndIndex());
        assertThat(replayedIndex()).isEqualTo(promotion.getEndIndex());
    }

    @Test
    void replayContinuesAfterAFailedPromotion() throws Exception {
        primary.commitUsers(2, ByteBuffer.allocate(1), MILLIS);
        Promoter promoter = standby(Optional.empty());
        store.setFaults((operation, key) -> key.contains("/users/") ? Fault.DROP_REQUEST : Fault.NONE);

        assertThatThrownBy(() -> promoter.promote(true)).hasMessageContaining("injected fault");
        store.setFaults((operation, key) -> Fault.DROP_REQUEST);
        var unused = replayer().step();

        assertThat(replayer().progress().problem()).contains("injected fault");
    }

    @Test
    void takeOverIsRejectedWhileThePrimaryIsBetweenTwoTimelines() throws Exception {
        Promoter promoter = standby(Optional.empty());
        archive.seal(FIRST, RESET);

        assertThatThrownBy(() -> promoter.promote(true))
                .isInstanceOf(PromotionRejectedException.class)
                .hasMessageContainingAll("cannot be fenced", "--copy");
    }

    @Test
    void takeOverNamesADamagedUserTableInsteadOfFailingAfterTheSeal() throws Exception {
        primary.commitUsers(2, ByteBuffer.allocate(1), MILLIS);
        String users = keyContaining("/users/");
        store.delete(users);

        assertThat(standby(Optional.empty()).promote(true).getWarning()).contains(users);
    }

    @Test
    void takeOverOfAChosenTimelineNamesAnotherOneThatIsUnreadable() throws Exception {
        begin(SECOND, MILLIS - 1);
        String record = keyContaining(SECOND + "/journal/");
        store.overwrite(record, new byte[1]);

        assertThat(standby(Optional.of(FIRST)).promote(true).getWarning()).contains(record);
    }

    @Test
    void unreadableTimelineStopsAStandbyWithBothRemedies() throws Exception {
        begin(SECOND, MILLIS - 1);
        String record = keyContaining(SECOND + "/journal/");
        store.overwrite(record, new byte[1]);

        assertThatThrownBy(() -> standby(Optional.empty()).promote(false))
                .hasMessageContainingAll(record, "restore.timeline", "out of the store");
    }

    @Test
    void takeOverWarnsIfTheStandbyFollowsAnOlderTimeline() throws Exception {
        Promoter promoter = standby(Optional.of(FIRST));
        archive.seal(FIRST, RESET);
        begin(SECOND, MILLIS + 1);

        assertThat(promoter.promote(true).getWarning()).contains(SECOND.toString());
    }

    @Test
    void takeOverWarnsIfEntriesFollowAGapThatNoCheckpointHasClosed() throws Exception {
        Promoter promoter = standby(Optional.empty());
        append();
        primary.commitGap(new LogPosition(10, 1, MILLIS, 0), MILLIS);
        append();

        Promotion promotion = promoter.promote(true);

        assertThat(promotion.getEndIndex()).isEqualTo(3);
        assertThat(promotion.getWarning()).contains("entry 11");
    }

    @Test
    void takeOverOfEverythingHasNoWarning() throws Exception {
        Promoter promoter = standby(Optional.empty());
        append();

        Promotion promotion = promoter.promote(true);

        assertThat(promotion.getEndIndex()).isEqualTo(3);
        assertThat(promotion.getWarning()).isEmpty();
    }

    @Test
    void restoreNamesTheEarlierTimelineWhileTheCurrentOneHasNoCheckpoint() throws Exception {
        archive.seal(FIRST, RESET);
        begin(SECOND, MILLIS + 1);

        assertThatThrownBy(() -> standby(Optional.empty()).promote(false))
                .hasMessageContainingAll("no checkpoint", "restore.timeline", FIRST.toString());
    }
}
