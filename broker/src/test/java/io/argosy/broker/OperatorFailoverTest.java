package io.argosy.broker;

import static io.argosy.broker.AdminCalls.createGroup;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.createTopicRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.BuryMessageRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.ForgetTopicRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.SeekGroupResponse;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.server.remoting.RemotingSocket.Stored;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Operator commands on remoting consumers that only the previous leader has seen. All tests share one failover. */
class OperatorFailoverTest {

    private static final int SEND_MESSAGE = 10;
    private static final int PULL_MESSAGE = 11;
    private static final int QUERY_OFFSET = 14;
    private static final int COMMIT_OFFSET = 15;
    private static final int HEARTBEAT = 34;
    private static final int UNREGISTER = 35;
    private static final int PULL_RETRY_IMMEDIATELY = 20;
    private static final int OFFSET_MOVED = 21;

    @TempDir
    private static Path directory;

    private static final List<RemotingSocket> connections = new ArrayList<>();
    private static LocalCluster cluster;
    private static AdminGrpc.AdminBlockingStub admin;
    private static int leader;
    private static int port;
    private static int messageIdCounter;

    private static Consumer pushConsumer;
    private static Consumer broadcastConsumer;
    private static Consumer redirectedConsumer;
    private static Consumer recoveredConsumer;
    private static Consumer restartedConsumer;
    private static Consumer unaffectedConsumer;
    private static Responses responsesAfterFailover;

    /** Its consumer group and its topic, which has one queue, have the same name. */
    private record Consumer(String name, RemotingSocket connection) {

        /** Creates the topic with two messages and the consumer group, connects, and reads both messages. */
        static Consumer start(String name, String model) throws IOException {
            Consumer consumer = open(name);
            assertOk(createGroup(admin, name));
            consumer.join(model);
            return consumer;
        }

        /** Connects, and creates the topic with two messages. */
        static Consumer open(String name) throws IOException {
            Consumer consumer = new Consumer(name, new RemotingSocket(port, "app", "secret"));
            connections.add(consumer.connection);
            consumer.createTopic("old0", "old1");
            return consumer;
        }

        void join(String model) throws IOException {
            requireSuccess(connection.call(HEARTBEAT, Map.of(), """
                    {"clientID":"%s","consumerDataSet":[{"groupName":"%s","messageModel":"%s",
                    "subscriptionDataSet":[{"topic":"%s","subString":"*"}]}]}""".formatted(name, name, model, name)));
            assertThat(pullBodiesFrom(0)).hasSize(2);
        }

        void createTopic(String... bodies) throws IOException {
            assertOk(admin.createTopic(createTopicRequest(name, 1)).getStatus());
            for (String body : bodies) {
                String properties = RemotingSocket.properties(Map.of("UNIQ_KEY", "id-" + ++messageIdCounter));
                requireSuccess(connection.call(
                        SEND_MESSAGE,
                        Map.of("producerGroup", "p", "topic", name, "queueId", "0", "properties", properties),
                        body));
            }
        }

        /** The consumer's offset, 2, is valid in the new topic too. */
        void recreateTopic() throws IOException {
            var request = DeleteTopicRequest.newBuilder().setName(name).setForGood(true);
            assertOk(admin.deleteTopic(request.build()).getStatus());
            createTopic("new0", "new1", "new2");
        }

        ReceivedFrame pull(long offset, int messagesMax) throws IOException {
            return request(
                    PULL_MESSAGE,
                    Map.of("queueOffset", Long.toString(offset), "maxMsgNums", Integer.toString(messagesMax)));
        }

        List<String> pullBodiesFrom(long offset) throws IOException {
            return requireSuccess(pull(offset, 32)).messages().stream()
                    .map(Stored::body)
                    .toList();
        }

        void commit(long offset) throws IOException {
            requireSuccess(request(COMMIT_OFFSET, Map.of("commitOffset", Long.toString(offset))));
        }

        String committedOffset() throws IOException {
            return requireSuccess(request(QUERY_OFFSET, Map.of())).field("offset");
        }

        void stop() throws IOException {
            requireSuccess(request(UNREGISTER, Map.of("clientID", name)));
        }

        private ReceivedFrame request(int code, Map<String, String> fields) throws IOException {
            Map<String, String> all = new HashMap<>(Map.of("consumerGroup", name, "topic", name, "queueId", "0"));
            all.putAll(fields);
            return connection.call(code, all, "");
        }
    }

