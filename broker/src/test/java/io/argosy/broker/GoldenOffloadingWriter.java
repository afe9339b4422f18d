package io.argosy.broker;

import static io.argosy.broker.OffloadingCluster.assertOk;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.history.Offloading;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import io.argosy.raft.RaftConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.awaitility.Awaitility;

/**
 * Writes what {@link GoldenOffloadingTest} opens: a stopped replica with offloaded files, and the backup that holds them. The replica ends as a copy, with that backup as its origin.
 *
 * <pre>
 * java -cp TEST_CLASSPATH io.argosy.broker.GoldenOffloadingWriter offloaded.zip
 * </pre>
 */
final class GoldenOffloadingWriter {

    static final RaftConfig.StorageConfig STORAGE = GoldenWriter.storage(RaftConfig.FlushMode.FSYNC);
    static final Offloading SETTINGS = new Offloading(true, 1L << 40, Offloading.LOCAL_LOG_BYTES_MIN);
    static final String TOPIC = "archived";
    static final int MESSAGE_COUNT = 64;

    private GoldenOffloadingWriter() {}

    static String body(int number) {
        return ("message " + number + " ").repeat(200);
    }

    public static void main(String[] args) throws Exception {
        Awaitility.setDefaultTimeout(OffloadingCluster.TIMEOUT);
        GoldenWriter.haltOnFailure();
        Path directory = Files.createTempDirectory("golden-offloading");
        var backup = new GoldenBackup(directory);
        writeReplica(directory, backup.createStore());

        Map<String, List<String>> expected = new TreeMap<>();
        expected.put("rows", rowsOf(GoldenWriter.copyToTempDirectory(directory)));
        expected.put(
                "rows-restored",
                rowsOf(backup.restore(Instant.ofEpochMilli(GoldenWriter.now()), /* hasBranches= */ false)));
        GoldenWriter.pack(directory, GoldenWriter.filesOf(directory), expected, Path.of(args[0]));
        System.exit(0);
    }

    /** The first checkpoint precedes the offloading, so a restore replays all of its commands. */
    private static void writeReplica(Path directory, BackupConfig backup) throws Exception {
        try (LocalCluster cluster = LocalCluster.create(
                directory, 1, RaftConfig.ReplicationLimits.DEFAULT, STORAGE, config -> config.withBackup(backup))) {
            Broker broker = cluster.broker(1);
            GoldenWriter.commit(
                    broker, new CreateTopic(GoldenWriter.now(), TOPIC, 1, GoldenWriter.LONG_RETENTION).encode());
            change(cluster, ChangeBackupRequest.newBuilder().setAction(Action.ENABLE));
            await().until(() -> broker.leader().archiver().status().getState() == BackupInfo.State.ARCHIVING);
            change(
                    cluster,
                    ChangeBackupRequest.newBuilder()
                            .setAction(Action.OFFLOAD_ON)
                            .setOffloadLimitBytes(SETTINGS.limitBytes())
                            .setLocalLogBytes(SETTINGS.localLogBytes()));
            try (ArgosyClient client = cluster.client();
                    Producer producer =
                            client.producer().compression(Compression.NONE).build()) {
                for (int i = 0; i < MESSAGE_COUNT; i++) {
                    producer.send(Message.of(TOPIC, body(i).getBytes(UTF_8)));
                }
            }
            await().until(() -> broker.node().status().firstIndex() > 1
                    && broker.leader().state().history().manifest().fileSet().offloadedCount() > 0);
            long end = GoldenWriter.commit(
                    broker, new CreateTopic(GoldenWriter.now(), "last", 1, GoldenWriter.LONG_RETENTION).encode());
            await().until(() -> broker.backupState().progress().archivedIndex() >= end);
            GoldenWriter.commit(
                    broker,
                    new MarkRestored(GoldenWriter.now(), MarkRestored.TICKET_SHIFT_MIN, Optional.empty()).encode());
        }
    }

    private static void change(LocalCluster cluster, ChangeBackupRequest.Builder request) throws Exception {
        assertOk(cluster.admin(1).changeBackup(request.build()).getStatus());
    }

    static List<String> rowsOf(Path directory) throws Exception {
        try (StoppedReplica replica = StoppedReplica.open(LocalCluster.dataDir(directory, 1), STORAGE)) {
            return replica.dumpStoreRows();
        }
    }
}
