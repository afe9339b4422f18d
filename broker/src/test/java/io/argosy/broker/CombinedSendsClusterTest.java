package io.argosy.broker;

import static io.argosy.server.remoting.RemotingSocket.PULL_CODE;
import static io.argosy.server.remoting.RemotingSocket.SEND_CODE;
import static io.argosy.server.remoting.RemotingSocket.sendRequestFields;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.User;
import io.argosy.raft.LogEntry;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.testing.Background;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Remoting producers that write many sends before they read a response. */
class CombinedSendsClusterTest {

    private static final String SECRET = "s3cret";
    private static final int MESSAGES_PER_SECOND = 5;

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;

    private int frameCount;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(directory, 3);
        List<User.Builder> users = List.of(
                User.newBuilder().setName("app").setSuperuser(true),
                User.newBuilder().setName("limited").setSuperuser(true).setMessagesIn(MESSAGES_PER_SECOND));
        new ClusterSettingsFixture(cluster)
                .replace(AccessSettings.withUsers(ClusterSecret.load(cluster.secretFile), SECRET, users)
                        .build());
        cluster.awaitApplied();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static RemotingSocket connect(int replica, String user) throws IOException {
        return new RemotingSocket(cluster.config(replica).listen().client().port(), user, SECRET);
    }

    private RemotingFrame send(String user, String topic, String body, String... fields) {
        ByteString bytes = ByteString.copyFromUtf8(body);
        Map<String, String> all = sendRequestFields(topic, fields);
        all = user.isEmpty() ? all : RemotingSocket.signedFields(user, SECRET, all, bytes);
        return new RemotingFrame(true, SEND_CODE, 0, 409, 1_000 + frameCount++, 0, "", all, bytes);
    }

