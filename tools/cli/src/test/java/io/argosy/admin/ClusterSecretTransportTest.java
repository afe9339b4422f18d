package io.argosy.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.cli.StandaloneNameServer;
import io.argosy.cli.TestClusters;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerCredentials;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.testing.Host;
import io.argosy.wire.tls.CertificateAuthority;
import io.argosy.wire.tls.PeerFiles;
import io.argosy.wire.tls.PemCodec;
import io.argosy.wire.tls.PemFiles;
import io.argosy.wire.tls.TlsUse;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterSecretTransportTest {

    @TempDir
    private Path directory;

    /** A broker that predates access control has no users, but an unresponsive broker may have some. */
    @Test
    void unsupportedRpcIsDistinguishedFromAnUnresponsiveBroker() throws IOException {
        ClusterSecretTransport transport = new ClusterSecretTransport(
                ClusterSecret.load(StandaloneNameServer.secretFile(directory)),
                Optional.empty(),
                Duration.ofSeconds(1));

        CommandFailure older = transport.toCommandFailure("b:1", Status.UNIMPLEMENTED);

        assertThat(older.isUnsupported()).isTrue();
        assertThat(older.isRetryable()).isFalse();
        assertThat(older)
                .hasMessage("the broker at b:1 runs an older version that does not support this command; upgrade it");
        assertThat(transport.toCommandFailure("b:1", Status.UNAVAILABLE).isUnsupported())
                .isFalse();
        assertThat(transport.toCommandFailure("b:1", Status.DEADLINE_EXCEEDED).isUnsupported())
                .isFalse();
    }

    @Test
    void eachTransportAuthenticatesWithItsOwnSecret() throws IOException {
        Path right = StandaloneNameServer.secretFile(directory);
        Path wrong = Files.writeString(directory.resolve("wrong.secret"), "f".repeat(64));
        NettyServerBuilder builder =
                PeerEndpoints.serverBuilder(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1 << 20);
        new PeerAuthenticator(ClusterSecret.load(right), new SecureRandom(), System::nanoTime)
                .enableTlsAndAuthentication(builder);
        Server server = builder.build().start();
        try {
            connect(server, right);
            assertThatThrownBy(() -> connect(server, wrong)).hasMessageContaining("does not accept the cluster secret");
            connect(server, right);
        } finally {
            server.shutdownNow();
        }
    }

    private static void connect(Server server, Path secretFile) throws IOException {
        new ClusterSecretTransport(ClusterSecret.load(secretFile), Optional.empty(), TestClusters.TIMEOUT)
                .connect("127.0.0.1:" + server.getPort())
                .shutdownNow();
    }

    /** The secret is correct, so the error must not mention it. */
    @Test
    void hostnameMismatchIsDistinguishedFromAWrongSecret() throws Exception {
        Host.assumeLinux("the loopback address 127.0.0.2");
        SecureRandom random = new SecureRandom();
        Duration day = Duration.ofDays(1);
        ClusterSecret secret = ClusterSecret.load(StandaloneNameServer.secretFile(directory));
        CertificateAuthority authority = CertificateAuthority.create(Instant.now(), day, random);
        CertificateAuthority.IssuedCertificate issued =
                authority.issueForServer("broker-1", Instant.now(), day, random);
        Optional<PeerFiles> files = Optional.of(new PeerFiles(
                new PemFiles(
                        Files.writeString(directory.resolve("server.pem"), PemCodec.of(issued.certificate())),
                        Files.writeString(directory.resolve("server.key"), PemCodec.of(issued.key()))),
                Files.writeString(directory.resolve("authority.pem"), PemCodec.of(authority.certificate()))));
        NettyServerBuilder builder = PeerEndpoints.serverBuilder(new InetSocketAddress("127.0.0.2", 0), 1 << 20);
        new PeerAuthenticator(PeerCredentials.of(secret, files, TlsUse.REQUIRED, random), random, System::nanoTime)
                .enableTlsAndAuthentication(builder);
        Server server = builder.build().start();
        try {
            assertThatThrownBy(() -> new ClusterSecretTransport(secret, files, TestClusters.TIMEOUT)
                            .connect("127.0.0.2:" + server.getPort()))
                    .isInstanceOfSatisfying(
                            CommandFailure.class,
                            failure -> assertThat(failure.exitCode()).isEqualTo(CliExitCodes.NOT_REACHABLE))
                    .hasMessageStartingWith("the certificate of 127.0.0.2:" + server.getPort() + " is not trusted: ")
                    .hasMessageContaining("matching IP address 127.0.0.2")
                    .hasMessageNotContaining("secret");
        } finally {
            server.shutdownNow();
        }
    }
}
