package io.argosy.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.CliExitCodes;
import io.argosy.wire.testing.Background;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Kafka's producer uses the topic "near" of the coordinator g1, and the topic "far" of g2. */
final class TransactionAcrossBrokerGroupsTest extends GrowingCluster {

    private static final TopicPartition FAR = new TopicPartition("far", 0);

    @Test
    @Order(1)
    void recordsAndOffsetsEndTogether() throws Exception {
        createTopic("near --queues 1 --broker-group g1");
        createTopic("far --queues 1 --broker-group g2");
        try (var producer = newProducer("copier");
                var consumer = new KafkaConsumer<>(
                        Map.of("bootstrap.servers", address(), "group.id", "readers"),
                        new StringDeserializer(),
                        new StringDeserializer())) {
            beginAndSend(producer, "aborted");
            producer.sendOffsetsToTransaction(Map.of(FAR, new OffsetAndMetadata(1)), consumer.groupMetadata());
            producer.abortTransaction();
            assertThat(consumer.committed(Set.of(FAR)).get(FAR)).isNull();

            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(FAR, new OffsetAndMetadata(2)), consumer.groupMetadata());
            send(producer, "committed");
            assertThatThrownBy(() -> consumer.committed(Set.of(FAR), Duration.ofMillis(500)))
                    .hasMessageContaining("Timeout");
            producer.commitTransaction();

            assertThat(consumer.committed(Set.of(FAR))).containsEntry(FAR, new OffsetAndMetadata(2));
        }
        assertThat(values("near")).containsExactly("committed").isEqualTo(values("far"));
    }

    @Test
    @Order(2)
    void operatorAbortsAllBranchesWithTheListedIndex() throws Exception {
        try (var producer = newProducer("stuck")) {
            beginAndSend(producer, "discarded");
            assertThat(listed("g1")).containsExactly("open ", "open coordinator g1 (branch on g2)");

            runForJson("txn abort stuck --yes --begin-index "
                    + runForJson("txn list").at("/items/1/beginIndex"));

            await().until(() -> listed("g1").isEmpty());
            assertThatThrownBy(producer::commitTransaction).isInstanceOf(KafkaException.class);
        }
        assertThat(values("far")).containsExactly("committed");
    }

    @Test
    @Order(3)
    void commitWaitsForAParticipantThatIsDownAndDelaysNoOtherProducer() throws Exception {
        try (var producer = newProducer("patient");
                var other = newProducer("other")) {
            beginAndSend(producer, "delayed");
            kill("g2", "g1");
            var commit = CompletableFuture.runAsync(producer::commitTransaction, Background.THREADS);
            await().until(() -> listed("g1").equals(List.of("committing g2 to commit")));
            other.beginTransaction();
            other.send(new ProducerRecord<>("near", "local")).get();
            other.commitTransaction();
            run("broker-group forget g2")
                    .assertFailed(CliExitCodes.USAGE, "consumer groups continue", "can be partial: patient");
            assertThat(commit).isNotDone();

            start(2);
            awaitAllLeaders();
            commit.get();
        }
        assertThat(values("far")).containsExactly("committed", "delayed");
    }

    @Test
    @Order(4)
    void branchNamesItsCoordinatorWhileThatIsDown() throws Exception {
        try (var producer = newProducer("waiting")) {
            runForJson("group seek readers far --to-latest");
            beginAndSend(producer, "resumed");
            kill("g1", "g2");
            assertThat(listed("g2")).containsExactly("open coordinator g1 (branch on g2)");
            run("g2", "txn abort waiting --yes --broker-group g2").assertErrContains("coordinator, broker group g1");
            await().untilAsserted(() -> run("g2", "group explain readers --for 100ms")
                    .assertOutContains("It waits for its coordinator, broker group g1"));

            start(1);
            awaitAllLeaders();
            producer.commitTransaction();
        }
        assertThat(values("far")).endsWith("resumed");
    }

    private String address() {
        return requireNonNull(brokers.get("g1")).clientAddress().toString();
    }

    private KafkaProducer<String, String> newProducer(String id) {
        var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", address(), "transactional.id", id),
                new StringSerializer(),
                new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    private static void beginAndSend(KafkaProducer<String, String> producer, String value) throws Exception {
        producer.beginTransaction();
        send(producer, value);
    }

    private static void send(KafkaProducer<String, String> producer, String value) throws Exception {
        for (String topic : List.of("far", "near")) {
            producer.send(new ProducerRecord<>(topic, value)).get();
        }
    }

    private List<String> values(String topic) {
        return runOk("g1", "tail " + topic + " --no-follow --format %v").lines();
    }

    private List<String> listed(String endpoint) throws IOException {
        return run(endpoint, "txn list -o json")
                .items()
                .valueStream()
                .map(item ->
                        item.get("state").asText() + " " + item.get("waitsFor").asText())
                .toList();
    }
}
