package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.AdminClient;
import io.argosy.client.ArgosyClient;
import io.argosy.embedded.topology.InJvmRunner;
import io.argosy.embedded.topology.Topology;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;

/**
 * A cluster of single-replica broker groups, for tests that run many topic commands. Kafka clients can manage topics
 * without a user, and their new topics use all broker groups.
 */
public final class TopicCluster implements AutoCloseable {

    private final InJvmRunner runner;

    public TopicCluster(Path directory, int brokerGroups) throws IOException {
        int[] replicas = new int[brokerGroups];
        Arrays.fill(replicas, 1);
        Topology topology = Topology.ofReplicas(replicas)
                .withSetting("client.kafkaLocalAdmin", "true")
                .withSetting("topic.groups", "all");
        runner = new InJvmRunner(topology, directory, StandaloneNameServer.secretFile(directory), (code, cause) -> {
            throw new AssertionError("a replica failed", cause);
        });
        try {
            runner.configure(config -> config.withRaft(TestClusters.raftConfig(1)));
            runner.createGroups();
            runner.topology().groupNames().forEach(this::awaitAllLeadersKnownTo);
        } catch (RuntimeException e) {
            runner.close();
            throw e;
        }
    }

    private void awaitAllLeadersKnownTo(String group) {
        try (ArgosyClient client = TestClusters.client(brokerAddress(group))) {
            await().pollDelay(Duration.ZERO)
                    .untilAsserted(() -> assertThat(client.describeCluster().groups())
                            .filteredOn(each -> each.leaderId().isPresent())
                            .hasSameSizeAs(runner.topology().groups()));
        }
    }

    public String brokerAddress(String group) {
        return runner.clientAddress(group, 1).toString();
    }

    public String nameServerAddress() {
        return runner.endpoints();
    }

    public Path secretFile() {
        return runner.secretFile();
    }

    public Run run(String... command) {
        return Run.runWithOptions(command, "-e", nameServerAddress(), "--secret-file=" + secretFile());
    }

    public ArgosyClient openClient() {
        return TestClusters.client(nameServerAddress());
    }

    public ArgosyClient openClient(String user, String secret) {
        return TestClusters.clientBuilder(nameServerAddress())
                .accessKey(user, secret)
                .build();
    }

    public void stop(String group) {
        runner.killGroup(group);
    }

    public void restart(String group) {
        runner.restartGroup(group);
        runner.topology().groupNames().forEach(this::awaitAllLeadersKnownTo);
    }

    public AdminClient openAdminClient() {
        return Run.connectionOptions("-e", nameServerAddress(), "--secret-file=" + secretFile())
                .openAdminClient(TestClusters.TIMEOUT);
    }

    @Override
    public void close() {
        runner.close();
    }
}
