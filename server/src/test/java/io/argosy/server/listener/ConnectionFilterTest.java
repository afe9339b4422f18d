package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.tls.Authority;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ConnectionFilterTest {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Duration YEAR = Duration.ofDays(365);

    /** Else a new one would be refused for a day after a lost one was called back. */
    @Test
    void itIsKnownWhenACertificateWasMade() throws Exception {
        Instant now = Instant.parse("2026-01-31T12:00:00Z");
        Authority own = Authority.create(now, YEAR, RANDOM);
        Authority company = Authority.create("Company", now, YEAR, RANDOM);

        assertThat(ConnectionFilter.issued(
                        own.forUser("shop", now, YEAR, RANDOM).certificate()))
                .isEqualTo(now);
        assertThat(ConnectionFilter.issued(
                        company.forUser("shop", now, YEAR, RANDOM).certificate()))
                .as("since when it is valid: more is not known of others")
                .isBefore(now);
    }
}
