package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.util.Optional;

/**
 * A protocol that shares the client port with gRPC, such as RocketMQ remoting. Its connections are recognized by their
 * first byte being zero. With TLS, that is the first byte after the handshake.
 */
public interface NonGrpcProtocol {

    /** Handles one connection from its first byte, as the last handler in the Netty pipeline. */
    interface Handler extends ChannelHandler {

        /**
         * Returns a number that changes whenever a request arrives on this connection. Comparing two readings shows
         * whether the connection was used in between.
         */
        int lastCallId();

        boolean hasCalls();
    }

    /**
     * Creates the Netty handler for a new connection.
     *
     * @param rejection the error with which to reject every request, or empty if the connection is accepted
     */
    Handler handler(ClientConnection connection, Optional<String> rejection);
}
