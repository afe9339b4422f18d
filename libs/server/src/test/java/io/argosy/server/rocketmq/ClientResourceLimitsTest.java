package io.argosy.server.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.HeartbeatRequest;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.TestListeners;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The resource limits of clients on a real port, with budgets of a few messages. */
final class ClientResourceLimitsTest {

    private static final int BODY_BYTES = 1 << 20;
    private static final int BUDGET_BYTES = 8 << 20;

    private static final Metadata.Key<String> SMALL_MESSAGES_ONLY_HEADER =
            Metadata.Key.of("kept-small", Metadata.ASCII_STRING_MARSHALLER);

    private final BlockingQueue<IncomingCall> calls = new LinkedBlockingQueue<>();
    /** Sizes of what came on streams; -1 when one ended. */
    private final BlockingQueue<Integer> receivedStreamMessageSizes = new LinkedBlockingQueue<>();

    private final List<ManagedChannel> channels = new ArrayList<>();
    private ClientLimits limits = ClientLimits.of(BUDGET_BYTES, BUDGET_BYTES, 100);
    private Server server = start();

    private Server start() {
        try {
            return TestListeners.startMessaging(limits, calls::add, this::serveStream);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private ServerCall.Listener<ByteString> serveStream(ServerCall<ByteString, ByteString> call, Metadata headers) {
        if (headers.containsKey(SMALL_MESSAGES_ONLY_HEADER)) {
            ClientConnection.of(call).limitUnauthenticatedStream();
        }
        call.request(10);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(ByteString message) {
                receivedStreamMessageSizes.add(message.size());
            }

            @Override
            public void onCancel() {
                receivedStreamMessageSizes.add(-1);
            }
        };
    }

    private ClientCall<TelemetryCommand, TelemetryCommand> openStream(ManagedChannel channel, Metadata headers) {
        ClientCall<TelemetryCommand, TelemetryCommand> stream =
                channel.newCall(MessagingServiceGrpc.getTelemetryMethod(), CallOptions.DEFAULT);
        stream.start(new ClientCall.Listener<>() {}, headers);
        return stream;
    }

    private static TelemetryCommand commandOfSize(int bytes) {
        return TelemetryCommand.newBuilder()
                .setStatus(io.argosy.proto.v2.Status.newBuilder().setMessage("m".repeat(bytes)))
                .build();
    }

    /** On a stream, gRPC itself assembles the messages. */
    @Test
    void largeStreamMessagesWaitForMemory() throws Exception {
        limits.requestBudget().forceReserve(BUDGET_BYTES * 3 / 4);
        ManagedChannel channel = channel();
        ClientCall<TelemetryCommand, TelemetryCommand> stream = openStream(channel, new Metadata());
        stream.sendMessage(commandOfSize(10));
        assertThat(receivedStreamMessageSizes.poll(60, TimeUnit.SECONDS)).isLessThan(100);
        stream.sendMessage(commandOfSize(BODY_BYTES));
        stream.sendMessage(commandOfSize(20));
        // The server processes the frames of one connection in order.
        respondToNext(send(channel, 10, 60));
        assertThat(receivedStreamMessageSizes).isEmpty();

        limits.requestBudget().release(BUDGET_BYTES * 3 / 4);

        assertThat(receivedStreamMessageSizes.poll(60, TimeUnit.SECONDS)).isGreaterThan(BODY_BYTES);
        assertThat(receivedStreamMessageSizes.poll(60, TimeUnit.SECONDS)).isLessThan(100);
        assertThat(limits.requestBudget().usedBytes()).isZero();
    }

    @Test
    void partialStreamMessageHoldsMemoryUntilItsClientDisconnects() throws Exception {
        limits.requestBudget().forceReserve(BUDGET_BYTES * 3 / 4);
        ManagedChannel channel = channel();
        ClientCall<TelemetryCommand, TelemetryCommand> stream = openStream(channel, new Metadata());
        // Calls that wait for their connection start in any order.
        stream.sendMessage(commandOfSize(10));
        assertThat(receivedStreamMessageSizes.poll(60, TimeUnit.SECONDS)).isLessThan(100);
        stream.sendMessage(commandOfSize(BODY_BYTES));
        respondToNext(send(channel, 10, 60));

        stream.cancel("leaves", null);
        assertThat(receivedStreamMessageSizes.poll(60, TimeUnit.SECONDS)).isEqualTo(-1);
        limits.requestBudget().release(BUDGET_BYTES * 3 / 4);

        await().until(() -> limits.requestBudget().usedBytes() == 0);
    }

    @Test
    void sizeLimitedStreamIsClosedByALargeMessage() throws Exception {
        Metadata small = new Metadata();
        small.put(SMALL_MESSAGES_ONLY_HEADER, "yes");
        ClientCall<TelemetryCommand, TelemetryCommand> stream = openStream(channel(), small);
        stream.sendMessage(commandOfSize(60_000));
        assertThat(receivedStreamMessageSizes.poll(60, TimeUnit.SECONDS)).isGreaterThan(60_000);

        stream.sendMessage(commandOfSize(BODY_BYTES));

        assertThat(receivedStreamMessageSizes.poll(60, TimeUnit.SECONDS)).isEqualTo(-1);
        assertThat(limits.requestBudget().usedBytes()).isZero();
    }

    @AfterEach
    void stop() throws Exception {
        channels.forEach(ManagedChannel::shutdownNow);
        assertThat(server.shutdownNow().awaitTermination(60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void largeRequestsAreAdmittedAsMemoryBecomesFree() throws Exception {
        int sends = 40;
        List<Future<SendMessageResponse>> responses = new ArrayList<>();
        for (int i = 0; i < sends; i++) {
            responses.add(send(channel(), BODY_BYTES, 60));
        }

        for (int i = 0; i < sends; i++) {
            IncomingCall call = calls.poll(60, TimeUnit.SECONDS);
            assertThat(call).isNotNull();
            assertThat(call.request().size()).isGreaterThan(BODY_BYTES);
            assertThat(limits.requestBudget().usedBytes()).isBetween((long) BODY_BYTES, (long) BUDGET_BYTES);
            call.reject(Code.OK, "stored");
        }
        for (Future<SendMessageResponse> response : responses) {
            assertThat(response.get(60, TimeUnit.SECONDS).getStatus().getCode()).isEqualTo(Code.OK);
        }
        assertThat(limits.requestBudget().usedBytes()).isZero();
    }

    @Test
    void lowMemoryRejectsLargeRequestsBeforeTheDeadlineButAdmitsSmallRequests() throws Exception {
        List<String> counted = new CopyOnWriteArrayList<>();
        limits.setRejectedSendCounter((method, reason) -> counted.add(method + " " + reason));
        limits.requestBudget().forceReserve(BUDGET_BYTES * 3 / 4);

        Future<SendMessageResponse> large = send(channel(), BODY_BYTES, 8);
        Future<SendMessageResponse> small = send(channel(), 1000, 60);

        respondToNext(small);
        assertThat(large.get(60, TimeUnit.SECONDS).getStatus().getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(counted).containsExactly("SendMessage TOO_MANY_REQUESTS");
        assertThat(limits.requestBudget().usedBytes()).isEqualTo(BUDGET_BYTES * 3 / 4);
    }

    @Test
    void requestBeyondTheLimitIsRejectedAtItsFirstBytes() throws Exception {
        limits.requestBudget().forceReserve(BUDGET_BYTES);

        assertThat(send(channel(), ClientListenerFactory.REQUEST_BYTES_MAX, 60)
                        .get(60, TimeUnit.SECONDS)
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.MESSAGE_BODY_TOO_LARGE);
    }

    @Test
    void disconnectDuringARequestLeaksNoMemory() throws Exception {
        limits.requestBudget().forceReserve(BUDGET_BYTES * 3 / 4);
        ManagedChannel channel = channel();
        Future<SendMessageResponse> leaving = send(channel, BODY_BYTES, 60);
        Future<SendMessageResponse> staying = send(channel, BODY_BYTES, 60);
        // The server processes the frames of one connection in order.
        respondToNext(send(channel, 10, 60));
        leaving.cancel(true);
        respondToNext(send(channel, 10, 60));

        limits.requestBudget().release(BUDGET_BYTES * 3 / 4);

        respondToNext(staying);
        assertThat(calls).isEmpty();
        assertThat(limits.requestBudget().usedBytes()).isZero();
    }

    private void respondToNext(Future<SendMessageResponse> response) throws Exception {
        IncomingCall call = calls.poll(60, TimeUnit.SECONDS);
        assertThat(call).isNotNull();
        call.reject(Code.OK, "stored");
        assertThat(response.get(60, TimeUnit.SECONDS).getStatus().getCode()).isEqualTo(Code.OK);
    }

    @Test
    void responsesHoldMemoryUntilTheClientReadsThem() throws Exception {
        SlowClient slow = new SlowClient();
        CompletableFuture<Void> read = new CompletableFuture<>();
        slow.answeredCall.onResponseRead(() -> read.complete(null));

        assertThat(limits.responseBudget().usedBytes()).isGreaterThan(10L * BODY_BYTES);
        assertThat(limits.requestBudget().usedBytes()).isZero();
        assertThat(read).isNotDone();
        slow.call.request(10);
        read.get(60, TimeUnit.SECONDS);
        assertThat(slow.finalStatus.get(60, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.OK);
        assertThat(limits.responseBudget().usedBytes()).isZero();
    }

    @Test
    void cancelledCallHoldsNoMemory() throws Exception {
        SlowClient slow = new SlowClient();

        slow.answeredCall.resetStream();

        await().until(() -> limits.responseBudget().usedBytes() == 0);
        slow.call.request(10);
        assertThat(slow.finalStatus.get(60, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.CANCELLED);
        slow.answeredCall.resetStream();
        respondToNext(send(slow.channel, 10, 60));
    }

    /** Gets an answer of ten messages and reads none. */
    private final class SlowClient extends ClientCall.Listener<ReceiveMessageResponse> {

        final ManagedChannel channel = channel();
        final ClientCall<ReceiveMessageRequest, ReceiveMessageResponse> call =
                channel.newCall(MessagingServiceGrpc.getReceiveMessageMethod(), CallOptions.DEFAULT);
        final CompletableFuture<Status> finalStatus = new CompletableFuture<>();
        final IncomingCall answeredCall;

        SlowClient() throws InterruptedException {
            Metadata headers = new Metadata();
            headers.put(CLIENT_ID, "slow");
            call.start(this, headers);
            call.sendMessage(ReceiveMessageRequest.getDefaultInstance());
            call.halfClose();
            answeredCall = Objects.requireNonNull(calls.poll(60, TimeUnit.SECONDS));
            ByteString message = ReceiveMessageResponse.newBuilder()
                    .setMessage(Message.newBuilder().setBody(ByteString.copyFrom(new byte[BODY_BYTES])))
                    .build()
                    .toByteString();
            for (int i = 0; i < 10; i++) {
                answeredCall.sendResponse(message);
            }
            answeredCall.complete();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            finalStatus.complete(status);
        }
    }

    @Test
    void connectionOverTheLimitIsRejectedWithAReason() throws Exception {
        server.shutdownNow();
        limits = ClientLimits.of(BUDGET_BYTES, BUDGET_BYTES, 1);
        server = start();
        ManagedChannel first = channel();
        respondToNext(send(first, 10, 60));

        for (NettyChannelBuilder builder : List.of(
                channelBuilder().usePlaintext(),
                channelBuilder()
                        .sslContext(GrpcSslContexts.forClient()
                                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                                .build()))) {
            ManagedChannel rejected = builder.build();
            channels.add(rejected);
            // The first connection is broken off, so that clients with other addresses go there.
            await().untilAsserted(() -> assertThatThrownBy(() -> ClientCalls.blockingUnaryCall(
                            rejected,
                            MessagingServiceGrpc.getHeartbeatMethod(),
                            CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS),
                            HeartbeatRequest.getDefaultInstance()))
                    .isInstanceOf(StatusRuntimeException.class)
                    .hasMessageContaining("UNAVAILABLE")
                    .hasMessageContaining("its connection limit, 1"));
        }

        first.shutdownNow();
        await().until(() -> gaugeValue("argosy.client.connections") == 0);
        respondToNext(send(channel(), 10, 60));
    }

    private double gaugeValue(String gauge) {
        List<Double> values = new ArrayList<>();
        limits.registerGauges((name, description, value) -> {
            if (name.equals(gauge)) {
                values.add(value.getAsDouble());
            }
        });
        assertThat(values).as(gauge).hasSize(1);
        return values.get(0);
    }

    private static final Metadata.Key<String> CLIENT_ID =
            Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER);

    private NettyChannelBuilder channelBuilder() {
        return NettyChannelBuilder.forAddress("127.0.0.1", server.getPort());
    }

    private ManagedChannel channel() {
        ManagedChannel channel = channelBuilder().usePlaintext().build();
        channels.add(channel);
        return channel;
    }

    private static Future<SendMessageResponse> send(ManagedChannel channel, int bodyBytes, int deadlineSeconds) {
        Metadata headers = new Metadata();
        headers.put(CLIENT_ID, "sender");
        return MessagingServiceGrpc.newFutureStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .withDeadlineAfter(deadlineSeconds, TimeUnit.SECONDS)
                .sendMessage(SendMessageRequest.newBuilder()
                        .addMessages(Message.newBuilder().setBody(ByteString.copyFrom(new byte[bodyBytes])))
                        .build());
    }
}
