package io.argosy.server.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import org.junit.jupiter.api.Test;

final class IgnoredAccessKeyDetectorTest {

    private final IgnoredAccessKeyDetector detector = new IgnoredAccessKeyDetector();

    private static Metadata signedHeaders(String key) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                "MQv2-HMAC-SHA1 Credential=" + key + ", SignedHeaders=x-mq-date-time, Signature=1f");
        return headers;
    }

    @Test
    void clientThatSendsAKeyIsReportedOnce() {
        assertThat(detector.shouldWarn("billing", signedHeaders("key"))).isTrue();
        assertThat(detector.shouldWarn("billing", signedHeaders("key"))).isFalse();
        assertThat(detector.shouldWarn("orders", signedHeaders("key"))).isTrue();
    }

    @Test
    void clientWithoutAKeyIsNotReported() {
        assertThat(detector.shouldWarn("java", new Metadata())).isFalse();
        assertThat(detector.shouldWarn("python", signedHeaders(""))).isFalse();
    }
}
