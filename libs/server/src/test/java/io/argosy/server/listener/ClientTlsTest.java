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
import java.net.InetAddress;
import java.net.InetSocketAddress;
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
    private Path folder;

    private CertificateAuthority authority;
    private Path trusted;
    private PemFiles files;
    private ClientPortTls tls;
    private Server server;
    private final Tell tell = new Tell();

    /** Tells whose certificate the server has seen. */
    private static final class Tell extends RaftPeerGrpc.RaftPeerImplBase implements ServerInterceptor {

        private volatile boolean passedOn;

        @Override
        public void describeStore(DescribeStoreRequest request, StreamObserver<DescribeStoreResponse> answer) {
            answer.onNext(
                    DescribeStoreResponse.newBuilder().setGroupName(USER.get()).build());
            answer.onCompleted();
        }

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            passedOn = ClientHeaders.of(headers).forwarded();
            return Contexts.interceptCall(
                    Context.current().withValue(USER, ClientHeaders.of(headers).certifiedUser()), call, headers, next);
        }
    }

    @BeforeEach
    void start() throws Exception {
        authority = CertificateAuthority.create("Company", now, YEAR, RANDOM);
        files = new PemFiles(folder.resolve("server.pem"), folder.resolve("server.key"));
        trusted = folder.resolve("authority.pem");
        Files.writeString(trusted, PemCodec.of(authority.certificate()));
        write(authority.forServer("broker-1", now, YEAR, RANDOM));
        tls = ClientPortTls.of(
                new ServerTlsConfig(Optional.of(files), Optional.of(trusted), TlsUse.REQUIRED, TlsUse.PREFERRED),
                peers,
                "test",
                now,
                RANDOM);
        server = ClientListenerFactory.builder(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        tls,
                        ClientLimits.ofProcess(1 << 10))
                .addService(ServerInterceptors.intercept(tell, tell))
                .build()
                .start();
    }

    @AfterEach
    void stop() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.shutdownNow();
    }

    private void write(CertificateAuthority.IssuedCertificate issued) throws Exception {
        Files.writeString(files.certificateChain(), PemCodec.of(issued.certificate()));
        Files.writeString(files.key(), PemCodec.of(issued.key()));
    }

    private SslContextBuilder client() {
        return GrpcSslContexts.forClient().trustManager(authority.certificate());
    }

    private NettyChannelBuilder channel() {
        return NettyChannelBuilder.forAddress("localhost", server.getPort());
    }

    private String ask(NettyChannelBuilder channel) {
        ManagedChannel built = channel.build();
        channels.add(built);
        return RaftPeerGrpc.newBlockingStub(built)
                .describeStore(DescribeStoreRequest.getDefaultInstance())
                .getGroupName();
    }

    private String ask(PrivateKey key, X509Certificate certificate) throws IOException {
        return ask(channel().sslContext(client().keyManager(key, certificate).build()));
    }

    @Test
    void plaintextIsRefusedWithTheReason() {
        assertThatThrownBy(() -> ask(channel().usePlaintext())).hasMessageContaining("this port accepts only TLS");
    }

    @Test
    void oldVersionsOfTlsAreRefused() throws Exception {
        assertThat(ask(channel().sslContext(client().protocols("TLSv1.2").build())))
                .isEmpty();
        assertThatThrownBy(() ->
                        ask(channel().sslContext(client().protocols("TLSv1.1").build())))
                .hasMessageContaining("UNAVAILABLE");
    }

    @Test
    void certificateSignedByTheCaIdentifiesItsUser() throws Exception {
        CertificateAuthority.IssuedCertificate shop = authority.forUser("shop", now, YEAR, RANDOM);
        CertificateAuthority.IssuedCertificate stranger =
                CertificateAuthority.create(now, YEAR, RANDOM).forUser("shop", now, YEAR, RANDOM);

        assertThat(ask(shop.key(), shop.certificate())).isEqualTo("shop");
        assertThatThrownBy(() -> ask(stranger.key(), stranger.certificate())).hasMessageContaining("UNAVAILABLE");
    }

    /** A machine may have the name of a user. */
    @Test
    void certificateForAServerStandsForNoUser() throws Exception {
        CertificateAuthority.IssuedCertificate server = authority.forServer("shop", now, YEAR, RANDOM);

        assertThat(ask(server.key(), server.certificate())).isEmpty();
    }

    /** A client could send the header too; only a server's word counts, of which it shows the certificate. */
    @Test
    void onlyServersMaySpeakForUsers() throws Exception {
        Metadata claim = new Metadata();
        claim.put(ClientHeaders.CERTIFIED_USER, "admin");
        NettyChannelBuilder anybody = channel().sslContext(client().build());
        NettyChannelBuilder otherServer = channel();
        tls.configureChannel(otherServer);

        assertThat(ask(anybody.intercept(MetadataUtils.newAttachHeadersInterceptor(claim))))
                .isEmpty();
        assertThat(ask(otherServer.intercept(MetadataUtils.newAttachHeadersInterceptor(claim))))
                .isEqualTo("admin");
    }

    /** Such calls do not count for a user's quota of connections. */
    @Test
    void onlyServersMaySayThatTheyPassACallOn() throws Exception {
        Metadata claim = ClientHeaders.of(new Metadata()).toMetadata(true);
        NettyChannelBuilder otherServer = channel();
        tls.configureChannel(otherServer);

        ask(channel().sslContext(client().build()).intercept(MetadataUtils.newAttachHeadersInterceptor(claim)));
        assertThat(tell.passedOn).isFalse();
        ask(otherServer.intercept(MetadataUtils.newAttachHeadersInterceptor(claim)));
        assertThat(tell.passedOn).isTrue();
    }

    @Test
    void changedFilesAreTakenWithoutARestart() throws Exception {
        assertThat(tls.describe(now).getCertificateSeconds()).isEqualTo(YEAR.toSeconds());
        CertificateAuthority other = CertificateAuthority.create(now, YEAR, RANDOM);

        Files.writeString(files.key(), "damaged");
        tls.reload();
        assertThat(ask(channel().sslContext(client().build()))).isEmpty();

        write(other.forServer("broker-1", now, Duration.ofDays(3), RANDOM));
        tls.reload();
        authority = other;
        assertThat(ask(channel().sslContext(client().build()))).isEmpty();
        assertThat(tls.describe(now).getCertificateSeconds())
                .isEqualTo(Duration.ofDays(3).toSeconds());
    }

    /** As while the two files are being copied. */
    @Test
    void keyOfAnotherCertificateIsNotTaken() throws Exception {
        CertificateAuthority.IssuedCertificate next = authority.forServer("broker-1", now, Duration.ofDays(3), RANDOM);

        Files.writeString(files.certificateChain(), PemCodec.of(next.certificate()));
        tls.reload();
        assertThat(ask(channel().sslContext(client().build()))).isEmpty();
        assertThat(tls.describe(now).getCertificateSeconds()).isEqualTo(YEAR.toSeconds());

        write(next);
        tls.reload();
        assertThat(tls.describe(now).getCertificateSeconds())
                .isEqualTo(Duration.ofDays(3).toSeconds());
    }

    /** Programs write such files for each other, some of them with words of their own in between. */
    @Test
    void certificatesAndKeyMayShareAFile() throws Exception {
        CertificateAuthority.IssuedCertificate issued = authority.forServer("broker-1", now, YEAR, RANDOM);
        String certificate = PemCodec.of(issued.certificate());
        String key = PemCodec.of(issued.key());
        Path shared = folder.resolve("shared.pem");
        ServerTlsConfig encryption = new ServerTlsConfig(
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

            ClientPortTls read = ClientPortTls.of(encryption, peers, "test", now, RANDOM);

            assertThat(read.describe(now).getCertificateSeconds()).as(content).isEqualTo(YEAR.toSeconds());
        }
    }

    @Test
    void authorityStaysWhileItsFileHasNoCertificate() throws Exception {
        CertificateAuthority.IssuedCertificate shop = authority.forUser("shop", now, YEAR, RANDOM);

        for (String content :
                new String[] {"", "\n", PemCodec.of(authority.certificate()).substring(0, 100)}) {
            Files.writeString(trusted, content);
            tls.reload();
            assertThat(ask(shop.key(), shop.certificate())).isEqualTo("shop");
        }
    }
}
