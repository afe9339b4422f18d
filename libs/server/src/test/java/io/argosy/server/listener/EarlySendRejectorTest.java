package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.HeartbeatRequest;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.MessagingServiceGrpc.MessagingServiceBlockingStub;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.Status;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.Statuses;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class EarlySendRejectorTest {

    private static final int BUDGET_BYTES = 64 << 20;

    private final ClientLimits limits = ClientLimits.of(BUDGET_BYTES, BUDGET_BYTES, 100);
    private final List<ClientConnection> handledCalls = new CopyOnWriteArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private volatile boolean overloaded = true;
    private Server server;
    private MessagingServiceBlockingStub client;

    @BeforeEach
    void markConnection() throws Exception {
        server = TestListeners.startMessaging(
                limits,
                call -> {
                    handledCalls.add(call.connection());
                    call.reject(Code.OK, "done");
                },
                (call, headers) -> new ServerCall.Listener<ByteString>() {},
                () -> 0);
        client = connect();
        assertThat(send(client, 1).getCode()).isEqualTo(Code.OK);
        handledCalls.get(0).overloadGuard().onRejected(1, 0, () -> 0, timeoutNanos -> overloaded);
    }

    @AfterEach
    void stop() throws Exception {
        channels.forEach(ManagedChannel::shutdownNow);
        assertThat(server.shutdownNow().awaitTermination(60, TimeUnit.SECONDS)).isTrue();
    }

    /** Together, the sends exceed the connection's flow-control window, and there is no memory for them. */
    @Test
    void sendsOfAnySizeAreRejectedWithoutTheHandlerAndAreCounted() {
        limits.requestBudget().forceReserve(BUDGET_BYTES);
        List<Integer> sizes = List.of(0, 32 << 10, 4 << 20, 4 << 20, 4 << 20);
        for (int size : sizes) {
            Status status = send(client, size);
            assertThat(status.getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
            assertThat(status)
                    .as("older followers read the text")
                    .isEqualTo(
                            Statuses.of(
                                    Code.TOO_MANY_REQUESTS,
                                    ErrorReason.OVERLOADED,
                                    "the broker is overloaded and cannot store the message in time; nothing was stored, send more slowly"));
        }

        assertThat(handledCalls).hasSize(1);
        assertThat(limits.loadShedding().rejectedSends()).isEqualTo(1 + sizes.size());
    }

    @Test
    void otherCallsOtherConnectionsAndLaterSendsAreHandled() {
        assertThat(client.heartbeat(HeartbeatRequest.getDefaultInstance())
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.OK);
        assertThat(send(connect(), 1).getCode()).isEqualTo(Code.OK);

        overloaded = false;

        assertThat(send(client, 1).getCode()).isEqualTo(Code.OK);
    }

    @Test
    void connectionOfAForwardingServerIsExempt() {
        Metadata forwarded = new Metadata();
        forwarded.put(ClientHeaders.FORWARDED, "true");
        var _ = client.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(forwarded))
                .heartbeat(HeartbeatRequest.getDefaultInstance());

        assertThat(send(client, 1).getCode()).isEqualTo(Code.OK);
    }

    private MessagingServiceBlockingStub connect() {
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                .usePlaintext()
                .build();
        channels.add(channel);
        Metadata headers = new Metadata();
        headers.put(ClientHeaders.headerKey("x-mq-client-id"), "producer");
        return MessagingServiceGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .withDeadlineAfter(60, TimeUnit.SECONDS);
    }

    private static Status send(MessagingServiceBlockingStub stub, int bodyBytes) {
        return stub.sendMessage(SendMessageRequest.newBuilder()
                        .addMessages(Message.newBuilder().setBody(ByteString.copyFrom(new byte[bodyBytes])))
                        .build())
                .getStatus();
    }
}
