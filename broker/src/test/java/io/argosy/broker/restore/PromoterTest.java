package io.argosy.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.CheckpointUpload;
import io.argosy.archive.ChunkBuilder;
import io.argosy.archive.ClampedPeriod;
import io.argosy.archive.HandOverMark;
import io.argosy.archive.HistoryObjects;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.InMemoryStore.Fault;
import io.argosy.archive.InMemoryStore.FaultPolicy;
import io.argosy.archive.JournalWriter;
import io.argosy.archive.LogPosition;
import io.argosy.archive.Seal;
import io.argosy.archive.Timeline;
import io.argosy.archive.TimelineOwner;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.RecordAuditEvent;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.history.SetOffloading;
import io.argosy.broker.state.history.SetStorageLimit;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.InspectStandbyRequest;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.PromotionReport;
import io.argosy.proto.v1.ReplicaFacts;
import io.argosy.proto.v1.RestoreInfo;
import io.argosy.proto.v1.StandbyGrpc;
import io.argosy.proto.v1.SyncStandbyRequest;
import io.argosy.proto.v1.SyncStandbyResponse;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.HostPort;
import io.argosy.wire.access.UserSecretCipher;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Promotes a standby on the test's thread, while the test acts as the primary. */
final class PromoterTest {

    private static final long START_MILLIS = 1_700_000_000_000L;
    private static final long STATE_STORE_MEMORY_BYTES = 32 << 20;
    private static final UUID TIMELINE_1 = new UUID(1, 1);
    private static final UUID TIMELINE_2 = new UUID(1, 2);
    private static final TimelineOwner PRIMARY = new TimelineOwner(new UUID(2, 1), 0);
    private static final Seal RESET_SEAL = new Seal(Seal.Reason.RESET, PRIMARY.groupUuid(), START_MILLIS);
    private static final ClusterSecret SECRET =
            ClusterSecret.of("a secret for this test".getBytes(StandardCharsets.UTF_8));
    private static final long HOUR = 3_600_000;
    private static final PromoteStandbyRequest COPY_REQUEST = PromoteStandbyRequest.getDefaultInstance();
    private static final PromoteStandbyRequest TAKE_OVER_REQUEST =
            PromoteStandbyRequest.newBuilder().setTakeOver(true).build();
    private static final PassedOnBy OPERATOR = PassedOnBy.getDefaultInstance();

    @TempDir
    private Path directory;

    /** The store as the standby sees it. The primary's requests have no faults. */
    private final InMemoryStore store = new InMemoryStore();

    private final Archive archive = new Archive(store.withFaults(FaultPolicy.NONE), ArchiveKeys.NONE, "g1");
    private JournalWriter primaryJournal;
    private RestoreFile file;
    private long nowMillis = START_MILLIS;
    private long capacityBytes = 1 << 30;
    private ClusterSecret secret = SECRET;
    private InMemoryStore backupStore = store;
    private Optional<BackupReplayer> startedReplayer = Optional.empty();
    private Optional<Instant> restoreTime = Optional.empty();
    private boolean salvage;
    private long movedIndex;
    private int offloadedMessageCount;

    @BeforeEach
    void writeBackup() throws IOException {
        file = RestoreFile.open(new FileSystemDisk(), directory.resolve("standby"));
        primaryJournal = openWriter(TIMELINE_1, START_MILLIS);
        commitCheckpoint(append(), append());
    }

    private void commitCheckpoint(LogEntry... entries) throws IOException {
        UUID timeline = primaryJournal.head().timeline();
        try (RocksStateStore state =
                RocksStateStore.open(directory.resolve("primary-" + timeline), STATE_STORE_MEMORY_BYTES)) {
            ReplicatedState.of(state).machine().apply(List.of(entries));
            Path snapshot = directory.resolve("snapshot-" + timeline);
            CheckpointUpload upload = primaryJournal.beginCheckpoint(state.snapshot(snapshot), 1, snapshot, 1, false);
            while (upload.uploadNext()) {
                assertThat(upload.processedBytes()).isLessThanOrEqualTo(upload.totalBytes());
            }
            primaryJournal.commitCheckpoint(upload, START_MILLIS);
        }
    }

    @AfterEach
    void closeStandby() throws IOException {
        if (startedReplayer.isPresent()) {
            startedReplayer.get().close();
        }
    }

    private JournalWriter openWriter(UUID timeline, long nowMillis) throws IOException {
        return archive.openWriter(timeline, PRIMARY, new LogPosition(0, 0, START_MILLIS, 0), nowMillis);
    }

    /** Adds one entry to the primary's timeline. */
    private LogEntry append() {
        return appendAt(START_MILLIS);
    }

    private LogEntry appendAt(long timeMillis) {
        return appendCommand(
                new RecordAuditEvent(timeMillis, RecordAuditEvent.NEW_EVENT_NUMBER, ByteBuffer.allocate(0)));
    }

