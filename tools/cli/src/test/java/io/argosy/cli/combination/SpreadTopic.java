package io.argosy.cli.combination;

import static io.argosy.broker.BrokerInternals.stateOf;
import static io.argosy.cli.combination.Scenario.pick;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.QueueRef;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.wire.name.ResourceNames;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * A topic with one queue in each broker group, which nobody pins, and the dead-letter queues of its consumer group. Kafka clients
 * must see all messages of both. Its first use creates it.
 */
final class SpreadTopic {

    private final Scenario scenario;
    private final String topic;
    private final String consumerGroup;
    private final String deadLetterTopic;

    /** The broker groups in the order of their names, which is that of the partitions. */
    private final List<String> hosts;

    /** The values of each partition; empty until the topic exists. */
    private final List<List<String>> partitions = new ArrayList<>();

    /** The dead-letter messages of each broker group. A reader follows each new copy, so the copies are in the order of the partitions. */
    private final Map<String, List<String>> deadLetters = new LinkedHashMap<>();

    /** The number of values in each partition when the late consumer group started; empty while it does not exist. */
    private List<Integer> lateStarts = List.of();

    private boolean isUsedByKafka;
    private int sentCount;
    private int lateGroupCount;

    SpreadTopic(Scenario scenario) {
        this.scenario = scenario;
        this.topic = scenario.topic + "-spread";
        this.consumerGroup = topic + "-workers";
        this.deadLetterTopic = ResourceNames.DEAD_LETTER_PREFIX + consumerGroup;
        this.hosts = scenario.layout.brokerGroups.stream().sorted().toList();
    }

    // ---- operations

    String sendWithArgosy(RandomGenerator random) {
        return sendWithArgosy(pick(random, hosts));
    }

    private String sendWithArgosy(String host) {
        String value = append(host);
        int queueIndex = scenario.argosy.queues(topic).indexOf(new QueueRef(topic, host, 0));
        try (Producer producer = scenario.argosy.producer().build()) {
            var receipt = producer.send(Message.builder(topic, value.getBytes(ISO_8859_1))
                    .queueIndex(queueIndex)
                    .build());
            assertThat(receipt.queueOffset()).isEqualTo(valuesOf(host).size() - 1);
        }
        return value + " to " + host;
    }

    /** Sends a record, or leaves the first use to the reader's fetch. */
    String useWithKafka(RandomGenerator random) throws Exception {
        createIfMissing();
        isUsedByKafka = true;
        if (random.nextInt(3) == 0) {
            return "by a fetch";
        }

        String host = pick(random, hosts);
        String value = append(host);
        try (var kafka = connect(topic, hosts.size());
                var producer = kafka.newProducer("none", null)) {
            var sent = producer.send(new ProducerRecord<>(topic, hosts.indexOf(host), null, value));
            producer.flush();
            assertThat(sent.get().offset()).isEqualTo(valuesOf(host).size() - 1);
        }
        return "by sending " + value + " to " + host;
    }

    /** Sends a message to one broker group, and moves all messages there to the dead-letter queue. */
    String deadLetterOneBrokerGroup(RandomGenerator random) throws IOException {
        String host = pick(random, hosts);
        String sent = sendWithArgosy(host);
        List<String> moved = deadLetters.computeIfAbsent(host, absent -> new ArrayList<>());
        try (var connections = connectRocketMq(host)) {
            Scenario.repeatUntil(
                    () -> moved.size() >= valuesOf(host).size(), () -> moved.addAll(deadLetterAvailable(connections)));
        }
        assertThat(moved).containsExactlyInAnyOrderElementsOf(valuesOf(host));

        // Other operations skip more than the default retention.
        var request = AlterTopicRequest.newBuilder()
                .setName(deadLetterTopic)
                .setRetentionMillis(TopicLimits.RETENTION_FOREVER.toMillis());
        scenario.admin(host, stub -> stub.alterTopic(request.build()));
        return "after sending " + sent;
    }

    private List<String> deadLetterAvailable(RocketMqConnections connections) {
        List<String> values = new ArrayList<>();
        for (var message : connections.lease(topic, consumerGroup, Duration.ofMinutes(10))) {
            connections.deadLetter(topic, consumerGroup, message);
            values.add(message.getBody().toString(ISO_8859_1));
        }
        return values;
    }

    boolean hasLateConsumerGroup() {
        return !lateStarts.isEmpty();
    }

    /** Creates a consumer group that starts at the latest message, and reads only one broker group with it. */
    String startLateConsumerGroup(RandomGenerator random) throws IOException {
        String sent = sendWithArgosy(random);
        scenario.site.run("group create --from latest", lateConsumerGroup()).assertSucceeded();
        String first = pick(random, hosts);
        try (var connections = connectRocketMq(first)) {
            assertThat(leaseForLateConsumerGroup(connections)).isEmpty();
        }
        lateStarts = partitions.stream().map(List::size).toList();
        return "in " + first + ", after sending " + sent;
    }

