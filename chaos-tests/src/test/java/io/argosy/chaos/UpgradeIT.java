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
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.proto.v2.Code;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.testing.FakeIdentityProvider;
import io.argosy.wire.testing.LongRun;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Upgrades a cluster replica by replica and rotates its secret under load. No request fails and nothing is lost. */
class UpgradeIT {

    /** The long run has the machine to itself, and shows that no call exceeds the clients' default timeout. */
    private static final Duration TIMEOUT = TestCluster.DEFAULT_REQUEST_TIMEOUT;

    /** Servers need seconds to notice a changed secret file, and each poll costs TLS handshakes. */
    private static final Duration SECRET_POLL_INTERVAL = Duration.ofSeconds(1);

    private static final String TOPIC = "orders";
    private static final String FORBIDDEN_TOPIC = "payroll";
    private static final String USER = "shop";
    private static final String SUPERUSER = "admin";

    @BeforeAll
    static void requireLinux() {
        TestCluster.assumeSupported();
    }

    /** Starts brokers of an earlier release. A restarted broker runs the current release. */
    private static TestCluster startProcesses(Release release, String name) throws IOException {
        return TestCluster.start(name, Map.of("CHAOS_RELEASE", release.unpack().toString()))
                .withEnvironment(Map.of());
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
            await().until(() -> {
                // Ends the pause between two sends.
                LockSupport.unpark(thread);
                return sentBodies.size() >= until || !failures.isEmpty();
            });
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
    private static void rollingUpgrade(ProcessCluster cluster, Runnable check) {
        int leader = cluster.awaitReadyLeader(List.of(1, 2, 3));
        for (int replica = 1; replica <= 3; replica++) {
            if (replica != leader) {
                upgradeReplica(cluster, replica, check);
            }
        }
        await().until(() -> cluster.cliSucceeds("raft", "transfer"));
        check.run();
        upgradeReplica(cluster, leader, check);
    }

    private static void upgradeReplica(ProcessCluster cluster, int replica, Runnable check) {
        cluster.restart(replica);
        await().until(() -> cluster.isReady(replica));
        check.run();
    }

    private static void rotateSecret(ProcessCluster cluster, Application shop) throws IOException {
        String old = Files.readString(cluster.secretFile());
        String next = "7".repeat(64);

        Files.writeString(cluster.secretFile(), old + "\n---\n" + next + "\n");
        await().pollInterval(SECRET_POLL_INTERVAL).until(() -> cluster.cliSucceeds("cluster", "rekey", "--end"));
        shop.awaitProgress();

        Files.writeString(cluster.secretFile(), next);
        for (int port : peerPorts(cluster)) {
            await().pollDelay(Duration.ZERO)
                    .pollInterval(SECRET_POLL_INTERVAL)
                    .untilAsserted(() -> assertThatThrownBy(() -> authenticate(old, port))
                            .hasStackTraceContaining("the cluster secrets of the two sides differ"));
            authenticate(next, port);
        }
        shop.awaitProgress();
        await().untilAsserted(() ->
                assertThat(cluster.cliResult("cluster", "status").exitCode()).isZero());
    }

    /** Returns the ports that require the cluster secret: the registration port, and each peer and admin port. */
    private static List<Integer> peerPorts(ProcessCluster cluster) {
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

    private record Secrets(String user, String superuser) {}

    /** Creates the topic, a user who may use only that topic, and a superuser. */
    private static Secrets enableAccessControl(ProcessCluster cluster) throws IOException {
        cluster.runCli("topic", "create", TOPIC);
        Secrets secrets = new Secrets(
                cluster.cliJson("user", "create", USER).get("secret").asText(),
                cluster.cliJson("user", "create", SUPERUSER, "--superuser")
                        .get("secret")
                        .asText());
        cluster.runCli("acl", "grant", USER, "publish", "topic:" + TOPIC);
        cluster.runCli("acl", "grant", USER, "subscribe", "topic:" + TOPIC);
        cluster.runCli("acl", "grant", USER, "subscribe", "group:billing");
        cluster.runCli("cluster", "access", "on", "--yes");
        return secrets;
    }

    /** Starts a push consumer, which the client closes. Returns the growing set of the bodies that it has received. */
    private static Set<String> startPushConsumer(ArgosyClient client) {
        Set<String> shipped = ConcurrentHashMap.newKeySet();
        var _ = client.pushConsumer("shipping")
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
    void clientsServersLoginsAndAnOpenTransactionOfFeatureLevel22WorkWithCurrentOnes() throws Exception {
        try (ReleaseClassLoader release = new ReleaseClassLoader(Release.LEVEL_22);
                FakeIdentityProvider provider = new FakeIdentityProvider();
                SingleJvmCluster cluster = SingleJvmCluster.start("upgrade-in-one-jvm", release)) {
            raiseFeatureLevelTo(cluster, 22);
            Secrets secrets = enableAccessControl(cluster);
            var program = new ArgosyClientProgram(cluster.endpoints(), SUPERUSER, secrets.superuser(), 22);
            var login = new EmailLogin(cluster, provider);
            login.assumeVerified(true);

            program.run();
            cluster.restartNameServers();
            try (var transaction = new OpenKafkaTransaction(cluster, SUPERUSER, secrets.superuser())) {
                transaction.begin();
                upgradeWithAccessControl(cluster, secrets.user(), TestCluster.REQUEST_TIMEOUT, () -> {
                    transaction.addRecord();
                    login.assertAccepted();
                });
                transaction.commitAndReceive();
            }
            program.withClientOf(release).run();
            login.assumeVerified(false);
            login.assertRejected();
        }
    }

    @Test
    @LongRun
    void savedMessagesMoveToHistoryFilesAfterAnUpgradeFromFeatureLevel20() throws Exception {
        Map<String, String> smallLog = Map.of("ARGOSY_RAFT_MAX_BYTES", "32MiB", "ARGOSY_RAFT_SEGMENT_SIZE", "1MiB");
        Map<String, String> oldRelease = new HashMap<>(smallLog);
        oldRelease.put("CHAOS_RELEASE", Release.LEVEL_20.unpack().toString());
        try (TestCluster cluster =
                        TestCluster.start("upgrade-saved", oldRelease).withEnvironment(smallLog);
                ArgosyClient client = cluster.newClient();
                var producer = client.producer().compression(Compression.NONE).build()) {
            raiseFeatureLevelTo(cluster, 20);
            List.of(TOPIC, "quiet", "flood").forEach(topic -> cluster.runCli("topic", "create", topic));
            List<String> quiet =
                    IntStream.range(0, 200).mapToObj(i -> "quiet-" + i).toList();
            quiet.forEach(body -> producer.send(Message.of("quiet", body.getBytes(StandardCharsets.UTF_8))));
            Runnable flood =
                    () -> IntStream.range(0, 160).forEach(i -> producer.send(Message.of("flood", new byte[256 << 10])));
            flood.run();
            await().until(() -> hasPositive(cluster.metrics(cluster.awaitLeader()), "argosy_topic_saved_bytes"));

            try (Application shop = new Application(cluster.grpcClient())) {
                rollingUpgrade(cluster, () -> {
                    flood.run();
                    shop.awaitProgress();
                });
                raiseFeatureLevelTo(cluster, Feature.LEVEL_SUPPORTED);
                flood.run();
                shop.finish();
            }

            await().until(() -> IntStream.rangeClosed(1, 3)
                    .allMatch(id -> hasPositive(cluster.metrics(id), "argosy_history_bytes")));
            cluster.killAndRestartLeader();
            assertThat(cluster.runCli("consume", "quiet", "--group", "late", "--count", "200")
                            .lines()
                            .map(line -> line.replaceFirst(".*(quiet-\\d+).*", "$1")))
                    .containsAll(quiet);
        }
    }

    private static boolean hasPositive(String metrics, String name) {
        return metrics.lines()
                .filter(line -> line.startsWith(name))
                .anyMatch(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)) > 0);
    }

    @Test
    @LongRun
    void oldAndCurrentClientsWorkAtEachStepOfAnUpgradeFromFeatureLevel20() throws Exception {
        upgradeWithOldAndCurrentClients(Release.LEVEL_20);
    }

    @Test
    @LongRun
    void oldAndCurrentClientsWorkAtEachStepOfAnUpgradeFromFeatureLevel21() throws Exception {
        upgradeWithOldAndCurrentClients(Release.LEVEL_21);
    }

    @Test
    @LongRun
    void oldAndCurrentClientsWorkAtEachStepOfAnUpgradeFromFeatureLevel22() throws Exception {
        upgradeWithOldAndCurrentClients(Release.LEVEL_22);
    }

    private static void upgradeWithOldAndCurrentClients(Release from) throws Exception {
        try (ReleaseClassLoader release = new ReleaseClassLoader(from);
                TestCluster cluster = startProcesses(from, "upgrade-" + from.featureLevel)) {
            raiseFeatureLevelTo(cluster, from.featureLevel);
            Secrets secrets = enableAccessControl(cluster);
            var program =
                    new ArgosyClientProgram(cluster.endpoints(), SUPERUSER, secrets.superuser(), from.featureLevel);
            Runnable oldProgram = program.withClientOf(release);

            try (KafkaRoundTrips kafka = new KafkaRoundTrips(cluster, "g1", SUPERUSER, secrets.superuser())) {
                upgradeWithAccessControl(cluster, secrets.user(), TIMEOUT, () -> {
                    program.run();
                    oldProgram.run();
                    kafka.sendAndReceive();
                });
            }
        }
    }

    @Test
    @LongRun
    void permissionsHoldDuringAnUpgradeFromFeatureLevel16AndSecretRotation() throws Exception {
        try (TestCluster cluster = startProcesses(Release.LEVEL_16, "upgrade-16")) {
            raiseFeatureLevelTo(cluster, 16);
            Set<String> sent = upgradeWithAccessControl(
                    cluster, enableAccessControl(cluster).user(), TIMEOUT, () -> {});
            assertKafkaClientsShareTheTopic(cluster, sent);
        }
    }

    /** Upgrades the replicas, raises the feature level and rotates the secret. Returns the bodies sent meanwhile. */
    private static Set<String> upgradeWithAccessControl(
            ProcessCluster cluster, String secret, Duration timeout, Runnable atEachStep) throws Exception {
        cluster.runCli("topic", "create", FORBIDDEN_TOPIC);
        cluster.runCli("acl", "grant", USER, "subscribe", "group:shipping");
        // With this permission the user gets the topic's route, so a broker has to deny the send.
        cluster.runCli("acl", "grant", USER, "subscribe", "topic:" + FORBIDDEN_TOPIC);

        try (Application shop =
                        new Application(RocketMqClientFactory.of(cluster.endpoints(), true, timeout, USER, secret));
                ArgosyClient client = TestCluster.client(cluster.endpoints())
                        .accessKey(USER, secret)
                        .tlsInsecure()
                        .build()) {
            Set<String> shipped = startPushConsumer(client);
            Runnable check = () -> {
                shop.awaitProgress();
                assertSendIsDenied(client);
                atEachStep.run();
            };
            check.run();
            await().until(() -> !shipped.isEmpty());
            rollingUpgrade(cluster, check);
            raiseFeatureLevelTo(cluster, Feature.LEVEL_SUPPORTED);
            rotateSecret(cluster, shop);
            check.run();
            shop.finish();
            await().until(() -> shipped.containsAll(shop.sentBodies));
            return shop.sentBodies;
        }
    }

    private static void assertKafkaClientsShareTheTopic(TestCluster cluster, Set<String> sent) throws Exception {
        // These clients do not log in.
        cluster.runCli("cluster", "access", "off");
        String servers = KafkaTopics.bootstrapServers(cluster);
        String body = "order from Kafka";
        KafkaTopics.send(servers, TOPIC, body);

        assertThat(KafkaTopics.readAll(servers, TOPIC))
                .extracting(ConsumerRecord::value)
                .containsAll(sent)
                .contains(body)
                .hasSize(sent.size() + 1);
        try (Application shop = new Application(cluster.grpcClient());
                ArgosyClient client = cluster.newClient()) {
            Set<String> shipped = startPushConsumer(client);
            await().until(() -> shop.receivedBodies.contains(body) && shipped.contains(body));
        }
    }

    @Test
    @LongRun
    void noCallFailsDuringARollingUpgradeFromFeatureLevel7AndSecretRotation() throws Exception {
        try (TestCluster cluster = startProcesses(Release.LEVEL_7, "upgrade-7")) {
            String secret = enableAccessControl(cluster).user();

            try (Application shop =
                    new Application(RocketMqClientFactory.of(cluster.endpoints(), true, TIMEOUT, USER, secret))) {
                shop.awaitProgress();
                rollingUpgrade(cluster, shop::awaitProgress);
                rotateSecret(cluster, shop);
                shop.finish();
            }
        }
    }

    /** Today's client also runs here: it meets leaders and relays that do not know its newer requests. */
    @Test
    @LongRun
    void anonymousPlaintextClientsWorkDuringAnUpgradeFromFeatureLevel10AndSecretRotation() throws Exception {
        try (TestCluster cluster = startProcesses(Release.LEVEL_10, "upgrade-10")) {
            raiseFeatureLevelTo(cluster, 10);
            cluster.runCli("topic", "create", TOPIC);

            try (Application shop = new Application(new RocketMqClientFactory(cluster.endpoints(), false, TIMEOUT));
                    ArgosyClient client = TestCluster.client(cluster.endpoints())
                            .requestTimeout(TIMEOUT)
                            .build()) {
                Set<String> shipped = startPushConsumer(client);
                shop.awaitProgress();
                await().until(() -> !shipped.isEmpty());
                rollingUpgrade(cluster, shop::awaitProgress);
                raiseFeatureLevelTo(cluster, Feature.LEVEL_SUPPORTED);
                shop.awaitProgress();
                rotateSecret(cluster, shop);
                shop.finish();
                await().until(() -> shipped.containsAll(shop.sentBodies));
            }
        }
    }

    private static void raiseFeatureLevelTo(ProcessCluster cluster, int level) {
        await().until(() -> {
            var raised = cluster.cliResult("raft", "features", "--raise");
            var shown = cluster.cliResult("raft", "features", "-o", "json");
            return raised.exitCode() == 0
                    && shown.exitCode() == 0
                    && new ObjectMapper().readTree(shown.output()).get("level").asInt() == level;
        });
    }
}
