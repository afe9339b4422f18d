package io.argosy.wire.grpc;

import io.grpc.Server;
import java.io.IOException;

/** Starts a gRPC server. */
public final class GrpcServerStart {

    private GrpcServerStart() {}

    /**
     * Shuts the server down if it cannot start. gRPC otherwise keeps it, and all that its services refer to, in a static registry.
     *
     * @throws IOException if the address cannot be bound
     */
    public static Server start(Server server) throws IOException {
        try {
            return server.start();
        } catch (IOException | RuntimeException e) {
            server.shutdownNow();
            throw e;
        }
    }
}