    private RemotingFrame[] numberedSends(String user, String topic, int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> send(user, topic, "m" + i))
                .toArray(RemotingFrame[]::new);
    }

    /** Returns the responses in the order of their requests. */
    private static List<ReceivedFrame> readResponses(RemotingSocket client, int count) throws IOException {
        List<ReceivedFrame> responses = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            responses.add(client.nextFrame());
        }
        responses.sort(Comparator.comparingInt(ReceivedFrame::opaque));
        return responses;
    }

    private static void createTopic(RemotingSocket client, String topic) throws IOException {
        assertThat(client.call(SEND_CODE, sendRequestFields(topic, "queueId", "1"), "first")
                        .code())
                .isZero();
    }

    private static long metric(int replica, String series) throws IOException {
        return KafkaFrameFuzzer.metrics(cluster.broker(replica).opsAddress().port())
                .lines()
                .filter(line -> line.startsWith(series + ' '))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(series.length())))
                .sum();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void everyKindOfSendKeepsItsResultAndItsMetrics(boolean atLeader) throws Exception {
        int leader = cluster.awaitLeader();
        String topic = "kinds-" + atLeader;
        String rejected = "argosy_refused_total{method=\"SendMessage\",reason=\"NOT_FOUND\"}";
        String answered = "argosy_call_latency_seconds_count{method=\"SendMessage\"}";
        try (RemotingSocket client = connect(atLeader ? leader : leader % 3 + 1, "app")) {
            createTopic(client, topic);
            long rejectedBefore = metric(leader, rejected);
            long answeredBefore = metric(leader, answered);

            client.write(
                    send("app", topic, "a"),
                    send("app", topic, "no queue", "queueId", "999"),
                    send("app", topic, "no queue", "queueId", "998"),
                    send("app", topic, "delayed", "properties", RemotingSocket.properties(Map.of("DELAY", "5"))),
                    send("app", topic, "half", "sysFlag", "4"),
                    send("app", "%RETRY%" + topic, "retry"),
                    send("app", "%RETRY%" + topic, "retry"),
                    send("app", topic, "b"));
            List<ReceivedFrame> responses = readResponses(client, 8);

            int error = RemotingResponseCode.ERROR;
            assertThat(responses).extracting(ReceivedFrame::code).containsExactly(0, error, error, 0, 0, 0, 0, 0);
            assertThat(IntStream.of(0, 7, 5, 6).mapToObj(i -> responses.get(i).field("queueOffset")))
                    .containsExactly("0", "1", "0", "1");
            assertThat(responses.get(3).field("recallHandle")).isNotEmpty();
            assertThat(responses.get(4).field("msgId"))
                    .isNotEqualTo(responses.get(3).field("msgId"));
            assertThat(metric(leader, rejected) - rejectedBefore).isEqualTo(2);
            assertThat(metric(leader, answered) - answeredBefore).isEqualTo(8);
        }
    }

    @Test
    void sendsOfAClientThatDisconnectsWithoutWaitingAreStored() throws Exception {
        int leader = cluster.awaitLeader();
        for (int round = 0; round < 10; round++) {
            String topic = "gone-" + round;
            try (RemotingSocket client = connect(leader, "app")) {
                createTopic(client, topic);
                client.write(numberedSends("app", topic, 0, 20));
            }

            try (RemotingSocket reader = connect(leader, "app")) {
                await().untilAsserted(
                                () -> assertThat(storedNumbers(reader, topic)).hasSize(20));
            }
        }
    }

    @Test
    void burstDoesNotPassAQuotaAsOneRequest() throws Exception {
        try (RemotingSocket client = connect(cluster.awaitLeader() % 3 + 1, "limited")) {
            client.write(numberedSends("limited", "limited", 0, 200));

            assertThat(readResponses(client, 200))
                    .extracting(ReceivedFrame::code)
                    .startsWith(0, 0, 0)
                    .filteredOn(code -> code == RemotingResponseCode.BUSY)
                    .hasSizeGreaterThan(150);
        }
    }

    /** A send may fail if the transfer takes longer than its timeout, but it is never stored twice or out of order. */
    @Test
    void sendsAreStoredOnceAndInOrderThroughLeaderChanges() throws Exception {
        int first = cluster.awaitLeader();
        List<ReceivedFrame> responses = new ArrayList<>();
        try (RemotingSocket client = connect(first, "app")) {
            createTopic(client, "failover");
            for (int to : List.of(first % 3 + 1, (first + 1) % 3 + 1, first)) {
                FutureTask<Integer> transfer = new FutureTask<>(() -> {
                    cluster.transferLeadership(to);
                    return to;
                });
                Background.THREADS.execute(transfer);
                while (!transfer.isDone()) {
                    client.write(numberedSends("app", "failover", responses.size(), responses.size() + 100));
                    responses.addAll(readResponses(client, 100));
                }
                transfer.get();
            }

            List<Integer> stored = storedNumbers(client, "failover");
            assertThat(stored).isNotEmpty().isSorted().doesNotHaveDuplicates();
            for (int i = 0; i < responses.size(); i++) {
                if (responses.get(i).code() == RemotingResponseCode.SUCCESS) {
                    assertThat(stored.get(Integer.parseInt(responses.get(i).field("queueOffset"))))
                            .isEqualTo(i);
                }
            }
        }
    }

    private static List<Integer> storedNumbers(RemotingSocket client, String topic) throws IOException {
        List<Integer> numbers = new ArrayList<>();
        int before;
        do {
            before = numbers.size();
            Map<String, String> pull = Map.of(
                    "consumerGroup",
                    "TOOLS_CONSUMER",
                    "topic",
                    topic,
                    "queueId",
                    "0",
                    "queueOffset",
                    Integer.toString(before),
                    "maxMsgNums",
                    "1000");
            client.call(PULL_CODE, pull, "")
                    .messages()
                    .forEach(message ->
                            numbers.add(Integer.parseInt(message.body().substring(1))));
        } while (numbers.size() > before);
        return numbers;
    }

    /** An older leader would treat combined sends as a batch, and reject all of them for one invalid message. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void sendsAreCombinedOnlyOnceAllReplicasSupportIt(boolean supported, @TempDir Path other) throws Exception {
        int level = Feature.COMBINED_SENDS.level() - (supported ? 0 : 1);
        try (LocalCluster single = LocalCluster.startAtFeatureLevel(other, level);
                RemotingSocket client =
                        new RemotingSocket(single.config(1).listen().client().port(), "", "")) {
            await().untilAsserted(() -> createTopic(client, "t"));
            var raft = single.broker(1).node();
            long before = raft.readIndex().join();

            client.write(numberedSends("", "t", 0, 3));

            assertThat(readResponses(client, 3))
                    .extracting(frame -> frame.field("queueOffset"))
                    .containsExactly("0", "1", "2");
            LogEntry firstPublish = raft.log().readBlocking(before + 1, 1 << 20).stream()
                    .filter(entry -> Command.kindOf(entry.payload()) == Command.Kind.PUBLISH)
                    .findFirst()
                    .orElseThrow();
            assertThat(PublishBatch.of(firstPublish.payload()).count()).isEqualTo(supported ? 3 : 1);
        }
    }
}
