package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

final class LocalClientDetectionTest {

    private static boolean isRemote(String client, String server) {
        return ClientConnection.isRemote(new InetSocketAddress(client, 40_000), new InetSocketAddress(server, 10_911));
    }

    @Test
    void clientIsLocalIfItsAddressIsLoopbackOrTheServerAddress() {
        assertThat(isRemote("127.0.0.1", "127.0.1.1")).isFalse();
        assertThat(isRemote("::1", "::1")).isFalse();
        assertThat(isRemote("203.0.113.7", "203.0.113.7")).isFalse();
        assertThat(isRemote("203.0.113.8", "203.0.113.7")).isTrue();
        assertThat(ClientConnection.isRemote(null, null)).isTrue();
    }
}
