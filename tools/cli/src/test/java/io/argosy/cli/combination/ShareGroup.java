package io.argosy.cli.combination;

import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.BrokerInternals;
import io.argosy.cli.combination.TopicModel.Entry;
import io.argosy.wire.name.ResourceNames;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ShareConsumer;
import org.apache.kafka.common.KafkaException;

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
        try (var consumer = kafka.newShareConsumer(name)) {
            var run = new ConsumerRun(consumer, queues, seed);
            Scenario.repeatUntil(
                    run::isDone, () -> assertThat(run.acknowledge(run.poll())).isEmpty());
            return run.decisions.toString();
        }
    }

    /** The consumer holds its first records while a leader is killed. A record whose acknowledgement fails must be redelivered. */
    String consumeThroughFailover(RandomGenerator random) throws IOException {
        prepare();
        var consumer = scenario.kafka.newShareConsumer(name);
        try {
            var run = new ConsumerRun(consumer, scenario.model.queues, random.nextLong());
            List<ConsumerRecord<String, String>> held = new ArrayList<>();
            Scenario.repeatUntil(
                    () -> run.isDone() || !held.isEmpty(), () -> run.poll().forEach(held::add));
            String failover = Outages.killLeader(scenario, Scenario.pick(random, scenario.layout.replicatedGroups()));
            List<KafkaException> failures = new ArrayList<>(run.acknowledge(held));
            // Records that were prefetched from the killed leader can fail too.
            Scenario.repeatUntil(run::isDone, () -> failures.addAll(run.acknowledge(run.poll())));
            return failover + " " + run.decisions + " " + failures;
        } finally {
            // Kafka's client 4.3.0 waits for the whole timeout if it had a session on a node that its metadata no
            // longer lists.
            consumer.close(Duration.ofSeconds(1));
        }
    }

    /** One consumer's decisions about the records that were unfinished when it started. */
    private final class ConsumerRun {
        final Map<String, AcknowledgeType> decisions = new TreeMap<>();

        private final Map<String, Entry> unfinished = new HashMap<>();
        private final ShareConsumer<String, String> consumer;
        private final long seed;

        ConsumerRun(ShareConsumer<String, String> consumer, List<Integer> queues, long seed) {
            this.consumer = consumer;
            this.seed = seed;
            scenario.model.readable(READ_COMMITTED).stream()
                    .filter(entry -> queues.contains(entry.queue) && !finished.contains(entry))
                    .forEach(entry -> unfinished.put(entry.queue + "/" + entry.offset, entry));
        }

        boolean isDone() {
            return decisions.keySet().containsAll(unfinished.keySet());
        }

        Iterable<ConsumerRecord<String, String>> poll() {
            return consumer.poll(Duration.ofMillis(20));
        }

        /** Records the decisions that the brokers confirm, and returns the errors of the other partitions. */
        List<KafkaException> acknowledge(Iterable<ConsumerRecord<String, String>> records) {
            records.forEach(record -> consumer.acknowledge(record, decisionAbout(record)));
            Map<Integer, KafkaException> failures = new HashMap<>();
            consumer.commitSync()
                    .forEach((partition, result) ->
                            result.ifPresent(failure -> failures.put(partition.partition(), failure)));
            for (var record : records) {
                String position = positionOf(record);
                assertThat(unfinished).as("after %s", decisions).containsKey(position);
                Entry entry = Objects.requireNonNull(unfinished.get(position));
                verifyDelivery(entry, record);
                if (!failures.containsKey(record.partition())) {
                    onDecided(entry, decisionAbout(record));
                    decisions.put(position, decisionAbout(record));
                }
            }
            return List.copyOf(failures.values());
        }

        private AcknowledgeType decisionAbout(ConsumerRecord<String, String> record) {
            return Scenario.pick(new SplittableRandom(seed + positionOf(record).hashCode()), DECISIONS);
        }
    }

    private static String positionOf(ConsumerRecord<String, String> record) {
        return record.partition() + "/" + record.offset();
    }

    private void verifyDelivery(Entry entry, ConsumerRecord<String, String> record) {
        assertThat(finished.contains(entry))
                .as("%s is redelivered after its acknowledgement", entry.row())
                .isFalse();
        assertThat(KafkaClients.contentOf(record)).isEqualTo(entry.content);
        assertThat(record.timestamp()).isEqualTo(entry.recordMillis);
        assertThat((int) record.deliveryCount().orElseThrow())
                .as("attempt of %s", entry.row())
                .isGreaterThan(releaseCounts.getOrDefault(entry, 0));
    }

    private void onDecided(Entry entry, AcknowledgeType decision) {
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
