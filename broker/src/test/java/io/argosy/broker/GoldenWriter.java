package io.argosy.broker;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftConfig.FlushMode;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.ForwardingDisk;
import io.argosy.raft.storage.SegmentDump;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.awaitility.Awaitility;

/**
 * Writes what {@link GoldenDataDirectoriesTest} opens: the data folders of a small group, and in words what is in them. To be
 * run on the classes of a release, once, before anything that is stored changes; what it wrote is never written again.
 *
 * <pre>
 * java -cp TEST_CLASSPATH io.argosy.broker.GoldenWriter fsync fsync.zip
 * java -cp TEST_CLASSPATH io.argosy.broker.GoldenWriter async async.zip
 * java -cp TEST_CLASSPATH io.argosy.broker.GoldenWriter fsync fsync.zip features
 * java -cp TEST_CLASSPATH io.argosy.broker.GoldenWriter fsync with-backup.zip backup
 * </pre>
 *
 * Replica 1 is stopped in order, 2 and 3 are killed. Where the flush is async, 3 dies while it takes a snapshot over,
 * and the log of the others is trimmed; else the log is whole from its first entry on, and one replica had to take some
 * of it back. The last command also writes a {@link GoldenBackup}.
 */
final class GoldenWriter {

    private static final int ORDER_COUNT = 40;

    /** Nothing of it may be too old when it is opened years later. */
    static final Duration LONG_RETENTION = Duration.ofDays(100_000);

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int KILL_EXIT_CODE = 137;
    private static final String EXPECTED_OUTPUT_DIR = "expected";
    private static final String ACKED_MESSAGES_FILE = "acked.txt";

    /** Of the machine that wrote the folders, as it called the time since its start. */
    private static final UUID BOOT_ID = new UUID(0xa1905, 0x901de2);

    private final LocalCluster cluster;
    private final Path directory;
    private final List<String> ackedMessages = new ArrayList<>();

    private GoldenWriter(LocalCluster cluster, Path directory) {
        this.cluster = cluster;
        this.directory = directory;
    }

    static RaftConfig.StorageConfig storage(FlushMode flush) {
        return new RaftConfig.StorageConfig(flush, 1 << 20, 1L << 30);
    }

    /** On the machine that wrote the folders, which was not started since: nothing that was not synced is lost. */
    static Disk disk() {
        return new GoldenDisk(false);
    }

    public static void main(String[] args) throws Exception {
        FlushMode flush = FlushMode.valueOf(args[0].toUpperCase(Locale.ROOT));
        Path target = Path.of(args[1]);
        String contents = args.length > 2 ? args[2] : "none";
        boolean withBackup = contents.equals("backup");
        Awaitility.setDefaultTimeout(TIMEOUT);
        haltOnFailure();
        if (Files.isDirectory(target)) {
            write(target, flush, withBackup || contents.equals("features"), withBackup);
            return;
        }
        Path directory = Files.createTempDirectory("golden");
        Process group = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElseThrow(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        GoldenWriter.class.getName(),
                        args[0],
                        directory.toString(),
                        contents)
                .inheritIO()
                .start();
        if (group.waitFor() != KILL_EXIT_CODE) {
            throw new IllegalStateException("the group ended with " + group.exitValue());
        }
        writeZip(directory, flush, withBackup, target);
        System.out.println("wrote " + target + ", " + Files.size(target) + " bytes, from " + directory);
        System.exit(0);
    }

    /** The threads of a cluster would keep a failed run alive. */
    static void haltOnFailure() {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
    }

    // ---- the group ----

