package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.Broker;
import io.argosy.broker.BrokerInternals;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.offsetcopy.OffsetCopyTable;
import io.argosy.embedded.topology.Topology;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DeleteConsumerGroupsOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Kafka's clients continue while one of three broker groups is down. It hosts partition 0 of "orders", and does not coordinate.
 * {@code OffsetCopyTest} covers the same rules in virtual time.
 */
@LongRun
final class KafkaOutageTest extends GrowingCluster {

    private static final String TOPIC = "orders";
    private static final List<String> PROTOCOLS = List.of("classic", "consumer");
    private static final TopicPartition AFFECTED = new TopicPartition(TOPIC, 0);
    private static final List<TopicPartition> HEALTHY =
            List.of(new TopicPartition(TOPIC, 1), new TopicPartition(TOPIC, 2));
    private static final TopicPartition AUDIT = new TopicPartition("audit", 0);

    /** The consumers that run from before the outage, by protocol. */
    private final Map<String, KafkaConsumer<String, String>> running = new HashMap<>();

    private String coordinator = "";
    private String failing = "";
    private Admin admin;
    private KafkaProducer<String, String> producer;

    @Override
    Topology withSettings(Topology topology) {
        return topology.withSetting("client.kafkaLocalAdmin", "true");
    }

    @BeforeAll
    void consumeAndStopABrokerGroup() throws Exception {
        start(3);
        awaitAllLeaders();
        BrokerGroupCluster cluster = BrokerInternals.brokerGroupsOf(broker("g1"));
        await().until(() -> cluster.stored().coordinator().isPresent()
                && cluster.stored().listings().size() == 3);
        coordinator = cluster.stored().coordinator().orElseThrow().name();
        List<String> others = brokers.keySet().stream()
                .filter(name -> !name.equals(coordinator))
                .toList();
        failing = others.get(0);
        admin = Admin.create(settings());
        producer = new KafkaProducer<>(settings(), new StringSerializer(), new StringSerializer());
        create(TOPIC, failing, coordinator, others.get(1));
        create(AUDIT.topic(), others.get(1));
        send("before", AFFECTED, HEALTHY.get(0), HEALTHY.get(1));
        for (String protocol : PROTOCOLS) {
            try (var stopped = subscribe("restarted-" + protocol, protocol)) {
                poll(stopped, 3);
                stopped.commitSync();
            }
            running.put(protocol, subscribe("running-" + protocol, protocol));
            poll(running(protocol), 3);
            // The other consumer makes its first commit during the outage.
            if (protocol.equals("classic")) {
                running(protocol).commitSync();
            }
        }
        for (String group : List.of("assigned", "reset")) {
            try (var stopped = assign(group)) {
                poll(stopped, 3);
                stopped.commitSync();
            }
        }
        admin.alterConsumerGroupOffsets("auditor", Map.of(AUDIT, new OffsetAndMetadata(0)))
                .all()
                .get();
        OffsetCopyTable copies = BrokerInternals.stateOf(broker(coordinator)).offsetCopies();
        await().untilAsserted(() -> assertThat(copies.hosts())
                .hasSize(2)
                .allMatch(host -> copies.host(host).orElseThrow().loaded()));

        runOk(coordinator, "group seek reset " + TOPIC + " --to-earliest");
        kill(failing, coordinator);
        send("during", HEALTHY.get(0), HEALTHY.get(1));
    }

