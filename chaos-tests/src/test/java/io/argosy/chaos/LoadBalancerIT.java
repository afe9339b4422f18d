package io.argosy.chaos;

import static io.argosy.chaos.RocketMqClientFactory.bodyOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.chaos.RemotingClientProcess.Line;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.PullConsumer;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.raft.RaftConfig.ElectionTiming;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Producers and consumers of all three kinds reach a broker group only through HAProxy, while the leader is killed
 * repeatedly. HAProxy runs with the configuration in {@code docs/operate/load-balancer.md}.
 */
@LongRun
class LoadBalancerIT {

    private static final int LEADER_KILLS = Integer.getInteger("argosy.kills", LongRun.RELEASE ? 10 : 4);
    private static final Duration CLIENT_STALL_MAX = Duration.ofSeconds(5);
    private static final Duration REMOTING_PULL_TIMEOUT = Duration.ofSeconds(30);
    private static final String TOPIC = "balanced";
    private static final int QUEUES = 4;

    /** The address from which HAProxy connects to the replicas, and its form in {@code /proc/net/tcp}. */
    private static final String BALANCER_SOURCE_IP = "127.0.0.2";

    private static final String BALANCER_SOURCE_IP_HEX = "0200007F";
    private static final String TCP_ESTABLISHED = "01";

    /** One successful operation of a client: the body that it sent or received, and when. */
    private record Progress(String body, long timestampNanos) {}

    /** The progress of the clients in this process, by the client's name. */
    private final Map<String, Queue<Progress>> progressByClient = new ConcurrentHashMap<>();

    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final Deque<AutoCloseable> closeables = new ArrayDeque<>();
    private final ScheduledExecutorService senders = Executors.newScheduledThreadPool(3);
    private final ScheduledExecutorService receivers = Executors.newScheduledThreadPool(2);

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws Exception {
        senders.shutdownNow();
        receivers.shutdownNow();
        closeResources();
    }

    private void closeResources() throws Exception {
        if (!closeables.isEmpty()) {
            try {
                closeables.pop().close();
            } finally {
                closeResources();
            }
        }
    }

    private <T extends AutoCloseable> T registerForCleanup(T resource) {
        closeables.push(resource);
        return resource;
    }

    @Test
    void clientsStallAtMostFiveSecondsBehindALeastConnectionsBalancer() throws Exception {
        killLeaders("balance leastconn", LoadBalancerIT::hostListConfig);
    }

    @Test
    void clientsStallAtMostFiveSecondsBehindASourceAffinityBalancer() throws Exception {
        killLeaders("balance source\n    hash-type consistent", LoadBalancerIT::perReplicaConfig);
    }

