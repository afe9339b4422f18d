package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.broker.Broker;
import io.argosy.broker.BrokerConfig;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import io.argosy.embedded.topology.InJvmRunner;
import io.argosy.embedded.topology.Topology;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** A cluster that starts with two single-replica broker groups. Tests share it in order, each with its own topics. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class GrowingCluster {

    Path directory = Path.of("");

    final Map<String, Broker> brokers = new TreeMap<>();
    private final Map<String, String> endpoints = new TreeMap<>();
    Path secretFile = Path.of("");
    private InJvmRunner runner;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        secretFile = StandaloneNameServer.secretFile(directory);
        Topology topology = withSettings(Topology.ofReplicas(1, 1, 1, 1, 1, 1));
        for (String group : topology.groupNames()) {
            topology = topology.withGroupSetting(
                    group, "dataDir", directory.resolve(group).toString());
        }
        runner = new InJvmRunner(topology, directory, secretFile, (exitCode, cause) -> {
            throw new AssertionError("a replica failed", cause);
        });
        runner.configure(config -> config.withRaft(raftConfig()));
        start(1);
        start(2);
        awaitAllLeaders();
    }

    /** Starts a new broker group, up to g6, or restarts one that was killed. */
    final void start(int number) throws Exception {
        String group = "g" + number;
        if (endpoints.put(group, runner.clientAddress(group, 1).toString()) == null) {
            runner.createGroup(group);
        } else {
            runner.start(group, 1);
        }
        brokers.put(group, runner.broker(group, 1));
    }

    /** Starts an empty broker group under the name of one that was killed. */
    final void replace(String group) throws Exception {
        Files.move(directory.resolve(group), directory.resolve("lost"));
        start(Integer.parseInt(group.substring(1)));
        awaitCommand()
                .ignoreExceptions()
                .untilAsserted(() ->
                        requireNonNull(brokers.get(group)).node().bootstrap().get());
        awaitAllLeaders();
    }

    /** The name server forgets the broker groups that are down. */
    final void restartNameServer() throws Exception {
        runner.restartNameServer();
    }

    final String nameServerAddress() {
        return runner.endpoints();
    }

    Topology withSettings(Topology topology) {
        return topology;
    }

    BrokerConfig.Raft raftConfig() {
        return TestClusters.raftConfig(1);
    }

    /** Waits until each broker group knows the leaders of all broker groups. */
    final void awaitAllLeaders() {
        TestClusters.awaitReady(brokers.values(), runner.nameServer());
        brokers.keySet().forEach(this::awaitLeadersKnownTo);
    }

    /** Waits until a broker group knows the leaders of exactly the running broker groups. */
    private void awaitLeadersKnownTo(String group) {
        awaitCommand()
                .ignoreExceptionsInstanceOf(ArgosyException.class)
                .until(() -> groupsWithLeaderKnownTo(group).equals(brokers.keySet()));
    }

    private Set<String> groupsWithLeaderKnownTo(String group) {
        try (ArgosyClient client = client(group)) {
            return client.describeCluster().groups().stream()
                    .filter(each -> each.leaderId().isPresent())
                    .map(ClusterDescription.Group::name)
                    .collect(Collectors.toSet());
        }
    }

    final ArgosyClient client(String group) {
        return TestClusters.client(requireNonNull(endpoints.get(group)));
    }

    /** Kills a broker group, and waits until the broker group {@code witness} has noticed. */
    final void kill(String group, String witness) {
        killUnobserved(group);
        awaitLeadersKnownTo(witness);
    }

    /** Does not wait for the routes, which a client without an access key may be unable to read. */
    final void killUnobserved(String group) {
        requireNonNull(brokers.remove(group));
        runner.killGroup(group);
    }

    @AfterAll
    void stop() {
        runner.close();
    }

    /** @param group the broker group whose replica is the endpoint */
    final Run run(String group, String... command) {
        return Run.runWithOptions(
                command, "-e", requireNonNull(endpoints.get(group)), "--secret-file", secretFile.toString());
    }

    final Run runOk(String group, String... command) {
        return run(group, command).assertSucceeded();
    }

    final Run run(String line) {
        return run("g1", line);
    }

    final JsonNode runForJson(String line) throws IOException {
        return runOk("g1", line + " -o json").json();
    }

    /** Uses the name server as the endpoint, because the command waits for the route, which brokers learn later. */
    final JsonNode createTopic(String arguments) throws IOException {
        return Run.of("topic create " + arguments + " -o json -e " + runner.endpoints(), "--secret-file=" + secretFile)
                .assertSucceeded()
                .json();
    }

    final void awaitPartitions(String topic, int count) {
        awaitCommand().untilAsserted(() -> {
            try (var client = client("g1")) {
                assertThat(client.partitionMap(topic)).hasSize(count);
            }
        });
    }

    final String runForJsonField(String line, String field) throws IOException {
        return runForJson(line).get(field).asText();
    }

    final void assertFails(int code, String line, String words) {
        run(line).assertFailed(code, words);
    }

    /** Sums a field of the topic's queues by broker group. Counts the queues if the field name is empty. */
    final Map<String, Long> sumQueueField(String topic, String field) throws IOException {
        Map<String, Long> sums = new TreeMap<>();
        for (JsonNode queue : runForJson("topic describe " + topic).get("queueList")) {
            sums.merge(
                    queue.get("brokerGroup").asText(),
                    field.isEmpty() ? 1 : queue.get(field).asLong(),
                    Long::sum);
        }
        return sums;
    }

    /** Returns the IDs of the deleted topics or consumer groups with this name. */
    final List<String> deletedResourceIds(String kind, String name, String brokerGroup) throws IOException {
        List<String> ids = new ArrayList<>();
        for (JsonNode item : runForJson(kind + " list --deleted --broker-group " + brokerGroup)
                .get("items")) {
            if (item.get("name").asText().equals(name)) {
                ids.add(item.get("id").asText());
            }
        }
        return ids;
    }
}