    private static void write(Path directory, FlushMode flush, boolean features, boolean withBackup) throws Exception {
        Disk disk = disk();
        LocalCluster cluster =
                LocalCluster.create(directory, 3, RaftConfig.ReplicationLimits.DEFAULT, storage(flush), disk);
        GoldenWriter writer = new GoldenWriter(cluster, directory);
        GoldenLevel15Features level15 = new GoldenLevel15Features(writer, cluster);
        if (features) {
            level15.takeOverBackup();
        }
        writer.writeSampleData(features);
        GoldenFeatures newer = new GoldenFeatures(writer, cluster);
        GoldenLevel10Features level10 = new GoldenLevel10Features(writer, cluster);
        if (features) {
            await().until(() -> cluster.awaitLeader() == 2);
            // Search files need 8 MiB of messages, which cannot be compressed once the backup has encrypted them.
            newer.writeSampleData(!withBackup);
            level10.writeSampleData();
            new GoldenLevel13Features(writer, cluster).writeSampleData();
            new GoldenLevel14Features(writer, cluster).writeSampleData();
            new GoldenLevel17Features(writer, cluster).writeSampleData();
            new GoldenLevel18Features(writer, cluster).writeSampleData();
            new GoldenLevel19Features(writer, cluster).writeSampleData();
            new GoldenLevel20Features(writer, cluster).writeSampleData();
            new GoldenLevel21Features(writer, cluster).writeSampleData();
            new GoldenLevel22Features(writer, cluster).writeSampleData();
            GoldenLevel23Features.writeSampleData(writer, cluster);
            level15.writeSampleData();
        }
        if (flush == FlushMode.FSYNC) {
            writer.causeLogTruncation(disk);
            writer.consume();
            cluster.stopBroker(1);
            writer.sendCompactBatches("late", 5, Compression.ZSTD);
            if (features) {
                level10.leaveLeasesInFlight();
                newer.enableAccessControl();
                try (ArgosyClient client = GoldenFeatures.superuserClient(cluster)) {
                    new GoldenApplications(cluster, client).writeSampleData();
                }
            }
        } else {
            writer.consume();
            writer.trimLogWhileReplicaIsDown(disk);
            writer.consume(); // after what was trimmed
            Files.write(directory.resolve(ACKED_MESSAGES_FILE), writer.ackedMessages);
            cluster.stopBroker(1);
            cluster.startBroker(3, new GoldenDisk(true));
            Thread.sleep(TIMEOUT.toMillis()); // dies when it has taken over the snapshot
            throw new IllegalStateException("replica 3 asked for no snapshot");
        }
        awaitConvergence(cluster, 2, 3);
        Files.write(directory.resolve(ACKED_MESSAGES_FILE), writer.ackedMessages);
        Runtime.getRuntime().halt(KILL_EXIT_CODE);
    }

