package io.argosy.cli.groups;

import static io.argosy.cli.TestClusters.simpleConsumer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.admin.AdminClient;
import io.argosy.admin.CliExitCodes;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.SimpleConsumer;
import io.argosy.embedded.DevCluster;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.ListGroupsResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** What the commands tell of groups, topics and clients while these are at work. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StatisticsOutputTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @Command(name = "asking")
    private static final class StubCommand {
        @Mixin
        private final ClusterConnectionOptions connection = new ClusterConnectionOptions();
    }

    @TempDir
    private static Path directory;

    private DevCluster cluster;
    private ArgosyClient client;

    @BeforeAll
    void start() {
        cluster = TestClusters.start(directory.resolve("data"));
        client = TestClusters.client(cluster.endpoints());
        run("produce", "first", "-m", "x").assertSucceeded();
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    private List<String> line(String... args) {
        List<String> words = new ArrayList<>(Arrays.asList(args));
        words.addAll(List.of(
                "-e", cluster.endpoints(), "--secret-file", cluster.secretFile().toString()));
        return words;
    }

    private Run run(String... args) {
        return Run.of(line(args).toArray(String[]::new));
    }

    private List<JsonNode> items(String... args) throws IOException {
        List<String> words = new ArrayList<>(Arrays.asList(args));
        words.addAll(List.of("-o", "json"));
        List<JsonNode> items = new ArrayList<>();
        run(words.toArray(String[]::new)).json().get("items").forEach(items::add);
        return items;
    }

    private JsonNode itemNamed(String name, String... args) throws IOException {
        return items(args).stream()
                .filter(item -> item.get("name").asText().equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + name));
    }

    private void produce(String topic, int count) {
        try (Producer producer = client.producer().build()) {
            for (int i = 0; i < count; i++) {
                producer.send(Message.of(topic, "x".getBytes(UTF_8)));
            }
        }
    }

    @Test
    void topicIsShownWithItsStoredAndUnreadBytes() throws IOException {
        run("topic", "create", "scans", "--queues", "1").assertSucceeded();
        byte[] body = new byte[500_000];
        new Random(1).nextBytes(body);
        try (Producer producer = client.producer().build()) {
            for (int i = 0; i < 4; i++) {
                producer.send(Message.of("scans", body));
            }
        }

        await().atMost(TIMEOUT).untilAsserted(() -> {
            JsonNode largest = items("topic", "list", "--sort", "stored").get(0);
            assertThat(largest.get("name").asText()).isEqualTo("scans");
            assertThat(largest.path("storedBytes").asLong()).isBetween(2_000_000L, 2_002_000L);
            assertThat(largest.path("unreadBytes")).isEqualTo(largest.path("storedBytes"));
            assertThat(largest.path("protected").asBoolean()).isTrue();
            assertThat(largest.path("logFreeBytes").asLong()).isPositive();
        });
        assertThat(run("topic", "list").out())
                .containsPattern("scans +4 +4 +1.9MiB +1.9MiB +yes")
                .contains("LOG FREE");

        run("group", "create", "scanners").assertSucceeded();
        run("group", "seek", "scanners", "scans", "--to-latest").assertSucceeded();

        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(run("topic", "describe", "scans").out())
                                .containsPattern("1.9MiB +0B +0B +\\S+ +yes"));
        JsonNode described = run("topic", "describe", "scans", "-o", "json").json();
        assertThat(described.get("storedBytes").asLong()).isBetween(2_000_000L, 2_002_000L);
        assertThat(described.at("/logList/0/logBytes").asLong()).isGreaterThan(2_000_000L);
    }

    @Test
    void groupIsListedWithItsLag() throws IOException {
        run("topic", "create", "parcels", "--queues", "1").assertSucceeded();
        produce("parcels", 10);
        try (SimpleConsumer consumer = simpleConsumer(client, "couriers", "parcels", Duration.ofSeconds(1))) {
            int taken = 0;
            while (taken < 4) {
                var messages = consumer.receive(4 - taken, Duration.ofMinutes(5));
                consumer.ack(messages);
                taken += messages.size();
            }

            await().atMost(TIMEOUT).untilAsserted(() -> {
                JsonNode group = itemNamed("couriers", "group", "list");
                assertThat(group.get("lag").asLong()).isEqualTo(6);
                assertThat(group.get("done").asLong()).isEqualTo(4);
                assertThat(group.get("clients").asInt()).isEqualTo(1);
            });
            JsonNode group = itemNamed("couriers", "group", "list");
            assertThat(group.get("lagSeconds").asDouble()).isPositive();
            assertThat(group.get("inFlight").asLong()).isZero();
            assertThat(group.get("deadLetters").asLong()).isZero();
            assertThat(group.get("topics"))
                    .singleElement()
                    .satisfies(topic -> assertThat(topic.asText()).isEqualTo("parcels"));
            await().atMost(TIMEOUT)
                    .until(() -> !consumer.receive(1, Duration.ofMinutes(5)).isEmpty());
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(inFlightCell("couriers")).isEqualTo("1"));
        }
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(inFlightCell("couriers"))
                        .as("without a consumer")
                        .isEqualTo("0"));
        assertThat(run("group", "list").out()).contains("LAG TIME", "DEAD LETTERS", "parcels");
    }

    /** The last character of the right-aligned IN FLIGHT cell. */
    private String inFlightCell(String group) {
        List<String> lines = run("group", "list").out().lines().toList();
        int end = lines.get(0).indexOf("IN FLIGHT") + "IN FLIGHT".length();
        return lines.stream()
                .filter(line -> line.startsWith(group + " "))
                .findFirst()
                .orElseThrow()
                .substring(end - 1, end);
    }

    /** Its reader takes so many documents and goes. */
    private static final class Pipe extends Writer {
        private final int documents;
        private final StringBuilder receivedText = new StringBuilder();

        Pipe(int documents) {
            this.documents = documents;
        }

        @Override
        public void write(char[] text, int from, int count) throws IOException {
            if (receivedText.toString().lines().filter("}"::equals).count() == documents) {
                throw new IOException("Broken pipe");
            }
            receivedText.append(text, from, count);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }

    @Test
    void watchPrintsRatesUntilItsOutputIsClosed() throws IOException {
        produce("watched", 10);
        run("consume", "watched", "--group", "watchers", "--count", "1");
        Pipe pipe = new Pipe(2);

        StringWriter err = new StringWriter();
        int code = Run.execute(
                new PrintWriter(pipe),
                new PrintWriter(err, true),
                line("group", "list", "--watch", "-o", "json").toArray(String[]::new));

        assertThat(code).as(err.toString()).isZero();
        List<JsonNode> looks = new ArrayList<>();
        new ObjectMapper()
                .readerFor(JsonNode.class)
                .<JsonNode>readValues(pipe.receivedText.toString())
                .forEachRemaining(looks::add);
        assertThat(looks).hasSize(2);
        assertThat(looks.get(0).findValue("takenPerSecond")).isNull();
        assertThat(looks.get(1).findValue("takenPerSecond").isNumber()).isTrue();
        assertThat(looks.get(1).findValue("arrivingPerSecond").isNumber()).isTrue();
    }

    @Test
    void topicsCanBeSortedByMessageCount() throws IOException {
        produce("few", 2);
        produce("many", 30);

        JsonNode many = itemNamed("many", "topic", "list");
        List<JsonNode> sorted = items("topic", "list", "--sort", "written");

        assertThat(many.get("messages").asLong()).isEqualTo(30);
        assertThat(many.get("written").asLong()).isEqualTo(30);
        assertThat(sorted)
                .extracting(topic -> topic.get("written").asLong())
                .isSortedAccordingTo(Comparator.reverseOrder())
                .contains(2L);
        assertThat(run("topic", "list", "--sort", "size").code()).isEqualTo(CliExitCodes.USAGE);
    }

    /** The others pass the question on. */
    @Test
    void everyReplicaReportsTheSameStatisticsAsTheLeader() {
        produce("asked", 1);
        run("consume", "asked", "--group", "askers", "--count", "1");
        StubCommand asking = new StubCommand();
        new CommandLine(asking).parseArgs(line().toArray(String[]::new));

        try (AdminClient admin = asking.connection.admin(TestClusters.TIMEOUT)) {
            List<Replica> replicas = admin.groups().get(0).replicas();

            assertThat(replicas).hasSize(3).allSatisfy(replica -> {
                ListGroupsResponse response = admin.requestAt(
                        replica.adminAddress(),
                        stub -> stub.listGroups(
                                ListGroupsRequest.newBuilder().setFigures(true).build()));
                assertThat(response.getFiguresCount()).isPositive().isEqualTo(response.getGroupsCount());
            });
        }
    }

    @Test
    void clientListShowsActivityAndDisconnectReasons() throws IOException {
        produce("letters", 1);
        try (SimpleConsumer consumer = simpleConsumer(client, "readers", "letters", Duration.ofMillis(100))) {
            consumer.receive(1, Duration.ofMinutes(5));

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(items("client", "list", "--group", "readers"))
                            .singleElement()
                            .satisfies(reader -> {
                                assertThat(reader.get("connected").asBoolean()).isTrue();
                                assertThat(reader.get("type").asText()).isEqualTo("simple-consumer");
                                assertThat(reader.get("topics").get(0).asText()).isEqualTo("letters");
                                assertThat(reader.get("language").asText()).isEqualTo("JAVA");
                                assertThat(reader.get("clientVersion").asText()).startsWith("argosy-client/");
                                assertThat(reader.get("address").asText()).startsWith("127.0.0.1:");
                                assertThat(reader.get("replica").asInt()).isBetween(1, 3);
                            }));
        }

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(items("client", "list", "--group", "readers"))
                        .singleElement()
                        .satisfies(reader -> {
                            assertThat(reader.get("connected").asBoolean()).isFalse();
                            assertThat(reader.get("left").asText()).isEqualTo("goodbye");
                        }));
        assertThat(run("client", "list").out()).contains("consumes letters as readers", "closed normally");
    }
}