    @AfterAll
    void disconnect() {
        running.values().forEach(KafkaConsumer::close);
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    @Order(1)
    void runningConsumerCommitsAllItsPartitions(String protocol) {
        assertThat(poll(running(protocol), 2)).containsOnly("during");

        running(protocol).commitSync();

        assertThat(running(protocol).committed(Set.of(AFFECTED)).get(AFFECTED)).returns(1L, OffsetAndMetadata::offset);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    @Order(2)
    void restartedAndNewConsumersReadTheHealthyPartitions(String protocol) {
        try (var restarted = subscribe("restarted-" + protocol, protocol);
                var added = subscribe("new-" + protocol, protocol)) {
            assertThat(poll(restarted, 2)).containsOnly("during");
            assertThat(poll(added, 4)).containsExactlyInAnyOrder("before", "before", "during", "during");
            restarted.commitSync();
        }
    }

    @Test
    @Order(2)
    void restartedConsumerWithAssignReadsTheHealthyPartitionsAndCommits() {
        try (var restarted = assign("assigned")) {
            assertThat(poll(restarted, 2)).containsOnly("during");
            restarted.commitSync();
        }
    }

    /** The lookup waits unless the copy has followed the reset before the broker group failed. */
    @Test
    @Order(2)
    void consumerWithAssignDoesNotGetTheOffsetFromBeforeAReset() {
        try (var restarted = assign("reset")) {
            Throwable failure = catchThrowable(() -> assertThat(restarted
                            .committed(Set.of(AFFECTED), Duration.ofSeconds(2))
                            .get(AFFECTED))
                    .returns(0L, OffsetAndMetadata::offset));

            assertThat(Optional.ofNullable(failure).stream()).allMatch(TimeoutException.class::isInstance);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    @Order(3)
    void secondMemberJoins(String protocol) throws Exception {
        var first = running(protocol);
        try (var second = subscribe("running-" + protocol, protocol)) {
            await().pollInSameThread().until(() -> {
                for (var member : List.of(first, second)) {
                    member.poll(Duration.ofMillis(50));
                    member.commitAsync();
                }
                return !second.assignment().isEmpty()
                        && first.assignment().size() + second.assignment().size() == 3;
            });
            send(protocol, HEALTHY.get(0), HEALTHY.get(1));

            List<String> values = new ArrayList<>();
            await().pollInSameThread().untilAsserted(() -> {
                values.addAll(pollOnce(first));
                values.addAll(pollOnce(second));
                assertThat(values).filteredOn(protocol::equals).hasSize(2);
            });
            first.commitSync();
            second.commitSync();
        }
    }

    @Test
    @Order(4)
    void offsetsAreListedAndOnlyAConsumerGroupOfHealthyBrokerGroupsIsDeleted() throws Exception {
        assertThat(committed("auditor")).isEqualTo(Map.of(AUDIT, 0L));
        assertThat(committed("restarted-classic"))
                .isEqualTo(Map.of(AFFECTED, 1L, HEALTHY.get(0), 2L, HEALTHY.get(1), 2L));
        assertThat(admin.describeConsumerGroups(List.of("auditor")).all().get()).containsOnlyKeys("auditor");

        admin.deleteConsumerGroups(List.of("auditor")).all().get();

        assertThat(committed("auditor")).isEmpty();
        assertThatThrownBy(admin.deleteConsumerGroups(List.of("auditor")).all()::get)
                .hasCauseInstanceOf(GroupIdNotFoundException.class);
        var options = new DeleteConsumerGroupsOptions().timeoutMs(2000);
        assertThatThrownBy(admin.deleteConsumerGroups(List.of("restarted-classic"), options)
                        .all()::get)
                .hasCauseInstanceOf(TimeoutException.class);
        assertThat(committed("restarted-classic")).hasSize(3);
    }

    @Test
    @Order(5)
    void commandLineConsumerStartsANewConsumerGroup() {
        runOk(coordinator, "consume " + TOPIC + " -g shell --count 4");
    }

    @Test
    @Order(6)
    void returningBrokerGroupGetsThePendingCommitsAndNoMemberIsRemoved() throws Exception {
        var consumer = running("consumer");
        await().pollInSameThread()
                .until(() ->
                        pollOnce(consumer).isEmpty() && consumer.assignment().size() == 3);
        int epoch = consumer.groupMetadata().generationId();

        start(Integer.parseInt(failing.substring(1)));
        awaitAllLeaders();
        send("after", AFFECTED);

        assertThat(poll(consumer, 1)).containsExactly("after");
        await().untilAsserted(() -> assertThat(BrokerInternals.stateOf(broker(failing))
                        .consumerGroups()
                        .group("running-consumer")
                        .orElseThrow()
                        .queues())
                .anyMatch(queue -> queue.pullOffset().orElse(0) == 1));
        consumer.commitSync();
        assertThat(committed("running-consumer")).containsEntry(AFFECTED, 2L);
        assertThat(consumer.groupMetadata().generationId()).isEqualTo(epoch);
    }

    @Test
    @Order(7)
    void runningClientsUseTheEmptyReplacementOfAForgottenBrokerGroupFromItsStart() throws Exception {

        // The owner of this topic survives, and the term of the lost broker group is higher than that of its
        // replacement.
        var partition = new TopicPartition("parts", 1);
        create(partition.topic(), coordinator, failing);
        try (var reader = subscribe("reader", "classic")) {
            reader.subscribe(List.of(partition.topic()));
            send("old", partition, partition);
            poll(reader, 2);
            kill(failing, coordinator);
            reader.commitSync();
            await().untilAsserted(() -> runOk(coordinator, "broker-group forget " + failing + " --yes"));
            reader.commitSync();

            replace(failing);
            send("new", partition, partition, partition);

            List<String> values = new ArrayList<>();
            await().pollInSameThread().untilAsserted(() -> {
                values.addAll(pollOnce(reader));
                assertThat(values).hasSizeGreaterThanOrEqualTo(3).containsOnly("new");
            });
        }
    }

    @Test
    @Order(8)
    void offsetsChangeWithoutTheCoordinatorOnlyInANamedBrokerGroup() throws Exception {
        var partition = new TopicPartition("replayed", 0);
        create(partition.topic(), failing);
        send("first", partition, partition);
        for (String group : List.of("replay", "forgotten", "deleted")) {
            admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(2)))
                    .all()
                    .get();
        }
        kill(coordinator, failing);
        try {
            assertThat(run(failing, "group seek replay replayed --to-earliest").err())
                    .contains("were not changed", "--broker-group");

            String inHost = " --broker-group " + failing;
            runOk(failing, "group seek replay replayed --to-offset 1" + inHost);
            runOk(failing, "group forget forgotten replayed --yes" + inHost);
            runOk(failing, "group delete deleted --yes" + inHost);
        } finally {
            start(Integer.parseInt(coordinator.substring(1)));
            awaitAllLeaders();
        }

        await().ignoreExceptions().untilAsserted(() -> {
            assertThat(committed("replay")).isEqualTo(Map.of(partition, 1L));
            assertThat(committed("forgotten")).isEmpty();
            assertThat(committed("deleted")).isEmpty();
        });
    }

    @Test
    @Order(9)
    void membersReadTheHealthyPartitionsOnceALostCoordinatorIsForgotten() throws Exception {
        String lost = coordinator;
        var healthy = new TopicPartition("moved", 0);
        create(healthy.topic(), failing, lost);
        send("healthy", healthy);
        running.values().forEach(KafkaConsumer::close);
        running.clear();
        kill(lost, failing);
        await().untilAsserted(() -> runOk(failing, "broker-group forget " + lost + " --yes"));
        coordinator = failing;

        for (String protocol : PROTOCOLS) {
            try (var member = newConsumer("moved-" + protocol, protocol)) {
                member.subscribe(List.of(healthy.topic()));
                assertThat(poll(member, 1)).containsExactly("healthy");
                member.commitSync();
                assertThat(member.assignment()).containsExactly(healthy);
            }
        }
    }

    private Broker broker(String group) {
        return Objects.requireNonNull(brokers.get(group));
    }

    private KafkaConsumer<String, String> running(String protocol) {
        return Objects.requireNonNull(running.get(protocol));
    }

    private Map<String, Object> settings() {
        String address = broker(coordinator).clientAddress().toString();
        return new HashMap<>(Map.of("bootstrap.servers", address));
    }

    /** Creates a topic with one partition in each of the broker groups. */
    private void create(String topic, String... groups) throws Exception {
        var command = new CreateTopic(0, topic, groups.length, Duration.ofDays(1));
        BrokerInternals.brokerGroupsOf(broker(groups[0]))
                .maps()
                .create("", command, List.of(groups), List.of())
                .get();
        await().until(() -> producer.partitionsFor(topic).stream()
                .map(PartitionInfo::leader)
                .allMatch(Objects::nonNull));
    }

    private void send(String value, TopicPartition... partitions) throws Exception {
        for (TopicPartition partition : partitions) {
            producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), null, value))
                    .get();
        }
    }

    private KafkaConsumer<String, String> assign(String group) {
        var consumer = newConsumer(group, "classic");
        consumer.assign(List.of(AFFECTED, HEALTHY.get(0), HEALTHY.get(1)));
        return consumer;
    }

    private KafkaConsumer<String, String> subscribe(String group, String protocol) {
        var consumer = newConsumer(group, protocol);
        consumer.subscribe(List.of(TOPIC));
        return consumer;
    }

    private KafkaConsumer<String, String> newConsumer(String group, String protocol) {
        Map<String, Object> settings = settings();
        settings.putAll(Map.of(
                "group.id",
                group,
                "group.protocol",
                protocol,
                "auto.offset.reset",
                "earliest",
                "enable.auto.commit",
                false));
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    private static List<String> poll(KafkaConsumer<String, String> consumer, int count) {
        List<String> values = new ArrayList<>();
        await().pollInSameThread().untilAsserted(() -> {
            values.addAll(pollOnce(consumer));
            assertThat(values).hasSize(count);
        });
        return values;
    }

    private static List<String> pollOnce(KafkaConsumer<String, String> consumer) {
        List<String> values = new ArrayList<>();
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(50))) {
            values.add(record.value());
        }
        return values;
    }

    private Map<TopicPartition, Long> committed(String group) throws Exception {
        return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> entry.getValue().offset()));
    }
}
