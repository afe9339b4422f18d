package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.PullConsumer;
import io.argosy.client.SendReceipt;
import io.argosy.proto.v1.User;
import io.argosy.wire.auth.ClusterSecret;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users with quotas, and others beside them, in one cluster. Each test has a user of its own to hold back. */
class QuotasTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** A call waits for its quota as long as its client gives it: that is 3 s with official clients. */
    private static final Duration USUAL_TIMEOUT = Duration.ofSeconds(3);

    private static final String SECRET = "s3cret";

    @TempDir
    private static Path folder;

    private static LocalCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(folder, 1);
        List<User.Builder> users = List.of(
                User.newBuilder().setName("noisy").setMessagesIn(5),
                User.newBuilder().setName("quiet").setMessagesIn(1_000_000),
                User.newBuilder().setName("streams").setMessagesIn(20).setMessagesOut(20),
                User.newBuilder().setName("eager").setMessagesIn(5),
                User.newBuilder().setName("narrow").setConnections(1));
        users.forEach(user -> user.setSuperuser(true));
        new SharedTable(cluster, 1)
                .replace(AccessSettings.withUsers(ClusterSecret.load(cluster.secretFile), SECRET, users)
                        .build());
        // The first official client in a JVM is slow, so a patient one begins.
        OfficialOrders quiet = new OfficialOrders(cluster.endpoints(), "quiet", SECRET);
        try (Producer producer = quiet.producer()) {
            quiet.send(producer, 0, 1);
        }
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static ArgosyClient client(String user) {
        return ArgosyClient.builder()
                .endpoints(cluster.endpoints())
                .accessKey(user, SECRET)
                .build();
    }

    private static double count(String what, String user, String quota) throws Exception {
        URI metrics = URI.create("http://" + cluster.broker(1).opsAddress() + "/metrics");
        String series = "argosy_user_" + what + "_total{quota=\"" + quota + "\",user=\"" + user + "\"} ";
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(metrics).build(), HttpResponse.BodyHandlers.ofString())
                .body()
                .lines()
                .filter(line -> line.startsWith(series))
                .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + series));
    }

    @Test
    void aNoisyUserIsHeldBackAndAQuietOneIsNot() throws Exception {
        OfficialOrders noisy = new OfficialOrders(cluster.endpoints(), "noisy", SECRET, USUAL_TIMEOUT);
        OfficialOrders quiet = new OfficialOrders(cluster.endpoints(), "quiet", SECRET);
        try (Producer few = quiet.producer();
                Producer many = noisy.producer()) {
            List<CompletableFuture<?>> flood = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                flood.add(many.sendAsync(noisy.message(i)));
            }

            quiet.send(few, 0, 50);

            assertThat(count("slowed", "quiet", "messages-in")).isZero();
            assertThat(count("refused", "quiet", "messages-in")).isZero();
            await().atMost(PATIENCE).until(() -> flood.stream().allMatch(CompletableFuture::isDone));
            assertThat(flood)
                    .anySatisfy(sent -> assertThatThrownBy(sent::get)
                            .hasStackTraceContaining("user 'noisy' has used up its quota messages-in: 5 a second"));
            assertThat(count("slowed", "noisy", "messages-in")).isPositive();
            assertThat(count("refused", "noisy", "messages-in")).isPositive();
        }
    }

    @Test
    void streamsAreSlowedAndLoseNothing() throws Exception {
        try (ArgosyClient client = client("streams");
                io.argosy.client.Producer producer = client.producer().build();
                PullConsumer consumer = client.pullConsumer("pullers").build()) {
            // A slow machine pays off the quota's debt between two batches, so each round has twice as many messages.
            int round = 25;
            do {
                assertThat(round).as("the streams are never slowed").isLessThan(1000);
                for (int batch = 0; batch < 3; batch++) {
                    List<CompletableFuture<SendReceipt>> sent = new ArrayList<>();
                    for (int i = 0; i < round; i++) {
                        sent.add(producer.sendAsync(Message.of("streamed", new byte[10])));
                    }
                    sent.forEach(CompletableFuture::join);
                }
                if (round == 25) {
                    consumer.assignTopic("streamed");
                }
                int expected = 3 * round;
                List<Object> read = new ArrayList<>();
                await().atMost(PATIENCE).until(() -> {
                    read.addAll(consumer.poll(Duration.ofSeconds(1)));
                    return read.size() >= expected;
                });
                assertThat(read).hasSize(expected);
                round *= 2;
            } while (count("slowed", "streams", "messages-in") == 0 || count("slowed", "streams", "messages-out") == 0);
        }
    }

    /** A client takes a server for dead that leaves a batch without any answer for three seconds. */
    @Test
    void batchesThatWaitLongAreAnsweredThatTheyMustComeAgain() throws Exception {
        sendToManyTopics("quiet"); // It makes them.
        sendToManyTopics("eager");
        assertThat(count("refused", "eager", "messages-in")).isPositive();
    }

    /** All at once, and each in a batch of its own. */
    private static void sendToManyTopics(String user) {
        try (ArgosyClient client = client(user);
                io.argosy.client.Producer producer =
                        client.producer().inFlight(40, 1 << 20).build()) {
            List<CompletableFuture<SendReceipt>> sent = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                sent.add(producer.sendAsync(Message.of("topic-" + i, new byte[10])));
            }
            sent.forEach(CompletableFuture::join);
        }
    }

    @Test
    void aUserHasSoManyConnectionsAndIsToldSo() throws Exception {
        OfficialOrders narrow = new OfficialOrders(cluster.endpoints(), "narrow", SECRET, USUAL_TIMEOUT);
        OfficialOrders patient = new OfficialOrders(cluster.endpoints(), "narrow", SECRET);
        try (Producer first = patient.producer()) {
            narrow.send(first, 0, 1);
            try (Producer second = narrow.producer()) {
                assertThatThrownBy(() -> narrow.send(second, 1, 2))
                        .hasStackTraceContaining("quota connections: 1 to each broker");
            }
            narrow.send(first, 2, 3);
        }
        try (Producer third = patient.producer()) {
            await().atMost(PATIENCE).ignoreExceptions().until(() -> {
                narrow.send(third, 3, 4);
                return true;
            });
        }
    }
}
