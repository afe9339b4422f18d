package io.argosy.chaos;

import static io.argosy.chaos.KafkaApplications.FOREIGN_TOPIC;
import static io.argosy.chaos.RocketMqClientFactory.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the {@link KafkaApplications} against three replicas. Each is given only the address of a follower. */
@LongRun
class KafkaApplicationsIT {
    @AutoClose
    private static TestCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = TestCluster.start("kafka-applications", Map.of());
        sendForeignMessages();
    }

    /** A message that is redriven to one consumer group separates the two. Kafka clients must skip its offset. */
    private static void sendForeignMessages() throws Exception {
        cluster.runCli("topic", "create", FOREIGN_TOPIC, "--queues", "1");
        cluster.runCli("group", "create", "failing", "--attempts", "1");
        try (ArgosyClient client = cluster.newClient()) {
            client.producer().build().send(Message.of(FOREIGN_TOPIC, "first".getBytes(UTF_8)));
            var _ = client.pushConsumer("failing")
                    .subscribe(FOREIGN_TOPIC)
                    .listener(message -> ConsumeResult.FAILURE)
                    .build();
            await().until(() -> !cluster.deadLetterBodies("failing").isEmpty());
        }
        cluster.runCli("dlq", "redrive", "failing", "--only-this-group");
        try (var producer = cluster.grpcClient().producer(FOREIGN_TOPIC)) {
            producer.send(message(FOREIGN_TOPIC, "second"));
        }
        assertThat(KafkaTopics.readAll(KafkaTopics.bootstrapServers(cluster), FOREIGN_TOPIC))
                .extracting(ConsumerRecord::offset)
                .containsExactly(0L, 2L);
    }

    @ParameterizedTest
    @MethodSource("io.argosy.chaos.KafkaApplications#names")
    void behaviorMatchesKafkaExceptForTheListedDifferences(String application, @TempDir Path directory)
            throws Exception {
        String follower = cluster.replicaAddress(cluster.awaitLeader() % 3 + 1);
        KafkaApplications.RECORDING.assertArgosyMatches(
                KafkaApplications.run(application, "argosy", follower, directory), application::equals);
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("io.argosy.chaos.KafkaApplications#namesWithBothProtocols")
    void behaviorIsTheSameWithTheConsumerProtocol(String application, @TempDir Path directory) throws Exception {
        String follower = cluster.replicaAddress(cluster.awaitLeader() % 3 + 1);
        KafkaApplications.assertSameWithConsumerProtocol(
                KafkaApplications.RECORDING.argosy(), application, "argosy", follower, directory);
    }
}
