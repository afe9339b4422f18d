package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.protocol.stream.ProduceLimits;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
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
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Users with quotas in one cluster; each test throttles a user of its own. The broker's monotonic clock is frozen, so
 * quotas refill and holds end only when a test advances it.
 */
class QuotasTest {

    private static final Duration THROTTLE_TIMEOUT = Duration.ofMillis(500);
    private static final FreezableClock CLOCK = new FreezableClock();

    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final String SECRET = "s3cret";

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(
                directory,
                CLOCK,
                new ProduceLimits(
                        ProduceLimits.DEFAULT.streamBytesMax(), ProduceLimits.DEFAULT.windowBytes(), THROTTLE_TIMEOUT));
        List<User.Builder> users = List.of(
                User.newBuilder().setName("noisy").setMessagesIn(5),
                User.newBuilder().setName("quiet").setMessagesIn(1_000_000),
                User.newBuilder().setName("streams").setMessagesIn(20).setMessagesOut(20),
                User.newBuilder().setName("ranges").setMessagesOut(20),
                User.newBuilder().setName("few-messages").setMessagesOut(5),
                User.newBuilder().setName("few-bytes").setBytesOut(500),
                User.newBuilder().setName("eager").setMessagesIn(5),
                User.newBuilder().setName("narrow").setConnections(1));
        users.forEach(user -> user.setSuperuser(true));
        new ClusterSettingsFixture(cluster)
                .replace(AccessSettings.withUsers(ClusterSecret.load(cluster.secretFile), SECRET, users)
                        .build());
        try (ArgosyClient client = client("quiet")) {
            sendBatch(client, RocketMqGrpcOrders.TOPIC, 1);
            sendBatch(client, "streamed", 1);
        }
        CLOCK.freeze();
    }

    @AfterAll
    static void stop() {
        CLOCK.resume();
        cluster.close();
    }

    private static ArgosyClient client(String user) {
        return cluster.clientBuilder().accessKey(user, SECRET).build();
    }

    private static double readQuotaMetric(String what, String user, String quota) throws Exception {
        return readMetric("argosy_user_" + what + "_total{quota=\"" + quota + "\",user=\"" + user + "\"} ");
    }

    private static double readMetric(String series) throws Exception {
        return readMetric(cluster.broker(1), series);
    }

    static double readMetric(Broker broker, String series) throws Exception {
        URI metrics = URI.create("http://" + broker.opsAddress() + "/metrics");
        return HTTP.send(HttpRequest.newBuilder(metrics).build(), HttpResponse.BodyHandlers.ofString())
                .body()
                .lines()
                .filter(line -> line.startsWith(series))
                .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + series));
    }

    /** Sends one batch. It is admitted as a whole, and the messages beyond the quota delay the user's next request. */
    private static void sendBatch(ArgosyClient client, String topic, int messages) {
        try (var producer = client.producer().linger(Duration.ofMinutes(1)).build()) {
            List<CompletableFuture<SendReceipt>> sent = new ArrayList<>();
            for (int i = 0; i < messages; i++) {
                sent.add(producer.sendAsync(message(topic)));
            }
            producer.flush();
            sent.forEach(CompletableFuture::join);
        }
    }

    private static Message message(String topic) {
        return Message.builder(topic, new byte[10]).queueIndex(0).build();
    }

    @Test
    void everyMessageOfADeliveredBatchCountsInTheQuotaAndTheMetrics() throws Exception {
        double deliveredBefore = readMetric("argosy_deliver_total ");
        try (ArgosyClient client = client("ranges")) {
            sendBatch(client, "pushed", 30);
            client.pushConsumer("pushing")
                    .subscribe("pushed")
                    .concurrency(64)
                    .listener(message -> ConsumeResult.SUCCESS)
                    .build();
            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                assertThat(readQuotaMetric("slowed", "ranges", "messages-out")).isPositive();
                assertThat(readMetric("argosy_deliver_total ")).isEqualTo(deliveredBefore + 30);
            });
        }
    }

    @ParameterizedTest
    @CsvSource({"few-messages, messages-out", "few-bytes, bytes-out"})
    void batchListenerGetsOneSecondOfItsQuotaPerResponse(String user, String quota) {
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        try (ArgosyClient client = client(user);
                var producer = client.producer().build()) {
            for (int i = 0; i < 20; i++) {
                producer.send(Message.builder(user, new byte[100]).queueIndex(0).build());
            }
            client.pushConsumer(user)
                    .subscribe(user)
                    .receivesPerGroup(1)
                    .batchListener(100, Duration.ZERO, batch -> {
                        sizes.add(batch.size());
                        return ConsumeResult.SUCCESS;
                    })
                    .build();

            await().atMost(Duration.ofMinutes(1))
                    .until(() -> !sizes.isEmpty() && readQuotaMetric("slowed", user, quota) > 0);
            assertThat(sizes).allMatch(size -> size <= 5);
        }
    }

    @Test
    void onlyTheUserOverQuotaIsThrottled() throws Exception {
        RocketMqGrpcOrders noisy = new RocketMqGrpcOrders(cluster.endpoints(), "noisy", SECRET);
        RocketMqGrpcOrders quiet = new RocketMqGrpcOrders(cluster.endpoints(), "quiet", SECRET);
        try (Producer few = quiet.producer();
                Producer many = noisy.producerWithoutRetries();
                ArgosyClient batches = client("noisy")) {
            // Five messages use up the quota, the sixth exceeds it, and the seventh waits.
            noisy.send(many, 0, 7);
            assertThat(readQuotaMetric("slowed", "noisy", "messages-in")).isEqualTo(1);
            assertThat(readQuotaMetric("refused", "noisy", "messages-in")).isZero();

            // After this batch, a send would have to wait beyond its deadline.
            CLOCK.advance(Duration.ofSeconds(1));
            sendBatch(batches, RocketMqGrpcOrders.TOPIC, 400);
            CompletableFuture<?> rejected = many.sendAsync(noisy.message(7));
            quiet.send(few, 0, 50);

            assertThatThrownBy(rejected::get)
                    .hasStackTraceContaining("user 'noisy' has used up its quota messages-in: 5 a second");
            assertThat(readQuotaMetric("refused", "noisy", "messages-in")).isPositive();
            assertThat(readQuotaMetric("slowed", "quiet", "messages-in")).isZero();
            assertThat(readQuotaMetric("refused", "quiet", "messages-in")).isZero();
        }
    }

    @Test
    void throttledStreamsLoseNoMessages() throws Exception {
        try (ArgosyClient client = client("streams");
                var producer = client.producer().build();
                PullConsumer consumer = client.pullConsumer("pullers").build()) {
            sendBatch(client, "streamed", 25);
            CompletableFuture<SendReceipt> held = producer.sendAsync(message("streamed"));
            await().until(() -> readQuotaMetric("slowed", "streams", "messages-in") == 1);
            consumer.assignTopic("streamed");
            List<Object> read = new ArrayList<>();
            await().until(() -> {
                read.addAll(consumer.poll(Duration.ofMillis(100)));
                return readQuotaMetric("slowed", "streams", "messages-out") > 0;
            });
            assertThat(held).isNotDone();

            CLOCK.advance(THROTTLE_TIMEOUT.minusNanos(1));

            held.join();
            await().untilAsserted(() -> {
                read.addAll(consumer.poll(Duration.ofMillis(100)));
                assertThat(read)
                        .as("the first message, the batch and the held message")
                        .hasSize(27);
            });
            assertThat(readQuotaMetric("refused", "streams", "messages-in")).isZero();
        }
    }

    @Test
    void throttledBatchIsRejectedOnTimeoutAndRetriedByTheClient() throws Exception {
        assertThat(ProduceLimits.DEFAULT.leaderWaitMax())
                .as("the hold must end before the default request timeout of clients")
                .isLessThan(Duration.ofSeconds(3));
        try (ArgosyClient client = client("eager");
                var producer = client.producer().build()) {
            sendBatch(client, RocketMqGrpcOrders.TOPIC, 9); // Exhausts the quota for 800 ms.
            CompletableFuture<SendReceipt> held = producer.sendAsync(message(RocketMqGrpcOrders.TOPIC));
            await().until(() -> readQuotaMetric("slowed", "eager", "messages-in") == 1);
            assertThat(readQuotaMetric("refused", "eager", "messages-in")).isZero();

            CLOCK.advance(THROTTLE_TIMEOUT);
            await().until(() -> readQuotaMetric("refused", "eager", "messages-in") == 1);
            assertThat(held).isNotDone();

            CLOCK.advance(THROTTLE_TIMEOUT);
            held.join();
        }
    }

    @Test
    void connectionQuotaIsEnforcedWithAReason() throws Exception {
        RocketMqGrpcOrders narrow = new RocketMqGrpcOrders(cluster.endpoints(), "narrow", SECRET);
        try (Producer first = narrow.producer()) {
            narrow.send(first, 0, 1);
            try (Producer second = narrow.producerWithoutRetries()) {
                assertThatThrownBy(() -> narrow.send(second, 1, 2))
                        .hasStackTraceContaining("quota connections: 1 to each broker");
            }
            narrow.send(first, 2, 3);
        }
        try (Producer third = narrow.producer()) {
            await().ignoreExceptions().until(() -> {
                narrow.send(third, 3, 4);
                return true;
            });
        }
    }
}
