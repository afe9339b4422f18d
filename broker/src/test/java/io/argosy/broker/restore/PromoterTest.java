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
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.StandbyGrpc;
import io.argosy.proto.v1.SyncStandbyRequest;
import io.argosy.proto.v1.SyncStandbyResponse;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.testing.FreePort;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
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
    private static final ClusterSecret SECRET =
            ClusterSecret.of("a secret for this test".getBytes(StandardCharsets.UTF_8));
    private static final PassedOnBy OPERATOR = PassedOnBy.getDefaultInstance();

    @TempDir
    private Path directory;

    /** The store as the standby sees it. The primary's requests have no faults. */
    private final InMemoryStore store = new InMemoryStore();

    private final Archive archive = new Archive(store.withFaults(FaultPolicy.NONE), ArchiveKeys.NONE, "g1");
    private JournalWriter primary;
    private Optional<BackupReplayer> started = Optional.empty();
    private Optional<Instant> restoreTo = Optional.empty();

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
        return appendAt(MILLIS);
    }

    private LogEntry appendAt(long timeMillis) {
        ChunkBuilder chunk = new ChunkBuilder(primary.head().last());
        Command command = new RecordAuditEvent(timeMillis, RecordAuditEvent.NEW, ByteBuffer.allocate(0));
        LogEntry entry = LogEntry.of(chunk.previous().index() + 1, 1, EntryType.COMMAND, command.encode());
        chunk.add(new ArchivedEntry(
                entry.index(), entry.term(), entry.type().code(), timeMillis, entry.payloadCrc(), entry.payload()));
        try {
            primary.commitChunks(List.of(primary.upload(chunk, 1)), MILLIS);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return entry;
    }

    /** Starts the standby, and replays until it has to wait. */
    private Promoter standby(Optional<UUID> timeline) throws IOException {
        return standby(timeline, new TreeMap<>());
    }

    /** @param others the admin addresses of the other replicas, which have agreed on the membership */
    private Promoter standby(Optional<UUID> timeline, SortedMap<Integer, HostPort> others) throws IOException {
        InetSocketAddress unusedAddress = InetSocketAddress.createUnresolved("localhost", 1);
        Map<ReplicaId, InetSocketAddress> replicas = new HashMap<>(Map.of(new ReplicaId(1), unusedAddress));
        others.keySet().forEach(id -> replicas.put(new ReplicaId(id), unusedAddress));
        RaftConfig raft = new RaftConfig(
                "g1",
                new ReplicaId(1),
                replicas,
                unusedAddress,
                directory.resolve("standby"),
                RaftConfig.ElectionTiming.DEFAULT,
                RaftConfig.ReplicationLimits.DEFAULT,
                new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 0));
        RestoreConfig config = new RestoreConfig("file:/backup", restoreTo, timeline);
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
        PeerProver prover = new PeerProver(SECRET, "g1/1", new SecureRandom(), Duration.ofSeconds(60));
        return new Promoter(
                config,
                true,
                opener,
                file,
                new RestorePeers(others, prover),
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
    void replicaThatHasJustStartedCountsTowardTheMajority() throws Exception {
        HostPort address = new HostPort("127.0.0.1", FreePort.address().getPort());
        Promoter promoter = standby(Optional.empty(), new TreeMap<>(Map.of(2, address)));
        NettyServerBuilder builder = PeerEndpoints.listener(address.resolve(), 1 << 20);
        new PeerAuthenticator(SECRET, new SecureRandom(), System::nanoTime).guard(builder);
        builder.addService(new StandbyGrpc.StandbyImplBase() {
            @Override
            public void sync(SyncStandbyRequest request, StreamObserver<SyncStandbyResponse> caller) {
                caller.onNext(SyncStandbyResponse.newBuilder()
                        .setGroupName("g1")
                        .setReplicaId(2)
                        .setRecord(promoter.file().record())
                        .build());
                caller.onCompleted();
            }
        });
        Server second = builder.build();
        try (RestorePeers peers = promoter.peers()) {
            assertThat(peers.ask(false).get(0).failure()).isEqualTo("does not respond");
            second.start();

            assertThat(promoter.promote(false, OPERATOR).getEndIndex()).isEqualTo(2);
        } finally {
            second.shutdownNow();
        }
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

        Promotion promotion = promoter.promote(false, OPERATOR);

        assertThat(primary.head().last().index()).isGreaterThan(promotion.getEndIndex());
        assertThat(replayedIndex()).isEqualTo(promotion.getEndIndex());
    }

    @Test
    void replayEndsAtTheLastEntryThatIsNotAfterTheRestoreTime() throws Exception {
        LogEntry last = appendAt(MILLIS + 1_000);
        appendAt(MILLIS + 1_001);
        restoreTo = Optional.of(Instant.ofEpochMilli(MILLIS + 1_000));

        standby(Optional.empty());

        assertThat(replayedIndex()).isEqualTo(last.index());
    }

    @Test
    void replayContinuesAfterAFailedPromotion() throws Exception {
        primary.commitUsers(2, ByteBuffer.allocate(1), MILLIS);
        Promoter promoter = standby(Optional.empty());
        store.setFaults((operation, key) -> key.contains("/users/") ? Fault.DROP_REQUEST : Fault.NONE);

        assertThatThrownBy(() -> promoter.promote(true, OPERATOR)).hasMessageContaining("injected fault");
        store.setFaults((operation, key) -> Fault.DROP_REQUEST);
        var unused = replayer().step();

        assertThat(replayer().progress().problem()).contains("injected fault");
    }

    @Test
    void takeOverIsRejectedWhileThePrimaryIsBetweenTwoTimelines() throws Exception {
        Promoter promoter = standby(Optional.empty());
        archive.seal(FIRST, RESET);

        assertThatThrownBy(() -> promoter.promote(true, OPERATOR))
                .isInstanceOf(PromotionRejectedException.class)
                .hasMessageContainingAll("cannot be fenced", "--copy");
    }

    @Test
    void takeOverNamesADamagedUserTableInsteadOfFailingAfterTheSeal() throws Exception {
        primary.commitUsers(2, ByteBuffer.allocate(1), MILLIS);
        String users = keyContaining("/users/");
        store.delete(users);

        assertThat(standby(Optional.empty()).promote(true, OPERATOR).getWarning())
                .contains(users);
    }

    @Test
    void takeOverOfAChosenTimelineNamesAnotherOneThatIsUnreadable() throws Exception {
        begin(SECOND, MILLIS - 1);
        String record = keyContaining(SECOND + "/journal/");
        store.overwrite(record, new byte[1]);

        assertThat(standby(Optional.of(FIRST)).promote(true, OPERATOR).getWarning())
                .contains(record);
    }

    @Test
    void unreadableTimelineStopsAStandbyWithBothRemedies() throws Exception {
        begin(SECOND, MILLIS - 1);
        String record = keyContaining(SECOND + "/journal/");
        store.overwrite(record, new byte[1]);

        assertThatThrownBy(() -> standby(Optional.empty()).promote(false, OPERATOR))
                .hasMessageContainingAll(record, "restore.timeline", "out of the store");
    }

    @Test
    void takeOverWarnsIfTheStandbyFollowsAnOlderTimeline() throws Exception {
        Promoter promoter = standby(Optional.of(FIRST));
        archive.seal(FIRST, RESET);
        begin(SECOND, MILLIS + 1);

        assertThat(promoter.promote(true, OPERATOR).getWarning()).contains(SECOND.toString());
    }

    @Test
    void takeOverWarnsIfEntriesFollowAGapThatNoCheckpointHasClosed() throws Exception {
        Promoter promoter = standby(Optional.empty());
        append();
        primary.commitGap(new LogPosition(10, 1, MILLIS, 0), MILLIS);
        append();

        Promotion promotion = promoter.promote(true, OPERATOR);

        assertThat(promotion.getEndIndex()).isEqualTo(3);
        assertThat(promotion.getWarning()).contains("entry 11");
    }

    @Test
    void replayReportsItsProgressAfterEachChunk() throws Exception {
        standby(Optional.empty());
        append();
        append();
        append();
        // A failed request makes the replay start a new pass, whose end is the current end of the backup.
        store.setFaults((operation, key) -> Fault.DROP_REQUEST);
        var unused = replayer().step();
        store.setFaults(FaultPolicy.NONE);

        List<Integer> percents = new ArrayList<>();
        while (replayer().step().isZero()) {
            percents.add(replayer().progress().percent());
        }

        assertThat(percents).containsExactly(60, 80, 100);
    }

    @Test
    void takeOverOfEverythingHasNoWarning() throws Exception {
        Promoter promoter = standby(Optional.empty());
        append();

        Promotion promotion = promoter.promote(true, OPERATOR);

        assertThat(promotion.getEndIndex()).isEqualTo(3);
        assertThat(promotion.getWarning()).isEmpty();
    }

    @Test
    void restoreNamesTheEarlierTimelineWhileTheCurrentOneHasNoCheckpoint() throws Exception {
        archive.seal(FIRST, RESET);
        begin(SECOND, MILLIS + 1);

        assertThatThrownBy(() -> standby(Optional.empty()).promote(false, OPERATOR))
                .hasMessageContainingAll("no checkpoint", "restore.timeline", FIRST.toString());
    }
}
