package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.broker.state.feature.Feature;
import io.argosy.client.ArgosyClient;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.testing.LongRun;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientConfigurationBuilder;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A cluster of an earlier release is upgraded replica by replica, and then gets another secret,
 * while official clients work. No call fails, and nothing is lost.
 */
class UpgradeIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String TOPIC = "orders";

    /**
     * Clients as they come in the long run; else their calls outlast a pause of a process on a busy machine. Either way
     * a send has three attempts, and servers hold each for 2.5 s at most while no replica leads.
     */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(LongRun.ENABLED ? 3 : 15);

    /** Starts brokers of the earlier release. */
    @SuppressWarnings("NullAway.Init") // Each test begins with it.
    private TestCluster before;

    /** Starts those of today. */
    @SuppressWarnings("NullAway.Init") // The same.
    private TestCluster now;

    @AfterEach
    void stop() {
        before.close();
    }

    private void start(Release release, String name) throws IOException {
        before =
                TestCluster.start(name, Map.of("CHAOS_RELEASE", release.unpack().toString()));
        now = before.with(Map.of());
    }

    private ClientConfigurationBuilder client(boolean tls) {
        return ClientConfiguration.newBuilder()
                .setEndpoints(before.endpoints())
                .enableSsl(tls)
                .setRequestTimeout(REQUEST_TIMEOUT);
    }

    /** An application with official clients: sends one message after the other, and reads what comes. */
    private static final class Shop implements AutoCloseable {

        private final Producer producer;
        private final PushConsumer consumer;
        private final Set<String> sent = ConcurrentHashMap.newKeySet();
        private final Set<String> received = ConcurrentHashMap.newKeySet();
        private final List<Exception> failures = new CopyOnWriteArrayList<>();
        private final Thread thread = new Thread(this::work, "shop");
        private volatile boolean open = true;

        Shop(ClientConfigurationBuilder client) throws ClientException {
            ClientServiceProvider provider = ClientServiceProvider.loadService();
            ClientConfiguration configuration = client.build();
            producer = provider.newProducerBuilder()
                    .setClientConfiguration(configuration)
                    .setTopics(TOPIC)
                    .build();
            consumer = provider.newPushConsumerBuilder()
                    .setClientConfiguration(configuration)
                    .setConsumerGroup("billing")
                    .setSubscriptionExpressions(Map.of(TOPIC, FilterExpression.SUB_ALL))
                    .setMessageListener(message -> {
                        received.add(UTF_8.decode(message.getBody()).toString());
                        return ConsumeResult.SUCCESS;
                    })
                    .build();
            thread.start();
        }

        private void work() {
            for (int i = 0; open; i++) {
                String body = "order-" + i;
                try {
                    producer.send(RocketMqClientFactory.message(TOPIC, body));
                    sent.add(body);
                } catch (ClientException | RuntimeException e) {
                    failures.add(e);
                }
                LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
            }
        }

        void worksOn() {
            int until = sent.size() + 30;
            await().atMost(PATIENCE).until(() -> sent.size() >= until || !failures.isEmpty());
            assertThat(failures).isEmpty();
        }

        void finish() {
            open = false;
            await().atMost(PATIENCE).until(() -> !thread.isAlive());
            assertThat(failures).isEmpty();
            await().atMost(PATIENCE).until(() -> received.containsAll(sent));
        }

        @Override
        public void close() throws IOException {
            open = false;
            producer.close();
            consumer.close();
        }
    }

    /** Followers first, as the manual says. */
    private void update(Shop shop) {
        int leader = now.awaitLeader();
        for (int replica = 1; replica <= 3; replica++) {
            if (replica != leader) {
                update(shop, replica);
            }
        }
        await().atMost(PATIENCE)
                .until(() -> now.argosyResult("raft", "transfer").exitCode() == 0);
        update(shop, leader);
    }

    private void update(Shop shop, int replica) {
        now.restart(replica);
        await().atMost(PATIENCE).until(() -> now.ready(replica));
        shop.worksOn();
    }

    private Path secretFile() {
        return now.folder().resolve("cluster.secret");
    }

    private void changeSecret(Shop shop) throws IOException {
        String old = Files.readString(secretFile());
        String next = "7".repeat(64);

        Files.writeString(secretFile(), old + "\n---\n" + next + "\n");
        await().atMost(PATIENCE)
                .until(() -> now.argosyResult("cluster", "rekey", "--end").exitCode() == 0);
        shop.worksOn();

        Files.writeString(secretFile(), next);
        for (int port : peerPorts()) {
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> prove(old, port))
                            .hasStackTraceContaining("the cluster secrets of the two sides differ"));
            prove(next, port);
        }
        shop.worksOn();
        await().atMost(PATIENCE)
                .untilAsserted(
                        () -> assertThat(now.argosyResult("cluster", "status").exitCode())
                                .isZero());
    }

    /** Of replicas and the name server: those that ask for the secret. */
    private List<Integer> peerPorts() {
        int registration = Integer.parseInt(now.endpoints().split(":", 2)[1]) + 1;
        return List.of(
                registration,
                now.replicaPort(1) + 1,
                now.replicaPort(1) + 2,
                now.replicaPort(2) + 1,
                now.replicaPort(2) + 2,
                now.replicaPort(3) + 1,
                now.replicaPort(3) + 2);
    }

    private static void prove(String secret, int port) {
        PeerProver prover =
                new PeerProver(ClusterSecret.of(secret.getBytes(UTF_8)), "test", new SecureRandom(), PATIENCE);
        ManagedChannel channel = prover.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1 << 20);
        try {
            prover.prove(channel).join();
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    @LongRun
    void noCallFailsWhileServersAreUpdatedAndGetAnotherSecret() throws Exception {
        start(Release.LEVEL_7, "upgrade");
        now.argosy("topic", "create", TOPIC);
        String secret = new ObjectMapper()
                .readTree(now.argosy("user", "create", "shop", "-o", "json"))
                .get("secret")
                .asText();
        now.argosy("user", "create", "admin", "--superuser");
        now.argosy("acl", "grant", "shop", "publish", "topic:" + TOPIC);
        now.argosy("acl", "grant", "shop", "subscribe", "topic:" + TOPIC);
        now.argosy("acl", "grant", "shop", "subscribe", "group:billing");
        now.argosy("cluster", "access", "on", "--yes");

        StaticSessionCredentialsProvider user = new StaticSessionCredentialsProvider("shop", secret);
        try (Shop shop = new Shop(client(true).setCredentialProvider(user))) {
            shop.worksOn();
            update(shop);
            changeSecret(shop);
            shop.finish();
        }
    }

    /** Today's client also runs here: it meets leaders and relays that do not know its newer requests. */
    @Test
    void noCallFailsDuringARollingUpgradeFromLevel10AndAChangeOfTheSecret() throws Exception {
        start(Release.LEVEL_10, "upgrade-10");
        raiseFeatureLevelTo(10);
        now.argosy("topic", "create", TOPIC);
        Set<String> shipped = ConcurrentHashMap.newKeySet();

        try (Shop shop = new Shop(client(false));
                ArgosyClient client = ArgosyClient.builder()
                        .endpoints(now.endpoints())
                        .requestTimeout(REQUEST_TIMEOUT)
                        .build()) {
            // The client closes its consumer.
            var unused = client.pushConsumer("shipping")
                    .subscribe(TOPIC)
                    .listener(message -> {
                        shipped.add(new String(message.body(), UTF_8));
                        return io.argosy.client.ConsumeResult.SUCCESS;
                    })
                    .build();
            shop.worksOn();
            await().atMost(PATIENCE).until(() -> !shipped.isEmpty());
            update(shop);
            raiseFeatureLevelTo(Feature.LEVEL_SUPPORTED);
            shop.worksOn();
            changeSecret(shop);
            shop.finish();
            await().atMost(PATIENCE).until(() -> shipped.containsAll(shop.sent));
        }
    }

    private void raiseFeatureLevelTo(int level) {
        await().atMost(PATIENCE).until(() -> {
            var raised = now.argosyResult("raft", "features", "--raise");
            var shown = now.argosyResult("raft", "features", "-o", "json");
            return raised.exitCode() == 0
                    && shown.exitCode() == 0
                    && new ObjectMapper().readTree(shown.output()).get("level").asInt() == level;
        });
    }

    @Test
    @LongRun
    void nothingChangesForClientsWithoutUsersAndTls() throws Exception {
        start(Release.LEVEL_7, "upgrade-open");
        try (Shop shop = new Shop(client(false))) {
            shop.worksOn();
            update(shop);
            changeSecret(shop);
            shop.finish();
        }
    }
}
