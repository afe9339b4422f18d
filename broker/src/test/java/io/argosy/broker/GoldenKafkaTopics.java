package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.history.Compactor;
import io.argosy.broker.leader.history.HistoryJob;
import io.argosy.broker.leader.history.JobSteps;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionalProducer;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Two topics that Kafka's Java clients leave in the data of {@link GoldenWriter}. Both get the same records. One stays in
 * the log, and the other is compacted into a history file.
 *
 * <pre>
 * offsets  records
 * 0 to 4   one batch, truncated before offset 1
 * 5        a committed transaction, which replaces offset 2
 * 6        an aborted transaction, with the key of offset 1
 * 7        a tombstone for offset 3
 * 8        an open transaction, with the key of offset 4
 * 9        a record that the open transaction holds back
 * </pre>
 *
 * @param connection the clients' address and login settings
 */
record GoldenKafkaTopics(Map<String, Object> connection) {

    static final String TRANSACTIONAL_ID = "shop.pricing";

    private static final String COMPACTED_TOPIC = "shop.prices";
    private static final TopicPartition IN_LOG = new TopicPartition("shop.price-changes", 0);
    private static final TopicPartition COMPACTED = new TopicPartition(COMPACTED_TOPIC, 0);
    private static final List<TopicPartition> PARTITIONS = List.of(IN_LOG, COMPACTED);
    private static final Map<String, Object> TRANSACTIONAL =
            Map.of("transactional.id", TRANSACTIONAL_ID, "transaction.timeout.ms", 3_600_000);

    void writeSampleData(Broker leader) throws Exception {
        try (var admin = new KafkaAdminClient(Admin.create(connection));
                var plain = producer(Map.of("linger.ms", 60_000, "compression.type", "gzip"))) {
            var compaction = Map.of(
                    "cleanup.policy",
                    "compact,delete",
                    "max.compaction.lag.ms",
                    "1",
                    "delete.retention.ms",
                    Long.toString(GoldenWriter.LONG_RETENTION.toMillis()));
            admin.create(IN_LOG.topic(), 1).get();
            admin.create(KafkaAdminClient.topic(COMPACTED_TOPIC, 1).configs(compaction), false)
                    .get();
            send(plain, "lime=1", "apple=1", "pear=1", "plum=1", "fig=1");

            var transactional = producer(TRANSACTIONAL);
            transactional.initTransactions();
            transactional.beginTransaction();
            send(transactional, "pear=committed");
            transactional.commitTransaction();
            transactional.beginTransaction();
            send(transactional, "apple=aborted");
            transactional.abortTransaction();
            send(plain, "plum");
            transactional.beginTransaction();
            send(transactional, "fig=open");
            // Closing the producer could abort its transaction. It ends with the writer's process.
            send(plain, "kiwi=1");

            compact(leader);
            var first = RecordsToDelete.beforeOffset(1);
            admin.admin()
                    .deleteRecords(Map.of(IN_LOG, first, COMPACTED, first))
                    .all()
                    .get();
        }
        assertCommittedRecordsEndWith();
    }

    /** Runs one pass of the broker's compactor. The leader starts none, because the writer's restores suspend compaction. */
    private static void compact(Broker leader) {
        ReplicatedState state = leader.leader().state();
        int topicId = state.topics().topic(COMPACTED_TOPIC).orElseThrow().topicId();

        long appliedIndex = leader.node().readIndex().join();
        try (var thread = ScheduledTaskThread.create("golden-compaction")) {
            var steps = new JobSteps(thread, leader.leader().proposer());
            var job = new HistoryJob(state, new MessageLog(leader.node()::log), steps, InstantSource.system());
            var compactor = new Compactor(new Compactor.Dependencies(state, job, steps, InstantSource.system()));
            var _ = compactor.inspect(Map.of(state.topics().topic(topicId).orElseThrow(), 0L), () -> true);
            await().until(() -> {
                steps.start(() -> true, () -> compactor.runStep(new TreeSet<>(List.of(topicId)), appliedIndex, 1 << 20))
                        .join();
                return state.history().manifest().compactionOf(topicId).cleanIndex() > 0;
            });
        }
    }

