package io.argosy.cli.migrate.source;

import io.argosy.cli.Run;
import io.argosy.wire.tls.CertificateAuthority;
import io.argosy.wire.tls.PemCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SourceTlsTest {

    private static final Instant ISSUED = Instant.parse("2024-01-01T00:00:00Z");
    private static final Duration VALIDITY = Duration.ofDays(25 * 365);
    private static final SecureRandom RANDOM = new SecureRandom();

    @TempDir
    Path directory;

    @Test
    void caFileDecidesWhichServersAreTrusted() throws Exception {
        var authority = CertificateAuthority.create(ISSUED, VALIDITY, RANDOM);
        Path trusted = write("trusted.pem", authority);
        Path other = write("other.pem", CertificateAuthority.create(ISSUED, VALIDITY, RANDOM));

        try (FakeRocketMq rocketMq = start(authority.issueForServer("127.0.0.1", ISSUED, VALIDITY, RANDOM))) {
            rocketMq.putTopic(SourceTopic.of("orders", 2));

            plan(rocketMq, trusted).assertSucceeded().assertOutContains("orders:");
            plan(rocketMq, other).assertFailed(3, "the TLS handshake failed");
            plan(rocketMq, directory.resolve("absent.pem")).assertFailed(2, "the file of --from-tls-ca");
        }
    }

    private Path write(String name, CertificateAuthority authority) throws IOException, GeneralSecurityException {
        return Files.writeString(directory.resolve(name), PemCodec.of(authority.certificate()));
    }

    private static FakeRocketMq start(CertificateAuthority.IssuedCertificate issued)
            throws IOException, GeneralSecurityException {
        char[] password = "password".toCharArray();
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("server", issued.key(), password, new Certificate[] {issued.certificate()});
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, password);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        return new FakeRocketMq(context.getServerSocketFactory());
    }

    private static Run plan(FakeRocketMq rocketMq, Path caFile) {
        return Run.of("migrate rocketmq plan --from " + rocketMq.address(), "--from-tls-ca", caFile.toString());
    }
}
