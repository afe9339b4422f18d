package io.argosy.broker.protocol.remoting;

import static io.argosy.broker.protocol.admin.AdminResponses.respond;
import static io.argosy.server.remoting.RequestCode.GET_COMMITTED_OFFSET;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DeleteTopicResponse;
import io.argosy.proto.v1.WatchMembersRequest;
import io.argosy.proto.v1.WatchMembersResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.GetOffsetResponse;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.proto.v2.UpdateOffsetResponse;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RequestCode;
import io.argosy.wire.grpc.RawBytesMarshaller;
import io.argosy.wire.protocol.Statuses;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.stub.StreamObserver;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends the frames of the Go and C++ remoting clients to replica 2. Replica 3 also accepts remoting clients. */
class GoAndCppClientsTest {

    private static final int PULL_MESSAGE = 11;
    private static final int COMMIT_OFFSET = 15;
    private static final int CREATE_TOPIC = 17;
    private static final int HEARTBEAT = 34;
    private static final int CONSUMER_LIST = 38;
    private static final int DELETE_TOPIC = 215;

    private static final String SQL_FILTER = "color = 'blue'";

    /** The filters of the pulls that reached the leader. */
    private final List<FilterExpression> filters = new CopyOnWriteArrayList<>();

    /** The deadlines of the calls that reached the leader. */
    private final List<Deadline> deadlines = new CopyOnWriteArrayList<>();

    /** Offset commits take effect when this completes. */
    private final CompletableFuture<Void> commitReplicated = new CompletableFuture<>();

    private TestRemotingServer server;
    private TestRemotingServer.Client client;

