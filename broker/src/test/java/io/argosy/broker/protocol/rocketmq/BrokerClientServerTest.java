package io.argosy.broker.protocol.rocketmq;

import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.protocol.rocketmq.SingleReplicaClient.sendAndGetStatusCode;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterRequest;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationResponse;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.HeartbeatRequest;
import io.argosy.proto.v2.HeartbeatResponse;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.NotifyClientTerminationRequest;
import io.argosy.proto.v2.QueryAssignmentRequest;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.proto.v2.QueryRouteResponse;
import io.argosy.proto.v2.RecallMessageRequest;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.SyncLiteSubscriptionRequest;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.grpc.MarshallerOverrides;
import io.argosy.wire.protocol.Statuses;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Plain gRPC stubs against three replicas whose leader the test chooses. */
final class BrokerClientServerTest {

    private static final RelayLimits SHORT_LEADER_WAIT =
            FakeBrokerGroup.limits(java.time.Duration.ofMillis(300), java.time.Duration.ofMillis(500), 1 << 20);

    private static final HeartbeatRequest PRODUCER_HEARTBEAT =
            HeartbeatRequest.newBuilder().setClientType(ClientType.PRODUCER).build();

    private FakeBrokerGroup group;
    private final List<SingleReplicaClient> clients = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        group = new FakeBrokerGroup(FakeBrokerGroup.LONG_LEADER_WAIT);
    }

    @AfterEach
    void stop() throws Exception {
        for (SingleReplicaClient client : clients) {
            client.close();
        }
        group.close();
    }

    private void restartWith(RelayLimits limits) throws Exception {
        group.close();
        group = new FakeBrokerGroup(limits);
    }

    private SingleReplicaClient clientOf(int replica) {
        return client(replica, "client-of-" + replica);
    }

    private SingleReplicaClient client(int replica, String clientId) {
        SingleReplicaClient client =
                new SingleReplicaClient(group.replica(replica).clientServer.port(), clientId);
        clients.add(client);
        return client;
    }

    @Test
    void everyReplicaAcceptsSends() {
        group.elect(2);

        for (int replica = 1; replica <= 3; replica++) {
            SendMessageResponse response =
                    clientOf(replica).blockingStub().sendMessage(SingleReplicaClient.newSendRequest("m" + replica));
            assertOk(response.getStatus());
            assertThat(response.getEntries(0).getMessageId()).isEqualTo("m" + replica);
        }

        assertThat(group.store.messageIds()).containsExactly("m1", "m2", "m3");
    }

    @Test
    void eachRelayedCallKeepsItsOwnCallerIdentity() {
        group.elect(2);
        SingleReplicaClient client = client(1, "c1");

        for (String caller : List.of("c1/", "c1/", "c1/", "c2/", "c2/", "c1/", "c1/GO", "c1/GO", "c1/")) {
            var stub = caller.endsWith("GO") ? client.stubForLanguage("GO") : client.stubAs(caller.substring(0, 2));
            assertThat(sendAndGetStatusCode(stub, "m")).isEqualTo(Code.OK);

            assertThat(group.replica(2).lastSendContext.map(call -> call.clientId() + "/" + call.language()))
                    .contains(caller);
        }
    }

    @Test
    void streamedResponsesAreRelayedCompletely() {
        group.elect(1);
        SingleReplicaClient client = clientOf(3);
        byte[] large = new byte[1 << 20];
        for (int i = 0; i < 20; i++) {
            assertOk(client.blockingStub()
                    .sendMessage(SingleReplicaClient.newSendRequest("m" + i, ByteString.copyFrom(large)))
                    .getStatus());
        }

        List<ReceiveMessageResponse> response = receive(client, 32);

        assertOk(response.get(0).getStatus());
        assertThat(response.stream().filter(ReceiveMessageResponse::hasMessage)).hasSize(20);
        assertThat(response.get(21).hasDeliveryTimestamp()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void canceledSendThatWaitsAtTheLeaderIsStoredOnlyIfItMayBeOneWay(boolean remoting) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("x-argosy-user-agent", Metadata.ASCII_STRING_MARSHALLER), remoting ? "" : "grpc");
        FakeReplica leader = group.replica(2);
        leader.timers.freeze();
        group.replica(1).leadership.becomeFollower(1, 2);
        SingleReplicaClient client = clientOf(1);
        var canceled = client.futureStub()
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .sendMessage(SingleReplicaClient.newSendRequest("canceled"));
        await().until(() -> leader.clientLimits.requestBudget().usedBytes() > 0);
        canceled.cancel(true);
        await().until(() -> leader.clientLimits.requestBudget().usedBytes() == 0);

        group.elect(2);

        assertThat(sendAndGetStatusCode(client.blockingStub(), "wanted")).isEqualTo(Code.OK);
        assertThat(group.store.messageIds()).isEqualTo(remoting ? List.of("canceled", "wanted") : List.of("wanted"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void sendThatWouldMissItsDeadlineIsRejectedButAcknowledgementsAreNot(int replica) {
        group.elect(2);
        SingleReplicaClient client = clientOf(replica);
        assertThat(sendAndGetStatusCode(client.blockingStub(), "first")).isEqualTo(Code.OK);
        FreezableTimers timers = group.replica(replica).timers;
        timers.freeze();
        group.replica(2).setBehavior(FakeReplica.Behavior.STALL);
        var large = SingleReplicaClient.newSendRequest("slow", ByteString.copyFrom(new byte[128 << 10]));
        var slow = IntStream.range(0, 12)
                .mapToObj(i -> client.futureStub().sendMessage(large))
                .toList();
        await().until(() -> group.store.stalledCalls.size() == slow.size());
        for (int answered : List.of(1, 2)) {
            long before = timers.nanoTime();
            timers.advance(java.time.Duration.ofSeconds(4));
            await().until(() -> timers.nanoTime() != before);
            group.store.send(large.toByteString(), group.store.stalledCalls.remove(0));
            await().until(() -> slow.stream().filter(ListenableFuture::isDone).count() == answered);
        }
        group.replica(2).setBehavior(FakeReplica.Behavior.SERVE);

        assertThat(sendAndGetStatusCode(client.blockingStub(), "late")).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertOk(client.blockingStub()
                .ackMessage(AckMessageRequest.getDefaultInstance())
                .getStatus());
        // The rejection applies to the next sends of its connection too.
        assertThat(sendAndGetStatusCode(
                        clientOf(replica).blockingStub().withDeadlineAfter(1, TimeUnit.HOURS), "patient"))
                .isEqualTo(Code.OK);
        assertThat(group.store.messageIds()).containsExactly("first", "slow", "patient");
        assertThat(group.replica(replica).clientLimits.loadShedding().rejectedSends())
                .isEqualTo(1);
    }

    @Test
    void callIsHeldUntilThereIsALeader() {
        ListenableFuture<SendMessageResponse> sent =
                clientOf(1).futureStub().sendMessage(SingleReplicaClient.newSendRequest("m1"));
        awaitQueuedCall(1);
        assertThat(sent).isNotDone();

        group.elect(3);

        await().until(sent::isDone);
        assertThat(group.store.messageIds()).containsExactly("m1");
    }

    @Test
    void heldCallsOfOneConnectionKeepTheirOrder() {
        List<String> ids = IntStream.range(0, 200).mapToObj(i -> "m" + i).toList();
        SingleReplicaClient client = clientOf(1);
        // Calls that wait for their connection leave in any order.
        var _ = client.blockingStub().queryRoute(routeRequest("known"));
        List<ListenableFuture<SendMessageResponse>> sent = new ArrayList<>();
        for (String id : ids) {
            sent.add(client.futureStub().sendMessage(SingleReplicaClient.newSendRequest(id)));
        }

        group.elect(2);

        await().until(() -> sent.stream().allMatch(ListenableFuture::isDone));
        assertThat(group.store.messageIds()).isEqualTo(ids);
    }

    @Test
    void leaderWaitTimeoutReturnsEachMethodsError() throws Exception {
        restartWith(SHORT_LEADER_WAIT);
        SingleReplicaClient client = clientOf(1);

        assertThat(sendAndGetStatusCode(client.blockingStub(), "m1")).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(sendAndGetStatusCode(client.stubForLanguage("PYTHON"), "m2"))
                .as("it repeats no send after TOO_MANY_REQUESTS")
                .isEqualTo(Code.HA_NOT_AVAILABLE);
        assertThat(client.blockingStub()
                        .ackMessage(AckMessageRequest.getDefaultInstance())
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.HA_NOT_AVAILABLE);
        ChangeInvisibleDurationResponse changed = client.blockingStub()
                .changeInvisibleDuration(ChangeInvisibleDurationRequest.newBuilder()
                        .setReceiptHandle("kept")
                        .build());
        assertThat(changed.getStatus().getCode()).isEqualTo(Code.HA_NOT_AVAILABLE);
        assertThat(changed.getReceiptHandle()).isEqualTo("kept");
        Iterator<ReceiveMessageResponse> received = client.blockingStub()
                .receiveMessage(ReceiveMessageRequest.newBuilder()
                        .setLongPollingTimeout(Duration.newBuilder().setNanos(400_000_000))
                        .build());
        assertThat(received.next().getStatus().getCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
        assertThat(received.next().hasDeliveryTimestamp()).isTrue();
        assertThat(received.hasNext()).isFalse();
    }

    @Test
    void leaderWaitEndsBeforeTheClientDeadline() throws Exception {
        // The client's deadline is a minute away, and the margin leaves nearly all of that time for the response.
        restartWith(FakeBrokerGroup.limits(
                java.time.Duration.ofHours(1),
                java.time.Duration.ofMillis(59_700),
                SHORT_LEADER_WAIT.waitingCallBytesMax()));

        SendMessageResponse response = clientOf(1).blockingStub().sendMessage(SingleReplicaClient.newSendRequest("m1"));

        assertThat(response.getStatus())
                .as("older tools read the text")
                .isEqualTo(Statuses.of(
                        Code.TOO_MANY_REQUESTS,
                        ErrorReason.NO_LEADER,
                        "no leader now, nothing was stored, send again"));
    }

    @Test
    void memoryOfCallsWaitingForALeaderIsBounded() throws Exception {
        restartWith(FakeBrokerGroup.limits(
                FakeBrokerGroup.LONG_LEADER_WAIT.leaderWaitMax(), java.time.Duration.ofMillis(500), 1 << 20));
        SingleReplicaClient client = clientOf(1);
        ByteString body = ByteString.copyFrom(new byte[600 << 10]);
        ListenableFuture<SendMessageResponse> first =
                client.futureStub().sendMessage(SingleReplicaClient.newSendRequest("m1", body));
        awaitQueuedCall(1);

        SendMessageResponse second = client.blockingStub().sendMessage(SingleReplicaClient.newSendRequest("m2", body));

        assertThat(second.getStatus().getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        group.elect(1);
        await().until(first::isDone);
        assertThat(group.store.messageIds()).containsExactly("m1");
    }

    @Test
    void sendExecutedByAFailedLeaderIsRetriedAndStoredOnce() throws Exception {
        group.elect(2);
        group.replica(2).setBehavior(FakeReplica.Behavior.STALL_AFTER);
        ListenableFuture<SendMessageResponse> sent =
                clientOf(1).futureStub().sendMessage(SingleReplicaClient.newSendRequest("m1"));
        await().until(() -> group.store.stalledCalls.size() == 1);

        group.replica(2).closePeerPort();
        group.loseLeader();
        group.elect(3);

        await().until(sent::isDone);
        assertOk(sent.get().getStatus());
        assertThat(group.store.messageIds()).containsExactly("m1");
    }

    @Test
    void callsSwitchFromAFrozenLeaderToTheNewOne() throws Exception {
        group.elect(2);
        group.replica(2).setBehavior(FakeReplica.Behavior.STALL);
        ListenableFuture<SendMessageResponse> relayed =
                clientOf(1).futureStub().sendMessage(SingleReplicaClient.newSendRequest("m1"));
        ListenableFuture<SendMessageResponse> local =
                clientOf(2).futureStub().sendMessage(SingleReplicaClient.newSendRequest("m2"));
        await().until(() -> group.store.stalledCalls.size() == 2);

        group.elect(3);

        await().until(() -> relayed.isDone() && local.isDone());
        assertOk(relayed.get().getStatus());
        assertOk(local.get().getStatus());
        // The old leader may notice the closed relay stream after the new one has responded.
        await().untilAsserted(() -> assertThat(group.store.stalledCalls).allMatch(ResponseSink::isCancelled));
        assertThat(group.store.messageIds()).containsExactlyInAnyOrder("m1", "m2");
    }

    @Test
    void leaderWithoutQuorumDisconnectsItsClients() throws Exception {
        group.elect(1);
        SingleReplicaClient client = clientOf(1);
        client.blockingStub().sendMessage(SingleReplicaClient.newSendRequest("m0"));
        group.replica(1).setBehavior(FakeReplica.Behavior.STALL);
        ListenableFuture<SendMessageResponse> taken =
                client.futureStub().sendMessage(SingleReplicaClient.newSendRequest("m1"));
        await().until(() -> group.store.stalledCalls.size() == 1);

        group.replica(1).timers.freeze();
        group.partitionLeader(1);
        ListenableFuture<SendMessageResponse> held =
                client.futureStub().sendMessage(SingleReplicaClient.newSendRequest("m2"));
        awaitQueuedCall(1);
        group.replica(1).timers.advance(LeaderlessPortCloser.ISOLATED_LEADER_CLOSE_DELAY);

        // Only a call that was held to the end would be told to wait before it is repeated.
        assertThat(held.get().getStatus().getCode()).isEqualTo(Code.HA_NOT_AVAILABLE);
        assertThat(taken.get().getStatus().getCode()).isEqualTo(Code.PROXY_TIMEOUT);
        assertThat(group.store.stalledCalls).allMatch(ResponseSink::isCancelled);
        assertThat(group.replica(1).clientServer.isOpen()).isFalse();
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void pendingReceivesCompleteWhenAConsumerStopsQueryingItsAssignment() throws Exception {
        group.elect(2);
        group.replica(2).setBehavior(FakeReplica.Behavior.STALL);
        List<CompletableFuture<Code>> received = new ArrayList<>();
        for (int replica = 1; replica <= 2; replica++) {
            SingleReplicaClient client = clientOf(replica);
            received.add(receiveAsPushConsumer(client));
            var _ = client.blockingStub().queryAssignment(assignmentRequest("known"));
        }
        await().until(() -> group.store.stalledCalls.size() == 2);
        group.replica(2).setBehavior(FakeReplica.Behavior.SERVE);

        for (CompletableFuture<Code> response : received) {
            assertThat(response.get(60, TimeUnit.SECONDS)).isEqualTo(Code.MESSAGE_NOT_FOUND);
        }

        assertThat(group.store.stalledCalls).allMatch(ResponseSink::isCancelled);
        // The leader does not wait for messages this time.
        assertThat(group.replica(2).lastReceiveContext.orElseThrow().alreadyWaitedNanos())
                .isGreaterThan(TimeUnit.MINUTES.toNanos(1));
    }

    @Test
    void pendingReceivesEndWhenTheirConsumerDisconnectsGracefully() throws Exception {
        group.elect(2);
        group.replica(2).setBehavior(FakeReplica.Behavior.STALL);
        SingleReplicaClient client = clientOf(1);
        CompletableFuture<Code> received = receiveAsPushConsumer(client);
        await().until(() -> group.store.stalledCalls.size() == 1);

        var _ = client.blockingStub().notifyClientTermination(NotifyClientTerminationRequest.getDefaultInstance());

        assertThat(received.get(60, TimeUnit.SECONDS)).isEqualTo(Code.MESSAGE_NOT_FOUND);
        await().until(() -> group.store.stalledCalls.get(0).isCancelled());
    }

    private static CompletableFuture<Code> receiveAsPushConsumer(SingleReplicaClient client) {
        CompletableFuture<Code> first = new CompletableFuture<>();
        client.asyncStub()
                .receiveMessage(
                        ReceiveMessageRequest.newBuilder()
                                .setAutoRenew(true)
                                .setAttemptId("attempt")
                                .build(),
                        new StreamObserver<>() {
                            @Override
                            public void onNext(ReceiveMessageResponse response) {
                                first.complete(response.getStatus().getCode());
                            }

                            @Override
                            public void onError(Throwable failure) {
                                first.completeExceptionally(failure);
                            }

                            @Override
                            public void onCompleted() {}
                        });
        return first;
    }

    private static QueryAssignmentRequest assignmentRequest(String topic) {
        return QueryAssignmentRequest.newBuilder()
                .setTopic(resource(topic))
                .setGroup(resource("group-1"))
                .build();
    }

    @Test
    void callWaitsAtANewLeaderUntilItIsReady() {
        group.elect(2);
        clientOf(1).blockingStub().sendMessage(SingleReplicaClient.newSendRequest("m0"));
        group.replica(3).leadership.loseLeader(7);
        group.replica(1).leadership.becomeFollower(7, 3);
        ListenableFuture<SendMessageResponse> first =
                clientOf(1).futureStub().sendMessage(SingleReplicaClient.newSendRequest("m1"));
        await().until(() -> group.replica(3).clientLimits.requestBudget().usedBytes() > 0);

        group.replica(3).leadership.becomeLeader(7, 3);

        await().until(first::isDone);
        assertThat(group.store.messageIds()).containsExactly("m0", "m1");
    }

    @Test
    void unknownOutcomeWithoutANewLeaderReturnsProxyTimeout() throws Exception {
        restartWith(SHORT_LEADER_WAIT);
        group.elect(2);
        SingleReplicaClient client = clientOf(1);
        // The first connection to the leader may take longer than a call is held.
        await().until(() -> sendAndGetStatusCode(client.blockingStub(), "m0") == Code.OK);
        group.replica(2).setBehavior(FakeReplica.Behavior.STALL);
        ListenableFuture<SendMessageResponse> sent =
                client.futureStub().sendMessage(SingleReplicaClient.newSendRequest("m1"));
        await().until(() -> group.store.stalledCalls.size() == 1);

        group.replica(2).closePeerPort();

        await().until(sent::isDone);
        assertThat(sent.get().getStatus().getCode()).isEqualTo(Code.PROXY_TIMEOUT);
    }

    @Test
    void leaderThatRestartsAtItsOldAddressIsUsedAgain() throws Exception {
        group.elect(2);
        SingleReplicaClient client = clientOf(1);
        client.blockingStub().sendMessage(SingleReplicaClient.newSendRequest("m1"));

        group.replica(2).closePeerPort();
        ListenableFuture<SendMessageResponse> sent =
                client.futureStub().sendMessage(SingleReplicaClient.newSendRequest("m2"));
        awaitQueuedCall(1);
        group.replica(2).reopenPeerPort();

        await().until(sent::isDone);
        assertOk(sent.get().getStatus());
    }

    @Test
    void callWithUnknownOutcomeIsRetried() throws Exception {
        group.elect(2);
        group.replica(2).setBehavior(FakeReplica.Behavior.OUTCOME_UNKNOWN);
        ListenableFuture<SendMessageResponse> sent =
                clientOf(3).futureStub().sendMessage(SingleReplicaClient.newSendRequest("m1"));
        awaitQueuedCall(3);

        group.elect(1);

        await().until(sent::isDone);
        assertOk(sent.get().getStatus());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void possiblyStoredSendIsNotReportedAsRejectedByTheNextLeader(int connected) throws Exception {
        group.elect(2);
        group.replica(2).setBehavior(FakeReplica.Behavior.STALL_AFTER);
        ListenableFuture<SendMessageResponse> sent =
                clientOf(connected).futureStub().sendMessage(SingleReplicaClient.newSendRequest("m1"));
        await().until(() -> group.store.stalledCalls.size() == 1);

        group.replica(3).setBehavior(FakeReplica.Behavior.NO_ROOM);
        group.elect(3);

        await().until(sent::isDone);
        assertThat(sent.get().getStatus().getCode()).isEqualTo(Code.PROXY_TIMEOUT);
        assertThat(sendAndGetStatusCode(clientOf(connected).blockingStub(), "m2"))
                .isEqualTo(Code.TOO_MANY_REQUESTS);
    }

    @Test
    void clientDisconnectCancelsItsCallAtTheLeader() throws Exception {
        group.elect(2);
        group.replica(2).setBehavior(FakeReplica.Behavior.STALL);
        Context.CancellableContext caller = Context.current().withCancellation();
        for (int replica = 1; replica <= 2; replica++) {
            SingleReplicaClient client = clientOf(replica);
            var _ = caller.wrap(() -> client.futureStub().sendMessage(SingleReplicaClient.newSendRequest("m")))
                    .call();
        }
        await().until(() -> group.store.stalledCalls.size() == 2);

        caller.cancel(null);

        await().until(() -> group.store.stalledCalls.stream().allMatch(ResponseSink::isCancelled));
    }

    @Test
    void leaderCallThatThrowsIsAnInternalError() {
        group.elect(2);
        group.replica(2).setBehavior(FakeReplica.Behavior.THROW);

        for (int replica = 1; replica <= 2; replica++) {
            assertThat(sendAndGetStatusCode(clientOf(replica).blockingStub(), "m1"))
                    .isEqualTo(Code.INTERNAL_ERROR);
        }
    }

    @Test
    void unimplementedRpcsReturnUnsupportedWithOrWithoutALeader() {
        var stub = clientOf(1).blockingStub();

        List<Status> statuses = List.of(
                stub.recallMessage(RecallMessageRequest.getDefaultInstance()).getStatus(),
                stub.endTransaction(EndTransactionRequest.getDefaultInstance()).getStatus(),
                stub.forwardMessageToDeadLetterQueue(ForwardMessageToDeadLetterQueueRequest.getDefaultInstance())
                        .getStatus(),
                stub.syncLiteSubscription(SyncLiteSubscriptionRequest.getDefaultInstance())
                        .getStatus(),
                stub.getOffset(GetOffsetRequest.getDefaultInstance()).getStatus());
        assertThat(statuses).extracting(Status::getCode).containsOnly(Code.UNSUPPORTED);
    }

    @Test
    void clientIdIsRequiredExceptForHeartbeats() {
        group.elect(1);
        var stub = client(1, "").blockingStub();

        assertThat(sendAndGetStatusCode(stub, "m1")).isEqualTo(Code.CLIENT_ID_REQUIRED);
        assertThat(stub.queryRoute(QueryRouteRequest.getDefaultInstance())
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.CLIENT_ID_REQUIRED);
        assertThat(stub.receiveMessage(ReceiveMessageRequest.getDefaultInstance())
                        .next()
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.CLIENT_ID_REQUIRED);
        assertOk(stub.heartbeat(PRODUCER_HEARTBEAT).getStatus());
        assertThat(group.store.messageIds()).isEmpty();
    }

    @Test
    void clientIdLengthIsLimited() {
        group.elect(1);
        SingleReplicaClient client = clientOf(1);
        String longest = "c".repeat(512);

        assertThat(sendAndGetStatusCode(client.stubAs(longest), "m1")).isEqualTo(Code.OK);
        assertThat(client.stubAs(longest + "c")
                        .sendMessage(SingleReplicaClient.newSendRequest("m2"))
                        .getStatus())
                .isEqualTo(Statuses.of(Code.BAD_REQUEST, "the client id has 513 characters, and the maximum is 512"));
        assertThat(group.replica(1).clients.isKnown(longest + "c")).isFalse();
    }

    @Test
    void closedClientsDoNotCountTowardsTheLimitOfAConnection() {
        group.elect(1);
        SingleReplicaClient client = clientOf(1);
        for (int i = 0; i < ClientIdCountLimiter.PER_CONNECTION_MAX; i++) {
            assertOk(client.stubAs("c" + i).heartbeat(PRODUCER_HEARTBEAT).getStatus());
        }

        client.stubAs("c0").notifyClientTermination(NotifyClientTerminationRequest.getDefaultInstance());

        assertOk(client.stubAs("another").heartbeat(PRODUCER_HEARTBEAT).getStatus());
        assertThat(sendAndGetStatusCode(client.stubAs("c0"), "m")).isEqualTo(Code.TOO_MANY_REQUESTS);
    }

    @Test
    void clientsPerConnectionAreLimited() {
        group.elect(1);
        SingleReplicaClient client = clientOf(1);
        for (int i = 0; i < ClientIdCountLimiter.PER_CONNECTION_MAX; i++) {
            assertThat(sendAndGetStatusCode(client.stubAs("c" + i), "m" + i)).isEqualTo(Code.OK);
        }

        Status rejected = client.stubAs("another")
                .sendMessage(SingleReplicaClient.newSendRequest("m"))
                .getStatus();

        assertThat(rejected.getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(rejected.getMessage()).contains("1000 client ids");
        assertThat(client.stubAs("another").heartbeat(PRODUCER_HEARTBEAT).getStatus())
                .isEqualTo(rejected);
        assertThat(group.replica(1).clients.isKnown("another")).isFalse();
        assertThat(sendAndGetStatusCode(client.stubAs("c0"), "again")).isEqualTo(Code.OK);
        assertThat(sendAndGetStatusCode(clientOf(1).stubAs("another"), "m"))
                .as("on a connection of its own")
                .isEqualTo(Code.OK);
    }

    /** Here or at the leader: otherwise anybody could fill the memory for clients. */
    @Test
    void noStateIsKeptForAnUnauthenticatedClient() {
        group.elect(1);
        group.replica(1).authorizer.denyAllUntilSettingsSynced(() -> false);

        for (int replica : List.of(1, 2)) {
            assertThat(sendAndGetStatusCode(client(replica, "stranger").blockingStub(), "m1"))
                    .isEqualTo(Code.HA_NOT_AVAILABLE);
        }

        assertThat(group.replica(1).clients.isKnown("stranger")).isFalse();
        assertThat(group.store.messageIds()).isEmpty();
    }

    @Test
    void malformedRequestReturnsBadRequest() throws Exception {
        ByteString response = ClientCalls.blockingUnaryCall(
                clientOf(1).channel,
                MarshallerOverrides.withRawBytesMarshaller(MessagingServiceGrpc.getHeartbeatMethod()),
                CallOptions.DEFAULT,
                ByteString.copyFrom(new byte[] {(byte) 0xff, (byte) 0xff}));

        assertThat(HeartbeatResponse.parseFrom(response).getStatus().getCode()).isEqualTo(Code.BAD_REQUEST);
    }

    @Test
    void routesAreAnsweredWithoutALeader() {
        var stub = clientOf(1).blockingStub();

        QueryRouteResponse known = stub.queryRoute(routeRequest("known"));
        assertThat(known.getMessageQueuesList()).hasSize(4);
        assertThat(stub.queryRoute(routeRequest("not-yet-there")).getMessageQueuesList())
                .hasSize(8);
        assertThat(stub.queryRoute(routeRequest("no/topic")).getStatus().getCode())
                .isEqualTo(Code.ILLEGAL_TOPIC);
    }

    @Test
    void anyReplicaDescribesTheCluster() {
        group.elect(3);

        GroupView view = ClusterGrpc.newBlockingStub(clientOf(1).channel)
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .describeCluster(DescribeClusterRequest.getDefaultInstance())
                .getGroups(0);

        assertThat(view.getLeaderId()).isEqualTo(3);
        assertThat(view.getReplicasCount()).isEqualTo(3);
    }

    @Test
    void followersReportConnectedClientsToTheLeader() {
        group.elect(2);
        SingleReplicaClient client = client(1, "consumer-1");
        client.blockingStub()
                .heartbeat(HeartbeatRequest.newBuilder()
                        .setClientType(ClientType.PUSH_CONSUMER)
                        .setGroup(resource("group-1"))
                        .build());

        await().until(() -> group.replica(2).clients.clientsOf("group-1").equals(List.of("consumer-1")));

        client.blockingStub()
                .notifyClientTermination(NotifyClientTerminationRequest.newBuilder()
                        .setGroup(resource("group-1"))
                        .build());
        await().until(() -> !group.replica(2).clients.alive("consumer-1"));

        group.elect(3);
        client.blockingStub().heartbeat(HeartbeatRequest.getDefaultInstance());
        await().until(() -> group.replica(3).clients.alive("consumer-1"));
    }

    private void awaitQueuedCall(int replica) {
        await().until(() -> group.replica(replica).clientServer.bytesWaitingForLeader() > 0);
    }

    private static List<ReceiveMessageResponse> receive(SingleReplicaClient client, int batchSize) {
        List<ReceiveMessageResponse> response = new ArrayList<>();
        var request = ReceiveMessageRequest.newBuilder().setBatchSize(batchSize);
        client.blockingStub().receiveMessage(request.build()).forEachRemaining(response::add);
        return response;
    }

    private static QueryRouteRequest routeRequest(String topic) {
        return QueryRouteRequest.newBuilder().setTopic(resource(topic)).build();
    }
}
