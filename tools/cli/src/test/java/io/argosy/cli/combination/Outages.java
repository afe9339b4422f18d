package io.argosy.cli.combination;

import static io.argosy.cli.combination.Scenario.pick;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.cli.combination.TopicModel.Entry;
import io.argosy.embedded.topology.InJvmRunner;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;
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
        return stopBrokerGroup(scenario, random, group, (kafka, healthyQueues) -> {});
    }

    /** Takes over ten seconds, because the coordinator waits that long before it uses its copy of the offsets. */
    static String restartConsumer(Scenario scenario, RandomGenerator random) throws Exception {
        String participant = pick(random, scenario.layout.participants());
        var consumer = new RestartedConsumer(scenario, random);
        consumer.commitBeforeOutageOf(participant);
        String description = stopBrokerGroup(scenario, random, participant, consumer::readDuringOutage);
        consumer.verifyOffsetsAfterOutage();
        return description + " " + consumer;
    }

    static String runShareConsumer(Scenario scenario, RandomGenerator random) throws Exception {
        var decisions = new StringBuilder();
        scenario.shareGroup.prepare();
        String description = stopBrokerGroup(
                scenario,
                random,
                pick(random, scenario.layout.participants()),
                (kafka, queues) -> decisions.append(scenario.shareGroup.consume(kafka, queues, random.nextLong())));
        return description + " " + decisions;
    }

    /** @param furtherCheck gets new clients, which have no metadata from before the outage, and the healthy queues */
    private static String stopBrokerGroup(
            Scenario scenario,
            RandomGenerator random,
            String group,
            BiConsumer<KafkaClients, List<Integer>> furtherCheck)
            throws Exception {
        InJvmRunner runner = scenario.site.runner();
        List<Integer> healthyQueues = scenario.model.queues.stream()
                .filter(queue -> !scenario.layout.groupOf(queue).equals(group))
                .toList();

        runner.killGroup(group);
        String sent = "";
        if (!healthyQueues.isEmpty()) {
            try (var kafka = new KafkaClients(runner.kafkaBootstrapServers(), scenario.topic, healthyQueues)) {
                sent = send(scenario, random, kafka, pick(random, healthyQueues));
                healthyQueues.forEach(queue -> assertReads(scenario.model, kafka, queue));
                furtherCheck.accept(kafka, healthyQueues);
            }
        }
        runner.restartGroup(group);
        awaitReturn(scenario, group);
        return group + " " + sent;
    }

    private static String send(Scenario scenario, RandomGenerator random, KafkaClients kafka, int queue)
            throws Exception {
        List<Entry> batch = ClientOperations.newBatch(scenario, random, queue, ClientOperations.KAFKA_KEYS);
        try (var producer = kafka.newProducer("none", null)) {
            kafka.send(producer, batch);
        }
        return ClientOperations.describe(batch);
    }

    private static void assertReads(TopicModel model, KafkaClients kafka, int queue) {
        long start = model.startOffsets[queue];
        assertThat(kafka.read(queue, start, model.end(queue, READ_COMMITTED), READ_COMMITTED))
                .as("queue %d during the outage", queue)
                .map(KafkaClients::contentOf)
                .isEqualTo(model.readable(queue, start, READ_COMMITTED).stream()
                        .map(entry -> entry.content)
                        .toList());
    }

    private static void awaitReturn(Scenario scenario, String returned) throws IOException {
        scenario.awaitLeadersKnown();
        scenario.reconnectRocketMq(returned);
    }
}
