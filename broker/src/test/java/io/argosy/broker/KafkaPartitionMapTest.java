package io.argosy.broker;

import static io.argosy.broker.KafkaAdminClient.ONE_DAY;
import static io.argosy.broker.KafkaAdminClient.RETENTION;
import static io.argosy.broker.KafkaFetchTest.commit;
import static io.argosy.broker.KafkaFetchTest.connect;
import static io.argosy.broker.KafkaFetchTest.fetch;
import static io.argosy.broker.KafkaFetchTest.partitions;
import static io.argosy.broker.KafkaFetchTest.poll;
import static io.argosy.broker.KafkaFetchTest.viewOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's clients use topics whose partitions alternate between "g1", their owner, and "g0", the coordinator. */
final class KafkaPartitionMapTest {
    private static final List<String> ALTERNATING = List.of("g1", "g0", "g1", "g0");

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;
    private static Broker coordinator;
    private static KafkaAdminClient kafka;
    private static KafkaProducer<byte[], byte[]> producer;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(directory, 1);
        coordinator = cluster.startGroup("g0", LocalCluster.freeAddresses());
        kafka = KafkaAdminClient.connect(coordinator);
        producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", coordinator.clientAddress().toString()),
                new ByteArraySerializer(),
                new ByteArraySerializer());
        // Either broker group can claim the role first.
        BrokerGroupCluster own = coordinator.leader().brokerGroups().orElseThrow();
        await().until(() -> own.stored().coordinator().isPresent());
        UUID uuid = own.ownUuid().orElseThrow();
        var claim = own.stored().find(uuid).orElseThrow().withEpoch(100);
        coordinator
                .leader()
                .proposer()
                .propose(new MergeDirectory(0, uuid, own.stored().with(claim)), outcome -> {});
        await().until(() ->
                cluster.broker(1).leader().brokerGroups().orElseThrow().stored().coordinatorEpochOf(uuid)
                        == claim.epoch());
    }

    @AfterAll
    static void stop() {
        producer.close(Duration.ZERO);
        kafka.close();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void consumerGroupReadsAndCommitsEveryPart(String topic) throws Exception {
        Uuid id = create(topic, ALTERNATING);
        assertThat(kafka.describe(topic).topicId()).isEqualTo(id);
        try (var consumer = newConsumer(topic, topic)) {
            consumer.subscribe(List.of(topic));
            fill(topic);

            assertThat(poll(consumer, 10)).hasSize(10).allMatch(record -> record.value()[0] == record.partition());
            for (Broker host : List.of(coordinator, cluster.broker(1))) {
                await().untilAsserted(() -> assertThat(host.leader()
                                .state()
                                .consumerGroups()
                                .subscribers(viewOf(host, topic).topicId()))
                        .hasSize(1));
            }
            consumer.commitSync();
            assertThat(consumer.committed(consumer.assignment()))
                    .hasSize(4)
                    .allSatisfy((partition, committed) ->
                            assertThat(committed.offset()).isEqualTo(partition.partition() + 1));
            assertThat(consumer.endOffsets(consumer.assignment()))
                    .allSatisfy((partition, end) -> assertThat(end).isEqualTo(partition.partition() + 1));
            assertThat(kafka.committed(topic)).isEqualTo(consumer.assignment());
        }
    }

    @Test
    void manualAssignmentChoosesTheBrokerGroupWhateverTheName() throws Exception {
        List<Integer> nodes = kafka.admin().describeCluster().nodes().get().stream()
                .map(node -> node.id())
                .toList();
        assertThat(nodes).hasSize(2);
        // The name alone would choose the same broker group both times.
        for (int node : nodes) {
            var assigned = new NewTopic("placed", Map.of(0, List.of(node), 1, List.of(node)));
            kafka.create(assigned, false).get();
            assertThat(kafka.describe("placed").partitions())
                    .extracting(partition -> partition.leader().id())
                    .containsExactly(node, node);
            kafka.delete("placed").get();
        }
        var divided = new NewTopic("divided", Map.of(0, nodes.subList(0, 1), 1, nodes.subList(1, 2)));
        KafkaAdminClient.assertRejected(
                kafka.create(divided, false), Errors.INVALID_REPLICA_ASSIGNMENT, "the replicas of broker group");
    }

    @Test
    @LongRun
    void memberKeepsItsPartitionsDuringAnOutageAndGetsAddedOnes() throws Exception {
        create("grown", ALTERNATING);
        try (var consumer = newConsumer("grown", "consumer");
                var second = newConsumer("grown", "consumer")) {
            consumer.subscribe(List.of("grown"));
            fill("grown");
            poll(consumer, 10);
            consumer.commitSync();

            cluster.stopBroker(1);
            try {
                // A new member makes the coordinator compute the assignment again.
                second.subscribe(List.of("none"));
                await().pollInSameThread()
                        .until(() -> second.poll(Duration.ofMillis(50)).isEmpty()
                                && second.groupMetadata().generationId() > 0);
                assertThat(kafka.describeGroup("grown").members())
                        .extracting(member -> member.targetAssignment()
                                .orElseThrow()
                                .topicPartitions()
                                .size())
                        .containsExactlyInAnyOrder(4, 0);
            } finally {
                restartOwner();
            }

            kafka.grow("grown", 6, false).get();
            send("grown", 4).get();
            send("grown", 5).get();
            assertThat(poll(consumer, 2))
                    .extracting(record -> record.partition())
                    .containsExactlyInAnyOrder(4, 5);
            consumer.commitSync();
            assertThat(kafka.committed("grown")).hasSize(6);
        }
    }

    private static void restartOwner() {
        cluster.startBroker(1);
        await().until(() -> coordinator
                .leader()
                .brokerGroups()
                .orElseThrow()
                .survey()
                .get()
                .unavailable()
                .isEmpty());
    }

    @Test
    void hostListsTheQueueOfAnAssignedPartition() {
        create("assigned", ALTERNATING);
        try (var member = connect(coordinator)) {
            KafkaAdminClient.join(member, "assigned", new TopicPartition("assigned", 2));

            await().untilAsserted(
                            () -> assertThat(assignedQueues(cluster.broker(1))).containsExactly("{1}"));
            assertThat(assignedQueues(coordinator)).containsExactly("{}");
        }
    }

    private static Stream<String> assignedQueues(Broker host) {
        return host.leader().groupCoordinator().assignments("assigned").stream()
                .map(each -> each.queues().toString());
    }

    @Test
    void partitionOfAnotherBrokerGroupIsRejectedWithoutALeaderHint() throws Exception {
        Uuid id = create("foreign", ALTERNATING);
        fill("foreign");
        try (var client = connect(coordinator)) {
            var request = fetch(
                    "foreign",
                    id,
                    KafkaFetchTest.from(0, 0).setCurrentLeaderEpoch(0),
                    KafkaFetchTest.from(1, 0).setCurrentLeaderEpoch(0),
                    KafkaFetchTest.from(4, 0));
            assertThat(partitions(client.call(request, 17)))
                    .extracting(
                            KafkaFetchTest::errorOf,
                            each -> each.currentLeader().leaderId() >= 0)
                    .containsExactly(
                            tuple(Errors.NOT_LEADER_OR_FOLLOWER, false),
                            tuple(Errors.FENCED_LEADER_EPOCH, true),
                            tuple(Errors.UNKNOWN_TOPIC_OR_PARTITION, false));
            assertProduceIsRejectedWithoutHint(client, "foreign", 0);

            var epochs = new OffsetForLeaderEpochRequestData();
            epochs.topics()
                    .add(new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic()
                            .setTopic("foreign")
                            .setPartitions(Stream.of(0, 3)
                                    .map(index -> new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition()
                                            .setPartition(index)
                                            .setLeaderEpoch(0))
                                    .toList()));
            assertThat(client.<OffsetForLeaderEpochResponseData>call(epochs, 4)
                            .topics()
                            .find("foreign")
                            .partitions())
                    .extracting(each -> Errors.forCode(each.errorCode()), each -> each.endOffset())
                    .containsExactly(tuple(Errors.NOT_LEADER_OR_FOLLOWER, -1L), tuple(Errors.NONE, 4L));
        }
    }

    static void assertProduceIsRejectedWithoutHint(KafkaTestClient client, String topic, int partition) {
        var request = new ProduceRequestData().setAcks((short) 1);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName(topic)
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setIndex(partition)
                                .setRecords(MemoryRecords.readableRecords(
                                        TestRecordBatch.of("a").bytes())))));
        var result = client.<ProduceResponseData>call(request, 11)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
        assertThat(Errors.forCode(result.errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(result.currentLeader().leaderId()).isNegative();
    }

    @Test
    void adminRequestsReachEveryPart() throws Exception {
        create("admin", ALTERNATING);
        fill("admin");
        var second = new TopicPartition("admin", 2);
        var third = new TopicPartition("admin", 3);

        var deleted = kafka.admin()
                .deleteRecords(Map.of(second, RecordsToDelete.beforeOffset(-1), third, RecordsToDelete.beforeOffset(2)))
                .lowWatermarks();
        assertThat(deleted)
                .allSatisfy((partition, result) -> assertThat(result)
                        .succeedsWithin(Duration.ofMinutes(1))
                        .returns(partition.equals(second) ? 3L : 2L, records -> records.lowWatermark()));

        kafka.set("admin", Map.of(RETENTION, ONE_DAY), false).get();
        assertThat(List.of(coordinator, cluster.broker(1)))
                .allMatch(host -> viewOf(host, "admin").retention().toDays() == 1);

        kafka.commit("admin", second, third, new TopicPartition("admin", 1));
        kafka.admin()
                .deleteConsumerGroupOffsets("admin", Set.of(second, third))
                .all()
                .get();
        assertThat(kafka.committed("admin")).containsExactly(new TopicPartition("admin", 1));
        kafka.commit("admin", second);
        kafka.deleteGroup("admin").get();
        assertThat(kafka.committed("admin")).isEmpty();

        List<Integer> replicas =
                List.of(kafka.describe("admin").partitions().get(3).leader().id());
        var assignment = Optional.of(new NewPartitionReassignment(replicas));
        kafka.admin()
                .alterPartitionReassignments(Map.of(third, assignment))
                .all()
                .get();
        KafkaAdminClient.assertRejected(
                kafka.admin()
                        .alterPartitionReassignments(Map.of(second, assignment))
                        .all(),
                Errors.INVALID_REPLICA_ASSIGNMENT,
                "");
        assertThat(kafka.admin().describeLogDirs(replicas).allDescriptions().get().values().stream()
                        .flatMap(directories -> directories.values().stream())
                        .flatMap(each -> each.replicaInfos().keySet().stream()))
                .filteredOn(partition -> partition.topic().equals("admin"))
                .map(TopicPartition::partition)
                .containsExactlyInAnyOrder(1, 3);
        assertThat(kafka.admin().describeProducers(List.of(second, third)).all().get())
                .containsOnlyKeys(second, third);
    }

    @Test
    void ownerThatWasNeverSeenCostsOnlyItsPartitions() throws Exception {
        createPart(coordinator, "g0", "unseen", PartitionMap.of(new UUID(1, 1), List.of("lost", "g0", "lost")));

        assertThat(producer.partitionsFor("unseen"))
                .hasSize(3)
                .allMatch(each -> (each.leader() != null) == (each.partition() == 1));
        send("unseen", 1).get();
        kafka.commit("unseen", new TopicPartition("unseen", 1));
        assertThat(lookUpError(coordinator, "unseen", 1)).isEqualTo(Errors.NONE);
        assertThat(lookUpError(coordinator, "unseen", 2)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(kafka.settings(KafkaAdminClient.resource("unseen"))).containsKey(RETENTION);
    }

    @Test
    void clientsContinueAfterAnOutageOfTheOwner() throws Exception {
        create("outage", ALTERNATING);
        try (var consumer = newConsumer("outage", "classic")) {
            consumer.assign(List.of(new TopicPartition("outage", 2), new TopicPartition("outage", 3)));
            fill("outage");
            poll(consumer, 7);

            cluster.stopBroker(1);
            try {
                assertThat(kafka.describe("outage").partitions()).hasSize(4);
                var _ = send("outage", 2);
                send("outage", 3).get();
                assertThat(poll(consumer, 1))
                        .extracting(record -> record.partition() + "@" + record.offset())
                        .containsExactly("3@4");
                consumer.commitSync(Map.of(new TopicPartition("outage", 3), new OffsetAndMetadata(5)));
                assertThat(lookUpError(coordinator, "outage", 2)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
                kafka.set("outage", Map.of(RETENTION, ONE_DAY), false).get();
            } finally {
                restartOwner();
            }
            assertThat(poll(consumer, 1))
                    .extracting(record -> record.partition() + "@" + record.offset())
                    .containsExactly("2@3");
            await().until(() -> viewOf(cluster.broker(1), "outage").retention().toDays() == 1);
        }
    }

    static Errors lookUpError(Broker broker, String topic, int partition) {
        var request = new OffsetFetchRequestData()
                .setGroupId(topic)
                .setTopics(List.of(new OffsetFetchRequestData.OffsetFetchRequestTopic()
                        .setName(topic)
                        .setPartitionIndexes(List.of(partition))));
        try (var client = connect(broker)) {
            return Errors.forCode(
                    client.<OffsetFetchResponseData>call(request, 7).errorCode());
        }
    }

    private static Uuid create(String topic, List<String> groups) {
        var map = PartitionMap.of(new UUID(topic.hashCode(), groups.hashCode()), groups);
        createPart(coordinator, "g0", topic, map);
        createPart(cluster.broker(1), "g1", topic, map);
        return new Uuid(topic.hashCode(), groups.hashCode());
    }

    static void createPart(Broker host, String group, String topic, PartitionMap map) {
        var settings = TopicSettings.NONE
                .withWhenFull(FullLogPolicy.REFUSE)
                .withRetention(Duration.ofHours(1))
                .withPermission(TopicPermission.READ_WRITE)
                .withQueueCount(map.partitionsOf(group).size());
        commit(host, new ExtendTopicToBrokerGroup(0, topic, settings.withPartitionMap(map), List.of()));
    }

    /** Gives partition N the end offset N + 1. */
    private static void fill(String topic) throws Exception {
        for (var sent : Stream.of(0, 1, 1, 2, 2, 2, 3, 3, 3, 3)
                .map(partition -> send(topic, partition))
                .toList()) {
            sent.get();
        }
    }

    private static Future<?> send(String topic, int partition) {
        return producer.send(new ProducerRecord<>(topic, partition, null, new byte[] {(byte) partition}));
    }

    private static KafkaConsumer<byte[], byte[]> newConsumer(String group, String protocol) {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        coordinator.clientAddress().toString(),
                        "group.id",
                        group,
                        "group.protocol",
                        protocol,
                        "auto.offset.reset",
                        "earliest",
                        "enable.auto.commit",
                        false,
                        "allow.auto.create.topics",
                        false,
                        "fetch.max.wait.ms",
                        50),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
    }
}
