package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.server.remoting.RemotingSocket.PULL_CODE;
import static io.argosy.server.remoting.RemotingSocket.SEND_CODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.User;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.server.remoting.RemotingSocket.Stored;
import io.argosy.wire.auth.ClusterSecret;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The first pull of a remoting connection is forwarded, and later ones can be served directly. Each test has its own topic. */
class RemotingPullsTest {

    private static final String SECRET = "s3cret";
    private static final Map<String, String> LONG_POLL = Map.of("sysFlag", "2", "suspendTimeoutMillis", "20000");

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(directory, 3);
        List<User.Builder> users = List.of(
                User.newBuilder().setName("app").setSuperuser(true),
                User.newBuilder().setName("limited").setSuperuser(true).setMessagesOut(1000),
                User.newBuilder().setName("stranger"));
        ClusterSettings.Builder settings = AccessSettings.withUsers(
                        ClusterSecret.load(cluster.secretFile), SECRET, users)
                .addNamespaces("shop");
        new ClusterSettingsFixture(cluster).replace(settings.build());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void directPullHasTheResponseAndTheMetricsOfAForwardedOne() throws Exception {
        int leader = cluster.awaitLeader();
        Map<String, String> inShop = Map.of("nsd", "true", "ns", "shop", "maxMsgNums", "100");
        send("same", 40, inShop);
        double deliveredBefore = metric(leader, "argosy_deliver_total");
        try (RemotingSocket consumer = connect(leader, "app")) {
            ReceivedFrame forwarded = pull(consumer, "same", 0, inShop);
            ReceivedFrame direct = pull(consumer, "same", 0, inShop);

            assertThat(forwarded.messages()).hasSize(32);
            assertThat(direct.body()).isEqualTo(forwarded.body());
            assertThat(direct.fields()).isEqualTo(forwarded.fields());
            assertThat(metric(leader, "argosy_deliver_total")).isEqualTo(deliveredBefore + 64);
        }
    }

    @Test
    void directPullIsRejectedLikeAForwardedOne() throws Exception {
        int leader = cluster.awaitLeader();
        send("secret", 1, Map.of());
        try (RemotingSocket stranger = connect(leader, "stranger")) {
            ReceivedFrame forwarded = pull(stranger, "secret", 0, Map.of());
            double rejectedBefore = metric(leader, "argosy_refused_total");
            ReceivedFrame direct = pull(stranger, "secret", 0, Map.of());

            assertThat(direct.code()).isEqualTo(RemotingResponseCode.NO_PERMISSION);
            assertThat(direct.remark()).isEqualTo(forwarded.remark());
            assertThat(metric(leader, "argosy_refused_total")).isEqualTo(rejectedBefore + 1);
        }
    }

    @Test
    void everyPullOfAUserWithAQuotaIsCharged() throws Exception {
        int leader = cluster.awaitLeader();
        send("metered", 32, Map.of());
        for (int replica : List.of(leader, leader % 3 + 1)) {
            double throttledBefore = metric(leader, "argosy_user_slowed_total");
            try (RemotingSocket consumer = connect(replica, "limited")) {
                await().untilAsserted(() -> {
                    for (int pulls = 0; pulls < 40; pulls++) {
                        assertThat(pull(consumer, "metered", 0, Map.of()).messages())
                                .hasSize(32);
                    }
                    assertThat(metric(leader, "argosy_user_slowed_total")).isGreaterThan(throttledBefore);
                });
            }
        }
    }

    @Test
    void waitingPullContinuesAtTheNextLeader() throws Exception {
        int leader = cluster.awaitLeader();
        send("moved", 1, Map.of());
        try (RemotingSocket consumer = connect(leader, "app")) {
            assertThat(offsets(pull(consumer, "moved", 0, Map.of()))).containsExactly(0L);
            startLongPoll(consumer, "moved", 1);
            assertThat(pull(consumer, "moved", 1, Map.of()).code()).isEqualTo(RemotingResponseCode.NO_MESSAGE);

            cluster.transferLeadership(leader % 3 + 1);
            send("moved", 1, Map.of());

            assertThat(offsets(consumer.nextFrame())).containsExactly(1L);
        }
    }

    @Test
    void closedConnectionEndsItsWaitingPulls() throws Exception {
        int leader = cluster.awaitLeader();
        send("crowded", 1, Map.of());
        Map<String, String> briefPoll = Map.of("sysFlag", "2", "suspendTimeoutMillis", "500");
        try (RemotingSocket other = connect(leader, "app")) {
            try (RemotingSocket crowd = connect(leader, "app")) {
                pull(crowd, "crowded", 0, Map.of());
                for (int i = 0; i <= ConsumeConfig.DEFAULT.longPollsPerSubscriptionMax(); i++) {
                    startLongPoll(crowd, "crowded", 1);
                }
                assertThat(crowd.nextFrame().remark()).contains("too many pull requests are waiting");
            }
            double endedBefore = metric(leader, "argosy_call_latency_seconds_count");

            await().until(() -> pull(other, "crowded", 1, briefPoll).code() == RemotingResponseCode.NO_MESSAGE);

            assertThat(metric(leader, "argosy_call_latency_seconds_count"))
                    .as("responses, among which are none to the cancelled pulls")
                    .isLessThan(endedBefore + ConsumeConfig.DEFAULT.longPollsPerSubscriptionMax());
        }
    }

