package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.wire.testing.LongRun;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@LongRun
final class KafkaGroupFailoverTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int QUEUES = 4;
    private static final int MESSAGES_PER_ROUND = 20;

    private final List<String> received = new ArrayList<>();
    private final List<String> sent = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(classes = {RangeAssignor.class, CooperativeStickyAssignor.class})
    void leaderChangesAndTheRestartOfAStaticMemberCauseNoRebalance(Class<?> assignor, @TempDir Path directory)
            throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 3)) {
            cluster.admin(cluster.awaitLeader())
                    .createTopic(CreateTopicRequest.newBuilder()
                            .setName("orders")
                            .setQueueCount(QUEUES)
                            .build());
            Map<String, Object> settings = new HashMap<>(Map.of(
                    "bootstrap.servers",
                    IntStream.rangeClosed(1, 3)
                            .mapToObj(id -> cluster.broker(id).clientAddress().toString())
                            .toList(),
                    "group.id",
                    "billing",
                    "auto.offset.reset",
                    "earliest",
                    "enable.auto.commit",
                    false,
                    "heartbeat.interval.ms",
                    200,
                    "session.timeout.ms",
                    300_000,
                    "partition.assignment.strategy",
                    List.of(assignor)));
            cluster.awaitApplied();
            try (var dynamic = subscribe(settings)) {
                pollUntil(List.of(dynamic), () -> dynamic.assignment().size() == QUEUES);
                settings.put("group.instance.id", "static");
                int generation;
                try (var fixed = subscribe(settings)) {
                    var both = List.of(dynamic, fixed);
                    pollUntil(
                            both,
                            () -> fixed.assignment().size() == QUEUES / 2
                                    && dynamic.groupMetadata().generationId()
                                            == fixed.groupMetadata().generationId());
                    generation = fixed.groupMetadata().generationId();
                    sendAndConsume(cluster, both);
                    cluster.transferLeadership(cluster.awaitLeader() % 3 + 1);
                    sendAndConsume(cluster, both);
                }
                try (var restarted = subscribe(settings)) {
                    var both = List.of(dynamic, restarted);
                    pollUntil(both, () -> !restarted.assignment().isEmpty());
                    cluster.stopBroker(cluster.awaitLeader());
                    sendAndConsume(cluster, both);

                    assertThat(both)
                            .allMatch(consumer -> consumer.groupMetadata().generationId() == generation);
                    var groups = cluster.broker(cluster.awaitLeader())
                            .leader()
                            .state()
                            .consumerGroups();
                    assertThat(groups.generation("billing").number()).isEqualTo(generation);
                    assertThat(groups.group("billing").orElseThrow().queues())
                            .allMatch(queue -> queue.unreadCount() == 0);
                }
            }
        }
    }

    private static KafkaConsumer<String, String> subscribe(Map<String, Object> settings) {
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("orders"));
        return consumer;
    }

    private void sendAndConsume(LocalCluster cluster, List<KafkaConsumer<String, String>> consumers) {
        try (ArgosyClient client = cluster.client();
                var producer = client.producer().build()) {
            for (int i = 0; i < MESSAGES_PER_ROUND; i++) {
                String body = "order " + sent.size();
                producer.send(Message.builder("orders", body.getBytes(StandardCharsets.UTF_8))
                        .queueIndex(i % QUEUES)
                        .build());
                sent.add(body);
            }
        }
        pollUntil(consumers, () -> received.size() >= sent.size());
        assertThat(received).containsExactlyInAnyOrderElementsOf(sent);
        consumers.forEach(KafkaConsumer::commitSync);
    }

    private void pollUntil(List<KafkaConsumer<String, String>> consumers, BooleanSupplier done) {
        await().atMost(TIMEOUT).pollInSameThread().until(() -> {
            consumers.forEach(
                    consumer -> consumer.poll(Duration.ofMillis(50)).forEach(record -> received.add(record.value())));
            return done.getAsBoolean();
        });
    }
}
