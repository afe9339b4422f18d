package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.embedded.PortBlockReservation;
import io.argosy.embedded.topology.InJvmRunner;
import io.argosy.embedded.topology.Topology;
import io.argosy.embedded.topology.TopologyRunner;
import io.argosy.server.config.ConfigException;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One topology behaves alike in one JVM and as processes. */
final class TopologyRunnersIT {

    private static final String TOPIC = "orders";

    @TempDir
    private Path directory;

    private Topology topology() throws IOException {
        return Topology.ofReplicas(1, 3)
                .withSetting("client.kafkaLocalAdmin", "true")
                .withSetting("topic.groups", "all")
                .withSetting("raft.segmentSize", "4MiB")
                .withSetting("zone", "east")
                .withGroupSetting("g2", "zone", "west")
                .withBackup(Files.createDirectories(directory.resolve("backup")));
    }

    private InJvmRunner inJvm(Topology topology, List<Throwable> failures) throws IOException {
        Path secretFile = Files.writeString(directory.resolve("cluster.secret"), "5".repeat(64));
        return new InJvmRunner(topology, directory, secretFile, (exitCode, cause) -> failures.add(cause));
    }

    @Test
    void brokerGroupStopsAndRestartsInOneJvm() throws Exception {
        List<Throwable> failures = new CopyOnWriteArrayList<>();
        Topology relaxed = topology()
                .withGroupSetting("g2", "raft.electionMin", "1500ms")
                .withGroupSetting("g2", "raft.electionMax", "2s");
        try (InJvmRunner runner = inJvm(relaxed, failures)) {
            verify(runner);
            assertThat(failures).isEmpty();
        }
    }

    @Test
    @LongRun
    void brokerGroupStopsRestartsAndFreezesAsProcesses() throws Exception {
        TestCluster.assumeSupported();
        Topology topology = topology();
        try (PortBlockReservation ports = topology.reservePorts();
                var runner = new ProcessRunner(
                        topology,
                        TestCluster.homePath(),
                        directory,
                        ports.ports().namesrv(),
                        TestCluster.withTestDefaults(Map.of()))) {
            verify(runner);

            runner.freezeGroup("g2");
            assertThat(listeningReplicas(runner, "g2")).containsExactly(1, 2, 3);
            assertThat(List.of(1, 2, 3)).noneMatch(runner.group("g2")::isAlive);
            runner.awaitReady();
            runner.resumeGroup("g2");
            assertThat(List.of(1, 2, 3)).allMatch(runner.group("g2")::isReady);
        }
    }

    @Test
    void unknownSettingIsRejected() {
        assertThatThrownBy(() -> inJvm(topology().withSetting("raft.unknown", "1"), new ArrayList<>()))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("raft.unknown");
    }

    private void verify(TopologyRunner runner) throws Exception {
        runner.createGroups();
        Map<String, Object> servers = Map.of("bootstrap.servers", runner.kafkaBootstrapServers());
        try (Admin admin = Admin.create(servers);
                var producer = new KafkaProducer<>(servers, new StringSerializer(), new StringSerializer())) {
            await().untilAsserted(
                            () -> assertThat(admin.describeCluster().nodes().get())
                                    .map(Node::rack)
                                    .containsExactlyInAnyOrder("east", "west", "west", "west"));
            admin.createTopics(List.of(new NewTopic(TOPIC, 2, (short) 1))).all().get();
            int west = await().ignoreExceptions()
                    .until(() -> partitionIn("west", admin), partition -> true)
                    .partition();
            assertThat(send(producer, west)).isZero();

            runner.killGroup("g2");
            assertThat(listeningReplicas(runner, "g2")).isEmpty();
            runner.awaitReady();
            assertThat(send(producer, 1 - west)).isZero();

            runner.restartNameServer();
            runner.restartGroup("g2");
            assertThat(listeningReplicas(runner, "g2")).containsExactly(1, 2, 3);
            assertThat(send(producer, west)).isEqualTo(1);

            int leader = runner.leader("g2");
            runner.kill("g2", leader);
            assertThat(runner.leader("g2")).isNotEqualTo(leader);
            runner.start("g2", leader);
            runner.awaitReady();
            producer.close(Duration.ZERO);
        }
        assertBackupReachesItsDirectory(runner);
    }

    private void assertBackupReachesItsDirectory(TopologyRunner runner) {
        int port = runner.clientAddress("g1", 0).port();
        new ProcessCluster(TestCluster.homePath(), directory, port, 1, Map.of()).runCli("backup", "enable");
        await().until(() -> {
            try (Stream<Path> files = Files.list(directory.resolve("backup"))) {
                return files.findAny().isPresent();
            }
        });
    }

    private static TopicPartitionInfo partitionIn(String zone, Admin admin) throws Exception {
        return admin.describeTopics(List.of(TOPIC)).allTopicNames().get().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(partition -> zone.equals(partition.leader().rack()))
                .findFirst()
                .orElseThrow();
    }

    private static long send(KafkaProducer<String, String> producer, int partition) throws Exception {
        return producer.send(new ProducerRecord<>(TOPIC, partition, null, "order"))
                .get()
                .offset();
    }

    private static List<Integer> listeningReplicas(TopologyRunner runner, String group) {
        return runner.topology().group(group).replicas().stream()
                .filter(replica -> TestCluster.isListening(
                        runner.clientAddress(group, replica).port()))
                .toList();
    }
}