    @BeforeEach
    void start() throws Exception {
        server = TestRemotingServer.open(
                2,
                Stream.of(new Admin(), new Members(), new Messaging())
                        .map(service -> ServerInterceptors.useMarshalledMessages(
                                service.bindService(), RawBytesMarshaller.INSTANCE))
                        .map(service -> ServerInterceptors.intercept(service, new DeadlineRecorder()))
                        .toList());
        client = server.connect();
        client.socket.setSoTimeout(60_000);
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    /** The Go client would report a topic as created or deleted, or would release all of its queues. */
    @ParameterizedTest
    @ValueSource(ints = {CREATE_TOPIC, DELETE_TOPIC, CONSUMER_LIST})
    void failedRequestGetsNoResponseIfTheClientIgnoresTheResponseCode(int code) throws IOException {
        Map<String, String> fields = Map.of("topic", "t", "consumerGroup", "g");
        server.closedReason = Optional.of("an upgrade is in progress");

        send(code, fields, "");
        int ofJava = client.send(code, fields, "");

        assertThat(client.readFrame())
                .returns(ofJava, RemotingFrame::opaque)
                .returns(RemotingResponseCode.ERROR, RemotingFrame::code);
    }

    @Test
    void failedSendGetsAnErrorResponse() throws IOException {
        server.closedReason = Optional.of("an upgrade is in progress");

        assertThat(call(RequestCode.SEND.number(), Map.of(), "").code()).isEqualTo(RemotingResponseCode.ERROR);
    }

    @Test
    void successfulRequestGetsItsResponse() throws IOException {
        RemotingFrame response = call(CONSUMER_LIST, Map.of("consumerGroup", "g"), "");

        assertThat(response.body().toStringUtf8()).isEqualTo("{\"consumerIdList\":[\"a\"]}");
    }

    @Test
    void deletingAMissingTopicSucceeds() throws IOException {
        assertThat(call(DELETE_TOPIC, Map.of("topic", "missing"), "").code()).isEqualTo(RemotingResponseCode.SUCCESS);
    }

    @Test
    void pullBeforeTheFirstHeartbeatIsRedirectedInsteadOfServedWithoutItsFilter() throws IOException {
        RemotingFrame response = pull("t");

        assertThat(filters).isEmpty();
        assertThat(response.code()).isEqualTo(RemotingResponseCode.NO_MESSAGE);
        assertThat(response.fields()).containsEntry("nextBeginOffset", "7").containsEntry("suggestWhichBrokerId", "3");
    }

    @Test
    void pullUsesTheSqlFilterOfTheHeartbeat() throws IOException {
        heartbeat();

        pull("t");

        assertThat(filters)
                .containsExactly(
                        RemotingClientSessions.toFilterExpression(RemotingClientSessions.filter(SQL_FILTER, "SQL92")));
    }

    @Test
    void pullFromTheRetryTopicNeedsNoHeartbeat() throws IOException {
        pull("%RETRY%g");

        assertThat(filters)
                .containsExactly(RemotingClientSessions.toFilterExpression(RemotingClientSessions.filter("*", "TAG")));
    }

    /** After its own timeout of 5 seconds, the C++ client assumes "no offset" and skips to the end of the queue. */
    @Test
    void offsetQueryTimesOutBeforeTheCppClientDoes() throws IOException {
        send("CPP", GET_COMMITTED_OFFSET.number(), Map.of("consumerGroup", "g", "topic", "t", "queueId", "0"), "");

        assertThat(client.readFrame().fields()).containsEntry("offset", "-2");
        assertThat(deadlines)
                .singleElement()
                .matches(deadline -> deadline.timeRemaining(TimeUnit.MILLISECONDS) <= 4000);
    }

    /** After an offset reset, these clients commit the new offset and read it back without waiting for a response. */
    @ParameterizedTest
    @ValueSource(strings = {"GO", "JAVA"})
    void offsetQueryWaitsForThePrecedingCommit(String language) throws IOException {
        commitAndQueryOffset(language);
        RemotingFrame beforeCommit = call(CONSUMER_LIST, Map.of("consumerGroup", "g"), "");
        assertThat(beforeCommit.fields()).doesNotContainKey("offset");

        commitReplicated.complete(null);

        assertThat(List.of(client.readFrame().fields(), client.readFrame().fields()))
                .contains(Map.of("offset", "0"));
    }

    @Test
    void offsetQueryOfTheCppClientDoesNotWaitForACommit() throws IOException {
        commitAndQueryOffset("CPP");

        assertThat(client.readFrame().fields()).containsKey("offset");
    }

    private void commitAndQueryOffset(String language) throws IOException {
        send(
                language,
                COMMIT_OFFSET,
                Map.of("consumerGroup", "g", "topic", "t", "queueId", "1", "commitOffset", "0"),
                "");
        send(language, GET_COMMITTED_OFFSET.number(), Map.of("consumerGroup", "g", "topic", "t", "queueId", "1"), "");
    }

    private void heartbeat() throws IOException {
        String body = """
                {"clientID":"a","producerDataSet":[],"consumerDataSet":[{"groupName":"g",\
                "consumeType":"CONSUME_PASSIVELY","messageModel":"CLUSTERING",\
                "consumeFromWhere":"CONSUME_FROM_LAST_OFFSET","subscriptionDataSet":[{"classFilterMode":false,\
                "topic":"t","subString":"%s","tagsSet":[],"codeSet":[],"subVersion":1700000000000000000,\
                "expressionType":"SQL92"}],"unitMode":false}]}""".formatted(SQL_FILTER);
        assertThat(call(HEARTBEAT, Map.of(), body).code()).isEqualTo(RemotingResponseCode.SUCCESS);
    }

    /** A Go push consumer always sends the type TAG, no expression and version 0, whatever its subscription is. */
    private RemotingFrame pull(String topic) throws IOException {
        Map<String, String> fields = new HashMap<>(Map.of("consumerGroup", "g", "topic", topic, "queueId", "0"));
        fields.putAll(Map.of("queueOffset", "7", "maxMsgNums", "32", "sysFlag", "2", "commitOffset", "-1"));
        fields.putAll(Map.of("subscription", "", "subVersion", "0", "expressionType", "TAG"));
        fields.put("suspendTimeoutMillis", "20000");
        return call(PULL_MESSAGE, fields, "");
    }

    private RemotingFrame call(int code, Map<String, String> fields, String body) throws IOException {
        send(code, fields, body);
        RemotingFrame frame = client.readFrame();
        while (!frame.isResponse()) {
            frame = client.readFrame();
        }
        return frame;
    }

    private void send(int code, Map<String, String> fields, String body) throws IOException {
        send("GO", code, fields, body);
    }

    /** Both clients use JSON headers. All text must be ASCII. */
    private void send(String language, int code, Map<String, String> fields, String body) throws IOException {
        String extFields = fields.entrySet().stream()
                .map(field -> RemotingJson.quoted(field.getKey()) + ':' + RemotingJson.quoted(field.getValue()))
                .collect(Collectors.joining(","));
        String header = "{\"code\":" + code + ",\"language\":\"" + language
                + "\",\"version\":317,\"opaque\":1,\"flag\":0,\"remark\":\"\",\"extFields\":{" + extFields + "}}";
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(client.socket.getOutputStream()));
        out.writeInt(Integer.BYTES + header.length() + body.length());
        out.writeInt(header.length());
        out.writeBytes(header + body);
        out.flush();
    }

