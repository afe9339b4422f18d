package io.argosy.server.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import org.junit.jupiter.api.Test;

final class AccessKeysTest {

    private final AccessKeys keys = new AccessKeys();

    private static Metadata signed(String key) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                "MQv2-HMAC-SHA1 Credential=" + key + ", SignedHeaders=x-mq-date-time, Signature=1f");
        return headers;
    }

    @Test
    void clientThatSendsAKeyIsNamedOnce() {
        assertThat(keys.isNews("billing", signed("key"))).isTrue();
        assertThat(keys.isNews("billing", signed("key"))).isFalse();
        assertThat(keys.isNews("orders", signed("key"))).isTrue();
    }

    @Test
    void clientWithoutAKeyIsNot() {
        assertThat(keys.isNews("java", new Metadata())).isFalse();
        assertThat(keys.isNews("python", signed(""))).isFalse();
    }
}
