package io.argosy.broker.protocol.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.AccessSettings;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.TestSettings;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.LeadershipView.View;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.protocol.common.ProtocolMetrics;
import io.argosy.broker.protocol.common.ProtocolMetrics.RequestMeter;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.User;
import io.argosy.raft.ProposeResult;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.TestListeners;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import io.grpc.Server;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The handlers for producers on a real connection, with the real leader and state layers over a Raft log that fails on demand. */
class ProduceHandlerTest {
    private static final int VERSION = 11;
    private static final String RETRY = "NOT_ENOUGH_REPLICAS";

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final ManualTimers timers = new ManualTimers();
    private final ExecutorService workers = Executors.newFixedThreadPool(2);
    private final Semaphore topicLookups = new Semaphore(0);
    private final KafkaProtocol.Users users = EmbeddedKafkaPort.noUsers();
    private volatile boolean leads = true;
    private Server server;
    private KafkaTestClient client;

    @BeforeEach
    void start(TestInfo test) throws Exception {
        leader.startAtLevel(test.getTags().contains("level-20") ? 20 : Feature.LEVEL_SUPPORTED);
        leader.commit(new CreateTopic(1, "t", 8, Duration.ofDays(30)));
        FakeCluster cluster = new FakeCluster();
        KafkaHandlerTable handlers = new KafkaHandlerTable();
        handlers.add(Produce.API, new ProduceHandler(leader.recordBatchPublisher(), cluster, cluster, timers, workers));
        handlers.add(
                InitProducerId.API,
                new InitProducerIdHandler(new Random(1), (request, call) -> call.closeConnection("no coordinator")));
        var sasl = new SaslHandler();
        handlers.add(SaslHandshake.API, sasl::handshake);
        handlers.add(SaslAuthenticate.API, sasl::authenticate);
        var protocol =
                new KafkaProtocol(handlers, Optional::empty, users, workers, timers, Duration.ofHours(1), cluster);
        server = ClientListenerFactory.builder(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        TestListeners.selfSignedTls(),
                        ClientLimits.of(32 << 20, 32 << 20, 100),
                        Optional.of(protocol))
                .build()
                .start();
        client = new KafkaTestClient(server.getPort());
    }

    @AfterEach
    void stop() {
        client.close();
        server.shutdownNow();
        workers.shutdown();
    }

    @Test
    void pipelinedBatchesOfAllCodecsWaitTogetherAndKeepTheirOrder() throws Exception {
        leader.raft.pauseCommits();
        for (int i = 0; i < 20; i++) {
            client.send(
                    produce(
                            "t",
                            sequenced(i).codec(List.of(RecordCodec.values()).get(i % 5))),
                    VERSION);
        }
        // The lookup of this request shows that all others are proposed.
        client.send(produce("t"), VERSION);
        topicLookups.acquire(21);
        leader.raft.resumeCommits();
        for (int i = 0; i < 20; i++) {
            assertThat(describe(client.receive())).isEqualTo("offset " + i);
        }
    }

    @Test
    void batchesBehindARejectedFirstBatchGetATemporaryErrorAndAreNotStored() {
        assertThat(sendDuring(new ProposeResult.Busy("full"), 0)).isEqualTo("NOT_ENOUGH_REPLICAS");
        assertThat(Stream.of(1, 2, 0, 1, 2).map(this::send))
                .containsExactly("NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS", "offset 0", "offset 1", "offset 2");
    }

    @Test
    void leaderChangeCausesNoSequenceErrorEvenOnANewConnection() {
        send(0);
        assertThat(sendDuring(new ProposeResult.Indeterminate(1), 1)).isEqualTo("REQUEST_TIMED_OUT");
        assertThat(send(2)).isEqualTo("NOT_ENOUGH_REPLICAS");
        assertThat(sendDuring(new ProposeResult.NotLeader(Optional.empty()), 1)).isEqualTo("NOT_LEADER_OR_FOLLOWER");
        client.close();
        client = new KafkaTestClient(server.getPort());
        assertThat(Stream.of(2, 0, 1, 2).map(this::send))
                .containsExactly("NOT_ENOUGH_REPLICAS", "offset 0", "offset 1", "offset 2");
    }