    private final class DeadlineRecorder implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            Optional.ofNullable(Context.current().getDeadline()).ifPresent(deadlines::add);
            return next.startCall(call, headers);
        }
    }

    private static final class Admin extends AdminGrpc.AdminImplBase {
        @Override
        public void deleteTopic(DeleteTopicRequest request, StreamObserver<DeleteTopicResponse> call) {
            respond(
                    call,
                    DeleteTopicResponse.newBuilder()
                            .setStatus(AdminStatus.newBuilder().setCode(AdminCode.ADMIN_CODE_NOT_FOUND))
                            .build());
        }
    }

    private static final class Members extends ClassicGrpc.ClassicImplBase {
        @Override
        public void watchMembers(WatchMembersRequest request, StreamObserver<WatchMembersResponse> call) {
            if (request.getKnownCount() == 0) {
                respond(
                        call,
                        WatchMembersResponse.newBuilder()
                                .setStatus(Statuses.OK)
                                .addMembers("a")
                                .build());
            }
        }
    }

    private final class Messaging extends MessagingServiceGrpc.MessagingServiceImplBase {

        private volatile long committedOffset = 2;

        @Override
        public void updateOffset(UpdateOffsetRequest request, StreamObserver<UpdateOffsetResponse> call) {
            CompletableFuture<Void> _ = commitReplicated.thenRun(() -> {
                committedOffset = request.getOffset();
                respond(
                        call,
                        UpdateOffsetResponse.newBuilder().setStatus(Statuses.OK).build());
            });
        }

        /** Fails for queue 0. */
        @Override
        public void getOffset(GetOffsetRequest request, StreamObserver<GetOffsetResponse> call) {
            boolean fails = request.getMessageQueue().getId() == 0;
            respond(
                    call,
                    GetOffsetResponse.newBuilder()
                            .setStatus(fails ? Statuses.of(Code.HA_NOT_AVAILABLE, "no leader") : Statuses.OK)
                            .setOffset(committedOffset)
                            .build());
        }

        @Override
        public StreamObserver<TelemetryCommand> telemetry(StreamObserver<TelemetryCommand> responses) {
            return responses; // All settings are confirmed.
        }

        @Override
        public void pullMessage(PullMessageRequest request, StreamObserver<PullMessageResponse> call) {
            filters.add(request.getFilterExpression());
            respond(
                    call,
                    PullMessageResponse.newBuilder()
                            .setStatus(Statuses.of(Code.MESSAGE_NOT_FOUND, "no new message"))
                            .build());
        }
    }
}