    /** Checks how the records are stored, and that the open transaction can still commit. */
    static void assertStoredIn(StoppedReplica replica) throws IOException {
        replica.dumpState();
        ReplicatedState state = replica.replicated();
        QueueIndex queues = state.queues();
        int inLog = state.topics().topic(IN_LOG.topic()).orElseThrow().topicId();
        int compacted = state.topics().topic(COMPACTED_TOPIC).orElseThrow().topicId();

        assertThat(state.history().endOffset(inLog, 0)).isZero();
        assertThat(state.history().endOffset(compacted, 0)).isEqualTo(8);
        assertThat(describeRanges(queues, inLog)).containsExactly("0+5", "5+1", "6+1 aborted", "7+1");
        assertThat(describeRanges(queues, compacted)).containsExactly("0+2", "2+2 gap", "4+1", "5+1", "6+1 gap", "7+1");
        for (int topicId : List.of(inLog, compacted)) {
            assertThat(queues.storedStartOffset(topicId, 0)).isOne();
        }

        TransactionalProducer open = state.transactions().open().values().stream()
                .filter(producer -> producer.transactionalId().equals(TRANSACTIONAL_ID))
                .findFirst()
                .orElseThrow();
        var claim = new TransactionCommand.Claim(TRANSACTIONAL_ID, open.producerId(), open.epoch());
        replica.apply(TransactionCommand.end(1, claim, true, false, 0));
        assertThat(replica.dumpState())
                .filteredOn(line -> line.matches("message shop.price.*/0/8 .*: open"))
                .hasSize(PARTITIONS.size());
    }

    static void assertFirstBatchIsOneSparseRow(ReplicatedState state) {
        int topicId = state.topics().topic(COMPACTED_TOPIC).orElseThrow().topicId();
        List<int[]> survivorsByRow = new ArrayList<>();
        state.queues().visitStoredRanges(topicId, 0, 1, 5, range -> survivorsByRow.add(range.positions()));
        assertThat(survivorsByRow).containsExactly(new int[] {0, 1, 4});
    }

    private static List<String> describeRanges(QueueIndex queues, int topicId) {
        List<String> ranges = new ArrayList<>();
        queues.visitRanges(topicId, 0, 1, queues.stableOffset(topicId, 0), range -> {
            String kind = range.isGap() ? " gap" : queues.isAborted(topicId, 0, range) ? " aborted" : "";
            return ranges.add(range.baseOffset() + "+" + range.count() + kind);
        });
        return ranges;
    }

    /** @param isRestored whether the cluster was restored from the backup, which aborts the open transaction */
    void assertWorkResumes(boolean isRestored) throws Exception {
        if (isRestored) {
            assertCommittedRecordsEndWith("9 kiwi=1");
        } else {
            assertThat(read(IN_LOG, "read_uncommitted")).endsWith("8 fig=open", "9 kiwi=1");
            assertCommittedRecordsEndWith();
        }
        try (var successor = producer(TRANSACTIONAL)) {
            successor.initTransactions();
            successor.beginTransaction();
            send(successor, "date=1");
            successor.commitTransaction();
        }
        assertCommittedRecordsEndWith("9 kiwi=1", "10 date=1");
    }

    private void assertCommittedRecordsEndWith(String... afterOpenTransaction) {
        List<String> expected = new ArrayList<>(
                List.of("1 apple=1", "2 pear=1", "3 plum=1", "4 fig=1", "5 pear=committed", "7 plum=null"));
        expected.addAll(List.of(afterOpenTransaction));
        assertThat(read(IN_LOG, "read_committed")).isEqualTo(expected);
        expected.removeAll(List.of("2 pear=1", "3 plum=1"));
        assertThat(read(COMPACTED, "read_committed")).isEqualTo(expected);
    }

    private KafkaProducer<String, String> producer(Map<String, Object> additional) {
        return new KafkaProducer<>(settings(additional), new StringSerializer(), new StringSerializer());
    }

    /** Sends each record to both topics. A record is {@code KEY=VALUE}, or only the key of a tombstone. */
    private static void send(KafkaProducer<String, String> producer, String... records) throws Exception {
        for (TopicPartition partition : PARTITIONS) {
            List<Future<?>> results = new ArrayList<>();
            for (String each : records) {
                String[] parts = each.split("=", 2);
                // A reopened broker has a fixed time, and would reject today's.
                results.add(producer.send(new ProducerRecord<>(
                        partition.topic(), null, 1L, parts[0], parts.length > 1 ? parts[1] : null)));
            }
            producer.flush();
            for (Future<?> result : results) {
                result.get();
            }
        }
    }

    private List<String> read(TopicPartition partition, String isolation) {
        var settings = settings(
                Map.of("isolation.level", isolation, "auto.offset.reset", "earliest", "fetch.max.wait.ms", 10));
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            long end =
                    consumer.endOffsets(List.of(partition)).values().iterator().next();
            List<String> records = new ArrayList<>();
            await().pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(each -> records.add(each.offset() + " " + each.key() + "=" + each.value()));
                return consumer.position(partition) >= end;
            });
            return records;
        }
    }

    private Map<String, Object> settings(Map<String, Object> additional) {
        Map<String, Object> settings = new HashMap<>(connection);
        settings.putAll(additional);
        return settings;
    }
}
