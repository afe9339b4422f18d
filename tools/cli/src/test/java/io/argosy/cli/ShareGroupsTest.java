package io.argosy.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.BrokerConfig;
import io.argosy.broker.BrokerInternals;
import io.argosy.embedded.topology.Topology;
import io.argosy.raft.RaftConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's share consumer and admin client on three broker groups. Each test has a topic and a share group of the same name. */
final class ShareGroupsTest extends GrowingCluster {

    private static final Duration POLL = Duration.ofMillis(50);

    private Admin admin;
    private KafkaProducer<String, String> producer;

    @Override
    Topology withSettings(Topology topology) {
        return topology.withSetting("client.kafkaLocalAdmin", "true");
    }

    @Override
    BrokerConfig.Raft raftConfig() {
        BrokerConfig.Raft usual = super.raftConfig();
        var small = new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 64 << 20);
        return new BrokerConfig.Raft(usual.timing(), usual.limits(), small);
    }

    @BeforeAll
    void connect() throws Exception {
        start(3);
        awaitAllLeaders();
        admin = Admin.create(settings());
        producer = new KafkaProducer<>(settings(), new StringSerializer(), new StringSerializer());
    }

    @AfterAll
    void disconnect() {
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
    }

    @Test
    @Order(1)
    void newShareGroupGetsOnlyNewerRecordsAlsoOfAddedPartitionsAndLaterTopics() throws Exception {
        create("jobs");
        send("jobs", "old", 0, 1, 2);
        try (var consumer = subscribe("jobs", List.of("jobs", "later"), "allow.auto.create.topics", "false")) {
            awaitAssignment(consumer, "jobs", 3);
            send("jobs", "new", 0, 1, 2);
            admin.createPartitions(Map.of("jobs", NewPartitions.increaseTo(4)))
                    .all()
                    .get();
            create("later");
            send("later", "first", 0, 1, 2);
            try (var refreshed = new KafkaProducer<>(settings(), new StringSerializer(), new StringSerializer())) {
                refreshed.send(new ProducerRecord<>("jobs", 3, null, "added")).get();
            }

            assertThat(pollAndCommit(consumer, 7))
                    .containsExactlyInAnyOrder("0 new", "1 new", "2 new", "3 added", "0 first", "1 first", "2 first");
            assertThat(runForJson("group describe jobs").get("lag").asLong()).isZero();
            assertThat(run("client list --group jobs").out()).contains("kafka-share");
        }
        assertThat(configs("jobs"))
                .containsEntry("share.auto.offset.reset", "latest")
                .containsEntry("share.delivery.count.limit", "5");
    }

    @ParameterizedTest
    @ValueSource(strings = {"batch_optimized", "record_limit"})
    @Order(1)
    void eightConsumersShareOnePartition(String mode) throws Exception {
        admin.createTopics(List.of(new NewTopic(mode, 1, (short) 1))).all().get();
        set(mode, "share.auto.offset.reset", "earliest").get();
        List<KafkaShareConsumer<String, String>> consumers = new ArrayList<>();
        try {
            for (int i = 0; i < 8; i++) {
                consumers.add(subscribe(mode, List.of(mode), "share.acquire.mode", mode, "max.poll.records", "10"));
            }
            await().pollInSameThread().until(() -> {
                consumers.forEach(consumer -> consumer.poll(Duration.ofMillis(1)));
                return describe(mode).map(group -> group.members().size()).orElse(0) == 8;
            });
            for (int i = 0; i < 2000; i++) {
                var _ = producer.send(new ProducerRecord<>(mode, 0, null, "job " + i));
            }
            producer.flush();

            int[] counts = new int[8];
            await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(() -> {
                for (int i = 0; i < 8; i++) {
                    counts[i] += consumers.get(i).poll(Duration.ofMillis(5)).count();
                }
                return IntStream.of(counts).sum() >= 2000;
            });

            assertThat(IntStream.of(counts).sum()).isEqualTo(2000);
            assertThat(IntStream.of(counts)).allMatch(count -> count >= 100);
        } finally {
            consumers.parallelStream().forEach(KafkaShareConsumer::close);
        }
    }

    @Test
    @Order(1)
    void onlyTheRecordThatCrashesItsConsumerIsDeadLetteredAndReturnsIntact() throws Exception {
        create("poison");
        set("poison", "share.auto.offset.reset", "earliest").get();
        set("poison", "share.delivery.count.limit", "2").get();
        var poison = new ProducerRecord<>("poison", 1, 1_234_567L, "key", "poison");
        poison.headers().add("trace", new byte[] {0, -1});
        for (int i = 0; i < 500; i++) {
            var _ = producer.send(i == 4 ? poison : new ProducerRecord<>("poison", i % 3, null, "job " + i));
        }
        producer.flush();

        Set<String> processed = new HashSet<>();
        await().pollInSameThread().atMost(Duration.ofMinutes(2)).until(() -> {
            processUntilCrash("poison", processed);
            return lagOf("poison") == 0;
        });

        assertThat(processed).hasSize(499);
        assertThat(runForJson("dlq show poison").get("items")).hasSize(1);
        runOk("g1", "dlq redrive poison --only-this-group");
        try (var consumer = subscribe("poison", List.of("poison"))) {
            ConsumerRecord<String, String> redriven = pollRecords(consumer, 1).get(0);
            assertThat(redriven.key()).isEqualTo("key");
            assertThat(redriven.value()).isEqualTo("poison");
            assertThat(redriven.timestamp()).isEqualTo(1_234_567L);
            assertThat(redriven.headers().lastHeader("trace").value()).containsExactly(0, -1);
        }
        set("bystander", "share.auto.offset.reset", "earliest").get();
        try (var consumer = subscribe("bystander", List.of("poison"))) {
            assertThat(poll(consumer, 500)).hasSize(500);
            await().pollInSameThread().until(() -> consumer.poll(POLL).isEmpty() && lagOf("bystander") == 0);
        }
    }

    /** The records of a poll are acknowledged together, so a crash fails them all. */
    private void processUntilCrash(String topic, Set<String> processed) {
        try (var consumer = subscribe(topic, List.of(topic))) {
            await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(() -> {
                List<String> values = new ArrayList<>();
                consumer.poll(POLL).forEach(record -> values.add(record.value()));
                if (values.contains("poison")) {
                    return true;
                }
                processed.addAll(values);
                return values.isEmpty() && lagOf(topic) == 0;
            });
        }
    }

    @Test
    @Order(1)
    void abortedRecordsAreSkippedAndOtherProtocolsAreRead() throws Exception {
        create("mixed");
        set("mixed", "share.auto.offset.reset", "earliest").get();
        try (var transactional = new KafkaProducer<>(
                settings("transactional.id", "t"), new StringSerializer(), new StringSerializer())) {
            transactional.initTransactions();
            for (String outcome : List.of("aborted", "committed", "aborted")) {
                transactional.beginTransaction();
                for (int i = 0; i < (outcome.equals("aborted") ? 2000 : 1); i++) {
                    var _ = transactional.send(new ProducerRecord<>("mixed", 0, null, outcome));
                }
                transactional.flush();
                if (outcome.equals("aborted")) {
                    transactional.abortTransaction();
                } else {
                    transactional.commitTransaction();
                }
            }
        }
        runOk("g1", "produce mixed --queue 2 -m native");

        try (var consumer = subscribe("mixed", List.of("mixed"), "max.poll.records", "1")) {
            assertThat(poll(consumer, 2)).containsExactlyInAnyOrder("0 committed", "2 native");
            await().pollInSameThread().until(() -> consumer.poll(POLL).isEmpty() && lagOf("mixed") == 0);
        }
    }

    @Test
    @Order(1)
    void openTransactionMovesNeitherTheStartNorAResetBackward() throws Exception {
        create("open");
        send("open", "before", 0, 1);
        try (var transactional = new KafkaProducer<>(
                settings("transactional.id", "open"), new StringSerializer(), new StringSerializer())) {
            transactional.initTransactions();
            transactional.beginTransaction();
            transactional.send(new ProducerRecord<>("open", 0, null, "older")).get();
            send("open", "behind", 0, 0);
            reset("open-reset", "open", 0, 3);
            try (var latest = subscribe("open", List.of("open"));
                    var reset = subscribe("open-reset", List.of("open"))) {
                awaitAssignment(latest, "open", 3);
                awaitAssignment(reset, "open-reset", 3);
                assertThat(offsets("open-reset")).containsExactly("0: 3 lag 1", "1: 1 lag 0", "2: 0 lag 0");
                transactional
                        .send(new ProducerRecord<>("open", 0, null, "newer"))
                        .get();
                send("open", "new", 0, 1);
                assertThat(poll(latest, 1)).containsExactly("1 new");
                assertThat(poll(reset, 1)).containsExactly("1 new");
                await().untilAsserted(() -> assertThat(
                                run("group explain open-reset --for 1s").out())
                        .contains("Kafka transaction of open"));

                transactional.commitTransaction();

                assertThat(poll(latest, 2)).containsExactly("0 newer", "0 new");
                assertThat(poll(reset, 3)).containsExactly("0 behind", "0 newer", "0 new");
            }
        }
    }

    @Test
    @Order(1)
    void releasedRecordThatCompactionHasReplacedIsNotRedelivered() throws Exception {
        createTopic("compacted --queues 1 --cleanup-policy compact --max-compaction-lag 1s");
        set("compacted", "share.auto.offset.reset", "earliest").get();
        set("compacted", "share.record.lock.duration.ms", "600000").get();
        producer.send(new ProducerRecord<>("compacted", "key", "replaced")).get();
        try (var consumer = subscribe("compacted", List.of("compacted"), "share.acknowledgement.mode", "explicit");
                var reader = new KafkaConsumer<>(settings(), new StringDeserializer(), new StringDeserializer())) {
            ConsumerRecord<String, String> held = pollRecords(consumer, 1).get(0);
            producer.send(new ProducerRecord<>("compacted", "key", "current")).get();
            var partition = new TopicPartition("compacted", 0);
            reader.assign(List.of(partition));
            await().pollInSameThread().until(() -> {
                reader.seek(partition, 0);
                return reader.poll(Duration.ofSeconds(5)).records(partition).stream()
                        .map(ConsumerRecord::value)
                        .toList()
                        .equals(List.of("current"));
            });

            consumer.acknowledge(held, AcknowledgeType.RELEASE);

            assertThat(acceptAll(consumer, "compacted")).containsExactly(1L);
        }
    }

    @Test
    @Order(2)
    void fullStorageDeadLettersAHeldRecordAndTheRetainedOnesAreDelivered() throws Exception {
        createTopic("full --queues 1");
        set("full", "share.auto.offset.reset", "earliest").get();
        set("full", "share.record.lock.duration.ms", "600000").get();
        send("full", "held", 0);
        try (var consumer = subscribe("full", List.of("full"), "share.acknowledgement.mode", "explicit")) {
            ConsumerRecord<String, String> held = pollRecords(consumer, 1).get(0);
            for (int i = 0; i < 700; i++) {
                send("full", "x".repeat(100_000), 0);
            }
            await().untilAsserted(() -> assertThat(run("dlq show full").out()).contains("expired", "held"));

            consumer.acknowledge(held, AcknowledgeType.RELEASE);

            assertThat(acceptAll(consumer, "full"))
                    .doesNotHaveDuplicates()
                    .doesNotContain(0L)
                    .contains(700L);
        }
    }

    /** Returns the offsets that the consumer gets until its share group has no lag. */
    private List<Long> acceptAll(KafkaShareConsumer<String, String> consumer, String group) {
        List<Long> offsets = new ArrayList<>();
        await().pollInSameThread().until(() -> {
            for (ConsumerRecord<String, String> record : consumer.poll(POLL)) {
                offsets.add(record.offset());
                consumer.acknowledge(record);
            }
            return lagOf(group) == 0;
        });
        return offsets;
    }

    @Test
    @Order(1)
    void expiredRecordIsDeadLetteredAndKeepsItsTimestampThere() throws Exception {
        createTopic("stale --queues 1 --ttl 1ms");
        set("stale", "share.auto.offset.reset", "earliest").get();
        set("inspector", "share.auto.offset.reset", "earliest").get();
        List<Long> timestamps = List.of(5_000L, 0L, 1_700_000_000_123L);
        for (long timestamp : timestamps) {
            var _ = producer.send(new ProducerRecord<>("stale", 0, timestamp, "key", "stale"));
        }
        producer.flush();

        try (var consumer = subscribe("stale", List.of("stale"))) {
            await().pollInSameThread().until(() -> consumer.poll(POLL).isEmpty() && lagOf("stale") == 0);
        }

        try (var consumer = subscribe("inspector", List.of("%DLQ%stale"), "max.poll.records", "2")) {
            assertThat(pollRecords(consumer, 3)).map(ConsumerRecord::timestamp).isEqualTo(timestamps);
        }
    }

    @Test
    @Order(1)
    void restoredShareGroupIsOneAgainUnlikeANewGroupOfItsName() throws Exception {
        create("restored");
        reset("restored", "restored", 0, 0);
        admin.deleteShareGroups(List.of("restored")).all().get();
        assertThat(describe("restored")).isEmpty();

        runOk("g1", "group undelete restored");
        assertThat(describe("restored")).isPresent();

        runOk("g1", "group delete restored --yes");
        runOk("g1", "group create restored");
        assertThat(describe("restored")).isEmpty();
    }

    @Test
    @Order(1)
    void pauseRenewalAndRejectionWork() throws Exception {
        create("explicit");
        set("explicit", "share.auto.offset.reset", "earliest").get();
        set("explicit", "share.record.lock.duration.ms", "60000").get();
        try (var consumer = subscribe("explicit", List.of("explicit"), "share.acknowledgement.mode", "explicit")) {
            awaitAssignment(consumer, "explicit", 3);
            runOk("g1", "group pause explicit --for 1h --reason maintenance");
            send("explicit", "job", 1);
            assertThat(consumer.poll(Duration.ofMillis(700))).isEmpty();
            runOk("g1", "group resume explicit");

            consumer.acknowledge(pollRecords(consumer, 1).get(0), AcknowledgeType.RENEW);
            assertThat(consumer.acquisitionLockTimeoutMs()).contains(60_000);
            ConsumerRecord<String, String> renewed = pollRecords(consumer, 1).get(0);
            assertThat(renewed.deliveryCount()).contains((short) 1);
            consumer.acknowledge(renewed, AcknowledgeType.REJECT);
            assertThat(consumer.commitSync().values()).hasSize(1).allMatch(Optional::isEmpty);
        }
        await().untilAsserted(() -> assertThat(run("dlq show explicit").out()).contains("given up by its consumer"));
    }

    @Test
    @Order(1)
    void adminClientDescribesResetsAndDeletes() throws Exception {
        create("managed");
        send("managed", "old", 0, 1, 1, 2);
        var second = new TopicPartition("managed", 1);
        try (var consumer = subscribe("managed", List.of("managed"))) {
            awaitAssignment(consumer, "managed", 3);
            assertThat(describe("managed").orElseThrow().groupState()).isEqualTo(GroupState.STABLE);
            assertRejected(
                    admin.alterShareGroupOffsets("managed", Map.of(second, 0L)).all(),
                    GroupNotEmptyException.class,
                    "");
            assertRejected(
                    admin.deleteShareGroupOffsets("managed", Set.of("managed")).all(),
                    GroupNotEmptyException.class,
                    "");
            assertRejected(admin.deleteShareGroups(List.of("managed")).all(), GroupNotEmptyException.class, "");
        }
        assertThat(describe("managed").orElseThrow().groupState()).isEqualTo(GroupState.EMPTY);
        assertThat(admin.listGroups(ListGroupsOptions.forShareGroups()).all().get())
                .map(GroupListing::groupId)
                .contains("managed");
        assertThat(admin.listGroups(ListGroupsOptions.forConsumerGroups()).all().get())
                .map(GroupListing::groupId)
                .doesNotContain("managed");
        assertThat(offsets("managed")).containsExactly("0: 1 lag 0", "1: 2 lag 0", "2: 1 lag 0");

        admin.alterShareGroupOffsets("managed", Map.of(second, 1L, new TopicPartition("managed", 2), 0L))
                .all()
                .get();

        assertThat(offsets("managed")).containsExactly("0: 1 lag 0", "1: 1 lag 1", "2: 0 lag 1");
        try (var consumer = subscribe("managed", List.of("managed"))) {
            assertThat(poll(consumer, 2)).containsExactlyInAnyOrder("1 old", "2 old");
        }
        admin.deleteShareGroupOffsets("managed", Set.of("managed")).all().get();
        assertThat(offsets("managed")).isEmpty();
        admin.deleteShareGroups(List.of("managed")).all().get();
        assertThat(describe("managed")).isEmpty();
    }

    @Test
    @Order(1)
    void resetCreatesAShareGroup() throws Exception {
        create("prepared");
        send("prepared", "job", 0, 0, 1, 2);

        admin.alterShareGroupOffsets(
                        "prepared",
                        Map.of(
                                new TopicPartition("prepared", 0),
                                1L,
                                new TopicPartition("prepared", 1),
                                1L,
                                new TopicPartition("prepared", 2),
                                0L))
                .all()
                .get();

        assertThat(describe("prepared")).isPresent();
        assertThat(offsets("prepared")).containsExactly("0: 1 lag 1", "1: 1 lag 0", "2: 0 lag 1");
        try (var consumer = subscribe("prepared", List.of("prepared"))) {
            assertThat(poll(consumer, 2)).containsExactlyInAnyOrder("0 job", "2 job");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 6})
    @Order(1)
    void partitionsThatAResetOmitsStartAtTheSubscription(int count) throws Exception {
        String name = "partial" + count;
        createTopic(name + " --groups 3 --queues " + count);
        await().until(() -> producer.partitionsFor(name).size() == count);
        int[] partitions = IntStream.range(0, count).toArray();
        send(name, "old", partitions);
        reset(name, name, 0, 1);
        send(name, "between", partitions);

        try (var consumer = subscribe(name, List.of(name))) {
            assertThat(poll(consumer, 1)).containsExactly("0 between");
            awaitAssignment(consumer, name, count);
        }
        send(name, "new", partitions);

        try (var consumer = subscribe(name, List.of(name))) {
            assertThat(poll(consumer, count)).hasSize(count).allMatch(record -> record.endsWith(" new"));
        }
    }

    @Test
    @Order(1)
    void queuesThatASeekOmitsStartAtTheLatestMessageForOtherConsumersToo() throws Exception {
        createTopic("sought --queues 2 --broker-group g1");
        runOk("g1", "group create sought --from latest");
        runOk("g1", "produce sought --queue 0 -m wanted");
        runOk("g1", "produce sought --queue 1 -m old");
        runOk("g1", "group seek sought sought --queue 0 --to-offset 0 --broker-group g1");

        assertThat(runOk("g1", "consume sought --group sought --count 1").out()).contains("wanted");

        assertThat(runForJson("group describe sought").get("lag").asLong()).isZero();
    }

    @Test
    @Order(1)
    void queuesThatASeekOmitsStartAtTheLatestMessageForPullConsumers() throws Exception {
        createTopic("pulled --queues 2 --broker-group g1");
        runOk("g1", "group create pulled --from latest");
        runOk("g1", "produce pulled --queue 0 -m wanted");
        runOk("g1", "produce pulled --queue 1 -m old");

        runOk("g1", "group seek pulled pulled --queue 0 --to-offset 0 --broker-group g1");

        try (var client = client("g1");
                var consumer = client.pullConsumer("pulled").build()) {
            consumer.assignTopic("pulled");
            assertThat(consumer.assigned()).map(consumer::position).containsExactlyInAnyOrder(0L, 1L);
            assertThat(consumer.poll(TestClusters.TIMEOUT))
                    .map(message -> new String(message.body(), UTF_8))
                    .containsExactly("wanted");
        }
    }

    @Test
    @Order(1)
    void queueThatIsAddedAfterASeekIsReadFromItsFirstMessage() throws Exception {
        createTopic("grown --queues 1 --broker-group g1");
        runOk("g1", "group create grown --from latest");
        try (var client = client("g1");
                var consumer = client.pullConsumer("grown").build()) {
            consumer.assignTopic("grown");
            assertThat(consumer.assigned()).map(consumer::position).containsExactly(0L);
        }
        TestClusters.awaitCommand().untilAsserted(() -> runOk("g1", "group seek grown grown --to-earliest"));
        runOk("g1", "topic alter grown --queues 2 --yes");
        TestClusters.awaitCommand().untilAsserted(() -> runOk("g1", "produce grown --queue 1 -m wanted"));

        assertThat(runOk("g1", "consume grown --group grown --until-end").out()).contains("wanted");
    }

    @Test
    @Order(1)
    void formerGroupOfOffsetCommittingConsumersCanBePausedInEveryBrokerGroup() throws Exception {
        create("switched");
        send("switched", "job", 0, 1, 2);
        try (var committing = new KafkaConsumer<>(
                settings("group.id", "switched"), new StringDeserializer(), new StringDeserializer())) {
            committing.subscribe(List.of("switched"));
            await().pollInSameThread()
                    .until(() -> committing.poll(POLL).isEmpty()
                            && !committing.assignment().isEmpty());
            committing.assignment().forEach(committing::position);
            committing.commitSync();
        }

        try (var consumer = subscribe("switched", List.of("switched"))) {
            awaitAssignment(consumer, "switched", 3);

            runOk("g1", "group alter switched --from latest");
            runOk("g1", "group pause switched --for 1h --reason maintenance");
        }
    }

    @Test
    @Order(1)
    void settingWithoutEffectIsRejectedWithItsCause() throws Exception {
        Map<String, String> causes = Map.of(
                "share.isolation.level=read_uncommitted", "only committed records",
                "share.auto.offset.reset=by_duration:PT1H", "argosy group seek",
                "share.record.lock.duration.ms=15000", "from 30000",
                "share.partition.max.record.locks=100", "not for each partition",
                "errors.deadletterqueue.topic.name=dead", "%DLQ%GROUP",
                "consumer.session.timeout.ms=50000", "the only settings");

        causes.forEach((setting, cause) -> assertRejected(
                set("unset", setting.split("=", -1)[0], setting.split("=", -1)[1]),
                InvalidConfigurationException.class,
                cause));

        assertThat(run("group list").out()).doesNotContain("unset");
    }

    @Test
    @Order(1)
    void existingConsumerGroupKeepsItsSettings() throws Exception {
        String host = otherThanCoordinator();
        createTopic("native --queues 1 --broker-group " + host);
        runOk("g1", "produce native -m first");
        runOk("g1", "consume native --group native --count 1");
        runOk("g1", "produce native -m second");

        try (var consumer = subscribe("native", List.of("native"))) {
            assertThat(poll(consumer, 1)).containsExactly("0 second");
        }

        assertThat(configs("native"))
                .containsEntry("share.auto.offset.reset", "earliest")
                .doesNotContainEntry("share.delivery.count.limit", "5");
    }

    @Test
    @Order(1)
    void incompatibleTopicsGroupsAndNamesAreRejected() throws Exception {
        createTopic("ordered --type fifo --broker-group " + otherThanCoordinator());
        assertJoinFails("ordered", "ordered").hasMessageContaining("cannot read FIFO topic ordered");
        assertThat(run("group list").out()).doesNotContain("ordered");

        create("taken");
        assertJoinFails("with space", "taken").isInstanceOf(InvalidGroupIdException.class);
        try (var committing = new KafkaConsumer<>(
                settings("group.id", "taken"), new StringDeserializer(), new StringDeserializer())) {
            committing.subscribe(List.of("taken"));
            await().pollInSameThread()
                    .until(() -> committing.poll(POLL).isEmpty()
                            && !committing.assignment().isEmpty());
            assertJoinFails("taken", "taken")
                    .isInstanceOf(GroupIdNotFoundException.class)
                    .hasMessageContaining("commit offsets");
        }
        try (var sharing = subscribe("taken", List.of("taken"));
                var committing = new KafkaConsumer<>(
                        settings("group.id", "taken"), new StringDeserializer(), new StringDeserializer())) {
            awaitAssignment(sharing, "taken", 3);
            // No share session has this topic, so only the coordinator can know of the conflict.
            create("unfetched");
            var offsets = Map.of(new TopicPartition("unfetched", 0), new OffsetAndMetadata(0));
            assertThatThrownBy(admin.alterConsumerGroupOffsets("taken", offsets).all()::get)
                    .hasCauseInstanceOf(UnknownMemberIdException.class);
            committing.subscribe(List.of("taken"));
            assertThatThrownBy(() -> pollUntilFailure(committing::poll)).hasMessageContaining("supported protocols");
        }
    }

    @Test
    @Order(3)
    void brokerGroupThatWasDownStartsAtTheTimeOfTheSubscription() throws Exception {
        create("outage");
        send("outage", "old", 0, 1, 2);
        String coordinator = coordinator();
        String down = otherThanCoordinator();
        kill(down, coordinator);
        try (var consumer = subscribe("outage", List.of("outage"))) {
            awaitAssignment(consumer, "outage", 2);
        }
        // Neither a member nor the coordinator's memory knows the time after this.
        killUnobserved(coordinator);
        start(Integer.parseInt(coordinator.substring(1)));
        start(Integer.parseInt(down.substring(1)));
        awaitAllLeaders();
        send("outage", "new", 0, 1, 2);

        try (var consumer = subscribe("outage", List.of("outage"))) {
            assertThat(poll(consumer, 3)).containsExactlyInAnyOrder("0 new", "1 new", "2 new");
            await().pollInSameThread().until(() -> consumer.poll(POLL).isEmpty() && lagOf("outage") == 0);
        }
    }

    @Test
    @Order(3)
    void laterPartStartsAtItsFirstMessageWhileTheFirstHostIsDown() throws Exception {
        String coordinator = coordinator();
        String down = otherThanCoordinator();
        createTopic("widened --queues 1 --pin --broker-group " + down);
        try (var consumer = subscribe("widened", List.of("widened"))) {
            awaitAssignment(consumer, "widened", 1);
        }
        runOk(coordinator, "topic spread widened --queues 1 --yes --broker-group " + coordinator);
        send("widened", "new", 1);
        kill(down, coordinator);
        try (var consumer = subscribe("widened", List.of("widened"))) {
            assertThat(poll(consumer, 1)).containsExactly("1 new");
        } finally {
            start(Integer.parseInt(down.substring(1)));
            awaitAllLeaders();
        }
    }

    @Test
    @Order(3)
    void deletionOfOffsetsDiscardsTheStartTimeThatWasKeptForABrokerGroup() throws Exception {
        create("restarted");
        send("restarted", "first", 0, 1, 2);
        String down = otherThanCoordinator();
        kill(down, coordinator());
        try (var consumer = subscribe("restarted", List.of("restarted"))) {
            awaitAssignment(consumer, "restarted", 2);
        }
        start(Integer.parseInt(down.substring(1)));
        awaitAllLeaders();
        admin.deleteShareGroupOffsets("restarted", Set.of("restarted")).all().get();
        send("restarted", "old", 0, 1, 2);

        try (var consumer = subscribe("restarted", List.of("restarted"))) {
            awaitAssignment(consumer, "restarted", 3);
            send("restarted", "new", 0, 1, 2);

            assertThat(poll(consumer, 3)).containsExactlyInAnyOrder("0 new", "1 new", "2 new");
        }
    }

    @Test
    @Order(3)
    void partitionOfABrokerGroupThatIsDownIsNotListedAsWithoutAnOffset() throws Exception {
        create("unlisted");
        try (var consumer = subscribe("unlisted", List.of("unlisted"))) {
            awaitAssignment(consumer, "unlisted", 3);
        }
        String down = otherThanCoordinator();
        kill(down, coordinator());

        var listed = admin.listShareGroupOffsets(Map.of("unlisted", new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo("unlisted")
                .get();
        start(Integer.parseInt(down.substring(1)));
        awaitAllLeaders();

        assertThat(listed.values()).hasSize(2).doesNotContainNull();
    }

    @Test
    @Order(4)
    void nextCoordinatorKnowsWhichIdleConsumerGroupsAreShareGroups() throws Exception {
        String lost = coordinator();
        createTopic("idle --queues 1 --broker-group " + lost);
        create("converted");
        reset("idle", "idle", 0, 0);
        reset("converted", "converted", 0, 0);
        try (var committing = new KafkaConsumer<>(
                settings("group.id", "converted"), new StringDeserializer(), new StringDeserializer())) {
            committing.subscribe(List.of("converted"));
            await().pollInSameThread()
                    .until(() -> committing.poll(POLL).isEmpty()
                            && !committing.assignment().isEmpty());
            committing.commitSync(committing.assignment().stream()
                    .collect(Collectors.toMap(partition -> partition, partition -> new OffsetAndMetadata(0))));
        }

        String survivor = otherThanCoordinator();
        kill(lost, survivor);
        runOk(survivor, "broker-group forget " + lost + " --yes");

        admin.close(Duration.ZERO);
        admin = Admin.create(settings());
        assertThat(describe("idle")).isPresent();
        assertThat(describe("converted")).isEmpty();
    }

    private void reset(String group, String topic, int partition, long offset) throws Exception {
        admin.alterShareGroupOffsets(group, Map.of(new TopicPartition(topic, partition), offset))
                .all()
                .get();
    }

    private String coordinator() {
        return BrokerInternals.brokerGroupsOf(brokers.values().iterator().next())
                .stored()
                .coordinator()
                .orElseThrow()
                .name();
    }

    private String otherThanCoordinator() {
        return coordinator().equals("g3") ? "g2" : "g3";
    }

    private void create(String topic) throws IOException {
        createTopic(topic + " --queues 3 --groups 3");
        await().until(() -> producer.partitionsFor(topic).size() == 3);
    }

    private void send(String topic, String value, int... partitions) throws Exception {
        for (int partition : partitions) {
            producer.send(new ProducerRecord<>(topic, partition, null, value)).get();
        }
    }

    private KafkaFuture<Void> set(String group, String name, String value) {
        var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
        return admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(change)))
                .all();
    }

    private Map<String, String> configs(String group) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        return requireNonNull(
                        admin.describeConfigs(List.of(resource)).all().get().get(resource))
                .entries()
                .stream()
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    private Optional<ShareGroupDescription> describe(String group) throws Exception {
        try {
            return Optional.ofNullable(
                    admin.describeShareGroups(List.of(group)).all().get().get(group));
        } catch (ExecutionException e) {
            assertThat(e).hasCauseInstanceOf(GroupIdNotFoundException.class);
            return Optional.empty();
        }
    }

    private List<String> offsets(String group) throws Exception {
        return admin
                .listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(group)
                .get()
                .entrySet()
                .stream()
                .map(entry ->
                        entry.getKey().partition() + ": " + entry.getValue().startOffset() + " lag "
                                + entry.getValue().lag().orElseThrow())
                .sorted()
                .toList();
    }

    /** Returns -1 until the share group has offsets. */
    private long lagOf(String group) throws Exception {
        var offsets = admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(group)
                .get()
                .values();
        return offsets.isEmpty() || offsets.contains(null)
                ? -1
                : offsets.stream()
                        .mapToLong(offset -> offset.lag().orElseThrow())
                        .sum();
    }

    private static void assertRejected(KafkaFuture<?> result, Class<? extends Exception> error, String text) {
        assertThatThrownBy(result::get).cause().isInstanceOf(error).hasMessageContaining(text);
    }

    private AbstractThrowableAssert<?, ? extends Throwable> assertJoinFails(String group, String topic) {
        try (var consumer = subscribe(group, List.of(topic))) {
            return assertThatThrownBy(() -> pollUntilFailure(consumer::poll));
        }
    }

    /** Kafka's consumers can report a failed join only when a poll has timed out. */
    private static void pollUntilFailure(Function<Duration, ConsumerRecords<String, String>> poll) {
        await().pollInSameThread().until(() -> !poll.apply(POLL).isEmpty());
    }

    private KafkaShareConsumer<String, String> subscribe(String group, List<String> topics, String... pairs) {
        Map<String, Object> all = settings(pairs);
        all.put("group.id", group);
        all.put("fetch.max.wait.ms", "100");
        var consumer = new KafkaShareConsumer<>(all, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(topics);
        return consumer;
    }

    private void awaitAssignment(KafkaShareConsumer<String, String> consumer, String group, int partitions) {
        await().pollInSameThread().until(() -> {
            assertThat(consumer.poll(POLL)).isEmpty();
            return describe(group).stream()
                    .flatMap(found -> found.members().stream())
                    .anyMatch(member -> member.assignment().topicPartitions().size() == partitions);
        });
    }

    /** Commits after each poll, because {@code commitSync} does not wait for the acknowledgements that a later poll has queued. */
    private static List<String> pollAndCommit(KafkaShareConsumer<String, String> consumer, int count) {
        List<String> records = new ArrayList<>();
        while (records.size() < count) {
            records.addAll(poll(consumer, 1));
            assertThat(consumer.commitSync().values()).isNotEmpty().allMatch(Optional::isEmpty);
        }
        return records;
    }

    private static List<ConsumerRecord<String, String>> pollRecords(
            KafkaShareConsumer<String, String> consumer, int count) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        await().pollInSameThread().until(() -> {
            consumer.poll(POLL).forEach(records::add);
            return records.size() >= count;
        });
        return records;
    }

    private static List<String> poll(KafkaShareConsumer<String, String> consumer, int count) {
        return pollRecords(consumer, count).stream()
                .map(record -> record.partition() + " " + record.value())
                .toList();
    }

    private Map<String, Object> settings(String... pairs) {
        Map<String, Object> all = new HashMap<>();
        all.put(
                "bootstrap.servers",
                brokers.values().stream()
                        .map(broker -> broker.clientAddress().toString())
                        .collect(Collectors.joining(",")));
        for (int i = 0; i < pairs.length; i += 2) {
            all.put(pairs[i], pairs[i + 1]);
        }
        return all;
    }
}
