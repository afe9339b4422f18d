package io.argosy.broker;

import static io.argosy.broker.KafkaAdminClient.assertRejected;
import static io.argosy.broker.KafkaAdminClient.auditEvents;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.ListChangesRequest;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.PlanTruncationRequest;
import io.argosy.proto.v1.PlanTruncationResponse;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DeletedRecords;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Deletes records with Kafka's admin client, and with the admin requests that serve it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaDeleteRecordsTest {

    private LocalCluster cluster;
    private KafkaAdminClient kafka;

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

    private TopicPartition topicWithTenRecords(String name) throws Exception {
        kafka.create(name, 2).get();
        sendBatch(cluster, name, 10);
        return new TopicPartition(name, 0);
    }

    private static void sendBatch(LocalCluster target, String topic, int count) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", target.broker(1).clientAddress().toString(), "linger.ms", 60_000);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < count; i++) {
                var _ = producer.send(new ProducerRecord<>(topic, 0, null, "v" + i));
            }
        }
    }

    private static KafkaFuture<DeletedRecords> delete(KafkaAdminClient client, TopicPartition partition, long offset) {
        return client.admin()
                .deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset)))
                .lowWatermarks()
                .values()
                .iterator()
                .next();
    }

    private long lowWatermarkAfter(TopicPartition partition, long offset) throws Exception {
        return delete(kafka, partition, offset).get().lowWatermark();
    }

    private long offset(TopicPartition partition, OffsetSpec spec) throws Exception {
        return kafka.admin()
                .listOffsets(Map.of(partition, spec))
                .partitionResult(partition)
                .get()
                .offset();
    }

    @Test
    void startOffsetOnlyRisesAndOnlyADeletionIsAudited() throws Exception {
        TopicPartition partition = topicWithTenRecords("rising");

        assertThat(lowWatermarkAfter(partition, 0)).isZero();
        assertThat(lowWatermarkAfter(partition, 4)).isEqualTo(4);
        assertThat(lowWatermarkAfter(partition, 4)).isEqualTo(4);
        assertThat(lowWatermarkAfter(partition, 2)).isEqualTo(4);
        assertThat(lowWatermarkAfter(partition, -1)).isEqualTo(10);
        assertThat(lowWatermarkAfter(new TopicPartition("rising", 1), -1)).isZero();

        sendBatch(cluster, "rising", 1);
        assertThat(offset(partition, OffsetSpec.earliest())).isEqualTo(10);
        assertThat(offset(partition, OffsetSpec.latest())).isEqualTo(11);
        assertThat(auditEvents(cluster.admin(1), NoteKind.NOTE_KIND_CHANGE))
                .filteredOn("(anonymous) truncate topic topic:rising"::equals)
                .hasSize(2);
    }

    @Test
    void deletionNeedsDeleteInTheCleanupPolicy() throws Exception {
        TopicPartition partition = topicWithTenRecords("table");
        setCleanupPolicy("table", "compact");
        for (long offset : new long[] {-1, 0, 4, 11}) {
            assertRejected(delete(kafka, partition, offset), Errors.POLICY_VIOLATION, "");
        }
        assertThat(offset(partition, OffsetSpec.earliest())).isZero();
        setCleanupPolicy("table", "compact,delete");
        assertThat(lowWatermarkAfter(partition, 4)).isEqualTo(4);
    }

    private void setCleanupPolicy(String topic, String policy) throws Exception {
        var change = new AlterConfigOp(new ConfigEntry("cleanup.policy", policy), AlterConfigOp.OpType.SET);
        kafka.admin()
                .incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(change)))
                .all()
                .get();
    }

    @Test
    void invalidOffsetFailsOnlyItsPartition() throws Exception {
        TopicPartition partition = topicWithTenRecords("invalid");
        TopicPartition empty = new TopicPartition("invalid", 1);
        assertRejected(delete(kafka, partition, 11), Errors.OFFSET_OUT_OF_RANGE, "");
        assertRejected(delete(kafka, partition, -2), Errors.OFFSET_OUT_OF_RANGE, "");

        var both = kafka.admin()
                .deleteRecords(
                        Map.of(partition, RecordsToDelete.beforeOffset(3), empty, RecordsToDelete.beforeOffset(1)));
        assertRejected(both.all(), Errors.OFFSET_OUT_OF_RANGE, "");
        assertThat(offset(partition, OffsetSpec.earliest())).isEqualTo(3);
    }

    private KafkaConsumer<String, String> consumerAt(TopicPartition partition, long offset, String reset) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", cluster.broker(1).clientAddress().toString(), "auto.offset.reset", reset);
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.assign(List.of(partition));
        consumer.seek(partition, offset);
        return consumer;
    }

    @Test
    void consumerBelowAStartOffsetInsideABatchFollowsItsResetPolicy() throws Exception {
        TopicPartition partition = topicWithTenRecords("reset");
        lowWatermarkAfter(partition, 7);

        try (var earliest = consumerAt(partition, 6, "earliest");
                var none = consumerAt(partition, 6, "none")) {
            List<String> read = new ArrayList<>();
            await().pollInSameThread().until(() -> {
                earliest.poll(Duration.ofMillis(50)).forEach(record -> read.add(record.offset() + record.value()));
                return read.contains("9v9");
            });
            assertThat(read).containsExactly("7v7", "8v8", "9v9");
            assertThatThrownBy(() -> none.poll(Duration.ofSeconds(60))).isInstanceOf(OffsetOutOfRangeException.class);
        }
    }

    private PlanTruncationResponse plan(String topic) throws Exception {
        return cluster.admin(1)
                .planTruncation(
                        PlanTruncationRequest.newBuilder().setName(topic).build());
    }

    @Test
    void planDeletesNeitherLaterMessagesNorThoseOfARecreatedTopic() throws Exception {
        TopicPartition partition = topicWithTenRecords("planned");
        kafka.admin()
                .alterConsumerGroupOffsets("slow", Map.of(partition, new OffsetAndMetadata(6)))
                .all()
                .get();
        PlanTruncationResponse plan = plan("planned");
        assertThat(plan.getMessages()).isEqualTo(10);
        assertThat(plan.getBytes()).isPositive();
        assertThat(plan.getUnreadByGroupMap()).isEqualTo(Map.of("slow", 4L));

        sendBatch(cluster, "planned", 5);
        assertThat(cluster.admin(1).truncateTopic(plan.getTruncation()).getStartOffsetsMap())
                .isEqualTo(Map.of(0, 10L));

        kafka.delete("planned").get();
        topicWithTenRecords("planned");
        assertThat(cluster.admin(1)
                        .truncateTopic(plan.getTruncation())
                        .getStatus()
                        .getCode())
                .isEqualTo(AdminCode.ADMIN_CODE_NOT_FOUND);
        assertThat(offset(partition, OffsetSpec.earliest())).isZero();
    }

    @Test
    @LongRun
    void purgesOfARepartitionTopicEvictNoOtherAuditEvent() throws Exception {
        lowWatermarkAfter(topicWithTenRecords("important"), 1);
        kafka.create("app-repartition", 1).get();
        sendBatch(cluster, "app-repartition", 1001);
        for (int offset = 1; offset <= 1001; offset++) {
            lowWatermarkAfter(new TopicPartition("app-repartition", 0), offset);
        }

        assertThat(cluster.admin(1)
                        .listChanges(
                                ListChangesRequest.newBuilder().setLimit(2000).build())
                        .getChangesList())
                .extracting(event ->
                        event.getNote().getAction() + " " + event.getNote().getResource())
                .contains("create topic topic:important", "truncate topic topic:important");
    }

    @Test
    void deletionNeedsItsFeatureLevel(@TempDir Path held) throws Exception {
        try (var old = LocalCluster.startAtFeatureLevel(held, Feature.HISTORY_FILES.level() - 1);
                var client = KafkaAdminClient.connect(old.broker(1))) {
            sendBatch(old, "old", 1);
            assertRejected(delete(client, new TopicPartition("old", 0), 1), Errors.POLICY_VIOLATION, "");
        }
    }
}
