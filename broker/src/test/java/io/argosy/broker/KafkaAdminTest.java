package io.argosy.broker;

import static io.argosy.broker.KafkaAdminClient.ONE_DAY;
import static io.argosy.broker.KafkaAdminClient.RETENTION;
import static io.argosy.broker.KafkaAdminClient.assertRejected;
import static io.argosy.broker.KafkaAdminClient.auditEvents;
import static io.argosy.broker.KafkaAdminClient.join;
import static io.argosy.broker.KafkaAdminClient.resource;
import static io.argosy.broker.KafkaAdminClient.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.state.feature.Feature;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.GroupQueueInfo;
import io.argosy.proto.v1.ListDeletedRequest;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.wire.protocol.TopicRetention;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Administers one replica with Kafka's admin client, as on a development cluster. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaAdminTest {
    private LocalCluster cluster;
    private KafkaAdminClient kafka;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = LocalCluster.start(directory, 1);
        kafka = KafkaAdminClient.connect(cluster.broker(1));
        kafka.create("existing", 2).get();
    }

    @AfterAll
    void stop() {
        kafka.close();
        cluster.close();
    }

    private UndeleteRequest undeletion(String name, boolean group) throws Exception {
        var deleted = cluster.admin(1)
                .listDeleted(ListDeletedRequest.newBuilder()
                        .setName(name)
                        .setGroups(group)
                        .build());
        return UndeleteRequest.newBuilder()
                .setName(name)
                .setId(deleted.getDeleted(0).getId())
                .build();
    }

    @Test
    void topicChangesAreAuditedAndADeletionCanBeUndone() throws Exception {
        var created = kafka.admin().createTopics(List.of(topic("shop.orders", 3).configs(Map.of(RETENTION, ONE_DAY))));
        Uuid id = created.topicId("shop.orders").get();
        assertThat(kafka.settings(resource("shop.orders")))
                .containsEntry(RETENTION, ONE_DAY)
                .hasSameSizeAs(created.config("shop.orders").get().entries());
        kafka.grow("shop.orders", 100, false).get();

        kafka.admin()
                .deleteTopics(TopicCollection.ofTopicIds(List.of(id)))
                .all()
                .get();
        assertRejected(kafka.delete("shop.orders"), Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic");

        var _ = cluster.admin(1).undeleteTopic(undeletion("shop.orders", /* group= */ false));
        assertThat(kafka.describe("shop.orders").topicId()).isEqualTo(id);
        assertThat(kafka.describe("shop.orders").partitions()).hasSize(100);
        assertThat(auditEvents(cluster.admin(1), NoteKind.NOTE_KIND_CHANGE))
                .contains(
                        "(anonymous) create topic topic:shop.orders",
                        "(anonymous) alter topic topic:shop.orders",
                        "(anonymous) delete topic topic:shop.orders")
                .filteredOn("(anonymous) alter topic topic:shop.orders"::equals)
                .as("the added partitions; the creation includes the pin")
                .hasSize(1);
    }

    @Test
    void deletionByIdSparesANewTopicWithTheSameName() throws Exception {
        kafka.create("recreated", 1).get();
        var stale = DeleteTopicRequest.newBuilder()
                .setName("recreated")
                .setTopicId((int) kafka.describe("recreated").topicId().getLeastSignificantBits())
                .build();
        kafka.delete("recreated").get();
        kafka.create("recreated", 2).get();

        assertThat(cluster.admin(1).deleteTopic(stale).getStatus().getCode()).isEqualTo(AdminCode.ADMIN_CODE_NOT_FOUND);
        assertThat(kafka.describe("recreated").partitions()).hasSize(2);
    }

    @Test
    void omissionCannotShortenTheRetention() throws Exception {
        String month = "2592000000";
        kafka.create(topic("archive", 1).configs(Map.of(RETENTION, month)), false)
                .get();
        var request = new AlterConfigsRequestData();
        request.resources()
                .add(new AlterConfigsRequestData.AlterConfigsResource()
                        .setResourceType(ConfigResource.Type.TOPIC.id())
                        .setResourceName("archive"));
        try (var client = new KafkaTestClient(cluster.broker(1).clientAddress().port())) {
            for (boolean validateOnly : List.of(true, false)) {
                AlterConfigsResponseData response = client.call(request.setValidateOnly(validateOnly), 2);
                assertThat(response.responses().get(0).errorCode()).isEqualTo(Errors.INVALID_CONFIG.code());
                assertThat(response.responses().get(0).errorMessage()).contains("retention.ms=" + month);
            }
        }
        assertThat(kafka.settings(resource("archive"))).containsEntry(RETENTION, month);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-1", "9223372036854775807", "9000000000000000"})
    void unlimitedRetentionIsNeitherTheDefaultNorLostByOtherChanges(String unlimited) throws Exception {
        String name = "unlimited" + unlimited;
        kafka.create(topic(name, 1).configs(Map.of(RETENTION, unlimited, "retention.bytes", "1000")), false)
                .get();
        assertThat(kafka.settings(resource(name)))
                .containsEntry(RETENTION, unlimited)
                .containsEntry("retention.bytes", "1000");

        kafka.set(name, Map.of("retention.bytes", "10"), false).get();
        var stored = AdminCalls.describeTopic(cluster.admin(1), name).getTopic();
        assertThat(stored.getOldRetentionBytes()).isEqualTo(1000);
        assertThat(kafka.settings(resource(name))).containsEntry("retention.bytes", "10");

        kafka.set(name, Map.of("retention.bytes", unlimited), false).get();
        assertThat(kafka.settings(resource(name)))
                .containsEntry(RETENTION, unlimited)
                .containsEntry("retention.bytes", unlimited);
        stored = AdminCalls.describeTopic(cluster.admin(1), name).getTopic();
        assertThat(stored.getRetentionMillis()).isEqualTo(TopicRetention.FOREVER.toMillis());
        assertThat(stored.getRetentionBytes()).isZero();
    }

    @Test
    void unlimitedRetentionSizeLimitsAndCompactionNeedTheirFeatureLevel(@TempDir Path held) throws Exception {
        try (var old = LocalCluster.startAtFeatureLevel(held, Feature.HISTORY_FILES.level() - 1);
                var client = KafkaAdminClient.connect(old.broker(1))) {
            client.create(topic("old", 1).configs(Map.of("retention.bytes", "-1")), false)
                    .get();
            client.set("old", client.settings(resource("old")), false).get();
            assertThat(AdminCalls.describeTopic(old.admin(1), "old").getTopic().getKafkaSettingsMap())
                    .isEmpty();
            assertRejected(
                    client.set("old", Map.of("message.timestamp.type", "LogAppendTime"), false),
                    Errors.INVALID_CONFIG,
                    "level 22");
            for (var setting : List.of(
                    Map.of(RETENTION, "-1"), Map.of("retention.bytes", "1000"), Map.of("cleanup.policy", "compact"))) {
                for (boolean validateOnly : List.of(true, false)) {
                    assertRejected(
                            client.create(topic("new", 1).configs(setting), validateOnly),
                            Errors.POLICY_VIOLATION,
                            "level 21");
                    assertRejected(client.set("old", setting, validateOnly), Errors.POLICY_VIOLATION, "level 21");
                }
            }
        }
    }

    @Test
    void validationChangesNothing() throws Exception {
        var settings = kafka.settings(resource("existing"));
        kafka.create(topic("validated", 1), true).get();
        kafka.grow("existing", 3, true).get();
        kafka.set("existing", Map.of(RETENTION, ONE_DAY), true).get();

        assertThat(kafka.admin().listTopics().names().get()).doesNotContain("validated");
        assertThat(kafka.describe("existing").partitions()).hasSize(2);
        assertThat(kafka.settings(resource("existing"))).isEqualTo(settings);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void validationRejectsTheSameRequests(boolean validateOnly) {
        assertRejected(kafka.create(topic("existing", 2), validateOnly), Errors.TOPIC_ALREADY_EXISTS, "exists");
        assertRejected(kafka.create(topic("a b", 2), validateOnly), Errors.INVALID_TOPIC_EXCEPTION, "a space");
        assertRejected(kafka.create(topic("new", 0), validateOnly), Errors.INVALID_PARTITIONS, "not 0");
        assertRejected(
                kafka.create(new NewTopic("new", 1, (short) 2), validateOnly),
                Errors.INVALID_REPLICATION_FACTOR,
                "1 to 1");
        assertRejected(kafka.grow("existing", 2, validateOnly), Errors.INVALID_PARTITIONS, "can only grow");
    }

    @ParameterizedTest
    @CsvSource({
        "cleanup.policy, ''",
        "delete.retention.ms, -1",
        "max.compaction.lag.ms, 0",
        "min.cleanable.dirty.ratio, NaN",
        "retention.ms, -2",
        "retention.ms, 0",
        "retention.bytes, 0",
        "message.timestamp.type, Other",
        "max.decompressed.message.bytes, 1000",
        "message.timestamp.after.max.ms, 1000",
        "unclean.leader.election.enable, true",
        "min.insync.replicas, 2",
        "remote.storage.enable, true",
        "segment.ms, soon",
        "replication.factor, 1"
    })
    void settingThatWouldHaveNoEffectIsRejected(String name, String value) {
        assertRejected(kafka.create(topic("new", 1).configs(Map.of(name, value)), false), Errors.INVALID_CONFIG, name);
        assertRejected(kafka.set("existing", Map.of(name, value), false), Errors.INVALID_CONFIG, name);
    }

    @Test
    void describedSettingsCanBeSetAgainAndOnlyAReplacementResetsOthers() throws Exception {
        var defaults = kafka.settings(resource("existing"));
        kafka.create(topic("configured", 1).configs(defaults), false).get();
        kafka.set("configured", Map.of(RETENTION, ONE_DAY), false).get();
        kafka.set("configured", Map.of("segment.bytes", "50000000", "remote.storage.enable", "false"), false)
                .get();
        assertThat(kafka.settings(resource("configured")))
                .containsEntry(RETENTION, ONE_DAY)
                .containsEntry("segment.bytes", "50000000");

        try (var client = new KafkaTestClient(cluster.broker(1).clientAddress().port())) {
            var request = new AlterConfigsRequestData();
            request.resources()
                    .add(new AlterConfigsRequestData.AlterConfigsResource()
                            .setResourceType(ConfigResource.Type.TOPIC.id())
                            .setResourceName("configured"));
            client.call(request, 2);
        }
        assertThat(kafka.settings(resource("configured"))).isEqualTo(defaults);
        assertThat(kafka.settings(new ConfigResource(ConfigResource.Type.BROKER, "" + kafka.controller())))
                .containsEntry("default.replication.factor", "1");
    }

    @Test
    void onlyOffsetsAndGroupsWithoutReadersAreDeleted() throws Exception {
        kafka.create("former", 2).get();
        var read = new TopicPartition("existing", 0);
        var first = new TopicPartition("former", 0);
        var second = new TopicPartition("former", 1);
        kafka.commit("billing", read, first, second);
        try (var client = new KafkaTestClient(cluster.broker(1).clientAddress().port())) {
            String member = join(client, "billing", read);
            assertThat(kafka.describeGroup("billing").members())
                    .flatExtracting(each -> each.assignment().topicPartitions())
                    .containsExactly(read);
            assertRejected(kafka.deleteGroup("billing"), Errors.NON_EMPTY_GROUP, "");
            assertRejected(kafka.deleteOffset("billing", read), Errors.GROUP_SUBSCRIBED_TO_TOPIC, "");

            kafka.deleteOffset("billing", first).get();
            assertThat(kafka.committed("billing")).containsExactlyInAnyOrder(read, second);
            kafka.deleteOffset("billing", second).get();
            assertThat(cluster.admin(1)
                            .describeGroup(DescribeGroupRequest.newBuilder()
                                    .setName("billing")
                                    .build())
                            .getQueuesList())
                    .extracting(GroupQueueInfo::getTopic)
                    .containsOnly("existing");
            client.call(new LeaveGroupRequestData().setGroupId("billing").setMemberId(member), 2);
        }
        assertThat(kafka.describeGroup("billing").groupState()).isEqualTo(GroupState.EMPTY);
        assertThat(kafka.groups()).containsExactly("billing");

        kafka.deleteGroup("billing").get();
        assertThat(kafka.groups()).isEmpty();
        assertRejected(kafka.deleteGroup("billing"), Errors.GROUP_ID_NOT_FOUND, "");
        var _ = cluster.admin(1).undeleteGroup(undeletion("billing", /* group= */ true));
        assertThat(kafka.committed("billing")).containsExactly(read);
    }

    @LongRun
    @Test
    void createdTopicsAreUsableAtOnceAndReportTheirSize() throws Exception {
        kafka.admin()
                .createTopics(IntStream.range(0, 100)
                        .mapToObj(i -> topic("bulk-" + i, 1))
                        .toList())
                .all()
                .get();
        try (ArgosyClient client = cluster.client();
                var producer = client.producer().build()) {
            byte[] body = new byte[1000];
            new Random(1).nextBytes(body);
            producer.send(Message.of("bulk-99", body));
        }
        assertThat(kafka.sizes())
                .hasEntrySatisfying(
                        new TopicPartition("bulk-99", 0),
                        replica -> assertThat(replica.size()).isBetween(1000L, 2000L))
                .hasEntrySatisfying(
                        new TopicPartition("bulk-0", 0),
                        replica -> assertThat(replica.size()).isZero());
    }
}
