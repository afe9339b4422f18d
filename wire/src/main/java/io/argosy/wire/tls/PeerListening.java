package io.argosy.wire.tls;

import io.argosy.wire.grpc.LargeFrames;
import io.grpc.Attributes;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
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
 * A listener for servers of the cluster and its tools: TLS alone, and little of {@link Strangers}. A caller is one
 * until it has shown that it knows the cluster's secret: with the mark on its certificate, or else with the proof that
 * follows. An authority may sign for others as well.
 */
final class PeerListening implements InternalProtocolNegotiator.ProtocolNegotiator {

    private static final String TLS_ONLY = "this port takes TLS only: it is for the servers of a cluster and for"
            + " 'argosy', and not for clients. A program that speaks no TLS here is too old";

    private static final int REASON_CHARS_MAX = 300;

    private static final Attributes.Key<Strangers.Caller> CALLER = Attributes.Key.create("argosy-peer");
    private static final Attributes.Key<LargeFrames> LARGE_FRAMES = Attributes.Key.create("argosy-large-frames");

    private final Supplier<SslContext> context;
    private final Predicate<SSLSession> isMarked;
    private final BiConsumer<SocketAddress, String> refusals;
    private final Strangers strangers = new Strangers();

    /**
     * @param context for a connection that begins now
     * @param isMarked whether the caller's certificate was made with the cluster's secret
     */
    PeerListening(
            Supplier<SslContext> context, Predicate<SSLSession> isMarked, BiConsumer<SocketAddress, String> refusals) {
        this.context = context;
        this.isMarked = isMarked;
        this.refusals = refusals;
    }

    static Runnable endOf(Attributes attributes) {
        return callerOf(attributes)::end;
    }

    /** The caller has proved that it knows the cluster's secret. */
    static void proved(Attributes attributes) {
        callerOf(attributes).isKnown();
        Objects.requireNonNull(attributes.get(LARGE_FRAMES)).enable();
    }

    private static Strangers.Caller callerOf(Attributes attributes) {
        Strangers.Caller caller = attributes.get(CALLER);
        if (caller == null) {
            throw new IllegalStateException("the listener does not know its connections");
        }
        return caller;
    }

    /** The cause that says most: those around it only tell that there was one. */
    private static String reason(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null && !(cause instanceof CertificateException)) {
            cause = cause.getCause();
        }
        String text = cause.getMessage() == null ? cause.toString() : cause.getMessage();
        // A stranger's certificate may be cited in it.
        String shown = text.replaceAll("[^\\x20-\\x7e]", "?");
        return "the TLS handshake failed: " + shown.substring(0, Math.min(REASON_CHARS_MAX, shown.length()));
    }

    @Override
    public AsciiString scheme() {
        return InternalProtocolNegotiators.serverTls(context.get()).scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpcHandler) {
        return new Newcomer(grpcHandler);
    }

    /** It holds nothing. */
    @Override
    public void close() {}

    private final class Newcomer extends FirstByte {

        private final GrpcHttp2ConnectionHandler grpcHandler;
        private final Strangers.Caller caller = strangers.arrive();
        private @Nullable LargeFrames largeFrames;

        Newcomer(GrpcHttp2ConnectionHandler grpcHandler) {
            this.grpcHandler = grpcHandler;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext channel) {
            largeFrames = LargeFrames.prepare(channel.channel(), grpcHandler);
            channel.pipeline().addFirst(caller);
        }

        @Override
        protected ProtocolNegotiationEvent begun(ProtocolNegotiationEvent event) {
            return InternalProtocolNegotiationEvent.withAttributes(
                    event,
                    InternalProtocolNegotiationEvent.getAttributes(event).toBuilder()
                            .set(CALLER, caller)
                            .set(LARGE_FRAMES, Objects.requireNonNull(largeFrames))
                            .build());
        }

        @Override
        protected void decided(ChannelHandlerContext channel, boolean encrypted) {
            SslContext now = context.get();
            if (!encrypted) {
                refusals.accept(channel.channel().remoteAddress(), "it does not use TLS");
                turnAway(channel, false, now, TLS_ONLY);
                return;
            }
            letIn(
                    channel,
                    InternalProtocolNegotiators.serverTls(new StreamingTlsContext(now))
                            .newHandler(grpcHandler));
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            SocketAddress address = channel.channel().remoteAddress();
            var unused = tls.handshakeFuture().addListener(handshake -> {
                if (!handshake.isSuccess()) {
                    refusals.accept(address, reason(handshake.cause()));
                } else if (isMarked.test(tls.engine().getSession())) {
                    caller.isKnown();
                }
            });
        }
    }
}
