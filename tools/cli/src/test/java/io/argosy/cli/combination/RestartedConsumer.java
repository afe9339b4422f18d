package io.argosy.cli.combination;

import static io.argosy.broker.BrokerInternals.stateOf;
import static java.util.Objects.requireNonNull;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** A Kafka consumer that commits offsets before the outage of a participant, and is restarted during that outage. */
final class RestartedConsumer {

    private final Scenario scenario;
    private final String consumerGroup;
    private final GroupProtocol protocol;
    private final Map<TopicPartition, Long> committed = new HashMap<>();

    RestartedConsumer(Scenario scenario, RandomGenerator random) {
        this.scenario = scenario;
        this.consumerGroup = scenario.topic + "-restarted-" + scenario.stepMillis;
        this.protocol = Scenario.pick(random, List.of(GroupProtocol.CLASSIC, GroupProtocol.CONSUMER));
        for (int queue : scenario.model.queues) {
            committed.put(scenario.kafka.partition(queue), scenario.pickOffset(random, queue, READ_COMMITTED));
        }
    }

    /** Commits an offset in every partition, and waits until the coordinator has its copy of the participant's offsets. */
    void commitBeforeOutageOf(String participant) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        committed.forEach((partition, offset) -> offsets.put(partition, new OffsetAndMetadata(offset)));
        try (var member = scenario.kafka.newMember(consumerGroup, protocol)) {
            Scenario.repeatUntil(() -> !member.assignment().isEmpty(), () -> member.poll(Duration.ofMillis(20)));
            member.commitSync(offsets);
        }

        UUID host = scenario.leader(participant).node().status().groupUuid().orElseThrow();
        int partitionCount = scenario.layout.partitionsOf(participant).size();
        await().pollDelay(Duration.ZERO).untilAsserted(() -> {
            var copies = stateOf(scenario.leader(scenario.layout.coordinator())).offsetCopies();
            assertThat(copies.host(host))
                    .hasValueSatisfying(copy -> assertThat(copy.loaded()).isTrue());
            assertThat(copies.offsets(host, consumerGroup)).hasSize(partitionCount);
        });
    }

    /** The new member must read the healthy partitions from their committed offsets, and commit its positions. */
    void readDuringOutage(KafkaClients kafka, List<Integer> healthyQueues) {
        TopicModel model = scenario.model;
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (var member = kafka.newMember(consumerGroup, protocol)) {
            Scenario.repeatUntil(
                    () -> !member.assignment().isEmpty()
                            && healthyQueues.stream()
                                    .allMatch(queue -> member.position(kafka.partition(queue))
                                            >= model.end(queue, READ_COMMITTED)),
                    () -> member.poll(Duration.ofMillis(20)).forEach(records::add));
            member.commitSync();
        }

        for (int queue : healthyQueues) {
            long from = requireNonNull(committed.put(kafka.partition(queue), model.end(queue, READ_COMMITTED)));
            assertThat(records)
                    .as("%s consumer from %d/%d", protocol, queue, from)
                    .filteredOn(record -> record.partition() == queue)
                    .map(KafkaClients::contentOf)
                    .isEqualTo(model.readable(queue, from, READ_COMMITTED).stream()
                            .map(entry -> entry.content)
                            .toList());
        }
    }

    /** Also deletes the consumer group, which would otherwise change what retention may delete. */
    void verifyOffsetsAfterOutage() throws Exception {
        Map<TopicPartition, Long> listed = new HashMap<>();
        scenario.kafka
                .admin
                .listConsumerGroupOffsets(consumerGroup)
                .partitionsToOffsetAndMetadata()
                .get()
                .forEach((partition, offset) -> listed.put(partition, offset.offset()));
        assertThat(listed).as("offsets after the outage").isEqualTo(committed);
        scenario.kafka.admin.deleteConsumerGroups(List.of(consumerGroup)).all().get();
    }

    @Override
    public String toString() {
        return "under a " + protocol + " consumer";
    }
}
