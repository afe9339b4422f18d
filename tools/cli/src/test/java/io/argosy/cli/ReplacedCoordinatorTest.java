package io.argosy.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.Background;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** The coordinator of Kafka's producer is replaced while it is down, and returns. Each broker group has a topic with its name. */
final class ReplacedCoordinatorTest extends GrowingCluster {

    /** The producer is idle until its coordinator has returned, so it does not look for another one. */
    @Test
    @Order(1)
    void forgottenCoordinatorAcknowledgesNoCommitOfAbortedRecords() throws Exception {
        createTopic("g1 --queues 1 --broker-group g1");
        createTopic("g2 --queues 1 --broker-group g2");
        runOk("g1", "user create shop");
        try (var producer = newProducer("g1", "payments")) {
            producer.initTransactions();
            beginAndSend(producer, "partial", "g1", "g2");
            kill("g1", "g2");
            await().untilAsserted(() -> runOk("g2", "broker-group forget g1 --yes"));
            await().until(() -> transactionStates("g2").isEmpty());
            requireNonNull(brokers.remove("g2")).close();

            start(1);
            var commit = CompletableFuture.runAsync(producer::commitTransaction, Background.THREADS);
            await().until(() -> transactionStates("g1").contains("committing"));
            start(2);

            assertThatThrownBy(commit::join).hasCauseInstanceOf(ProducerFencedException.class);
        }
        awaitAllLeaders();
        assertThat(values("g1")).containsExactly("partial");
        assertThat(values("g2")).isEmpty();
    }

    @Test
    @Order(2)
    void successorWaitsForTheFormerCoordinatorUnlessAnOperatorAborts() throws Exception {
        try (var earlier = newProducer("g2", "billing");
                var stuck = newProducer("g2", "ledger");
                var successor = newProducer("g1", "billing");
                var impatient = newProducer("g1", "ledger")) {
            for (var producer : List.of(earlier, stuck)) {
                producer.initTransactions();
                beginAndSend(producer, "earlier", "g1", "g2");
            }
            kill("g2", "g1");
            runOk("g1", "cluster home g1 --yes")
                    .assertErrContains("g2 cannot be checked", "wait on all their partitions");
            var waiting = CompletableFuture.runAsync(successor::initTransactions, Background.THREADS);
            await().untilAsserted(() -> run("cluster status")
                    .assertOutContains(
                            "transactional IDs billing, ledger wait until the former coordinator, broker group g2",
                            "argosy broker-group forget g2",
                            "argosy txn abort --begin-index"));

            run("txn abort ledger --yes").assertOutContains("aborted the Kafka transaction of ledger");
            impatient.initTransactions();
            beginAndSend(impatient, "after the abort", "g1");
            impatient.commitTransaction();
            assertThat(waiting).isNotDone();

            start(2);
            waiting.get();
            beginAndSend(successor, "after the return", "g1", "g2");
            successor.commitTransaction();

            assertThatThrownBy(earlier::commitTransaction).isInstanceOf(KafkaException.class);
            assertThatThrownBy(stuck::commitTransaction).isInstanceOf(KafkaException.class);
        }
        awaitAllLeaders();
        assertThat(values("g1")).containsExactly("partial", "after the abort", "after the return");
        assertThat(values("g2")).containsExactly("after the return");
        await().untilAsserted(() -> assertThat(run("cluster status").out()).doesNotContain("former coordinator"));
    }

    private List<String> transactionStates(String group) throws IOException {
        Run list = run(group, "txn list -o json --broker-group " + group);
        return list.exitCode() == 0 ? list.json().findValuesAsText("state") : List.of("unknown");
    }

    private KafkaProducer<String, String> newProducer(String group, String id) {
        String address = requireNonNull(brokers.get(group)).clientAddress().toString();
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", address, "transactional.id", id, "transaction.timeout.ms", 600_000),
                new StringSerializer(),
                new StringSerializer());
    }

    private static void beginAndSend(KafkaProducer<String, String> producer, String value, String... topics)
            throws Exception {
        producer.beginTransaction();
        for (String topic : topics) {
            producer.send(new ProducerRecord<>(topic, value)).get();
        }
    }

    private List<String> values(String topic) {
        return runOk("g1", "tail " + topic + " --no-follow --format %v").lines();
    }
}