    /** The responses to the commands that running consumers would overwrite. */
    private record Responses(
            AdminStatus seekStatus, AdminStatus moveToDlq, AdminStatus deleteOffsets, AdminStatus deleteGroup) {

        static Responses runAdminCommands(String group) {
            return new Responses(
                    OperatorFailoverTest.seek(group, group).getStatus(),
                    admin.buryMessage(BuryMessageRequest.newBuilder()
                                    .setGroup(group)
                                    .setTopic("untouched")
                                    .build())
                            .getStatus(),
                    admin.forgetTopic(ForgetTopicRequest.newBuilder()
                                    .setGroup(group)
                                    .setTopic(group)
                                    .build())
                            .getStatus(),
                    OperatorFailoverTest.deleteGroup(group));
        }
    }

    @BeforeAll
    static void failOver() throws Exception {
        cluster = LocalCluster.start(directory, 3);
        leader = cluster.awaitLeader();
        admin = cluster.admin(leader).withDeadline(null);
        port = cluster.config(leader).listen().client().port();

        Consumer.start("stopped-broadcast", "BROADCASTING").stop();
        Consumer.start("former-broadcast", "BROADCASTING").stop();
        Consumer unseen = Consumer.start("unseen", "CLUSTERING");
        unseen.commit(2);
        pushConsumer = Consumer.start("push", "CLUSTERING");
        broadcastConsumer = Consumer.start("broadcast", "BROADCASTING");
        redirectedConsumer = Consumer.start("redirected", "CLUSTERING");
        recoveredConsumer = Consumer.start("recovered", "CLUSTERING");
        restartedConsumer = Consumer.start("restarted", "CLUSTERING");
        unaffectedConsumer = Consumer.start("untouched", "BROADCASTING");
        for (Consumer consumer :
                List.of(pushConsumer, broadcastConsumer, redirectedConsumer, recoveredConsumer, restartedConsumer)) {
            consumer.recreateTopic();
        }
        assertThat(redirectedConsumer.pull(2, 1).code()).isEqualTo(OFFSET_MOVED);
        requireSuccess(redirectedConsumer.pull(0, 1));
        assertThat(recoveredConsumer.pull(2, 1).code()).isEqualTo(OFFSET_MOVED);
        requireSuccess(recoveredConsumer.pull(0, 1));
        recoveredConsumer.commit(1);

        // The rejections end after the grace period, so a machine that stalls for that long repeats the failover.
        long startNanos;
        do {
            await().until(() ->
                    cluster.broker(leader).leader().metadataReplicator().isIdle());
            startNanos = System.nanoTime();
            transferLeadership();
            responsesAfterFailover = Responses.runAdminCommands("unseen");
        } while (System.nanoTime() - startNanos >= ClientRegistry.NEW_LEADER_GRACE.toNanos());
    }

    private static void transferLeadership() throws Exception {
        leader = leader % 3 + 1;
        cluster.transferLeadership(leader);
        admin = cluster.admin(leader).withDeadline(null);
    }

    @AfterAll
    static void stop() throws IOException {
        for (RemotingSocket connection : connections) {
            connection.close();
        }
        cluster.close();
    }

    @Test
    void consumerWithAStaleOffsetRestartsAtTheBeginningOfARecreatedTopic() throws IOException {
        pushConsumer.commit(2);
        ReceivedFrame stale = pushConsumer.pull(2, 32);

        assertThat(stale.code()).isEqualTo(OFFSET_MOVED);
        assertThat(stale.field("nextBeginOffset")).isEqualTo("0");
        assertThat(pushConsumer.committedOffset()).isEqualTo("0");
        assertThat(pushConsumer.pullBodiesFrom(0)).containsExactly("new0", "new1", "new2");
    }

    @Test
    void broadcastConsumerRestartsAtTheBeginningOfARecreatedTopic() throws IOException {
        ReceivedFrame stale = broadcastConsumer.pull(2, 32);

        assertThat(stale.code()).isEqualTo(PULL_RETRY_IMMEDIATELY);
        assertThat(stale.field("nextBeginOffset")).isEqualTo("0");
        assertThat(broadcastConsumer.pullBodiesFrom(0)).containsExactly("new0", "new1", "new2");
        assertThat(broadcastConsumer.pullBodiesFrom(2)).containsExactly("new2");
    }

