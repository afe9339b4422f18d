package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import apache.rocketmq.v2.Code;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Real consumers of all protocols run through a forced recovery that undoes messages which they have read. */
@LongRun
class ConsumersRecoverIT {

    private static final String TOPIC = "undone";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration INVISIBLE = Duration.ofHours(1);
    /** A remoting consumer can wait for a route refresh, a heartbeat and a rebalance. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @AutoClose
    private final TestCluster cluster = TestCluster.start("consumers-recover");

    private final Map<String, Supplier<List<String>>> consumers = new TreeMap<>();

    @Test
    void noConsumerSkipsAMessageThatIsAcknowledgedAfterTheRecovery() {
        cluster.runCli("topic", "create", TOPIC, "--queues", "1");
        try (ArgosyClient client = cluster.newClient();
                PullConsumer pull = client.pullConsumer("pull").build();
                SimpleConsumer simple = client.simpleConsumer("simple")
                        .subscribe(TOPIC)
                        .awaitDuration(Duration.ofSeconds(1))
                        .build();
                var member = kafkaConsumer("member");
                var assigned = kafkaConsumer("assigned");
                var version4 = cluster.remotingClient("4.9.8", "broadcast=true");
                var version5 = cluster.remotingClient("5.3.3")) {
            pull.assignTopic(TOPIC);
            member.subscribe(List.of(TOPIC));
            assigned.assign(List.of(PARTITION));
            version4.request("consuming", "consume", "broadcast", TOPIC);
            version5.request("consuming", "consume", "push", TOPIC);
            version5.request("consuming", "lite", "lite", TOPIC);
            consumers.put("pull", () -> bodies(pull.poll(POLL)));
            consumers.put("member", () -> poll(member));
            consumers.put("assigned", () -> poll(assigned));
            consumers.put("broadcast", () -> version4.receivedBodies("broadcast"));
            consumers.put("push", () -> version5.receivedBodies("push"));
            consumers.put("lite", () -> version5.receivedBodies("lite"));
            // A broadcast consumer starts at the end.
            await().pollInterval(Duration.ofSeconds(1))
                    .until(() -> !send("probe", 1).isEmpty()
                            && !version4.receivedBodies("broadcast").isEmpty());
            awaitReceived(send("kept", 5));
            long keptEnd = assigned.position(PARTITION);
            long committed = await().until(() -> cluster.commitIndex(cluster.awaitLeader()), index -> index > 0);
            await().until(() -> cluster.commitIndex(1) >= committed);

            cluster.kill(1);
            cluster.awaitReadyLeader(List.of(2, 3));
            awaitReceived(send("undone", 10));
            List<ReceivedMessage> leased =
                    await().until(() -> simple.receive(32, INVISIBLE), messages -> !messages.isEmpty());
            recoverFromReplica1();
            List<String> acknowledged = send("new", 20);

            assigned.commitSync();
            assertThat(assigned.committed(Set.of(PARTITION)).values())
                    .allSatisfy(offset -> assertThat(offset.offset()).isLessThanOrEqualTo(keptEnd));
            assertThatThrownBy(() -> simple.ack(leased))
                    .isInstanceOfSatisfying(
                            ArgosyException.class,
                            error -> assertThat(error.code())
                                    .as(error.toString())
                                    .isEqualTo(Code.INVALID_RECEIPT_HANDLE_VALUE));
            consumers.put("simple", () -> bodies(simple.receive(32, INVISIBLE)));
            awaitReceived(acknowledged);
        }
    }

    private void recoverFromReplica1() {
        cluster.kill(2);
        cluster.kill(3);
        cluster.runCli(
                "raft",
                "recover",
                "--data=" + cluster.replicaDirectory(1),
                "--dead=2=" + cluster.peerAddress(2),
                "--dead=3=" + cluster.peerAddress(3),
                "--execute",
                "--group=g1");
        cluster.restart(1);
    }

    private void awaitReceived(List<String> bodies) {
        consumers.forEach((name, consumer) -> {
            Set<String> received = new HashSet<>();
            await().atMost(TIMEOUT).untilAsserted(() -> {
                received.addAll(consumer.get());
                assertThat(received).as(name).containsAll(bodies);
            });
        });
    }

    private List<String> send(String prefix, int count) {
        List<String> bodies =
                IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
        try (ArgosyClient client = cluster.newClient();
                Producer producer = client.producer().build()) {
            bodies.forEach(body ->
                    producer.send(Message.builder(TOPIC, body.getBytes(UTF_8)).build()));
        }
        return bodies;
    }

    private KafkaConsumer<String, String> kafkaConsumer(String group) {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        cluster.replicaAddress(1),
                        "group.id",
                        group,
                        "auto.offset.reset",
                        "earliest"),
                new StringDeserializer(),
                new StringDeserializer());
    }

    private static List<String> poll(KafkaConsumer<String, String> consumer) {
        List<String> values = new ArrayList<>();
        consumer.poll(POLL).forEach(record -> values.add(record.value()));
        return values;
    }

    private static List<String> bodies(List<ReceivedMessage> messages) {
        return messages.stream()
                .map(message -> new String(message.body(), UTF_8))
                .toList();
    }
}
