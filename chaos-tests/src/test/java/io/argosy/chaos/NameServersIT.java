package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Name servers hold no state: running clients do without them, and a fresh one knows everything in a heartbeat. */
@ExtendWith(SharedCluster.class)
class NameServersIT {

    /** Brokers register once a second. */
    private static final Duration REGISTRATION_WAIT = Duration.ofSeconds(5);

    private static TestCluster cluster;

    @BeforeAll
    static void useCluster(TestCluster shared) {
        cluster = shared;
    }

    @Test
    void clientSurvivesANameServerOutageAndRoutesAreRebuiltAfterRestart() throws Exception {
        RocketMqClientFactory client = cluster.grpcClient();
        try (Producer producer = client.producer("routes")) {
            producer.send(RocketMqClientFactory.message("routes", "before"));

            cluster.killNameServers();
            for (int i = 0; i < 20; i++) {
                var receipt = producer.send(RocketMqClientFactory.message("routes", "without-" + i));
                assertThat(receipt.getMessageId()).isNotNull();
            }

            cluster.restartNameServers();
        }
        await().ignoreExceptions().untilAsserted(() -> {
            try (Producer fresh = client.producer("routes")) {
                var receipt = fresh.send(RocketMqClientFactory.message("routes", "after"));
                assertThat(receipt.getMessageId()).isNotNull();
            }
        });
    }

    @Test
    @LongRun
    void staleLeaderCannotOverwriteTheRoute() {
        try (ArgosyClient client = cluster.newClient()) {
            Group before = await().ignoreExceptions()
                    .until(
                            () -> firstBrokerGroup(client),
                            group -> group.leaderId().isPresent());
            int deposed = before.leaderId().orElseThrow();

            cluster.pause(deposed);
            Group after = await().until(
                            () -> firstBrokerGroup(client),
                            group -> group.term() > before.term()
                                    && group.leaderId().isPresent());
            assertThat(after.leaderId().orElseThrow()).isNotEqualTo(deposed);
            cluster.resume(deposed);

            // The old leader registers its stale view as soon as it resumes, and then with every heartbeat.
            await().during(REGISTRATION_WAIT)
                    .atMost(REGISTRATION_WAIT.plusSeconds(60))
                    .until(() -> {
                        Group now = firstBrokerGroup(client);
                        return now.term() > after.term()
                                || (now.term() == after.term() && now.leaderId().equals(after.leaderId()));
                    });
        }
    }

    private static Group firstBrokerGroup(ArgosyClient client) {
        return client.describeCluster().groups().get(0);
    }
}
