package io.argosy.wire.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.util.HexFormat;

/** Sends the first request of a Kafka client. Unlike a real client, it does not hide a closed connection by retrying. */
public final class KafkaProbe {

    /** Length, API key, version 0, correlation ID 7, and no client ID. */
    private static final String API_VERSIONS_REQUEST = "0000000a" + "0012" + "0000" + "00000007" + "ffff";

    private KafkaProbe() {}

    public static void assertResponds(String hostAndPort) throws IOException {
        URI address = URI.create("//" + hostAndPort);
        try (Socket socket = new Socket(address.getHost(), address.getPort())) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(HexFormat.of().parseHex(API_VERSIONS_REQUEST));
            assertThat(HexFormat.of().formatHex(socket.getInputStream().readNBytes(10)))
                    .as("length, correlation ID and error code from %s", hostAndPort)
                    .endsWith("00000007" + "0000");
        }
    }
}
