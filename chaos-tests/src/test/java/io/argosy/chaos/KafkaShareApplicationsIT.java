package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.embedded.topology.Topology;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the {@link KafkaApplications} that use share groups against three broker groups. */
@LongRun
class KafkaShareApplicationsIT {
    @AutoClose
    private static KafkaBrokerGroups cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = new KafkaBrokerGroups(Topology.ofReplicas(1, 1, 1), directory, Map.of());
        cluster.start();
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("io.argosy.chaos.KafkaApplications#namesWithShareGroups")
    void behaviorMatchesKafkaExceptForTheListedDifferences(String application, @TempDir Path directory)
            throws Exception {
        String servers = cluster.runner.kafkaBootstrapServers();
        KafkaApplications.RECORDING.assertArgosyMatches(
                KafkaApplications.run(application, "argosy", servers, directory), application::equals);
        assertThat(Set.copyOf(KafkaTopics.leaderPorts(servers, application))).hasSize(3);
    }
}
