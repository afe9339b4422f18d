package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ListChangesRequest;
import io.argosy.proto.v1.ListMissingRightsRequest;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.access.UserSecretCipher;
import io.argosy.wire.auth.Hmac;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.testing.LongRun;
import io.argosy.wire.tls.CertificateAuthority;
import io.argosy.wire.tls.PemCodec;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares whom the client port admits through Kafka, gRPC and remoting, and logs in with Kafka's Java client. */
final class KafkaAdmissionTest {
    private static final String SECRET = "a-secret-of-all-users";
    private static final String TOPIC = ClientRequests.TOPIC.getName();
    private static final Duration VALIDITY = Duration.ofDays(20 * 365);
    private static final Instant ISSUED = Instant.parse("2025-01-01T00:00:00Z");
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Whom a Kafka client counts as. */
    private enum Standing {
        USER,
        ANONYMOUS,
        FAILED_LOGIN
    }

    private enum Client {
        PLAINTEXT("", "", "", Standing.ANONYMOUS),
        PLAINTEXT_WITH_SECRET("shop", SECRET, "", Standing.USER),
        NO_CREDENTIALS("", "", "", Standing.ANONYMOUS),
        OLDER_SECRET("shop", SECRET, "", Standing.USER),
        NEWER_SECRET("shop", "newer", "", Standing.USER),
        RETIRED_SECRET("rotated", SECRET, "", Standing.FAILED_LOGIN),
        UNKNOWN_USER("unknown", SECRET, "", Standing.FAILED_LOGIN),
        WILDCARD_USER("*", SECRET, "", Standing.FAILED_LOGIN),
        DISABLED_USER("disabled", SECRET, "", Standing.FAILED_LOGIN),
        CERTIFICATE("", "", "shop", Standing.USER),
        CERTIFICATE_OF_UNKNOWN_USER("", "", "unknown", Standing.ANONYMOUS),
        CERTIFICATE_OF_DISABLED_USER("", "", "disabled", Standing.ANONYMOUS),
        REVOKED_CERTIFICATE("", "", "rotated", Standing.ANONYMOUS),
        REVOKED_CERTIFICATE_WITH_SECRET("shop", SECRET, "rotated", Standing.USER),
        CERTIFICATE_WITH_WRONG_SECRET("shop", "wrong", "shop", Standing.FAILED_LOGIN);

        final String user;
        final String secret;
        final String certificateUser;
        final Standing standing;

        Client(String user, String secret, String certificateUser, Standing standing) {
            this.user = user;
            this.secret = secret;
            this.certificateUser = certificateUser;
            this.standing = standing;
        }

        boolean usesTls() {
            return !name().startsWith("PLAINTEXT");
        }
    }

    @TempDir
    private Path directory;

    private final CertificateAuthority authority = CertificateAuthority.create(ISSUED, VALIDITY, RANDOM);
    private ClusterSettings.Builder settings = ClusterSettings.newBuilder();
    private long settingsVersion;

    KafkaAdmissionTest() throws GeneralSecurityException {}

    @ParameterizedTest
    @CsvSource({
        "client.openTo: everybody, true, true",
        "client.openTo: this-machine, true, true",
        "client.openTo: users, false, false",
        "client.tls: required, true, false"
    })
    @LongRun
    void kafkaAdmitsNobodyWhomTheOtherProtocolsReject(String setting, boolean anonymous, boolean plaintext)
            throws Exception {
        assertAdmissions(
                setting,
                anonymous,
                plaintext,
                AccessMode.ACCESS_MODE_OFF,
                AccessMode.ACCESS_MODE_LOG,
                AccessMode.ACCESS_MODE_ON);
    }

    @Test
    void everyProtocolAdmitsOnlyUsersWhileAccessControlIsOn() throws Exception {
        assertAdmissions("client.openTo: everybody", true, true, AccessMode.ACCESS_MODE_ON);
    }

