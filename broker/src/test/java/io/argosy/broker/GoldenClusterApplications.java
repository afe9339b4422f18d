package io.argosy.broker;

import static io.argosy.broker.GoldenBrokerGroups.NAMES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.transaction.TransactionalProducer;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.QueueRef;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.User;
import io.argosy.server.remoting.ProducerQueueList;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.name.ResourceNames;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The clients that leave unfinished work on two broker groups for {@link GoldenClusterWriter}, and resume it on a later
 * release. Each partition of the ledger has a committed, an aborted and an open transaction.
 */
record GoldenClusterApplications(GoldenBrokerGroups groups) {

    private static final String LEDGER = "ledger";
    private static final List<TopicPartition> PARTITIONS =
            IntStream.range(0, 4).mapToObj(id -> new TopicPartition(LEDGER, id)).toList();
    private static final String TRANSACTIONAL_ID = "bank";
    private static final String ORDERED_TOPIC = "steps";
    private static final List<String> QUEUE_LIST = List.of("g1:0", "g1:1", "g2:0", "g2:1");
    private static final int KEY_COUNT = 16;

    /** Returns the queue of each key of the ordered topic. */
    List<String> writeSampleData() throws Exception {
        ClusterSettings settings = ClusterSettings.newBuilder()
                .addTokenIssuers(GoldenLevel22Features.ISSUER)
                .addUsers(User.newBuilder().setName("crew").addLoginRules(GoldenLevel22Features.LOGIN_RULE))
                .build();
        assertOk(groups.admin("g1")
                .replaceSettings(AccessSettings.replaceRequest(settings, 1))
                .getStatus());
        create("g1", topic(LEDGER, PARTITIONS.size()).addAllPartitionGroups(NAMES));
        for (String group : NAMES) {
            create(group, topic(ORDERED_TOPIC, 2).setOrdered(true));
            await().until(() -> groups.state(group).settings().current().isPresent());
        }
        assertTraceIsStoredAt(0);
        writeTransactions();
        return sendToEachKey();
    }

    private static CreateTopicRequest.Builder topic(String name, int queues) {
        return CreateTopicRequest.newBuilder()
                .setName(name)
                .setQueueCount(queues)
                .setRetentionMillis(GoldenWriter.LONG_RETENTION.toMillis());
    }

    private void create(String group, CreateTopicRequest.Builder topic) throws Exception {
        assertOk(groups.admin(group).createTopic(topic.build()).getStatus());
    }

    private static void assertOk(AdminStatus status) {
        assertThat(status.getCode()).as("%s", status).isEqualTo(AdminCode.ADMIN_CODE_OK);
    }

    private void writeTransactions() throws Exception {
        var producer = transactionalProducer();
        try {
            producer.initTransactions();
            beginAndSend(producer, "committed");
            producer.commitTransaction();
            beginAndSend(producer, "aborted");
            producer.abortTransaction();
            beginAndSend(producer, "open");
        } finally {
            // With a longer timeout, the producer would abort its transaction.
            producer.close(Duration.ZERO);
        }
    }

    /** Sends the value to each partition, and adds an offset with that value as its metadata. */
    private void beginAndSend(KafkaProducer<String, String> producer, String value) throws Exception {
        producer.beginTransaction();
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (TopicPartition partition : PARTITIONS) {
            // A reopened broker has a fixed time, and would reject today's.
            var record = new ProducerRecord<>(LEDGER, partition.partition(), 1L, "key", value);
            offsets.put(
                    partition, new OffsetAndMetadata(producer.send(record).get().offset() + 1, value));
        }
        try (var consumer = consumer()) {
            producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        }
    }

    /** Commits as the producer would if it had kept running. */
    void commitOpenTransaction() {
        String coordinator = groups.broker("g1")
                .leader()
                .brokerGroups()
                .orElseThrow()
                .stored()
                .coordinator()
                .orElseThrow()
                .name();
        TransactionalProducer open =
                groups.state(coordinator).transactions().find(TRANSACTIONAL_ID).orElseThrow();
        var commit = new EndTxnRequestData()
                .setTransactionalId(TRANSACTIONAL_ID)
                .setProducerId(open.producerId())
                .setProducerEpoch(open.epoch())
                .setCommitted(true);
        try (KafkaTestClient client = KafkaFetchTest.connect(groups.broker(coordinator))) {
            await().untilAsserted(() -> {
                EndTxnResponseData response = client.call(commit, 5);
                assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
            });
        }
    }

