package io.argosy.broker;

import static io.argosy.broker.KafkaAdminClient.assertRejected;
import static io.argosy.broker.KafkaAdminClient.resource;
import static io.argosy.broker.KafkaAdminClient.topic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.ListTopicsRequest;
import io.argosy.proto.v1.TopicInfo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends the topic settings of Kafka's programs. Settings are written as {@code name=value}, with spaces between them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaTopicSettingsTest {
    private static final String POLICY = "cleanup.policy";
    private static final String COMPACT = "cleanup.policy=compact";

    private static final String APPEND_TIME = "message.timestamp.type=LogAppendTime";

    private LocalCluster cluster;
    private KafkaAdminClient kafka;
    private int topicCount;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = LocalCluster.start(directory, 1);
        kafka = KafkaAdminClient.connect(cluster.broker(1));
    }

    @AfterAll
    void stop() {
        kafka.close();
        cluster.close();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            Connect, MirrorMaker 2, Schema Registry | cleanup.policy=compact |
            Streams changelog    | cleanup.policy=compact | message.timestamp.type=CreateTime
            Streams windows      | cleanup.policy=compact,delete retention.ms=172800000 | message.timestamp.type=CreateTime
            Streams versions     | cleanup.policy=compact min.compaction.lag.ms=90000000 | message.timestamp.type=CreateTime
            Streams repartition  | retention.ms=-1 | cleanup.policy=delete segment.bytes=52428800
            Debezium, Apicurio   | retention.ms=-1 | cleanup.policy=delete retention.bytes=-1
            ksqlDB               | retention.ms=-1 | min.insync.replicas=1 unclean.leader.election.enable=false
            forced compaction    | cleanup.policy=compact max.compaction.lag.ms=1 min.cleanable.dirty.ratio=0.0 | segment.ms=1
            mirrored topic       | max.message.bytes=1048588 | segment.ms=604800000
            Terraform            | max.message.bytes=2000000 | retention.ms=259200000 retention.bytes=-1
            other spellings      | cleanup.policy=delete,compact retention.ms=9223372036854775807 |
            tuned topic          | retention.bytes=1000000 | compression.type=lz4 max.message.bytes=10485760
            """)
    void settingsAreDescribedAsTheyWereSet(String program, String effective, String others) throws Exception {
        String all = others == null ? effective : effective + " " + others;
        assertThat(ownSettings(create(all))).as(program).isEqualTo(parse(all));
    }

    @Test
    void defaultsOfKafkaAreDescribedWithTheirTypesUntilTheyAreReset() throws Exception {
        List<String> lines = Files.readAllLines(Path.of("src/test/resources/kafka-topic-defaults.txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
        String all = lines.stream().map(line -> line.replaceFirst(" .*", "")).collect(Collectors.joining(" "));
        var defaults = kafka.settings(resource(create("")));
        assertThat(parse(all).keySet())
                .filteredOn(key -> !defaults.containsKey(key))
                .as("MirrorMaker could not copy these defaults to Kafka 4.3")
                .containsExactlyInAnyOrder(
                        "errors.deadletterqueue.group.enable",
                        "max.decompressed.message.bytes",
                        "message.downconversion.enable",
                        "message.format.version",
                        "message.timestamp.difference.max.ms",
                        "remote.copy.lag.bytes",
                        "remote.copy.lag.ms");
        assertThat(parse(all).keySet()).containsAll(defaults.keySet());
        assertThat(defaults)
                .containsAllEntriesOf(parse("segment.ms=604800000 segment.bytes=1073741824 preallocate=false"));
        String name = create(all);
        assertThat(ownEntries(name))
                .map(entry -> entry.name() + "=" + entry.value() + " " + entry.type())
                .containsExactlyInAnyOrderElementsOf(lines);

        change(name, OpType.SET, "retention.ms=-1 delete.retention.ms=5 " + COMPACT)
                .get();
        change(name, OpType.DELETE, all).get();
        assertThat(kafka.settings(resource(name))).isEqualTo(defaults);
        assertThat(ownSettings(name)).isEmpty();
    }

    @Test
    void replacementLeavesExactlyItsSettings() throws Exception {
        String name = create("segment.ms=5 cleanup.policy=delete " + APPEND_TIME);
        String wanted = "preallocate=true message.timestamp.after.max.ms=" + Long.MAX_VALUE;

        assertThat(replace(name, wanted).errorCode()).isZero();

        assertThat(ownSettings(name)).isEqualTo(parse(wanted));
    }

    @Test
    void laterChangeThroughTheAdminProtocolIsDescribed() throws Exception {
        String name = create("retention.ms=60000 max.message.bytes=9000000 segment.ms=5");

        cluster.admin(1)
                .alterTopic(AlterTopicRequest.newBuilder()
                        .setName(name)
                        .setRetentionMillis(259200000)
                        .setMaxMessageBytes(1000)
                        .setRetentionBytes(7)
                        .putKafkaSettings(POLICY, "nonsense")
                        .build());

        assertThat(ownSettings(name))
                .isEqualTo(
                        parse(
                                "retention.ms=259200000 max.message.bytes=1000 segment.ms=5 retention.bytes=7 cleanup.policy=delete"));
    }

    @Test
    void storedSettingsAreBounded() throws Exception {
        String list = ".replication.throttled.replicas=" + "0:1,".repeat(300);
        String name = create("leader" + list);

        assertRejected(change(name, OpType.SET, "follower" + list), Errors.INVALID_CONFIG, "2 KiB");
        var removal = AlterTopicRequest.newBuilder().setName(name).addRemovedKafkaSettings("x".repeat(70_000));
        assertThat(cluster.admin(1).alterTopic(removal.build()).getStatus().getMessage())
                .contains("2 KiB");
        assertThat(ownSettings(name)).isEqualTo(parse("leader" + list));
    }

    @Test
    void largeSettingsShortenAPageOfTopics() throws Exception {
        var large = parse("leader.replication.throttled.replicas=" + "0:1,".repeat(500));
        kafka.admin()
                .createTopics(IntStream.range(0, 140)
                        .mapToObj(i -> topic("wide-" + i, 1).configs(large))
                        .toList())
                .all()
                .get();

        var page = cluster.admin(1)
                .listTopics(ListTopicsRequest.newBuilder().setAfter("wide").build());

        assertThat(page.getTopicsCount()).isBetween(120, 139);
        assertThat(page.getMore()).isTrue();
    }

    @Test
    void responseNamesALimitedNumberOfRecords() throws Exception {
        String[] values = Collections.nCopies(40_000, "").toArray(String[]::new);
        var request = new ProduceRequestData().setAcks((short) 1);
        for (String name : List.of(create(COMPACT), create(COMPACT))) {
            var data = new ProduceRequestData.PartitionProduceData()
                    .setRecords(MemoryRecords.readableRecords(
                            TestRecordBatch.of(values).bytes()));
            request.topicData()
                    .add(new ProduceRequestData.TopicProduceData().setName(name).setPartitionData(List.of(data)));
        }
        try (var client = new KafkaTestClient(cluster.broker(1).clientAddress().port())) {
            assertThat(client.<ProduceResponseData>call(request, 9).responses())
                    .map(topic ->
                            topic.partitionResponses().get(0).recordErrors().size())
                    .containsExactly(40_000, 0);
        }
    }

    @Test
    void assignmentMustNameAllReplicasForEachNewPartition() throws Exception {
        List<Integer> all = List.of(kafka.controller());
        for (var wrong : List.of(Map.of(1, all), Map.of(0, List.of(99)), Map.of(0, List.of(all.get(0), 99)))) {
            assertRejected(
                    kafka.create(new NewTopic("assigned", wrong), false),
                    Errors.INVALID_REPLICA_ASSIGNMENT,
                    all.toString());
        }

        kafka.create(new NewTopic("assigned", Map.of(0, all, 1, all)), false).get();
        kafka.admin()
                .createPartitions(Map.of("assigned", NewPartitions.increaseTo(3, List.of(all))))
                .all()
                .get();

        assertThat(stored("assigned").getQueueCount()).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({", 1, InvalidRecordException, needs a key", "k, 9000000000000, InvalidTimestampException, an hour ahead"
    })
    void onlyTheInvalidRecordOfABatchIsBlamed(String key, long millis, String exception, String reason)
            throws Exception {
        String name = create(COMPACT);
        try (var producer = batchingProducer("lz4")) {
            var valid = producer.send(new ProducerRecord<>(name, "k", "v"));
            var invalid = producer.send(new ProducerRecord<>(name, 0, millis, key, "v"));
            producer.flush();

            assertThatThrownBy(valid::get).cause().isExactlyInstanceOf(KafkaException.class);
            assertThatThrownBy(invalid::get).hasMessageContainingAll(exception, reason);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void appendTimeReplacesAnyTimestampForEveryReader(String codec) throws Exception {
        String name = create(APPEND_TIME);
        var partition = new TopicPartition(name, 0);
        try (var producer = batchingProducer(codec);
                var consumer = new KafkaConsumer<>(
                        Map.<String, Object>of(
                                "bootstrap.servers",
                                cluster.broker(1).clientAddress().toString(),
                                "fetch.max.wait.ms",
                                10),
                        new StringDeserializer(),
                        new StringDeserializer());
                var client = cluster.client();
                var puller = client.pullConsumer(name).build()) {
            var sends = Stream.of(5L, 1L, Long.MAX_VALUE)
                    .map(time -> producer.send(new ProducerRecord<>(name, 0, time, "k", "v")))
                    .toList();
            producer.flush();
            long millis = sends.get(0).get().timestamp();
            kafka.admin()
                    .deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
            change(name, OpType.DELETE, APPEND_TIME).get();

            consumer.assign(List.of(partition));
            consumer.seek(partition, 1);
            assertThat(consumer.poll(Duration.ofMinutes(1)))
                    .map(record -> record.timestampType() + " " + record.timestamp())
                    .hasSize(2)
                    .containsOnly("LogAppendTime " + millis);
            assertThat(consumer.offsetsForTimes(Map.of(partition, 6L)).values())
                    .map(found -> found.offset() + "@" + found.timestamp())
                    .containsExactly("1@" + millis);
            assertThat(consumer.offsetsForTimes(Map.of(partition, millis + 1)).get(partition))
                    .isNull();
            puller.assign(client.queues(name).get(0), 1);
            assertThat(puller.poll(Duration.ofMinutes(1)))
                    .map(message -> message.bornAt().toEpochMilli())
                    .containsOnly(millis);
        }
    }

    private KafkaProducer<String, String> batchingProducer(String codec) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                cluster.broker(1).clientAddress().toString(),
                "linger.ms",
                60_000,
                "compression.type",
                codec);
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    @Test
    void compactionSettingsAreStoredAndChangedOneByOne() throws Exception {
        String name = create(COMPACT + " delete.retention.ms=100 min.compaction.lag.ms=7 max.compaction.lag.ms=9");
        change(name, OpType.SET, "min.cleanable.dirty.ratio=.01").get();
        assertRejected(change(name, OpType.SET, "min.compaction.lag.ms=10"), Errors.INVALID_CONFIG, "(9)");

        assertThat(stored(name).getCompaction())
                .isEqualTo(CompactionSettings.newBuilder()
                        .setCleanupPolicy(CleanupPolicy.CLEANUP_POLICY_COMPACT)
                        .setDeleteRetentionMillis(100)
                        .setMinLagMillis(7)
                        .setMaxLagMillis(9)
                        .setMinDirtyRatio(0.01)
                        .build());
        assertThat(stored(name).getCompactsFromMillis()).isZero();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            delete         | SET      | delete,compact | delete,compact | true
            delete         | APPEND   | compact        | delete,compact | true
            compact        | APPEND   | compact        | compact        | false
            compact        | SET      | delete         | delete         | true
            compact,delete | SUBTRACT | delete         | compact        | false
            compact,delete | SUBTRACT | compact        | delete         | true
            """)
    void addedPolicyIsDescribedAtOnceButWaitsToDelete(
            String before, OpType operation, String operand, String after, boolean waits) throws Exception {
        String name = create(POLICY + "=" + before);
        change(name, operation, POLICY + "=" + operand).get();

        assertThat(kafka.settings(resource(name))).containsEntry(POLICY, after);
        assertThat(stored(name).getCompactsFromMillis() + stored(name).getDeletesFromMillis() > 0)
                .isEqualTo(waits);
    }

    @Test
    void replacementCannotDeleteRecordsByOmission() throws Exception {
        String kept = COMPACT + " delete.retention.ms=604800000 min.compaction.lag.ms=1000";
        String name = create(kept + " max.compaction.lag.ms=2000");

        var rejected = replace(name, "segment.bytes=1048576");
        assertThat(rejected.errorCode()).isEqualTo(Errors.INVALID_CONFIG.code());
        assertThat(rejected.errorMessage()).contains(kept.split(" ", -1));
        assertThat(ownSettings(name)).hasSize(4);

        assertThat(replace(name, kept).errorCode()).isZero();
        assertThat(ownSettings(name)).isEqualTo(parse(kept));
    }

    @Test
    void recordWithoutAKeyFailsAtOnceAndItsProducerContinues() throws Exception {
        String name = create(COMPACT);
        Map<String, Object> settings =
                Map.of("bootstrap.servers", cluster.broker(1).clientAddress().toString());
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(name, "", "empty key")).get();
            assertThatThrownBy(producer.send(new ProducerRecord<>(name, "no key"))::get)
                    .cause()
                    .isInstanceOf(InvalidRecordException.class)
                    .hasMessageContainingAll("compacted", "key");

            assertThat(producer.send(new ProducerRecord<>(name, "tombstone", null))
                            .get()
                            .offset())
                    .isEqualTo(1);
        }
    }

    private static Map<String, String> parse(String settings) {
        return Stream.of(settings.split("\\s+"))
                .filter(setting -> !setting.isEmpty())
                .map(setting -> setting.split("=", 2))
                .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
    }

    private String create(String settings) throws Exception {
        String name = "topic-" + ++topicCount;
        kafka.create(topic(name, 1).configs(parse(settings)), false).get();
        return name;
    }

    private KafkaFuture<Void> change(String name, OpType operation, String settings) {
        List<AlterConfigOp> changes = parse(settings).entrySet().stream()
                .map(setting -> new AlterConfigOp(new ConfigEntry(setting.getKey(), setting.getValue()), operation))
                .toList();
        return kafka.admin()
                .incrementalAlterConfigs(Map.of(resource(name), changes))
                .all();
    }

    private AlterConfigsResourceResponse replace(String name, String settings) {
        var resource = new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(ConfigResource.Type.TOPIC.id())
                .setResourceName(name);
        parse(settings)
                .forEach((key, value) -> resource.configs()
                        .add(new AlterConfigsRequestData.AlterableConfig()
                                .setName(key)
                                .setValue(value)));
        var request = new AlterConfigsRequestData();
        request.resources().add(resource);
        try (var client = new KafkaTestClient(cluster.broker(1).clientAddress().port())) {
            return client.<AlterConfigsResponseData>call(request, 2).responses().get(0);
        }
    }

    private Map<String, String> ownSettings(String name) throws Exception {
        return ownEntries(name).collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    private Stream<ConfigEntry> ownEntries(String name) throws Exception {
        return kafka.admin().describeConfigs(List.of(resource(name))).all().get().values().stream()
                .flatMap(config -> config.entries().stream())
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG);
    }

    private TopicInfo stored(String name) throws Exception {
        return AdminCalls.describeTopic(cluster.admin(1), name).getTopic();
    }
}
