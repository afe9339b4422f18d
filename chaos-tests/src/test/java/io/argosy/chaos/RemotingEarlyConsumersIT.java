package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumers that start before their topic with an operator's key, for which a replica reports it as missing (ADR 142). */
@ExtendWith(SharedCluster.class)
class RemotingEarlyConsumersIT {

    private static String secret = "";

    @BeforeAll
    static void createOperator(TestCluster cluster) throws IOException {
        secret = cluster.createUser("early-operator", "--superuser");
    }

    @AfterAll
    static void deleteOperator(TestCluster cluster) {
        cluster.runCli("user", "delete", "early-operator", "--yes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"4.9.8", "5.3.3"})
    void broadcastConsumersGetExactlyTheMessagesSinceTheirStart(String version, TestCluster cluster) {
        String prefix = "early-" + version.charAt(0) + "-";
        try (RemotingClientProcess client = RemotingClientProcess.start(
                version,
                cluster.replicaAddress(cluster.awaitLeader()),
                "broadcast=true",
                "accessKey=early-operator",
                "secretKey=" + secret)) {
            // Each topic has a consumer group of the same name. The first two share a client instance, as they do by
            // default.
            List<String> topics = List.of(prefix + "first", prefix + "second", prefix + "alone", prefix + "existing");
            String instance = "instance=" + UUID.randomUUID(); // A new name has no offset files of earlier runs.
            client.configure(topics.get(0), instance);
            client.configure(topics.get(1), instance);
            client.request("sent", "chosen", "early-producer", topics.get(3), "0", "before the start");

            for (String topic : topics) {
                client.request("consuming", "consume", topic, topic);
                client.request("sent", "chosen", "early-producer", topic, "1", "after the start");
            }

            await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
                assertThat(topics)
                        .allSatisfy(topic -> assertThat(client.receivedBodies(topic))
                                .as(topic)
                                .containsOnly("after the start"));
            });
        }
    }
}