    @Test
    void timeoutEndsOnlyTheWaitingBatchesOfAcksAllAndTheirRetryIsDeduplicated() throws Exception {
        leader.raft.pauseCommits();
        client.send(produce("t", sequenced(0), TestRecordBatch.of()).setTimeoutMs(5000), VERSION);
        client.send(produce("t", sequenced(1)).setTimeoutMs(5001), VERSION);
        client.send(produce("t", sequenced(2)).setTimeoutMs(5000).setAcks((short) 1), VERSION);
        client.send(produce("t", sequenced(3)).setTimeoutMs(0), VERSION);
        client.send(produce("t"), VERSION);
        topicLookups.acquire(5);

        timers.advance(Duration.ofSeconds(5));
        leader.raft.resumeCommits();

        assertThat(IntStream.range(0, 5).mapToObj(i -> describe(client.receive())))
                .containsExactly("REQUEST_TIMED_OUT, INVALID_RECORD", "offset 1", "offset 2", "offset 3", "");
        assertThat(send(0)).isEqualTo("offset 0");
    }

    @Test
    void handOverIsRetriable() {
        assertThat(send(produce("fenced", sequenced(0)))).isEqualTo("NOT_ENOUGH_REPLICAS");
    }

    @Test
    void rejectedRetryOfAStoredBatchDoesNotBlockTheNextBatch() {
        send(0);
        sendDuring(new ProposeResult.Busy("full"), 0);
        assertThat(send(1)).isEqualTo("offset 1");
    }

    @Test
    void producerThatGivesUpABatchLearnsOfTheGapAndRaisesItsEpoch() {
        send(0);
        sendDuring(new ProposeResult.Busy("full"), 1);
        assertThat(Stream.of(2, 2).map(this::send))
                .containsExactly("NOT_ENOUGH_REPLICAS", "OUT_OF_ORDER_SEQUENCE_NUMBER");
        assertThat(send(produce("t", TestRecordBatch.of("a").producer(7, 1, 0))))
                .isEqualTo("offset 1");
        assertThat(send(1)).isEqualTo("INVALID_PRODUCER_EPOCH");
    }

    @Test
    void expiredProducerContinuesWithItsRetryUnlessItRecoversByItself() {
        send(0);
        leader.nowMillis.addAndGet(Duration.ofDays(8).toMillis());
        assertThat(Stream.of(1, 2, 1, 2, 1).map(this::send))
                .containsExactly(RETRY, RETRY, "offset 1", "offset 2", "offset 1");
        leader.nowMillis.addAndGet(Duration.ofDays(8).toMillis());
        identifyAs("apache-kafka-java");
        assertThat(Stream.of(3, 3).map(this::send)).containsOnly("OUT_OF_ORDER_SEQUENCE_NUMBER");
    }

    @Test
    @Tag("level-20")
    void noSequenceRestartsWhileOlderReplicasMayRun() {
        assertThat(Stream.of(5, 5).map(this::send)).containsOnly("UNKNOWN_PRODUCER_ID");
    }

    @Test
    void producerContinuesInARecreatedTopic() {
        send(0);
        leader.commit(new DeleteTopic(1, "t"));
        assertThat(Stream.of(1, 2).map(this::send)).containsOnly("UNKNOWN_TOPIC_OR_PARTITION");
        leader.commit(new CreateTopic(1, "t", 1, Duration.ofDays(1)));
        assertThat(Stream.of(1, 2, 1, 2).map(this::send)).containsExactly(RETRY, RETRY, "offset 0", "offset 1");
    }

    @Test
    void librdkafkaContinuesAfterARestoreHasRemovedItsLatestBatches() {
        identifyAs("confluent-kafka-python");
        assertThat(Stream.of(0, 9, 10, 9, 10, 9).map(this::send))
                .containsExactly("offset 0", RETRY, RETRY, "offset 1", "offset 2", "offset 1");
    }

    @Test
    void batchDoesNotRestartTheSequenceAheadOfAnEarlierOneThatWentToAnotherLeader() {
        assertThat(Stream.of(6, 5, 6, 5, 6).map(this::send))
                .containsExactly(RETRY, RETRY, RETRY, "offset 0", "offset 1");
    }

    @Test
    void storedBatchNeverRestartsTheSequence() {
        identifyAs("librdkafka");
        IntStream.range(0, 7).forEach(this::send);
        assertThat(Stream.of(1, 1, 7).map(this::send)).containsExactly(RETRY, RETRY, "offset 7");
    }

    @Test
    void onlyARetryOnTheSameConnectionRestartsTheSequence() {
        send(5);
        client.close();
        client = new KafkaTestClient(server.getPort());
        assertThat(Stream.of(5, 5).map(this::send)).containsExactly(RETRY, "offset 0");
    }

    @Test
    void readOnlyTopicIsRetriable() {
        leader.commit(new ConfigureTopic(
                1, "t", TestSettings.topic(Optional.empty(), Optional.of(TopicPermission.READ), OptionalInt.empty())));
        assertThat(send(0)).isEqualTo("NOT_ENOUGH_REPLICAS");
    }

