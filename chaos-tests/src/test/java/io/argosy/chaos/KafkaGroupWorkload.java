package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.Background;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionFactory;

/**
 * A producer that keeps sending 0, 1, 2 and so on to all partitions of a new topic, and the members of a consumer group of
 * the same name. The members commit after each poll, and report to a {@link KafkaGroupChecker}.
 */
final class KafkaGroupWorkload implements AutoCloseable {
    private static final long SEND_INTERVAL_MILLIS = 250;
    private static final Duration POLL = Duration.ofMillis(100);

    private final String servers;
    private final String name;
    private final int partitions;
    private final KafkaGroupChecker checker;
    private final KafkaProducer<String, String> producer;
    private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> sending;
    private final AtomicLong sentCount = new AtomicLong();
    private final List<Member> members = new ArrayList<>();

    KafkaGroupWorkload(TestCluster cluster, String name, int partitions) {
        servers = KafkaTopics.bootstrapServers(cluster);
        this.name = name;
        this.partitions = partitions;
        checker = new KafkaGroupChecker(partitions);
        cluster.runCli("topic", "create", name, "--queues", String.valueOf(partitions));
        // A new partition can reject the first batch and accept the next, if both are in flight.
        producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", servers, "max.in.flight.requests.per.connection", 1),
                new StringSerializer(),
                new StringSerializer());
        sending = sender.scheduleWithFixedDelay(this::sendToAll, 0, SEND_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void sendToAll() {
        String value = Long.toString(sentCount.getAndIncrement());
        for (int partition = 0; partition < partitions; partition++) {
            var _ = producer.send(new ProducerRecord<>(name, partition, null, value), (sent, error) -> {
                if (error != null) {
                    checker.onFailure("a send failed: " + error);
                }
            });
        }
    }

    Member startMember(GroupProtocol protocol) {
        Member member = new Member(protocol + "-" + members.size(), protocol);
        members.add(member);
        return member;
    }

    int assignmentCount() {
        return checker.assignmentCount();
    }

    /** Starts a wait that ends at the first violation. */
    ConditionFactory awaitWithoutViolations(String subject) {
        return await(subject).failFast(() -> assertThat(checker.violations()).isEmpty());
    }

    /** Waits until these members own all partitions, and no member owns two more than another. */
    void awaitBalance(List<Member> owners) {
        int share = partitions / owners.size();
        awaitWithoutViolations("a balanced assignment").untilAsserted(() -> {
            List<Integer> counts = owners.stream().map(Member::partitionCount).toList();
            assertThat(counts).isSubsetOf(share, share + 1);
            assertThat(counts.stream().mapToInt(count -> count).sum()).isEqualTo(partitions);
        });
    }

    /** Waits until a record that is not sent yet has been received and committed in each partition. */
    void awaitProgress() {
        awaitCommits(sentCount.get() + 1);
    }

    private void awaitCommits(long offset) {
        awaitWithoutViolations("commits")
                .untilAsserted(() -> assertThat(checker.lowestCommittedOffset()).isGreaterThanOrEqualTo(offset));
    }

    /** Reports the offsets at which a new owner would resume to the checker. */
    void checkCommittedOffsets() throws ExecutionException, InterruptedException {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            long askedAt = checker.now();
            var offsets = admin.listConsumerGroupOffsets(name)
                    .partitionsToOffsetAndMetadata()
                    .get();
            assertThat(offsets).hasSize(partitions);
            offsets.forEach((key, next) -> checker.onResumed(key.partition(), next.offset(), askedAt));
        }
    }

    /** Stops the producer, and checks that the members have received and committed all its records. */
    void finish() throws ExecutionException, InterruptedException {
        assertThat(sending).as("the producer").isNotDone();
        sender.shutdown();
        await().until(sender::isTerminated);
        awaitCommits(sentCount.get());
        checkCommittedOffsets();
        assertThat(checker.finish()).isEmpty();
    }

    @Override
    public void close() {
        sender.shutdownNow();
        producer.close(Duration.ZERO);
        members.forEach(member -> member.stopping = true);
        members.forEach(Member::stop);
    }

    /** A consumer on its own thread. */
    final class Member implements ConsumerRebalanceListener {
        private final String id;
        private final CompletableFuture<Void> polling;
        private volatile boolean stopping;

        private Member(String id, GroupProtocol protocol) {
            this.id = id;
            polling = CompletableFuture.runAsync(() -> consume(protocol), Background.THREADS);
        }

        private void consume(GroupProtocol protocol) {
            try (KafkaConsumer<String, String> consumer =
                    KafkaTopics.newMember(servers, name, protocol, Map.of("client.id", id))) {
                consumer.subscribe(List.of(name), this);
                while (!stopping) {
                    ConsumerRecords<String, String> records = consumer.poll(POLL);
                    records.forEach(record -> checker.onReceived(
                            id, record.partition(), record.offset(), Long.parseLong(record.value())));
                    if (!records.isEmpty()) {
                        consumer.commitSync(records.nextOffsets());
                        records.nextOffsets()
                                .forEach((key, next) -> checker.onCommitted(key.partition(), next.offset()));
                    }
                }
            } catch (RuntimeException e) {
                checker.onFailure(id + " failed: " + e);
                throw e;
            }
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            assigned.forEach(each -> checker.onAssigned(id, each.partition()));
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
            revoked.forEach(each -> checker.onRevoked(id, each.partition()));
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> lost) {
            lost.forEach(each -> checker.onFailure(id + " was fenced, and lost " + each));
        }

        int partitionCount() {
            return checker.partitionCountOf(id);
        }

        boolean hasReceived() {
            return checker.hasReceived(id);
        }

        /** Returns when the member has left the consumer group. */
        void stop() {
            stopping = true;
            polling.join();
        }
    }
}