    private void writeSampleData(boolean features) throws Exception {
        commit(new CreateTopic(now(), "bills", 2, LONG_RETENTION.multipliedBy(2)));
        commit(new CreateTopic(now(), "gone", 3, LONG_RETENTION));
        commit(new CreateTopic(now(), RocketMqGrpcOrders.TOPIC, 4, LONG_RETENTION));
        Optional<ReleaseSavedMessages> release =
                features ? Optional.of(new GoldenLevel16Features(this, cluster).writeSampleData()) : Optional.empty();
        if (features) {
            new GoldenLevel17Features(this, cluster).leaveMessagesUnread();
            new GoldenLevel19Features(this, cluster).saveBatch();
        }
        sendCompactBatches("early", 10, Compression.LZ4);
        commit(new DeleteTopic(now(), "gone"));
        commit(new TrimLog(now(), cluster.broker(1).node().status().appliedIndex() - 4));
        if (release.isPresent()) {
            // Like a leader, release only deleted messages. Otherwise a concurrent history job can keep the old start
            // offset.
            var first = release.get().releases().get(0);
            commit(new DeleteBefore(
                    now(), List.of(new DeleteBefore.StartOffset(first.topicId(), 0, first.toOffset()))));
            commit(release.get());
        }
        PublishBatch sentTwice = twoMessageBatch();
        commit(sentTwice);
        commit(sentTwice);
        sendOrders(0);
        cluster.broker(cluster.awaitLeader())
                .node()
                .operations()
                .setPriority(new ReplicaId(2), 120)
                .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private void sendOrders(int from) throws Exception {
        RocketMqGrpcOrders orders = new RocketMqGrpcOrders(cluster.endpoints());
        try (org.apache.rocketmq.client.apis.producer.Producer producer = orders.producer()) {
            orders.send(producer, from, from + ORDER_COUNT);
        }
    }

    /** Two messages in one entry, in queue 0 of the first topic. */
    private static PublishBatch twoMessageBatch() {
        List<ByteString> messages = Stream.of("first", "second")
                .map(id -> textMessage(propertiesWithId(id), "body of the " + id))
                .map(message -> message.build().toByteString())
                .toList();
        int bytes = messages.stream().mapToInt(ByteString::size).sum();
        PublishBatch.Builder batch = new PublishBatch.Builder(1, 0, now(), ClientHash.of("twice"), 2, bytes);
        messages.forEach(message -> batch.add(message.asReadOnlyByteBuffer(), 0, message.size(), 0));
        return batch.build();
    }

    /** Of our own client: compact batches, with all that a message can have. */
    private void sendCompactBatches(String name, int count, Compression compression) {
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer().compression(compression).build()) {
            for (int i = 0; i < count; i++) {
                producer.send(Message.builder(
                                "bills",
                                (name + " bill " + i + " ")
                                        .repeat(1 + 100 * (i % 2))
                                        .getBytes(UTF_8))
                        .queueIndex(i % 2)
                        .tag("tag" + i % 3)
                        .keys("key" + i, "other")
                        .property("colour", i % 2 == 0 ? "grün" : "red")
                        .build());
            }
        }
    }

    /** Leaves acknowledged, leased and nacked messages, and the offset of a pull consumer. */
    private void consume() throws Exception {
        try (ArgosyClient client = cluster.client()) {
            try (SimpleConsumer consumer = client.simpleConsumer("readers")
                    .subscribe(RocketMqGrpcOrders.TOPIC)
                    .build()) {
                List<ReceivedMessage> received = new ArrayList<>();
                await().until(() -> {
                    received.addAll(consumer.receive(16, Duration.ofMinutes(2)));
                    return received.size() >= ORDER_COUNT / 2;
                });
                // Every third one stays, so that there are gaps.
                for (int i = 0; i < received.size(); i++) {
                    if (i % 3 != 0) {
                        consumer.ack(received.get(i));
                        ackedMessages.add(new String(received.get(i).body(), UTF_8));
                    }
                }
                consumer.changeInvisible(received.get(0), Duration.ofSeconds(20));
            }
            try (PullConsumer puller = client.pullConsumer("pullers").build()) {
                QueueRef queue = client.queues("bills").get(1);
                puller.assign(queue, 0);
                puller.commit(queue, 3);
            }
        }
    }

    /** A partitioned leader appends entries, which it must truncate after the others have elected a new leader. */
    private void causeLogTruncation(Disk disk) throws Exception {
        int alone = cluster.awaitLeader();
        List<Integer> others = Stream.of(1, 2, 3).filter(id -> id != alone).toList();
        cluster.stopBroker(others.get(0));
        AtomicBoolean enough = new AtomicBoolean();
        Thread writing = new Thread(() -> {
            while (!enough.get()) {
                ByteBuffer payload = new CreateTopic(now(), "hurried", 1, LONG_RETENTION).encode();
                cluster.broker(alone).node().propose(payload, LogEntry.crcOf(payload), result -> {});
                sleep(5);
            }
        });
        writing.start();
        cluster.stopBroker(others.get(1));
        sleep(1000);
        enough.set(true);
        writing.join();
        cluster.stopBroker(alone);
        others.forEach(id -> cluster.startBroker(id, disk));
        cluster.awaitLeader();
        sendCompactBatches("middle", 6, Compression.NONE);
        cluster.startBroker(alone, disk);
        awaitConvergence(cluster, 1, 2, 3);
        if (!hasTruncationRecord(LocalCluster.dataDir(directory, alone))) {
            throw new IllegalStateException("replica " + alone + " took nothing back: run it again");
        }
    }