    private LogEntry appendCommand(Command command) {
        ChunkBuilder chunk = new ChunkBuilder(primaryJournal.head().lastPosition());
        long timeMillis = command.timestampMillis();
        LogEntry entry = LogEntry.of(chunk.previousPosition().index() + 1, 1, EntryType.COMMAND, command.encode());
        chunk.add(new ArchivedEntry(
                entry.index(), entry.term(), entry.type().code(), timeMillis, entry.payloadCrc(), entry.payload()));
        try {
            primaryJournal.commitChunks(List.of(primaryJournal.upload(chunk, 1, () -> {})), timeMillis);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return entry;
    }

    /** Starts the standby, and replays until it has to wait. */
    private Promoter startStandby(Optional<UUID> timeline) throws IOException {
        return startStandby(timeline, 1, new FakePeers(List.of()));
    }

    /** Starts a standby whose other replicas report the given facts. */
    private Promoter standbyWithPeers(ReplicaFacts.Builder... others) throws IOException {
        return startStandby(Optional.empty(), 1 + others.length, new FakePeers(List.of(others)));
    }

    private static ReplicaFacts.Builder healthyReplica() {
        return ReplicaFacts.newBuilder()
                .setClockMillis(START_MILLIS)
                .setCapacityBytes(1 << 30)
                .setUnlocksUsers(true);
    }

    /** The replicas from ID 2 on, which have agreed on the membership. */
    private final class FakePeers implements RestorePeers {
        private final List<ReplicaFacts.Builder> peerReports;
        private Set<Integer> replicasAllowingReplay = Set.of();
        private Consumer<Boolean> onQuery = pause -> {};

        FakePeers(List<ReplicaFacts.Builder> peerReports) {
            this.peerReports = peerReports;
        }

        @Override
        public List<Peer> queryState(boolean pause) {
            onQuery.accept(pause);
            List<Peer> peers = new ArrayList<>();
            for (int id = 2; id < 2 + peerReports.size(); id++) {
                var response = SyncStandbyResponse.newBuilder()
                        .setGroupName("g1")
                        .setReplicaId(id)
                        .setAllowsReplay(replicasAllowingReplay.contains(id))
                        .setRecord(file.record())
                        .setInfo(RestoreInfo.newBuilder().setChecksPromotion(true));
                peers.add(new Peer(
                        id, new HostPort("localhost", 1), Optional.of(response.build()), Optional.empty(), ""));
            }
            return peers;
        }

        @Override
        public List<Inspection> inspect(List<Integer> ids, InspectStandbyRequest request) {
            return ids.stream()
                    .map(id -> new Inspection(
                            id, Optional.of(peerReports.get(id - 2).build()), elapsedNanos(), ""))
                    .toList();
        }
    }

    private long elapsedNanos() {
        return TimeUnit.MILLISECONDS.toNanos(nowMillis - START_MILLIS);
    }

    private Promoter startStandby(Optional<UUID> timeline, int replicaCount, RestorePeers peers) throws IOException {
        InetSocketAddress unusedAddress = InetSocketAddress.createUnresolved("localhost", 1);
        Map<ReplicaId, InetSocketAddress> replicas = new HashMap<>(Map.of(new ReplicaId(1), unusedAddress));
        IntStream.rangeClosed(2, replicaCount).forEach(id -> replicas.put(new ReplicaId(id), unusedAddress));
        RaftConfig raft = new RaftConfig(
                "g1",
                new ReplicaId(1),
                replicas,
                unusedAddress,
                directory.resolve("standby"),
                RaftConfig.ElectionTiming.DEFAULT,
                RaftConfig.ReplicationLimits.DEFAULT,
                new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 0));
        RestoreConfig config = new RestoreConfig("file:/backup", restoreTime, timeline, salvage);
        ArchiveOpener opener = () -> new Archive(store, ArchiveKeys.NONE, "g1");
        FileSystemDisk disk = new FileSystemDisk();
        RestoreAgreement agreement = new RestoreAgreement(raft, file, UUID::randomUUID);
        agreement.applyPeerResponses(List.of());
        var dependencies = new RestoringReplica.Dependencies(
                config,
                opener,
                Optional.of(() -> new Archive(backupStore, ArchiveKeys.NONE, "g1")),
                Duration.ofSeconds(5),
                raft,
                disk,
                new DiskReplayStorage(disk, raft, STATE_STORE_MEMORY_BYTES),
                (logBytes, spareBytes) -> capacityBytes,
                secret,
                new TreeMap<>(),
                peers,
                Runnable::run,
                () -> {},
                () -> Instant.ofEpochMilli(nowMillis),
                this::elapsedNanos,
                new SplittableRandom(1));
        BackupReplayer replayer = new BackupReplayer(dependencies, file);
        startedReplayer = Optional.of(replayer);
        replay();
        return new Promoter(dependencies, file, agreement, replayer, new ReplicaInspector(dependencies, replayer));
    }

    private void replay() {
        Duration wait;
        do {
            wait = replayer().replayStep();
        } while (wait.isZero());
    }

    private static PromoteStandbyRequest withAcceptedLoss(PromoteStandbyRequest request, PromotionLoss loss) {
        return request.toBuilder().addAcceptedLosses(loss.label()).build();
    }

    /** Checks that the request is rejected, and changes neither the store nor the replica. */
    private void assertRejected(Promoter promoter, PromoteStandbyRequest request, String... reasons) {
        List<String> keys = List.copyOf(store.keys());
        assertThatThrownBy(() -> promoter.promote(request, OPERATOR))
                .isInstanceOf(PromotionRejectedException.class)
                .hasMessageContainingAll(reasons);
        assertThat(store.keys()).containsExactlyElementsOf(keys);
        assertThat(file.record().hasPromotion()).isFalse();
    }

    /** Checks that a take-over succeeds only if it accepts the loss. */
    private Promotion takeOverAcceptingLoss(Promoter promoter, PromotionLoss loss, String reason) throws Exception {
        assertRejected(promoter, TAKE_OVER_REQUEST, reason, "--accept-loss " + loss.label());
        Promotion promotion = promoter.promote(withAcceptedLoss(TAKE_OVER_REQUEST, loss), OPERATOR);
        assertThat(promotion.getWarning()).contains(reason);
        return promotion;
    }

    /** Backs up users that are newer than the log. */
    private void commitUsers(int count) throws IOException {
        SecureRandom random = new SecureRandom();
        var settings = ClusterSettings.newBuilder()
                .addAllLockedKeys(UserSecretCipher.withRandomKey(random).wrapKey(SECRET, random));
        IntStream.range(0, count)
                .forEach(i -> settings.addUsersBuilder().setName("user" + i).addSecrets(ByteString.EMPTY));
        var users = new ReplaceClusterSettings(
                START_MILLIS,
                0,
                new SettingsVersion(TIMELINE_1, 1, "g1", 1),
                settings.build().toByteString().asReadOnlyByteBuffer());
        primaryJournal.commitUserTable(primaryJournal.head().lastPosition().index() + 1, users.encode(), START_MILLIS);
    }

    private static PromoteStandbyRequest requestWithHandOverMark(UUID timeline, long index) {
        return TAKE_OVER_REQUEST.toBuilder()
                .setExpectedMark(new HandOverMark("g1", timeline, index).toString())
                .build();
    }

    private PromoteStandbyRequest prepareHandOverRequest() throws IOException {
        long index = append().index();
        primaryJournal.commitHandOverMark(START_MILLIS);
        return requestWithHandOverMark(TIMELINE_1, index);
    }

    private interface PrimaryAction {
        void run() throws IOException;
    }

