package io.argosy.wire.auth;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.AuthBeginRequest;
import io.argosy.proto.v1.AuthBeginResponse;
import io.argosy.proto.v1.AuthFinishRequest;
import io.argosy.proto.v1.AuthFinishResponse;
import io.argosy.proto.v1.PeerAuthGrpc;
import io.argosy.wire.auth.ClusterSecret.ProofRole;
import io.argosy.wire.grpc.PeerChannels;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.grpc.UnaryResponseFuture;
import io.argosy.wire.tls.PeerTls;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The client side of the handshake in which two processes prove to each other that they know the cluster secret. A
 * handshake is valid only for the gRPC channel's current connection. After a reconnect, the next call fails with
 * UNAUTHENTICATED, and {@link PeerChannels} authenticates again.
 */
public final class PeerProver {

    private final ClusterSecret secret;
    private final PeerTls tls;
    private final String principal;
    private final SecureRandom random;
    private final Duration timeout;

    /** The latest authentication attempt of each channel. Guarded by the map itself. */
    private final Map<Channel, Handshake> handshakesByChannel = new WeakHashMap<>();

    private record Handshake(ProofScope scope, CompletableFuture<Void> done) {}

    /** Creates the client side of cluster-secret authentication, with a new self-signed TLS certificate. */
    public PeerProver(ClusterSecret secret, String principal, SecureRandom random, Duration timeout) {
        this(PeerCredentials.of(secret, random), principal, random, timeout);
    }

    /**
     * Creates the client side of cluster-secret authentication, with the given secret and TLS certificate.
     *
     * @param principal the caller's name for the server's logs and handlers, such as {@code g1/2} or {@code admin}
     * @param random the source of nonces
     * @param timeout the timeout for the whole handshake, which consists of two RPCs
     */
    public PeerProver(PeerCredentials credentials, String principal, SecureRandom random, Duration timeout) {
        if (principal.length() > PeerAuthenticator.PRINCIPAL_CHARS_MAX) {
            throw new IllegalArgumentException("principal of " + principal.length() + " characters");
        }
        this.secret = credentials.secret();
        this.tls = credentials.tls();
        this.principal = principal;
        this.random = random;
        this.timeout = timeout;
        secret.onChange(this::reauthenticate);
    }

    /**
     * Opens a TLS channel to a peer listener, with the settings of {@link PeerEndpoints#channelBuilder}.
     *
     * @param inboundBytesMax the maximum size of a received message
     */
    public ManagedChannel connect(InetSocketAddress peer, int inboundBytesMax) {
        return channelBuilder(peer, inboundBytesMax).build();
    }

    /** Returns a set of such channels that reconnect and authenticate when needed. The caller closes it. */
    public PeerChannels newPeerChannels(int inboundBytesMax) {
        return new PeerChannels(peer -> channelBuilder(peer, inboundBytesMax), this::authenticate);
    }

    /** Returns a builder for the channel that {@link #connect} opens. */
    public NettyChannelBuilder channelBuilder(InetSocketAddress peer, int inboundBytesMax) {
        NettyChannelBuilder channel = PeerEndpoints.channelBuilder(peer, inboundBytesMax);
        tls.enableTls(channel);
        return channel;
    }

    /**
     * Authenticates all open connections again after the cluster secret has changed. Otherwise, the servers would close
     * them when the old secret is removed.
     */
    private void reauthenticate() {
        Map<Channel, ProofScope> open = new HashMap<>();
        synchronized (handshakesByChannel) {
            handshakesByChannel.forEach((channel, handshake) -> {
                if (channel instanceof ManagedChannel managed
                        && !managed.isShutdown()
                        && managed.getState(false) == ConnectivityState.READY) {
                    open.put(managed, handshake.scope);
                }
            });
        }
        open.forEach((channel, scope) -> {
            // If the connection breaks meanwhile, its next call authenticates again.
            var _ = authenticate(channel, scope);
        });
    }

