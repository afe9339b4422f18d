package io.argosy.server.listener;

import io.argosy.wire.grpc.NetworkBuffers;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/** The port for clients, with the transport settings of client-plane 1. */
public final class ClientPort {

    /** Largest message body. */
    public static final int BODY_BYTES_MAX = 4 << 20;

    /** Largest request that is looked into: a body with properties, names and everything else around it. */
    public static final int REQUEST_BYTES_MAX = BODY_BYTES_MAX + (1 << 20);

    /** The maximum number of messages in one request. */
    public static final int MESSAGES_MAX = 0xffff;

    /** The largest message that fits into the first flow-control window, which a client can send unsolicited. */
    public static final int UNSOLICITED_BYTES_MAX = RequestGate.WINDOW_BYTES - RequestGate.MESSAGE_HEADER_BYTES;

    /** The time in which the request of an unauthenticated caller must arrive. */
    public static final Duration UNAUTHENTICATED_REQUEST_MAX = Duration.ofSeconds(5);

    /**
     * A request that is too large is let in up to this size, so that the client can be told in a status of the
     * protocol. Beyond it, gRPC itself breaks the call off, which bounds the memory.
     */
    static final int INBOUND_BYTES_MAX = 16 << 20;

    /**
     * Our client pings every 10 s, C++ every 60 s without calls and Java every 300 s; gRPC's own limit would cut them
     * off.
     */
    private static final long PERMITTED_PING_SECONDS = PeerEndpoints.PERMITTED_PING_SECONDS;

    /** Finds clients whose host vanished; their connection would otherwise live for ever. */
    private static final long PING_SECONDS = 60;

    private static final long PING_ANSWER_SECONDS = 20;

    /**
     * gRPC logs each connection that breaks with its stack trace. Any program can send garbage to an open port, as
     * often as it likes, so these loggers are off. They are held here, because a logger without a reference forgets its
     * level.
     */
    private static final Logger BROKEN_CONNECTIONS =
            Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.NettyServerTransport.connections");

    /** The same for a client that leaves before it has read its answer, with a stack trace for each. */
    private static final Logger SERVER_HANDLER =
            Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.NettyServerHandler");

    /** The client has left, or its message was too long. */
    private static final Set<Http2Error> UNTOLD = Set.of(Http2Error.STREAM_CLOSED, Http2Error.ENHANCE_YOUR_CALM);

    private ClientPort() {}

    /**
     * A listener without services. Handlers run on network threads and must not block. There is no limit on the age
     * of a connection: clients keep theirs for days.
     *
     * @param limits shared by all ports for clients of one server
     */
    public static NettyServerBuilder builder(InetSocketAddress listen, ServerTls tls, ClientLimits limits) {
        return builder(listen, tls, limits, Optional.empty());
    }

    /** Limits a service that anyone may call, and that responds at once, as if every caller were unauthenticated. */
    public static ServerServiceDefinition withSmallRequests(BindableService service) {
        return ServerInterceptors.intercept(service, new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                ClientConnection.of(call).keepSmall();
                return next.startCall(call, headers);
            }
        });
    }

    /** @param second what the port takes beside gRPC */
    public static NettyServerBuilder builder(
            InetSocketAddress listen, ServerTls tls, ClientLimits limits, Optional<SecondProtocol> second) {
        BROKEN_CONNECTIONS.setLevel(Level.WARNING);
        SERVER_HANDLER.setFilter(record -> !(record.getThrown() instanceof Http2Exception.StreamException ended)
                || !UNTOLD.contains(ended.error()));
        return GzipRequests.install(NetworkBuffers.configure(NettyServerBuilder.forAddress(listen)))
                .directExecutor()
                .protocolNegotiator(new TlsOrPlaintext(tls, limits, second))
                .withOption(ChannelOption.RECVBUF_ALLOCATOR, new AcceptPace(limits.connections()::lookedAt))
                .addTransportFilter(new ConnectionFilter(tls))
                .intercept(new CertifiedUser())
                .flowControlWindow(RequestGate.WINDOW_BYTES)
                .maxInboundMessageSize(INBOUND_BYTES_MAX)
                .permitKeepAliveTime(PERMITTED_PING_SECONDS, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(PING_ANSWER_SECONDS, TimeUnit.SECONDS);
    }
}
