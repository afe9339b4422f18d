package io.argosy.server.listener;

import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;

/**
 * The network threads of all client ports in this process. Raft's connections use gRPC's default threads. If clients
 * shared those, a heartbeat could wait behind thousands of handshakes or disconnects until an election starts.
 */
final class ClientEventLoops {

    private static final EventLoopGroup ACCEPTOR = newEventLoopGroup("grpc-client-accept", 1);
    private static final EventLoopGroup WORKERS = newEventLoopGroup(
            "grpc-client-port", Math.max(2, Runtime.getRuntime().availableProcessors()));

    private ClientEventLoops() {}

    static NettyServerBuilder configure(NettyServerBuilder listener) {
        return listener.bossEventLoopGroup(ACCEPTOR)
                .workerEventLoopGroup(WORKERS)
                .channelType(Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class);
    }

    private static EventLoopGroup newEventLoopGroup(String name, int threads) {
        return new MultiThreadIoEventLoopGroup(
                threads,
                new DefaultThreadFactory(name, true),
                Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }
}
