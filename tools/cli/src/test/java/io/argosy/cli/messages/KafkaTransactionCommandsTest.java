package io.argosy.cli.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

final class KafkaTransactionCommandsTest extends ClusterPerClass {

    private static final String ID = "billing's job";

    private KafkaProducer<String, String> transactionalProducer(String id) {
        return new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        cluster.kafkaBootstrapServers(),
                        "transactional.id",
                        id,
                        "transaction.timeout.ms",
                        600_000),
                new StringSerializer(),
                new StringSerializer());
    }

    @Test
    void exportsAndSearchesNameTheTransactionThatHoldsMessagesBack() throws Exception {
        runOk("topic create payments --queues 2");
        runOk("produce payments -m first --queue 0");
        try (var producer = transactionalProducer("checkout")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", 0, "invoice", "undecided"))
                    .get();
            assertThat(runOk("consume payments --until-end").lines())
                    .as("nothing committed is missing")
                    .hasSize(1);
            String id = runOk("produce payments -m paid --key invoice --queue 0 -o json")
                    .text("messageId");
            runOk("produce payments -m elsewhere --queue 1");

            String named = "Kafka transaction of checkout";
            Run export = run("consume payments --until-end");
            export.assertFailed(CliExitCodes.PARTIAL, "offsets 1 to 2 of queue 0", named);
            assertThat(export.lines()).containsExactlyInAnyOrder("0/0  first", "1/0  elsewhere");
            Run.of("consume payments --until-end --endpoints", cluster.endpoints())
                    .assertFailed(CliExitCodes.PARTIAL, "offsets 1 to 2 of queue 0", "argosy txn list");
            runOk("consume payments --until-end --queue 1");
            runOk("consume payments --until-end --group ledger").assertErrContains(named);
            for (String search : List.of(
                    "query payments --key invoice",
                    "query --key invoice --oldest-first",
                    "list payments",
                    "list payments --oldest-first")) {
                Run found = runOk("message " + search + " -o json")
                        .assertErrContains(named, "records of open transactions");
                assertThat(found.out()).doesNotContain("undecided");
                assertThat(found.items())
                        .hasSize(search.startsWith("list") ? 3 : 1)
                        .filteredOn(item -> item.has("heldBackBy"))
                        .map(item -> item.get("body").asText() + " "
                                + item.at("/heldBackBy/transactionalId").asText())
                        .containsExactly("paid checkout");
            }
            runOk("message get", id).assertOutContains("paid", named);
            runOk("message explain", id).assertOutContains("offset 2", named);
            assertThat(runOk("tail payments --no-follow --format %v")
                            .assertErrContains(named)
                            .lines())
                    .containsExactly("first", "elsewhere");
            runOk("topic describe payments").assertOutContains("STABLE OFFSET", named);

            producer.abortTransaction();

            assertThat(runOk("consume payments --until-end").lines()).hasSize(3);
            assertThat(runOk("message list payments -o json").toString()).doesNotContain("undecided", "checkout");
        }
    }

    @Test
    void tailThatStartsDuringATransactionPrintsEachMessageOnce() throws Exception {
        runOk("topic create refunds --queues 2");
        runOk("produce refunds -m first --queue 0");
        try (var producer = transactionalProducer("refunder")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("refunds", 0, "key", "undecided"))
                    .get();
            runOk("produce refunds -m held --queue 0");
            runOk("produce refunds -m elsewhere --queue 1");
            StringWriter printed = new StringWriter();
            // The command calls checkError before each poll, and exits if it returns true.
            PrintWriter output = new PrintWriter(printed) {
                private boolean committed;

                @Override
                public boolean checkError() {
                    if (!committed) {
                        committed = true;
                        producer.commitTransaction();
                        runOk("produce refunds -m last --queue 0");
                    }
                    return printed.toString().contains("last");
                }
            };

            assertTimeoutPreemptively(
                    TestClusters.TIMEOUT,
                    () -> Run.execute(
                            output,
                            new PrintWriter(new StringWriter()),
                            Run.operatorArgs(cluster, "tail refunds --format %v")));

            assertThat(printed.toString().lines()).containsExactly("first", "undecided", "held", "elsewhere", "last");
        }
    }

    @Test
    void transactionThatHoldsBackAConsumerGroupIsNamedListedAndAborted() throws Exception {
        runOk("topic create invoices --queues 1");
        runOk("produce invoices -m before");
        var producer = transactionalProducer(ID);
        try {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("invoices", "open")).get();
            runOk("produce invoices -m after");
            runOk("consume invoices --group audit --count 1");

            JsonNode listed = run("txn list -o json").items().get(0);
            String index = listed.get("beginIndex").asText();
            assertThat(listed.get("transactionalId").asText()).isEqualTo(ID);
            assertThat(listed.get("timeoutMillis").asLong()).isEqualTo(600_000);
            runOk("txn list").assertOutContains(ID, "invoices", "10m");
            assertThat(run("txn list --parked -o json").items()).isEmpty();
            // A transaction is reported once it has been open for 5 s.
            cluster.replicas().advanceTime(Duration.ofSeconds(5));
            await().atMost(TestClusters.TIMEOUT)
                    .untilAsserted(() -> run("group explain audit --for=1ms")
                            .assertOutContains(
                                    "The Kafka transaction of " + ID, "at offset 1", "--begin-index " + index));

            run("txn rollback", ID).assertErrContains("argosy txn abort");
            run("txn abort", ID).assertFailed(CliExitCodes.USAGE, "--yes");
            run("txn abort --yes --begin-index 1", ID).assertFailed(CliExitCodes.REJECTED, "not open");
            runOk("txn abort --yes --begin-index", index, ID);

            assertThat(run("txn list -o json").items()).isEmpty();
            assertThat(runOk("consume invoices --group audit --count 1").out()).contains("after");
            assertThatThrownBy(producer::commitTransaction).isInstanceOf(KafkaException.class);
        } finally {
            producer.close(Duration.ZERO);
        }
    }
}