    private static boolean hasTruncationRecord(Path replica) throws IOException {
        AtomicBoolean found = new AtomicBoolean();
        try (Stream<Path> files = Files.list(replica)) {
            for (Path file : files.filter(f -> f.toString().endsWith(".log")).toList()) {
                SegmentDump.read(new FileSystemDisk(), file.toAbsolutePath(), item -> {
                    if (item instanceof SegmentDump.Truncation) {
                        found.set(true);
                    }
                });
            }
        }
        return found.get();
    }

    /** While replica 3 is down, the others drop the first files of the log. */
    private void trimLogWhileReplicaIsDown(Disk disk) throws Exception {
        cluster.stopBroker(3);
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer().build()) {
            byte[] body = "a long bill ".repeat(20_000).getBytes(UTF_8);
            for (int i = 0; i < 12; i++) {
                producer.send(Message.builder("bills", body).queueIndex(0).build());
            }
        }
        commit(new TrimLog(now(), cluster.broker(1).node().status().appliedIndex() - 1));
        sendCompactBatches("kept", 4, Compression.ZSTD);
        sendOrders(ORDER_COUNT);
        for (int id = 1; id <= 2; id++) {
            cluster.stopBroker(id); // flushes the state, and with that the log may go
            cluster.startBroker(id, disk);
            cluster.awaitLeader();
        }
        await().until(() -> cluster.broker(1).node().status().firstIndex() > 1
                && cluster.broker(2).node().status().firstIndex() > 1);
    }

    /** Written in the background, once there is enough log. */
    boolean hasSearchIndexFile(int id) {
        try (Stream<Path> files = Files.list(LocalCluster.dataDir(directory, id).resolve("query"))) {
            return files.anyMatch(file -> file.toFile().length() > 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    boolean hasHistoryFile(int id) {
        String[] names = LocalCluster.dataDir(directory, id)
                .resolve(HistoryDirectory.NAME)
                .toFile()
                .list();
        return names != null
                && Stream.of(names).anyMatch(name -> HistoryFileName.parse(name).isPresent());
    }

    void commit(Command command) throws Exception {
        commit(cluster.broker(cluster.awaitLeader()), command.encode());
    }

    /** Returns the index of the log entry. */
    static long commit(Broker leader, ByteBuffer payload) throws Exception {
        CompletableFuture<ProposeResult> done = new CompletableFuture<>();
        leader.node().propose(payload, LogEntry.crcOf(payload), done::complete);
        if (done.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS) instanceof ProposeResult.Committed committed) {
            return committed.index();
        }
        throw new IllegalStateException(Command.kindOf(payload) + ": " + done.get());
    }

    private static void awaitConvergence(LocalCluster cluster, int... ids) {
        await().until(() -> {
            long last = cluster.broker(ids[0]).node().status().appliedIndex();
            for (int id : ids) {
                var status = cluster.broker(id).node().status();
                if (status.lastIndex() != last || status.appliedIndex() != last) {
                    return false;
                }
            }
            return true;
        });
    }

    static long now() {
        return System.currentTimeMillis();
    }

    private static void sleep(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Of a machine of its own; may end the process where a replica has taken over a snapshot and would delete it. */
    private static final class GoldenDisk extends ForwardingDisk {

        private final boolean crashesAtSnapshotManifest;

        GoldenDisk(boolean crashesAtSnapshotManifest) {
            super(new FileSystemDisk());
            this.crashesAtSnapshotManifest = crashesAtSnapshotManifest;
        }

        @Override
        public Optional<UUID> bootId() {
            return Optional.of(BOOT_ID);
        }

        @Override
        public void delete(Path file) throws IOException {
            if (crashesAtSnapshotManifest && file.endsWith("snapshot.manifest") && Files.exists(file)) {
                Runtime.getRuntime().halt(KILL_EXIT_CODE);
            }
            super.delete(file);
        }
    }

    // ---- its files and what they say ----

    static Path copyToTempDirectory(Path directory) throws IOException {
        Path copy = Files.createTempDirectory("golden-copy");
        for (Path file : filesOf(directory)) {
            Path to = copy.resolve(directory.relativize(file).toString());
            Files.createDirectories(to.getParent());
            Files.copy(file, to);
        }
        return copy;
    }

    private static void writeZip(Path directory, FlushMode flush, boolean withBackup, Path target) throws Exception {
        Path copy = copyToTempDirectory(directory);
        Map<String, List<String>> expected = new TreeMap<>();
        expected.put("acked", Files.readAllLines(directory.resolve(ACKED_MESSAGES_FILE)));
        for (int id = 1; id <= 3; id++) {
            try (StoppedReplica replica = StoppedReplica.open(LocalCluster.dataDir(copy, id), storage(flush))) {
                expected.put("log-" + id, replica.log());
                expected.put("rows-" + id, replica.dumpStoreRows());
                expected.put("view-" + id, replica.dumpState());
                if (id == 2 && flush == FlushMode.FSYNC) {
                    expected.put("replayed", stateRowsAfterReplaying(replica.entries()));
                }
            }
        }
        if (withBackup) {
            GoldenBackup backup = new GoldenBackup(directory);
            backup.writeBackup(copyToTempDirectory(directory));
            Path restored = backup.restore(Instant.ofEpochMilli(now()), /* hasBranches= */ true);
            try (StoppedReplica replica = StoppedReplica.open(LocalCluster.dataDir(restored, 1), storage(flush))) {
                expected.put("rows-restored", replica.dumpStoreRows());
            }
        }
        pack(directory, filesOf(directory), expected, target);
    }

    /** @param expected the lines of each file of the directory {@code expected}, by its name without an extension */
    static void pack(Path directory, List<Path> files, Map<String, List<String>> expected, Path target)
            throws IOException {
        try (OutputStream out = Files.newOutputStream(target);
                ZipOutputStream zip = new ZipOutputStream(out)) {
            zip.setLevel(9);
            zip.putNextEntry(new ZipEntry(GoldenFile.WRITTEN_AT));
            zip.write(Instant.ofEpochMilli(now()).toString().getBytes(UTF_8));
            for (Path file : files) {
                zip.putNextEntry(new ZipEntry(directory.relativize(file).toString()));
                Files.copy(file, zip);
            }
            for (Map.Entry<String, List<String>> text : expected.entrySet()) {
                zip.putNextEntry(new ZipEntry(EXPECTED_OUTPUT_DIR + "/" + text.getKey() + ".txt"));
                zip.write((String.join("\n", text.getValue()) + "\n").getBytes(UTF_8));
            }
        }
    }

    /** Rows that the entries lead to from nothing, each applied alone. */
    static List<String> stateRowsAfterReplaying(List<LogEntry> entries) {
        InMemoryStateStore store = new InMemoryStateStore(Feature.LEVEL_FIRST);
        ReplicatedState replicated = ReplicatedState.of(store);
        entries.forEach(entry -> replicated.machine().apply(List.of(entry)));
        return StoppedReplica.dumpStoreRows(store);
    }

    static List<String> readExpectedLines(Path directory, String name) throws IOException {
        return Files.readAllLines(directory.resolve(EXPECTED_OUTPUT_DIR).resolve(name + ".txt"), UTF_8);
    }

    /** Returns the files of the replicas and the backup, without RocksDB's library, locks and logs. */
    static List<Path> filesOf(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> directory
                            .relativize(file)
                            .toString()
                            .matches("broker-\\d/(?!native).*|backup.*|cluster.secret"))
                    .filter(file -> !String.valueOf(file.getFileName()).matches("LOCK|LOG.*"))
                    .sorted()
                    .toList();
        }
    }
}
