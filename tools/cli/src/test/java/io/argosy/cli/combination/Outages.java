package io.argosy.cli.combination;

import static io.argosy.cli.combination.Scenario.pick;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.cli.TestClusters;
import io.argosy.cli.combination.TopicModel.Entry;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.embedded.topology.InJvmRunner;
import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;

/** The {@link Operation}s in which a leader, or a whole broker group, crashes and returns. Kafka and Argosy clients keep running. */
final class Outages {

    private Outages() {}

    /** The replica returns after another one has been elected. */
    static String killLeader(Scenario scenario, String group) throws IOException {
        InJvmRunner runner = scenario.site.runner();
        int killed = runner.leader(group);
        runner.kill(group, killed);
        int elected = runner.leader(group);
        runner.start(group, killed);
        runner.awaitReady();
        awaitReturn(scenario, group);
        return "replica " + killed + " of " + group + ", replaced by " + elected;
    }

    /** While one broker group is down, the partitions of the others must accept and deliver records. */
    static String stopBrokerGroup(Scenario scenario, RandomGenerator random, String group) throws Exception {
        InJvmRunner runner = scenario.site.runner();
        List<Integer> healthyQueues = scenario.model.queues.stream()
                .filter(queue -> !scenario.layout.groupOf(queue).equals(group))
                .toList();

        runner.killGroup(group);
        String sent = "";
        if (!healthyQueues.isEmpty()) {
            sent = sendAndRead(scenario, random, healthyQueues);
        }
        runner.restartGroup(group);
        awaitReturn(scenario, group);
        return group + " " + sent;
    }

    /** Uses new clients, which have no metadata from before the outage. */
    private static String sendAndRead(Scenario scenario, RandomGenerator random, List<Integer> healthyQueues)
            throws Exception {
        TopicModel model = scenario.model;
        try (var kafka = new KafkaClients(
                        scenario.site.runner().kafkaBootstrapServers(), scenario.topic, healthyQueues);
                var producer = kafka.newProducer("none", null)) {
            List<Entry> batch = ClientOperations.newBatch(
                    scenario, random, pick(random, healthyQueues), ClientOperations.KAFKA_KEYS);
            kafka.send(producer, batch);
            for (int queue : healthyQueues) {
                long start = model.startOffsets[queue];
                assertThat(kafka.read(queue, start, model.end(queue, READ_COMMITTED), READ_COMMITTED))
                        .as("queue %d during the outage", queue)
                        .map(KafkaClients::contentOf)
                        .isEqualTo(model.readable(queue, start, READ_COMMITTED).stream()
                                .map(entry -> entry.content)
                                .toList());
            }
            return ClientOperations.describe(batch);
        }
    }

    /** Waits until every broker group knows all leaders, because some admin requests are rejected until then. */
    private static void awaitReturn(Scenario scenario, String returned) throws IOException {
        InJvmRunner runner = scenario.site.runner();
        for (String witness : scenario.layout.brokerGroups) {
            String address = scenario.leader(witness).clientAddress().toString();
            await().ignoreExceptionsInstanceOf(ArgosyException.class).untilAsserted(() -> {
                try (ArgosyClient client = TestClusters.client(address)) {
                    assertThat(client.describeCluster().groups())
                            .hasSameSizeAs(scenario.layout.brokerGroups)
                            .allSatisfy(group -> assertThat(group.leaderId()).hasValue(runner.leader(group.name())));
                }
            });
        }
        scenario.reconnectRocketMq(returned);
    }
}
