package io.argosy.wire.tls;

import static io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators.serverPlaintext;
import static io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators.serverTls;

import io.argosy.wire.grpc.Http2FrameSizeUpgrade;
import io.argosy.wire.tls.PreAuthConnectionLimiter.ConnectionGuard;
import io.grpc.Attributes;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.ProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import java.net.SocketAddress;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The protocol negotiator of the port for other servers and tools. It normally requires TLS, and applies the limits of
 * {@link PreAuthConnectionLimiter} until the caller has proved that it knows the cluster secret. The proof is either a
 * certificate derived from that secret, or a challenge-response exchange after the handshake. A CA-issued certificate
 * alone is not enough, because the CA may also sign for other parties.
 */
final class PeerTlsNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {

    private static final String TLS_REQUIRED_TEXT =
            "this port takes TLS only: it is for the servers of a cluster and for"
                    + " 'argosy', and not for clients. A server or CLI that connects without TLS must be upgraded,"
                    + " unless it is a replica with peer.plaintext, which must be set on both sides";

    private static final int REASON_CHARS_MAX = 300;

    private static final Attributes.Key<ConnectionGuard> GUARD_KEY = Attributes.Key.create("argosy-peer");
    private static final Attributes.Key<Http2FrameSizeUpgrade> FRAME_SIZE_UPGRADE_KEY =
            Attributes.Key.create("argosy-large-frames");

    private final Supplier<SslContext> context;
    private final boolean acceptsPlaintext;
    private final Predicate<SSLSession> usesClusterSecretCertificate;
    private final BiConsumer<SocketAddress, String> rejectionListener;
    private final PreAuthConnectionLimiter preAuthLimiter = new PreAuthConnectionLimiter();

    /**
     * @param context supplies the current TLS context for each new connection
     * @param usesClusterSecretCertificate tests whether the caller presented a certificate derived from the cluster secret
     */
    PeerTlsNegotiator(
            Supplier<SslContext> context,
            boolean acceptsPlaintext,
            Predicate<SSLSession> usesClusterSecretCertificate,
            BiConsumer<SocketAddress, String> rejectionListener) {
        this.context = context;
        this.acceptsPlaintext = acceptsPlaintext;
        this.usesClusterSecretCertificate = usesClusterSecretCertificate;
        this.rejectionListener = rejectionListener;
    }

    static Runnable connectionCloserOf(Attributes attributes) {
        return guardOf(attributes)::disconnect;
    }

    /**
     * Marks a connection as authenticated, after its caller has proved that it knows the cluster secret. This lifts the
     * limits on lifetime and received bytes that apply to unauthenticated connections.
     */
    static void markAuthenticated(Attributes attributes) {
        guardOf(attributes).markAuthenticated();
        Objects.requireNonNull(attributes.get(FRAME_SIZE_UPGRADE_KEY)).enableForPeer();
    }

    private static ConnectionGuard guardOf(Attributes attributes) {
        ConnectionGuard caller = attributes.get(GUARD_KEY);
        if (caller == null) {
            throw new IllegalStateException("the listener does not know its connections");
        }
        return caller;
    }

    /**
     * Describes a handshake failure by its certificate error or root cause, because the wrapping exceptions add no
     * information.
     */
    private static String describeFailure(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null && !(cause instanceof CertificateException)) {
            cause = cause.getCause();
        }
        String text = cause.getMessage() == null ? cause.toString() : cause.getMessage();
        // Replace unprintable characters, because the error message may quote an untrusted certificate.
        String shown = text.replaceAll("[^\\x20-\\x7e]", "?");
        return "the TLS handshake failed: " + shown.substring(0, Math.min(REASON_CHARS_MAX, shown.length()));
    }

    @Override
    public AsciiString scheme() {
        return serverTls(context.get()).scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpcHandler) {
        return new PeerProtocolDetector(grpcHandler);
    }

    /** Does nothing, because the negotiator holds no resources. */
    @Override
    public void close() {}

    private final class PeerProtocolDetector extends TlsDetector {

        private final GrpcHttp2ConnectionHandler grpcHandler;
        private final ConnectionGuard connectionGuard = preAuthLimiter.newGuard();
        private @Nullable Http2FrameSizeUpgrade frameSizeUpgrade;

        PeerProtocolDetector(GrpcHttp2ConnectionHandler grpcHandler) {
            this.grpcHandler = grpcHandler;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext channel) {
            frameSizeUpgrade = Http2FrameSizeUpgrade.prepareConnection(channel.channel(), grpcHandler);
            frameSizeUpgrade.allowLargeWrites();
            channel.pipeline().addFirst(connectionGuard);
        }

        @Override
        protected ProtocolNegotiationEvent onNegotiation(ProtocolNegotiationEvent event) {
            Attributes attributes = InternalProtocolNegotiationEvent.getAttributes(event).toBuilder()
                    .set(GUARD_KEY, connectionGuard)
                    .set(FRAME_SIZE_UPGRADE_KEY, Objects.requireNonNull(frameSizeUpgrade))
                    .build();
            return InternalProtocolNegotiationEvent.withAttributes(event, attributes);
        }

        @Override
        protected void onDetected(ChannelHandlerContext channel, boolean encrypted) {
            SslContext now = context.get();
            if (!encrypted && acceptsPlaintext) {
                if (connectionGuard.admitPlaintext()) {
                    installNextHandler(channel, serverPlaintext().newHandler(grpcHandler));
                }
                return;
            }
            if (!encrypted) {
                rejectionListener.accept(
                        channel.channel().remoteAddress(),
                        "it does not use TLS; if it is a replica, only it has peer.plaintext");
                reject(channel, false, now, TLS_REQUIRED_TEXT);
                return;
            }
            installNextHandler(
                    channel, serverTls(new BulkDecryptTlsContext(now)).newHandler(grpcHandler));
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            SocketAddress address = channel.channel().remoteAddress();
            var _ = tls.handshakeFuture().addListener(handshake -> {
                if (!handshake.isSuccess()) {
                    rejectionListener.accept(address, describeFailure(handshake.cause()));
                } else if (usesClusterSecretCertificate.test(tls.engine().getSession())) {
                    connectionGuard.markAuthenticated();
                }
            });
        }
    }
}
