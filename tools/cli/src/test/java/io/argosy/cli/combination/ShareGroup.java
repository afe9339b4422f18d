package io.argosy.cli.combination;

import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.BrokerInternals;
import io.argosy.cli.combination.TopicModel.Entry;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * A Kafka share group on the scenario's topic. A released record waits for the next consumer, so that the operations in between meet
 * its lease. Its first use creates it.
 */
final class ShareGroup {

    private static final Duration RETRY_DELAY = Duration.ofSeconds(30);
    private static final List<AcknowledgeType> DECISIONS =
            List.of(AcknowledgeType.ACCEPT, AcknowledgeType.ACCEPT, AcknowledgeType.RELEASE, AcknowledgeType.REJECT);

    final String deadLetterTopic;

    private final Scenario scenario;
    private final String name;
    private final Set<Entry> finished = new HashSet<>();

    /** How often each unfinished record was released. */
    private final Map<Entry, Integer> releaseCounts = new HashMap<>();

    private int rejectedCount;
    private boolean exists;

    ShareGroup(Scenario scenario) {
        this.scenario = scenario;
        this.name = scenario.topic + "-share";
        this.deadLetterTopic = ResourceNames.DEAD_LETTER_PREFIX + name;
    }

    // ---- operations

    String consume(RandomGenerator random) {
        prepare();
        return consume(scenario.kafka, scenario.model.queues, random.nextLong());
    }

    /** Creates the share group, and makes its released records due. All broker groups must be up. */
    void prepare() {
        if (!exists) {
            scenario.site
                    .run("group create --attempts 100 --delays", RETRY_DELAY.toSeconds() + "s", name)
                    .assertSucceeded();
            exists = true;
        }
        scenario.site.advanceTime(RETRY_DELAY);
    }

    /** Runs a consumer until it has got every unfinished record of the queues. It must get no other record. */
    String consume(KafkaClients kafka, List<Integer> queues, long seed) {
        Map<String, Entry> unfinished = new HashMap<>();
        scenario.model.readable(READ_COMMITTED).stream()
                .filter(entry -> queues.contains(entry.queue) && !finished.contains(entry))
                .forEach(entry -> unfinished.put(entry.queue + "/" + entry.offset, entry));
        Map<String, AcknowledgeType> decisions = new TreeMap<>();
        try (var consumer = kafka.newShareConsumer(name)) {
            Scenario.repeatUntil(() -> decisions.keySet().containsAll(unfinished.keySet()), () -> {
                for (var record : consumer.poll(Duration.ofMillis(20))) {
                    String position = record.partition() + "/" + record.offset();
                    assertThat(unfinished).as("after %s", decisions).containsKey(position);
                    AcknowledgeType decision =
                            Scenario.pick(new SplittableRandom(seed + position.hashCode()), DECISIONS);
                    onDecided(Objects.requireNonNull(unfinished.get(position)), record, decision);
                    consumer.acknowledge(record, decision);
                    decisions.put(position, decision);
                }
                assertThat(consumer.commitSync().values()).allMatch(Optional::isEmpty);
            });
        }
        return decisions.toString();
    }

    private void onDecided(Entry entry, ConsumerRecord<String, String> record, AcknowledgeType decision) {
        assertThat(finished.contains(entry))
                .as("%s is redelivered after its acknowledgement", entry.row())
                .isFalse();
        assertThat(KafkaClients.contentOf(record)).isEqualTo(entry.content);
        assertThat(record.timestamp()).isEqualTo(entry.recordMillis);
        assertThat((int) record.deliveryCount().orElseThrow())
                .as("attempt of %s", entry.row())
                .isGreaterThan(releaseCounts.getOrDefault(entry, 0));
        if (decision == AcknowledgeType.RELEASE) {
            releaseCounts.merge(entry, 1, Integer::sum);
        } else {
            releaseCounts.remove(entry);
            finished.add(entry);
            rejectedCount += decision == AcknowledgeType.REJECT ? 1 : 0;
        }
    }

    // ---- reader

    /** Each rejected record is dead-lettered once. A released record can be dead-lettered before it is deleted. */
    void verifyDeadLetters() {
        List<Entry> readable = scenario.model.readable(READ_COMMITTED);
        long deletedCount = releaseCounts.keySet().stream()
                .filter(entry -> !readable.contains(entry))
                .count();
        await().pollDelay(Duration.ZERO)
                .untilAsserted(() ->
                        assertThat(deadLetterCount()).isBetween((long) rejectedCount, rejectedCount + deletedCount));
    }

    private long deadLetterCount() {
        return scenario.layout.hosts().stream()
                .map(host -> BrokerInternals.stateOf(scenario.leader(host)))
                .mapToLong(state -> state.topics()
                        .topic(deadLetterTopic)
                        .map(topic -> state.queues().maxOffset(topic.topicId(), 0))
                        .orElse(0L))
                .sum();
    }

    void deleteTopic() {
        if (deadLetterCount() > 0) {
            scenario.site.run("topic delete --permanent --yes", deadLetterTopic).assertSucceeded();
        }
    }
}
