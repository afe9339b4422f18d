package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.wire.testing.LongRun;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.Test;

/** Wiped replicas cannot vote, and a broker group that lost all its disks starts empty. */
@LongRun
class WipedDisksIT {

    private static final String TOPIC = "wiped";

    @Test
    void twoWipedReplicasNeverOutvoteTheThirdAndAWipedGroupCanBeCreatedAgain() throws Exception {
        try (TestCluster cluster = TestCluster.start("wiped")) {
            send(cluster, "before");
            cluster.runScript("kill", "all");
            RunDirectoryCleaner.delete(cluster.replicaDirectory(2));
            RunDirectoryCleaner.delete(cluster.replicaDirectory(3));

            cluster.runScript("restart", "all");

            await().during(Duration.ofSeconds(5)).until(() -> cluster.leader().isEmpty());

            cluster.runScript("kill", "all");
            for (int replica = 1; replica <= cluster.replicaCount(); replica++) {
                RunDirectoryCleaner.delete(cluster.replicaDirectory(replica));
            }

            cluster.runScript("start");

            send(cluster, "after");
            assertThat(cluster.storedBodies(cluster.awaitLeader(), TOPIC)).containsExactly("after");
            try (Producer producer = cluster.grpcClient().producer(TOPIC)) {
                var receipt = producer.send(RocketMqClientFactory.message(TOPIC, "official"));
                assertThat(receipt.getMessageId()).isNotNull();
            }

            cluster.stop();
            cluster.wipeData();
            assertThat(cluster.replicaDirectory(1)).doesNotExist();
        }
    }

    private static void send(TestCluster cluster, String body) {
        try (ArgosyClient client = cluster.newClient();
                var producer = client.producer().build()) {
            producer.send(Message.builder(TOPIC, body.getBytes(StandardCharsets.UTF_8))
                    .queueIndex(0)
                    .build());
        }
    }
}
