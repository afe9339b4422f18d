package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.java.exception.ForbiddenException;
import org.apache.rocketmq.client.java.exception.UnauthorizedException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Upgrades a cluster of an earlier release and enables access control, while RocketMQ gRPC clients keep running. */
@LongRun
class UsersIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Starts brokers of the earlier release. */
    private TestCluster oldCluster;

    /** Starts brokers of the current release. */
    private TestCluster cluster;

    private NodeClient node;

    /** Certificates of the servers, which the Node.js client checks. */
    private Path certificates;

    @BeforeEach
    void startTheEarlierRelease() throws Exception {
        node = NodeClient.find("users-node");
        certificates = TestCluster.workPath("users-certificates");
        oldCluster = TestCluster.start(
                "users", Map.of("CHAOS_RELEASE", Release.LEVEL_7.unpack().toString()));
        cluster = oldCluster.withEnvironment(tlsEnvironment());
        cluster.runCli("tls", "init", "--hosts", "localhost", "--out", certificates.toString());
        cluster.restartNameServers();
    }

    private Map<String, String> tlsEnvironment() {
        return Map.of(
                "ARGOSY_CLIENT_TLS_CERTIFICATE",
                certificates.resolve("server-localhost.pem").toString(),
                "ARGOSY_CLIENT_TLS_KEY",
                certificates.resolve("server-localhost.key").toString());
    }

    private void restartWithCurrentRelease(int replica) {
        Map<String, String> environment = new HashMap<>(tlsEnvironment());
        environment.put("ARGOSY_ADVERTISED_CLIENT_ADDRESS", withHostName(cluster.replicaAddress(replica)));
        cluster.withEnvironment(environment).restart(replica);
    }

    /** Node.js rejects an IP address as the server name of a TLS connection. */
    private static String withHostName(String address) {
        return address.replace("127.0.0.1", "localhost");
    }

    @AfterEach
    void stop() throws Exception {
        node.stop();
        oldCluster.close();
        RunDirectoryCleaner.delete(certificates);
    }

    /** An application: sends one message after the other, with the official Java client. */
    private static final class Application implements AutoCloseable {

        private final org.apache.rocketmq.client.apis.producer.Producer producer;
        private final Set<String> sentBodies = ConcurrentHashMap.newKeySet();
        private final List<Exception> rejections = new CopyOnWriteArrayList<>();
        private final Thread thread = new Thread(this::sendLoop, "shop");
        private final String name;

        private volatile boolean running = true;

        Application(RocketMqClientFactory client, String name) throws ClientException {
            this.producer = client.producer("orders");
            this.name = name;
            thread.start();
        }

        private void sendLoop() {
            for (int i = 0; running; i++) {
                String body = name + "-" + i;
                try {
                    producer.send(RocketMqClientFactory.message("orders", body));
                    sentBodies.add(body);
                } catch (UnauthorizedException | ForbiddenException e) {
                    rejections.add(e);
                } catch (ClientException e) {
                    LockSupport.parkNanos(1_000_000); // The leader is away: the message may be there or not.
                }
                LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
            }
        }

        void awaitSends(int count) {
            int until = sentBodies.size() + count;
            await().atMost(TIMEOUT).until(() -> sentBodies.size() >= until);
        }

        /**
         * Waits for the in-flight send, because this client does not handle interrupts well. An open producer would
         * continue to query routes with its credentials.
         */
        void finish() throws IOException {
            running = false;
            await().atMost(TIMEOUT).until(() -> !thread.isAlive());
            producer.close();
        }

        @Override
        public void close() throws IOException {
            if (running) {
                finish();
            }
        }
    }

    private void raiseFeatureLevel(int level) {
        await().atMost(TIMEOUT)
                .until(() -> cluster.cliSucceeds("raft", "features", "--raise")
                        && cluster.cliJson("raft", "features").get("level").asInt() == level);
    }

    /** Stores data for each feature of the earlier release. */
    private void storeDataWithOldRelease() throws IOException {
        cluster.runCli("topic", "create", "steps", "--type", "fifo");
        cluster.runCli("group", "create", "strict", "--attempts", "1");
        try (ArgosyClient client = oldCluster.newClient();
                Producer producer = client.producer().build();
                SimpleConsumer strict =
                        client.simpleConsumer("strict").subscribe("bad").build()) {
            for (int i = 0; i < 20; i++) {
                producer.send(
                        Message.builder("steps", bytes(i)).messageGroup("a").build());
            }
            producer.send(Message.builder("reminders", bytes(1))
                    .deliverAfter(Duration.ofHours(1))
                    .build());
            producer.send(Message.of("bad", bytes(1)));
            await().atMost(TIMEOUT)
                    .until(() -> !strict.receive(1, Duration.ofSeconds(10)).isEmpty());
            // The consumer must stay connected, or its delivery does not count as an attempt.
            await().atMost(TIMEOUT)
                    .until(() -> cluster.deadLetterBodies("strict").size() == 1);
        }
    }

    private static byte[] bytes(int number) {
        return Integer.toString(number).getBytes(UTF_8);
    }

    /** @param root a file with the secret of a superuser, because reading messages requires a user */
    private void readStoredMessages(String secret, Path root) throws IOException {
        List<String> steps = new ArrayList<>();
        try (ArgosyClient client = TestCluster.client(oldCluster.endpoints())
                        .accessKey("shop", secret)
                        .build();
                SimpleConsumer consumer =
                        client.simpleConsumer("walkers").subscribe("steps").build()) {
            await().atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(ArgosyException.class)
                    .until(() -> {
                        for (ReceivedMessage message : consumer.receive(32, Duration.ofSeconds(30))) {
                            steps.add(new String(message.body(), UTF_8));
                            consumer.ack(message);
                        }
                        return steps.size() >= 20;
                    });
        }
        assertThat(steps)
                .containsExactly(
                        IntStream.range(0, 20).mapToObj(Integer::toString).toArray(String[]::new));
        assertThat(cluster.cliJson("timer", "list", "reminders").get("items")).hasSize(1);
        assertThat(cluster.cliJson("dlq", "show", "strict", "--user", "root", "--user-secret-file", root.toString())
                        .get("items"))
                .hasSize(1);
        assertThat(cluster.runCli("group", "describe", "strict")).contains("1 attempt,");
    }

    @Test
    void enablingAccessControlKeepsDataAndRejectsNoRequest() throws Exception {
        raiseFeatureLevel(7);
        storeDataWithOldRelease();
        Set<String> sent = new HashSet<>();
        node.start("old.log", "consume.js", "push", oldCluster.endpoints(), "orders", "billing", "*");
        try (Application shop =
                new Application(TestCluster.grpcClientWithDefaultTimeout(oldCluster.endpoints()), "old")) {
            shop.awaitSends(20);
            for (int replica = 1; replica <= 3; replica++) {
                int upgraded = replica;
                restartWithCurrentRelease(upgraded);
                await().atMost(TIMEOUT).until(() -> cluster.isReady(upgraded));
                shop.awaitSends(10);
            }
            await().atMost(TIMEOUT)
                    .until(() -> cluster.cliSucceeds("raft", "features", "--raise")
                            && cluster.cliJson("raft", "features").get("level").asInt() >= 7);
            Path root = Files.writeString(certificates.resolve("root"), cluster.createUser("root", "--superuser"));
            cluster.runCli("cluster", "access", "log");
            shop.awaitSends(10);
            assertThat(cluster.cliOutput("cluster", "access", "on")).contains("argosy acl missing");
            assertThat(shop.rejections).isEmpty();
            sent.addAll(shop.sentBodies);

            // The application gets its keys, one process after the other.
            String secret = cluster.createUser("shop");
            node.environment(Map.of(
                    "TLS",
                    "true",
                    "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH",
                    certificates.resolve("authority.pem").toString(),
                    "ACCESS_KEY",
                    "shop",
                    "ACCESS_SECRET",
                    secret));
            // One talks to the name server, the other one to the brokers.
            String brokers =
                    cluster.replicaAddress(1) + ";" + cluster.replicaAddress(2) + ";" + cluster.replicaAddress(3);
            try (Application signing = new Application(
                    RocketMqClientFactory.of(brokers, true, TestCluster.DEFAULT_REQUEST_TIMEOUT, "shop", secret),
                    "new")) {
                shop.finish();
                sent.addAll(shop.sentBodies);
                node.stop();
                node.start(
                        "new.log", "consume.js", "push", withHostName(cluster.endpoints()), "orders", "billing", "*");
                cluster.runCli("acl", "missing", "--forget");
                signing.awaitSends(20);
                await().atMost(TIMEOUT).until(() -> !node.lines("new.log").isEmpty());
                grantMissingPermissions();
                cluster.runCli("acl", "grant", "shop", "subscribe", "topic:steps");
                cluster.runCli("acl", "grant", "shop", "subscribe", "group:walkers");
                cluster.runCli("cluster", "access", "on");

                signing.awaitSends(20);
                int leader = cluster.leader().orElseThrow();
                cluster.kill(leader);
                signing.awaitSends(20);
                restartWithCurrentRelease(leader);
                signing.finish();
                sent.addAll(signing.sentBodies);

                assertThat(signing.rejections).isEmpty();
                await().atMost(TIMEOUT)
                        .until(() -> node.bodies("old.log", "new.log").containsAll(sent));
                readStoredMessages(secret, root);
            }
        }
    }

    /** Runs the commands that {@code acl missing} prints. */
    private void grantMissingPermissions() throws IOException {
        await().atMost(TIMEOUT)
                .until(() -> cluster.cliJson("acl", "missing").get("items").findValuesAsText("resource").stream()
                        .distinct()
                        .toList()
                        .containsAll(List.of("topic:orders", "group:billing")));
        for (JsonNode missing : cluster.cliJson("acl", "missing").get("items")) {
            cluster.runCli(missing.get("command")
                    .asText()
                    .replace("'", "")
                    .substring("argosy ".length())
                    .split(" ", -1));
        }
        assertThat(cluster.cliJson("acl", "missing").get("items")).isEmpty();
    }
}