    @Test
    void followerNamesTheLeaderEvenForATopicThatItDoesNotKnow() {
        leads = false;
        ProduceResponseData response = client.call(produce("new", sequenced(0)), VERSION);
        assertThat(describe(response)).isEqualTo("NOT_LEADER_OR_FOLLOWER");
        assertThat(partitions(response).get(0).currentLeader().leaderEpoch()).isEqualTo(5);
        assertThat(response.nodeEndpoints().find(2).port()).isEqualTo(10921);
    }

    @Test
    void everyPartitionGetsItsOwnResultInRequestOrder() {
        leader.commit(new CreateTopic(1, "fifo", 1, Duration.ofDays(1), FullLogPolicy.DELETE_OLDEST, TopicType.FIFO));
        ProduceRequestData request = produce(
                "t",
                sequenced(0),
                TestRecordBatch.of().add(Long.MAX_VALUE, null, null),
                TestRecordBatch.of("x".repeat((4 << 20) + 1)).codec(RecordCodec.ZSTD));
        request.topicData()
                .iterator()
                .next()
                .partitionData()
                .addAll(List.of(
                        partition(3, sequenced(0).bytes().putInt(RecordBatch.CHECKSUM_POSITION, 0)),
                        new PartitionProduceData().setRecords(null),
                        partition(-1, sequenced(0).bytes()),
                        partition(0, sequenced(1).bytes())));
        Stream.of("missing", "a b", "spread", "fifo")
                .forEach(name -> request.topicData().add(topic(name, sequenced(0))));
        assertThat(send(request))
                .isEqualTo("offset 0, INVALID_TIMESTAMP, MESSAGE_TOO_LARGE, CORRUPT_MESSAGE, INVALID_RECORD,"
                        + " UNKNOWN_TOPIC_OR_PARTITION, offset 1, UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC_EXCEPTION,"
                        + " INVALID_TOPIC_EXCEPTION, INVALID_RECORD");
        assertThat(leader.topics.topic("missing")).isEmpty();
    }

    @Test
    void errorForAnUnknownTopicSaysHowToCreateIt() {
        ProduceResponseData response = client.call(produce("missing", sequenced(0)), VERSION);

        assertThat(partitions(response).get(0).errorMessage())
                .isEqualTo("there is no topic missing: check the name, or create it with 'argosy topic create'");
    }

    @Test
    void withoutAcknowledgementsOnlyAnErrorIsVisibleAsAClosedConnection() {
        client.send(produce("t", TestRecordBatch.of("a")).setAcks((short) 0), VERSION);
        assertThat(send(0)).isEqualTo("offset 1");
        client.send(produce("missing", TestRecordBatch.of("a")).setAcks((short) 0), VERSION);
        assertThat(client.isClosedByBroker()).isTrue();
    }

    @Test
    void unsupportedRequestsAreRejectedAtOnce() {
        assertThat(send(produce("t", sequenced(0)).setAcks((short) 2))).isEqualTo("INVALID_REQUIRED_ACKS");
        assertThat(describe(client.call(produce("t", sequenced(0).codec(RecordCodec.ZSTD)), 6)))
                .isEqualTo("UNSUPPORTED_COMPRESSION_TYPE");
        assertThat(leader.queues.appendedCount()).isZero();
    }

    @Test
    void followerIssuesDistinctProducerIds() {
        leads = false;
        var request = new InitProducerIdRequestData().setTransactionalId(null);
        assertThat(IntStream.range(0, 20)
                        .mapToObj(i -> client.<InitProducerIdResponseData>call(request, i % 5)
                                .producerId()))
                .doesNotHaveDuplicates()
                .allMatch(id -> id >= 0);
    }

