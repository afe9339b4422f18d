package io.argosy.wire.grpc;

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
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Listeners and channels between processes of one cluster: direct executor, large windows, plaintext until
 * {@code wire.auth} adds TLS.
 */
public final class PeerEndpoints {

    /** One connection's receive window; with it a pair of peers fills any local network. */
    public static final int FLOW_CONTROL_WINDOW_BYTES = 8 << 20;

    private static final long KEEP_ALIVE_SECONDS = 10;

    /**
     * Half of what our clients take: a server counts the pings that come early by its own clock, and ends the
     * connection at the third. Clocks of two machines never run equally fast.
     */
    public static final long PERMITTED_PING_SECONDS = KEEP_ALIVE_SECONDS / 2;

    private PeerEndpoints() {}

    /**
     * A listener; put it under guard and add services, then build it. Handlers run on network threads and must not
     * block.
     *
     * @param inboundBytesMax largest message it takes
     */
    public static NettyServerBuilder listener(InetSocketAddress listen, int inboundBytesMax) {
        return NetworkBuffers.configure(NettyServerBuilder.forAddress(listen))
                .directExecutor()
                .initialFlowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(inboundBytesMax)
                .permitKeepAliveTime(PERMITTED_PING_SECONDS, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
    }

    /**
     * Begins each call in gRPC's root context. Otherwise a call that begins while another one is served would be
     * cancelled when that one ends.
     */
    private static final class OwnContext implements ClientInterceptor {
        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            // newCall and start both keep the context in which they run.
            return new SimpleForwardingClientCall<>(inRoot(() -> next.newCall(method, options))) {
                @Override
                public void start(Listener<A> answers, Metadata headers) {
                    Context.ROOT.run(() -> super.start(answers, headers));
                }
            };
        }

        private static <T> T inRoot(Supplier<T> made) {
            Context before = Context.ROOT.attach();
            try {
                return made.get();
            } finally {
                Context.ROOT.detach(before);
            }
        }
    }

    /**
     * A channel, which is one connection at a time. A call that begins while another one is served does not end with
     * that one. Callbacks run on network threads and must not block.
     *
     * @param inboundBytesMax largest message it takes
     */
    public static NettyChannelBuilder channel(InetSocketAddress peer, int inboundBytesMax) {
        NettyChannelBuilder builder = peer.isUnresolved()
                ? HostChannels.to(peer.getHostString(), peer.getPort())
                : NettyChannelBuilder.forAddress(peer);
        return NetworkBuffers.configure(builder)
                .usePlaintext()
                .directExecutor()
                .intercept(new OwnContext())
                .initialFlowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(inboundBytesMax)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveWithoutCalls(true)
                // Peers are never reached through a proxy of the environment.
                .proxyDetector(target -> null)
                .disableRetry();
    }
}