    /**
     * Authenticates with the cluster secret, after verifying that the server also knows the secret.
     *
     * @return a future that fails with status UNAUTHENTICATED if either side finds that the secrets differ
     */
    public CompletableFuture<Void> authenticate(Channel channel) {
        return authenticate(channel, ProofScope.TLS);
    }

    /** Like {@link #authenticate(Channel)}, for a channel without TLS. Only the server with this name accepts the proof. */
    public CompletableFuture<Void> authenticatePlaintext(Channel channel, String serverName) {
        return authenticate(channel, ProofScope.plaintextTo(serverName));
    }

    private CompletableFuture<Void> authenticate(Channel channel, ProofScope scope) {
        synchronized (handshakesByChannel) {
            // Run one handshake at a time per channel, because the server keeps only the latest challenge of a
            // connection.
            Handshake latest = handshakesByChannel.get(channel);
            CompletableFuture<Void> before = latest == null ? CompletableFuture.completedFuture(null) : latest.done;
            CompletableFuture<Void> next =
                    before.handle((done, failure) -> channel).thenCompose(same -> startHandshake(same, scope));
            handshakesByChannel.put(channel, new Handshake(scope, next));
            return next;
        }
    }

    private CompletableFuture<Void> startHandshake(Channel channel, ProofScope scope) {
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
        ByteString clientNonce = PeerAuthenticator.generateNonce(random);
        AuthBeginRequest begin = AuthBeginRequest.newBuilder()
                .setClientNonce(clientNonce)
                .setPrincipal(principal)
                .build();
        UnaryResponseFuture<AuthBeginResponse> begun = new UnaryResponseFuture<>();
        ClientCalls.asyncUnaryCall(channel.newCall(PeerAuthGrpc.getBeginMethod(), options), begin, begun);
        return begun.future().thenCompose(response -> finishHandshake(channel, scope, options, clientNonce, response));
    }

    private CompletableFuture<Void> finishHandshake(
            Channel channel, ProofScope scope, CallOptions options, ByteString clientNonce, AuthBeginResponse begun) {
        ByteString serverNonce = begun.getServerNonce();
        ClusterSecret now = secret.snapshot();
        List<ByteString> expected =
                now.computeHandshakeProofs(scope, ProofRole.SERVER, clientNonce, serverNonce, principal);
        List<ByteString> given = new ArrayList<>(List.of(begun.getServerProof()));
        given.addAll(begun.getMoreServerProofsList());
        int common = 0;
        while (common < expected.size() && !containsProof(given, expected.get(common))) {
            common++;
        }
        if (serverNonce.size() != PeerAuthenticator.NONCE_BYTES || common == expected.size()) {
            return CompletableFuture.failedFuture(Status.UNAUTHENTICATED
                    .withDescription("the cluster secrets of the two sides differ")
                    .asRuntimeException());
        }
        List<ByteString> proofs = new ArrayList<>(
                now.computeHandshakeProofs(scope, ProofRole.CLIENT, clientNonce, serverNonce, principal));
        AuthFinishRequest finish = AuthFinishRequest.newBuilder()
                // Older servers check only this one proof (HMAC). So use the proof for the cluster secret that both
                // sides are known to have.
                .setClientProof(proofs.remove(common))
                // A server accepts at most two proofs (HMACs) of a cluster secret, and the first is set above. Make the
                // second a proof of this process's newest other secret, which will still be valid after a rotation.
                .addAllMoreClientProofs(proofs.subList(Math.max(0, proofs.size() - 1), proofs.size()))
                .build();
        UnaryResponseFuture<AuthFinishResponse> finished = new UnaryResponseFuture<>();
        ClientCalls.asyncUnaryCall(channel.newCall(PeerAuthGrpc.getFinishMethod(), options), finish, finished);
        return finished.future().thenApply(response -> null);
    }

    private static boolean containsProof(List<ByteString> given, ByteString expected) {
        return given.stream().anyMatch(proof -> ClusterSecret.constantTimeEquals(expected, proof));
    }
}