    private void killLeaders(String algorithm, AddressKeys keys) throws Exception {
        HaProxy.requireExecutable();
        int port = registerForCleanup(PortBlockReservation.take(1)).ports().namesrv();
        String address = "127.0.0.1:" + port;
        ElectionTiming timing = ElectionTiming.DEFAULT;
        Map<String, String> environment = Map.of(
                "ARGOSY_LOG_FORMAT", "json",
                "ARGOSY_RAFT_ELECTION_MIN", timing.electionMin().toMillis() + "ms",
                "ARGOSY_RAFT_ELECTION_MAX", timing.electionMax().toMillis() + "ms");
        TestCluster cluster = registerForCleanup(
                TestCluster.start("load-balancer", 3, environment, unstarted -> configure(unstarted, address, keys)));
        registerForCleanup(HaProxy.start(documentedConfiguration(cluster, address, algorithm), port, directory));
        Path secret = Files.writeString(directory.resolve("user.secret"), "the-secret-of-root");
        cluster.runCli("user", "create", "root", "--superuser", "--secret-from", secret.toString());
        cluster.runCli("topic", "create", TOPIC, "--queues", Integer.toString(QUEUES));
        startArgosyClients(address, Files.readString(secret));
        startGrpcClients(address);
        RemotingClients remoting = startRemotingClients(address);
        awaitProgressAfter(System.nanoTime(), remoting);

        long beginNanos = System.nanoTime();
        for (int kill = 0; kill < LEADER_KILLS; kill++) {
            // Clients collect on a replica that is never killed, so make that replica the leader for every other kill.
            int busiest = busiestReplica(cluster);
            if (kill % 2 == 0 && !cluster.isLeader(busiest)) {
                await().until(() -> cluster.cliSucceeds("raft", "transfer", "--to", Integer.toString(busiest))
                        || cluster.isLeader(busiest));
            }
            int leader = await().until(
                            () -> IntStream.rangeClosed(1, 3)
                                    .filter(cluster::isLeader)
                                    .findFirst(),
                            OptionalInt::isPresent)
                    .orElseThrow();
            cluster.kill(leader);
            awaitProgressAfter(System.nanoTime(), remoting);
            cluster.restart(leader);
        }
        long endNanos = System.nanoTime();
        awaitProgressAfter(endNanos, remoting);

        Map<String, Duration> pauses = new TreeMap<>();
        progressEventsByTimeline(remoting)
                .forEach((name, events) -> pauses.merge(
                        clientNameOf(name), longestPause(events, beginNanos), (a, b) -> a.compareTo(b) > 0 ? a : b));
        System.out.println("longest pauses in " + LEADER_KILLS + " leader kills with "
                + algorithm.lines().toList() + ":");
        pauses.forEach((client, pause) -> System.out.println("  " + client + ": " + pause.toMillis() + " ms"));
        System.out.println("failed operations: " + failures.size() + " " + Set.copyOf(failures));
        Duration remotingConsumerStallMax =
                remoting.consumersMissedAClose() ? CLIENT_STALL_MAX.plus(REMOTING_PULL_TIMEOUT) : CLIENT_STALL_MAX;
        assertThat(pauses)
                .allSatisfy((client, pause) -> assertThat(pause)
                        .as(client)
                        .isLessThanOrEqualTo(
                                client.matches("remoting.*consumer") ? remotingConsumerStallMax : CLIENT_STALL_MAX));
        assertEveryConsumerGotEveryMessage(remoting);
        assertLogsAreJson(cluster);
    }

    /** One of the two documented ways to configure a shared address. */
    private interface AddressKeys {
        List<String> configLines(TestCluster cluster, int replica, String address);
    }

    private static List<String> hostListConfig(TestCluster cluster, int replica, String address) {
        String hosts =
                IntStream.rangeClosed(1, 3).mapToObj(cluster::replicaAddress).collect(Collectors.joining(", "));
        return List.of("hosts: [" + hosts + "]", "self: " + replica, "advertisedClientAddress: " + address);
    }

    private static List<String> perReplicaConfig(TestCluster cluster, int replica, String address) {
        int port = cluster.replicaPort(replica);
        List<String> keys = new ArrayList<>(List.of(
                "replica: " + replica,
                "client.port: " + port,
                "peer.port: " + (port + 1),
                "admin.port: " + (port + 2),
                "ops.port: " + (port + 3),
                "replicas:"));
        for (int id = 1; id <= 3; id++) {
            keys.add("  " + id + ": {client: " + address + ", peer: 127.0.0.1:" + (cluster.replicaPort(id) + 1)
                    + ", admin: 127.0.0.1:" + (cluster.replicaPort(id) + 2) + "}");
        }
        return keys;
    }

