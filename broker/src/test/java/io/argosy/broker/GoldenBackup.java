package io.argosy.broker;

import static io.argosy.proto.v1.AdminCode.ADMIN_CODE_OK;
import static org.awaitility.Awaitility.await;

import io.argosy.archive.ArchiveKeys;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.machine.ReplicaResources;
import io.argosy.broker.restore.RestoreConfig;
import io.argosy.broker.restore.RestoringReplica;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftConfig.FlushMode;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.ComponentLifecycle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.rocketmq.client.apis.producer.Producer;

/** Writes and restores the encrypted backup of a golden directory. Its key is stored beside it. */
final class GoldenBackup {

    /** The number of the order that follows the checkpoint, so that a restore must also replay the log. */
    static final int ORDER_NUMBER_AFTER_CHECKPOINT = 500;

    private static final RaftConfig.StorageConfig STORAGE = GoldenWriter.storage(FlushMode.FSYNC);

    private final Path directory;
    private final String brokerGroup;
    private final BackupConfig config;

    GoldenBackup(Path directory) {
        this(directory, BrokerConfigKeys.GROUP_DEFAULT);
    }

    GoldenBackup(Path directory, String brokerGroup) {
        this.directory = directory;
        this.brokerGroup = brokerGroup;
        this.config = new BackupConfig(
                Optional.of("file:" + directory.resolve("backup").toAbsolutePath()),
                Optional.of(directory.resolve("backup.key")),
                Duration.ofMillis(100),
                BackupConfig.DEFAULT.checkpointInterval(),
                0,
                BackupConfig.S3.DEFAULT);
    }

    /** Creates the empty backup store and its key, and returns the settings with which a broker writes to it. */
    BackupConfig createStore() throws IOException {
        Files.createDirectories(directory.resolve("backup"));
        Files.writeString(config.keyFile().orElseThrow(), ArchiveKeys.generate(new SecureRandom()));
        return config;
    }

    BackupConfig config() {
        return config;
    }

    /** Starts a copy of the golden replicas, and backs it up. */
    void writeBackup(Path copy) throws Exception {
        createStore();
        try (LocalCluster cluster = LocalCluster.reopen(
                        copy, 3, STORAGE, GoldenWriter.disk(), Instant.ofEpochMilli(GoldenWriter.now()));
                ComponentLifecycle running = new ComponentLifecycle()) {
            List<Broker> brokers = new ArrayList<>();
            for (int id = 1; id <= 3; id++) {
                cluster.stopBroker(id);
                brokers.add(running.add(
                        "broker", Broker.start(cluster.config(id).withBackup(config), FatalErrorHandler.HALT)));
            }
            Broker leader = brokers.get(1); // Replica 2 has the highest priority.
            await().until(() -> leader.node().status().isLeader());
            // The state names a timeline that no store has; see GoldenLevel15Features.
            var reset = ChangeBackupRequest.newBuilder()
                    .setAction(ChangeBackupRequest.Action.RESET)
                    .build();
            var admin = cluster.admin(2);
            long beforeReset = leader.node().status().appliedIndex();
            await().until(() -> admin.changeBackup(reset).getStatus(), status -> status.getCode() == ADMIN_CODE_OK);
            await().until(() -> leader.backupState().progress().checkpointIndex() > beforeReset);
            GoldenWriter.commit(
                    leader,
                    GoldenLevel19Features.idempotentBatch(GoldenWriter.now(), GoldenLevel19Features.NEXT_SEQUENCE)
                            .encode());

            RocketMqGrpcOrders orders =
                    new RocketMqGrpcOrders(cluster.endpoints(), GoldenFeatures.USER, GoldenFeatures.SECRET);
            try (Producer producer = orders.producer()) {
                producer.send(orders.message(ORDER_NUMBER_AFTER_CHECKPOINT));
                long end = leader.node().readIndex().get();
                // If the log ended with a progress report, its upload would wait for the next heartbeat.
                producer.send(orders.message(ORDER_NUMBER_AFTER_CHECKPOINT + 1));
                await().until(() -> leader.backupState().progress().archivedIndex() >= end);
            }
        }
    }

    /**
     * Restores the whole backup to a broker group of one replica, and leaves the backup unchanged.
     *
     * @return the directory of the stopped cluster
     */
    Path restore(Instant now, boolean hasBranches) throws Exception {
        Path restored = Files.createDirectories(directory.resolve("restored"));
        BrokerConfig broker = BrokerConfig.forEmbeddedBroker(
                        1,
                        new TreeMap<>(Map.of(1, LocalCluster.freeAddresses())),
                        new HostPort("127.0.0.1", 0),
                        LocalCluster.dataDir(restored, 1),
                        directory.resolve("cluster.secret"),
                        List.of())
                .withGroup(brokerGroup)
                .withRaft(new BrokerConfig.Raft(
                        RaftConfig.ElectionTiming.withLongTestTimeouts(1),
                        RaftConfig.ReplicationLimits.DEFAULT,
                        STORAGE))
                .withBackup(config);
        var newest = new RestoreConfig(config.url().orElseThrow(), Optional.empty(), Optional.empty());
        try (ReplicaRestore restore = ReplicaRestore.start(
                broker, newest, GoldenWriter.disk(), InstantSource.fixed(now), ReplicaResources.ofOwnProcess())) {
            RestoringReplica replica = restore.replica();
            await().until(replica::info, info -> info.getPercent() == 100);
            var request = PromoteStandbyRequest.newBuilder()
                    .addAllAcceptedLosses(hasBranches ? List.of("split-transactions") : List.of());
            var _ = replica.promote(request.build(), PassedOnBy.getDefaultInstance());
            replica.done().get();
        }
        return restored;
    }
}
