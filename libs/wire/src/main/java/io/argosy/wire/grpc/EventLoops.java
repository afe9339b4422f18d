package io.argosy.wire.grpc;

import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import io.grpc.netty.shaded.io.netty.util.internal.ThreadExecutorMap;
import java.util.Optional;
import java.util.concurrent.Executor;

/** Creates network threads for gRPC, and finds the current one, to defer work without waking another thread. */
public final class EventLoops {

    private EventLoops() {}

    /** Creates a group of daemon threads, each of which starts on first use. */
    public static EventLoopGroup newGroup(String name, int threads) {
        return new MultiThreadIoEventLoopGroup(
                threads,
                new DefaultThreadFactory(name, true),
                Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }

    public static NettyServerBuilder configure(
            NettyServerBuilder listener, EventLoopGroup acceptor, EventLoopGroup workers) {
        return listener.bossEventLoopGroup(acceptor)
                .workerEventLoopGroup(workers)
                .channelType(Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class);
    }

    public static NettyChannelBuilder configure(NettyChannelBuilder channel, EventLoopGroup workers) {
        return channel.eventLoopGroup(workers)
                .channelType(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class);
    }

    /**
     * Returns the Netty event loop of the calling thread, or empty if the caller is not a network thread. A task
     * submitted to that loop runs after the loop has handled the socket input of its current iteration.
     */
    public static Optional<Executor> current() {
        return Optional.ofNullable(ThreadExecutorMap.currentExecutor());
    }

    /**
     * Runs the task on the calling thread, after that thread has handled the input that it is reading. A request that
     * has waited in a socket is often followed there by its cancellation, which the task can then see.
     */
    public static void runAfterCurrentInput(Runnable task) {
        EventExecutor loop = ThreadExecutorMap.currentExecutor();
        if (loop == null || loop.isShuttingDown()) {
            task.run();
        } else {
            loop.execute(task);
        }
    }
}
