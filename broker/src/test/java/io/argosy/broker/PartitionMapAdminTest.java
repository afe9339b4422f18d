package io.argosy.broker;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.BrokerGroupStage;
import io.argosy.proto.v1.ChangeStageRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.PurgeTopicRequest;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.wire.route.PartitionMap;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's and Argosy's admin requests on three broker groups with {@code topic.groups: all}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class PartitionMapAdminTest {
    private final List<FileConfiguredBroker> groups = new ArrayList<>();
    private Admin kafka;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        for (String name : List.of("g1", "g2", "g3")) {
            groups.add(new FileConfiguredBroker(
                    Files.createDirectory(directory.resolve(name)),
                    groups.stream().findFirst(),
                    "group: " + name,
                    "client.kafkaLocalAdmin: true",
                    "topic.groups: all"));
        }
        await().atMost(FileConfiguredBroker.TIMEOUT)
                .until(() -> groups.stream()
                        .allMatch(group -> group.broker
                                        .leader()
                                        .brokerGroups()
                                        .orElseThrow()
                                        .maps()
                                        .groupsFor("t", 3)
                                        .size()
                                == 3));
        kafka = Admin.create(connection());
    }

    @AfterAll
    void stop() {
        kafka.close();
        Collections.reverse(groups);
        groups.forEach(FileConfiguredBroker::close);
    }

    private Map<String, Object> connection() {
        return Map.of("bootstrap.servers", groups.get(0).broker.clientAddress().toString());
    }

    private AdminGrpc.AdminBlockingStub admin(int group) {
        return groups.get(group - 1).adminChannel();
    }

    private List<TopicView> parts(String name) {
        return groups.stream()
                .flatMap(group -> group.broker.leader().state().topics().topic(name).stream())
                .toList();
    }

    private void create(int group, String name, String... partitionGroups) {
        assertOk(admin(group)
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(name)
                        .setQueueCount(4)
                        .addAllPartitionGroups(List.of(partitionGroups))
                        .build())
                .getStatus());
    }

    private AdminStatus alter(int group, String name, UnaryOperator<AlterTopicRequest.Builder> change) {
        return admin(group)
                .alterTopic(change.apply(AlterTopicRequest.newBuilder().setName(name))
                        .build())
                .getStatus();
    }

    private static void assertOk(AdminStatus status) {
        assertThat(status.getCode()).as(status.getMessage()).isEqualTo(AdminCode.ADMIN_CODE_OK);
    }

    @Test
    void kafkaCreatesOnAllBrokerGroups() throws Exception {
        var topic = List.of(new NewTopic("created", 4, (short) 1).configs(Map.of("cleanup.policy", "compact")));
        kafka.createTopics(topic, new CreateTopicsOptions().validateOnly(true))
                .all()
                .get();
        assertThat(parts("created")).isEmpty();
        kafka.createTopics(topic).all().get();
        assertThat(parts("created"))
                .allMatch(TopicView::isCompacted)
                .extracting(TopicView::queueCount)
                .containsExactlyInAnyOrder(2, 1, 1);
        assertThat(alter(1, "created", change -> change.setUnpin(true)).getMessage())
                .contains("cannot be unpinned");
    }

    @Test
    void kafkaGrowsConfiguresAndDeletesAnAutoCreatedTopic() throws Exception {
        try (var producer = new KafkaProducer<>(connection(), new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("auto", 7, "k", "v")).get();
        }
        var growth = Map.of("auto", NewPartitions.increaseTo(12));
        kafka.createPartitions(growth, new CreatePartitionsOptions().validateOnly(true))
                .all()
                .get();
        assertThat(parts("auto")).extracting(TopicView::queueCount).containsExactlyInAnyOrder(3, 3, 2);
        kafka.createPartitions(growth).all().get();
        assertThat(parts("auto")).extracting(TopicView::queueCount).containsExactly(4, 4, 4);
        for (int group = 1; group <= 3; group++) {
            assertThat(alter(group, "auto", change -> change.setUnpin(true)).getMessage())
                    .contains("has 1 record");
        }
        var compact = new AlterConfigOp(new ConfigEntry("cleanup.policy", "compact"), AlterConfigOp.OpType.SET);
        kafka.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "auto"), List.of(compact)))
                .all()
                .get();
        await().until(() -> parts("auto").stream().allMatch(TopicView::isCompacted));
        var id = requireNonNull(kafka.describeTopics(List.of("auto"))
                        .allTopicNames()
                        .get()
                        .get("auto"))
                .topicId();
        kafka.deleteTopics(TopicCollection.ofTopicIds(List.of(id))).all().get();
        assertThat(parts("auto")).isEmpty();
        create(2, "auto", "g2", "g1");
        kafka.deleteTopics(List.of("auto")).all().get();
        assertThat(parts("auto")).isEmpty();
    }

    @Test
    void pinnedTopicKeepsItsIdWhenItReachesAnotherBrokerGroup() throws Exception {
        var id = kafka.createTopics(
                        List.of(new NewTopic("one", 2, (short) 1).configs(Map.of("argosy.broker.group", "g2"))))
                .topicId("one")
                .get();
        assertThat(parts("one"))
                .singleElement()
                .matches(topic -> topic.pinned() && topic.partitionMap().isEmpty());
        assertThat(alter(2, "one", change -> change.addPartitionGroups("g9")).getMessage())
                .contains("g9 does not exist");
        assertOk(alter(2, "one", change -> change.addPartitionGroups("g3").setPartitionCount(5)));
        assertThat(alter(3, "one", change -> change.setPartitionCount(6)).getMessage())
                .contains("its owner, broker group g2");
        assertThat(alter(2, "one", change -> change.setPartitionCount(4)).getMessage())
                .contains("cannot be reduced");
        assertThat(alter(2, "one", change -> change.setPartitionCount(40_000)).getMessage())
                .contains("at most");
        assertThat(alter(2, "one", change -> change.setQueueCount(9)).getMessage())
                .contains("follow its partition map");
        assertThat(alter(3, "one", change -> change.setType(TopicType.TOPIC_TYPE_FIFO))
                        .getMessage())
                .contains("type normal");
        var map = PartitionMap.of(
                new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits()),
                List.of("g2", "g2", "g3", "g3", "g2"));
        assertThat(parts("one"))
                .extracting(topic -> topic.partitionMap().orElseThrow())
                .containsExactly(map, map);
        assertThat(admin(3).changeStage(ChangeStageRequest.newBuilder()
                                .setStage(BrokerGroupStage.BROKER_GROUP_STAGE_GONE)
                                .build())
                        .getStatus()
                        .getMessage())
                .contains("has partitions of topic");
    }

    @Test
    void reserveMustFitInEveryPart() {
        long pool = groups.get(1).broker.leader().spaceMonitor().limits().poolBytes();
        var reserved = CreateTopicRequest.newBuilder().setReserveBytes(pool / 3 * 2);
        assertOk(admin(2).createTopic(reserved.setName("reserved").build()).getStatus());
        reserved.setName("too-much").addPartitionGroups("g1").addPartitionGroups("g2");
        assertThat(admin(1).createTopic(reserved.build()).getStatus().getMessage())
                .contains("g2: the topic's reserve does not fit");
        assertThat(parts("too-much")).isEmpty();
    }

    @Test
    void spreadTopicGetsAMapAndLosesIt() {
        create(1, "spread");
        create(3, "spread");
        var ids = parts("spread").stream().map(TopicView::topicId).toList();
        assertThat(alter(3, "spread", change -> change.setPin(true)).getMessage())
                .contains("must be pinned through its first host");
        assertOk(alter(1, "spread", change -> change.setPin(true)));
        assertThat(parts("spread"))
                .extracting(topic -> topic.partitionMap().orElseThrow().visibleCount())
                .containsExactly(8, 8);
        assertOk(alter(3, "spread", change -> change.setUnpin(true)));
        assertThat(parts("spread"))
                .noneMatch(TopicView::pinned)
                .extracting(TopicView::topicId)
                .isEqualTo(ids);
    }

    @Test
    void ownerDeletesRestoresReplacesAndPurgesAllParts() {
        create(1, "old", "g1", "g2");
        var ids = parts("old").stream().map(TopicView::topicId).toList();
        var deletion = DeleteTopicRequest.newBuilder().setName("old");
        assertThat(admin(2).deleteTopic(deletion.build()).getStatus().getMessage())
                .contains("its owner, broker group g1");
        assertOk(admin(1).deleteTopic(deletion.build()).getStatus());
        create(3, "new", "g3", "g1");
        var undo = UndeleteRequest.newBuilder().setName("old");
        assertThat(admin(2).undeleteTopic(undo.setId(ids.get(1)).build())
                        .getStatus()
                        .getMessage())
                .contains("its owner, broker group g1");
        assertThat(admin(1).undeleteTopic(
                                undo.setId(ids.get(0)).setNewName("new").build())
                        .getStatus()
                        .getCode())
                .isEqualTo(AdminCode.ADMIN_CODE_ALREADY_EXISTS);
        assertOk(admin(1).undeleteTopic(undo.setReplace(true).build()).getStatus());
        assertThat(parts("new")).extracting(TopicView::topicId).isEqualTo(ids);

        // RocketMQ's tools know no owners.
        assertOk(admin(2).deleteTopic(
                        deletion.setName("new").setRequireAllGroups(true).build())
                .getStatus());
        assertOk(admin(1).purgeTopic(PurgeTopicRequest.newBuilder()
                        .setName("new")
                        .setId(ids.get(0))
                        .build())
                .getStatus());
        assertThat(groups.get(1).broker.leader().state().topics().topicIncludingDeleted(ids.get(1)))
                .isEmpty();
    }
}
