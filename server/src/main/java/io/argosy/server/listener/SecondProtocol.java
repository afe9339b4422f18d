package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.util.Optional;

/**
 * A protocol beside gRPC on the port for clients. Its connections begin with a zero byte, those with TLS after the
 * handshake.
 */
public interface SecondProtocol {

    /** Handles one connection from its first byte on, as the last one in its pipeline. */
    interface Handler extends ChannelHandler {

        /** Changes with each new call. */
        int newestCall();

        boolean hasCalls();
    }

    /** @param refusal what every request is answered; empty if the client is welcome */
    Handler handler(ClientConnection connection, Optional<String> refusal);
}