    private void assertAdmissions(String setting, boolean anonymous, boolean plaintext, AccessMode... modes)
            throws Exception {
        try (var server = start(setting)) {
            for (var mode : modes) {
                settings.setAccess(mode);
                applySettings(server);
                boolean needsUser = !anonymous || mode == AccessMode.ACCESS_MODE_ON;
                for (Client client : Client.values()) {
                    boolean expected = (plaintext || client.usesTls())
                            && (client.standing == Standing.USER
                                    || (client.standing == Standing.ANONYMOUS && !needsUser));
                    assertThat(kafkaAdmits(server, client))
                            .as("%s in %s", client, mode)
                            .isEqualTo(expected);
                    // The others ignore a wrong secret where no user is needed, and never send a secret in plaintext.
                    if (expected || (needsUser && client.usesTls())) {
                        assertThat(List.of(grpcAdmits(server, client), remotingAdmits(server, client)))
                                .as("%s in %s", client, mode)
                                .containsOnly(expected);
                    }
                }
            }
        }
    }

    @Test
    @LongRun
    void revokingACertificateClosesItsConnection() throws Exception {
        try (var server = start("");
                var client = new KafkaTestClient(connect(server, Client.CERTIFICATE))) {
            client.call(new MetadataRequestData(), 1);
            settings.getUsersBuilder(0).setCertificatesSinceMillis(Long.MAX_VALUE);
            applySettings(server);
            assertThat(client.isClosedByBroker()).isTrue();
        }
    }

    @Test
    @LongRun
    void addressLimitAppliesToUsers() throws Exception {
        try (var server = start("client.connectionsPerAddress: 1");
                var first = new KafkaTestClient(connect(server, Client.PLAINTEXT))) {
            first.logIn("shop", SECRET);
            try (var second = new KafkaTestClient(connect(server, Client.PLAINTEXT))) {
                second.send(new ApiVersionsRequestData(), 0);
                assertThat(second.isClosedByBroker()).isTrue();
            }
        }
    }

    @Test
    @LongRun
    void javaProducerLogsInWithEveryMechanismAndFailsAtOnceWithAWrongSecret() throws Exception {
        try (var server = start("client.tls: required")) {
            for (String mechanism : List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")) {
                send(server, mechanism, SECRET);
                assertThatThrownBy(() -> send(server, mechanism, "wrong"))
                        .hasRootCauseInstanceOf(SaslAuthenticationException.class);
            }
            var logins = ListChangesRequest.newBuilder()
                    .addKinds(NoteKind.NOTE_KIND_LOGIN)
                    .build();
            await().untilAsserted(() -> assertThat(
                            server.adminChannel().listChanges(logins).getChangesList())
                    .extracting(change -> change.getNote().getResource())
                    .containsExactly("user:shop"));
        }
    }

