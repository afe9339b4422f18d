package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v1.WatchMembersRequest;
import io.argosy.proto.v1.WatchMembersResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.HeartbeatRequest;
import io.argosy.proto.v2.HeartbeatResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RequestCode;
import io.argosy.server.session.TelemetryStreamHandler.OfferResult;
import io.argosy.wire.grpc.RawBytesMarshaller;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.Statuses;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Heartbeats at a broker whose leader rejects the consumer group {@code foreign}. */
class HeartbeatsTest {

    private static final int HEARTBEAT = 34;
    private static final int UNREGISTER = 35;
    private static final int MEMBERS_CHANGED = 40;

    private final Sessions sessions = new Sessions();

    /** Users in whose name the leader was asked for members. */
    private final List<String> usersOfMemberListRequests = new CopyOnWriteArrayList<>();

    private volatile boolean elected;

    private TestRemotingServer server;

    @BeforeEach
    void start() throws Exception {
        server = TestRemotingServer.open(
                1,
                List.of(
                        withRawBytesMarshaller(sessions),
                        ServerInterceptors.intercept(withRawBytesMarshaller(new Leader()), new Watchers())));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private static ServerServiceDefinition withRawBytesMarshaller(BindableService service) {
        return ServerInterceptors.useMarshalledMessages(service.bindService(), RawBytesMarshaller.INSTANCE);
    }

    private static final class Sessions extends MessagingServiceGrpc.MessagingServiceImplBase {

        volatile Message sentMessage = Message.getDefaultInstance();

        @Override
        public void sendMessage(SendMessageRequest request, StreamObserver<SendMessageResponse> response) {
            sentMessage = request.getMessages(0);
            response.onNext(SendMessageResponse.newBuilder()
                    .setStatus(Statuses.OK)
                    .addEntries(SendResultEntry.newBuilder().setStatus(Statuses.OK))
                    .build());
            response.onCompleted();
        }

        @Override
        public StreamObserver<TelemetryCommand> telemetry(StreamObserver<TelemetryCommand> responses) {
            return new StreamObserver<>() {
                @Override
                public void onNext(TelemetryCommand command) {
                    responses.onNext(command);
                }

                @Override
                public void onError(Throwable cause) {}

                @Override
                public void onCompleted() {
                    responses.onCompleted();
                }
            };
        }

        @Override
        public void heartbeat(HeartbeatRequest request, StreamObserver<HeartbeatResponse> response) {
            response.onNext(
                    HeartbeatResponse.newBuilder().setStatus(Statuses.OK).build());
            response.onCompleted();
        }
    }

    private final class Leader extends ClassicGrpc.ClassicImplBase {
        @Override
        public void watchMembers(WatchMembersRequest request, StreamObserver<WatchMembersResponse> response) {
            if (request.getKnownCount() > 0) {
                return; // Nothing changes.
            }
            if (request.getGroup().getName().equals("electing") && !elected) {
                response.onNext(WatchMembersResponse.newBuilder()
                        .setStatus(Statuses.of(Code.HA_NOT_AVAILABLE, "no leader"))
                        .build());
                response.onCompleted();
                return;
            }
            boolean foreign = request.getGroup().getName().equals("foreign")
                    || request.getTopicsList().stream().map(Resource::getName).anyMatch("secret"::equals);
            response.onNext(WatchMembersResponse.newBuilder()
                    .setStatus(foreign ? Statuses.of(Code.FORBIDDEN, "no right") : Statuses.OK)
                    .addMembers("a")
                    .build());
            response.onCompleted();
        }
    }

    private final class Watchers implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            usersOfMemberListRequests.add(ClientHeaders.of(headers).certificateUser());
            return next.startCall(call, headers);
        }
    }

    /**
     * Its user was created while it ran. A member without a user is refused once access control is on, and then gets no
     * queues.
     */
    @Test
    void memberRejoinsWhenItsAccessKeyMapsToAnotherUser() throws Exception {
        String said = "{\"clientID\":\"a\",\"consumerDataSet\":[" + consumerJson("own", "t", "a = 1") + "]}";
        try (TestRemotingServer.Client client = server.connect()) {
            client.call(HEARTBEAT, Map.of(), said);
            assertThat(usersOfMemberListRequests).containsOnly("");

            assertThat(client.call(HEARTBEAT, Map.of("AccessKey", "shop"), said).code())
                    .isEqualTo(RemotingResponseCode.SUCCESS);

            assertThat(usersOfMemberListRequests).contains("shop");
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void heartbeatIsAnsweredWithoutALeaderAndTheConsumerJoinsAfterTheElection() throws Exception {
        try (TestRemotingServer.Client client = server.connect()) {
            assertThat(heartbeat(client, consumerJson("electing", "t", "a = 1")).code())
                    .isEqualTo(RemotingResponseCode.SUCCESS);
            assertThat(sqlFilter("electing")).isEmpty();

            elected = true;

            assertThat(client.readFrame().code()).isEqualTo(MEMBERS_CHANGED);
            assertThat(sqlFilter("electing")).contains("a = 1");
        }
    }

    private RemotingFrame heartbeat(TestRemotingServer.Client client, String... consumers) throws Exception {
        return client.call(
                HEARTBEAT, Map.of(), "{\"clientID\":\"a\",\"consumerDataSet\":[" + String.join(",", consumers) + "]}");
    }

    private static String consumerJson(String group, String topic, String filter) {
        return "{\"groupName\":\"" + group + "\",\"subscriptionDataSet\":[{\"topic\":\"" + topic
                + "\",\"expressionType\":\"SQL92\",\"subString\":\"" + filter + "\"}]}";
    }

    @Test
    void subscriptionAppliesToItsGroupOnlyIfTheClientHasPermission() throws Exception {
        try (TestRemotingServer.Client client = server.connect()) {
            heartbeat(client, consumerJson("own", "t", "a = 1"));
            assertThat(server.clients.filters.find("own", "t").orElseThrow().text())
                    .isEqualTo("a = 1");

            for (String filter : List.of("a = 1", "a = 1", "a = 2")) {
                heartbeat(client, consumerJson("own", "t", "a = 1"), consumerJson("foreign", "t", filter));
                assertThat(server.clients.filters.find("foreign", "t")).isEmpty();
            }

            heartbeat(client, consumerJson("own", "t", "a = 3"));
            assertThat(server.clients.filters.find("own", "t").orElseThrow().text())
                    .isEqualTo("a = 3");
            assertThat(heartbeat(client, consumerJson("own", "secret", "a = 4")).code())
                    .isEqualTo(RemotingResponseCode.NO_PERMISSION);
            assertThat(server.clients.filters.find("own", "secret")).isEmpty();
        }
    }

    @Test
    void producerGetsTransactionChecksUnlessResponseMemoryIsExhausted() throws Exception {
        RecoverOrphanedTransactionCommand question = RecoverOrphanedTransactionCommand.getDefaultInstance();
        try (TestRemotingServer.Client client = server.connect()) {
            client.call(HEARTBEAT, Map.of(), "{\"clientID\":\"a\",\"producerDataSet\":[{\"groupName\":\"p\"}]}");

            assertThat(server.clients.sendTransactionCheck("p", "t", "", question))
                    .isEqualTo(OfferResult.SENT);
            assertThat(server.clients.sendTransactionCheck("other", "t", "", question))
                    .isEqualTo(OfferResult.GONE);
            server.limits
                    .responseBudget()
                    .forceReserve(server.limits.responseBudget().capacityBytes());
            assertThat(server.clients.sendTransactionCheck("p", "t", "", question))
                    .isEqualTo(OfferResult.BUSY);
        }
    }

    /** Clients of two users have one name, and a third one answers. */
    @Test
    void replyGoesOnlyToTheRequestingClient() throws Exception {
        String name = "{\"clientID\":\"10.0.0.1@7\"}";
        String question = RemotingProperties.encode(Map.of(RemotingProperties.REPLY_TO, "10.0.0.1@7"));
        try (TestRemotingServer.Client thief = server.connect();
                TestRemotingServer.Client shop = server.connect();
                TestRemotingServer.Client other = server.connect()) {
            thief.call(HEARTBEAT, Map.of("AccessKey", "thief"), name);
            shop.call(HEARTBEAT, Map.of("AccessKey", "shop"), name);
            thief.call(HEARTBEAT, Map.of("AccessKey", "thief"), name);
            shop.call(
                    RequestCode.SEND.number(),
                    Map.of("AccessKey", "shop", "topic", "t", "producerGroup", "p", "properties", question),
                    "why");

            String to = RemotingMessageCodec.properties(
                            sessions.sentMessage, RemotingMessageProperties.of(sessions.sentMessage), "")
                    .getOrDefault(RemotingProperties.REPLY_TO, "");
            String properties = RemotingProperties.encode(Map.of(RemotingProperties.REPLY_TO, to));
            other.send(RequestCode.REPLY.number(), Map.of("AccessKey", "other", "properties", properties), "because");

            RemotingFrame pushed = shop.readFrame();
            assertThat(pushed.body().toStringUtf8()).isEqualTo("because");
            assertThat(pushed.fields()).doesNotContainKey("AccessKey");
        }
    }

    @Test
    void groupsPerConnectionAreLimited() throws Exception {
        try (TestRemotingServer.Client client = server.connect()) {
            String[] groups = IntStream.range(0, io.argosy.broker.protocol.remoting.RemotingClientSessions.GROUPS_MAX)
                    .mapToObj(i -> consumerJson("g" + i, "t", "a = 1"))
                    .toArray(String[]::new);
            assertThat(heartbeat(client, groups).code()).isEqualTo(RemotingResponseCode.SUCCESS);
            assertThat(heartbeat(client, consumerJson("g0", "t", "a = 2")).code())
                    .isEqualTo(RemotingResponseCode.SUCCESS);

            RemotingFrame rejected = heartbeat(client, consumerJson("more", "t", "a = 1"));

            assertThat(rejected.code()).isEqualTo(RemotingResponseCode.INVALID_REQUEST);
            assertThat(rejected.remark()).contains("256 groups");
        }
    }

    @Test
    void totalSubscriptionsPerConnectionAreLimited() throws Exception {
        String half = "x".repeat(RemotingRequest.JSON_BODY_BYTES_MAX / 2);
        try (TestRemotingServer.Client client = server.connect()) {
            assertThat(heartbeat(client, consumerJson("g1", "t", half)).code()).isEqualTo(RemotingResponseCode.SUCCESS);
            assertThat(heartbeat(client, consumerJson("g1", "t", half)).code()).isEqualTo(RemotingResponseCode.SUCCESS);

            assertThat(heartbeat(client, consumerJson("g2", "t", half)).code())
                    .isEqualTo(RemotingResponseCode.INVALID_REQUEST);
            assertThat(heartbeat(client, consumerJson("g1", "t", half + half)).remark())
                    .contains("524288 are allowed");
        }
    }

    @Test
    void filterIsDroppedWithTheLastMemberOfItsGroup() throws Exception {
        try (TestRemotingServer.Client first = server.connect()) {
            heartbeat(first, consumerJson("own", "t", "a = 1"));
            try (TestRemotingServer.Client second = server.connect()) {
                heartbeat(second, consumerJson("own", "t", "a = 2"));
                assertThat(sqlFilter("own")).contains("a = 2");
            }
            await().until(() -> sqlFilter("own").equals(Optional.of("a = 1")));

            first.call(UNREGISTER, Map.of("clientID", "a", "consumerGroup", "own"), "");

            await().until(() -> sqlFilter("own").isEmpty());
            assertThat(server.limits.sessionMemoryBudget().usedBytes()).isZero();
        }
    }

    private Optional<String> sqlFilter(String group) {
        return server.clients.filters.find(group, "t").map(RawFilterExpression::text);
    }

    /** Sessions that the leader rejects take memory, too. */
    @ParameterizedTest
    @ValueSource(strings = {"own", "foreign"})
    void subscriptionsOfAUserAreLimitedOverAllOfItsConnections(String group) throws Exception {
        ByteBudget memory = server.limits.sessionMemoryBudget();
        memory.forceReserve(memory.capacityBytes() * 5 / 8); // Leaves room for fewer than ten of the heartbeats below.
        String large =
                "{\"clientID\":\"a\",\"consumerDataSet\":[" + consumerJson(group, "t", "x".repeat(250_000)) + "]}";
        String small = "{\"clientID\":\"a\",\"consumerDataSet\":[" + consumerJson("own", "t", "a = 1") + "]}";
        List<TestRemotingServer.Client> clients = new ArrayList<>();
        try (TestRemotingServer.Client shop = server.connect()) {
            RemotingFrame response;
            do {
                clients.add(server.connect());
                response = clients.get(clients.size() - 1).call(HEARTBEAT, Map.of("AccessKey", "tenant"), large);
            } while (response.code() != RemotingResponseCode.BUSY && clients.size() < 10);

            assertThat(response.remark()).contains("session memory");
            assertThat(clients.get(0)
                            .call(HEARTBEAT, Map.of("AccessKey", "tenant"), large)
                            .remark())
                    .doesNotContain("session memory");
            assertThat(shop.call(HEARTBEAT, Map.of("AccessKey", "shop"), small).code())
                    .isEqualTo(RemotingResponseCode.SUCCESS);
        } finally {
            for (TestRemotingServer.Client client : clients) {
                client.close();
            }
        }
        await().until(() -> memory.usedBytes() == memory.capacityBytes() * 5 / 8);
    }

    @Test
    void nameServerRejectsHeartbeats() throws Exception {
        try (TestRemotingServer nameServer = TestRemotingServer.open(0, List.of());
                TestRemotingServer.Client client = nameServer.connect()) {
            assertThat(heartbeat(client, consumerJson("g", "t", "a = 1")).remark())
                    .contains("to brokers");
        }
    }
}
