package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.DeleteBefore.Cause;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.broker.state.topic.TraceSettings;
import io.argosy.client.Filter;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DeletedUnread;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.HoldFeaturesRequest;
import io.argosy.proto.v1.RaiseFeaturesRequest;
import io.argosy.wire.topic.TopicSetting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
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

/** The view of consumers and operators after a deletion for lack of space. Each topic has the consumer group of its name. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SpaceCutTest {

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

    @ParameterizedTest
    @CsvSource({
        "4, read_uncommitted",
        "10, read_committed",
        "14, read_committed",
        "20, read_committed",
        "20, read_uncommitted"
    })
    void kafkaConsumerGetsExactlyTheRecordsThatAreNotCountedAsLost(int cut, String isolation) throws Exception {
        String topic = fill(cluster.broker(1), isolation + cut);
        commit(topic, 2);
        delete(cluster.broker(1), topic, cut, Cause.SPACE);

        try (var consumer = consumer(cluster.broker(1), topic, isolation)) {
            assertThat(readAll(consumer)).isEqualTo(offsetsFrom(cut));
            assertThat(consumer.currentLag(new TopicPartition(topic, 0))).hasValue(0);
            consumer.commitSync();
        }
        assertThat(lossOf(topic)).isEqualTo(cut - 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"RETENTION", "TRUNCATION"})
    void cutDoesNotHideALaterDeletion(Cause cause) {
        Broker broker = cluster.broker(1);
        String topic = fill(broker, cause.name());
        delete(broker, topic, 5, Cause.SPACE);
        delete(broker, topic, 12, cause);
        delete(broker, topic, 11, Cause.SPACE); // It deletes nothing.

        assertThatThrownBy(() -> readFrom(broker, topic, 4)).isInstanceOf(OffsetOutOfRangeException.class);
        assertThatThrownBy(() -> readFrom(broker, topic, 5)).isInstanceOf(OffsetOutOfRangeException.class);
    }

    @Test
    void readersThatKeepTheirOwnOffsetGetAnErrorForMessagesThatTheConsumerGroupHasRead() throws Exception {
        String topic = fill(cluster.broker(1), "mirrored");
        commit(topic, 10);
        delete(cluster.broker(1), topic, 14, Cause.SPACE);

        assertThatThrownBy(() -> readFrom(cluster.broker(1), topic, 9)).isInstanceOf(OffsetOutOfRangeException.class);
        assertThat(readFrom(cluster.broker(1), topic, 10)).isEqualTo(offsetsFrom(14));
        for (Filter filter : List.of(Filter.ALL, Filter.sql("absent IS NULL"))) {
            try (var client = cluster.client();
                    var consumer = client.pullConsumer("mirror").filter(filter).build()) {
                consumer.assign(client.queues(topic).get(0), 9);
                assertThatThrownBy(() -> consumer.poll(Duration.ofMinutes(1))).hasMessageContaining("OFFSET_NOT_FOUND");
            }
        }
    }

    @Test
    void commitBelowTheStartIsNeitherCountedTwiceNorReset() throws Exception {
        String topic = fill(cluster.broker(1), "late");
        commit(topic, 2);
        delete(cluster.broker(1), topic, 10, Cause.SPACE);
        commit(topic, 3);

        try (var consumer = consumer(cluster.broker(1), topic, "read_committed")) {
            assertThat(readAll(consumer)).isEqualTo(offsetsFrom(10));
            consumer.commitSync();
        }
        assertThat(lossOf(topic)).isEqualTo(8);
    }

    @ParameterizedTest
    @CsvSource({"14, false", "20, false", "14, true", "20, true"})
    void pullConsumerContinuesWithBatchesAndWithGrpcPulls(int cut, boolean filters) {
        String topic = fill(cluster.broker(1), "pull" + cut + filters);
        try (var client = cluster.client();
                var consumer = client.pullConsumer(topic)
                        .filter(filters ? Filter.sql("absent IS NULL") : Filter.ALL)
                        .longPolling(Duration.ofMillis(200))
                        .build()) {
            var queue = client.queues(topic).get(0);
            consumer.commit(queue, 2);
            delete(cluster.broker(1), topic, cut, Cause.SPACE);

            consumer.assign(queue, 2);
            List<Long> offsets = new ArrayList<>();
            await().pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(50)).forEach(message -> offsets.add(message.queueOffset()));
                return consumer.position(queue) == 20;
            });
            assertThat(offsets).isEqualTo(offsetsFrom(cut));
            consumer.commit(queue, 20);
        }
        assertThat(lossOf(topic)).isEqualTo(cut - 2);
    }

    @Test
    void toolDoesNotSkipSilently() {
        String topic = fill(cluster.broker(1), "exported");
        delete(cluster.broker(1), topic, 5, Cause.SPACE);
        try (var client = cluster.client();
                var consumer = client.pullConsumer("argosy-cli-reader").build()) {
            consumer.assign(client.queues(topic).get(0), 2);
            assertThatThrownBy(() -> consumer.poll(Duration.ofMinutes(1))).hasMessageContaining("OFFSET_NOT_FOUND");
        }
    }

    @Test
    void consumerThatAcknowledgesSingleMessagesContinues() {
        String topic = fill(cluster.broker(1), "simple");
        try (var client = cluster.client();
                var consumer = client.simpleConsumer(topic).subscribe(topic).build()) {
            consumer.ack(consumer.receive(1, Duration.ofMinutes(5)).get(0));
            delete(cluster.broker(1), topic, 14, Cause.SPACE);

            assertThat(consumer.receive(20, Duration.ofMinutes(5)))
                    .map(message -> message.queueOffset())
                    .isEqualTo(offsetsFrom(14));
        }
        assertThat(lossOf(topic)).isEqualTo(13);
    }

    @ParameterizedTest
    @CsvSource({
        "SPACE, 4, true",
        "SPACE, 5, false",
        "RETENTION, 4, true",
        "TRUNCATION, 4, false",
        "SPACE, -1, true",
        "RETENTION, -1, false"
    })
    void onlyADeletionOfUnreadMessagesIsALoss(Cause cause, long committed, boolean isLoss) throws Exception {
        String topic = fill(cluster.broker(1), "loss" + cause + committed);
        if (committed >= 0) {
            commit(topic, committed);
        }
        long millis = delete(cluster.broker(1), topic, 5, cause);

        assertThat(recentLossMillis(cluster.admin(1), topic)).isEqualTo(isLoss ? millis : 0);
    }

    @Test
    void cutSurvivesARestartAndIsRecentForADay(@TempDir Path directory) throws Exception {
        try (var own = LocalCluster.start(directory, 1)) {
            long millis = delete(own.broker(1), fill(own.broker(1), "kept"), 5, Cause.SPACE);
            own.broker(1).leader().state().machine().flush();
            own.stopBroker(1);
            own.startBroker(1);
            own.awaitLeader();
            var admin = own.admin(own.config(1).listen().admin());

            assertThat(readFrom(own.broker(1), "kept", 0)).isEqualTo(offsetsFrom(5));
            await().untilAsserted(() -> assertThat(admin.describeReplica(DescribeReplicaRequest.getDefaultInstance())
                            .getDeletedWithoutGroupList())
                    .map(DeletedUnread::getLastLossMillis)
                    .containsExactly(millis));
            assertThat(recentLossMillis(admin, "kept")).isEqualTo(millis);
            own.advanceTime(Duration.ofHours(25));
            assertThat(recentLossMillis(admin, "kept")).isZero();
        }
    }

    @Test
    void upgradedClusterAndItsNewBrokerGroupKeepTheirKafkaBehavior(@TempDir Path directory) throws Exception {
        try (var old = LocalCluster.startAtFeatureLevel(directory, Feature.SPACE_CUTS.level() - 1);
                var client = KafkaAdminClient.connect(old.broker(1))) {
            Broker broker = old.broker(1);
            fill(broker, "old");
            var unusedHold = old.admin(1)
                    .holdFeatures(HoldFeaturesRequest.newBuilder()
                            .setLevel(Integer.MAX_VALUE)
                            .build());
            var _ = old.admin(1).raiseFeatures(RaiseFeaturesRequest.getDefaultInstance());
            await().until(broker::isAtLatestFeatureLevel);

            delete(broker, "old", 5, Cause.SPACE);
            assertThatThrownBy(() -> readFrom(broker, "old", 0)).isInstanceOf(OffsetOutOfRangeException.class);
            client.set("old", Map.of("max.message.bytes", "100"), false).get();
            assertThat(client.settings(KafkaAdminClient.resource("old"))).containsEntry("max.message.bytes", "100");
            assertThat(broker.leader()
                            .state()
                            .topics()
                            .topic("old")
                            .orElseThrow()
                            .publishSettings()
                            .values()
                            .find(TopicSetting.MAX_MESSAGE_BYTES))
                    .isEmpty();

            Broker added = old.startGroup("g2", LocalCluster.freeAddresses());
            await().until(() -> added.isAtLatestFeatureLevel()
                    && !added.leader().state().features().isNewCluster());

            var optedIn = new TopicDefaults(
                    TopicDefaults.DEFAULT.autoCreate(),
                    Duration.ofDays(1),
                    FullLogPolicy.REFUSE,
                    TopicDefaults.Toggle.TRUE,
                    TopicDefaults.Toggle.AUTO,
                    TraceSettings.DEFAULT);
            assertThat(optedIn.skipsCutOffsets(broker.leader().state().features()))
                    .isTrue();
        }
    }

    @Test
    void brokerGroupsOfANewClusterKeepItsDefaults(@TempDir Path directory) throws Exception {
        try (var own = LocalCluster.start(directory, 1)) {
            for (Broker broker : List.of(own.broker(1), own.startGroup("g2", LocalCluster.freeAddresses()))) {
                var peers = broker.leader().brokerGroups().orElseThrow();
                await().untilAsserted(
                                () -> assertThat(peers.view().peers().stream().flatMap(peer -> peer.report().stream()))
                                        .map(report -> report.upgraded())
                                        .containsExactly(false));
            }
        }
    }

    /** Sends two compressed batches of ten records. Each value begins with its offset. */
    private static String fill(Broker broker, String topic) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", broker.clientAddress().toString(), "linger.ms", 60_000, "compression.type", "lz4");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 20; i++) {
                var _ = producer.send(new ProducerRecord<>(topic, 0, null, i + " ".repeat(200)));
                if (i == 9) {
                    producer.flush();
                }
            }
        }
        return topic;
    }

    /** Returns the time of the deletion. */
    private static long delete(Broker broker, String topic, long offset, Cause cause) {
        int topicId =
                broker.leader().state().topics().topic(topic).orElseThrow().topicId();
        var command = new DeleteBefore(
                broker.leader().state().machine().entryTimeMillis(),
                List.of(new DeleteBefore.StartOffset(topicId, 0, offset)),
                cause);
        CompletableFuture<Outcome<Object>> outcome = new CompletableFuture<>();
        broker.leader().proposer().propose(command, outcome::complete);
        assertThat(outcome.join()).matches(Outcome::isDone);
        return command.timestampMillis();
    }

    /** The leader epoch makes the next consumer validate the offset. */
    private void commit(String topic, long offset) throws Exception {
        kafka.admin()
                .alterConsumerGroupOffsets(
                        topic, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset, Optional.of(1), "")))
                .all()
                .get();
    }

    private static KafkaConsumer<String, String> consumer(Broker broker, String topic, String isolation) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                broker.clientAddress().toString(),
                "group.id",
                topic,
                "enable.auto.commit",
                false,
                "auto.offset.reset",
                "none",
                "fetch.max.wait.ms",
                20,
                "isolation.level",
                isolation);
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        return consumer;
    }

    private static List<Long> readFrom(Broker broker, String topic, long offset) {
        try (var consumer = consumer(broker, topic, "read_uncommitted")) {
            consumer.seek(new TopicPartition(topic, 0), offset);
            return readAll(consumer);
        }
    }

    private static List<Long> readAll(KafkaConsumer<String, String> consumer) {
        List<Long> offsets = new ArrayList<>();
        await().pollInSameThread().until(() -> {
            for (var record : consumer.poll(Duration.ofMillis(50))) {
                assertThat(record.value()).startsWith(record.offset() + " ");
                offsets.add(record.offset());
            }
            return consumer.position(consumer.assignment().iterator().next()) == 20;
        });
        return offsets;
    }

    private static List<Long> offsetsFrom(long first) {
        return LongStream.range(first, 20).boxed().toList();
    }

    private long lossOf(String group) {
        return cluster.broker(1)
                .leader()
                .state()
                .consumerGroups()
                .group(group)
                .orElseThrow()
                .queues()
                .get(0)
                .deletedUnreadCount();
    }

    private static long recentLossMillis(AdminGrpc.AdminBlockingStub admin, String topic) {
        return admin.describeTopic(DescribeTopicRequest.newBuilder()
                        .setName(topic)
                        .setWithSpace(true)
                        .build())
                .getSpace()
                .getRecentLossMillis();
    }
}
