package io.argosy.wire.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.AuthFinishRequest;
import io.argosy.proto.v1.DescribeStoreRequest;
import io.argosy.proto.v1.DescribeStoreResponse;
import io.argosy.proto.v1.PeerAuthGrpc;
import io.argosy.proto.v1.RaftPeerGrpc;
import io.argosy.wire.grpc.MarshallerOverrides;
import io.argosy.wire.grpc.PeerChannels;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerAuthTest {

    private static final ClusterSecret SECRET = secret("the right secret, long enough");

    private Server server = start(SECRET);
    private ManagedChannel channel = connect();

    @BeforeEach
    void open() {
        assertThat(server.isShutdown()).isFalse();
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    private static ClusterSecret secret(String text) {
        return ClusterSecret.of(text.getBytes(StandardCharsets.UTF_8));
    }

    private static Server start(ClusterSecret secret) {
        NettyServerBuilder builder =
                PeerEndpoints.serverBuilder(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1 << 20);
        new PeerAuthenticator(secret, new SecureRandom(), System::nanoTime).enableTlsAndAuthentication(builder);
        builder.addService(MarshallerOverrides.withAliasingMarshaller(new Echo().bindService()));
        try {
            return builder.build().start();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private ManagedChannel connect() {
        return prover(SECRET)
                .connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort()), 1 << 20);
    }

    private static PeerProver prover(ClusterSecret secret) {
        return new PeerProver(secret, "g1/2", new SecureRandom(), Duration.ofSeconds(60));
    }

    /** Tells the principal in place of a group name. */
    private static final class Echo extends RaftPeerGrpc.RaftPeerImplBase {
        @Override
        public void describeStore(DescribeStoreRequest request, StreamObserver<DescribeStoreResponse> response) {
            assertThat(PeerAuthenticator.REMOTE_ADDRESS.get()).isInstanceOf(InetSocketAddress.class);
            response.onNext(DescribeStoreResponse.newBuilder()
                    .setGroupName(PeerAuthenticator.PRINCIPAL.get())
                    .build());
            response.onCompleted();
        }
    }

    private String principal() {
        return RaftPeerGrpc.newBlockingStub(channel)
                .describeStore(DescribeStoreRequest.getDefaultInstance())
                .getGroupName();
    }

    private static Status.Code codeOf(Throwable failure) {
        Throwable cause = failure.getCause() == null ? failure : failure.getCause();
        return Status.fromThrowable(cause).getCode();
    }

    @Test
    void authenticatedConnectionIsServedWithItsPrincipal() {
        prover(SECRET).authenticate(channel).join();

        assertThat(principal()).isEqualTo("g1/2");
    }

    @Test
    void unauthenticatedConnectionIsRejected() {
        assertThatThrownBy(this::principal)
                .isInstanceOf(StatusRuntimeException.class)
                .satisfies(failure -> assertThat(codeOf(failure)).isEqualTo(Status.Code.UNAUTHENTICATED));
    }

    @Test
    void wrongSecretIsRejectedWithoutLeakingTheRealSecret() {
        assertThatThrownBy(() -> prover(secret("a wrong secret, long enough"))
                        .authenticate(channel)
                        .join())
                .hasMessageContaining("cluster secrets of the two sides differ")
                .satisfies(failure -> assertThat(codeOf(failure)).isEqualTo(Status.Code.UNAUTHENTICATED));
        assertThatThrownBy(this::principal).hasMessageContaining("UNAUTHENTICATED");
    }

    @Test
    void forgedProofIsRejectedAndAChallengeIsSingleUse() {
        PeerAuthGrpc.PeerAuthBlockingStub stub = PeerAuthGrpc.newBlockingStub(channel);
        AuthFinishRequest forged = AuthFinishRequest.newBuilder()
                .setClientProof(ByteString.copyFrom(new byte[32]))
                .build();
        assertThatThrownBy(() -> stub.finish(forged)).hasMessageContaining("FAILED_PRECONDITION");
        stub.begin(io.argosy.proto.v1.AuthBeginRequest.newBuilder()
                .setClientNonce(ByteString.copyFrom(new byte[32]))
                .setPrincipal("x")
                .build());

        assertThatThrownBy(() -> stub.finish(forged)).hasMessageContaining("wrong cluster secret");
        assertThatThrownBy(() -> stub.finish(forged)).hasMessageContaining("FAILED_PRECONDITION");
        assertThatThrownBy(this::principal).hasMessageContaining("UNAUTHENTICATED");
    }

    @Test
    void proofCannotBeReplayedOnAnotherConnection() {
        prover(SECRET).authenticate(channel).join();
        channel.shutdownNow();
        channel = connect();

        assertThatThrownBy(this::principal).hasMessageContaining("UNAUTHENTICATED");
    }

    @Test
    void callRejectedAsUnauthenticatedIsRetriedAfterAHandshake() {
        PeerProver prover = prover(SECRET);
        AtomicInteger handshakes = new AtomicInteger();
        // Skipping the first handshake has the same effect as a reconnect right after it.
        try (PeerChannels channels = new PeerChannels(
                peer -> prover.channelBuilder(peer, 1 << 20),
                opened -> handshakes.incrementAndGet() == 1
                        ? CompletableFuture.completedFuture(null)
                        : prover.authenticate(opened))) {
            var response = channels.call(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort()),
                    RaftPeerGrpc.getDescribeStoreMethod(),
                    DescribeStoreRequest.getDefaultInstance(),
                    Duration.ofSeconds(60));

            assertThat(response.join().getGroupName()).isEqualTo("g1/2");
        }
    }

    @Test
    void malformedInputDoesNotAffectOtherConnections() throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort())) {
            socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n\0\1\2garbage".getBytes(StandardCharsets.US_ASCII));
            socket.getOutputStream().flush();
            assertThat(socket.getInputStream().readAllBytes()).isNotNull();
        }

        prover(SECRET).authenticate(channel).join();
        assertThat(principal()).isEqualTo("g1/2");
    }

    @Test
    void everySecretInAFileWithAByteOrderMarkIsAccepted(@TempDir Path directory) throws IOException {
        String one = "the secret of before, long enough";
        String next = "the next secret, long enough";
        PeerProver marked = prover(
                ClusterSecret.load(Files.writeString(directory.resolve("both"), "\uFEFF" + one + "\n---\n" + next)));

        for (String known : new String[] {"\uFEFF" + one, one, next}) {
            close();
            server = start(secret(known));
            channel =
                    marked.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort()), 1 << 20);
            marked.authenticate(channel).join();

            assertThat(principal()).isEqualTo("g1/2");
        }
    }

    @Test
    void secretHasAMinimumLengthAndIsNeverPrinted(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), "0123456789abcdef\n");

        ClusterSecret loaded = ClusterSecret.load(file);

        assertThat(loaded.deriveKeys("x").get(0))
                .isEqualTo(secret("0123456789abcdef").deriveKeys("x").get(0));
        assertThat(loaded.toString()).doesNotContain("0123");
        assertThatThrownBy(() -> secret("short")).isInstanceOf(IllegalArgumentException.class);
        Files.writeString(file, "short\n");
        assertThatThrownBy(() -> ClusterSecret.load(file)).hasMessageContaining("secret has 5 bytes");
    }

    @Test
    void rawMethodReceivesTheUnparsedMessageBytes() throws IOException {
        DescribeStoreResponse stored =
                DescribeStoreResponse.newBuilder().setGroupName("raw").build();
        ServerServiceDefinition service = MarshallerOverrides.withRawMethods(
                new Echo().bindService(),
                Map.of(RaftPeerGrpc.getDescribeStoreMethod(), ServerCalls.asyncUnaryCall((request, response) -> {
                    response.onNext(request.isEmpty() ? stored.toByteString() : request);
                    response.onCompleted();
                })));
        Server raw = PeerEndpoints.serverBuilder(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1 << 20)
                .addService(service)
                .build()
                .start();
        ManagedChannel toRaw = PeerEndpoints.channelBuilder(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), raw.getPort()), 1 << 20)
                .build();
        try {
            DescribeStoreResponse parsed = ClientCalls.blockingUnaryCall(
                    toRaw,
                    MarshallerOverrides.withAliasingMarshaller(RaftPeerGrpc.getDescribeStoreMethod()),
                    io.grpc.CallOptions.DEFAULT,
                    DescribeStoreRequest.getDefaultInstance());
            ByteString bytes = ClientCalls.blockingUnaryCall(
                    toRaw,
                    MarshallerOverrides.withRawBytesMarshaller(RaftPeerGrpc.getDescribeStoreMethod()),
                    io.grpc.CallOptions.DEFAULT,
                    ByteString.EMPTY);

            assertThat(parsed).isEqualTo(stored);
            assertThat(bytes).isEqualTo(stored.toByteString());
        } finally {
            toRaw.shutdownNow();
            raw.shutdownNow();
        }
    }
}
