package io.argosy.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.CliExitCodes;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.client.QueueRef;
import io.argosy.embedded.topology.Topology;
import io.argosy.raft.LogEntry;
import io.argosy.server.remoting.ProducerQueueList;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RequestCode;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.PartitionMap;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's clients use spread topics and dead-letter queues that nobody has pinned. */
final class KafkaFirstUseTest extends GrowingCluster {
    private static final String DLQ = "%DLQ%billing";

    private Admin admin;

    @Override
    Topology withSettings(Topology topology) {
        return topology.withSetting("trace.enabled", "true");
    }

    @BeforeAll
    void connect() throws IOException {
        String secret = runForJsonField("user create operator --superuser", "secret");
        admin = Admin.create(settings(
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "SCRAM-SHA-256",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"operator\" password=\""
                        + secret + "\";"));
    }

    @AfterAll
    void disconnect() {
        admin.close(Duration.ZERO);
    }

    @Test
    @Order(1)
    void producerUsesTheTopicOfTheDeploymentGuideAndMovesNoKey() throws Exception {
        createTopic("orders --queues 5 --groups 2");
        var remotingQueues = ProducerQueueList.from(nameServerAddress(), "orders");
        await().until(() -> queuesOf("orders").size() == 5);
        List<QueueRef> queues = queuesOf("orders");
        runOk("g1", "produce orders --queue 4 -m earlier");

        TopicDescription seen = describe("orders");
        assertThat(seen.partitions()).hasSize(5);
        assertThat(admin.listTopics().names().get()).contains("orders");
        assertThat(endOffsets("orders", 5)).containsExactly(0L, 0L, 0L, 0L, 1L);
        assertThat(isPinned("orders")).isFalse();

        // This producer would not retry a rejection. Its first request goes to a broker group other than the owner.
        try (var producer = newProducer("acks", "0")) {
            producer.send(new ProducerRecord<>("orders", 4, "key", "first")).get();
            await().untilAsserted(() -> assertThat(endOffsets("orders", 5)).containsExactly(0L, 0L, 0L, 0L, 2L));
        }
        assertThat(describe("orders").topicId()).isEqualTo(seen.topicId());
        awaitPartitions("orders", 5);
        assertThat(queuesOf("orders")).isEqualTo(queues);
        assertThat(ProducerQueueList.from(nameServerAddress(), "orders")).isEqualTo(remotingQueues);
        await().untilAsserted(() -> assertThat(run("audit list").out()).containsOnlyOnce("pin topic"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    @Order(2)
    void consumerGroupContinuesAtTheOffsetsOfAnotherProtocol(String protocol) throws Exception {
        createTopic(protocol + " --queues 4 --groups 2");
        await().until(() -> queuesOf(protocol).size() == 4);
        runOk("g1", "produce " + protocol + " --queue 3 -m read");
        runOk("g1", "group create " + protocol);
        runOk("g1", "group seek " + protocol + " " + protocol + " --to-latest");
        runOk("g1", "produce " + protocol + " --queue 3 -m three");
        runOk("g1", "produce " + protocol + " --queue 0 -m zero");

        try (var consumer = newConsumer(protocol, "group.protocol", protocol)) {
            consumer.subscribe(List.of(protocol));
            assertThat(poll(consumer, 2)).containsExactlyInAnyOrder("0 zero", "3 three");
            consumer.commitSync();
        }
        assertThat(runForJson("group describe " + protocol).get("lag").asLong()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"committed", "end"})
    @Order(2)
    void offsetThatAConsumerHasLookedUpSurvivesAGrowth(String lookup) throws Exception {
        String topic = "lookup-" + lookup;
        createTopic(topic + " --queues 2 --groups 2");
        await().until(() -> queuesOf(topic).size() == 2);
        runOk("g1", "produce " + topic + " --queue 1 -m read");
        runOk("g1", "group create " + topic);
        runOk("g1", "group seek " + topic + " " + topic + " --to-latest");
        var partition = new TopicPartition(topic, 1);
        var named = new ListConsumerGroupOffsetsSpec().topicPartitions(List.of(partition));
        assertThat(admin.listConsumerGroupOffsets(Map.of(topic, named))
                        .partitionsToOffsetAndMetadata()
                        .get())
                .containsKey(partition);
        assertThat(isPinned(topic)).isFalse();

        try (var consumer = newConsumer(topic, "enable.auto.commit", "false")) {
            long offset = lookup.equals("end")
                    ? requireNonNull(consumer.endOffsets(List.of(partition)).get(partition))
                    : requireNonNull(consumer.committed(Set.of(partition)).get(partition))
                            .offset();
            runOk("g1", "produce " + topic + " --queue 1 -m unread");
            runOk("g1", "topic alter " + topic + " --queues 4");

            consumer.assign(List.of(partition));
            consumer.seek(partition, offset);
            assertThat(poll(consumer, 1)).containsExactly("1 unread");
        }
    }

    @Test
    @Order(2)
    void transactionCanBeTheFirstUse() throws Exception {
        createTopic("payments --queues 2 --groups 2");
        try (var producer = newProducer("transactional.id", "payer")) {
            producer.initTransactions();
            producer.beginTransaction();
            var sent = List.of(
                    producer.send(new ProducerRecord<>("payments", 0, "key", "debit")),
                    producer.send(new ProducerRecord<>("payments", 1, "key", "credit")));
            producer.commitTransaction();
            assertThat(sent).allMatch(each -> each.isDone());
        }
        assertThat(sumQueueField("payments", "maxOffset")).isEqualTo(Map.of("g1", 1L, "g2", 1L));
    }

    @Test
    @Order(2)
    void adminClientGrowsAndDeletesUnusedSpreadTopics() throws Exception {
        createTopic("grown --queues 2 --groups 2");
        var growth = Map.of("grown", NewPartitions.increaseTo(4));
        admin.createPartitions(growth).all().get();
        assertThat(runForJson("topic describe grown").get("queueList").findValuesAsText("brokerGroup"))
                .containsExactly("g1", "g2", "g1", "g2");

        createTopic("deleted --queues 2 --groups 2");
        var id = TopicCollection.ofTopicIds(List.of(describe("deleted").topicId()));
        admin.deleteTopics(id).all().get();
        assertFails(CliExitCodes.REJECTED, "topic describe deleted", "no topic");
    }

    @Test
    @Order(3)
    void runningConsumerReadsALaterDeadLetterQueueFromItsStart() throws Exception {
        createTopic("invoices --queues 2 --groups 2");
        await().until(() -> queuesOf("invoices").size() == 2);
        runOk("g1", "consume invoices --group billing --idle 1s");
        runOk("g1", "produce invoices --queue 0 -m poison-of-g1");
        runOk("g1", "produce invoices --queue 1 -m poison-of-g2");
        moveToDeadLetters("g2");

        // With its default, auto.offset.reset=latest, the consumer would skip the message that creates a partition.
        try (var watcher = newConsumer("alerts", "metadata.max.age.ms", "200")) {
            watcher.subscribe(List.of(DLQ));
            await().pollInSameThread()
                    .until(() -> watcher.poll(Duration.ofMillis(50)).isEmpty() && isPinned(DLQ));
            moveToDeadLetters("g1");
            assertThat(poll(watcher, 1)).containsExactly("1 poison-of-g1");
        }
        assertThat(run("cluster status -o json").out()).doesNotContain("PINNED_TOPIC_SPLIT", "PART_");
    }

    @Test
    @Order(4)
    void mappedDeadLetterQueueIsDeletedRestoredRedrivenAndPurged() throws Exception {
        runOk("g1", "topic delete " + DLQ + " --yes");
        assertFails(CliExitCodes.REJECTED, "topic describe " + DLQ, "no topic");
        runOk("g1", "topic undelete " + DLQ);
        assertThat(readFromStart(DLQ, 2)).containsExactlyInAnyOrder("0 poison-of-g1", "1 poison-of-g2");

        runOk("g1", "dlq redrive billing --only-this-group");
        assertThat(sumQueueField("invoices", "maxOffset")).isEqualTo(Map.of("g1", 2L, "g2", 2L));

        runOk("g1", "topic delete " + DLQ + " --broker-group g2 --yes");
        assertThat(deletedResourceIds("topic", DLQ, "g1")).isEmpty();
        runOk("g1", "topic undelete " + DLQ + " --broker-group g2 --replace");
        assertThat(readFromStart(DLQ, 2)).containsExactlyInAnyOrder("0 poison-of-g1", "1 poison-of-g2");

        runOk("g1", "topic delete " + DLQ + " --yes");
        runOk("g1", "topic delete " + DLQ + " --deleted --yes");
        assertThat(deletedResourceIds("topic", DLQ, "g2")).isEmpty();
    }

    @Test
    @Order(5)
    void diagnosisOfASecondCopyKeepsItsMessages() throws Exception {
        runOk("g1", "topic create split --queues 1 --broker-group g1");
        runOk("g1", "produce split -m old");
        runOk("g1", "topic delete split --yes");
        runOk("g1", "topic create split --queues 1 --pin --broker-group g2");
        runOk("g1", "produce split -m new");
        // Only a restore or an outage leaves such a copy, so the test bypasses the checks.
        int id = Integer.parseInt(deletedResourceIds("topic", "split", "g1").get(0));
        propose("g1", RestoreOrPurgeDeleted.ofTopic(1, id, UndoWindow.Action.BACK, 0, 0, "split"));

        followRemedy("topic alter --unpin --force split");
        assertThat(readFromStart("split", 2)).containsExactlyInAnyOrder("0 old", "1 new");
    }

    @Test
    @Order(5)
    void diagnosisOfAPartWithoutAnOwnerKeepsItsMessages() throws Exception {
        runOk("g1", "topic create orphan --queues 1 --broker-group g2");
        runOk("g1", "produce orphan -m kept");
        // A broker group that has missed a deletion has such a part.
        var map = PartitionMap.of(new UUID(1, 1), List.of("g1", "g2"));
        var settings = TopicSettings.NONE.withPartitionMap(map);
        propose("g2", new ConfigureTopic(1, "orphan", settings.withPinned(Optional.of(true))));

        followRemedy("topic alter --unpin --force --broker-group g2 orphan");
        assertThat(readFromStart("orphan", 1)).containsExactly("0 kept");
    }

    @Test
    @Order(5)
    void diagnosisOfACompactedPartWithoutAnOwnerKeepsItsMessages() throws Exception {
        runOk("g1", "topic create table --queues 1 --cleanup-policy compact --broker-group g2");
        runOk("g1", "produce table --key apple -m kept");
        var map = PartitionMap.of(new UUID(2, 2), List.of("g1", "g2"));
        var settings = TopicSettings.NONE.withPartitionMap(map);
        propose("g2", new ConfigureTopic(1, "table", settings.withPinned(Optional.of(true))));

        followRemedy("topic alter --unpin --force --broker-group g2 table");
        await().untilAsserted(() -> runOk("g1", "topic alter --pin table"));
        assertThat(readFromStart("table", 1)).containsExactly("0 kept");
    }

    @Test
    @Order(6)
    void consumerReadsTheTracesOfAllBrokerGroups() throws Exception {
        String traces = ResourceNames.TRACE_TOPIC;
        storeTrace("g2");
        try (var consumer = newConsumer("tracer", "auto.offset.reset", "earliest", "metadata.max.age.ms", "200")) {
            consumer.subscribe(List.of(traces));
            assertThat(poll(consumer, 1)).containsExactly("0 trace-of-g2");
            consumer.commitSync();
            storeTrace("g1");
            assertThat(poll(consumer, 1)).containsExactly("1 trace-of-g1");
        }
        assertThat(run("cluster status -o json").out()).doesNotContain("PINNED_TOPIC_SPLIT", "PART_");
    }

    /** Sends as a remoting client does, so that the broker group creates its own trace topic. */
    private void storeTrace(String brokerGroup) throws IOException {
        int port = requireNonNull(brokers.get(brokerGroup)).clientAddress().port();
        try (var socket = new RemotingSocket(port, "", "")) {
            var fields = RemotingSocket.sendRequestFields(ResourceNames.TRACE_TOPIC);
            var response = socket.call(RequestCode.SEND.number(), fields, "trace-of-" + brokerGroup);
            assertThat(response.code()).as(response.remark()).isZero();
        }
    }

    @Test
    @Order(6)
    void mappedRetryTopicKeepsItsRouteAndFollowsItsConsumerGroup() throws Exception {
        String retries = "%RETRY%shipping";
        runOk("g1", "group create shipping");
        for (String brokerGroup : brokers.keySet()) {
            propose(brokerGroup, new CreateTopic(1, retries, 1, Duration.ofDays(1)));
        }
        await().untilAsserted(() -> assertThat(sumQueueField(retries, "")).hasSize(2));
        try (var consumer = newConsumer("inspector", "enable.auto.commit", "false")) {
            consumer.assign(partitionsOf(retries, 2));
            await().pollInSameThread()
                    .until(() -> consumer.poll(Duration.ofMillis(50)).isEmpty() && isPinned(retries));
        }
        try (var client = client("g1")) {
            assertThat(client.partitionMap(retries)).isEmpty();
        }

        await().untilAsserted(() -> runOk("g1", "group delete shipping --yes"));
        assertFails(CliExitCodes.REJECTED, "topic describe " + retries, "no topic");
        runOk("g1", "group undelete shipping");
        assertThat(describe(retries).partitions()).hasSize(2);
    }

    private void followRemedy(String command) {
        await().untilAsserted(() -> assertThat(run("cluster status").out())
                .contains("argosy " + command)
                .doesNotContain("topic delete"));
        runOk("g1", command);
    }

    private void propose(String brokerGroup, Command command) {
        ByteBuffer entry = command.encode();
        requireNonNull(brokers.get(brokerGroup)).node().propose(entry, LogEntry.crcOf(entry), result -> {});
    }

    private void moveToDeadLetters(String brokerGroup) {
        await().untilAsserted(() -> runOk("g1", "dlq move billing invoices 0 0 --broker-group " + brokerGroup));
    }

    private boolean isPinned(String topic) throws IOException {
        return runForJson("topic describe " + topic).get("pinned").asBoolean();
    }

    private List<QueueRef> queuesOf(String topic) {
        try (var client = client("g1")) {
            return client.queues(topic);
        }
    }

    private TopicDescription describe(String topic) throws Exception {
        return requireNonNull(
                admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic));
    }

    private static List<TopicPartition> partitionsOf(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(index -> new TopicPartition(topic, index))
                .toList();
    }

    private List<Long> endOffsets(String topic, int count) throws Exception {
        List<Long> offsets = new ArrayList<>();
        for (TopicPartition partition : partitionsOf(topic, count)) {
            var result = admin.listOffsets(Map.of(partition, OffsetSpec.latest()));
            offsets.add(result.partitionResult(partition).get().offset());
        }
        return offsets;
    }

    /** Reads one record from each partition. */
    private List<String> readFromStart(String topic, int partitionCount) {
        try (var consumer = newConsumer("browser", "enable.auto.commit", "false", "auto.offset.reset", "earliest")) {
            consumer.assign(partitionsOf(topic, partitionCount));
            consumer.seekToBeginning(consumer.assignment());
            return poll(consumer, partitionCount);
        }
    }

    private static List<String> poll(KafkaConsumer<String, String> consumer, int count) {
        List<String> records = new ArrayList<>();
        await().pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(50))
                    .forEach(record -> records.add(record.partition() + " " + record.value()));
            return records.size() >= count;
        });
        return records;
    }

    private KafkaProducer<String, String> newProducer(String... pairs) {
        return new KafkaProducer<>(settings(pairs), new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> newConsumer(String group, String... pairs) {
        Map<String, Object> all = settings(pairs);
        all.put("group.id", group);
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    private Map<String, Object> settings(String... pairs) {
        Map<String, Object> all = new HashMap<>();
        all.put(
                "bootstrap.servers",
                requireNonNull(brokers.get("g1")).clientAddress().toString());
        for (int i = 0; i < pairs.length; i += 2) {
            all.put(pairs[i], pairs[i + 1]);
        }
        return all;
    }
}