    private static void configure(TestCluster cluster, String address, AddressKeys keys) {
        try {
            Files.createDirectories(cluster.directory());
            for (int id = 1; id <= 3; id++) {
                List<String> lines = new ArrayList<>(keys.configLines(cluster, id, address));
                lines.add("dataDir: " + cluster.replicaDirectory(id));
                lines.add("secretFile: " + cluster.secretFile());
                lines.add("namesrv: 127.0.0.1:" + (cluster.replicaPort(0) + 1));
                Files.write(cluster.directory().resolve("broker-" + id + ".yaml"), lines);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String documentedConfiguration(TestCluster cluster, String address, String algorithm)
            throws IOException {
        String page = Files.readString(TestCluster.homePath("docs/operate/load-balancer.md"));
        int begin = page.indexOf('\n', page.indexOf("```properties")) + 1;
        String text = page.substring(begin, page.indexOf("```", begin))
                .stripIndent()
                .replace("bind :10911", "bind " + address + "\n    source " + BALANCER_SOURCE_IP)
                .replace("balance leastconn", algorithm);
        for (int id = 1; id <= 3; id++) {
            text = text.replace(
                    "mq" + id + ":10911 port 10914",
                    cluster.replicaAddress(id) + " port " + (cluster.replicaPort(id) + 3));
        }
        assertThat(text).contains(algorithm).doesNotContain(":10911");
        return text;
    }

    /** Returns the source address of each open connection to a replica's client port. */
    private static List<String> clientSourceAddresses(TestCluster cluster, int replica) throws IOException {
        String port = String.format(Locale.ROOT, ":%04X", cluster.replicaPort(replica));
        List<String> sources = new ArrayList<>();
        for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
            for (String row : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
                String[] columns = row.strip().split("\\s+", -1);
                if (columns[3].equals(TCP_ESTABLISHED) && columns[1].endsWith(port)) {
                    int colon = columns[2].indexOf(':');
                    sources.add(columns[2].substring(colon - BALANCER_SOURCE_IP_HEX.length(), colon));
                }
            }
        }
        return sources;
    }

    /** Asserts that all clients are connected through the balancer, and returns the replica with the most of them. */
    private static int busiestReplica(TestCluster cluster) throws IOException {
        int busiest = 0;
        int most = 0;
        for (int id = 1; id <= 3; id++) {
            List<String> sources = clientSourceAddresses(cluster, id);
            assertThat(sources).allMatch(BALANCER_SOURCE_IP_HEX::equals);
            if (sources.size() > most) {
                busiest = id;
                most = sources.size();
            }
        }
        assertThat(most).isPositive();
        return busiest;
    }

    // ---- clients ----

    private void startArgosyClients(String address, String secret) {
        ArgosyClient client = registerForCleanup(TestCluster.client(address)
                .requestTimeout(TestCluster.DEFAULT_REQUEST_TIMEOUT)
                .accessKey("root", secret)
                .build());
        var producer = registerForCleanup(client.producer().build());
        AtomicLong number = new AtomicLong();
        repeat(senders, "Argosy producer", () -> {
            String body = "argosy-" + number.incrementAndGet();
            producer.send(Message.of(TOPIC, body.getBytes(UTF_8)));
            return List.of(body);
        });
        repeat(
                senders,
                "ArgosyAdmin",
                () -> List.of(client.admin().describeTopic(TOPIC).orElseThrow().name()));
        PullConsumer pull =
                registerForCleanup(client.pullConsumer("argosy-pull").build());
        pull.subscribe(TOPIC);
        repeat(
                receivers,
                "Argosy pull consumer",
                () -> pull.poll(Duration.ofMillis(200)).stream()
                        .map(message -> new String(message.body(), UTF_8))
                        .toList());
        Queue<Progress> pushed = progressEventsOf("Argosy push consumer");
        registerForCleanup(client.pushConsumer("argosy-push")
                .subscribe(TOPIC)
                .listener(message -> {
                    pushed.add(new Progress(new String(message.body(), UTF_8), System.nanoTime()));
                    return ConsumeResult.SUCCESS;
                })
                .build());
    }

    private void startGrpcClients(String address) throws Exception {
        RocketMqClientFactory clients = TestCluster.grpcClientWithDefaultTimeout(address);
        var producer = registerForCleanup(clients.producer(TOPIC));
        AtomicLong number = new AtomicLong();
        repeat(senders, "gRPC producer", () -> {
            String body = "grpc-" + number.incrementAndGet();
            producer.send(RocketMqClientFactory.message(TOPIC, body));
            return List.of(body);
        });
        var simple = registerForCleanup(clients.simpleConsumer("grpc-simple", TOPIC, Duration.ofSeconds(5)));
        repeat(receivers, "gRPC simple consumer", () -> {
            List<String> bodies = new ArrayList<>();
            for (MessageView message : simple.receive(32, Duration.ofSeconds(10))) {
                bodies.add(bodyOf(message));
                var _ = simple.ackAsync(message); // A lost acknowledgement only causes a redelivery.
            }
            return bodies;
        });
        Queue<Progress> pushed = progressEventsOf("gRPC push consumer");
        registerForCleanup(clients.pushConsumer("grpc-push", TOPIC, message -> {
            pushed.add(new Progress(bodyOf(message), System.nanoTime()));
            return org.apache.rocketmq.client.apis.consumer.ConsumeResult.SUCCESS;
        }));
    }

    /** The processes with {@code rocketmq-client} 4.9.8 and 5.3.3. */
    private record RemotingClients(
            RemotingClientProcess version4,
            RemotingClientProcess version5,
            RemotingClientProcess consumers,
            Path consumersHome) {

        /**
         * Returns whether the consumers' log shows a race inside the client, which no server can prevent. If another thread replaces
         * a closed connection first, the client skips its close handler, and the pulls on that connection wait for their timeout.
         */
        boolean consumersMissedAClose() throws IOException {
            String log = Files.readString(consumersHome.resolve("logs/rocketmqlogs/rocketmq_client.log"));
            return Pattern.compile("channelInactive, the (channel\\[.*])")
                    .matcher(log)
                    .results()
                    .anyMatch(closed -> !log.contains("CLOSE " + closed.group(1)));
        }
    }

    /**
     * Starts remoting clients with their default timeouts. Consumers of version 4 are left out, because they notice only
     * a TCP reset, and HAProxy closes connections normally. The documentation states that limit.
     */
    private RemotingClients startRemotingClients(String address) throws IOException {
        RemotingClientProcess version4 =
                registerForCleanup(RemotingClientProcess.start("4.9.8", address, "timeout=3000", "pause=50"));
        RemotingClientProcess version5 =
                registerForCleanup(RemotingClientProcess.start("5.3.3", address, "timeout=3000", "pause=50"));
        Path home = Files.createTempDirectory(TestCluster.workPath(""), "consumers");
        RemotingClientProcess consumers =
                registerForCleanup(RemotingClientProcess.start("5.3.3", address, "timeout=3000", "user.home=" + home));
        consumers.request("consuming", "consume", "push", TOPIC);
        consumers.request("consuming", "lite", "lite-pull", TOPIC);
        version4.request("loading", "load", "ordered", "producer", TOPIC);
        version5.request("loading", "load", "plain", "producer", TOPIC);
        return new RemotingClients(version4, version5, consumers, home);
    }

    private Queue<Progress> progressEventsOf(String client) {
        return progressByClient.computeIfAbsent(client, first -> new ConcurrentLinkedQueue<>());
    }

    /**
     * Runs a send 20 times a second, and a receive continuously, because a backlog would hide a consumer's pauses. A failed
     * operation is no progress, so it lengthens the client's pause.
     */
    private void repeat(ScheduledExecutorService threads, String client, Callable<List<String>> operation) {
        Queue<Progress> timeline = progressEventsOf(client);
        Runnable once = () -> {
            try {
                operation.call().forEach(body -> timeline.add(new Progress(body, System.nanoTime())));
            } catch (Exception e) {
                failures.add(client + ": " + e.getClass().getSimpleName());
            }
        };
        var _ = threads.scheduleWithFixedDelay(once, 0, threads.equals(senders) ? 50 : 1, TimeUnit.MILLISECONDS);
    }

    // ---- measurement ----

    /** Returns each client's progress. A remoting consumer has one timeline per queue, because its queues pause separately. */
    private Map<String, List<Progress>> progressEventsByTimeline(RemotingClients remoting) {
        Map<String, List<Progress>> all = new TreeMap<>();
        progressByClient.forEach((client, events) -> all.put(client, List.copyOf(events)));
        all.put("remoting 4.9.8 producer", progressOf(remoting.version4.linesStartingWith("acked", TOPIC)));
        all.put("remoting 5.3.3 producer", progressOf(remoting.version5.linesStartingWith("acked", TOPIC)));
        for (String group : List.of("push", "lite-pull")) {
            List<Line> received = remoting.consumers.linesStartingWith("got", group);
            for (int queue = 0; queue < QUEUES; queue++) {
                String id = Integer.toString(queue);
                all.put(
                        "remoting 5.3.3 " + group + " consumer#" + id,
                        progressOf(received.stream()
                                .filter(line -> line.field(4).equals(id))
                                .toList()));
            }
        }
        return all;
    }

    private static String clientNameOf(String timeline) {
        return timeline.split("#", -1)[0];
    }

    private static List<Progress> progressOf(List<Line> lines) {
        return lines.stream()
                .map(line -> new Progress(line.field(2), line.receivedNanos()))
                .toList();
    }

    /** Waits until every client has made progress a few times, which shows that it has recovered. */
    private void awaitProgressAfter(long nanos, RemotingClients remoting) {
        await().pollInterval(Duration.ofMillis(500)).untilAsserted(() -> {
            Map<String, List<Progress>> stalled = progressEventsByTimeline(remoting);
            stalled.values()
                    .removeIf(events -> events.stream()
                                    .filter(event -> event.timestampNanos - nanos > 0)
                                    .count()
                            >= 10);
            assertThat(stalled.keySet())
                    .as("stalled clients; failures: " + Set.copyOf(failures))
                    .isEmpty();
        });
    }

    private static Duration longestPause(List<Progress> events, long beginNanos) {
        long longest = 0;
        long previous = 0;
        for (long nanos : events.stream()
                .mapToLong(event -> event.timestampNanos - beginNanos)
                .sorted()
                .toArray()) {
            longest = Math.max(longest, nanos - previous);
            previous = Math.max(previous, nanos);
        }
        return Duration.ofNanos(longest);
    }

    private void assertEveryConsumerGotEveryMessage(RemotingClients remoting) {
        Map<String, Set<String>> before = bodies(remoting);
        Set<String> acknowledged = new HashSet<>();
        before.forEach((client, bodies) -> acknowledged.addAll(client.endsWith("producer") ? bodies : Set.of()));
        await().pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> bodies(remoting).forEach((client, bodies) -> {
                    if (client.endsWith("consumer")) {
                        assertThat(acknowledged.stream()
                                        .filter(body -> !bodies.contains(body))
                                        .limit(20))
                                .as("messages that the " + client + " has not received")
                                .isEmpty();
                    }
                }));
        System.out.println("every consumer received all " + acknowledged.size() + " acknowledged messages");
    }

    private Map<String, Set<String>> bodies(RemotingClients remoting) {
        Map<String, Set<String>> bodies = new TreeMap<>();
        progressEventsByTimeline(remoting)
                .forEach((name, events) ->
                        events.forEach(event -> bodies.computeIfAbsent(clientNameOf(name), first -> new HashSet<>())
                                .add(event.body)));
        return bodies;
    }

    private static void assertLogsAreJson(TestCluster cluster) throws IOException {
        ObjectMapper json = new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        for (int id = 1; id <= 3; id++) {
            String log = cluster.readLog(id);
            assertThat(log).isNotEmpty();
            // The last line may still be incomplete.
            for (String line : log.substring(0, log.lastIndexOf('\n')).lines().toList()) {
                assertThat(json.readTree(line).has("message")).as(line).isTrue();
            }
        }
    }
}
