package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.retention.TopicBacklogs;
import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.PullConsumer;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.BuryMessageRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.MemberQueues;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.server.session.ClientKind;
import io.argosy.wire.testing.LongRun;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Kafka consumer groups as operators and the clients of other protocols see them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaGroupOperationsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private LocalCluster cluster;

    @BeforeAll
    void startCluster(@TempDir Path directory) throws Exception {
        cluster = LocalCluster.start(directory, 1);
        assertOk(cluster.admin(1)
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName("orders")
                        .setQueueCount(1)
                        .build())
                .getStatus());
        try (ArgosyClient client = cluster.client();
                var producer = client.producer().build()) {
            for (int i = 0; i < 3; i++) {
                producer.send(Message.of("orders", new byte[1]));
            }
        }
    }

    @AfterAll
    void stopCluster() {
        cluster.close();
    }

    private KafkaTestClient connect() {
        return new KafkaTestClient(cluster.broker(1).clientAddress().port());
    }

    private static void assertOk(AdminStatus status) {
        assertThat(status.getCode()).as("%s", status).isEqualTo(AdminCode.ADMIN_CODE_OK);
    }

    private static JoinGroupRequestData join(String group) {
        return join(group, "orders");
    }

    private static JoinGroupRequestData join(String group, String topic) {
        var request = new JoinGroupRequestData()
                .setGroupId(group)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(600_000)
                .setRebalanceTimeoutMs(600_000);
        request.protocols()
                .add(new JoinGroupRequestData.JoinGroupRequestProtocol()
                        .setName("range")
                        .setMetadata(Utils.toArray(
                                ConsumerProtocol.serializeSubscription(new Subscription(List.of(topic))))));
        return request;
    }

    private static String joinAndSync(KafkaTestClient kafka, String group) {
        JoinGroupResponseData joined = kafka.call(join(group), 3);
        byte[] queues = Utils.toArray(
                ConsumerProtocol.serializeAssignment(new Assignment(List.of(new TopicPartition("orders", 0)))));
        SyncGroupResponseData synced = kafka.call(
                new SyncGroupRequestData()
                        .setGroupId(group)
                        .setGenerationId(joined.generationId())
                        .setMemberId(joined.memberId())
                        .setAssignments(List.of(new SyncGroupRequestData.SyncGroupRequestAssignment()
                                .setMemberId(joined.memberId())
                                .setAssignment(queues))),
                3);
        assertThat(synced.assignment()).isEqualTo(queues);
        return joined.memberId();
    }

    private static void leave(KafkaTestClient kafka, String group, String member) {
        LeaveGroupResponseData left =
                kafka.call(new LeaveGroupRequestData().setGroupId(group).setMemberId(member), 2);
        assertThat(left.errorCode()).isZero();
    }

    @Test
    void descriptionShowsMembersLagAndIgnoredSettings() throws Exception {
        var admin = cluster.admin(1);
        assertOk(admin.configureGroup(ConfigureGroupRequest.newBuilder()
                        .setName("shown")
                        .setCreate(true)
                        .setStartsAtEnd(true)
                        .setPauseMillis(3_600_000)
                        .build())
                .getStatus());
        try (KafkaTestClient kafka = connect()) {
            String member = joinAndSync(kafka, "shown");
            kafka.call(
                    new OffsetCommitRequestData()
                            .setGroupId("shown")
                            .setMemberId(member)
                            .setGenerationIdOrMemberEpoch(1)
                            .setTopics(List.of(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                                    .setName("orders")
                                    .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition()
                                            .setCommittedOffset(1)
                                            .setCommittedMetadata(null))))),
                    8);

            var group = admin.describeGroup(
                    DescribeGroupRequest.newBuilder().setName("shown").build());
            assertThat(group.getClientIdsList()).containsExactly(member);
            assertThat(group.getMemberQueuesList())
                    .containsExactly(MemberQueues.newBuilder()
                            .setClientId(member)
                            .setTopic("orders")
                            .addQueueIds(0)
                            .build());
            assertThat(group.getQueues(0).getLag()).isEqualTo(2);
            assertThat(group.getWarningsList())
                    .hasSize(2)
                    .allMatch(warning -> warning.startsWith("Kafka consumers ignore"));
            assertOk(admin.configureGroup(ConfigureGroupRequest.newBuilder()
                            .setName("shown")
                            .setPauseMillis(0)
                            .build())
                    .getStatus());
        }
    }

    @Test
    void commandsWithoutEffectAreRejected() throws Exception {
        var admin = cluster.admin(1);
        var seek = SeekGroupRequest.newBuilder()
                .setGroup("busy")
                .setTopic("orders")
                .setOffset(2)
                .build();
        var delete = DeleteGroupRequest.newBuilder().setName("busy").build();
        try (KafkaTestClient kafka = connect()) {
            String member = joinAndSync(kafka, "busy");
            assertThat(admin.seekGroup(seek).getStatus().getMessage()).contains(member, "stop them");
            assertThat(admin.deleteGroup(delete).getStatus().getMessage()).contains(member, "stop them");

            leave(kafka, "busy", member);
            assertThat(List.of(
                            admin.configureGroup(ConfigureGroupRequest.newBuilder()
                                            .setName("busy")
                                            .setPauseMillis(3_600_000)
                                            .build())
                                    .getStatus(),
                            admin.configureGroup(ConfigureGroupRequest.newBuilder()
                                            .setName("busy")
                                            .setStartsAtEnd(true)
                                            .build())
                                    .getStatus(),
                            admin.buryMessage(BuryMessageRequest.newBuilder()
                                            .setGroup("busy")
                                            .setTopic("orders")
                                            .build())
                                    .getStatus()))
                    .allMatch(status -> status.getMessage().contains("has Kafka consumers"));
            assertOk(admin.seekGroup(seek).getStatus());
            OffsetFetchResponseData offsets =
                    kafka.call(new OffsetFetchRequestData().setGroupId("busy").setTopics(null), 7);
            assertThat(offsets.topics().get(0).partitions().get(0).committedOffset())
                    .isEqualTo(2);
            assertOk(admin.deleteGroup(delete).getStatus());
        }
    }

    @Test
    @LongRun
    void pullConsumerAndKafkaMemberExcludeEachOther() throws Exception {
        try (KafkaTestClient kafka = connect();
                ArgosyClient client = cluster.client()) {
            String member = joinAndSync(kafka, "mixed");
            try (PullConsumer second = client.pullConsumer("mixed").build()) {
                assertThatThrownBy(() -> {
                            second.subscribe("orders");
                            second.poll(TIMEOUT);
                        })
                        .hasMessageContaining("with Kafka consumers");
            }
            leave(kafka, "mixed", member);
            try (PullConsumer first = client.pullConsumer("mixed").build()) {
                first.subscribe("orders");
                assertThat(first.poll(TIMEOUT)).isNotEmpty();
                var admin = cluster.admin(1);
                var pause = ConfigureGroupRequest.newBuilder()
                        .setName("mixed")
                        .setPauseMillis(3_600_000)
                        .build();
                await().atMost(TIMEOUT)
                        .untilAsserted(
                                () -> assertOk(admin.configureGroup(pause).getStatus()));
                JoinGroupResponseData rejected = kafka.call(join("mixed"), 9);
                assertThat(Errors.forCode(rejected.errorCode())).isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL);
            }
        }
    }

    @Test
    void newMemberThatDisconnectsWhileJoiningIsLeftOut() throws Exception {
        try (KafkaTestClient kafka = connect();
                Socket socket = new Socket(
                        InetAddress.getLoopbackAddress(),
                        cluster.broker(1).clientAddress().port())) {
            String member = joinAndSync(kafka, "left");
            KafkaTestClient impatient = new KafkaTestClient(socket);
            impatient.send(join("left"), 3);
            await().atMost(TIMEOUT)
                    .until(() -> cluster.broker(1)
                                    .leader()
                                    .clients()
                                    .clientsOf("left")
                                    .size()
                            == 2);
            socket.shutdownOutput();
            socket.getInputStream().readAllBytes();
            JoinGroupResponseData joined = kafka.call(join("left").setMemberId(member), 3);
            assertThat(joined.members()).hasSize(1);
        }
    }

    @Test
    void descriptionNamesTheProtocolAndListsEmptyQueues() throws Exception {
        var admin = cluster.admin(1);
        assertOk(admin.createTopic(CreateTopicRequest.newBuilder()
                        .setName("empty")
                        .setQueueCount(3)
                        .build())
                .getStatus());
        var describe = DescribeGroupRequest.newBuilder().setName("idle").build();
        try (KafkaTestClient kafka = connect()) {
            kafka.call(join("idle", "empty"), 3);

            var group = admin.describeGroup(describe);

            assertThat(group.getQueuesList())
                    .extracting(queue -> queue.getQueueId())
                    .containsExactly(0, 1, 2);
            assertThat(group.getUsesKafka()).isTrue();
            assertThat(group.getHasNonKafkaConsumers()).isFalse();
            cluster.broker(1).leader().clients().onActivity("push", ClientKind.PUSH_CONSUMER, "idle");
            assertThat(admin.describeGroup(describe).getHasNonKafkaConsumers()).isTrue();
        }
    }

    @Test
    void queueWithoutACommitHasNoLagButStaysProtectedUntilASeek() throws Exception {
        String name = "dc-1/订单: $#'1'";
        var admin = cluster.admin(1);
        var describe = DescribeGroupRequest.newBuilder().setName(name).build();
        try (KafkaTestClient kafka = connect()) {
            leave(kafka, name, joinAndSync(kafka, name));
        }
        var state = cluster.broker(1).leader().state();
        var backlogs = new TopicBacklogs(state, group -> !group.equals(name), InstantSource.system(), () -> 0);
        var topic = state.topics().topic("orders").orElseThrow();

        assertThat(admin.describeGroup(describe).getQueues(0).getNoCommittedOffset())
                .isTrue();
        assertThat(admin.describeGroup(describe).getQueues(0).getLag()).isZero();
        assertThat(backlogs.backlogOf(topic).firstUnreadOffsets()).containsEntry(0, 0L);

        var sought = admin.seekGroup(SeekGroupRequest.newBuilder()
                .setGroup(name)
                .setTopic("orders")
                .setOffset(2)
                .build());

        assertThat(sought.getQueues(0).getSkipped()).isEqualTo(2);
        assertThat(admin.describeGroup(describe).getQueues(0).getLag()).isEqualTo(1);
        assertThat(backlogs.backlogOf(topic).firstUnreadOffsets()).containsEntry(0, 2L);
        assertOk(admin.deleteGroup(DeleteGroupRequest.newBuilder().setName(name).build())
                .getStatus());
    }

    @Test
    @LongRun
    void newLeaderMakesKafkaConsumersWaitOnlyWhereOtherConsumersMayReconnect() throws Exception {
        try (KafkaTestClient kafka = connect();
                ArgosyClient client = cluster.client();
                var consumer =
                        client.simpleConsumer("leasing").subscribe("orders").build()) {
            consumer.ack(consumer.receive(1, TIMEOUT).get(0));
            leave(kafka, "returning", joinAndSync(kafka, "returning"));
        }
        cluster.stopBroker(1);
        cluster.startBroker(1);

        try (KafkaTestClient kafka = connect()) {
            JoinGroupResponseData early = kafka.call(join("leasing"), 3);

            assertThat(Errors.forCode(early.errorCode())).isEqualTo(Errors.NOT_COORDINATOR);
            joinAndSync(kafka, "returning");
        }
    }
}
