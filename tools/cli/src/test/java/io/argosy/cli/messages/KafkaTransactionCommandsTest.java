package io.argosy.cli.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.TestClusters;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

final class KafkaTransactionCommandsTest extends ClusterPerClass {

    private static final String ID = "billing's job";

    @Test
    void transactionThatHoldsBackAConsumerGroupIsNamedListedAndAborted() throws Exception {
        runOk("topic create invoices --queues 1");
        runOk("produce invoices -m before");
        var producer = new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        cluster.kafkaBootstrapServers(),
                        "transactional.id",
                        ID,
                        "transaction.timeout.ms",
                        600_000),
                new StringSerializer(),
                new StringSerializer());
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
