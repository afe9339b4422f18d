package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.proto.v2.Code;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A replica without the cluster secret cannot join, append or vote, though it has the disk of a voter. */
@ExtendWith(SharedCluster.class)
@LongRun
class WrongSecretIT {

    private static TestCluster cluster;

    @BeforeAll
    static void useCluster(TestCluster shared) {
        cluster = shared;
    }

    @Test
    void replicaWithAWrongSecretIsExcludedUntilTheSecretIsCorrected() throws Exception {
        int leader = cluster.awaitLeader();
        int misconfigured = leader % 3 + 1;
        long term = metric(leader, "argosy_raft_term");
        Path configuration = cluster.directory().resolve("broker-" + misconfigured + ".yaml");
        String good = Files.readString(configuration);
        cluster.kill(misconfigured);
        useAnotherSecret(configuration, good);

        cluster.restartWithoutWaiting(misconfigured);

        send(leader, 100);
        await().untilAsserted(() -> assertThat(cluster.readLog(leader))
                .containsPattern("peer=" + misconfigured + " .*cluster secrets of the two sides differ"));
        await().during(Duration.ofSeconds(3)).until(() -> !cluster.isReady(misconfigured));
        assertThat(metric(misconfigured, "argosy_raft_last_index"))
                .as("entries that reached it")
                .isLessThan(metric(leader, "argosy_raft_commit_index"));
        assertThat(cluster.leader()).hasValue(leader);
        assertThat(metric(leader, "argosy_raft_term")).isEqualTo(term);

        cluster.kill(leader);
        await().during(Duration.ofSeconds(3)).until(() -> cluster.leader().isEmpty());

        Files.writeString(configuration, good);
        cluster.restartWithoutWaiting(misconfigured);
        await().until(() -> cluster.leader().isPresent());
        cluster.restart(leader);
    }

    private static void useAnotherSecret(Path configuration, String good) throws IOException {
        Path secret = Files.writeString(cluster.directory().resolve("another.secret"), "f".repeat(64));
        String right = cluster.secretFile().toString();
        assertThat(good).contains("secretFile: " + right);
        Files.writeString(configuration, good.replace(right, secret.toString()));
    }

    private static void send(int leader, int count) {
        try (RawGrpcClient client = new RawGrpcClient(cluster.replicaAddress(leader), "wrong-secret-sender")) {
            for (int i = 0; i < count; i++) {
                var message = RawGrpcClient.message("secrets", "M" + i, "x").build();
                assertThat(client.send(message).getStatus().getCode()).isEqualTo(Code.OK);
            }
        }
    }

    private static long metric(int replica, String name) {
        return cluster.metric(replica, name).orElseThrow();
    }
}
