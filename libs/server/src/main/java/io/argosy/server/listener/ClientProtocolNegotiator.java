package io.argosy.server.listener;

import static io.argosy.server.listener.ConnectionLifecycleFilter.certificateIssuedMillis;
import static java.util.Objects.requireNonNull;

import io.argosy.wire.grpc.Http2FrameSizeUpgrade;
import io.argosy.wire.tls.TlsDetector;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.grpc.netty.ProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPipeline;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslClientHelloHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a new client connection uses TLS or plaintext, and gRPC or a {@link NonGrpcProtocol}, and installs
 * the matching Netty handlers. It also rejects the connection if the server or the client's address has too many
 * connections.
 */
final class ClientProtocolNegotiator implements ProtocolNegotiator {

    private static final String TLS_REQUIRED_TEXT =
            "this port accepts only TLS: switch TLS on in the client. client.tls is 'required' on the server";

    private final ClientPortTls serverTls;
    private final ClientLimits limits;
    private final Optional<NonGrpcProtocol> nonGrpcProtocol;
    private final ProtocolNegotiator plaintextNegotiator = InternalProtocolNegotiators.serverPlaintext();

    /**
     * Creates a negotiator for one client port.
     *
     * @param nonGrpcProtocol the protocol for clients that do not use gRPC
     */
    ClientProtocolNegotiator(ClientPortTls serverTls, ClientLimits limits, Optional<NonGrpcProtocol> nonGrpcProtocol) {
        this.serverTls = serverTls;
        this.limits = limits;
        this.nonGrpcProtocol = nonGrpcProtocol;
    }

    @Override
    public AsciiString scheme() {
        return plaintextNegotiator.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpcHandler) {
        return new ProtocolDetector(grpcHandler);
    }

    @Override
    public void close() {
        plaintextNegotiator.close();
    }

    private static final class TrackedConnection implements IdleConnectionTracker.Connection {

        private final Channel channel;
        private final Http2Connection http2;
        private volatile NonGrpcProtocol.@Nullable Handler nonGrpcHandler;

        TrackedConnection(Channel channel, Http2Connection http2) {
            this.channel = channel;
            this.http2 = http2;
        }

        @Override
        public int lastCallId() {
            NonGrpcProtocol.Handler others = nonGrpcHandler;
            return others == null ? http2.remote().lastStreamCreated() : others.lastCallId();
        }

        @Override
        public boolean hasCalls() {
            NonGrpcProtocol.Handler others = nonGrpcHandler;
            return others == null ? http2.numActiveStreams() > 0 : others.hasCalls();
        }

        @Override
        public void disconnect() {
            var _ = channel.close();
        }
    }

    private final class ProtocolDetector extends TlsDetector {

        private final GrpcHttp2ConnectionHandler grpcHandler;

        /** The reason why the connection is rejected, or empty if it is accepted. */
        private Optional<String> rejectionReason = Optional.empty();

        private @Nullable TrackedConnection tracked;
        private @Nullable Http2FrameSizeUpgrade frameSizeUpgrade;

        ProtocolDetector(GrpcHttp2ConnectionHandler grpcHandler) {
            this.grpcHandler = grpcHandler;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext channel) {
            ConnectionLimit connections = limits.connections();
            TrackedConnection come = new TrackedConnection(channel.channel(), grpcHandler.connection());
            tracked = come;
            frameSizeUpgrade = Http2FrameSizeUpgrade.prepareConnection(channel.channel(), grpcHandler);
            rejectionReason = admitOrReturnRejectionReason(channel.channel(), come);
            // Unlike an ordinary task, a scheduled one runs only after the thread has read from its sockets again.
            var unusedTimer =
                    channel.executor().schedule(connections::countCompletedLimitCheck, 0, TimeUnit.NANOSECONDS);
            if (rejectionReason.isEmpty()) {
                var _ = channel.channel().closeFuture().addListener(over -> connections.onConnectionClosed(come));
            } else if (connections.tryKeepOpenToSendRejection(channel.channel().remoteAddress())) {
                var _ = channel.channel().closeFuture().addListener(over -> connections.onRejectionSent());
                closeLater(channel);
            } else {
                come.disconnect();
            }
        }

        private Optional<String> admitOrReturnRejectionReason(Channel channel, TrackedConnection tracked) {
            PerAddressConnectionLimit addresses = limits.perAddressLimit();
            SocketAddress from = channel.remoteAddress();
            if (!addresses.tryOpen(from)) {
                return Optional.of(addresses.rejectionReason());
            }
            var _ = channel.closeFuture().addListener(over -> addresses.onConnectionClosed(from));
            return limits.connections().tryOpen(tracked)
                    ? Optional.empty()
                    : Optional.of(limits.connections().rejectionReason());
        }

