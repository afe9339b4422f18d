package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.proto.v1.DescribeStoreRequest;
import io.argosy.proto.v1.DescribeStoreResponse;
import io.argosy.proto.v1.RaftPeerGrpc;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.tls.CertificateAuthority;
import io.argosy.wire.tls.PeerTls;
import io.argosy.wire.tls.PemCodec;
import io.argosy.wire.tls.PemFiles;
import io.argosy.wire.tls.ServerTlsConfig;
import io.argosy.wire.tls.TlsUse;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients that check the certificate of a server, and show one of their own. */
final class ClientTlsTest {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Duration YEAR = Duration.ofDays(365);
    private static final Context.Key<String> USER = Context.key("user");

    private final PeerTls peers = PeerTls.of(new byte[32], RANDOM);
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);

    @TempDir
    private Path directory;

    private CertificateAuthority authority;
    private Path caFile;
    private PemFiles files;
    private ClientPortTls tls;
    private Server server;
    private final EchoUserService echoService = new EchoUserService();

    /** Tells whose certificate the server has seen. */
    private static final class EchoUserService extends RaftPeerGrpc.RaftPeerImplBase implements ServerInterceptor {

        private volatile boolean forwarded;

        @Override
        public void describeStore(DescribeStoreRequest request, StreamObserver<DescribeStoreResponse> response) {
            response.onNext(
                    DescribeStoreResponse.newBuilder().setGroupName(USER.get()).build());
            response.onCompleted();
        }

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            forwarded = ClientHeaders.of(headers).forwarded();
            return Contexts.interceptCall(
                    Context.current().withValue(USER, ClientHeaders.of(headers).certificateUser()),
                    call,
                    headers,
                    next);
        }
    }

    @BeforeEach
    void start() throws Exception {
        authority = CertificateAuthority.create("Company", now, YEAR, RANDOM);
        files = new PemFiles(directory.resolve("server.pem"), directory.resolve("server.key"));
        caFile = directory.resolve("authority.pem");
        Files.writeString(caFile, PemCodec.of(authority.certificate()));
        writeCertificate(authority.issueForServer("broker-1", now, YEAR, RANDOM));
        tls = ClientPortTls.of(
                new ServerTlsConfig(Optional.of(files), Optional.of(caFile), TlsUse.REQUIRED, TlsUse.PREFERRED),
                peers,
                "test",
                now,
                RANDOM);
        server = TestListeners.start(
                tls, ClientLimits.fromProcessResources(0), ServerInterceptors.intercept(echoService, echoService));
    }

    @AfterEach
    void stop() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.shutdownNow();
    }

    private void writeCertificate(CertificateAuthority.IssuedCertificate issued) throws Exception {
        Files.writeString(files.certificateChain(), PemCodec.of(issued.certificate()));
        Files.writeString(files.key(), PemCodec.of(issued.key()));
    }

    private SslContextBuilder client() {
        return GrpcSslContexts.forClient().trustManager(authority.certificate());
    }

    private NettyChannelBuilder channel() {
        return NettyChannelBuilder.forAddress("localhost", server.getPort());
    }

    private String call(NettyChannelBuilder channel) {
        ManagedChannel built = channel.build();
        channels.add(built);
        return RaftPeerGrpc.newBlockingStub(built)
                .describeStore(DescribeStoreRequest.getDefaultInstance())
                .getGroupName();
    }

    private String call(PrivateKey key, X509Certificate certificate) throws IOException {
        return call(channel().sslContext(client().keyManager(key, certificate).build()));
    }

    @Test
    void plaintextIsRejectedWithTheReason() {
        assertThatThrownBy(() -> call(channel().usePlaintext())).hasMessageContaining("this port accepts only TLS");
    }

    @Test
    void oldVersionsOfTlsAreRejected() throws Exception {
        assertThat(call(channel().sslContext(client().protocols("TLSv1.2").build())))
                .isEmpty();
        assertThatThrownBy(() ->
                        call(channel().sslContext(client().protocols("TLSv1.1").build())))
                .hasMessageContaining("UNAVAILABLE");
    }

    @Test
    void certificateSignedByTheCaIdentifiesItsUser() throws Exception {
        CertificateAuthority.IssuedCertificate shop = authority.issueForUser("shop", now, YEAR, RANDOM);
        CertificateAuthority.IssuedCertificate untrusted =
                CertificateAuthority.create(now, YEAR, RANDOM).issueForUser("shop", now, YEAR, RANDOM);

        assertThat(call(shop.key(), shop.certificate())).isEqualTo("shop");
        assertThatThrownBy(() -> call(untrusted.key(), untrusted.certificate())).hasMessageContaining("UNAVAILABLE");
    }

    /** A machine may have the name of a user. */
    @Test
    void serverCertificateIdentifiesNoUser() throws Exception {
        CertificateAuthority.IssuedCertificate server = authority.issueForServer("shop", now, YEAR, RANDOM);

        assertThat(call(server.key(), server.certificate())).isEmpty();
    }

    /** A client could send the header too; only a server's word counts, of which it shows the certificate. */
    @Test
    void onlyServersMayActOnBehalfOfUsers() throws Exception {
        Metadata claim = new Metadata();
        claim.put(ClientHeaders.CERTIFICATE_USER, "admin");
        NettyChannelBuilder anybody = channel().sslContext(client().build());
        NettyChannelBuilder otherServer = channel();
        tls.configureChannel(otherServer);

        assertThat(call(anybody.intercept(MetadataUtils.newAttachHeadersInterceptor(claim))))
                .isEmpty();
        assertThat(call(otherServer.intercept(MetadataUtils.newAttachHeadersInterceptor(claim))))
                .isEqualTo("admin");
    }

    /** Such calls do not count for a user's quota of connections. */
    @Test
    void onlyServersMayMarkACallAsForwarded() throws Exception {
        Metadata claim = ClientHeaders.of(new Metadata()).toMetadata(true);
        NettyChannelBuilder otherServer = channel();
        tls.configureChannel(otherServer);

        call(channel().sslContext(client().build()).intercept(MetadataUtils.newAttachHeadersInterceptor(claim)));
        assertThat(echoService.forwarded).isFalse();
        call(otherServer.intercept(MetadataUtils.newAttachHeadersInterceptor(claim)));
        assertThat(echoService.forwarded).isTrue();
    }

    @Test
    void changedFilesAreReloadedWithoutARestart() throws Exception {
        assertThat(tls.describe(now).getCertificateSeconds()).isEqualTo(YEAR.toSeconds());
        CertificateAuthority other = CertificateAuthority.create(now, YEAR, RANDOM);

        Files.writeString(files.key(), "damaged");
        tls.reload();
        assertThat(call(channel().sslContext(client().build()))).isEmpty();

        writeCertificate(other.issueForServer("broker-1", now, Duration.ofDays(3), RANDOM));
        tls.reload();
        authority = other;
        assertThat(call(channel().sslContext(client().build()))).isEmpty();
        assertThat(tls.describe(now).getCertificateSeconds())
                .isEqualTo(Duration.ofDays(3).toSeconds());
    }

    /** As while the two files are being copied. */
    @Test
    void mismatchedKeyIsNotLoaded() throws Exception {
        CertificateAuthority.IssuedCertificate next =
                authority.issueForServer("broker-1", now, Duration.ofDays(3), RANDOM);

        Files.writeString(files.certificateChain(), PemCodec.of(next.certificate()));
        tls.reload();
        assertThat(call(channel().sslContext(client().build()))).isEmpty();
        assertThat(tls.describe(now).getCertificateSeconds()).isEqualTo(YEAR.toSeconds());

        writeCertificate(next);
        tls.reload();
        assertThat(tls.describe(now).getCertificateSeconds())
                .isEqualTo(Duration.ofDays(3).toSeconds());
    }

    /** Programs write such files for each other, some of them with words of their own in between. */
    @Test
    void certificatesAndKeyMayShareAFile() throws Exception {
        CertificateAuthority.IssuedCertificate issued = authority.issueForServer("broker-1", now, YEAR, RANDOM);
        String certificate = PemCodec.of(issued.certificate());
        String key = PemCodec.of(issued.key());
        Path shared = directory.resolve("shared.pem");
        ServerTlsConfig tlsConfig = new ServerTlsConfig(
                Optional.of(new PemFiles(shared, shared)), Optional.of(shared), TlsUse.REQUIRED, TlsUse.PREFERRED);
        for (String content : List.of(
                certificate + key,
                key + certificate + PemCodec.of(authority.certificate()),
                (key + certificate).replace("\n", "\r\n"),
                "\ufeff" + certificate + key,
                "Bag Attributes\n    friendlyName: b-1 é\n" + key + "subject=CN = broker-1\n\n" + certificate + "--\n",
                (key + certificate).replace(" CERTIFICATE", " TRUSTED CERTIFICATE"),
                (certificate + key).replace(" CERTIFICATE", " X509 CERTIFICATE"))) {
            Files.writeString(shared, content);

            ClientPortTls read = ClientPortTls.of(tlsConfig, peers, "test", now, RANDOM);

            assertThat(read.describe(now).getCertificateSeconds()).as(content).isEqualTo(YEAR.toSeconds());
        }
    }

    @Test
    void caIsKeptWhileItsFileHasNoCertificate() throws Exception {
        CertificateAuthority.IssuedCertificate shop = authority.issueForUser("shop", now, YEAR, RANDOM);

        for (String content :
                new String[] {"", "\n", PemCodec.of(authority.certificate()).substring(0, 100)}) {
            Files.writeString(caFile, content);
            tls.reload();
            assertThat(call(shop.key(), shop.certificate())).isEqualTo("shop");
        }
    }
}