    /** Starts a successor of the producer, which aborts a transaction that is still open. */
    void commitNewTransaction(String value) throws Exception {
        try (var successor = transactionalProducer()) {
            successor.initTransactions();
            beginAndSend(successor, value);
            successor.commitTransaction();
        }
    }

    /** Checks that each partition has exactly these committed records, and the offset of the last one's transaction. */
    void assertLedgerHas(String... values) {
        try (var consumer = consumer()) {
            for (TopicPartition partition : PARTITIONS) {
                consumer.assign(List.of(partition));
                consumer.seek(partition, 0);
                List<String> received = new ArrayList<>();
                await().pollInSameThread().untilAsserted(() -> {
                    consumer.poll(Duration.ofMillis(100)).forEach(each -> received.add(each.value()));
                    assertThat(received).as("%s", partition).containsExactly(values);
                });
            }
            assertThat(consumer.committed(Set.copyOf(PARTITIONS)).values())
                    .map(OffsetAndMetadata::metadata)
                    .hasSameSizeAs(PARTITIONS)
                    .containsOnly(values[values.length - 1]);
        }
    }

    /** Sends a message with each key to the ordered topic, and returns the queues. */
    List<String> sendToEachKey() {
        await().untilAsserted(() -> assertThat(ProducerQueueList.from(groups.nameServerAddress(), ORDERED_TOPIC))
                .isEqualTo(QUEUE_LIST));
        List<String> queues = new ArrayList<>();
        try (ArgosyClient client =
                        LocalCluster.clientBuilder(groups.nameServerAddress()).build();
                Producer producer = client.producer().build()) {
            for (int key = 0; key < KEY_COUNT; key++) {
                QueueRef queue = producer.send(Message.builder(ORDERED_TOPIC, ("step " + key).getBytes(UTF_8))
                                .partitionKey("key " + key)
                                .build())
                        .queue();
                queues.add(queue.group() + ":" + queue.queueId());
            }
        }
        assertThat(queues).containsAll(QUEUE_LIST);
        return queues;
    }

    /** Sends a trace to each broker group, as a remoting client does. */
    void assertTraceIsStoredAt(long offset) throws IOException {
        String trace = String.join("\1", "Pub", "1", "DefaultRegion", "shop", ORDERED_TOPIC, "ID") + "\2";
        var fields = RemotingSocket.sendRequestFields(
                ResourceNames.TRACE_TOPIC, "properties", RemotingSocket.properties(Map.of("KEYS", "ID")));
        for (String group : NAMES) {
            try (var remoting =
                    new RemotingSocket(groups.broker(group).clientAddress().toString())) {
                var response = remoting.call(RemotingSocket.SEND_CODE, fields, trace);
                assertThat(response.code()).as(response.remark()).isZero();
                assertThat(response.field("queueOffset")).isEqualTo(Long.toString(offset));
            }
        }
    }

    void assertSettingsAreKept() throws IOException {
        for (String group : NAMES) {
            var state = groups.state(group);
            var settings = ClusterSettings.parseFrom(
                    state.settings().current().orElseThrow().content());

            assertThat(settings.getTokenIssuersList()).containsExactly(GoldenLevel22Features.ISSUER);
            assertThat(settings.getUsers(0).getLoginRulesList()).containsExactly(GoldenLevel22Features.LOGIN_RULE);
            assertThat(state.topics().topic(ORDERED_TOPIC).map(TopicView::isOrdered))
                    .contains(true);
            assertThat(state.topics().topic(LEDGER).flatMap(TopicView::partitionMap))
                    .isPresent();
        }
    }

    private KafkaProducer<String, String> transactionalProducer() {
        var settings = kafkaSettings(Map.of("transactional.id", TRANSACTIONAL_ID, "transaction.timeout.ms", 3_600_000));
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> consumer() {
        var settings = kafkaSettings(Map.of(
                "group.id", "auditors",
                "enable.auto.commit", "false",
                "isolation.level", "read_committed",
                "auto.offset.reset", "none",
                "fetch.max.wait.ms", "10"));
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    private Map<String, Object> kafkaSettings(Map<String, Object> additional) {
        Map<String, Object> settings = new HashMap<>(additional);
        settings.put("bootstrap.servers", groups.broker("g1").clientAddress().toString());
        return settings;
    }
}