    /** Every broker group must deliver exactly the messages since the first read. */
    String finishLateConsumerGroup() throws IOException {
        for (String host : hosts) {
            sendWithArgosy(host);
            List<String> expected = valuesOf(host)
                    .subList(lateStarts.get(hosts.indexOf(host)), valuesOf(host).size());
            List<String> received = new ArrayList<>();
            try (var connections = connectRocketMq(host)) {
                Scenario.repeatUntil(
                        () -> received.size() >= expected.size(),
                        () -> received.addAll(leaseForLateConsumerGroup(connections)));
            }
            assertThat(received).as(host).containsExactlyInAnyOrderElementsOf(expected);
        }
        lateStarts = List.of();
        lateGroupCount++;
        return "";
    }

    private String lateConsumerGroup() {
        return topic + "-late" + lateGroupCount;
    }

    private List<String> leaseForLateConsumerGroup(RocketMqConnections connections) {
        return connections.lease(topic, lateConsumerGroup(), Duration.ofMinutes(10)).stream()
                .map(message -> message.getBody().toString(ISO_8859_1))
                .toList();
    }

    // ---- readers

    /** Until a Kafka client has used the topic, this only looks up the end offsets, which must not count as a use. */
    void verifyPartitions() throws Exception {
        if (partitions.isEmpty()) {
            return;
        }
        try (var kafka = connect(topic, partitions.size())) {
            assertThat(kafka.listOffsets(OffsetSpec.latest(), READ_COMMITTED))
                    .isEqualTo(partitions.stream()
                            .map(values -> values.size() + "@-1")
                            .toList());
            if (isUsedByKafka) {
                assertReads(kafka, partitions);
            } else {
                assertThat(stateOf(scenario.leader("g1")).topics().all())
                        .filteredOn(view -> view.name().equals(topic))
                        .singleElement()
                        .matches(view -> view.partitionMap().isEmpty(), "has no partition map");
            }
        }
    }

    /** A broker group's new dead-letter queue becomes a partition within seconds. */
    void verifyDeadLetters() {
        if (deadLetters.isEmpty()) {
            return;
        }
        try (var kafka = connect(deadLetterTopic, deadLetters.size())) {
            await().pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .ignoreException(ExecutionException.class)
                    .untilAsserted(() -> assertThat(kafka.admin
                                    .describeTopics(List.of(deadLetterTopic))
                                    .allTopicNames()
                                    .get()
                                    .values())
                            .flatMap(TopicDescription::partitions)
                            .hasSize(deadLetters.size()));
            assertReads(kafka, List.copyOf(deadLetters.values()));
        }
    }

    private static void assertReads(KafkaClients kafka, List<List<String>> expected) {
        for (int partition = 0; partition < expected.size(); partition++) {
            List<String> values = expected.get(partition);
            assertThat(kafka.read(partition, 0, values.size(), READ_COMMITTED))
                    .as("partition %d", partition)
                    .map(ConsumerRecord::value)
                    .isEqualTo(values);
        }
    }

    void deleteTopics() {
        if (!partitions.isEmpty()) {
            scenario.site.run("topic delete --permanent --yes", topic).assertSucceeded();
        }
        if (!deadLetters.isEmpty()) {
            scenario.site.run("topic delete --permanent --yes", deadLetterTopic).assertSucceeded();
        }
    }

    // ---- model and clients

    private void createIfMissing() {
        if (partitions.isEmpty()) {
            String count = Integer.toString(hosts.size());
            scenario.site
                    .run("topic create --retention forever", topic, "--queues", count, "--groups", count)
                    .assertSucceeded();
            scenario.awaitRoute(topic, hosts.size());
            hosts.forEach(host -> partitions.add(new ArrayList<>()));
        }
    }

    private String append(String host) {
        createIfMissing();
        String value = "s" + sentCount++;
        valuesOf(host).add(value);
        return value;
    }

    private List<String> valuesOf(String host) {
        return partitions.get(hosts.indexOf(host));
    }

    private RocketMqConnections connectRocketMq(String host) throws IOException {
        return new RocketMqConnections(
                scenario.site.runner().clientAddress(host, 1).port(), topic, List.of());
    }

    private KafkaClients connect(String name, int partitionCount) {
        return new KafkaClients(
                scenario.site.runner().kafkaBootstrapServers(),
                name,
                IntStream.range(0, partitionCount).boxed().toList());
    }
}