    private void send(FileConfiguredBroker server, String mechanism, String secret) throws Exception {
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                server.broker.clientAddress().toString(),
                "security.protocol",
                "SASL_SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.certificates",
                PemCodec.of(authority.certificate()),
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "org.apache.kafka.common.security." + module + " required username=shop password=\"" + secret + "\";");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(TOPIC, "value")).get();
        }
    }

    private boolean kafkaAdmits(FileConfiguredBroker server, Client client) throws Exception {
        try (var kafka = new KafkaTestClient(connect(server, client))) {
            if (!client.user.isEmpty()) {
                kafka.send(new SaslHandshakeRequestData().setMechanism("PLAIN"), 0);
                if (kafka.isClosedByBroker()
                        || kafka.<SaslHandshakeResponseData>receive().errorCode() != 0) {
                    return false;
                }
                byte[] token = ("\0" + client.user + "\0" + client.secret).getBytes(UTF_8);
                kafka.sendBytes(ByteBuffer.allocate(4 + token.length)
                        .putInt(token.length)
                        .put(token)
                        .array());
                if (kafka.isClosedByBroker()) {
                    return false;
                }
                assertThat(kafka.receiveBytes().remaining()).isZero();
            }
            kafka.send(new MetadataRequestData(), 1);
            return !kafka.isClosedByBroker();
        }
    }

    private boolean remotingAdmits(FileConfiguredBroker server, Client client) throws Exception {
        try (var socket = new RemotingSocket(connect(server, client), client.user, client.secret)) {
            return socket.call(RemotingSocket.SEND_CODE, RemotingSocket.sendRequestFields(TOPIC), "body")
                            .code()
                    == 0;
        }
    }

    private boolean grpcAdmits(FileConfiguredBroker server, Client client) throws Exception {
        var headers = new Metadata();
        headers.put(ClientHeaders.CLIENT_ID, client.name());
        if (!client.user.isEmpty()) {
            // A signature needs a recent date; this is when access control was last turned on.
            long recentMillis = server.adminChannel()
                    .listMissingRights(ListMissingRightsRequest.getDefaultInstance())
                    .getSinceMillis();
            String date = Instant.ofEpochMilli(recentMillis)
                    .truncatedTo(ChronoUnit.SECONDS)
                    .toString()
                    .replaceAll("[-:]", "");
            String signature =
                    HexFormat.of().formatHex(Hmac.SHA1.sign(client.secret.getBytes(UTF_8), date.getBytes(UTF_8)));
            headers.put(ClientHeaders.DATE_TIME, date);
            headers.put(
                    ClientHeaders.AUTHORIZATION,
                    "MQv2-HMAC-SHA1 Credential=" + client.user + ", Signature=" + signature);
        }
        var builder =
                NettyChannelBuilder.forAddress(server.broker.clientAddress().resolve());
        var tls = GrpcSslContexts.forClient()
                .trustManager(authority.certificate())
                .keyManager(keysOf(client));
        ManagedChannel channel = (client.usesTls() ? builder.sslContext(tls.build()) : builder.usePlaintext()).build();
        try {
            var request = SendMessageRequest.newBuilder()
                    .addMessages(ClientRequests.MESSAGE)
                    .build();
            return RpcAuthorizationMatrixTest.authorizationOutcome(
                            channel, MessagingServiceGrpc.getSendMessageMethod(), request, headers)
                    .equals("LET IN");
        } finally {
            channel.shutdownNow();
        }
    }

    private Socket connect(FileConfiguredBroker server, Client client) throws Exception {
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keysOf(client).getKeyManagers(), InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        int port = server.broker.clientAddress().port();
        InetAddress host = InetAddress.getLoopbackAddress();
        return client.usesTls() ? tls.getSocketFactory().createSocket(host, port) : new Socket(host, port);
    }

    private KeyManagerFactory keysOf(Client client) throws Exception {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        if (!client.certificateUser.isEmpty()) {
            var issued = authority.issueForUser(client.certificateUser, ISSUED, VALIDITY, RANDOM);
            store.setKeyEntry("user", issued.key(), new char[0], new X509Certificate[] {issued.certificate()});
        }
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, new char[0]);
        return keys;
    }

    private FileConfiguredBroker start(String setting) throws Exception {
        var own = authority.issueForServer("localhost", ISSUED, VALIDITY, RANDOM);
        var server = new FileConfiguredBroker(
                directory,
                setting,
                "client.tlsCertificate: "
                        + Files.writeString(directory.resolve("own.pem"), PemCodec.of(own.certificate())),
                "client.tlsKey: " + Files.writeString(directory.resolve("own.key"), PemCodec.of(own.key())),
                "client.tlsUsers: "
                        + Files.writeString(directory.resolve("ca.pem"), PemCodec.of(authority.certificate())));
        settings = AccessSettings.withUsers(
                server.secret,
                SECRET,
                Stream.of("shop", "rotated", "disabled")
                        .map(name -> User.newBuilder().setName(name).setSuperuser(true))
                        .toList());
        ByteString newer = UserSecretCipher.of(settings.build(), server.secret)
                .orElseThrow()
                .encrypt("newer".getBytes(UTF_8), RANDOM);
        settings.getUsersBuilder(0).addSecrets(newer);
        settings.getUsersBuilder(1).setSecrets(0, newer).setCertificatesSinceMillis(Long.MAX_VALUE);
        settings.getUsersBuilder(2).setDisabled(true);
        applySettings(server);
        return server;
    }

    private void applySettings(FileConfiguredBroker server) {
        assertOk(server.adminChannel()
                .replaceSettings(AccessSettings.replaceRequest(settings.build(), ++settingsVersion))
                .getStatus());
    }
}
