package io.argosy.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.embedded.DevCluster.Hosts;
import io.argosy.raft.RaftNode.BootstrapException;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.testing.KafkaProbe;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DevClusterCreationTest {

    private static final CompletableFuture<UUID> TIMED_OUT_BOOTSTRAP =
            CompletableFuture.failedFuture(new BootstrapException("replica 2 at 127.0.0.1:10922 did not answer"));

    @Test
    void bootstrapIsRetriedWhileReplicasTimeOut() {
        Queue<CompletableFuture<UUID>> responses = new ArrayDeque<>(
                List.of(TIMED_OUT_BOOTSTRAP, TIMED_OUT_BOOTSTRAP, CompletableFuture.completedFuture(new UUID(1, 2))));

        EmbeddedGroupBootstrap.create(responses::remove, Duration.ofMinutes(1));

        assertThat(responses).isEmpty();
    }

    @Test
    void bootstrapFailureIsReportedWithoutClassNames() {
        assertThatThrownBy(() -> EmbeddedGroupBootstrap.create(() -> TIMED_OUT_BOOTSTRAP, Duration.ZERO))
                .isInstanceOf(ServerStartException.class)
                .hasMessage("the broker group could not be created: replica 2 at 127.0.0.1:10922 did not answer");
    }

    @Test
    @LongRun
    void everyBootstrapServerAcceptsKafkaClientsOnceTheNewGroupsAreReady(@TempDir Path directory) {
        try (DevCluster cluster = DevCluster.startOnFreePorts(directory, ports -> ports, FatalErrorHandler.HALT)) {
            ConditionPoller.until("the new broker group", cluster::areNewGroupsReady);

            assertThat(cluster.kafkaBootstrapServers().split(",", -1))
                    .hasSize(3)
                    .allSatisfy(KafkaProbe::assertResponds);
        }
    }

    @Test
    void advertisedAddressIsReachableByClients() {
        assertThat(Hosts.of("0.0.0.0", null)).isEqualTo(new Hosts("0.0.0.0", "127.0.0.1"));
        assertThat(Hosts.of("192.0.2.7", null)).isEqualTo(new Hosts("192.0.2.7", "192.0.2.7"));
        assertThat(Hosts.of("0.0.0.0", "broker.example")).isEqualTo(new Hosts("0.0.0.0", "broker.example"));
    }
}
