package io.argosy.broker;

import static io.argosy.broker.KafkaAdminClient.assertRejected;
import static io.argosy.broker.KafkaAdminClient.resource;
import static io.argosy.broker.KafkaAdminClient.topic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.TopicInfo;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends the topic settings of Kafka's programs. Settings are written as {@code name=value}, with spaces between them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaTopicSettingsTest {
    private static final String POLICY = "cleanup.policy";
    private static final String COMPACT = "cleanup.policy=compact";

    /** Without the settings that Argosy describes. */
    private static final String KAFKA_DEFAULTS = """
            compression.gzip.level=-1 compression.lz4.level=9 compression.zstd.level=3 file.delete.delay.ms=60000
            flush.messages=9223372036854775807 flush.ms=9223372036854775807 follower.replication.throttled.replicas=
            index.interval.bytes=4096 leader.replication.throttled.replicas= local.retention.bytes=-2
            local.retention.ms=-2 message.downconversion.enable=true
            message.format.version=3.0-IV1 message.timestamp.after.max.ms=9223372036854775807
            message.timestamp.difference.max.ms=9223372036854775807 preallocate=false remote.log.copy.disable=false
            remote.log.delete.on.disable=false segment.bytes=1073741824 segment.index.bytes=10485760
            segment.jitter.ms=0 segment.ms=604800000""";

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
            tuned topic          | retention.bytes=1000000 | compression.type=lz4 max.message.bytes=10485760
            """)
    void onlySettingsThatTakeEffectAreDescribedAsTheTopicsOwn(String program, String effective, String others)
            throws Exception {
        assertThat(ownSettings(create(others == null ? effective : effective + " " + others)))
                .as(program)
                .isEqualTo(parse(effective));
    }

    @Test
    void mirroredDefaultsAreAcceptedButNeverDescribed() throws Exception {
        var defaults = kafka.settings(resource(create("")));
        String name = create(KAFKA_DEFAULTS);
        assertThat(kafka.settings(resource(name))).isEqualTo(defaults);

        change(name, OpType.SET, KAFKA_DEFAULTS + " retention.ms=-1 delete.retention.ms=5 " + COMPACT)
                .get();
        change(name, OpType.DELETE, KAFKA_DEFAULTS + " retention.ms= delete.retention.ms= cleanup.policy=")
                .get();
        assertThat(kafka.settings(resource(name))).isEqualTo(defaults);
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
            delete         | SET      | delete,compact | compact,delete | true
            delete         | APPEND   | compact        | compact,delete | true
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
        return kafka.admin().describeConfigs(List.of(resource(name))).all().get().values().stream()
                .flatMap(config -> config.entries().stream())
                .filter(entry -> !entry.isDefault())
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    private TopicInfo stored(String name) throws Exception {
        return AdminCalls.describeTopic(cluster.admin(1), name).getTopic();
    }
}
