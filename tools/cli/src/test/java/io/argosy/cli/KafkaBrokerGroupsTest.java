package io.argosy.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** One Kafka producer and one consumer keep running while broker groups fail, join and leave. A record's value is its offset. */
@LongRun
final class KafkaBrokerGroupsTest extends GrowingCluster {

    private final Map<String, Long> sent = new TreeMap<>();
    private final Map<String, Long> received = new TreeMap<>();

    private KafkaProducer<String, String> producer;
    private KafkaConsumer<String, String> consumer;
    private Admin admin;

    @BeforeAll
    void connect() {
        producer = newProducer("g1", "all");
        admin = Admin.create(Map.of("bootstrap.servers", addressOf("g1")));
        consumer = newConsumer("g2");
    }

    @AfterAll
    void disconnect() {
        consumer.close();
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
    }

    @Test
    @Order(1)
    void consumerGroupReadsBothBrokerGroupsAndOperatorsSeeItsMemberAndLag() throws Exception {
        runForJson("topic create one --queues 1 --broker-group g1");
        runForJson("topic create two --queues 1 --broker-group g2");
        // The request that pins a topic must not be rejected, because this producer would not retry it.
        try (var unacknowledged = newProducer("g1", "0")) {
            unacknowledged.send(nextRecord("two")).get();
        }
        consumer.subscribe(List.of("one", "two"));
        sendAndConsume("one");
        send("two");

        await().untilAsserted(() -> {
            JsonNode group = runForJson("group describe billing");
            assertThat(group.get("lag").asLong()).isOne();
            assertThat(group.get("memberQueues"))
                    .extracting(member -> member.get("brokerGroup").asText() + " "
                            + member.get("topic").asText() + " " + member.get("queueIds"))
                    .containsExactly("g1 one [0]", "g2 two [0]");
        });
        assertFails(CliExitCodes.REJECTED, "group seek billing two --to-earliest", "Kafka");
        assertThat(admin.describeConsumerGroups(List.of("billing")).all().get().values())
                .singleElement()
                .satisfies(group -> assertThat(group.members()).hasSize(1));
        assertThat(admin.listTopics().names().get()).containsExactlyInAnyOrder("one", "two");
        assertThat(admin.listConsumerGroupOffsets("billing")
                        .partitionsToOffsetAndMetadata()
                        .get()
                        .values())
                .extracting(OffsetAndMetadata::offset)
                .containsExactly(1L, 1L);
        sendAndConsume();
    }

    @Test
    @Order(2)
    void pinnedTopicGetsNoSecondHost() {
        assertFails(CliExitCodes.REJECTED, "topic create two --broker-group g1", "--unpin two");
    }

    @Test
    @Order(2)
    void twoProducersCreateOneTopic() throws Exception {
        try (var other = newProducer("g2", "all")) {
            for (int i = 0; i < 6; i++) {
                var record = new ProducerRecord<String, String>("auto" + i, 0, null, "x");
                var concurrent = new FutureTask<>(() -> other.send(record).get());
                Background.THREADS.execute(concurrent);
                assertThat(List.of(
                                producer.send(record).get().offset(),
                                concurrent.get().offset()))
                        .containsExactlyInAnyOrder(0L, 1L);
                assertThat(sumQueueField(record.topic(), "")).hasSize(1);
            }
        }
    }

    @Test
    @Order(2)
    void settingPlacesATopicOnOneBrokerGroup() throws Exception {
        for (String brokerGroup : List.of("g1", "g2")) {
            admin.createTopics(List.of(placedOn(brokerGroup))).all().get();
            assertThat(sumQueueField("on-" + brokerGroup, "maxOffset")).containsOnlyKeys(brokerGroup);
        }
        assertThatThrownBy(
                        () -> admin.createTopics(List.of(placedOn("g9"))).all().get())
                .hasMessageContaining("argosy.broker.group must name");

        runForJson("topic delete on-g2 --yes");
    }

    private static NewTopic placedOn(String brokerGroup) {
        return new NewTopic("on-" + brokerGroup, 1, (short) 1).configs(Map.of("argosy.broker.group", brokerGroup));
    }

