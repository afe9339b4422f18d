package io.argosy.broker;

import static io.argosy.broker.GoldenBrokerGroups.NAMES;
import static io.argosy.broker.GoldenBrokerGroups.STORAGE;
import static io.argosy.proto.v1.AdminCode.ADMIN_CODE_OK;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.proto.v1.ChangeBackupRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.awaitility.Awaitility;

/**
 * Writes the file that {@link GoldenClusterTest} opens: the data directories of two killed broker groups, and a backup
 * of each. Run it once, with the classes of a release:
 *
 * <pre>
 * java -cp TEST_CLASSPATH io.argosy.broker.GoldenClusterWriter two-broker-groups.zip
 * </pre>
 */
final class GoldenClusterWriter {

    static final String SECRET_FILE = "cluster.secret";

    private final Path directory;
    private final Map<String, List<String>> expected = new TreeMap<>();

    private GoldenClusterWriter(Path directory) {
        this.directory = directory;
    }

    public static void main(String[] args) throws Exception {
        Awaitility.setDefaultTimeout(GoldenBrokerGroups.TIMEOUT);
        GoldenWriter.haltOnFailure();
        new GoldenClusterWriter(Files.createTempDirectory("golden-cluster")).write(Path.of(args[0]));
        System.exit(0);
    }

    private void write(Path target) throws Exception {
        for (String group : NAMES) {
            Path own = Files.createDirectories(directory.resolve(group));
            Files.writeString(own.resolve(SECRET_FILE), "0123456789abcdef0123456789abcdef\n");
        }
        writeDataDirectories();
        List<Path> files = new ArrayList<>();
        for (String group : NAMES) {
            recordContents(group);
            writeBackup(group);
            files.addAll(GoldenWriter.filesOf(directory.resolve(group)));
        }
        GoldenWriter.pack(directory, files, expected, target);
    }

    private GoldenBrokerGroups newCluster() {
        return new GoldenBrokerGroups(
                directory.resolve("g1").resolve(SECRET_FILE), Instant.ofEpochMilli(GoldenWriter.now()));
    }

    private void writeDataDirectories() throws Exception {
        try (GoldenBrokerGroups groups = newCluster()) {
            for (String group : NAMES) {
                Broker broker = groups.start(group, directory.resolve(group), BackupConfig.DEFAULT);
                broker.node().bootstrap().join();
                await().until(broker::isAtLatestFeatureLevel);
            }
            groups.awaitConnected();
            expected.put("queues-of-keys", new GoldenClusterApplications(groups).writeSampleData());

            groups.kill("g2");
            removePeerAddresses(groups.broker("g1"));
            groups.kill("g1");
            removePeerAddresses(groups.start("g2", directory.resolve("g2"), BackupConfig.DEFAULT));
            groups.kill("g2");
        }
    }

    /** A reopened broker group calls the stored addresses of its peers, whose ports may belong to another process then. */
    private static void removePeerAddresses(Broker broker) throws Exception {
        await().ignoreExceptions().until(() -> broker.node().readIndex().join() > 0);
        var cluster = broker.leader().brokerGroups().orElseThrow();
        UUID own = cluster.ownUuid().orElseThrow();
        BrokerGroupDirectory changed = cluster.stored();
        for (Listing peer : cluster.stored().listings()) {
            if (!peer.uuid().equals(own)) {
                changed = changed.with(new Listing(
                        peer.uuid(), peer.name(), peer.version() + 1, false, peer.epoch(), List.of("127.0.0.1:0")));
            }
        }
        GoldenWriter.commit(broker, new MergeDirectory(GoldenWriter.now(), own, changed).encode());
    }

    private void recordContents(String group) throws Exception {
        Path copy = GoldenWriter.copyToTempDirectory(directory.resolve(group));
        try (StoppedReplica replica = StoppedReplica.open(LocalCluster.dataDir(copy, 1), STORAGE)) {
            expected.put("log-" + group, replica.log());
            expected.put("rows-" + group, replica.dumpStoreRows());
            expected.put("view-" + group, replica.dumpState());
            expected.put("replayed-" + group, GoldenWriter.stateRowsAfterReplaying(replica.entries()));
        }
    }

    /** Backs up a copy of the broker group while the other one is down, so that its peer keeps the unused address. */
    private void writeBackup(String group) throws Exception {
        Path copy = GoldenWriter.copyToTempDirectory(directory.resolve(group));
        BackupConfig config = new GoldenBackup(directory.resolve(group), group).createStore();
        try (GoldenBrokerGroups groups = newCluster()) {
            Broker broker = groups.start(group, copy, config);
            var admin = groups.admin(group);
            var enable = ChangeBackupRequest.newBuilder()
                    .setAction(ChangeBackupRequest.Action.ENABLE)
                    .build();
            await().until(() -> admin.changeBackup(enable).getStatus(), status -> status.getCode() == ADMIN_CODE_OK);
            await().until(() -> broker.backupState().progress().checkpointIndex() > 0);
        }
    }
}
