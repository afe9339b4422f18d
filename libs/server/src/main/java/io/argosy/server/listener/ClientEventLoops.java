package io.argosy.server.listener;

import io.argosy.wire.grpc.EventLoops;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;

/**
 * The network threads of all client ports in this process. On gRPC's default threads, broker registrations and admin
 * requests could wait behind thousands of handshakes or disconnects.
 */
final class ClientEventLoops {

    private static final EventLoopGroup ACCEPTOR = EventLoops.newGroup("grpc-client-accept", 1);
    private static final EventLoopGroup WORKERS = EventLoops.newGroup(
            "grpc-client-port", Math.max(2, Runtime.getRuntime().availableProcessors()));

    private ClientEventLoops() {}

    static NettyServerBuilder configure(NettyServerBuilder listener) {
        return EventLoops.configure(listener, ACCEPTOR, WORKERS);
    }
}
