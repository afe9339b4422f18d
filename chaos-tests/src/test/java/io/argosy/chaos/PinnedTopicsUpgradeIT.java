package io.argosy.chaos;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.LongRun;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Upgrades two broker groups under the load of Kafka clients, while a transaction is open on the coordinator, g1. */
@LongRun
class PinnedTopicsUpgradeIT {

    private static final String USER = "admin";
    private static final List<String> LEDGERS = List.of("ledger-g1", "ledger-g2");
    private static final List<TopicPartition> PARTITIONS = LEDGERS.stream()
            .flatMap(topic -> Stream.of(new TopicPartition(topic, 0), new TopicPartition(topic, 1)))
            .toList();

    @AutoClose("shutdownNow")
    private final ScheduledExecutorService background = Executors.newSingleThreadScheduledExecutor();

    private final List<Future<RecordMetadata>> sends = new CopyOnWriteArrayList<>();

    @Test
    void topicsAndAnOpenTransactionOfFeatureLevel21SurviveAndTransactionsThenSpanBrokerGroups() throws Exception {
        try (ReleaseClassLoader release = new ReleaseClassLoader(Release.LEVEL_21);
                SingleJvmCluster cluster = SingleJvmCluster.start("upgrade-pinned", release)) {
            TwoGroupUpgrade.addSecondGroup(cluster, release);
            String secret = cluster.cliJson("user", "create", USER, "--superuser")
                    .get("secret")
                    .asText();
            for (String group : List.of("g1", "g2")) {
                cluster.runCli("topic", "create", "ledger-" + group, "--queues=2", "--broker-group=" + group);
            }
            try (var transaction = new OpenKafkaTransaction(cluster, USER, secret)) {
                transaction.begin();
                upgradeUnderLoad(cluster, release, secret, transaction);
                transaction.commitAndReceive();
                transaction.sendAtomically(LEDGERS, "aborted", false);
                transaction.sendAtomically(LEDGERS, "committed", true);
            }
            LEDGERS.forEach(topic -> assertRecords(cluster, topic));
        }
    }

    private void upgradeUnderLoad(
            SingleJvmCluster cluster, ReleaseClassLoader release, String secret, OpenKafkaTransaction transaction)
            throws Exception {
        Map<String, Object> settings = KafkaRoundTrips.loginSettings(cluster, USER, secret);
        try (Admin admin = Admin.create(settings);
                var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                var roundTrips = new KafkaRoundTrips(cluster, "g2", USER, secret)) {
            // The first Kafka records pin the topics.
            sendToEach(producer);
            producer.flush();
            var offsets = PARTITIONS.stream()
                    .collect(Collectors.toMap(
                            each -> each, each -> new OffsetAndMetadata(each.partition(), each.topic())));
            admin.alterConsumerGroupOffsets("idle", offsets).all().get();
            Set<String> placement = idsAndReplicas(admin);
            Future<?> sender = background.scheduleWithFixedDelay(() -> sendToEach(producer), 0, 50, MILLISECONDS);
            ThrowingConsumer<String> check = step -> {
                transaction.addRecord();
                roundTrips.sendAndReceive();
                assertThat(idsAndReplicas(admin)).as("after %s", step).isEqualTo(placement);
                assertThat(admin.listConsumerGroupOffsets("idle")
                                .partitionsToOffsetAndMetadata()
                                .get())
                        .as("after %s", step)
                        .isEqualTo(offsets);
            };
            check.accept("the start");
            TwoGroupUpgrade.run(cluster, release, check);
            assertThat(sender).isNotDone();
            background.shutdown();
            await().until(background::isTerminated);
        }
        for (int i = 0; i < sends.size(); i++) {
            assertThat(sends.get(i).get().offset()).isEqualTo(i / PARTITIONS.size());
        }
        System.out.println(sends.size() + " records were sent during the upgrade");
    }

    /** The value of a record is the offset that it must get. */
    private void sendToEach(KafkaProducer<String, String> producer) {
        String value = Integer.toString(sends.size() / PARTITIONS.size());
        PARTITIONS.forEach(
                each -> sends.add(producer.send(new ProducerRecord<>(each.topic(), each.partition(), null, value))));
    }

    private static Set<String> idsAndReplicas(Admin admin) throws Exception {
        Set<String> lines = new TreeSet<>();
        for (var topic : admin.describeTopics(LEDGERS).allTopicNames().get().values()) {
            for (var partition : topic.partitions()) {
                partition
                        .replicas()
                        .forEach(replica -> lines.add("%s %s/%s on %s"
                                .formatted(topic.name(), topic.topicId(), partition.partition(), replica.id())));
            }
        }
        return lines;
    }

    private void assertRecords(ProcessCluster cluster, String topic) {
        try (var records = new CommittedRecords(KafkaTopics.bootstrapServers(cluster), topic)) {
            assertThat(records.read())
                    .hasSize(sends.size() / LEDGERS.size() + 1)
                    .filteredOn(record -> !record.value().equals(Long.toString(record.offset())))
                    .map(ConsumerRecord::value)
                    .containsExactly("committed");
        }
    }
}
