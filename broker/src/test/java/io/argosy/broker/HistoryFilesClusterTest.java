package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.ClientFamilies.Seen;
import io.argosy.broker.leader.retention.LogSpaceGate;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A topic that keeps its messages forever, beside a flood of many times the storage limit. */
final class HistoryFilesClusterTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long LIMIT_BYTES = 256L << 20;
    private static final long FLOOD_BYTES = 5L << 30;
    private static final int QUEUES = 4;
    private static final int BODY_BYTES = 32 << 10;
    private static final int MESSAGE_COUNT = (int) (LIMIT_BYTES * 100 / 256 / BODY_BYTES);
    private static final String TOPIC = "ledger";

    @TempDir
    private Path directory;

    @Test
    @LongRun
    void everyClientReadsTheSameMessagesAfterAFloodAndAfterRepairs() throws Exception {
        var storage = new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, LIMIT_BYTES / 32, LIMIT_BYTES);
        var limits = RaftConfig.ReplicationLimits.DEFAULT;
        var smallCache = new RaftConfig.ReplicationLimits(
                limits.batchBytesMax(),
                limits.inflightBytesMax(),
                limits.uncommittedBytesMax(),
                2 << 20,
                limits.readerThreads(),
                limits.catchupBytesPerSecond());
        try (LocalCluster cluster = LocalCluster.create(directory, 3, smallCache, storage, new FileSystemDisk());
                ArgosyClient client = cluster.client();
                Producer producer =
                        client.producer().compression(Compression.NONE).build()) {
            createTopic(cluster, client, TOPIC, TopicLimits.RETENTION_FOREVER);
            createTopic(cluster, client, "flood", Duration.ofDays(3));
            Set<Seen> sent = sendLedger(producer);
            assertAllClientsRead(cluster, client, "before", sent);

            flood(cluster, producer, FLOOD_BYTES);

            int leader = cluster.awaitLeader();
            ReplicatedState state = cluster.broker(leader).leader().state();
            int floodId = state.topics().topic("flood").orElseThrow().topicId();
            assertThat(state.queues().minOffset(floodId, 0)).isPositive();
            assertThat(cluster.broker(leader).leader().retention().writtenHistoryBytes())
                    .as("the ledger is moved once, and the flood never")
                    .isBetween((long) MESSAGE_COUNT * BODY_BYTES, (long) MESSAGE_COUNT * (BODY_BYTES + 1024));
            assertAllClientsRead(cluster, client, "after", sent);
            assertThat(historyReadBytes(cluster)).isGreaterThan((long) MESSAGE_COUNT * BODY_BYTES);

            int wiped = leader % 3 + 1;
            cluster.stopBroker(wiped);
            deleteFiles(LocalCluster.dataDir(directory, wiped).resolve(HistoryDirectory.NAME));
            deleteFiles(LocalCluster.dataDir(directory, wiped).resolve("state"));
            cluster.startBroker(wiped);
            flood(cluster, producer, LIMIT_BYTES / 2);
            cluster.transferLeadership(wiped);
            corruptAFile(cluster, wiped);
            assertThat(new ClientFamilies(cluster, TOPIC, QUEUES, MESSAGE_COUNT).readWithKafka())
                    .isEqualTo(sent);
            await().atMost(TIMEOUT)
                    .until(() -> cluster.broker(wiped)
                                    .node()
                                    .scrubStatus()
                                    .openIssues()
                                    .isEmpty()
                            && cluster.broker(wiped)
                                    .leader()
                                    .state()
                                    .localHistory()
                                    .isComplete());
            HistoryDirectory repaired =
                    cluster.broker(wiped).leader().state().localHistory().directory();
            assertThat(repaired.names()).isNotEmpty().allMatch(repaired::verify);
        }
    }

    private static void createTopic(LocalCluster cluster, ArgosyClient client, String name, Duration retention)
            throws Exception {
        var request = CreateTopicRequest.newBuilder()
                .setName(name)
                .setQueueCount(QUEUES)
                .setRetentionMillis(retention.toMillis());
        assertThat(cluster.admin(cluster.awaitLeader())
                        .createTopic(request.build())
                        .getStatus()
                        .getCode())
                .isEqualTo(AdminCode.ADMIN_CODE_OK);
        await().ignoreExceptions().until(() -> client.queues(name).size() == QUEUES);
    }

    /** The second half is mixed with the flood's first messages. */
    private static Set<Seen> sendLedger(Producer producer) {
        Set<Seen> sent = new HashSet<>();
        List<CompletableFuture<?>> results = new ArrayList<>();
        for (int i = 0; i < MESSAGE_COUNT; i++) {
            byte[] body = (i + "-".repeat(BODY_BYTES)).substring(0, BODY_BYTES).getBytes(StandardCharsets.US_ASCII);
            sent.add(new Seen(i / QUEUES, ByteBuffer.wrap(body)));
            results.add(producer.sendAsync(
                    Message.builder(TOPIC, body).queueIndex(i % QUEUES).build()));
            if (i > MESSAGE_COUNT / 2 && i % 16 == 0) {
                results.add(producer.sendAsync(Message.of("flood", body)));
            }
        }
        results.forEach(CompletableFuture::join);
        return sent;
    }

    /** The producer would retry a rejected send, so the gate is checked too. */
    private static void flood(LocalCluster cluster, Producer producer, long bytes) {
        byte[] body = new byte[64 << 10];
        LogSpaceGate gate =
                cluster.broker(cluster.awaitLeader()).leader().retention().gate();
        Deque<CompletableFuture<?>> inFlight = new ArrayDeque<>();
        for (long sent = 0; sent < bytes; sent += body.length) {
            inFlight.add(producer.sendAsync(Message.of("flood", body)));
            if ((long) inFlight.size() * body.length > LIMIT_BYTES / 64) {
                inFlight.remove().join();
                assertThat(gate.rejectionReason()).isEmpty();
            }
        }
        inFlight.forEach(CompletableFuture::join);
    }

    private static long historyReadBytes(LocalCluster cluster) {
        return IntStream.rangeClosed(1, 3)
                .mapToLong(id -> cluster.broker(id)
                        .leader()
                        .state()
                        .localHistory()
                        .directory()
                        .readBytes())
                .sum();
    }

    private static void deleteFiles(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
    }

    private void corruptAFile(LocalCluster cluster, int id) throws IOException {
        HistoryFileName name = cluster.broker(id)
                .leader()
                .state()
                .localHistory()
                .directory()
                .names()
                .get(0);
        Path path = LocalCluster.dataDir(directory, id)
                .resolve(HistoryDirectory.NAME)
                .resolve(name.toString());
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(100), name.sizeBytes() / 2);
        }
    }

    private static void assertAllClientsRead(LocalCluster cluster, ArgosyClient client, String group, Set<Seen> sent)
            throws Exception {
        for (var reader : new ClientFamilies(cluster, TOPIC, QUEUES, MESSAGE_COUNT)
                .readers(client, group)
                .entrySet()) {
            long readBefore = historyReadBytes(cluster);
            assertThat(reader.getValue().call()).as(reader.getKey()).isEqualTo(sent);
            assertThat(historyReadBytes(cluster) - readBefore)
                    .as("bytes read from files for %s", reader.getKey())
                    .isLessThan((long) (1.2 * MESSAGE_COUNT * BODY_BYTES));
        }
    }
}
