package io.argosy.wire.name;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostPortFormatTest {

    @ParameterizedTest
    @ValueSource(strings = {"host-1:8081", "127.0.0.1:1", "[::1]:8081", "[fd00::a:1]:65535"})
    void addressesRoundTrip(String text) {
        InetSocketAddress address = HostPortFormat.parseUnresolved(text);

        assertThat(address.getHostString()).doesNotContain("[", "]");
        assertThat(HostPortFormat.format(address)).isEqualTo(text);
    }

    @Test
    void ipv6HostIsBracketed() {
        assertThat(HostPortFormat.format("::1", 8081)).isEqualTo("[::1]:8081");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "host", ":8081", "host:", "host:x", "host:70000"})
    void invalidAddressIsRejected(String text) {
        assertThatThrownBy(() -> HostPortFormat.parseUnresolved(text)).hasMessageContaining("is not host:port");
    }
}