    /** Runs an action once, after the first checks of a take-over and before its seal. */
    private void runBeforeTimelineSeal(PrimaryAction action) {
        store.setFaults((operation, key) -> {
            if (operation == InMemoryStore.Operation.CREATE && key.contains("/journal/")) {
                store.setFaults(FaultPolicy.NONE);
                try {
                    action.run();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            return Fault.NONE;
        });
    }

    private BackupReplayer replayer() {
        return startedReplayer.orElseThrow();
    }

    private long replayedIndex() {
        return replayer().progress().position().orElseThrow().index();
    }

    private String objectKeyContaining(String part) {
        return store.keys().stream()
                .filter(key -> key.contains(part))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void replicaThatHasJustStartedCountsTowardTheMajority() throws Exception {
        HostPort address = new HostPort("127.0.0.1", FreePort.address().getPort());
        PeerProver prover = new PeerProver(SECRET, "g1/1", new SecureRandom(), Duration.ofSeconds(60));
        var peers = new GrpcRestorePeers(new TreeMap<>(Map.of(2, address)), prover, this::elapsedNanos);
        Promoter promoter = startStandby(Optional.empty(), 2, peers);
        NettyServerBuilder builder = PeerEndpoints.serverBuilder(address.resolve(), 1 << 20);
        new PeerAuthenticator(SECRET, new SecureRandom(), System::nanoTime).enableTlsAndAuthentication(builder);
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
        try (peers) {
            assertThat(peers.queryState(false).get(0).failure()).isEqualTo("does not respond");
            second.start();

            assertThat(promoter.promote(COPY_REQUEST, OPERATOR).getEndIndex()).isEqualTo(2);
        } finally {
            second.shutdownNow();
        }
    }

    @Test
    void copyModePromotionStopsReplayAtItsEndIndexDespiteNewWrites() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        // Whenever the promotion lists the timelines, the primary writes and the replay thread gets a turn.
        FaultPolicy interleave = new FaultPolicy() {
            @Override
            public Fault faultOf(InMemoryStore.Operation operation, String key) {
                if (key.equals("g1/")) {
                    store.setFaults(FaultPolicy.NONE);
                    append();
                    var _ = replayer().replayStep();
                    store.setFaults(this);
                }
                return Fault.NONE;
            }
        };
        store.setFaults(interleave);

        Promotion promotion = promoter.promote(COPY_REQUEST, OPERATOR);

        assertThat(primaryJournal.head().lastPosition().index()).isGreaterThan(promotion.getEndIndex());
        assertThat(replayedIndex()).isEqualTo(promotion.getEndIndex());
    }

    @Test
    void replayEndsAtTheLastEntryThatIsNotAfterTheRestoreTime() throws Exception {
        LogEntry last = appendAt(START_MILLIS + 1_000);
        appendAt(START_MILLIS + 1_001);
        restoreTime = Optional.of(Instant.ofEpochMilli(START_MILLIS + 1_000));

        startStandby(Optional.empty());

        assertThat(replayedIndex()).isEqualTo(last.index());
    }

    @Test
    void replayContinuesAfterAFailedPromotion() throws Exception {
        primaryJournal.commitUserTable(2, ByteBuffer.allocate(1), START_MILLIS);
        Promoter promoter = startStandby(Optional.empty());
        store.setFaults((operation, key) -> key.contains("/users/") ? Fault.DROP_REQUEST : Fault.NONE);

        assertThatThrownBy(() -> promoter.promote(COPY_REQUEST, OPERATOR)).hasMessageContaining("injected fault");
        store.setFaults((operation, key) -> Fault.DROP_REQUEST);
        var _ = replayer().replayStep();

        assertThat(replayer().progress().problem()).contains("injected fault");
    }

    @Test
    void pausedReplayResumesWhenAllOtherReplicasAllowIt() throws Exception {
        FakePeers peers = new FakePeers(List.of(healthyReplica(), healthyReplica()));
        try (RestoringReplica replica = startReplicaWithPeers(peers)) {
            append();
            replica.handlePeerStateQuery(true);
            peers.replicasAllowingReplay = Set.of(2);
            assertThat(pollAndReplay(replica)).isEqualTo(2);

            peers.replicasAllowingReplay = Set.of(2, 3);
            peers.onQuery = pause -> {
                nowMillis++;
                replica.handlePeerStateQuery(true);
            };
            assertThat(pollAndReplay(replica))
                    .as("paused again during the poll")
                    .isEqualTo(2);

            peers.onQuery = pause -> {};
            assertThat(pollAndReplay(replica)).isEqualTo(3);
        }
    }

    @Test
    void promotingReplicaKeepsReplayPausedUntilThePromotionIsRejected() throws Exception {
        FakePeers peers = new FakePeers(List.of(healthyReplica().setCapacityBytes(1)));
        try (RestoringReplica replica = startReplicaWithPeers(peers)) {
            peers.onQuery =
                    pause -> assertThat(replica.handlePeerStateQuery(false).getAllowsReplay())
                            .isEqualTo(!pause);

            assertThatThrownBy(() -> replica.promote(COPY_REQUEST, OPERATOR)).hasMessageContaining("free-space");

            assertThat(replica.handlePeerStateQuery(false).getAllowsReplay()).isTrue();
        }
    }

    private RestoringReplica startReplicaWithPeers(FakePeers peers) throws IOException {
        Promoter promoter = startStandby(Optional.empty(), 1 + peers.peerReports.size(), peers);
        replayer().close();
        RestoringReplica replica = new RestoringReplica(promoter.dependencies());
        assertThat(pollAndReplay(replica)).isEqualTo(2);
        return replica;
    }

    private static long pollAndReplay(RestoringReplica replica) throws IOException {
        replica.pollPeers();
        replica.replay();
        return replica.info().getReplayedIndex();
    }

    /** Begins a timeline that does not continue the standby's data. */
    private void resetBackup() throws IOException {
        archive.seal(TIMELINE_1, RESET_SEAL);
        primaryJournal = openWriter(TIMELINE_2, START_MILLIS + 1);
        commitCheckpoint(appendAt(START_MILLIS + 1), appendAt(START_MILLIS + 1), appendAt(START_MILLIS + 1));
    }

    @Test
    void takeOverAfterABackupResetIsRejectedUntilTheNewBackupIsReplayed() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        resetBackup();

        assertRejected(promoter, withAcceptedLoss(TAKE_OVER_REQUEST, PromotionLoss.NEWER_ENTRIES), "wait until");
        replay();

        assertThat(promoter.promote(TAKE_OVER_REQUEST, OPERATOR).getEndIndex()).isEqualTo(3);
    }

    @Test
    void rejectedTakeOverAfterABackupResetReportsThatThePrimaryIsAlreadyFenced() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        resetBackup();
        UUID self = file.membership().orElseThrow().groupUuid();
        archive.seal(TIMELINE_2, new Seal(Seal.Reason.TAKE_OVER, self, START_MILLIS));

        assertRejected(promoter, TAKE_OVER_REQUEST, "wait until", "the primary is fenced");
    }

    @Test
    void takeOverReportsDataLossIfReplayCannotRestartAfterABackupReset() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        resetBackup();
        store.setFaults((operation, key) -> key.contains("/state/") ? Fault.DROP_REQUEST : Fault.NONE);
        // The first pass ends at the seal, and the second fails to download the checkpoint.
        replay();
        replay();

        Promotion promotion = takeOverAcceptingLoss(promoter, PromotionLoss.NEWER_ENTRIES, "injected fault");

