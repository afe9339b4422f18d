package io.argosy.spring;

import io.argosy.client.ArgosyClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;

/** A port that accepts connections and never responds, for tests that need a client but no cluster. */
final class UnresponsiveServer implements AutoCloseable {

    private final ServerSocket socket;

    UnresponsiveServer() throws IOException {
        socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    String endpoints() {
        return "127.0.0.1:" + socket.getLocalPort();
    }

    /** Builds a client with a short timeout, because none of its requests can succeed. */
    ArgosyClient client() {
        return ArgosyClient.builder()
                .endpoints(endpoints())
                .requestTimeout(Duration.ofMillis(50))
                .build();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
