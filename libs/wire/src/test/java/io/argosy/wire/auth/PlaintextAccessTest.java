package io.argosy.wire.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.AuthBeginRequest;
import io.argosy.proto.v1.AuthFinishRequest;
import io.argosy.proto.v1.DescribeStoreRequest;
import io.argosy.proto.v1.DescribeStoreResponse;
import io.argosy.proto.v1.PeerAuthGrpc;
import io.argosy.proto.v1.RaftPeerGrpc;
import io.argosy.proto.v1.TellTimeRequest;
import io.argosy.wire.auth.ClusterSecret.ProofRole;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A listener named g1/1 that allows the method DescribeStore without TLS. */
class PlaintextAccessTest {

    private static final String SECRET_TEXT = "the right secret, long enough";
    private static final ClusterSecret SECRET = ClusterSecret.of(SECRET_TEXT.getBytes(UTF_8));
    private static final Optional<PlaintextAccess> ACCESS = Optional.of(
            new PlaintextAccess("g1/1", RaftPeerGrpc.getDescribeStoreMethod().getFullMethodName()));
    private static final ByteString CLIENT_NONCE = ByteString.copyFrom(new byte[PeerAuthenticator.NONCE_BYTES]);

    private final List<Server> servers = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();

    @AfterEach
    void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        servers.forEach(Server::shutdownNow);
    }

    @Test
    void plaintextCallerMustAuthenticateAndGetsOnlyTheAllowedMethod() throws IOException {
        ManagedChannel channel = plaintextChannel(start(SECRET, ACCESS));
        assertThatThrownBy(() -> principal(channel)).hasMessageContaining("UNAUTHENTICATED");

        prover(SECRET).authenticatePlaintext(channel, "g1/1").join();

        assertThat(principal(channel)).isEqualTo("g1/2");
        assertThatThrownBy(() -> RaftPeerGrpc.newBlockingStub(channel).tellTime(TellTimeRequest.getDefaultInstance()))
                .hasMessageContaining("TellTime requires TLS");
    }

    @Test
    void unauthenticatedCallerCannotMakeTheListenerDecompress() throws IOException {
        var stub = PeerAuthGrpc.newBlockingStub(plaintextChannel(start(SECRET, ACCESS)))
                .withCompression("gzip");
        var request = AuthBeginRequest.newBuilder()
                .setClientNonce(CLIENT_NONCE)
                .setPrincipal("g1/2")
                .build();

        assertThatThrownBy(() -> stub.begin(request)).hasMessageContaining("UNIMPLEMENTED");
    }

    @Test
    void unauthenticatedCallerCannotKeepManyCallsOpen() throws Exception {
        ManagedChannel channel = plaintextChannel(start(SECRET, ACCESS));
        var closed = new CompletableFuture<Status>();
        // gRPC holds back the headers of a unary call until its message follows, and sends those of a stream at once.
        var streamingBegin = PeerAuthGrpc.getBeginMethod().toBuilder()
                .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                .build();

        for (int i = 0; i < 400; i++) {
            channel.newCall(streamingBegin, CallOptions.DEFAULT)
                    .start(
                            new ClientCall.Listener<>() {
                                @Override
                                public void onClose(Status status, Metadata trailers) {
                                    closed.complete(status);
                                }
                            },
                            new Metadata());
        }

        assertThat(closed.get(15, TimeUnit.SECONDS).isOk()).isFalse();
    }

    @Test
    void listenerWithoutPlaintextAccessNamesTheSetting() throws IOException {
        ManagedChannel channel = plaintextChannel(start(SECRET, Optional.empty()));

        assertThatThrownBy(prover(SECRET).authenticatePlaintext(channel, "g1/1")::join)
                .hasMessageContaining("peer.plaintext, which must be set on both sides");
    }

    @Test
    void callerRejectsAServerWithAnotherSecretOrName() throws IOException {
        InetSocketAddress server = start(SECRET, ACCESS);
        PeerProver nonMember = prover(ClusterSecret.of("a wrong secret, long enough".getBytes(UTF_8)));

        assertThatThrownBy(nonMember.authenticatePlaintext(plaintextChannel(server), "g1/1")::join)
                .hasMessageContaining("UNAUTHENTICATED");
        assertThatThrownBy(prover(SECRET).authenticatePlaintext(plaintextChannel(server), "g1/3")::join)
                .hasMessageContaining("UNAUTHENTICATED");
    }

    @Test
    void proofIsValidOnlyForItsConnectionServerAndTransport() throws IOException {
        InetSocketAddress server = start(SECRET, ACCESS);
        ProofScope scope = ProofScope.plaintextTo("g1/1");
        ManagedChannel first = plaintextChannel(server);
        ByteString recorded = beginAndProve(first, scope);
        finish(first, recorded);

        ManagedChannel second = plaintextChannel(server);
        beginAndProve(second, scope);
        assertRejected(second, recorded);
        assertRejected(second, beginAndProve(second, ProofScope.plaintextTo("g1/3")));
        assertRejected(second, beginAndProve(second, ProofScope.TLS));
        ManagedChannel encrypted = prover(SECRET).connect(server, 1 << 20);
        channels.add(encrypted);
        assertRejected(encrypted, beginAndProve(encrypted, scope));
    }

    @Test
    void plaintextConnectionSurvivesASecretRotationOnlyIfItsCallerTakesPart(@TempDir Path directory)
            throws IOException {
        String next = "the next secret, long enough";
        Path file = Files.writeString(directory.resolve("secret"), SECRET_TEXT);
        ClusterSecret serverSecret = ClusterSecret.load(file);
        ClusterSecret callerSecret = ClusterSecret.load(file);
        InetSocketAddress server = start(serverSecret, ACCESS);
        ManagedChannel rotating = plaintextChannel(server);
        ManagedChannel outdated = plaintextChannel(server);
        PeerProver caller = prover(callerSecret);
        caller.authenticatePlaintext(rotating, "g1/1").join();
        prover(SECRET).authenticatePlaintext(outdated, "g1/1").join();
        Files.writeString(file, SECRET_TEXT + "\n---\n" + next);
        await().until(() -> {
            serverSecret.reload();
            callerSecret.reload();
            return serverSecret.secretCount() == 2 && callerSecret.secretCount() == 2;
        });
        caller.authenticatePlaintext(rotating, "g1/1").join();

        Files.writeString(file, next);

        await().untilAsserted(() -> {
            serverSecret.reload();
            assertThatThrownBy(() -> principal(outdated)).hasMessageContaining("UNAUTHENTICATED");
        });
        assertThat(principal(rotating)).isEqualTo("g1/2");
    }

    private static ByteString beginAndProve(ManagedChannel channel, ProofScope scope) {
        var begin = AuthBeginRequest.newBuilder().setClientNonce(CLIENT_NONCE).setPrincipal("g1/2");
        ByteString serverNonce =
                PeerAuthGrpc.newBlockingStub(channel).begin(begin.build()).getServerNonce();
        return SECRET.computeHandshakeProofs(scope, ProofRole.CLIENT, CLIENT_NONCE, serverNonce, "g1/2")
                .get(0);
    }

    private static void finish(ManagedChannel channel, ByteString proof) {
        var _ = PeerAuthGrpc.newBlockingStub(channel)
                .finish(AuthFinishRequest.newBuilder().setClientProof(proof).build());
    }

    private static void assertRejected(ManagedChannel channel, ByteString proof) {
        assertThatThrownBy(() -> finish(channel, proof)).hasMessageContaining("wrong cluster secret");
    }

    private InetSocketAddress start(ClusterSecret secret, Optional<PlaintextAccess> access) throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        NettyServerBuilder builder = PeerEndpoints.serverBuilder(new InetSocketAddress(loopback, 0), 1 << 20);
        new PeerAuthenticator(secret, new SecureRandom(), () -> 0).enableTlsAndAuthentication(builder, access);
        Server server = builder.addService(new PrincipalEcho()).build().start();
        servers.add(server);
        return new InetSocketAddress(loopback, server.getPort());
    }

    private ManagedChannel plaintextChannel(InetSocketAddress server) {
        ManagedChannel channel = PeerEndpoints.channelBuilder(server, 1 << 20).build();
        channels.add(channel);
        return channel;
    }

    private static PeerProver prover(ClusterSecret secret) {
        return new PeerProver(secret, "g1/2", new SecureRandom(), Duration.ofSeconds(60));
    }

    private static String principal(ManagedChannel channel) {
        return RaftPeerGrpc.newBlockingStub(channel)
                .describeStore(DescribeStoreRequest.getDefaultInstance())
                .getGroupName();
    }

    /** Returns the principal in place of a group name. */
    private static final class PrincipalEcho extends RaftPeerGrpc.RaftPeerImplBase {
        @Override
        public void describeStore(DescribeStoreRequest request, StreamObserver<DescribeStoreResponse> response) {
            response.onNext(DescribeStoreResponse.newBuilder()
                    .setGroupName(PeerAuthenticator.PRINCIPAL.get())
                    .build());
            response.onCompleted();
        }
    }
}
