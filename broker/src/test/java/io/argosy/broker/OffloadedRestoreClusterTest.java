package io.argosy.broker;

import static io.argosy.broker.OffloadingCluster.DISK_BYTES;
import static io.argosy.broker.OffloadingCluster.QUEUES;
import static io.argosy.broker.OffloadingCluster.TIMEOUT;
import static io.argosy.broker.OffloadingCluster.TOPIC;
import static io.argosy.broker.OffloadingCluster.assertOk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.ClientFamilies.Seen;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.leader.retention.LogSpaceGate;
import io.argosy.broker.machine.ReplicaResources;
import io.argosy.broker.restore.PromotionLoss;
import io.argosy.broker.restore.PromotionReports;
import io.argosy.broker.restore.RestoreConfig;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.ServerArguments;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Promotes a second broker group from the backup of one that offloads. */
final class OffloadedRestoreClusterTest {

    private static final PromoteStandbyRequest COPY = PromoteStandbyRequest.getDefaultInstance();
    private static final PromoteStandbyRequest TAKE_OVER =
            PromoteStandbyRequest.newBuilder().setTakeOver(true).build();

    @TempDir
    private Path directory;

    private OffloadingCluster primary;
    private final ReplicaAddresses addresses = LocalCluster.freeAddresses();

    @BeforeEach
    void startPrimary() throws Exception {
        primary = new OffloadingCluster(directory, 1);
        primary.withBackup();
    }

    @AfterEach
    void stopPrimary() {
        primary.close();
    }

    private void offload(long bytes) throws Exception {
        assertOk(primary.change(Action.OFFLOAD_ON));
        primary.send(bytes);
        primary.awaitOffloaded();
        awaitArchived();
    }

    private void awaitArchived() {
        long end = primary.cluster.broker(1).node().readIndex().join();
        await().atMost(TIMEOUT).until(() -> primary.leader().archiver().status().getArchivedIndex() >= end);
    }

    private BrokerConfig configWith(Optional<Path> store) {
        return BrokerConfig.forEmbeddedBroker(
                        1,
                        new TreeMap<>(Map.of(1, addresses)),
                        new HostPort("127.0.0.1", 0),
                        directory.resolve("restored"),
                        primary.cluster.secretFile,
                        List.of())
                .withRaft(primary.cluster.config(1).raft())
                .withBackup(
                        store.map(path -> BackupConfig.toDirectory(path, Duration.ofMillis(100), Duration.ofHours(1)))
                                .orElse(BackupConfig.DEFAULT));
    }

    private RestoreConfig restoreConfig(boolean salvage) {
        return new RestoreConfig("file:" + primary.store.toAbsolutePath(), Optional.empty(), Optional.empty(), salvage);
    }

    private void promote(BrokerConfig config, boolean salvage, PromoteStandbyRequest request) throws Exception {
        try (ReplicaRestore restore = ReplicaRestore.start(config, restoreConfig(salvage))) {
            await().atMost(TIMEOUT).until(() -> restore.replica().info().getPercent() == 100);
            var _ = restore.replica().promote(request, PassedOnBy.getDefaultInstance());
            restore.replica().done().get();
        }
    }

    /** Overwrites the objects with zeros meanwhile, so that any download fails. */
    private void promoteWithoutDownloads(BrokerConfig config, PromoteStandbyRequest request) throws Exception {
        Map<Path, byte[]> contents = new HashMap<>();
        for (Path object : historyObjects()) {
            contents.put(object, Files.readAllBytes(object));
            Files.write(object, new byte[(int) Files.size(object)]);
        }
        promote(config, false, request);
        for (Map.Entry<Path, byte[]> object : contents.entrySet()) {
            Files.write(object.getKey(), object.getValue());
        }
    }

    private List<Path> historyObjects() throws IOException {
        try (Stream<Path> objects = Files.list(primary.store.resolve("g1/history"))) {
            return objects.sorted().toList();
        }
    }

    private List<Path> allObjects() throws IOException {
        try (Stream<Path> objects = Files.walk(primary.store)) {
            return objects.sorted().toList();
        }
    }

