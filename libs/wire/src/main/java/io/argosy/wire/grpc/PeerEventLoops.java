package io.argosy.wire.grpc;

import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.DefaultEventLoop;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The network threads of Raft's connections, which must not wait behind client requests. Followers forward those
 * requests to the same port as Raft's messages, on separate connections. A connection's purpose is unknown when it is
 * accepted, so each gets its own thread.
 */
public final class PeerEventLoops {

    /** A peer has up to five connections. Beyond this number, connections share threads. */
    private static final int INBOUND_THREADS_MAX = 32;

    private static final EventLoopGroup INBOUND = new ThreadPerConnectionGroup();
    private static final EventLoopGroup OUTBOUND = EventLoops.newGroup("grpc-raft-out", 4);

    private PeerEventLoops() {}

    public static NettyServerBuilder configure(NettyServerBuilder peerPort) {
        return EventLoops.configure(peerPort, OUTBOUND, INBOUND);
    }

    /** Configures a channel that carries only Raft's messages. */
    public static NettyChannelBuilder configure(NettyChannelBuilder channel) {
        return EventLoops.configure(channel, OUTBOUND);
    }

    /** Creates threads on demand, and reuses those of closed connections. The inherited loop never starts. */
    private static final class ThreadPerConnectionGroup extends DefaultEventLoop {

        private final Map<EventLoopGroup, Integer> connectionCounts = new LinkedHashMap<>();

        @Override
        public ChannelFuture register(Channel connection) {
            EventLoopGroup loop = acquire();
            return loop.register(connection).addListener(registration -> {
                if (registration.isSuccess()) {
                    var _ = connection.closeFuture().addListener(closed -> release(loop));
                } else {
                    release(loop);
                }
            });
        }

        private synchronized EventLoopGroup acquire() {
            if (!connectionCounts.containsValue(0) && connectionCounts.size() < INBOUND_THREADS_MAX) {
                connectionCounts.put(EventLoops.newGroup("grpc-peer-port", 1), 0);
            }
            EventLoopGroup leastUsed = Collections.min(connectionCounts.entrySet(), Map.Entry.comparingByValue())
                    .getKey();
            connectionCounts.merge(leastUsed, 1, Integer::sum);
            return leastUsed;
        }

        private synchronized void release(EventLoopGroup loop) {
            connectionCounts.merge(loop, -1, Integer::sum);
        }
    }
}
