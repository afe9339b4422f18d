package io.argosy.wire.grpc;

import io.argosy.wire.access.BearerTokens;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Configures the gRPC listeners and channels between the processes of a cluster, with a direct executor and large
 * flow-control windows. They use plaintext until {@code wire.auth} adds TLS.
 */
public final class PeerEndpoints {

    /** The receive window of one connection, large enough for two peers to saturate a local network. */
    public static final int FLOW_CONTROL_WINDOW_BYTES = 8 << 20;

    private static final long KEEP_ALIVE_SECONDS = 10;

    /**
     * The shortest interval at which a server allows keepalive pings. It is half of the interval that clients use, to
     * allow for clock drift, because a gRPC server closes a connection after the third early ping.
     */
    public static final long PERMITTED_PING_INTERVAL_SECONDS = KEEP_ALIVE_SECONDS / 2;

    private PeerEndpoints() {}

    /**
     * Returns a builder for a listener, to which the caller adds authentication and services. Handlers run on network
     * threads and must not block.
     *
     * @param inboundBytesMax the maximum size of a received message
     */
    public static NettyServerBuilder serverBuilder(InetSocketAddress listen, int inboundBytesMax) {
        return NetworkBuffers.configure(NettyServerBuilder.forAddress(listen))
                .directExecutor()
                .initialFlowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(inboundBytesMax)
                .maxInboundMetadataSize(BearerTokens.HEADERS_BYTES_MAX) // Followers forward their clients' tokens.
                .permitKeepAliveTime(PERMITTED_PING_INTERVAL_SECONDS, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
    }

    /**
     * Starts each call in gRPC's root context. Otherwise, a call made while serving a request would be canceled when
     * that request ends.
     */
    private static final class RootContextInterceptor implements ClientInterceptor {
        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            // Switch to the root context for both newCall and start, because each of them captures the current gRPC
            // context.
            return new SimpleForwardingClientCall<>(inRootContext(() -> next.newCall(method, options))) {
                @Override
                public void start(Listener<A> responses, Metadata headers) {
                    Context.ROOT.run(() -> super.start(responses, headers));
                }
            };
        }

        private static <T> T inRootContext(Supplier<T> made) {
            Context before = Context.ROOT.attach();
            try {
                return made.get();
            } finally {
                Context.ROOT.detach(before);
            }
        }
    }

    /**
     * Returns a builder for a gRPC channel to another process of the cluster, with one connection at a time. A call
     * made while serving a request is not canceled when that request ends. Callbacks run on network threads and must
     * not block.
     *
     * @param inboundBytesMax the maximum size of a received message
     */
    public static NettyChannelBuilder channelBuilder(InetSocketAddress peer, int inboundBytesMax) {
        NettyChannelBuilder builder = peer.isUnresolved()
                ? UnderscoreHostChannels.builderFor(peer.getHostString(), peer.getPort())
                : NettyChannelBuilder.forAddress(peer);
        return NetworkBuffers.configure(builder)
                .usePlaintext()
                .directExecutor()
                .intercept(new RootContextInterceptor())
                .initialFlowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(inboundBytesMax)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveWithoutCalls(true)
                // Connections to peers ignore the proxy settings of the environment.
                .proxyDetector(target -> null)
                .disableRetry();
    }

    /** Returns the address that a host denotes if it is an IP address. It never looks up a name. */
    public static Optional<InetAddress> parseIpAddress(String host) {
        return Optional.ofNullable(NetUtil.createInetAddressFromIpAddressString(host));
    }
}