    private Set<Seen> readRestored(int messageCount) {
        try (ArgosyClient client =
                LocalCluster.clientBuilder(addresses.client().toString()).build()) {
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> client.queues(TOPIC).size() == QUEUES);
            return new ClientFamilies(primary.cluster, TOPIC, QUEUES, messageCount).readWithArgosy(client);
        }
    }

    /** The promoted broker group, which still has {@code restore.from}. */
    private final class Restored implements AutoCloseable {
        private final RestoringBroker<Broker> running;
        final Broker broker;

        Restored(BrokerConfig config) {
            running = RestoringBroker.start(config, restoreConfig(false), Duration.ZERO, LocalCluster.FAIL_LOUDLY);
            broker = running.broker().orElseThrow();
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> broker.node().readIndex().join() > 0);
        }

        BackupInfo status() {
            return broker.leader().archiver().status();
        }

        void change(Action action) throws Exception {
            var request = ChangeBackupRequest.newBuilder().setAction(action).build();
            assertOk(primary.cluster
                    .admin(addresses.admin())
                    .changeBackup(request)
                    .getStatus());
        }

        void assertServesAllMessages() {
            assertThat(readRestored(primary.sent.size())).isEqualTo(primary.sent);
        }

        @Override
        public void close() {
            running.close();
        }
    }

    @Test
    @LongRun
    void takeOverDownloadsNoOffloadedFileAndServesMoreThanItsDisk() throws Exception {
        offload(DISK_BYTES * 5 / 4);
        BrokerConfig config = configWith(Optional.of(primary.store));

        promoteWithoutDownloads(config, TAKE_OVER);

        try (Restored successor = new Restored(config)) {
            successor.assertServesAllMessages();
            await().atMost(TIMEOUT).until(() -> successor.status().getState() == BackupInfo.State.ARCHIVING);
            assertThat(successor.status().getOffloading().getReadableUntilMillis())
                    .isZero();
        }
        await().atMost(TIMEOUT).until(() -> primary.status().getReadableUntilMillis() > 0);
    }

    @Test
    void copyReadsFromTheOriginUntilOffloadOffMakesItIndependent() throws Exception {
        long startMillis = primary.leader().archiver().status().getNowMillis();
        offload(DISK_BYTES / 2);
        primary.cluster.stopBroker(1);
        List<Path> objects = allObjects();
        BrokerConfig config = configWith(Optional.empty());

        promoteWithoutDownloads(config, COPY);

        try (Restored copy = new Restored(config)) {
            copy.assertServesAllMessages();
            assertThat(copy.status().getOffloading().getReadableUntilMillis()
                            - BackupState.RESTORE_WINDOW_DEFAULT.toMillis())
                    .isBetween(
                            startMillis, copy.broker.leader().state().restores().lossMillis());
            copy.change(Action.OFFLOAD_OFF);
            await().atMost(TIMEOUT).until(() -> !copy.status().hasOffloading());
        }
        assertThat(allObjects()).isEqualTo(objects);
        Files.move(primary.store, directory.resolve("gone"));
        try (Restored copy = new Restored(config)) {
            copy.assertServesAllMessages();
        }
    }

    @Test
    void fullCopyWithoutABackupNamesTheCommandThatFreesItsDisk() throws Exception {
        offload(DISK_BYTES / 2);
        primary.cluster.stopBroker(1);
        BrokerConfig config = configWith(Optional.of(directory.resolve("own-store")));
        promote(config, false, COPY);

        try (Restored copy = new Restored(config);
                ArgosyClient client = LocalCluster.clientBuilder(
                                addresses.client().toString())
                        .build();
                Producer producer =
                        client.producer().compression(Compression.NONE).build()) {
            LogSpaceGate gate = copy.broker.leader().retention().gate();
            // Sends are also rejected briefly while retention is behind, so the disk is not full at the first
            // rejection.
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(10)).untilAsserted(() -> {
                Optional<String> reason = gate.rejectionReason();
                if (reason.isEmpty()) {
                    var _ = producer.sendAsync(Message.of(TOPIC, new byte[(int) DISK_BYTES / 128]));
                }
                assertThat(reason.orElse("")).contains("argosy backup enable");
            });

            copy.change(Action.ENABLE);
            await().atMost(TIMEOUT).until(() -> gate.rejectionReason().isEmpty());
        }
    }

    @Test
    @LongRun
    void copyTakesItsOriginFromTheConfigurationFile() throws Exception {
        offload(DISK_BYTES / 2);
        BrokerConfig config = configWith(Optional.empty());
        promote(config, false, COPY);
        Path file = Files.write(
                directory.resolve("broker.yaml"),
                List.of(
                        "replica: 1",
                        "dataDir: " + config.dataDir(),
                        "secretFile: " + config.secretFile(),
                        "replicas: 1.client=" + addresses.client() + ",1.peer=" + addresses.peer() + ",1.admin="
                                + addresses.admin(),
                        "client.port: " + addresses.client().port(),
                        "peer.port: " + addresses.peer().port(),
                        "admin.port: " + addresses.admin().port(),
                        "ops.port: 0",
                        "raft.segmentSize: 2MiB",
                        "restore.from: " + restoreConfig(false).backupUrl()));
        ResolvedConfig resolved =
                ServerArguments.parse(List.of("--config", file.toString())).load(BrokerConfigKeys.ALL, Map.of());
        var starter = new ReplicaStarter(
                new ConfigReloader.ConfigSource(resolved, () -> resolved),
                new ReplicaStarter.Environment(
                        new FileSystemDisk(),
                        InstantSource.system(),
                        ReplicaResources.ofOwnProcess(),
                        LocalCluster.FAIL_LOUDLY));

        AutoCloseable copy = starter.start();
        try (copy) {
            assertThat(readRestored(primary.sent.size())).isEqualTo(primary.sent);
        }
    }

    @Test
    @LongRun
    void copyThatEnablesItsBackupNeedsNoOrigin() throws Exception {
        promoteIntoOwnStore(COPY);
    }

    @Test
    @LongRun
    void takeOverIntoAnotherStoreNeedsNoOriginOnceItArchives() throws Exception {
        promoteIntoOwnStore(TAKE_OVER);
    }

    private void promoteIntoOwnStore(PromoteStandbyRequest request) throws Exception {
        offload(DISK_BYTES * 5 / 4);
        primary.cluster.stopBroker(1);
        BrokerConfig config = configWith(Optional.of(directory.resolve("own-store")));
        promoteWithoutDownloads(config, request);
        List<Path> objects = allObjects();

        try (Restored restored = new Restored(config)) {
            restored.change(Action.ENABLE);
            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(restored.status().getState()).isEqualTo(BackupInfo.State.ARCHIVING);
                assertThat(restored.status().getOffloading().getReadableUntilMillis())
                        .isZero();
            });
            assertThat(allObjects()).isEqualTo(objects);
            Files.move(primary.store, directory.resolve("gone"));
            restored.assertServesAllMessages();
        }
    }

    @Test
    @LongRun
    void salvageSkipsOnlyTheMessagesOfAMissingObject() throws Exception {
        offload(DISK_BYTES);
        HistoryFile lost = primary.manifest().filesIn(HistoryFile.State.LIVE).get(1);
        int lostCount = (int) primary.leader().state().history().extentsOf(lost.id()).stream()
                .mapToLong(extent -> extent.endOffset() - extent.firstOffset())
                .sum();
        primary.cluster.stopBroker(1);
        for (Path object : historyObjects()) {
            if (object.getFileName().toString().startsWith(lost.name().toString())) {
                Files.delete(object);
            }
        }
        BrokerConfig config = configWith(Optional.of(primary.store));

        promote(
                config,
                true,
                TAKE_OVER.toBuilder()
                        .addAcceptedLosses(PromotionLoss.OFFLOADED_MESSAGES.label())
                        .build());

        try (Restored salvaged = new Restored(config)) {
            int keptCount = primary.sent.size() - lostCount;
            assertThat(readRestored(keptCount)).hasSize(keptCount).isSubsetOf(primary.sent);
            await().atMost(TIMEOUT).until(() -> salvaged.status().getState() == BackupInfo.State.ARCHIVING);
            assertThat(salvaged.status().getOffloading().getMissingFiles()).isZero();
        }
    }

    @Test
    @LongRun
    void standbyOfAPrimaryAtItsStorageLimitCanAlwaysBePromoted() throws Exception {
        primary.send(DISK_BYTES / 2);
        try (ReplicaRestore standby = ReplicaRestore.start(configWith(Optional.empty()), restoreConfig(false))) {
            for (int round = 0; round < 24; round++) {
                primary.send(DISK_BYTES / 24);
                await().atMost(TIMEOUT).until(() -> standby.replica().info().getPercent() == 100);
                var report = await().atMost(TIMEOUT)
                        .ignoreExceptions()
                        .until(() -> standby.replica().checkPromotion(COPY), any -> true);
                assertThat(PromotionReports.describeFailures(report)).isEmpty();
            }
        }
    }
}