    @Test
    void staleOffsetCommitIsIgnoredAfterThePreviousLeaderCorrectedTheOffset() throws IOException {
        redirectedConsumer.commit(2);

        assertThat(redirectedConsumer.pullBodiesFrom(1)).containsExactly("new1", "new2");
        assertThat(redirectedConsumer.committedOffset()).isEqualTo("0");
    }

    @Test
    void consumerRecoveredFromTopicRecreationCanCommitRightAfterFailover() throws IOException {
        recoveredConsumer.commit(2);

        assertThat(recoveredConsumer.committedOffset()).isEqualTo("2");
    }

    @Test
    void consumersWithoutAStaleOffsetPullFromTheRequestedOffset() throws IOException {
        assertThat(restartedConsumer.committedOffset()).isEqualTo("0");

        assertThat(restartedConsumer.pullBodiesFrom(2)).containsExactly("new2");
        assertThat(unaffectedConsumer.pullBodiesFrom(1)).containsExactly("old1");
    }

    @Test
    void offsetCommandsAreRejectedUntilTheNewLeaderKnowsTheRunningConsumers() {
        assertRejected(responsesAfterFailover.seekStatus, "run this command again in");
        assertRejected(responsesAfterFailover.moveToDlq, "run this command again in");
        // These two have another reason once the leader has seen the consumer.
        assertRejected(responsesAfterFailover.deleteOffsets, "consumers");
        assertRejected(responsesAfterFailover.deleteGroup, "consumers");
    }

    @Test
    void deletingAnUnpersistedBroadcastGroupMakesTheNameReusable() throws IOException {
        Consumer consumer = Consumer.open("unstored");
        consumer.join("BROADCASTING");
        await().until(() -> cluster.broker(leader)
                .leader()
                .noEffectExplainer()
                .explainIneffectiveStartPosition("unstored")
                .isPresent());
        ConfigureGroupRequest create = ConfigureGroupRequest.newBuilder()
                .setName("unstored")
                .setCreate(true)
                .setStartsAtEnd(true)
                .build();
        AdminStatus rejection = admin.configureGroup(create).getStatus();
        consumer.stop();

        await().untilAsserted(() -> {
            assertOk(deleteGroup("unstored"));
            assertOk(admin.configureGroup(create).getStatus());
        });
        assertRejected(rejection, "argosy group delete unstored");
        assertThat(deleteGroup("never-seen").getCode()).isEqualTo(AdminCode.ADMIN_CODE_NOT_FOUND);
    }

    @Test
    void stoppedBroadcastGroupRejectsSeeksAndStartPositionChanges() {
        assertRejected(seek("stopped-broadcast", "stopped-broadcast").getStatus(), "offsets.json");
        assertRejected(startAtLatest("stopped-broadcast"), "setConsumeFromWhere");
    }

    @Test
    void formerBroadcastGroupAcceptsAStartPositionOnceAClusteringConsumerJoins() {
        assertRejected(startAtLatest("former-broadcast"), "start one of its new consumers");

        try (ArgosyClient client = cluster.client()) {
            client.pushConsumer("former-broadcast")
                    .subscribe("former-broadcast")
                    .listener(message -> ConsumeResult.SUCCESS)
                    .build();

            await().untilAsserted(() -> assertOk(startAtLatest("former-broadcast")));
        }
    }

    @Test
    void seekOfAnUnusedGroupSucceedsAndReportsAnUnknownConsumerType() {
        assertOk(createGroup(admin, "new"));

        SeekGroupResponse response = seek("new", "untouched");

        assertOk(response.getStatus());
        assertThat(response.getConsumersUnknown()).isTrue();
    }

    private static AdminStatus deleteGroup(String group) {
        return admin.deleteGroup(DeleteGroupRequest.newBuilder().setName(group).build())
                .getStatus();
    }

    private static AdminStatus startAtLatest(String group) {
        var request = ConfigureGroupRequest.newBuilder().setName(group).setStartsAtEnd(true);
        return admin.configureGroup(request.build()).getStatus();
    }

    private static SeekGroupResponse seek(String group, String topic) {
        return admin.seekGroup(SeekGroupRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .setEarliest(true)
                .build());
    }

    private static void assertRejected(AdminStatus status, String alternative) {
        assertThat(status.getCode()).isEqualTo(AdminCode.ADMIN_CODE_FAILED_PRECONDITION);
        assertThat(status.getMessage()).contains(alternative);
    }

    private static ReceivedFrame requireSuccess(ReceivedFrame reply) {
        assertThat(reply.code()).as(reply.remark()).isZero();
        return reply;
    }
}