    @Test
    @Order(3)
    void topicStaysOnABrokerGroupThatIsDownAlthoughNameServersForgetItAndACopyAppears() throws Exception {
        int generation = consumer.groupMetadata().generationId();
        kill("g2", "g1");
        restartNameServer();
        awaitAllLeaders();
        runForJson("topic create two --queues 1 --broker-group g1");
        var waiting = producer.send(nextRecord("two"));
        send("one");
        consumer.commitSync(Map.of(new TopicPartition("one", 0), new OffsetAndMetadata(1)));
        assertHasOnePartitionWithoutLeader("two");

        requireNonNull(brokers.remove("g1")).close();
        start(1);
        awaitAllLeaders();
        assertHasOnePartitionWithoutLeader("two");
        assertThat(waiting).isNotDone();

        start(2);
        awaitAllLeaders();
        sendAndConsume("one", "two");
        assertThat(consumer.groupMetadata().generationId()).isEqualTo(generation);
        run("cluster status").assertOutContains("topic two exists in broker groups g1, g2");
        assertThat(sumQueueField("two", "maxOffset")).containsEntry("g1", 0L);
        runForJson("topic delete two --broker-group g1 --yes");
    }

    /** An error for the whole topic would make consumers rebalance. */
    private void assertHasOnePartitionWithoutLeader(String topic) throws Exception {
        var described = admin.describeTopics(List.of(topic)).allTopicNames().get();
        assertThat(requireNonNull(described.get(topic)).partitions())
                .singleElement()
                .matches(partition ->
                        partition.leader() == null || partition.leader().isEmpty());
    }

    @Test
    @Order(4)
    void addingAndDrainingBrokerGroupsMovesNoPartitionAndNoMember() throws Exception {
        int generation = consumer.groupMetadata().generationId();
        start(3);
        awaitAllLeaders();
        runForJson("broker-group drain g2");
        assertFails(CliExitCodes.REJECTED, "broker-group remove g2 --yes", "--unpin two");
        sendAndConsume("one", "two");
        assertThat(consumer.groupMetadata().generationId()).isEqualTo(generation);

        runForJson("topic create three --queues 1 --broker-group g3");
        consumer.subscribe(List.of("one", "two", "three"));
        sendAndConsume("three");
    }

    @Test
    @Order(5)
    void newHomeTakesOverAndARemovedBrokerGroupBlocksNothing() throws Exception {
        start(4);
        awaitAllLeaders();
        runForJson("user create shop");
        awaitRejoinAfter("cluster home g4");
        awaitRejoinAfter("cluster home g3");

        runForJson("broker-group drain g4");
        await().untilAsserted(() -> runForJson("broker-group remove g4 --yes"));
        await().untilAsserted(
                        () -> assertThat(admin.describeCluster().nodes().get()).hasSize(3));
        kill("g4", "g1");
        producer.send(new ProducerRecord<>("after-removal", "x")).get();
    }

    @Test
    @Order(6)
    void lostCoordinatorIsReplacedOnceItIsForgotten() throws Exception {
        assertFails(CliExitCodes.REJECTED, "broker-group forget g3 --yes", "is running");
        consumer.subscribe(List.of("one", "two"));
        pollUntil(() -> consumer.assignment().size() == 2);
        kill("g3", "g1");
        awaitRejoinAfter("broker-group forget g3 --yes");
        producer.send(new ProducerRecord<>("after-loss", "x")).get();
    }

    private void awaitRejoinAfter(String command) throws Exception {
        String member = consumer.groupMetadata().memberId();
        runForJson(command);
        pollUntil(() -> !consumer.groupMetadata().memberId().equals(member));
        sendAndConsume("one", "two");
    }

    private String addressOf(String brokerGroup) {
        return requireNonNull(brokers.get(brokerGroup)).clientAddress().toString();
    }

    private KafkaProducer<String, String> newProducer(String brokerGroup, String acks) {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", addressOf(brokerGroup), "acks", acks),
                new StringSerializer(),
                new StringSerializer());
    }

    private KafkaConsumer<String, String> newConsumer(String brokerGroup) {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        addressOf(brokerGroup),
                        "group.id",
                        "billing",
                        "auto.offset.reset",
                        "earliest",
                        "enable.auto.commit",
                        false,
                        "heartbeat.interval.ms",
                        200,
                        "session.timeout.ms",
                        300_000),
                new StringDeserializer(),
                new StringDeserializer());
    }

    private ProducerRecord<String, String> nextRecord(String topic) {
        return new ProducerRecord<>(topic, Long.toString(sent.merge(topic, 1L, Long::sum) - 1));
    }

    private void send(String topic) throws Exception {
        var record = nextRecord(topic);
        assertThat(producer.send(record).get().offset()).hasToString(record.value());
    }

    private void sendAndConsume(String... topics) throws Exception {
        for (String topic : topics) {
            send(topic);
        }
        pollUntil(() -> received.equals(sent));
        consumer.commitSync();
    }

    /** Fails on a gap or a duplicate. */
    private void pollUntil(BooleanSupplier done) {
        await().pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(50))
                    .forEach(record -> assertThat(record.offset())
                            .hasToString(record.value())
                            .isEqualTo(received.merge(record.topic(), 1L, Long::sum) - 1));
            return done.getAsBoolean();
        });
    }
}
