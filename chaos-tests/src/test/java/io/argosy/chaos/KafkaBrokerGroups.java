package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.embedded.PortBlockReservation;
import io.argosy.embedded.topology.Topology;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;

/** Broker groups of real processes that all host each new topic, and that local Kafka clients may administer. */
final class KafkaBrokerGroups implements AutoCloseable {
    final ProcessRunner runner;
    private final PortBlockReservation ports;

    /** Starts no process. */
    KafkaBrokerGroups(Topology topology, Path directory, Map<String, String> environment) {
        TestCluster.assumeSupported();
        ports = topology.reservePorts();
        runner = new ProcessRunner(
                topology.withSetting("client.kafkaLocalAdmin", "true").withSetting("topic.groups", "all"),
                TestCluster.homePath(),
                directory.resolve("cluster"),
                ports.ports().namesrv(),
                TestCluster.withTestDefaults(environment));
    }

    /** Returns when Kafka clients see all replicas. */
    void start() {
        runner.createGroups();
        int replicas = runner.topology().groups().stream()
                .mapToInt(Topology.Group::replicaCount)
                .sum();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", runner.kafkaBootstrapServers()))) {
            await().untilAsserted(() ->
                    assertThat(admin.describeCluster().nodes().get()).hasSize(replicas));
        }
    }

    @Override
    public void close() {
        try (ports) {
            runner.close();
        }
    }
}