    @Test
    void pauseRejectsTheNextPull() throws Exception {
        int leader = cluster.awaitLeader();
        send("paused", 2, Map.of());
        try (RemotingSocket consumer = connect(leader, "app")) {
            assertThat(offsets(pull(consumer, "paused", 0, Map.of()))).containsExactly(0L, 1L);

            pause("paused");

            assertThat(pull(consumer, "paused", 2, Map.of()).remark()).contains("paused");
        }
    }

    @Test
    void followerServesABacklogAndItsWaitingPullContinuesAtTheNextLeader() throws Exception {
        int leader = cluster.awaitLeader();
        int follower = leader % 3 + 1;
        send("backlog", 8, Map.of());
        Map<String, String> two = Map.of("maxMsgNums", "2");
        double deliveredBefore = metric(follower, "argosy_deliver_total");
        try (RemotingSocket consumer = connect(follower, "app")) {
            // A slow machine can let each permit expire.
            await().untilAsserted(() -> {
                for (long offset = 0; offset < 8; offset += 2) {
                    assertThat(offsets(pull(consumer, "backlog", offset, two))).containsExactly(offset, offset + 1);
                }
                assertThat(metric(follower, "argosy_deliver_total")).isGreaterThan(deliveredBefore);
            });
            startLongPoll(consumer, "backlog", 8);

            cluster.transferLeadership(follower % 3 + 1);
            send("backlog", 1, Map.of());

            assertThat(offsets(consumer.nextFrame())).containsExactly(8L);
        }
    }

    @Test
    void followerForwardsEveryPullOfARetryTopic() throws Exception {
        int follower = cluster.awaitLeader() % 3 + 1;
        send("%RETRY%retried", 8, Map.of());
        Map<String, String> fields = new HashMap<>(pullFields("%RETRY%retried", 0, Map.of("maxMsgNums", "2")));
        fields.put("consumerGroup", "retried");
        double deliveredBefore = metric(follower, "argosy_deliver_total");
        try (RemotingSocket consumer = connect(follower, "app")) {
            await().untilAsserted(() -> {
                cluster.advanceTime(Duration.ofSeconds(10));
                for (long offset = 0; offset < 8; offset += 2) {
                    fields.put("queueOffset", Long.toString(offset));
                    assertThat(offsets(consumer.call(PULL_CODE, fields, ""))).containsExactly(offset, offset + 1);
                }
            });
        }
        assertThat(metric(follower, "argosy_deliver_total")).isEqualTo(deliveredBefore);
    }

    private static void pause(String group) throws Exception {
        var pause = ConfigureGroupRequest.newBuilder()
                .setName(group)
                .setCreate(true)
                .setPauseMillis(3_600_000);
        assertOk(cluster.admin(cluster.awaitLeader())
                .configureGroup(pause.build())
                .getStatus());
    }

    private static RemotingSocket connect(int replica, String user) throws IOException {
        return new RemotingSocket(cluster.config(replica).listen().client().port(), user, SECRET);
    }

    /** Stores messages in queue 0, and waits until all replicas have them. */
    private static void send(String topic, int count, Map<String, String> more) throws IOException {
        Map<String, String> fields = RemotingSocket.sendRequestFields(topic, "queueId", "0");
        fields.putAll(more);
        try (RemotingSocket producer = connect(cluster.awaitLeader(), "app")) {
            for (int i = 0; i < count; i++) {
                ReceivedFrame response = producer.call(SEND_CODE, fields, "body " + i);
                assertThat(response.code()).as(response.remark()).isZero();
            }
        }
        cluster.awaitApplied();
    }

    /** The consumer group has the name of the topic. */
    private static Map<String, String> pullFields(String topic, long offset, Map<String, String> more) {
        Map<String, String> fields = new HashMap<>(more);
        fields.putAll(
                Map.of("consumerGroup", topic, "topic", topic, "queueId", "0", "queueOffset", Long.toString(offset)));
        return fields;
    }

    private static ReceivedFrame pull(RemotingSocket by, String topic, long offset, Map<String, String> more)
            throws IOException {
        return by.call(PULL_CODE, pullFields(topic, offset, more), "");
    }

    private static void startLongPoll(RemotingSocket by, String topic, long offset) throws IOException {
        by.send(PULL_CODE, pullFields(topic, offset, LONG_POLL), ByteString.EMPTY);
    }

    private static List<Long> offsets(ReceivedFrame response) {
        assertThat(response.code()).as(response.remark()).isZero();
        return response.messages().stream().map(Stored::queueOffset).toList();
    }

    /** Returns the sum of the metric's series. */
    private static double metric(int replica, String name) throws Exception {
        return ServedMetrics.of(ServedMetrics.scrape(cluster.broker(replica).opsAddress())).values(name).stream()
                .mapToDouble(Double::doubleValue)
                .sum();
    }
}
