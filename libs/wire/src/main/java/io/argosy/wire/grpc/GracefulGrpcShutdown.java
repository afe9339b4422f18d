package io.argosy.wire.grpc;

import io.grpc.Server;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Shuts down a gRPC server: rejects new calls, waits for in-flight calls, and then closes the connections. */
public final class GracefulGrpcShutdown {

    private GracefulGrpcShutdown() {}

    /**
     * Returns when the server has terminated, or after forcing its shutdown at the end of the grace period.
     *
     * @param grace the time to wait for in-flight calls
     */
    public static void stop(Server server, Duration grace) {
        server.shutdown();
        try {
            if (server.awaitTermination(grace.toNanos(), TimeUnit.NANOSECONDS)) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        server.shutdownNow();
    }
}
