package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A protocol that shares the client port with gRPC, such as RocketMQ remoting or Kafka. Its connections start with a
 * frame size, or with a TLS handshake without ALPN.
 */
public interface NonGrpcProtocol {

    /** The number of bytes that tell the protocols apart. No valid request is shorter. */
    int DETECTION_BYTES = 9;

    /** How long a graceful close waits for the responses to requests in flight to be written. */
    Duration DRAIN_TIMEOUT = Duration.ofSeconds(3);

    /** Combines the protocols of one port. The first one also gets the connections that no protocol recognizes. */
    static Optional<NonGrpcProtocol> anyOf(List<NonGrpcProtocol> protocols) {
        return protocols.size() <= 1
                ? protocols.stream().findFirst()
                : Optional.of((connection, rejection) -> new NonGrpcProtocolSelector(protocols, connection, rejection));
    }

    /** Returns whether a connection uses this protocol, given at least its first {@link #DETECTION_BYTES} bytes. */
    default boolean recognizes(ByteBuf start) {
        return false;
    }

    /** Handles one connection from its first byte, as the last inbound handler in the Netty pipeline. */
    interface Handler extends ChannelHandler {

        /**
         * Returns a number that changes whenever a request arrives on this connection. Comparing two readings shows
         * whether the connection was used in between.
         */
        int lastCallId();

        boolean hasCalls();

        /**
         * Closes the connection once its requests in flight are answered, or after {@link #DRAIN_TIMEOUT}. Called on the
         * connection's thread when the port closes or the server needs room for another connection.
         */
        void closeGracefully();
    }

    /**
     * Creates the Netty handler for a new connection.
     *
     * @param rejection the error with which to reject every request, or empty if the connection is accepted
     */
    Handler handler(ClientConnection connection, Optional<String> rejection);
}
