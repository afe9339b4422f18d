package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.consume.ResponseBudgets;
import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.BuryMessageRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.raft.RaftConfig;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.testing.LongRun;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fetch and ListOffsets against a broker whose memory holds only the newest messages. */
final class KafkaFetchTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int LAST_VERSION_WITH_NAMES = 12;

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        var limits = RaftConfig.ReplicationLimits.DEFAULT;
        cluster = LocalCluster.start(
                directory,
                1,
                new RaftConfig.ReplicationLimits(
                        limits.batchBytesMax(),
                        limits.inflightBytesMax(),
                        limits.uncommittedBytesMax(),
                        256 << 10,
                        limits.readerThreads(),
                        limits.catchupBytesPerSecond()));
    }

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void recordsComeBackIdenticalWithEveryCodec() throws Exception {
        createTopic(cluster.broker(1), "identical");
        byte[] binary = new byte[256];
        IntStream.range(0, binary.length).forEach(i -> binary[i] = (byte) i);
        List<byte[]> values = Arrays.asList(null, new byte[0], binary, "größe".getBytes(UTF_8));
        List<String> sent = new ArrayList<>();
        for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
            for (int i = 0; i < 16; i++) {
                var record = new ProducerRecord<>(
                        "identical", 0, i * 7 % 16 * 100_000_000_000L, values.get(i / 4), values.get(i % 4));
                values.subList(0, i % 5)
                        .forEach(value -> record.headers()
                                .add("repeated", value)
                                .add("", value)
                                .add("名", value));
                sent.add(describe(sent.size(), record.timestamp(), record.key(), record.value(), record.headers()));
                records.add(record);
            }
            produce(codec, records);
        }

        try (var consumer = newConsumer("identical")) {
            var received = poll(consumer, sent.size());
            assertThat(received).allMatch(record -> record.timestampType() == TimestampType.CREATE_TIME);
            assertThat(received)
                    .map(record -> describe(
                            record.offset(), record.timestamp(), record.key(), record.value(), record.headers()))
                    .isEqualTo(sent);

            consumer.seek(new TopicPartition("identical", 0), 77);
            assertThat(poll(consumer, 3)).map(ConsumerRecord::offset).containsExactly(77L, 78L, 79L);
        }
    }

    private static String describe(long offset, long time, byte[] key, byte[] value, Headers headers) {
        return Arrays.deepToString(new Object[] {offset, time, key, value, headers.toArray()});
    }

    @Test
    void everyPartitionAppearsInOrderAndNeverWithNullRecords() {
        Uuid id = createTopic(cluster.broker(1), "ordered");
        publish(cluster.broker(1), "ordered", 1, TestRecordBatch.of("a"));
        var request = fetch("ordered", id, from(3, 0), from(9, 0), from(1, 0), from(0, 5));
        request.topics().addAll(0, fetch("unknown", new Uuid(7, 7), from(2, 0)).topics());

        try (var client = connect(cluster.broker(1))) {
            for (int version = 4; version <= 17; version++) {
                assertThat(partitions(client.call(request, version)))
                        .extracting(
                                PartitionData::partitionIndex,
                                KafkaFetchTest::errorOf,
                                each -> each.records().sizeInBytes() > 0)
                        .containsExactly(
                                tuple(
                                        2,
                                        version > LAST_VERSION_WITH_NAMES
                                                ? Errors.UNKNOWN_TOPIC_ID
                                                : Errors.UNKNOWN_TOPIC_OR_PARTITION,
                                        false),
                                tuple(3, Errors.NONE, false),
                                tuple(9, Errors.UNKNOWN_TOPIC_OR_PARTITION, false),
                                tuple(1, Errors.NONE, true),
                                tuple(0, Errors.OFFSET_OUT_OF_RANGE, false));
            }
        }
    }

    @Test
    void batchesFromDiskDifferOnlyInTheirOffsetAndEpoch() {
        Uuid id = createTopic(cluster.broker(1), "old");
        List<ByteBuffer> expected = new ArrayList<>();
        for (int queueId = 0; queueId < 4; queueId++) {
            TestRecordBatch batch = TestRecordBatch.of(Integer.toString(queueId).repeat(200_000));
            publish(cluster.broker(1), "old", queueId, TestRecordBatch.of("a", "b"));
            publish(cluster.broker(1), "old", queueId, batch);
            expected.add(batch.bytes().putLong(0, 2).putInt(12, 1));
        }

        try (var client = connect(cluster.broker(1))) {
            assertThat(partitions(client.call(fetch("old", id, from(0, 2), from(1, 2), from(2, 2), from(3, 2)), 17)))
                    .map(each -> ((MemoryRecords) each.records()).buffer())
                    .isEqualTo(expected);
        }
    }

    /** The producer's requests reuse their buffers, and the consumer's later fetches are read ahead. */
    @Test
    void largeBacklogComesBackIntactAlsoAfterASeek() throws Exception {
        createTopic(cluster.broker(1), "backlog");
        Random random = new Random(1);
        List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            byte[] value = new byte[70_000 + random.nextInt(60_000)];
            random.nextBytes(value);
            records.add(new ProducerRecord<>("backlog", i % 2, null, value));
        }
        produce("none", records);

        try (var consumer = newConsumer("backlog")) {
            var received = poll(consumer, records.size());
            consumer.seek(new TopicPartition("backlog", 1), 10);
            received.addAll(poll(consumer, 90));

            assertThat(received)
                    .hasSize(290)
                    .allMatch(record -> Arrays.equals(
                            record.value(),
                            records.get(2 * (int) record.offset() + record.partition())
                                    .value()));
        }
    }

    @Test
    void searchByTimeReportsTheRecordOrNoneAndNoEpoch() {
        createTopic(cluster.broker(1), "timed");
        publish(
                cluster.broker(1),
                "timed",
                0,
                TestRecordBatch.of().add(10, null, null).add(30, null, null).add(20, null, null));

        try (var client = connect(cluster.broker(1))) {
            assertThat(LongStream.of(10, 11, 31, -1, -2, -3)
                            .mapToObj(time -> offsetOf(client.call(listOffsets("timed", time), 7)))
                            .toList())
                    .allMatch(found -> found.errorCode() == 0 && found.leaderEpoch() == (found.offset() < 0 ? -1 : 1))
                    .map(found -> found.offset() + "@" + found.timestamp())
                    .containsExactly("0@10", "1@30", "-1@-1", "3@-1", "0@-1", "1@30");
        }
    }

    @Test
    void idOfADeletedTopicDoesNotReadItsSuccessor() {
        Broker broker = cluster.broker(1);
        Uuid id = createTopic(broker, "recreated");
        try (var client = connect(broker)) {
            client.send(fetch("recreated", id, from(0, 0)), 17);
            awaitPinned(broker, "recreated");
            commit(broker, new DeleteTopic(0, "recreated"));
            createTopic(broker, "recreated");
            publish(broker, "recreated", 0, TestRecordBatch.of("a"));
            client.send(fetch("recreated", id, from(0, 0)), 17);

            assertThat(errorOf(partitions(client.receive()).get(0))).isEqualTo(Errors.UNKNOWN_TOPIC_ID);
            assertThat(errorOf(partitions(client.receive()).get(0))).isEqualTo(Errors.UNKNOWN_TOPIC_ID);
        }
    }

    @Test
    void fetchNeedsResponseMemoryAndReleasesIt() {
        Broker broker = cluster.broker(1);
        ByteBudget budget = ResponseBudgets.of(broker.leader());
        Uuid id = createTopic(broker, "memory");
        publish(broker, "memory", 0, TestRecordBatch.of("a"));
        var one = fetch("memory", id, from(0, 0)).setMaxWaitMs(0);
        var many = fetch("memory", id, Collections.nCopies(300, from(0, 0)).toArray(FetchPartition[]::new));

        try (var client = connect(broker)) {
            budget.forceReserve(budget.capacityBytes());
            try {
                assertThat(partitions(client.call(one, 17)))
                        .allMatch(
                                each -> each.errorCode() == 0 && each.records().sizeInBytes() == 0);
                assertThat(partitions(client.call(many.duplicate().setMaxWaitMs(0), 17)))
                        .allMatch(
                                each -> each.errorCode() == 0 && each.records().sizeInBytes() == 0);
            } finally {
                budget.release(budget.capacityBytes());
            }
            assertThat(partitions(client.call(many, 17)))
                    .allMatch(each -> each.errorCode() == 0)
                    .anyMatch(each -> each.records().sizeInBytes() > 0);
            client.send(many.setMinBytes(Integer.MAX_VALUE), 17);
        }
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(budget.usedBytes()).isZero());
    }

    @Test
    @LongRun
    void backlogOfSmallAndOversizedBatchesIsReadCompletely() throws Exception {
        createTopic(cluster.broker(1), "backlog");
        List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (int i = 0; i < 20_000; i++) {
            byte[] value = new byte[i % 3001 == 0 ? 3 << 20 : i % 2000];
            Arrays.fill(value, (byte) i);
            records.add(new ProducerRecord<>("backlog", i % 4, null, value));
        }
        produce("none", records);

        try (var consumer = newConsumer("backlog")) {
            int[] next = new int[4];
            for (var record : poll(consumer, records.size())) {
                int number = 4 * next[record.partition()]++ + record.partition();
                assertThat(record.value()).isEqualTo(records.get(number).value());
            }
        }
    }

    @Test
    @LongRun
    void leaderChangeEndsAWaitingFetchAndNamesTheNewLeader(@TempDir Path own) throws Exception {
        try (LocalCluster group = LocalCluster.start(own, 3)) {
            int first = group.awaitLeader();
            Broker successor = group.broker(first % 3 + 1);
            Uuid id = createTopic(group.broker(first), "moved");
            int oldEpoch = (int) group.broker(first).node().status().term();
            try (var client = connect(group.broker(first));
                    var moved = connect(successor)) {
                client.send(fetch("moved", id, from(0, 0)), 17);
                awaitPinned(group.broker(first), "moved");
                group.transferLeadership(first % 3 + 1);
                assertThat(errorOf(partitions(client.receive()).get(0))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);

                // The waiting fetch can end before the election does, so its response may lack the new leader.
                // Later requests reach a follower that knows the new leader.
                assertNamesLeader(
                        client.call(fetch("moved", id, from(0, 0)), 17), Errors.NOT_LEADER_OR_FOLLOWER, successor);
                // An unknown topic may be on another broker group, whose terms are unrelated.
                PartitionData unknown = partitions(client.call(fetch("", new Uuid(7, 7), from(0, 0)), 17))
                        .get(0);
                assertThat(errorOf(unknown)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
                assertThat(unknown.currentLeader().leaderEpoch()).isEqualTo(-1);
                assertNamesLeader(
                        moved.call(fetch("moved", id, from(0, 0).setCurrentLeaderEpoch(oldEpoch)), 17),
                        Errors.FENCED_LEADER_EPOCH,
                        successor);
            }
        }
    }

    private static void assertNamesLeader(FetchResponseData response, Errors error, Broker leader) {
        PartitionData partition = partitions(response).get(0);
        assertThat(errorOf(partition)).isEqualTo(error);
        assertThat(partition.currentLeader().leaderEpoch())
                .isEqualTo(leader.node().status().term());
        assertThat(response.nodeEndpoints()
                        .find(partition.currentLeader().leaderId())
                        .port())
                .isEqualTo(leader.clientAddress().port());
    }

    /** Without an epoch, the client skips the validation that races with {@code poll()} after a leader change. */
    @Test
    void onlyMembersOfTheConsumerProtocolGetRecordsWithoutALeaderEpoch() throws Exception {
        createTopic(cluster.broker(1), "epochs");
        produce("none", List.of(new ProducerRecord<>("epochs", new byte[1])));
        var config = clientConfig(Map.of(
                "group.protocol",
                "consumer",
                "group.id",
                "epochs",
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                50));
        try (var member = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
                var other = newConsumer("epochs")) {
            member.subscribe(List.of("epochs"));
            assertThat(poll(member, 1)).allMatch(record -> record.leaderEpoch().isEmpty());
            assertThat(poll(other, 1)).allMatch(record -> record.leaderEpoch().isPresent());
        }
    }

    @Test
    void deadLetterAndRetryTopicsAreInternalButReadableByName() {
        Broker broker = cluster.broker(1);
        List.of("%DLQ%own", "%RETRY%own", "shop%own").forEach(name -> createTopic(broker, name));
        publish(broker, "%DLQ%own", 0, TestRecordBatch.of("a"));

        try (var client = connect(broker);
                var consumer = newConsumer("%DLQ%own")) {
            MetadataResponseData metadata = client.call(new MetadataRequestData().setTopics(null), 12);
            assertThat(metadata.topics().stream()
                            .filter(topic -> topic.isInternal())
                            .map(topic -> topic.name()))
                    .contains("%DLQ%own", "%RETRY%own")
                    .doesNotContain("shop%own");
            assertThat(poll(consumer, 1)).hasSize(1);
        }
    }

    /** kafka-go sends version 10, and delivers every record from the requested offset on, even from a control batch. */
    @Test
    void oldVersionsSkipRedrivenMessagesWithoutARecordAtTheirOffsets() throws Exception {
        Broker broker = cluster.broker(1);
        Uuid id = createTopic(broker, "redriven");
        publish(broker, "redriven", 0, TestRecordBatch.of("a", "b"));
        var admin = cluster.admin(1);
        admin.configureGroup(ConfigureGroupRequest.newBuilder()
                .setName("failing")
                .setCreate(true)
                .build());
        admin.seekGroup(SeekGroupRequest.newBuilder()
                .setGroup("failing")
                .setTopic("redriven")
                .setOffset(0)
                .build());
        for (int offset = 0; offset < 2; offset++) {
            admin.buryMessage(BuryMessageRequest.newBuilder()
                    .setGroup("failing")
                    .setTopic("redriven")
                    .setOffset(offset)
                    .build());
        }
        admin.redriveToGroup(
                RedriveRequest.newBuilder().setGroup("failing").setMax(2).build());

        try (var client = connect(broker)) {
            assertThat(batches(client.call(fetch("redriven", id, from(0, 0)), 11)))
                    .containsExactly("[0, 1] next 2", "[2] next 3", "[3] next 4");
            assertThat(batches(client.call(fetch("redriven", id, from(0, 0)), 10)))
                    .containsExactly("[0, 1] next 2");
            assertThat(batches(client.call(fetch("redriven", id, from(0, 2)), 10)))
                    .containsExactly("[1] next 3", "[1] next 4");
            publish(broker, "redriven", 0, TestRecordBatch.of("c"));
            assertThat(batches(client.call(fetch("redriven", id, from(0, 2)), 10)))
                    .containsExactly("[4] next 5");
        }
    }

    static List<String> batches(FetchResponseData response) {
        List<String> batches = new ArrayList<>();
        for (var batch : ((MemoryRecords) partitions(response).get(0).records()).batches()) {
            batch.ensureValid();
            List<Long> offsets = new ArrayList<>();
            batch.forEach(record -> offsets.add(record.offset()));
            batches.add(offsets + " next " + batch.nextOffset());
        }
        return batches;
    }

    @Test
    @LongRun
    void leaderWithoutAQuorumReportsNeitherOutOfRangeNorAnOffset(@TempDir Path own) throws Exception {
        try (LocalCluster group = LocalCluster.start(own, 3)) {
            int leader = group.awaitLeader();
            Uuid id = createTopic(group.broker(leader), "isolated");
            group.stopBroker(leader % 3 + 1);
            try (var fetcher = connect(group.broker(leader));
                    var lister = connect(group.broker(leader))) {
                var request = fetch("isolated", id, from(0, 5));
                assertThat(errorOf(partitions(fetcher.call(request, 17)).get(0)))
                        .isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
                assertThat(offsetOf(lister.call(listOffsets("isolated", -1), 7)).offset())
                        .isZero();
                group.stopBroker((leader + 1) % 3 + 1);
                fetcher.send(request, 17);
                lister.send(listOffsets("isolated", -1), 7);

                assertThat(errorOf(partitions(fetcher.receive()).get(0))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
                assertThat(offsetOf(lister.receive()).errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
            }
        }
    }

    /** The first fetch pins its topic, so this shows that the fetch has arrived. */
    private static void awaitPinned(Broker broker, String topic) {
        await().atMost(TIMEOUT).until(() -> viewOf(broker, topic).pinned());
    }

    static TopicView viewOf(Broker broker, String topic) {
        return broker.leader().state().topics().topic(topic).orElseThrow();
    }

    static void commit(Broker broker, Command command) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        broker.leader().proposer().propose(command, outcome -> done.complete(outcome.isDone()));
        assertThat(done).succeedsWithin(TIMEOUT).isEqualTo(true);
    }

    static Uuid createTopic(Broker broker, String name) {
        commit(broker, new CreateTopic(0, name, 4, Duration.ofDays(1)));
        try (var client = connect(broker)) {
            MetadataResponseData metadata = client.call(new MetadataRequestData().setTopics(null), 12);
            return metadata.topics().find(name).topicId();
        }
    }

    static void publish(Broker broker, String topic, int queueId, TestRecordBatch batch) {
        commit(broker, new PublishRecords(0, viewOf(broker, topic).topicId(), queueId, 0, 0, batch.build()));
    }

    static KafkaTestClient connect(Broker broker) {
        return new KafkaTestClient(broker.clientAddress().port());
    }

    static FetchPartition from(int partition, long offset) {
        return new FetchPartition()
                .setPartition(partition)
                .setFetchOffset(offset)
                .setPartitionMaxBytes(1 << 20);
    }

    static FetchRequestData fetch(String name, Uuid id, FetchPartition... partitions) {
        var request = new FetchRequestData().setMinBytes(1).setMaxWaitMs(Integer.MAX_VALUE);
        request.topics().add(new FetchTopic().setTopic(name).setTopicId(id).setPartitions(List.of(partitions)));
        return request;
    }

    static List<PartitionData> partitions(FetchResponseData response) {
        return response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    static Errors errorOf(PartitionData partition) {
        return Errors.forCode(partition.errorCode());
    }

    private static ListOffsetsRequestData listOffsets(String topic, long time) {
        var partitions = List.of(new ListOffsetsPartition().setTimestamp(time));
        return new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setTopics(List.of(new ListOffsetsTopic().setName(topic).setPartitions(partitions)));
    }

    private static ListOffsetsPartitionResponse offsetOf(ListOffsetsResponseData response) {
        return response.topics().get(0).partitions().get(0);
    }

    private static Map<String, Object> clientConfig(Map<String, Object> settings) {
        Map<String, Object> config = new HashMap<>(settings);
        config.put("bootstrap.servers", cluster.broker(1).clientAddress().toString());
        config.put("metric.reporters", "");
        config.put("enable.metrics.push", false);
        return config;
    }

    private static void produce(String codec, List<ProducerRecord<byte[], byte[]>> records) throws Exception {
        var config = clientConfig(Map.of("compression.type", codec, "linger.ms", 1000, "max.request.size", 4 << 20));
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            var results = records.stream().map(producer::send).toList();
            producer.flush();
            for (var result : results) {
                result.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
        }
    }

    private static KafkaConsumer<byte[], byte[]> newConsumer(String topic) {
        var config = clientConfig(
                Map.of("auto.offset.reset", "earliest", "fetch.max.wait.ms", 50, "max.poll.records", 20_000));
        var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.assign(IntStream.range(0, 4)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList());
        return consumer;
    }

    static List<ConsumerRecord<byte[], byte[]>> poll(KafkaConsumer<byte[], byte[]> consumer, int count) {
        List<ConsumerRecord<byte[], byte[]>> received = new ArrayList<>();
        while (received.size() < count) {
            var records = consumer.poll(TIMEOUT);
            assertThat(records).as("after %d records", received.size()).isNotEmpty();
            records.forEach(received::add);
        }
        return received;
    }
}
