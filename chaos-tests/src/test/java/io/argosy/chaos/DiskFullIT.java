package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.chaos.faulty.FaultControlFile;
import io.argosy.chaos.faulty.FaultControlFile.FaultKind;
import io.argosy.chaos.faulty.FaultyBroker;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A full storage rejects new messages without storing them, and still serves consumers. */
@LongRun
class DiskFullIT {

    private static final String TOPIC = "disk-full";
    private static final int BODY_BYTES = 64 << 10;

    /** The unread messages of this topic may not be deleted. */
    private static final String BACKLOG_TOPIC = "undeletable";

    /** 15 MiB, which is within the topic's share of the first limit, and above 90% of the second. */
    private static final int BACKLOG_MESSAGES = 240;

    /** A lower limit that leaves undeletable messages above 80% applies only after an hour. */
    private static final Duration PAST_GRACE_PERIOD = Duration.ofMinutes(62);

    @AutoClose
    private static TestCluster cluster;

    private int sentCount;

    @BeforeAll
    static void startCluster() {
        cluster = TestCluster.start("disk-full", Map.of("ARGOSY_RAFT_MAX_BYTES", "32MiB"));
    }

    @Test
    void fullStorageRejectsSendsButServesConsumersUntilSpaceIsFreed() {
        cluster.runCli("topic", "create", BACKLOG_TOPIC, "--queues", "1", "--when-full", "refuse");
        List<String> backlog =
                IntStream.range(0, BACKLOG_MESSAGES).mapToObj(i -> "B" + i).toList();
        List<String> acknowledged = new ArrayList<>(List.of("before"));
        try (RawGrpcClient client = connectToLeader()) {
            assertThat(send(client, TOPIC, "before").getCode()).isEqualTo(Code.OK);
            backlog.forEach(
                    id -> assertThat(send(client, BACKLOG_TOPIC, id).getCode()).isEqualTo(Code.OK));
        }

        // A refuse topic stops at its share, so it fills the storage only if the limit is lowered.
        cluster.stop();
        Map<String, String> environment = new HashMap<>(FaultyBroker.environment());
        environment.put("ARGOSY_RAFT_MAX_BYTES", "16MiB");
        cluster.withEnvironment(environment).start();
        for (int replica = 1; replica <= cluster.replicaCount(); replica++) {
            FaultControlFile.of(cluster.directory(), replica).activate(FaultKind.CLOCK, PAST_GRACE_PERIOD.toMillis());
        }

        try (RawGrpcClient client = connectToLeader()) {
            assertThat(sendUntilRejected(client, acknowledged))
                    .contains("log full", "raft.maxBytes")
                    .doesNotContain(BACKLOG_TOPIC);
            assertThat(ids(client)).isEqualTo(acknowledged);
            assertThat(consumeUpTo(TOPIC, lastId(acknowledged))).isEqualTo(acknowledged);
            assertThat(send(client, TOPIC, "still-full").getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);

            assertThat(consumeUpTo(BACKLOG_TOPIC, lastId(backlog))).isEqualTo(backlog);
            await().until(() -> send(client, TOPIC, "after").getCode() == Code.OK);
        }
    }

    private static RawGrpcClient connectToLeader() {
        return new RawGrpcClient(cluster.replicaAddress(cluster.awaitLeader()), "full-sender");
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