    @Test
    @LongRun
    void connectionsOfOneUserTakeTurnsAtTheDecompressionRateWithoutRejections() {
        var settings = AccessSettings.withUsers(
                ClusterSecret.of(new byte[32]),
                "secret",
                List.of(User.newBuilder().setName("alice")));
        leader.commit(new ReplaceClusterSettings(
                1,
                0,
                new SettingsVersion(new UUID(1, 1), 1, "g1", 1),
                ByteBuffer.wrap(settings.build().toByteArray())));
        users.authorizer().watchSettings(leader.state.settings());
        String value = "x".repeat(3 << 20);
        TestRecordBatch large =
                TestRecordBatch.of(value, value, value, value, value).codec(RecordCodec.ZSTD);
        ProduceRequestData request = produce("t", large, large, large, large);
        List<KafkaTestClient> clients = Stream.generate(
                        () -> new KafkaTestClient(server.getPort()).logIn("alice", "secret"))
                .limit(4)
                .toList();
        for (int i = 0; i < 2; i++) {
            clients.get(0).call(request, VERSION);
        }
        int entriesAtEnd = leader.raft.entries().size() + 4 * clients.size();

        clients.forEach(each -> each.send(request, VERSION));
        await().atMost(Duration.ofMinutes(1)).until(() -> {
            timers.advance(Duration.ofMillis(50));
            return leader.raft.entries().size() == entriesAtEnd;
        });

        for (KafkaTestClient each : clients) {
            try (each) {
                assertThat(partitions(each.receive())).allMatch(result -> result.errorCode() == 0);
            }
        }
        assertThat(Duration.ofNanos(timers.nanoTime())).isGreaterThan(Duration.ofSeconds(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 60_000})
    void requestStopsDecompressingAtItsLimit(int batchBytes) {
        TestRecordBatch corrupt = TestRecordBatch.of("x").codec(RecordCodec.GZIP, bytes -> new byte[batchBytes]);
        ProduceRequestData request = produce("t", corrupt);
        var topic = request.topicData().iterator().next();
        topic.setPartitionData(Collections.nCopies(100, topic.partitionData().get(0)));

        var response = CompletableFuture.supplyAsync(() -> send(request.setTimeoutMs(0)), Background.THREADS);
        await().pollInterval(Duration.ofMillis(5)).until(() -> {
            timers.advance(Duration.ofMillis(50));
            return response.isDone();
        });

        assertThat(response.join()).startsWith("INVALID_RECORD").endsWith("MESSAGE_TOO_LARGE");
        assertThat(send(0)).doesNotContain("MESSAGE_TOO_LARGE");
    }

    private void identifyAs(String software) {
        client.call(new ApiVersionsRequestData().setClientSoftwareName(software).setClientSoftwareVersion("1"), 3);
    }

    private String sendDuring(ProposeResult fault, int sequence) {
        leader.raft.rejectProposalsWith(fault);
        String result = send(sequence);
        leader.raft.acceptAllProposals();
        return result;
    }

    private String send(int sequence) {
        return send(produce("t", sequenced(sequence)));
    }

    private String send(ProduceRequestData request) {
        return describe(client.call(request, VERSION));
    }

    static TestRecordBatch sequenced(int sequence) {
        return TestRecordBatch.of("a").producer(7, 0, sequence);
    }

    static ProduceRequestData produce(String topic, TestRecordBatch... batches) {
        ProduceRequestData request = new ProduceRequestData().setAcks((short) -1);
        request.topicData().add(topic(topic, batches));
        return request;
    }

    static TopicProduceData topic(String name, TestRecordBatch... batches) {
        TopicProduceData topic = new TopicProduceData().setName(name);
        for (int i = 0; i < batches.length; i++) {
            topic.partitionData().add(partition(i, batches[i].bytes()));
        }
        return topic;
    }

    private static PartitionProduceData partition(int index, ByteBuffer batch) {
        return new PartitionProduceData().setIndex(index).setRecords(MemoryRecords.readableRecords(batch));
    }

    private static List<PartitionProduceResponse> partitions(ProduceResponseData response) {
        return response.responses().stream()
                .flatMap(topic -> topic.partitionResponses().stream())
                .toList();
    }

    static String describe(ProduceResponseData response) {
        return partitions(response).stream()
                .map(result -> result.errorCode() == 0
                        ? "offset " + result.baseOffset()
                        : Errors.forCode(result.errorCode()).name())
                .collect(Collectors.joining(", "));
    }

    private final class FakeCluster extends EmbeddedKafkaPort.NoMetadata implements LeadershipView, ProtocolMetrics {
        @Override
        public View view() {
            return new View(5, Optional.empty(), leads);
        }

        @Override
        public Optional<ClusterMetadataApi.Leader> leader() {
            return Optional.of(
                    new ClusterMetadataApi.Leader(new ClusterMetadataApi.Node(2, "localhost", 10921, ""), 5));
        }

        @Override
        public Optional<BrokerError> ensurePinned(Caller caller, String topic) {
            topicLookups.release();
            return switch (topic) {
                case "spread" -> Optional.of(new BrokerError(ErrorCode.ILLEGAL_TOPIC, "spread"));
                case "fenced" -> Optional.of(BrokerError.temporarilyForbidden("handing over"));
                default -> Optional.empty();
            };
        }

        @Override
        public void onChange(Runnable listener) {}

        @Override
        public void countDelivered(int messages) {}

        @Override
        public void countRejection(String method, String reason) {}

        @Override
        public void registerCounter(String name, String description, LongSupplier total) {}

        @Override
        public void registerGauge(String name, String description, DoubleSupplier value) {}

        @Override
        public RequestMeter requestMeter(String method) {
            return (code, tookNanos) -> {};
        }
    }
}
