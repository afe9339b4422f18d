package io.argosy.chaos;

import static io.argosy.chaos.RocketMqClientFactory.bodyOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.broker.state.feature.Feature;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.proto.v2.Code;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.testing.LongRun;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Upgrades a cluster replica by replica and rotates its secret under load. No request fails and nothing is lost. */
class UpgradeIT {

    /** The long run has the machine to itself, and shows that no call exceeds the clients' default timeout. */
    private static final Duration TIMEOUT =
            LongRun.ENABLED ? TestCluster.DEFAULT_REQUEST_TIMEOUT : TestCluster.REQUEST_TIMEOUT;

    private static final String TOPIC = "orders";
    private static final String FORBIDDEN_TOPIC = "payroll";
    private static final String USER = "shop";

    /** Starts brokers of the earlier release. */
    @SuppressWarnings("NullAway.Init") // Each test begins with it.
    private TestCluster oldCluster;

    /** Starts brokers of the current release. */
    @SuppressWarnings("NullAway.Init") // The same.
    private TestCluster cluster;

    @BeforeAll
    static void requireLinux() {
        TestCluster.assumeSupported();
    }

    @AfterEach
    void stop() {
        oldCluster.close();
    }

    private void start(Release release, String name) throws IOException {
        oldCluster =
                TestCluster.start(name, Map.of("CHAOS_RELEASE", release.unpack().toString()));
        cluster = oldCluster.withEnvironment(Map.of());
    }

    /** Sends messages one at a time and consumes them, with RocketMQ gRPC clients. */
    private static final class Application implements AutoCloseable {

        private final Producer producer;
        private final PushConsumer consumer;
        private final Set<String> sentBodies = ConcurrentHashMap.newKeySet();
        private final Set<String> receivedBodies = ConcurrentHashMap.newKeySet();
        private final List<Exception> failures = new CopyOnWriteArrayList<>();
        private final Thread thread = new Thread(this::sendLoop, "shop");
        private volatile boolean running = true;

        Application(RocketMqClientFactory clients) throws ClientException {
            producer = clients.producer(TOPIC);
            consumer = clients.pushConsumer("billing", TOPIC, message -> {
                receivedBodies.add(bodyOf(message));
                return ConsumeResult.SUCCESS;
            });
            thread.start();
        }

        private void sendLoop() {
            for (int i = 0; running; i++) {
                String body = "order-" + i;
                try {
                    producer.send(RocketMqClientFactory.message(TOPIC, body));
                    sentBodies.add(body);
                } catch (ClientException | RuntimeException e) {
                    failures.add(e);
                }
                LockSupport.parkNanos(
                        Duration.ofMillis(LongRun.ENABLED ? 10 : 250).toNanos());
            }
        }

        void awaitProgress() {
            int until = sentBodies.size() + (LongRun.ENABLED ? 30 : 4);
            await().until(() -> sentBodies.size() >= until || !failures.isEmpty());
            assertThat(failures).isEmpty();
        }

        void finish() {
            running = false;
            await().until(() -> !thread.isAlive());
            assertThat(failures).isEmpty();
            await().until(() -> receivedBodies.containsAll(sentBodies));
        }

        @Override
        public void close() throws IOException {
            running = false;
            producer.close();
            consumer.close();
        }
    }

    /** Upgrades the followers first, as the manual says, and runs the check after each step. */
    private void rollingUpgrade(Runnable check) {
        int leader = cluster.awaitLeader();
        for (int replica = 1; replica <= 3; replica++) {
            if (replica != leader) {
                if (!LongRun.ENABLED) {
                    // Restarting a running replica first checks its configuration in another JVM. The leader covers
                    // that.
                    cluster.runScript("stop", Integer.toString(replica));
                }
                rollingUpgrade(replica, check);
            }
        }
        await().until(() -> cluster.cliSucceeds("raft", "transfer"));
        check.run();
        rollingUpgrade(leader, check);
    }

