package io.argosy.broker.protocol.rocketmq;

import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.protocol.rocketmq.SingleReplicaClient.sendAndGetStatusCode;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Clients of a follower: what they do not read counts at the leader too. */
final class RelayedResponsesTest {

    private static final int MESSAGES = 5;
    private static final int BODY_BYTES = 1 << 20;

    private FakeBrokerGroup group;
    private SingleReplicaClient client;

    @BeforeEach
    void start() throws Exception {
        group = new FakeBrokerGroup(FakeBrokerGroup.LONG_LEADER_WAIT);
        group.elect(2);
        client = new SingleReplicaClient(group.replica(1).clientServer.port(), "c1");
        for (int i = 0; i < MESSAGES; i++) {
            SendMessageResponse sent = client.blockingStub()
                    .sendMessage(
                            SingleReplicaClient.newSendRequest("m" + i, ByteString.copyFrom(new byte[BODY_BYTES])));
            assertOk(sent.getStatus());
        }
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        group.close();
    }

    @Test
    void largeResponseIsChargedAtTheLeaderUntilRead() throws Exception {
        SlowReceive slow = new SlowReceive();

        await().until(() -> responseBudget(2).usedBytes() > MESSAGES * BODY_BYTES
                && responseBudget(1).usedBytes() > MESSAGES * BODY_BYTES);
        slow.call.request(100);

        assertThat(slow.finished.await(60, TimeUnit.SECONDS)).isTrue();
        assertThat(slow.receivedCount).hasValue(MESSAGES + 2);
        await().until(() ->
                responseBudget(1).usedBytes() == 0 && responseBudget(2).usedBytes() == 0);
        assertThat(requestBudget(1).usedBytes() + requestBudget(2).usedBytes()).isZero();
    }

    @Test
    void disconnectReleasesAllResponseMemory() {
        SlowReceive slow = new SlowReceive();
        await().until(() -> responseBudget(2).usedBytes() > MESSAGES * BODY_BYTES);

        slow.call.cancel("leaves", null);

        await().until(() ->
                responseBudget(1).usedBytes() == 0 && responseBudget(2).usedBytes() == 0);
    }

    @Test
    void followerStopsFetchingWhileResponsesAreUnread() {
        responseBudget(1).forceReserve(responseBudget(1).capacityBytes());

        ReceiveMessageResponse first = client.blockingStub()
                .receiveMessage(
                        ReceiveMessageRequest.newBuilder().setBatchSize(1).build())
                .next();

        assertThat(first.getStatus().getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(sendAndGetStatusCode(client.blockingStub(), "small")).isEqualTo(Code.OK);
    }

    @Test
    void leaderWithoutMemoryForARequestRejectsIt() {
        requestBudget(2).forceReserve(requestBudget(2).capacityBytes());

        assertThat(sendAndGetStatusCode(client.blockingStub(), "more")).isEqualTo(Code.TOO_MANY_REQUESTS);
        requestBudget(2).release(requestBudget(2).capacityBytes());

        assertThat(sendAndGetStatusCode(client.blockingStub(), "more")).isEqualTo(Code.OK);
        assertThat(requestBudget(2).usedBytes()).isZero();
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void leaderReturnsTheLongPollOfAnUnresponsiveFollowerWhichForwardsItAgain() throws Exception {
        FakeReplica leader = group.replica(2);
        leader.setBehavior(FakeReplica.Behavior.STALL);
        SlowReceive receive = new SlowReceive();
        receive.call.request(100);
        await().until(() -> !group.store.stalledCalls.isEmpty());
        leader.setBehavior(FakeReplica.Behavior.SERVE);

        leader.followerSilence = Map.of(new ReplicaId(1), Duration.ofMinutes(1));

        assertThat(receive.finished.await(60, TimeUnit.SECONDS)).isTrue();
        assertThat(receive.receivedCount).hasValue(MESSAGES + 2);
        await().until(() -> group.store.stalledCalls.stream().allMatch(ResponseSink::isCancelled));
    }

    private ByteBudget responseBudget(int replica) {
        return group.replica(replica).clientLimits.responseBudget();
    }

    private ByteBudget requestBudget(int replica) {
        return group.replica(replica).clientLimits.requestBudget();
    }

    /** Asks for all messages and reads none. */
    private final class SlowReceive extends ClientCall.Listener<ReceiveMessageResponse> {

        final ClientCall<ReceiveMessageRequest, ReceiveMessageResponse> call;
        final CountDownLatch finished = new CountDownLatch(1);
        final AtomicInteger receivedCount = new AtomicInteger();

        SlowReceive() {
            Metadata headers = new Metadata();
            headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "slow");
            call = ClientInterceptors.intercept(client.channel, MetadataUtils.newAttachHeadersInterceptor(headers))
                    .newCall(MessagingServiceGrpc.getReceiveMessageMethod(), CallOptions.DEFAULT);
            call.start(this, new Metadata());
            call.sendMessage(
                    ReceiveMessageRequest.newBuilder().setBatchSize(MESSAGES).build());
            call.halfClose();
        }

        @Override
        public void onMessage(ReceiveMessageResponse response) {
            receivedCount.incrementAndGet();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            finished.countDown();
        }
    }
}
