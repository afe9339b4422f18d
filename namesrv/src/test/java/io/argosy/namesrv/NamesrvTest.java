package io.argosy.namesrv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.tls.PemFiles;
import io.argosy.wire.tls.SelfSignedCertificate;
import io.argosy.wire.tls.ServerTlsConfig;
import io.argosy.wire.tls.TlsUse;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NamesrvTest {

    @TempDir
    private Path directory;

    @Test
    void nameServerIsReadyAfterStartAndStopsListeningOnClose() throws Exception {
        Namesrv namesrv = Namesrv.start(NamesrvConfig.forEmbeddedServer(secretFile()));
        URI ready = URI.create("http://" + namesrv.opsAddress() + "/readyz");

        assertThat(get(ready).statusCode()).isEqualTo(200);
        assertThat(get(ready.resolve("/metrics")).body()).contains("argosy_namesrv_groups 0", "component=\"namesrv\"");
        namesrv.close();

        assertThatThrownBy(() -> get(ready)).isInstanceOf(ConnectException.class);
    }

    @Test
    void takenPortIsReportedAndNothingIsLeftRunning() throws Exception {
        try (Namesrv first = Namesrv.start(NamesrvConfig.forEmbeddedServer(secretFile()))) {
            NamesrvConfig local = NamesrvConfig.forEmbeddedServer(secretFile());
            NamesrvConfig clash = new NamesrvConfig(
                    local.clientAddress(),
                    first.registrationAddress(),
                    local.opsAddress(),
                    local.secretFile(),
                    local.scanInterval(),
                    local.routeExpiry(),
                    local.tls(),
                    true);

            assertThatThrownBy(() -> Namesrv.start(clash))
                    .isInstanceOfSatisfying(
                            ServerStartException.class,
                            e -> assertThat(e.exitCode()).isEqualTo(ExitCode.CANNOT_LISTEN))
                    .hasMessageContaining("registration address " + first.registrationAddress());
        }
    }

    /** Python and Node.js clients refuse a certificate that no authority has signed. */
    @Test
    void clientPortPresentsTheConfiguredCertificate() throws Exception {
        SelfSignedCertificate own = SelfSignedCertificate.create("names.test", Instant.now(), new SecureRandom());
        NamesrvConfig config = configWithTls(
                writePem("CERTIFICATE", own.certificate().getEncoded()),
                writePem("PRIVATE KEY", own.key().getEncoded()));

        try (Namesrv namesrv = Namesrv.start(config);
                SSLSocket client = socketTrusting(own.certificate())) {
            client.connect(namesrv.clientAddress().resolve());
            SSLParameters http2 = client.getSSLParameters();
            http2.setApplicationProtocols(new String[] {"h2"});
            client.setSSLParameters(http2);
            client.startHandshake();

            assertThat(client.getSession().getPeerCertificates()).containsExactly(own.certificate());
        }
    }

    @Test
    void certificateThatCannotBeReadIsReported() throws Exception {
        NamesrvConfig config = configWithTls(directory.resolve("none.pem"), directory.resolve("none.key"));

        assertThatThrownBy(() -> Namesrv.start(config))
                .hasMessageContaining("certificate and key for clients")
                .hasMessageContaining("none");
    }

    private NamesrvConfig configWithTls(Path certificate, Path key) throws Exception {
        NamesrvConfig local = NamesrvConfig.forEmbeddedServer(secretFile());
        return new NamesrvConfig(
                local.clientAddress(),
                local.registrationAddress(),
                local.opsAddress(),
                local.secretFile(),
                local.scanInterval(),
                local.routeExpiry(),
                new ServerTlsConfig(Optional.of(new PemFiles(certificate, key)), TlsUse.PREFERRED),
                true);
    }

    private Path writePem(String type, byte[] content) throws Exception {
        String text = Base64.getMimeEncoder().encodeToString(content);
        return Files.writeString(
                directory.resolve(type), "-----BEGIN " + type + "-----\n" + text + "\n-----END " + type + "-----\n");
    }

    private static SSLSocket socketTrusting(X509Certificate certificate) throws Exception {
        KeyStore known = KeyStore.getInstance(KeyStore.getDefaultType());
        known.load(null, null);
        known.setCertificateEntry("own", certificate);
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(known);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return (SSLSocket) context.getSocketFactory().createSocket();
    }

    @Test
    void missingSecretIsReported() {
        assertThatThrownBy(() -> Namesrv.start(NamesrvConfig.forEmbeddedServer(directory.resolve("none"))))
                .hasMessageContaining("cannot read the cluster secret")
                .hasMessageContaining("none");
    }

    private Path secretFile() throws Exception {
        return Files.writeString(directory.resolve("cluster.secret"), "0123456789abcdef0123456789abcdef\n");
    }

    private static HttpResponse<String> get(URI uri) throws Exception {
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
    }
}
