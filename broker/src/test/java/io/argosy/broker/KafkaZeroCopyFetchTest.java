package io.argosy.broker;

import static io.argosy.broker.KafkaFetchTest.commit;
import static io.argosy.broker.KafkaFetchTest.connect;
import static io.argosy.broker.KafkaFetchTest.createTopic;
import static io.argosy.broker.KafkaFetchTest.errorOf;
import static io.argosy.broker.KafkaFetchTest.fetch;
import static io.argosy.broker.KafkaFetchTest.partitions;
import static io.argosy.broker.KafkaFetchTest.publish;
import static io.argosy.broker.KafkaFetchTest.viewOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.consume.ResponseBudgets;
import io.argosy.broker.leader.history.HistoryJob;
import io.argosy.broker.leader.history.JobSteps;
import io.argosy.broker.leader.history.RangeSelector;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.ForwardingDisk;
import io.argosy.server.listener.ByteBudget;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Large batches are sent from their files. Every test ends with no memory reserved and no file open. */
final class KafkaZeroCopyFetchTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String TOPIC = "large";
    private static final int LARGE_VALUE_BYTES = 100_000;
    private static final int SMALL_VALUE_BYTES = 10;
    private static final int VERSION = 17;

    private final Set<FileChannel> transferChannels = ConcurrentHashMap.newKeySet();
    private final Random random = new Random(1);

    /** The batches of each partition as a consumer must receive them. Each has two records. */
    private final List<List<byte[]>> expected = List.of(new ArrayList<>(), new ArrayList<>());

    @TempDir
    private Path directory;

    private LocalCluster cluster;
    private Broker broker;
    private Uuid topicId;

    @BeforeEach
    void start() throws Exception {
        var limits = RaftConfig.ReplicationLimits.DEFAULT;
        var smallCache = new RaftConfig.ReplicationLimits(
                limits.batchBytesMax(),
                limits.inflightBytesMax(),
                limits.uncommittedBytesMax(),
                LARGE_VALUE_BYTES,
                limits.readerThreads(),
                limits.catchupBytesPerSecond());
        cluster = LocalCluster.create(directory, 1, smallCache, LocalCluster.SMALL_SEGMENTS, new RecordingDisk());
        broker = cluster.broker(1);
        topicId = createTopic(broker, TOPIC);
    }

    @AfterEach
    void stop() {
        try {
            awaitNoReservedMemory();
        } finally {
            cluster.close();
        }
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(transferChannels).noneMatch(FileChannel::isOpen));
    }

    private final class RecordingDisk extends ForwardingDisk {
        RecordingDisk() {
            super(new FileSystemDisk());
        }

        @Override
        public DiskFile open(Path file, boolean create) throws IOException {
            return new ForwardingFile(super.open(file, create)) {
                @Override
                public Optional<FileChannel> transferChannel() throws IOException {
                    Optional<FileChannel> channel = forwardTransferChannel();
                    channel.ifPresent(transferChannels::add);
                    return channel;
                }
            };
        }
    }

    private ByteBudget responseMemory() {
        return ResponseBudgets.of(broker.leader());
    }

    private void awaitNoReservedMemory() {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(responseMemory().usedBytes()).isZero());
    }

    private void add(int partition, int valueBytes) {
        TestRecordBatch batch = TestRecordBatch.of();
        for (int i = 0; i < 2; i++) {
            byte[] value = new byte[valueBytes];
            random.nextBytes(value);
            batch.add(1000, null, value);
        }
        publish(broker, TOPIC, partition, batch);
        List<byte[]> batches = expected.get(partition);
        ByteBuffer sent = batch.bytes().putLong(0, 2L * batches.size()).putInt(12, 1);
        byte[] bytes = new byte[sent.remaining()];
        sent.get(bytes);
        batches.add(bytes);
    }

    /** Fills both partitions with more than one response can take, and with a small batch among the large ones. */
    private void fill() {
        for (int i = 0; i < 14; i++) {
            add(0, LARGE_VALUE_BYTES);
            add(1, i == 2 ? SMALL_VALUE_BYTES : LARGE_VALUE_BYTES);
        }
        add(0, SMALL_VALUE_BYTES);
    }

    private void moveToHistoryFile() {
        ReplicatedState state = broker.leader().state();
        long appliedIndex = broker.node().readIndex().join();
        var selection =
                new RangeSelector(state.queues()).fromLog(state.topics().allIncludingDeleted(), appliedIndex, 1L << 30);
        try (var thread = ScheduledTaskThread.create("test-history-job")) {
            var steps = new JobSteps(thread, broker.leader().proposer());
            var job = new HistoryJob(state, new MessageLog(broker.node()::log), steps, InstantSource.system());
            steps.start(() -> true, () -> job.run(selection.ranges(), selection.upToIndex(), List.of()))
                    .join();
        }
        assertThat(state.queues().movedIndex()).isEqualTo(appliedIndex);
    }

    private static MemoryRecords recordsOf(PartitionData partition) {
        assertThat(errorOf(partition)).isEqualTo(Errors.NONE);
        return (MemoryRecords) partition.records();
    }

    private ByteBuffer expectedBytes(int partition, int fromBatch, int batchCount) {
        var bytes = new ByteArrayOutputStream();
        expected.get(partition).subList(fromBatch, fromBatch + batchCount).forEach(bytes::writeBytes);
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    /** Asserts that the partition has the batches from the given one on, and returns their number. */
    private int assertBatches(PartitionData partition, int fromBatch) {
        MemoryRecords records = recordsOf(partition);
        int count = 0;
        for (var batch : records.batches()) {
            batch.ensureValid();
            count++;
        }
        assertThat(records.buffer().mismatch(expectedBytes(partition.partitionIndex(), fromBatch, count)))
                .as("first wrong byte")
                .isNegative();
        return count;
    }

    private void readBothPartitions(KafkaTestClient client, int version) {
        int[] next = {0, 0};
        while (next[0] < expected.get(0).size() || next[1] < expected.get(1).size()) {
            var request =
                    fetch(TOPIC, topicId, KafkaFetchTest.from(0, 2L * next[0]), KafkaFetchTest.from(1, 2L * next[1]));
            for (PartitionData partition : partitions(client.call(request, version))) {
                next[partition.partitionIndex()] += assertBatches(partition, next[partition.partitionIndex()]);
            }
        }
    }

    private List<Path> sentMarkers() throws IOException {
        try (Stream<Path> files = Files.list(LocalCluster.dataDir(directory, 1))) {
            return files.filter(file -> file.toString().endsWith(".sent")).toList();
        }
    }

    private HistoryDirectory history() {
        return broker.leader().state().localHistory().directory();
    }

    @Test
    void batchesFromTheLogArriveIntactAndInOrderWithOtherResponses() throws IOException {
        fill();

        try (var client = connect(broker)) {
            for (int version : new int[] {4, 11, VERSION}) {
                readBothPartitions(client, version);
            }
            client.send(fetch(TOPIC, topicId, KafkaFetchTest.from(0, 3)), VERSION);
            client.send(new MetadataRequestData().setTopics(null), 12);
            client.send(fetch(TOPIC, topicId, KafkaFetchTest.from(0, 0).setPartitionMaxBytes(1)), VERSION);

            assertThat(assertBatches(partitions(client.receive()).get(0), 1)).isPositive();
            assertThat(client.<MetadataResponseData>receive().topics()).isNotEmpty();
            assertThat(assertBatches(partitions(client.receive()).get(0), 0)).isOne();
        }
        assertThat(sentMarkers()).hasSize(2);
    }

    @Test
    void batchesFromAHistoryFileArriveIntactAndCloseTheFile() throws IOException {
        fill();
        moveToHistoryFile();

        try (var client = connect(broker)) {
            readBothPartitions(client, VERSION);
        }

        assertThat(sentMarkers()).isEmpty();
        assertThat(transferChannels).isNotEmpty();
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(transferChannels).noneMatch(FileChannel::isOpen));
    }

    @Test
    void corruptBatchInAHistoryFileIsNotServed() throws IOException {
        for (int i = 0; i < 3; i++) {
            add(0, LARGE_VALUE_BYTES);
        }
        moveToHistoryFile();
        Path file = LocalCluster.dataDir(directory, 1)
                .resolve(HistoryDirectory.NAME)
                .resolve(history().names().get(0).toString());
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(100), 3 * LARGE_VALUE_BYTES);
        }

        try (var client = connect(broker)) {
            FetchResponseData before = client.call(fetch(TOPIC, topicId, KafkaFetchTest.from(0, 0)), VERSION);
            assertThat(assertBatches(partitions(before).get(0), 0)).isOne();
            FetchResponseData at = client.call(fetch(TOPIC, topicId, KafkaFetchTest.from(0, 2)), VERSION);
            assertThat(errorOf(partitions(at).get(0))).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
        }
        assertThat(history().corruptNames()).hasSize(1);
    }

    @Test
    void tlsConnectionGetsCopies() throws Exception {
        fill();
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        Socket socket = tls.getSocketFactory()
                .createSocket(
                        InetAddress.getLoopbackAddress(), broker.clientAddress().port());

        try (var client = new KafkaTestClient(socket)) {
            readBothPartitions(client, VERSION);
        }

        assertThat(sentMarkers()).isEmpty();
    }

    @Test
    void deletedRecordsOfTheFirstBatchAreNotSentAfterACut() {
        fill();
        var start = new DeleteBefore.StartOffset(viewOf(broker, TOPIC).topicId(), 0, 3);
        commit(broker, new DeleteBefore(1, List.of(start), DeleteBefore.Cause.SPACE));

        try (var client = connect(broker)) {
            FetchResponseData response = client.call(fetch(TOPIC, topicId, KafkaFetchTest.from(0, 0)), VERSION);
            assertThat(recordsOf(partitions(response).get(0))
                            .records()
                            .iterator()
                            .next()
                            .offset())
                    .isEqualTo(3);
        }
    }

    @Test
    void clientThatReadsNothingHoldsOneResponseUntilItDisconnects() throws IOException {
        fill();
        Socket socket = new Socket();
        socket.setReceiveBufferSize(4096);
        socket.connect(new InetSocketAddress(
                InetAddress.getLoopbackAddress(), broker.clientAddress().port()));
        // Version 10 has no read-ahead, so only responses reserve memory.
        FetchRequestData request = fetch(TOPIC, topicId, KafkaFetchTest.from(0, 0));

        try (var idle = new KafkaTestClient(socket);
                var other = connect(broker)) {
            for (int i = 0; i < 40; i++) {
                idle.send(request, 10);
            }
            assertThat(idle.isClosedByBroker()).isFalse();
            for (int i = 0; i < 10; i++) {
                readBothPartitions(other, 10);
            }

            // The limit allows for the last response to the other client, and for one that had already started.
            assertThat(responseMemory().usedBytes()).isLessThan(4L << 20);
        }
    }

    @Test
    void shareConsumerGetsBatchesFromTheirFilesUnlessTheyAreLargerThanItsLease() throws IOException {
        fill();

        try (var session = new ShareTestSession(broker, "workers", "a", topicId)) {
            ShareFetchResponseData single = session.fetch(1, 20_000);
            assertThat(ShareTestSession.rangesOf(single)).containsExactly("0-0#1");
            assertThat(ShareTestSession.partitionsOf(single)
                            .getFirst()
                            .records()
                            .sizeInBytes())
                    .isLessThan(2 * LARGE_VALUE_BYTES);

            // The lease begins and ends inside a batch.
            ShareFetchResponseData several = session.fetch(6, 20_000);
            assertThat(ShareTestSession.rangesOf(several)).containsExactly("1-6#1");
            var records = (MemoryRecords)
                    ShareTestSession.partitionsOf(several).getFirst().records();
            assertThat(records.sizeInBytes()).isEqualTo(expectedBytes(0, 0, 4).remaining());
        }

        assertThat(sentMarkers()).isNotEmpty();
    }
}
