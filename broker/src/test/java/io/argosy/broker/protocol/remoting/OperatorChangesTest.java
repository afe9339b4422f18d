package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupResponse;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.argosy.proto.v1.RemotingProducers;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.SeekGroupResponse;
import io.argosy.proto.v1.SoughtPlaces;
import io.argosy.proto.v1.SoughtQueue;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.WatchMembersRequest;
import io.argosy.proto.v1.WatchMembersResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.GetOffsetResponse;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.remoting.ClientLanguageCodes;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RequestCode;
import io.argosy.wire.grpc.RawBytesMarshaller;
import io.argosy.wire.protocol.Statuses;
import io.grpc.ServerInterceptors;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The changes of {@code mqadmin} and the offsets of remoting consumers, at a follower. */
class OperatorChangesTest {

    private static final int RESET_OFFSETS = 220;

    private final List<SeekGroupRequest> seekRequests = new CopyOnWriteArrayList<>();
    private final List<ConfigureGroupRequest> configureRequests = new CopyOnWriteArrayList<>();
    private final List<TopicType> createdTopicTypes = new CopyOnWriteArrayList<>();
    private TestRemotingServer server;
    private TestRemotingServer.Client client;

    @BeforeEach
    void start() throws Exception {
        server = TestRemotingServer.open(
                2,
                Stream.of(new Admin(), new Members(), new Messaging())
                        .map(service -> ServerInterceptors.useMarshalledMessages(
                                service.bindService(), RawBytesMarshaller.INSTANCE))
                        .toList());
        client = server.connect();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private static <A> void respond(StreamObserver<A> call, A response) {
        call.onNext(response);
        call.onCompleted();
    }

    private final class Admin extends AdminGrpc.AdminImplBase {

        /** The tool has already committed the offset. */
        @Override
        public void seekGroup(SeekGroupRequest request, StreamObserver<SeekGroupResponse> call) {
            seekRequests.add(request);
            respond(
                    call,
                    SeekGroupResponse.newBuilder()
                            .addQueues(SoughtQueue.newBuilder().setFromOffset(3).setToOffset(3))
                            .build());
        }

        @Override
        public void createTopic(CreateTopicRequest request, StreamObserver<CreateTopicResponse> call) {
            createdTopicTypes.add(request.getType());
            respond(call, CreateTopicResponse.getDefaultInstance());
        }

        @Override
        public void configureGroup(ConfigureGroupRequest request, StreamObserver<ConfigureGroupResponse> call) {
            configureRequests.add(request);
            respond(call, ConfigureGroupResponse.getDefaultInstance());
        }
    }

    /** Reports an offset reset to each member that joins. */
    private static final class Members extends ClassicGrpc.ClassicImplBase {
        @Override
        public void watchMembers(WatchMembersRequest request, StreamObserver<WatchMembersResponse> call) {
            if (request.getKnownCount() == 0) {
                respond(
                        call,
                        WatchMembersResponse.newBuilder()
                                .setStatus(Statuses.OK)
                                .addMembers("a")
                                .addSought(
                                        SoughtPlaces.newBuilder().setTopic("t").putOffsets(1, 7))
                                .build());
            }
        }
    }

    private static final class Messaging extends MessagingServiceGrpc.MessagingServiceImplBase {
        @Override
        public StreamObserver<TelemetryCommand> telemetry(StreamObserver<TelemetryCommand> responses) {
            return responses; // All settings are confirmed.
        }

        @Override
        public void getOffset(GetOffsetRequest request, StreamObserver<GetOffsetResponse> call) {
            respond(
                    call,
                    GetOffsetResponse.newBuilder()
                            .setStatus(Statuses.of(Code.HA_NOT_AVAILABLE, "no leader"))
                            .build());
        }

        /** The queue ends at offset 5. */
        @Override
        public void pullMessage(PullMessageRequest request, StreamObserver<PullMessageResponse> call) {
            call.onNext(PullMessageResponse.newBuilder()
                    .setStatus(Statuses.of(Code.OFFSET_NOT_FOUND, "out of range"))
                    .build());
            respond(call, PullMessageResponse.newBuilder().setNextOffset(5).build());
        }
    }

    private void sendAsCpp(int code, Map<String, String> fields, String text) throws IOException {
        ByteString body = ByteString.copyFromUtf8(text);
        RemotingFrame frame =
                new RemotingFrame(true, code, ClientLanguageCodes.codeOf("CPP"), 63, 1, 0, "", fields, body);
        client.socket.getOutputStream().write(frame.encodePrefixAndHeader());
        client.socket.getOutputStream().write(body.toByteArray());
    }

    private static String heartbeat(String consumerFields) {
        return "{\"clientID\":\"a\",\"consumerDataSet\":[{\"groupName\":\"g\"," + consumerFields + "}]}";
    }

    @Test
    void failedOffsetQueryMakesTheCppClientRetry() throws IOException {
        sendAsCpp(
                RequestCode.GET_COMMITTED_OFFSET.number(),
                Map.of("consumerGroup", "g", "topic", "t", "queueId", "0"),
                "");

        RemotingFrame response = client.readFrame();

        assertThat(response.code()).isEqualTo(RemotingResponseCode.SUCCESS);
        assertThat(response.fields()).containsEntry("offset", "-2");
    }

    @Test
    void cppClientGetsAnOffsetResetAsAList() throws IOException {
        sendAsCpp(34, Map.of(), heartbeat("\"consumeType\":1,\"messageModel\":1"));

        RemotingFrame reset = client.readFrame();
        while (reset.code() != RESET_OFFSETS) {
            reset = client.readFrame();
        }

        assertThat(RemotingJson.parse(reset.body().toStringUtf8()).getObjectList("offsetTable"))
                .extracting(RemotingJson::toStringMap)
                .containsExactly(Map.of("brokerName", "g1", "topic", "t", "queueId", "1", "offset", "7"));
    }

    @Test
    void broadcastConsumerBeyondTheEndContinuesAtTheFirstMessage() throws IOException {
        Map<String, String> pull = Map.of("consumerGroup", "g", "topic", "t", "queueId", "0", "queueOffset", "9");
        assertThat(client.call(11, pull, "").code()).isEqualTo(RemotingResponseCode.OFFSET_MOVED);
        client.call(34, Map.of(), heartbeat("\"messageModel\":\"BROADCASTING\""));

        RemotingFrame response = client.call(11, pull, "");

        assertThat(response.code()).isEqualTo(RemotingResponseCode.NO_MATCHING_MESSAGE);
        assertThat(response.fields()).containsEntry("nextBeginOffset", "0");
        assertThat(server.broadcastSkips).hasValue(0);
    }

    @Test
    void deletedOffsetsAreAnErrorOrAreCountedForABroadcastConsumer() throws IOException {
        Map<String, String> pull = Map.of("consumerGroup", "g", "topic", "t", "queueId", "0", "queueOffset", "2");
        assertThat(client.call(11, pull, "").code()).isEqualTo(RemotingResponseCode.OFFSET_MOVED);
        client.call(34, Map.of(), heartbeat("\"messageModel\":\"BROADCASTING\""));

        assertThat(client.call(11, pull, "").fields()).containsEntry("nextBeginOffset", "5");
        assertThat(server.broadcastSkips).hasValue(3);
    }

    @Test
    void singleQueueOffsetResetNeedsNoForceFlag() throws IOException {
        RemotingFrame response = client.call(
                222,
                Map.of("group", "g", "topic", "t", "timestamp", "0", "queueId", "0", "offset", "3", "isForce", "false"),
                "");

        assertThat(response.code()).isEqualTo(RemotingResponseCode.SUCCESS);
        assertThat(seekRequests)
                .containsExactly(SeekGroupRequest.newBuilder()
                        .setGroup("g")
                        .setTopic("t")
                        .setQueueId(0)
                        .setOffset(3)
                        .build());
    }

    @Test
    void differentReadAndWriteQueueCountsAreRejected() throws IOException {
        for (String write : List.of("4", "16")) {
            RemotingFrame response =
                    client.call(17, Map.of("topic", "t", "readQueueNums", "8", "writeQueueNums", write), "");

            assertThat(response.code()).isEqualTo(RemotingResponseCode.INVALID_REQUEST);
            assertThat(response.remark()).contains("the same number to -r and -w");
        }
    }

    private RemotingFrame updateGroup(String fields) throws IOException {
        return client.call(200, Map.of(), "{\"groupName\":\"g\",\"retryMaxTimes\":16," + fields + "}");
    }

    @Test
    void retryPolicyBecomesTheDelaysOfTheGroup() throws IOException {
        updateGroup("\"groupRetryPolicy\":{\"type\":\"CUSTOMIZED\"}");
        updateGroup("\"groupRetryPolicy\":{\"type\":\"CUSTOMIZED\",\"customizedRetryPolicy\":{\"next\":[100,700]}}");
        updateGroup("\"groupRetryPolicy\":{\"type\":\"EXPONENTIAL\","
                + "\"exponentialRetryPolicy\":{\"initial\":100,\"max\":500,\"multiplier\":2}}");

        assertThat(configureRequests.get(0).hasDelays()).isFalse();
        assertThat(configureRequests.get(1).getDelays().getMillisList()).containsExactly(100L, 700L);
        assertThat(configureRequests.get(2).getDelays().getMillisList()).containsExactly(100L, 200L, 400L, 500L);
    }

    @Test
    void groupWithoutRetryQueuesIsRejected() throws IOException {
        assertThat(updateGroup("\"retryQueueNums\":0").remark()).contains("set retryMaxTimes to 0");
        assertThat(configureRequests).isEmpty();
    }

    private RemotingFrame updateTopic(String attributes) throws IOException {
        return client.call(17, Map.of("topic", "t", "attributes", attributes), "");
    }

    @Test
    void unsupportedTopicAttributesAreRejectedBeforeAnyChange() throws IOException {
        Map<String, String> advice = Map.of(
                "+message.type=LITE", "tags",
                "+message.type=FIFI", "NORMAL, FIFO",
                "+message.type=fifo", "NORMAL, FIFO",
                "+message.type", "NORMAL, FIFO",
                "+mesage.type=FIFO", "spelling",
                "+cleanup.policy=compact", "DELETE or COMPACTION",
                "+lite.topic.expiration=60", "tags",
                "+reserve.time=24", "--retention",
                "-other", "spelling");
        for (String attribute : advice.keySet()) {
            RemotingFrame response = updateTopic("+queue.type=SimpleCQ," + attribute);

            assertThat(response.code()).as(attribute).isEqualTo(RemotingResponseCode.INVALID_REQUEST);
            assertThat(response.remark()).contains(attribute, advice.get(attribute));
        }
        assertThat(createdTopicTypes).isEmpty();
    }

    @Test
    void topicAttributesThatMatchTheBehaviorOfTheBrokerAreAccepted() throws IOException {
        for (String type : List.of("NORMAL", "DELAY", "TRANSACTION", "MIXED", "UNSPECIFIED")) {
            updateTopic("+message.type=" + type);
        }
        updateTopic("-message.type");
        assertThat(createdTopicTypes).hasSize(6).containsOnly(TopicType.TOPIC_TYPE_NORMAL);
        createdTopicTypes.clear();

        updateTopic("+cleanup.policy=DELETE,+reserve.time=-1,-lite.topic.expiration");
        // A tool that writes back the configuration that it has read sends no sign.
        updateTopic("message.type=FIFO");

        assertThat(createdTopicTypes).containsExactly(TopicType.TOPIC_TYPE_UNSPECIFIED, TopicType.TOPIC_TYPE_FIFO);
    }

    @Test
    void groupUpdateRejectsUnsupportedAttributesButAcceptsMqadminDefaults() throws IOException {
        for (String name : List.of("+lite.bind.topic", "lite.bind.topic", "+other")) {
            RemotingFrame response = updateGroup("\"attributes\":{\"" + name + "\":\"50\"}");

            assertThat(response.code()).as(name).isEqualTo(RemotingResponseCode.INVALID_REQUEST);
            assertThat(response.remark()).contains(name + "=50");
        }
        assertThat(configureRequests).isEmpty();

        updateGroup("\"attributes\":{},\"consumeBroadcastEnable\":false,\"consumeFromMinEnable\":false,"
                + "\"consumeMessageOrderly\":true,\"consumeTimeoutMinute\":15,\"whichBrokerWhenConsumeSlowly\":1");
        updateGroup("\"attributes\":{\"-priority.factor\":\"\"}");

        assertThat(configureRequests).hasSize(2);
    }

    @Test
    void priorityTypeAndFactorAreAppliedAndAnUpdateWithoutAttributesKeepsTheFactor() throws IOException {
        updateTopic("+message.type=PRIORITY");
        for (String factor : List.of("-1", "101", "half", "")) {
            assertThat(updateGroup("\"attributes\":{\"+priority.factor\":\"" + factor + "\"}")
                            .remark())
                    .contains("from 0 to 100");
        }
        updateGroup("\"attributes\":{\"+priority.factor\":\"0\"}");
        updateGroup("\"attributes\":{}");
        updateGroup("\"attributes\":{\"-priority.factor\":\"\"}");

        assertThat(createdTopicTypes).containsExactly(TopicType.TOPIC_TYPE_PRIORITY);
        assertThat(configureRequests)
                .map(request -> request.hasPriorityFactor() ? request.getPriorityFactor() : -1)
                .containsExactly(0, -1, 100);
    }

    @Test
    void drainTracksActiveProducersUntilTheyDisconnect() throws IOException {
        String heartbeat = "{\"clientID\":\"a\",\"producerDataSet\":[{\"groupName\":\"GROUP\"}]}";
        client.call(34, Map.of(), heartbeat.replace("GROUP", "CLIENT_INNER_PRODUCER"));
        assertThat(server.clients.describeProducers(0).getConnected()).isFalse();

        try (TestRemotingServer.Client sender = server.connect()) {
            sender.call(10, Map.of("topic", "t", "producerGroup", "shop"), "order");
            assertThat(server.clients.describeProducers(7_000_000))
                    .isEqualTo(RemotingProducers.newBuilder()
                            .setConnected(true)
                            .setIdleMillis(7)
                            .build());
        }
        await().until(() -> !server.clients.describeProducers(0).getConnected());

        client.call(34, Map.of(), heartbeat.replace("GROUP", "shop"));
        assertThat(server.clients.describeProducers(0))
                .isEqualTo(RemotingProducers.newBuilder().setConnected(true).build());
    }
}
