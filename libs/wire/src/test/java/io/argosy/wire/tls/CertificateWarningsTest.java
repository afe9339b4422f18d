package io.argosy.wire.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The warnings of {@code --check} for certificates that are readable, but that peers will reject. */
final class CertificateWarningsTest {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Duration YEAR = Duration.ofDays(365);

    @TempDir
    private Path directory;

    private CertificateAuthority authority;
    private Path caFile;

    @BeforeEach
    void createCa() throws Exception {
        authority = CertificateAuthority.create("authority", Instant.now(), YEAR, RANDOM);
        caFile = Files.writeString(directory.resolve("authority.pem"), PemCodec.of(authority.certificate()));
    }

    private PemFiles write(CertificateAuthority.IssuedCertificate issued) throws IOException, GeneralSecurityException {
        return new PemFiles(
                Files.writeString(directory.resolve("server.pem"), PemCodec.of(issued.certificate())),
                Files.writeString(directory.resolve("server.key"), PemCodec.of(issued.key())));
    }

    private PemFiles signedBy(CertificateAuthority signer) throws IOException, GeneralSecurityException {
        return write(signer.issueForServer("broker-1", Instant.now(), YEAR, RANDOM));
    }

    private ServerTlsConfig peerTlsConfig(PemFiles own) {
        return new ServerTlsConfig(
                Optional.empty(),
                Optional.empty(),
                TlsUse.PREFERRED,
                TlsUse.REQUIRED,
                Optional.of(new PeerFiles(own, caFile)));
    }

    @Test
    void certificateWithMatchingNamesAndCaCausesNoWarning() throws Exception {
        PemFiles own = signedBy(authority);

        assertThat(peerTlsConfig(own).certificateWarnings(List.of("broker-1", "127.0.0.1"), List.of()))
                .isEmpty();
        assertThat(new ServerTlsConfig(Optional.of(own), TlsUse.REQUIRED)
                        .certificateWarnings(List.of(), List.of("broker-1")))
                .isEmpty();
    }

    @Test
    void addressMissingFromTheCertificateIsReported() throws Exception {
        PemFiles own = signedBy(authority);

        assertThat(peerTlsConfig(own).certificateWarnings(List.of("broker-1", "10.0.0.7", "broker-2"), List.of()))
                .satisfiesExactly(
                        address -> assertThat(address)
                                .contains("server.pem (peer.tlsCertificate)", "reach this one at 10.0.0.7,"),
                        name -> assertThat(name).contains("reach this one at broker-2,"));
        assertThat(new ServerTlsConfig(Optional.of(own), TlsUse.REQUIRED)
                        .certificateWarnings(List.of(), List.of("broker-2")))
                .singleElement()
                .asString()
                .contains("clients", "server.pem (client.tlsCertificate) at broker-2");
    }

    @Test
    void certificateOfAnotherCaIsReportedOnce() throws Exception {
        PemFiles own = signedBy(CertificateAuthority.create("authority", Instant.now(), YEAR, RANDOM));

        assertThat(peerTlsConfig(own).certificateWarnings(List.of("broker-1", "broker-2"), List.of()))
                .singleElement()
                .asString()
                .contains("is not valid for the CA in " + caFile + " (peer.tlsCa)");
    }

    /** Servers call each other with the same certificate. */
    @Test
    void clientOnlyCertificateIsReported() throws Exception {
        PemFiles own = write(authority.issueForUser("broker-1", Instant.now(), YEAR, RANDOM));

        assertThat(peerTlsConfig(own).certificateWarnings(List.of(), List.of())).hasSize(1);
    }
}
