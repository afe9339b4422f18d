package io.argosy.chaos;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.KafkaOutageGroup.Client;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionFactory;

/**
 * A producer that keeps sending 0, 1, 2 and so on to all partitions of a new topic, and one {@link KafkaOutageGroup} for each
 * client and group protocol.
 */
final class KafkaOutageWorkload implements AutoCloseable {
    static final String TOPIC = "orders";

    /** Two in each broker group, so that a member with half of the partitions has a healthy one. */
    static final List<Integer> PARTITIONS = IntStream.range(0, 6).boxed().toList();

    private static final long SEND_INTERVAL_MILLIS = 500;

    final List<KafkaOutageGroup> groups = new ArrayList<>();

    private final String servers;
    private final KafkaProducer<String, String> producer;
    private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> sending;
    private final AtomicLong sentCount = new AtomicLong();
    private final Queue<String> sendFailures = new ConcurrentLinkedQueue<>();

    KafkaOutageWorkload(String servers, InstantSource clock) throws ExecutionException, InterruptedException {
        this.servers = servers;
        KafkaTopics.create(servers, TOPIC, PARTITIONS.size());
        for (Client client : Client.values()) {
            for (GroupProtocol protocol : List.of(GroupProtocol.CLASSIC, GroupProtocol.CONSUMER)) {
                groups.add(new KafkaOutageGroup(
                        TOPIC, client, protocol, new KafkaOutageChecker(PARTITIONS.size(), clock)));
            }
        }
        commitFirstOffsets();
        // A new partition can reject the first batch and accept the next, if both are in flight.
        producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", servers, "max.in.flight.requests.per.connection", 1),
                new StringSerializer(),
                new StringSerializer());
        sending = sender.scheduleWithFixedDelay(this::sendToAll, 0, SEND_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        groups.forEach(group -> group.addMember(servers));
    }

    private void commitFirstOffsets() throws ExecutionException, InterruptedException {
        Map<TopicPartition, OffsetAndMetadata> first = PARTITIONS.stream()
                .collect(toMap(
                        partition -> new TopicPartition(TOPIC, partition), partition -> new OffsetAndMetadata(0)));
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            for (KafkaOutageGroup group : groups) {
                admin.alterConsumerGroupOffsets(group.name, first).all().get();
            }
        }
    }

    private void sendToAll() {
        String value = Long.toString(sentCount.getAndIncrement());
        for (int partition : PARTITIONS) {
            var _ = producer.send(new ProducerRecord<>(TOPIC, partition, null, value), (sent, error) -> {
                if (error != null) {
                    sendFailures.add("a send failed: " + error);
                }
            });
        }
    }

    /** Returns the offset of a record that is not sent yet. */
    long nextOffset() {
        return sentCount.get();
    }

    void assertNoViolations() {
        assertThat(sendFailures).isEmpty();
        assertThat(groups).flatMap(group -> group.checker.violations()).isEmpty();
    }

    /** Starts a wait that ends at the first violation. */
    ConditionFactory awaitWithoutViolations(String subject) {
        return await(subject)
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(500))
                .failFast(this::assertNoViolations);
    }

    /** Waits until each consumer group has received and committed a record of each partition that is not sent yet. */
    void awaitProgress() {
        awaitCommits(nextOffset() + 1);
    }

    private void awaitCommits(long offset) {
        for (KafkaOutageGroup group : groups) {
            awaitWithoutViolations("the records of " + group.name)
                    .untilAsserted(() -> assertThat(group.checker.nextOffsets())
                            .allSatisfy(next -> assertThat(next).isGreaterThanOrEqualTo(offset)));
        }
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            for (KafkaOutageGroup group : groups) {
                awaitWithoutViolations("the commits of " + group.name)
                        .untilAsserted(() -> assertCommitted(admin, group, PARTITIONS, offset));
            }
        }
    }

    /** Checks that the consumer group has committed at least this offset in each of the partitions. */
    static void assertCommitted(Admin admin, KafkaOutageGroup group, List<Integer> partitions, long offset)
            throws ExecutionException, InterruptedException {
        Map<TopicPartition, OffsetAndMetadata> committed = admin.listConsumerGroupOffsets(group.name)
                .partitionsToOffsetAndMetadata()
                .get();
        for (int partition : partitions) {
            assertThat(committed)
                    .hasEntrySatisfying(
                            new TopicPartition(TOPIC, partition),
                            next -> assertThat(next.offset())
                                    .as("the committed offset of %s in partition %d", group.name, partition)
                                    .isGreaterThanOrEqualTo(offset));
        }
    }

    /** Stops the producer, and checks that each consumer group has received and committed exactly its records. */
    void finish() {
        assertThat(sending).as("the producer").isNotDone();
        sender.shutdown();
        await().until(sender::isTerminated);
        producer.flush();
        awaitCommits(sentCount.get());
        groups.forEach(KafkaOutageGroup::close);
        assertNoViolations();
        assertThat(groups).flatMap(group -> group.checker.nextOffsets()).containsOnly(sentCount.get());
    }

    @Override
    public void close() {
        sender.shutdownNow();
        producer.close(Duration.ZERO);
        // All members stop at the same time, and a failure of one consumer group does not leave the others running.
        for (KafkaOutageGroup group : groups) {
            var _ = group.stopMembers();
        }
        assertThat(groups).allSatisfy(KafkaOutageGroup::close);
    }
}
