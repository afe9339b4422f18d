package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.wire.testing.LongRun;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A full log rejects new messages without storing them, and still serves consumers. */
@LongRun
class DiskFullIT {

    private static final String TOPIC = "disk-full";
    private static final int BODY_BYTES = 64 << 10;

    /** The unread messages of this topic may not be deleted, so the log cannot be trimmed beyond them. */
    private static final String TRIM_BLOCKING_TOPIC = "blocks-the-trim";

    /** 10 MiB. With the second backlog, this exceeds the 16 MiB that the broker saves for {@code refuse} topics. */
    private static final int TRIM_BLOCKING_MESSAGES = 160;

    private static final int SECOND_BACKLOG_MESSAGES = 104;

    @AutoClose
    private static TestCluster cluster;

    private int sentCount;

    @BeforeAll
    static void startCluster() {
        cluster = TestCluster.start(
                "disk-full", Map.of("ARGOSY_RAFT_SEGMENT_SIZE", "1MiB", "ARGOSY_RAFT_MAX_BYTES", "16MiB"));
    }

    @Test
    void fullLogRejectsSendsButServesConsumersUntilSpaceIsFreed() {
        cluster.runCli("topic", "create", TRIM_BLOCKING_TOPIC, "--queues", "1");
        List<String> blocking = IntStream.range(0, TRIM_BLOCKING_MESSAGES)
                .mapToObj(i -> "B" + i)
                .toList();
        List<String> acknowledged = new ArrayList<>();
        try (RawGrpcClient client = new RawGrpcClient(cluster.replicaAddress(cluster.awaitLeader()), "full-sender")) {
            // Only the messages that a consumer group has yet to read block the trim.
            assertThat(send(client, TRIM_BLOCKING_TOPIC, "first").getCode()).isEqualTo(Code.OK);
            assertThat(consumeUpTo(TRIM_BLOCKING_TOPIC, "first")).containsExactly("first");
            blocking.forEach(id ->
                    assertThat(send(client, TRIM_BLOCKING_TOPIC, id).getCode()).isEqualTo(Code.OK));

            // A refuse topic would have rejected these sends at its share, so the policy is set afterwards.
            cluster.runCli("topic", "alter", TRIM_BLOCKING_TOPIC, "--when-full", "refuse");
            fillTopic(client, "turns-the-log-over", 400);
            fillTopic(client, "second-backlog", SECOND_BACKLOG_MESSAGES);
            cluster.runCli("topic", "alter", "second-backlog", "--when-full", "refuse");

            // Sends are also rejected while a trim is merely late. They resume until the trim is blocked.
            String reason = await().until(
                            () -> sendUntilRejected(client, acknowledged), text -> text.contains("--when-full refuse"));
            assertThat(reason).contains("log full", "raft.maxBytes").doesNotContain(TRIM_BLOCKING_TOPIC);
            assertThat(ids(client)).isEqualTo(acknowledged);
            assertThat(consumeUpTo(TOPIC, lastId(acknowledged))).isEqualTo(acknowledged);

            assertThat(consumeUpTo(TRIM_BLOCKING_TOPIC, lastId(blocking))).isEqualTo(blocking);
            await().until(() -> send(client, TOPIC, "after").getCode() == Code.OK);
        }
    }

    private static void fillTopic(RawGrpcClient client, String topic, int messages) {
        for (int i = 0; i < messages; i++) {
            String id = topic + i;
            await().pollDelay(Duration.ZERO).until(() -> send(client, topic, id).getCode() == Code.OK);
        }
    }

    private static String lastId(List<String> ids) {
        return ids.get(ids.size() - 1);
    }

    /** Returns the error message. Each send has its own ID, so a stored rejected message would be noticed. */
    private String sendUntilRejected(RawGrpcClient client, List<String> acknowledged) {
        for (int i = 0; i < 3000; i++) {
            String id = "M" + sentCount++;
            Status status = send(client, TOPIC, id);
            if (status.getCode() != Code.OK) {
                assertThat(status.getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
                // The broker rejects sends at 90% of the limit. If that check is late, Raft rejects them at the limit.
                assertThat(status.getMessage()).containsAnyOf("log full", "disk full");
                return status.getMessage();
            }
            acknowledged.add(id);
        }
        throw new AssertionError("the log took " + acknowledged.size() + " messages and is not full");
    }

    private static Status send(RawGrpcClient client, String topic, String id) {
        SendMessageResponse response = client.send(RawGrpcClient.message(topic, id, "")
                .setBody(ByteString.copyFrom("x".repeat(BODY_BYTES), StandardCharsets.US_ASCII))
                .build());
        return response.getStatus();
    }

    private static List<String> ids(RawGrpcClient client) {
        return client.readQueue(TOPIC, 0).stream()
                .map(message -> message.getSystemProperties().getMessageId())
                .toList();
    }

    private static List<String> consumeUpTo(String topic, String lastId) {
        List<String> ids = new ArrayList<>();
        try (ArgosyClient client = cluster.newClient();
                SimpleConsumer consumer = client.simpleConsumer(topic + "-readers")
                        .subscribe(topic)
                        .build()) {
            while (ids.isEmpty() || !lastId(ids).equals(lastId)) {
                List<ReceivedMessage> messages = consumer.receive(32, Duration.ofSeconds(60));
                assertThat(messages).as("messages behind " + ids).isNotEmpty();
                consumer.ack(messages);
                messages.forEach(message -> ids.add(message.messageId()));
            }
        }
        return ids;
    }
}