        @Override
        protected void onDetected(ChannelHandlerContext channel, boolean encrypted) {
            if (rejectionReason.isPresent()) {
                reject(channel, encrypted, serverTls.context(), rejectionReason.get());
            } else if (!encrypted && serverTls.isRequired()) {
                reject(channel, false, serverTls.context(), TLS_REQUIRED_TEXT);
            } else {
                ProtocolNegotiator way =
                        encrypted ? InternalProtocolNegotiators.serverTls(serverTls.context()) : plaintextNegotiator;
                if (encrypted && nonGrpcProtocol.isPresent()) {
                    channel.pipeline().addAfter(channel.name(), null, new ClientHelloInspector(way));
                } else {
                    switchToGrpc(channel, way);
                }
            }
        }

        @Override
        protected boolean acceptRemoting(ChannelHandlerContext channel) {
            if (nonGrpcProtocol.isEmpty()) {
                return false;
            }
            switchToNonGrpc(
                    channel,
                    rejectionReason.or(
                            () -> serverTls.isRequired() ? Optional.of(TLS_REQUIRED_TEXT) : Optional.empty()));
            return true;
        }

        private void switchToGrpc(ChannelHandlerContext channel, ProtocolNegotiator negotiator) {
            requireNonNull(frameSizeUpgrade).allowLargeWrites();
            installNextHandler(channel, negotiator.newHandler(grpcHandler));
        }

        /**
         * Switches the connection to the non-gRPC protocol: removes gRPC's Netty handlers, which
         * would wait for HTTP/2, and installs that protocol's handler.
         */
        @SuppressWarnings("ReferenceEquality")
        private ClientConnection switchToNonGrpc(ChannelHandlerContext channel, Optional<String> reason) {
            ChannelPipeline pipeline = channel.pipeline();
            while (pipeline.last() != channel.handler()) {
                pipeline.removeLast();
            }
            ClientConnection connection = new ClientConnection(limits, null, () -> {});
            connection.onTransportReady(
                    channel.channel().remoteAddress(), channel.channel().localAddress());
            NonGrpcProtocol.Handler handler = nonGrpcProtocol.orElseThrow().handler(connection, reason);
            if (tracked != null) {
                tracked.nonGrpcHandler = handler;
            }
            pipeline.addLast(handler, new GrpcServerAdapter(handler));
            var _ = channel.channel().closeFuture().addListener(over -> connection.close());
            return connection;
        }

        /** Selects the protocol from the TLS ClientHello: gRPC clients send ALPN, and the others do not. */
        private final class ClientHelloInspector extends SslClientHelloHandler<Boolean> {

            private final ProtocolNegotiator grpcNegotiator;

            ClientHelloInspector(ProtocolNegotiator grpcNegotiator) {
                this.grpcNegotiator = grpcNegotiator;
            }

            @Override
            protected Future<Boolean> lookup(ChannelHandlerContext channel, @Nullable ByteBuf hello) {
                return channel.executor().newSucceededFuture(hello == null || TlsClientHelloParser.hasAlpn(hello));
            }

            @Override
            protected void onLookupComplete(ChannelHandlerContext channel, Future<Boolean> namesProtocols) {
                if (Boolean.TRUE.equals(namesProtocols.getNow())) {
                    switchToGrpc(channel, grpcNegotiator);
                } else {
                    ClientConnection connection = switchToNonGrpc(channel, Optional.empty());
                    SslHandler tls = serverTls.context().newHandler(channel.alloc());
                    channel.pipeline().addAfter(channel.name(), null, tls);
                    var _ = tls.handshakeFuture().addListener(done -> {
                        if (done.isSuccess()) {
                            SSLSession session = tls.engine().getSession();
                            String certificateUser =
                                    serverTls.certificateUser(session).orElse("");
                            connection.recordPeerIdentity(
                                    certificateUser, certificateIssuedMillis(session), false, false);
                        }
                    });
                }
                channel.pipeline().remove(this);
            }
        }

        @Override
        protected ProtocolNegotiationEvent onNegotiation(ProtocolNegotiationEvent event) {
            RequestFlowController flow = RequestFlowController.install(grpcHandler, limits);
            ClientConnection connection = new ClientConnection(limits, flow, requireNonNull(frameSizeUpgrade)::enable);
            EarlySendRejector.install(grpcHandler, flow, connection);
            return InternalProtocolNegotiationEvent.withAttributes(
                    event,
                    InternalProtocolNegotiationEvent.getAttributes(event).toBuilder()
                            .set(ClientConnection.KEY, connection)
                            .build());
        }
    }
}
