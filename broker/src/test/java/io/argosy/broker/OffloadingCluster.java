package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.ClientFamilies.Seen;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.OffloadingInfo;
import io.argosy.raft.RaftConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/** A broker group with small disks, whose backup is in a directory, and one topic that keeps its messages for a year. */
final class OffloadingCluster implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(60);
    static final long DISK_BYTES = 16L << 20;
    static final String TOPIC = "ledger";
    static final int QUEUES = 4;
    static final int BODY_BYTES = 16 << 10;

    final LocalCluster cluster;
    final ArgosyClient client;
    final Path store;
    final Set<Seen> sent = new HashSet<>();

    private final Producer producer;
    private final long diskBytes;

    OffloadingCluster(Path directory, int replicas) throws Exception {
        this(
                directory,
                replicas,
                DISK_BYTES,
                BackupConfig.toDirectory(directory.resolve("store"), Duration.ofMillis(100), Duration.ofHours(1)));
    }

    OffloadingCluster(Path directory, int replicas, long diskBytes, BackupConfig backup) throws Exception {
        this.diskBytes = diskBytes;
        store = directory.resolve("store");
        var storage = new RaftConfig.StorageConfig(RaftConfig.FlushMode.ASYNC, diskBytes / 16, diskBytes);
        var limits = RaftConfig.ReplicationLimits.DEFAULT;
        var smallTailCache = new RaftConfig.ReplicationLimits(
                limits.batchBytesMax(),
                limits.inflightBytesMax(),
                limits.uncommittedBytesMax(),
                2 << 20,
                limits.readerThreads(),
                limits.catchupBytesPerSecond());

        cluster =
                LocalCluster.create(directory, replicas, smallTailCache, storage, config -> config.withBackup(backup));
        client = cluster.client();
        producer = client.producer().compression(Compression.NONE).build();
    }

    /** Creates the topic, and waits until the backup is restorable. */
    OffloadingCluster withBackup() throws Exception {
        var topic = CreateTopicRequest.newBuilder()
                .setName(TOPIC)
                .setQueueCount(QUEUES)
                .setRetentionMillis(Duration.ofDays(365).toMillis());
        assertOk(admin().createTopic(topic.build()).getStatus());
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> client.queues(TOPIC).size() == QUEUES);
        assertOk(change(Action.ENABLE));
        await().atMost(TIMEOUT).until(() -> leader().archiver().status().getState() == BackupInfo.State.ARCHIVING);
        return this;
    }

    /** Creates another topic with one queue, and returns its ID. */
    int createTopic(CreateTopicRequest.Builder topic) throws Exception {
        assertOk(admin().createTopic(topic.setQueueCount(1).build()).getStatus());
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> !client.queues(topic.getName()).isEmpty());
        return leader().state().topics().topic(topic.getName()).orElseThrow().topicId();
    }

    /** Advances the leader's clock meanwhile, so that the periodic rounds of retention are due at once. */
    void awaitRetention(Callable<Boolean> isDone) {
        await().atMost(TIMEOUT).until(() -> {
            cluster.broker(cluster.awaitLeader()).advanceTime(Duration.ofSeconds(10));
            return isDone.call();
        });
    }

    AdminGrpc.AdminBlockingStub admin() throws Exception {
        return cluster.admin(cluster.awaitLeader());
    }

    AdminStatus change(Action action) throws Exception {
        return change(ChangeBackupRequest.newBuilder().setAction(action));
    }

    AdminStatus change(ChangeBackupRequest.Builder request) throws Exception {
        return admin().changeBackup(request.build()).getStatus();
    }

    static void assertOk(AdminStatus status) {
        assertThat(status.getCode()).as(status.getMessage()).isEqualTo(AdminCode.ADMIN_CODE_OK);
    }

    LeaderWiring leader() {
        return cluster.broker(cluster.awaitLeader()).leader();
    }

    HistoryManifest manifest() {
        return leader().state().history().manifest();
    }

    OffloadingInfo status() {
        return leader().archiver().status().getOffloading();
    }

    int topicId() {
        return leader().state().topics().topic(TOPIC).orElseThrow().topicId();
    }

    /** Sends so many bytes, evenly to all queues. */
    void send(long bytes) {
        Deque<CompletableFuture<?>> inFlight = new ArrayDeque<>();
        int end = sent.size() + (int) (bytes / BODY_BYTES);
        for (int i = sent.size(); i < end; i++) {
            byte[] body = (i + "-".repeat(BODY_BYTES)).substring(0, BODY_BYTES).getBytes(StandardCharsets.US_ASCII);
            sent.add(new Seen(i / QUEUES, ByteBuffer.wrap(body)));
            inFlight.add(producer.sendAsync(
                    Message.builder(TOPIC, body).queueIndex(i % QUEUES).build()));
            if (inFlight.size() >= diskBytes / 256 / BODY_BYTES) {
                inFlight.remove().join();
            }
        }
        inFlight.forEach(CompletableFuture::join);
    }

    /** The waiting bytes date from the last check of retention, so this first waits for one that has seen all sends. */
    void awaitOffloaded() {
        Instant now = Instant.ofEpochMilli(leader().archiver().status().getNowMillis() + 1);
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(cluster.broker(cluster.awaitLeader()).runDueTasks(now)).isTrue();
            assertThat(status().getOffloadedBytes()).isGreaterThan((long) sent.size() * BODY_BYTES - diskBytes * 2 / 5);
            assertThat(status().getWaitingBytes()).isZero();
        });
    }

    /** Deletes the leader's copies of offloaded files, and the index pages that it has read from them. */
    void emptyCache() throws IOException {
        HistoryDirectory cache = leader().state().localHistory().directory().cache();
        for (HistoryFileName name : cache.names()) {
            cache.delete(name);
        }
        leader().state().queues().historyReader().setCache(leader().historyCache());
    }

    ClientFamilies clients() {
        return new ClientFamilies(cluster, TOPIC, QUEUES, sent.size());
    }

    @Override
    public void close() {
        producer.close();
        client.close();
        cluster.close();
    }
}