        assertThat(promotion.getEndIndex()).isEqualTo(2);
    }

    @Test
    void takeOverIsRejectedWhileThePrimaryIsBetweenTwoTimelines() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        archive.seal(TIMELINE_1, RESET_SEAL);

        assertThatThrownBy(() -> promoter.promote(TAKE_OVER_REQUEST, OPERATOR))
                .isInstanceOf(PromotionRejectedException.class)
                .hasMessageContainingAll("cannot be fenced", "--copy");
    }

    @Test
    void takeOverWithMissingUsersIsRejectedBeforeTheBackupIsSealed() throws Exception {
        commitUsers(1);
        String users = objectKeyContaining("/users/");
        store.delete(users);

        takeOverAcceptingLoss(startStandby(Optional.empty()), PromotionLoss.NEWER_USERS, users);
    }

    @Test
    void missingUserBackupCausesNoWarningIfTheLogContainsTheUsers() throws Exception {
        commitUsers(1);
        append();
        store.delete(objectKeyContaining("/users/"));

        assertThat(startStandby(Optional.empty())
                        .promote(TAKE_OVER_REQUEST, OPERATOR)
                        .getWarning())
                .isEmpty();
    }

    @Test
    void plannedTakeOverRequiresAMatchingUncancelledHandOver() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        assertRejected(
                promoter,
                requestWithHandOverMark(TIMELINE_2, 2),
                "hand-over-mark",
                "Copy the mark",
                "set restore.from");
        assertRejected(promoter, requestWithHandOverMark(TIMELINE_1, 2), "does not have the mark", "mistyped");
        PromoteStandbyRequest request = prepareHandOverRequest();
        store.setFaults((operation, key) -> key.contains("/log/") ? Fault.DROP_REQUEST : Fault.NONE);
        assertRejected(promoter, withAcceptedLoss(request, PromotionLoss.NEWER_ENTRIES), "before the mark");
        store.setFaults(FaultPolicy.NONE);
        assertRejected(promoter, request.toBuilder().setTakeOver(false).build(), "needs --take-over");

        assertThat(promoter.promote(request, OPERATOR).getEndIndex()).isEqualTo(3);
        assertThatThrownBy(() -> promoter.promote(requestWithHandOverMark(TIMELINE_1, 4), OPERATOR))
                .hasMessageContaining("already promoted without");
    }

    @Test
    void restoreTimeBeforeTheHandOverIsRejectedWithAdvice() throws Exception {
        appendAt(START_MILLIS + 2_000);
        PromoteStandbyRequest request = prepareHandOverRequest();
        restoreTime = Optional.of(Instant.ofEpochMilli(START_MILLIS + 1_000));

        assertRejected(startStandby(Optional.empty()), request, "remove restore.to", "omit --expect-mark");
    }

    @Test
    void handOverCancelledDuringPromotionChecksLeavesTheBackupUnsealed() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        PromoteStandbyRequest request = prepareHandOverRequest();
        runBeforeTimelineSeal(() -> archive.withdrawHandOverMark(TIMELINE_1, START_MILLIS));

        assertThatThrownBy(() -> promoter.promote(request, OPERATOR))
                .hasMessageContaining("cancelled")
                .hasMessageNotContaining("is fenced");
        assertThat(primaryJournal.refresh().seal()).isEmpty();
    }

    @Test
    void differentClusterSecretIsReportedAsDataLoss() throws Exception {
        commitUsers(1);
        secret = ClusterSecret.of("another secret for this test".getBytes(StandardCharsets.UTF_8));

        takeOverAcceptingLoss(startStandby(Optional.empty()), PromotionLoss.USER_SECRETS, "no user can log in");
    }

    @Test
    void everyUserChangeAppliedByAPromotionIsAudited() throws Exception {
        commitUsers(100);

        List<String> changes = new ArrayList<>();
        for (ByteString command :
                startStandby(Optional.empty()).promote(COPY_REQUEST, OPERATOR).getCommandsList()) {
            if (command.toStringUtf8().contains("keep newer users")) {
                ChangeNote event = ChangeNote.parseFrom(
                        RecordAuditEvent.decode(command.asReadOnlyByteBuffer()).content());
                assertThat(event.getKind()).isEqualTo(NoteKind.NOTE_KIND_RIGHTS);
                assertThat(event.getDetails()).hasSizeLessThanOrEqualTo(1000);
                changes.addAll(List.of(event.getDetails().split(", ", -1)));
            }
        }

        assertThat(changes)
                .containsAll(IntStream.range(0, 100)
                        .mapToObj(i -> "create user user" + i)
                        .toList());
    }

    @Test
    void promotionRequiresDiskSpaceAndStoreAccessOnEveryReplica() throws Exception {
        ReplicaFacts.Builder third = healthyReplica().setStoreProblem("read-only");
        Promoter promoter = standbyWithPeers(healthyReplica(), third);
        long logBytes = replayer().logSize().bytes();
        capacityBytes = logBytes * 100 / 76;
        assertRejected(
                promoter, TAKE_OVER_REQUEST, "replica 1 needs 1MiB more free disk space", "replica 3: read-only");

        capacityBytes = logBytes * 100 / 74;
        third.clearStoreProblem().setCapacityBytes(logBytes).setCapacityFixed(true);

        assertRejected(promoter, withAcceptedLoss(COPY_REQUEST, PromotionLoss.NEWER_ENTRIES), "free-space");
        takeOverAcceptingLoss(promoter, PromotionLoss.OLDEST_MESSAGES, "ones: replica 3 needs a raft.maxBytes");
    }

    @Test
    void takeOverToleratesASlightlyOversizedLogIfThePrimaryAlsoTrims() throws Exception {
        appendCommand(new TrimLog(START_MILLIS, 1));
        Promoter promoter = startStandby(Optional.empty());
        capacityBytes = replayer().logSize().bytes() * 100 / 85;
        assertRejected(promoter, TAKE_OVER_REQUEST, "free-space");

        capacityBytes = replayer().logSize().bytes() * 100 / 76;

        assertThat(PromotionReports.operatorNotices(promoter.dryRunPromotion(TAKE_OVER_REQUEST)))
                .anyMatch(text -> text.contains("oldest-messages"));
        assertThat(promoter.promote(TAKE_OVER_REQUEST, OPERATOR).getEndIndex()).isEqualTo(3);
    }

    @Test
    void onlyRetainedMessagesMustFitAStandbyWithHistoryFiles() throws Exception {
        appendCommand(new RaiseFeatureLevel(START_MILLIS, Feature.HISTORY_FILES.level()));
        appendCommand(new CreateTopic(START_MILLIS, "orders", 1, Duration.ofDays(3)));
        int bytes = 1 << 20;
        appendCommand(new PublishBatch.Builder(1, 0, START_MILLIS, PublishBatch.ClientHash.NONE, 1, bytes)
                .add(ByteBuffer.allocate(bytes), 0, bytes, 0)
                .build());
        Promoter promoter = startStandby(Optional.empty());
        long logBytes = replayer().logSize().bytes();
        capacityBytes = logBytes * 100 / 79;
        assertRejected(promoter, TAKE_OVER_REQUEST, "free-space");

        appendCommand(new DeleteBefore(START_MILLIS, List.of(new DeleteBefore.StartOffset(1, 0, 1))));
        capacityBytes = logBytes * 100 / 86;
        assertRejected(promoter, TAKE_OVER_REQUEST, "free-space");

        capacityBytes = logBytes * 100 / 79;
        assertThat(promoter.promote(TAKE_OVER_REQUEST, OPERATOR).getEndIndex()).isEqualTo(6);
    }

    /** A primary cuts only after it has passed the threshold, and its backup can end before that cut. */
    @Test
    void standbyWithThePrimarysStorageLimitIsPromotedHoweverFullItIs() throws Exception {
        createTopic();
        appendMessage(1 << 20);
        Promoter promoter = startStandby(Optional.empty());
        long limitBytes = replayer().logSize().bytes() * 100 / 88;
        appendCommand(new SetStorageLimit(START_MILLIS, limitBytes));
        capacityBytes = limitBytes - 1;
        assertRejected(promoter, TAKE_OVER_REQUEST, "free-space");

        capacityBytes = limitBytes;

        assertThat(promoter.promote(TAKE_OVER_REQUEST, OPERATOR).getWarning()).isEmpty();
    }

    private void createTopic() {
        appendCommand(new RaiseFeatureLevel(START_MILLIS, Feature.LEVEL_SUPPORTED));
        appendCommand(new CreateTopic(START_MILLIS, "orders", 1, Duration.ofDays(3)));
    }

    private long appendMessage(int bytes) {
        return appendCommand(new PublishBatch.Builder(1, 0, START_MILLIS, PublishBatch.ClientHash.NONE, 1, bytes)
                        .add(ByteBuffer.allocate(bytes), 0, bytes, offloadedMessageCount)
                        .build())
                .index();
    }

    /** Offloads files with one message each, and returns the keys of their objects. */
    private List<String> offloadFiles(int count, int fileBytes) throws IOException {
        if (offloadedMessageCount == 0) {
            createTopic();
            appendCommand(new SetOffloading(START_MILLIS, new Offloading(true, 0, 0)));
        }
        List<String> keys = new ArrayList<>();
        ByteBuffer content = ByteBuffer.allocate(fileBytes);
        for (int i = 0; i < count; i++) {
            long index = appendMessage(2);
            long offset = offloadedMessageCount++;
            var extent = new HistoryExtent(
                    1,
                    0,
                    offset,
                    offset + 1,
                    index,
                    index,
                    START_MILLIS,
                    START_MILLIS,
                    0,
                    offset * fileBytes,
                    fileBytes,
                    fileBytes,
                    0,
                    1,
                    0);
            var name = new HistoryFileName(index + 1, fileBytes, LogEntry.crcOf(content));
            appendCommand(new AddHistoryFile(START_MILLIS, fileBytes, name.checksum(), 0, List.of(extent), true));
            archive.history().upload(name.toString(), List.of(content));
            appendCommand(new CommitHistoryFiles(
                    START_MILLIS, 0, movedIndex, index, List.of(name.id()), List.of(), Optional.empty()));
            movedIndex = index;
            keys.add(objectKeyContaining(name.toString()));
        }
        return keys;
    }

    @Test
    void promotionReadsNoOffloadedFileAndNeedsNoSpaceForIt() throws Exception {
        offloadFiles(3, 1 << 20);
        store.setFaults((operation, key) -> operation == InMemoryStore.Operation.GET && key.contains("/history/")
                ? Fault.DROP_REQUEST
                : Fault.NONE);
        Promoter promoter = startStandby(Optional.empty());
        capacityBytes = replayer().logSize().bytes();

        assertThat(PromotionReports.operatorNotices(promoter.dryRunPromotion(COPY_REQUEST)))
                .anyMatch(text -> text.contains("restore.from, which must stay set"));
        assertThat(promoter.promote(TAKE_OVER_REQUEST, OPERATOR).getWarning()).isEmpty();
    }

    @Test
    void filesThatAreStillOffloadedNeedSpaceOnceOffloadingIsOff() throws Exception {
        offloadFiles(3, 1 << 20);
        appendCommand(new SetOffloading(START_MILLIS, Offloading.OFF));
        Promoter promoter = startStandby(Optional.empty());
        capacityBytes = 2 * replayer().logSize().bytes();

        assertRejected(promoter, COPY_REQUEST, "free-space", "--accept-loss oldest-messages");
    }

    @Test
    void promotionNamesTheRetainedOffsetsOfMissingObjects() throws Exception {
        List<String> keys = offloadFiles(6, 100);
        appendCommand(new DeleteBefore(START_MILLIS, List.of(new DeleteBefore.StartOffset(1, 0, 1))));
        Promoter promoter = startStandby(Optional.empty());
        store.delete(keys.get(0));
        assertThat(PromotionReports.describeFailures(promoter.dryRunPromotion(COPY_REQUEST)))
                .as("its message is deleted")
                .isEmpty();

        store.delete(keys.get(2));
        store.overwrite(keys.get(3), new byte[1]);
        store.delete(keys.get(5));

        assertRejected(promoter, COPY_REQUEST, "--accept-loss offloaded-messages");
        Promotion promotion = takeOverAcceptingLoss(
                promoter, PromotionLoss.OFFLOADED_MESSAGES, "topic orders queue 0: offsets 2 to 3, offset 5");
        assertThat(droppedFileCount(promotion))
                .as("the objects with retained messages may come back")
                .isOne();
    }

    @Test
    void promotionDropsAMissingFileWhoseMessagesAreDeleted() throws Exception {
        List<String> keys = offloadFiles(3, 100);
        appendCommand(new DeleteBefore(START_MILLIS, List.of(new DeleteBefore.StartOffset(1, 0, 2))));
        Promoter promoter = startStandby(Optional.empty());
        store.delete(keys.get(1));

        Promotion promotion = promoter.promote(TAKE_OVER_REQUEST, OPERATOR);

        assertThat(promotion.getWarning()).isEmpty();
        assertThat(promotion.getCommandsList().stream()
                        .map(ByteString::asReadOnlyByteBuffer)
                        .filter(command -> Command.kindOf(command) == Command.Kind.DROP_FILE)
                        .map(DropHistoryFile::decode))
                .singleElement()
                .satisfies(drop -> {
                    assertThat(keys.get(1)).contains(String.format(Locale.ROOT, "/%019d-", drop.fileId()));
                    assertThat(drop.lost()).isFalse();
                });
    }

    private static long droppedFileCount(Promotion promotion) {
        return promotion.getCommandsList().stream()
                .filter(command -> Command.kindOf(command.asReadOnlyByteBuffer()) == Command.Kind.DROP_FILE)
                .count();
    }

    @Test
    void takeOverListsTheOffloadedFilesAgainAfterTheSeal() throws Exception {
        List<String> keys = offloadFiles(2, 100);
        Promoter promoter = startStandby(Optional.empty());
        runBeforeTimelineSeal(() -> store.delete(keys.get(0)));

        assertThatThrownBy(() -> promoter.promote(TAKE_OVER_REQUEST, OPERATOR))
                .hasMessageContainingAll("offloaded-files", "offset 0", "the primary is fenced");
    }

    /** Commits a checkpoint an hour later that lists only the given objects, and expires all earlier times. Deletes nothing yet. */
    private void expireAllFilesExcept(List<String> keys) throws IOException {
        long index = appendAt(START_MILLIS + HOUR).index();
        Path snapshot = Files.createDirectory(directory.resolve("later-snapshot"));
        HistoryObjects.writeList(
                snapshot,
                archive.history().storedNames().stream()
                        .filter(name -> keys.stream().anyMatch(key -> key.contains(name)))
                        .toList());
        CheckpointUpload upload = primaryJournal.beginCheckpoint(index, index, snapshot, 1, false);
        while (upload.uploadNext()) {
            assertThat(upload.processedBytes()).isLessThanOrEqualTo(upload.totalBytes());
        }
        primaryJournal.commitCheckpoint(upload, START_MILLIS + HOUR);
        primaryJournal.commitExpiry(START_MILLIS + HOUR, START_MILLIS + HOUR);
    }

    private Promoter startStandbyAtCurrentEnd() throws IOException {
        restoreTime = Optional.of(Instant.ofEpochMilli(START_MILLIS));
        appendAt(START_MILLIS + 1_000);
        return startStandby(Optional.empty());
    }

    /** The seal does not stop the deletion that follows a committed expiry. */
    @Test
    void takeOverReportsAStoredFileThatExpiredBeforeTheSeal() throws Exception {
        List<String> keys = offloadFiles(2, 100);
        Promoter promoter = startStandbyAtCurrentEnd();
        runBeforeTimelineSeal(() -> expireAllFilesExcept(List.of(keys.get(1))));

        assertThatThrownBy(() -> promoter.promote(TAKE_OVER_REQUEST, OPERATOR))
                .hasMessageContainingAll("1 offloaded files", "expired", "offset 0", "the primary is fenced");
        assertThat(store.keys()).containsAll(keys);
    }

    @Test
    void copyReportsAnExpiredFileAndASalvageDoesNotDropIt() throws Exception {
        List<String> keys = offloadFiles(2, 100);
        salvage = true;
        Promoter promoter = startStandbyAtCurrentEnd();
        expireAllFilesExcept(List.of(keys.get(0)));

        assertRejected(promoter, COPY_REQUEST, "expired", "offset 1", "--accept-loss offloaded-messages");
        assertThat(droppedFileCount(
                        promoter.promote(withAcceptedLoss(COPY_REQUEST, PromotionLoss.OFFLOADED_MESSAGES), OPERATOR)))
                .isZero();
    }

    @Test
    void expiredRestoreTimeIsNoLossWhileTheBackupKeepsItsFiles() throws Exception {
        List<String> keys = offloadFiles(2, 100);
        Promoter promoter = startStandbyAtCurrentEnd();
        expireAllFilesExcept(keys);

        assertThat(promoter.promote(TAKE_OVER_REQUEST, OPERATOR).getWarning()).isEmpty();
    }

    @Test
    void standbyWhoseStoreIsLostSaysSoAndACopyMustAcceptTheLoss() throws Exception {
        offloadFiles(2, 100);
        Promoter promoter = startStandby(Optional.empty());
        store.setFaults((operation, key) -> Fault.DROP_REQUEST);
        replay();
        assertThat(replayer().progress().problem()).contains("only the store has the messages of 2 offloaded files");
        assertRejected(promoter, COPY_REQUEST, "are unreachable", "injected fault", "offsets 0 to 1");

        store.setFaults(FaultPolicy.NONE);
        replay();
        for (String key : store.keys()) {
            store.delete(key);
        }
        nowMillis += HOUR;
        replay();

        assertThat(replayer().progress().problem()).contains("2 offloaded files", "no longer contains a backup");
        assertRejected(promoter, COPY_REQUEST, "--accept-loss offloaded-messages");
        assertThat(promoter.promote(withAcceptedLoss(COPY_REQUEST, PromotionLoss.OFFLOADED_MESSAGES), OPERATOR)
                        .getWarning())
                .contains("offsets 0 to 1");
    }

    @Test
    void objectsInTheStandbysOwnStoreAreNoLoss() throws Exception {
        String key = offloadFiles(1, 100).get(0);
        backupStore = new InMemoryStore();
        backupStore.overwrite(key, store.get(key, 0, 1 << 20).orElseThrow());
        store.delete(key);

        assertThat(startStandby(Optional.empty())
                        .promote(TAKE_OVER_REQUEST, OPERATOR)
                        .getWarning())
                .isEmpty();
    }

    @Test
    void salvageSkipsMissingOffloadedFilesButNotUnreachableOnes() throws Exception {
        store.delete(offloadFiles(2, 100).get(1));
        salvage = true;
        Promoter promoter = startStandby(Optional.empty());
        store.setFaults((operation, key) -> key.contains("/history/") ? Fault.DROP_REQUEST : Fault.NONE);
        assertRejected(promoter, COPY_REQUEST, "consumers stop at");
        store.setFaults(FaultPolicy.NONE);

        Promotion promotion = takeOverAcceptingLoss(
                promoter, PromotionLoss.OFFLOADED_MESSAGES, "skip these messages: topic orders queue 0: offset 1");

        assertThat(droppedFileCount(promotion)).isOne();
    }

    @Test
    void restoreTimeInAGapBetweenBackupTimelinesIsRejected() throws Exception {
        restoreBetweenTimelinesThatForkAt(2);

        assertRejected(
                startStandby(Optional.empty()),
                COPY_REQUEST,
                "restorable time is " + Instant.ofEpochMilli(START_MILLIS + 1_000));
    }

    @Test
    void forkByAnotherBrokerGroupDoesNotStandInForATimeBeforeAReset() throws Exception {
        long endIndex = appendAt(START_MILLIS + 1_000).index();
        archive.seal(TIMELINE_1, RESET_SEAL);
        var successor = new TimelineOwner(new UUID(2, 2), 0);
        primaryJournal = archive.forkTimeline(TIMELINE_2, successor, TIMELINE_1, endIndex, START_MILLIS + 9_000);
        appendAt(START_MILLIS + 9_000);
        restoreTime = Optional.of(Instant.ofEpochMilli(START_MILLIS + 2_000));

        assertRejected(
                startStandby(Optional.empty()),
                COPY_REQUEST,
                "restorable time is " + Instant.ofEpochMilli(START_MILLIS + 1_000));
    }

    @Test
    void timeDuringAFailoverIsRestorable() throws Exception {
        restoreBetweenTimelinesThatForkAt(3);

        assertThat(startStandby(Optional.empty())
                        .promote(COPY_REQUEST, OPERATOR)
                        .getEndIndex())
                .isEqualTo(3);
    }

    private void restoreBetweenTimelinesThatForkAt(long forkIndex) throws IOException {
        appendAt(START_MILLIS + 1_000);
        archive.seal(TIMELINE_1, RESET_SEAL);
        primaryJournal = archive.forkTimeline(TIMELINE_2, PRIMARY, TIMELINE_1, forkIndex, START_MILLIS + 3_000);
        appendAt(START_MILLIS + 3_000);
        restoreTime = Optional.of(Instant.ofEpochMilli(START_MILLIS + 2_000));
    }

    @Test
    void takeOverRequiresWriteAccessToTheSourceBackup() throws Exception {
        backupStore = new InMemoryStore();
        store.setFaults(
                (operation, key) -> operation == InMemoryStore.Operation.CREATE ? Fault.DROP_REQUEST : Fault.NONE);

        assertRejected(startStandby(Optional.empty()), TAKE_OVER_REQUEST, "store-owner", "must write to restore.from");
    }

    @Test
    void promotionEntriesAndSealUseTheMajorityClockTime() throws Exception {
        nowMillis += HOUR;

        Promotion promotion =
                standbyWithPeers(healthyReplica(), healthyReplica()).promote(TAKE_OVER_REQUEST, OPERATOR);

        assertThat(promotion.getCommandsList())
                .map(command -> Command.timestampMillisOf(command.asReadOnlyByteBuffer()))
                .containsOnly(START_MILLIS);
        assertThat(primaryJournal.refresh().seal().orElseThrow().timeMillis()).isEqualTo(START_MILLIS);
    }

    @Test
    void clocksMustAgreeWithEachOtherAndWithTheBackup() throws Exception {
        ReplicaFacts.Builder second = healthyReplica().setClockMillis(START_MILLIS - HOUR);
        Promoter promoter = standbyWithPeers(second);
        assertRejected(promoter, COPY_REQUEST, "no majority of the clocks");

        nowMillis -= HOUR;

        takeOverAcceptingLoss(promoter, PromotionLoss.RESTORE_TIMES, "the time of the last restored entry");
    }

    @Test
    void restoreTimeAffectedByAClockJumpIsRejected() throws Exception {
        appendAt(START_MILLIS + HOUR);
        appendAt(START_MILLIS + 1_000);
        restoreTime = Optional.of(Instant.ofEpochMilli(START_MILLIS + 2_000));

        assertRejected(
                startStandby(Optional.empty()),
                COPY_REQUEST,
                "wrong clock",
                Instant.ofEpochMilli(START_MILLIS + HOUR).toString());
    }

    @Test
    void restoreTimeAffectedByAClockJumpIsDetectedHoursLater() throws Exception {
        // The clock is an hour ahead from minute 10 to minute 200.
        for (long minute = 1; minute < 400; minute++) {
            appendAt(START_MILLIS + minute * 60_000 + (minute >= 10 && minute < 200 ? HOUR : 0));
        }
        Timeline timeline = archive.timeline(TIMELINE_1).orElseThrow();

        List<Integer> rejected = new ArrayList<>();
        for (int minute : List.of(5, 9, 200, 230, 258, 259, 300)) {
            long time = START_MILLIS + minute * 60_000L;
            ClampedPeriod.containing(
                            timeline, time, timeline.planRestoreAt(time).end(), 5_000)
                    .ifPresent(period -> rejected.add(minute));
        }

        assertThat(rejected).containsExactly(200, 230, 258);
    }

    @Test
    void takeOverIsRejectedIfAnotherClusterWritesToItsBackupUrl() throws Exception {
        backupStore = new InMemoryStore();
        new Archive(backupStore, ArchiveKeys.NONE, "g1")
                .openWriter(
                        TIMELINE_2,
                        new TimelineOwner(TIMELINE_2, 0),
                        new LogPosition(0, 0, START_MILLIS, 0),
                        START_MILLIS);

        assertRejected(startStandby(Optional.empty()), TAKE_OVER_REQUEST, "store-owner", TIMELINE_2.toString());
    }

    @Test
    void takeOverThatFailsAfterFencingThePrimaryIsReportedAndResumable() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        runBeforeTimelineSeal(() -> {
            append();
            capacityBytes = 1;
        });

        assertThatThrownBy(() -> promoter.promote(TAKE_OVER_REQUEST, OPERATOR))
                .hasMessageContainingAll("free-space", "the primary is fenced");
        store.setFaults((operation, key) -> Fault.DROP_REQUEST);
        assertRejected(promoter, TAKE_OVER_REQUEST, "injected fault", "the primary is fenced");
        store.setFaults(FaultPolicy.NONE);
        capacityBytes = 1 << 30;

        assertThat(promoter.promote(TAKE_OVER_REQUEST, OPERATOR).getEndIndex()).isEqualTo(3);
    }

    @Test
    void copyModePromotionToleratesAnUnreachableStoreButNotMissingEntries() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        store.setFaults((operation, key) -> Fault.DROP_REQUEST);
        PromotionReport report = promoter.dryRunPromotion(COPY_REQUEST);
        assertThat(PromotionReports.describeFailures(report)).isEmpty();
        assertThat(PromotionReports.operatorNotices(report).get(0)).contains("may lack newer entries");

        append();
        store.setFaults((operation, key) -> key.contains("/log/") ? Fault.DROP_REQUEST : Fault.NONE);

        assertRejected(promoter, COPY_REQUEST, "--accept-loss newer-entries", "entry 3");
    }

    @Test
    void standbyReportsThatTheBackupHasNoNewEntries() throws Exception {
        startStandby(Optional.empty());
        nowMillis += HOUR;
        replay();
        assertThat(replayer().progress().problem()).contains("the backup has no entry after");

        append();
        replay();
        assertThat(replayer().progress().problem())
                .as("an upload, dated by another clock")
                .isEmpty();

        archive.seal(TIMELINE_1, RESET_SEAL);
        replay();
        assertThat(replayer().progress().problem()).contains("is sealed");
    }

    @Test
    void takeOverReportsPossibleDataLossIfAnotherBackupTimelineIsUnreadable() throws Exception {
        openWriter(TIMELINE_2, START_MILLIS - 1);
        String record = objectKeyContaining(TIMELINE_2 + "/journal/");
        store.overwrite(record, new byte[1]);

        takeOverAcceptingLoss(startStandby(Optional.of(TIMELINE_1)), PromotionLoss.NEWER_ENTRIES, record);
    }

    @Test
    void unreadableTimelineStopsAStandbyAndReportsRemedies() throws Exception {
        openWriter(TIMELINE_2, START_MILLIS - 1);
        String record = objectKeyContaining(TIMELINE_2 + "/journal/");
        store.overwrite(record, new byte[1]);

        assertThatThrownBy(() -> startStandby(Optional.empty()).promote(COPY_REQUEST, OPERATOR))
                .hasMessageContainingAll(record, "restore.timeline", "out of the store");
    }

    @Test
    void takeOverReportsDataLossIfTheStandbyFollowsAnOlderTimeline() throws Exception {
        Promoter promoter = startStandby(Optional.of(TIMELINE_1));
        archive.seal(TIMELINE_1, RESET_SEAL);
        openWriter(TIMELINE_2, START_MILLIS + 1);

        takeOverAcceptingLoss(promoter, PromotionLoss.NEWER_ENTRIES, TIMELINE_2.toString());
    }

    @Test
    void takeOverReportsDataLossIfNoCheckpointCoversABackupGap() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        append();
        primaryJournal.commitGap(new LogPosition(10, 1, START_MILLIS, 0), START_MILLIS);
        append();

        Promotion promotion = takeOverAcceptingLoss(promoter, PromotionLoss.NEWER_ENTRIES, "entry 11");

        assertThat(promotion.getEndIndex()).isEqualTo(3);
    }

    @Test
    void replayReportsItsProgressAfterEachChunk() throws Exception {
        startStandby(Optional.empty());
        append();
        append();
        append();
        // A failed request makes the replay start a new pass, whose end is the current end of the backup.
        store.setFaults((operation, key) -> Fault.DROP_REQUEST);
        var _ = replayer().replayStep();
        store.setFaults(FaultPolicy.NONE);

        List<Integer> percents = new ArrayList<>();
        while (replayer().replayStep().isZero()) {
            percents.add(replayer().progress().percent());
        }

        assertThat(percents).containsExactly(60, 80, 100);
    }

    private void appendPeer() {
        var peer = new BrokerGroupDirectory.Listing(TIMELINE_2, "g2", 1, false, 1, List.of());
        appendCommand(new RaiseFeatureLevel(START_MILLIS, Feature.LEVEL_SUPPORTED));
        appendCommand(new MergeDirectory(START_MILLIS, PRIMARY.groupUuid(), BrokerGroupDirectory.EMPTY.with(peer)));
    }

    private void appendBranch(long timeMillis) {
        appendCommand(BranchCommand.of(
                timeMillis, BranchCommand.Step.OPEN, new TransactionCommand.Claim("shop", 1, (short) 0), "g2", 1, 0));
    }

    @Test
    void takeOverThatCanSplitATransactionNamesTheIntervalAndTheCommonTime() throws Exception {
        appendPeer();
        Promoter promoter = startStandby(Optional.empty());
        PromotionReport before = promoter.dryRunPromotion(TAKE_OVER_REQUEST);
        assertThat(PromotionReports.describeFailures(before)).isEmpty();
        assertThat(PromotionReports.operatorNotices(before)).anyMatch(text -> text.contains("Any that began after"));

        appendBranch(START_MILLIS);
        assertRejected(
                promoter, COPY_REQUEST, "between " + Instant.ofEpochMilli(START_MILLIS), "backup of g2 is unreadable");

        archive.ofBrokerGroup("g2")
                .openWriter(TIMELINE_2, PRIMARY, new LogPosition(0, 0, START_MILLIS - 3_000, 0), START_MILLIS);
        takeOverAcceptingLoss(
                promoter,
                PromotionLoss.SPLIT_TRANSACTIONS,
                "common time is " + Instant.ofEpochMilli(START_MILLIS - 3_000));
    }

    @Test
    void restoreToATimeBeforeTheFirstBranchCanSplitATransaction() throws Exception {
        appendPeer();
        appendAt(START_MILLIS + 2_000);
        appendBranch(START_MILLIS + 3_000);
        restoreTime = Optional.of(Instant.ofEpochMilli(START_MILLIS + 1_000));
        Promoter promoter = startStandby(Optional.empty());

        PromotionReport report = promoter.dryRunPromotion(TAKE_OVER_REQUEST);
        assertThat(report.getEndMillis()).isLessThan(START_MILLIS + 1_000);
        assertThat(report.getTransactions().getRestoredMillis()).isEqualTo(START_MILLIS + 1_000);
        assertThat(report.getTransactions().getOtherGroupsList()).containsExactly("g2");
        takeOverAcceptingLoss(promoter, PromotionLoss.SPLIT_TRANSACTIONS, "partly committed");
    }

    @Test
    void handOverSplitsNoTransaction() throws Exception {
        appendPeer();
        appendBranch(START_MILLIS);
        PromoteStandbyRequest request = prepareHandOverRequest();

        assertThat(startStandby(Optional.empty()).promote(request, OPERATOR).getWarning())
                .isEmpty();
    }

    @Test
    void losslessTakeOverHasNoWarning() throws Exception {
        Promoter promoter = startStandby(Optional.empty());
        append();

        Promotion promotion = promoter.promote(TAKE_OVER_REQUEST, OPERATOR);

        assertThat(promotion.getEndIndex()).isEqualTo(3);
        assertThat(promotion.getWarning()).isEmpty();
    }

    @Test
    void restoreNamesTheEarlierTimelineWhileTheCurrentOneHasNoCheckpoint() throws Exception {
        archive.seal(TIMELINE_1, RESET_SEAL);
        openWriter(TIMELINE_2, START_MILLIS + 1);

        assertThatThrownBy(() -> startStandby(Optional.empty()).promote(COPY_REQUEST, OPERATOR))
                .hasMessageContainingAll("no checkpoint", "restore.timeline", TIMELINE_1.toString());
    }
}
