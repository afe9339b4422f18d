package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.tls.CertificateAuthority;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ConnectionLifecycleFilterTest {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Duration YEAR = Duration.ofDays(365);

    /** Otherwise a new certificate would be rejected for a day after a lost one was revoked. */
    @Test
    void certificateIssueTimeIsRecorded() throws Exception {
        Instant now = Instant.parse("2026-01-31T12:00:00Z");
        CertificateAuthority own = CertificateAuthority.create(now, YEAR, RANDOM);
        CertificateAuthority company = CertificateAuthority.create("Company", now, YEAR, RANDOM);

        assertThat(ConnectionLifecycleFilter.issuedAt(
                        own.issueForUser("shop", now, YEAR, RANDOM).certificate()))
                .isEqualTo(now);
        assertThat(ConnectionLifecycleFilter.issuedAt(
                        company.issueForUser("shop", now, YEAR, RANDOM).certificate()))
                .as("since when it is valid: more is not known of others")
                .isBefore(now);
    }
}
