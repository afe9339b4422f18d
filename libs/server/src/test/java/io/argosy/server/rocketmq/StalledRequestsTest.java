package io.argosy.server.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.ClientPortTls;
import io.argosy.server.listener.TestListeners;
import io.argosy.server.listener.UnreadResponseCounter;
import io.argosy.wire.StalledStreams;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.Statuses;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A caller that opens calls and never finishes their requests does not keep other callers out. */
final class StalledRequestsTest {

    private static final int BUDGET_BYTES = 32 << 20;
    private static final int RESPONSE_BUDGET_BYTES = 10 << 20;
    private static final int STREAMS = 2_000;

    /** Logs a stack trace for each oversized request. */
    private static final Logger STREAM_LOG = Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.NettyServerStream");

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String SEND_METHOD =
            MessagingServiceGrpc.getSendMessageMethod().getFullMethodName();

    private final ClientLimits limits = ClientLimits.of(BUDGET_BYTES, RESPONSE_BUDGET_BYTES, 100);
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws Exception {
        ClientPortTls tls = TestListeners.selfSignedTls();
        ClientGrpcServiceFactory plane = new ClientGrpcServiceFactory(
                StalledRequestsTest::authenticate, () -> Namespaces.NONE, InstantSource.system(), System::nanoTime);
        server = TestListeners.start(
                tls, limits, plane.messagingService(call -> call.respond(Statuses.OK), (call, headers) -> {
                    ClientConnection.of(call).enableStreamMessageReceiveTimeout();
                    call.request(1);
                    return new ServerCall.Listener<>() {};
                }));
        channel = NettyChannelBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort()))
                .usePlaintext()
                .build();
    }

    @AfterEach
    void stop() throws InterruptedException {
        STREAM_LOG.setLevel(null);
        channel.shutdownNow();
        server.shutdownNow().awaitTermination(60, TimeUnit.SECONDS);
    }

    /** The client id says how the caller is admitted. */
    private static HeaderAuthResult authenticate(ClientHeaders headers) {
        return switch (headers.clientId()) {
            case "open" -> HeaderAuthResult.OPEN;
            case "unverified" -> HeaderAuthResult.UNVERIFIED;
            case "keyless" ->
                new HeaderAuthResult(
                        AuthenticationResult.NONE, true, Optional.of(Statuses.of(Code.UNAUTHORIZED, "no key")));
            default -> new HeaderAuthResult(new AuthenticationResult(headers.clientId(), ""), false, Optional.empty());
        };
    }

    private Code send(String caller, int bodyBytes) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), caller);
        return MessagingServiceGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .withDeadlineAfter(TIMEOUT)
                .sendMessage(SendMessageRequest.newBuilder()
                        .addMessages(Message.newBuilder().setBody(ByteString.copyFrom(new byte[bodyBytes])))
                        .build())
                .getStatus()
                .getCode();
    }

    /** Sizes on both sides of the flow-control window and of the limit for small reservations. */
    @ParameterizedTest
    @CsvSource({
        "keyless, 60000",
        "keyless, 65533",
        "keyless, 4000000",
        "tenant, 60000",
        "tenant, 65533",
        "tenant, 4000000",
        "open, 60000",
        "open, 65533",
        "unverified, 60000",
        "unverified, 65533",
        "unverified, 4000000"
    })
    void stalledCallsDoNotBlockSendsOfAnotherUser(String caller, int announcedBytes) throws Exception {
        try (StalledStreams stalled = new StalledStreams(server.getPort())) {
            stalled.openResponseFlowControlWindow();
            for (int i = 0; i < STREAMS; i++) {
                stalled.openStalledCall(SEND_METHOD, Map.of("x-mq-client-id", caller), announcedBytes);
            }
            await().until(() -> stalled.endedStreams() > STREAMS / 2);

            assertThat(send("shop", 1)).isEqualTo(Code.OK);
            assertThat(send("shop", ClientListenerFactory.BODY_BYTES_MAX)).isEqualTo(Code.OK);
            assertThat(send("unverified", 1)).isEqualTo(Code.OK);
            assertThat(limits.requestBudget().usedBytes())
                    .isLessThanOrEqualTo(BUDGET_BYTES * 9L / 16 + ClientListenerFactory.REQUEST_BYTES_MAX);
        }
        await().until(() -> limits.requestBudget().usedBytes() == 0);
    }

    @Test
    void stalledUnauthenticatedCallsAreClosedAndUseNoRequestMemory() throws Exception {
        String telemetry = MessagingServiceGrpc.getTelemetryMethod().getFullMethodName();
        try (StalledStreams stalled = new StalledStreams(server.getPort())) {
            for (int i = 0; i < 100; i++) {
                stalled.openStalledCall(SEND_METHOD, Map.of("x-mq-client-id", "keyless"));
                stalled.openStalledCall(SEND_METHOD, Map.of("x-mq-client-id", "keyless"), 60_000);
                stalled.openStalledCall(telemetry, Map.of(), 60_000);
            }
            await().until(() -> stalled.endedStreams() > 150);
            assertThat(limits.requestBudget().usedBytes()).isZero();

            await().until(() -> stalled.endedStreams() == 300);
        }
    }

    @Test
    void openStreamsAreLimitedForACallerThatReadsNoResponses() throws Exception {
        STREAM_LOG.setLevel(Level.SEVERE);
        int streamsMax = RESPONSE_BUDGET_BYTES / UnreadResponseCounter.MEMORY_PER_STREAM_BYTES;
        try (StalledStreams stalled = new StalledStreams(server.getPort())) {
            for (int i = 0; i < streamsMax + STREAMS; i++) {
                stalled.openStalledCall(SEND_METHOD, Map.of("x-mq-client-id", "tenant"), Integer.MAX_VALUE);
            }

            await().until(() -> stalled.endedStreams() >= STREAMS - 1);
            assertThat(send("shop", 1)).isEqualTo(Code.OK);
        }
    }

    @Test
    void largeRequestWithoutAnAccessKeyIsRejectedWithAReason() {
        assertThat(send("keyless", 1 << 20)).isEqualTo(Code.UNAUTHORIZED);
    }

    @Test
    void secondRequestOnOneCallIsRejectedAtItsFirstBytes() throws Exception {
        try (StalledStreams stalled = new StalledStreams(server.getPort())) {
            stalled.openStalledCall(SEND_METHOD, Map.of("x-mq-client-id", "tenant"), 0, 16_000_000);

            await().until(() -> stalled.endedStreams() == 1);
        }
    }
}
