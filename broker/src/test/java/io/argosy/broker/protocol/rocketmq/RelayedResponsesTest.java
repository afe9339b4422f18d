package io.argosy.broker.protocol.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.server.listener.ByteBudget;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Clients of a follower: what they do not read counts at the leader too. */
final class RelayedResponsesTest {

    private static final int MESSAGES = 5;
    private static final int BODY_BYTES = 1 << 20;

    private ToyGroup group;
    private ToyClient client;

    @BeforeEach
    void start() throws Exception {
        group = new ToyGroup(ToyGroup.LONG_HOLD);
        group.elect(2);
        client = new ToyClient(group.replica(1).plane.port(), "c1");
        for (int i = 0; i < MESSAGES; i++) {
            SendMessageResponse sent =
                    client.blocking().sendMessage(ToyClient.send("m" + i, ByteString.copyFrom(new byte[BODY_BYTES])));
            assertThat(sent.getStatus().getCode()).isEqualTo(Code.OK);
        }
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        group.close();
    }

    @Test
    void longAnswerCountsAtTheLeaderUntilTheClientHasReadIt() throws Exception {
        SlowReceive slow = new SlowReceive();

        await().until(() ->
                answers(2).taken() > MESSAGES * BODY_BYTES && answers(1).taken() > MESSAGES * BODY_BYTES);
        slow.call.request(100);

        assertThat(slow.over.await(60, TimeUnit.SECONDS)).isTrue();
        assertThat(slow.received).hasValue(MESSAGES + 2);
        await().until(() -> answers(1).taken() == 0 && answers(2).taken() == 0);
        assertThat(requests(1).taken() + requests(2).taken()).isZero();
    }

    @Test
    void clientThatLeavesGivesAllBack() {
        SlowReceive slow = new SlowReceive();
        await().until(() -> answers(2).taken() > MESSAGES * BODY_BYTES);

        slow.call.cancel("leaves", null);

        await().until(() -> answers(1).taken() == 0 && answers(2).taken() == 0);
    }

    @Test
    void followerWhoseClientsDoNotReadFetchesNoMore() {
        answers(1).forceTake(answers(1).max());

        ReceiveMessageResponse first = client.blocking()
                .receiveMessage(
                        ReceiveMessageRequest.newBuilder().setBatchSize(1).build())
                .next();

        assertThat(first.getStatus().getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(client.blocking()
                        .sendMessage(ToyClient.send("small"))
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.OK);
    }

    @Test
    void leaderWithoutMemoryForARequestRefusesIt() {
        requests(2).forceTake(requests(2).max());

        assertThat(client.blocking()
                        .sendMessage(ToyClient.send("more"))
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.TOO_MANY_REQUESTS);
        requests(2).release(requests(2).max());

        assertThat(client.blocking()
                        .sendMessage(ToyClient.send("more"))
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.OK);
        assertThat(requests(2).taken()).isZero();
    }

    private ByteBudget answers(int replica) {
        return group.replica(replica).clientLimits.responses();
    }

    private ByteBudget requests(int replica) {
        return group.replica(replica).clientLimits.requests();
    }

    /** Asks for all messages and reads none. */
    private final class SlowReceive extends ClientCall.Listener<ReceiveMessageResponse> {

        final ClientCall<ReceiveMessageRequest, ReceiveMessageResponse> call;
        final CountDownLatch over = new CountDownLatch(1);
        final AtomicInteger received = new AtomicInteger();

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
            received.incrementAndGet();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            over.countDown();
        }
    }
}