    private void rollingUpgrade(int replica, Runnable check) {
        cluster.restart(replica);
        await().until(() -> cluster.isReady(replica));
        check.run();
    }

    private void rotateSecret(Application shop) throws IOException {
        String old = Files.readString(cluster.secretFile());
        String next = "7".repeat(64);

        Files.writeString(cluster.secretFile(), old + "\n---\n" + next + "\n");
        await().until(() -> cluster.cliSucceeds("cluster", "rekey", "--end"));
        shop.awaitProgress();

        Files.writeString(cluster.secretFile(), next);
        for (int port : peerPorts()) {
            await().untilAsserted(() -> assertThatThrownBy(() -> authenticate(old, port))
                    .hasStackTraceContaining("the cluster secrets of the two sides differ"));
            authenticate(next, port);
        }
        shop.awaitProgress();
        await().untilAsserted(() ->
                assertThat(cluster.cliResult("cluster", "status").exitCode()).isZero());
    }

    /** Returns the ports that require the cluster secret: the registration port, and each peer and admin port. */
    private List<Integer> peerPorts() {
        return Stream.of(1, 11, 12, 21, 22, 31, 32)
                .map(offset -> cluster.replicaPort(0) + offset)
                .toList();
    }

    private static void authenticate(String secret, int port) {
        PeerProver prover = new PeerProver(
                ClusterSecret.of(secret.getBytes(UTF_8)), "test", new SecureRandom(), TestCluster.REQUEST_TIMEOUT);
        ManagedChannel channel = prover.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1 << 20);
        try {
            prover.authenticate(channel).join();
        } finally {
            channel.shutdownNow();
        }
    }

    /** Creates the topic and a user who may use only that topic. Returns the user's secret. */
    private String enableAccessControl() throws IOException {
        cluster.runCli("topic", "create", TOPIC);
        String secret = cluster.createUser(USER);
        cluster.runCli("user", "create", "admin", "--superuser");
        cluster.runCli("acl", "grant", USER, "publish", "topic:" + TOPIC);
        cluster.runCli("acl", "grant", USER, "subscribe", "topic:" + TOPIC);
        cluster.runCli("acl", "grant", USER, "subscribe", "group:billing");
        cluster.runCli("cluster", "access", "on", "--yes");
        return secret;
    }

    /** Starts a push consumer, which the client closes. Returns the growing set of the bodies that it has received. */
    private static Set<String> startPushConsumer(ArgosyClient client) {
        Set<String> shipped = ConcurrentHashMap.newKeySet();
        var unused = client.pushConsumer("shipping")
                .subscribe(TOPIC)
                .listener(message -> {
                    shipped.add(new String(message.body(), UTF_8));
                    return io.argosy.client.ConsumeResult.SUCCESS;
                })
                .build();
        return shipped;
    }

    private static void assertSendIsDenied(ArgosyClient client) {
        try (var producer = client.producer().build()) {
            assertThatThrownBy(() -> producer.send(Message.of(FORBIDDEN_TOPIC, "a raise".getBytes(UTF_8))))
                    .isInstanceOfSatisfying(
                            ArgosyException.class,
                            denied -> assertThat(denied.code())
                                    .as(denied.toString())
                                    .isEqualTo(Code.FORBIDDEN_VALUE));
        }
    }

    @Test
    void permissionsHoldDuringAnUpgradeFromFeatureLevel16AndSecretRotation() throws Exception {
        start(Release.LEVEL_16, "upgrade-16");
        raiseFeatureLevelTo(16);
        cluster.runCli("topic", "create", FORBIDDEN_TOPIC);
        String secret = enableAccessControl();
        cluster.runCli("acl", "grant", USER, "subscribe", "group:shipping");
        // With this permission the user gets the topic's route, so a broker has to deny the send.
        cluster.runCli("acl", "grant", USER, "subscribe", "topic:" + FORBIDDEN_TOPIC);

        try (Application shop =
                        new Application(RocketMqClientFactory.of(cluster.endpoints(), true, TIMEOUT, USER, secret));
                ArgosyClient client = TestCluster.client(cluster.endpoints())
                        .accessKey(USER, secret)
                        .tlsInsecure()
                        .build()) {
            Set<String> shipped = startPushConsumer(client);
            Runnable check = () -> {
                shop.awaitProgress();
                assertSendIsDenied(client);
            };
            check.run();
            await().until(() -> !shipped.isEmpty());
            rollingUpgrade(check);
            raiseFeatureLevelTo(Feature.LEVEL_SUPPORTED);
            rotateSecret(shop);
            assertSendIsDenied(client);
            shop.finish();
            await().until(() -> shipped.containsAll(shop.sentBodies));
            if (LongRun.ENABLED) {
                assertKafkaClientsShareTheTopic(shop, shipped);
            }
        }
    }

    private void assertKafkaClientsShareTheTopic(Application shop, Set<String> shipped) throws Exception {
        // Kafka clients cannot authenticate.
        cluster.runCli("cluster", "access", "off");
        String servers = KafkaTopics.bootstrapServers(cluster);
        String body = "order from Kafka";
        KafkaTopics.send(servers, TOPIC, body);

        assertThat(KafkaTopics.readAll(servers, TOPIC))
                .extracting(ConsumerRecord::value)
                .containsAll(shop.sentBodies)
                .contains(body)
                .hasSize(shop.sentBodies.size() + 1);
        await().until(() -> shop.receivedBodies.contains(body) && shipped.contains(body));
    }

    @Test
    @LongRun
    void noCallFailsDuringARollingUpgradeAndSecretRotation() throws Exception {
        start(Release.LEVEL_7, "upgrade");
        String secret = enableAccessControl();

        try (Application shop =
                new Application(RocketMqClientFactory.of(cluster.endpoints(), true, TIMEOUT, USER, secret))) {
            shop.awaitProgress();
            rollingUpgrade(shop::awaitProgress);
            rotateSecret(shop);
            shop.finish();
        }
    }

    /** Today's client also runs here: it meets leaders and relays that do not know its newer requests. */
    @Test
    @LongRun
    void noCallFailsDuringARollingUpgradeFromFeatureLevel10AndSecretRotation() throws Exception {
        start(Release.LEVEL_10, "upgrade-10");
        raiseFeatureLevelTo(10);
        cluster.runCli("topic", "create", TOPIC);

        try (Application shop = new Application(new RocketMqClientFactory(cluster.endpoints(), false, TIMEOUT));
                ArgosyClient client = TestCluster.client(cluster.endpoints())
                        .requestTimeout(TIMEOUT)
                        .build()) {
            Set<String> shipped = startPushConsumer(client);
            shop.awaitProgress();
            await().until(() -> !shipped.isEmpty());
            rollingUpgrade(shop::awaitProgress);
            raiseFeatureLevelTo(Feature.LEVEL_SUPPORTED);
            shop.awaitProgress();
            rotateSecret(shop);
            shop.finish();
            await().until(() -> shipped.containsAll(shop.sentBodies));
        }
    }

    private void raiseFeatureLevelTo(int level) {
        await().until(() -> {
            var raised = cluster.cliResult("raft", "features", "--raise");
            var shown = cluster.cliResult("raft", "features", "-o", "json");
            return raised.exitCode() == 0
                    && shown.exitCode() == 0
                    && new ObjectMapper().readTree(shown.output()).get("level").asInt() == level;
        });
    }

    @Test
    @LongRun
    void anonymousPlaintextClientsKeepWorkingDuringARollingUpgrade() throws Exception {
        start(Release.LEVEL_7, "upgrade-open");
        try (Application shop = new Application(new RocketMqClientFactory(cluster.endpoints(), false, TIMEOUT))) {
            shop.awaitProgress();
            rollingUpgrade(shop::awaitProgress);
            rotateSecret(shop);
            shop.finish();
        }
    }
}
