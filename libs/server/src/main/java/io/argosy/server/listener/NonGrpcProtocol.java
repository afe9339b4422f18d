package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.util.Optional;

/**
 * A protocol that shares the client port with gRPC, such as RocketMQ remoting. Its connections start with a zero byte,
 * which follows the handshake if TLS is used.
 */
public interface NonGrpcProtocol {

    /** Handles one connection from its first byte, as the last handler in the Netty pipeline. */
    interface Handler extends ChannelHandler {

        /** Returns a number that changes with each new call. */
        int newestCall();

        boolean hasCalls();
    }

    /** @param rejection the error with which to reject every request, or empty if the connection is accepted */
    Handler handler(ClientConnection connection, Optional<String> rejection);
}
