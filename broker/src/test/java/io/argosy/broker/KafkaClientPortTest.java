package io.argosy.broker;

import static io.argosy.broker.KafkaFrameFuzzer.rejectionMetrics;
import static io.argosy.broker.TestProtos.assertOk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.User;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.testing.LongRun;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which connections of a real broker's client port are served as Kafka connections. */
final class KafkaClientPortTest {
    @TempDir
    private static Path directory;

    private static FileConfiguredBroker server;
    private static long settingsVersion;

    @BeforeAll
    static void start() throws Exception {
        server = new FileConfiguredBroker(directory, "client.openTo: this-machine");
        await().until(() -> serves(server.broker, false));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /** With TLS, each write is a record of its own. */
    @ParameterizedTest
    @CsvSource({"false, 1", "false, 8", "false, 1000", "true, 1", "true, 1000"})
    void kafkaAndRemotingAreToldApartInAnyFragmentation(boolean tls, int writeBytes) throws Exception {
        for (int correlationId : List.of(0, '{' << 24)) {
            try (Socket socket = connect(server.broker, tls)) {
                write(socket, KafkaTestClient.frame(new ApiVersionsRequestData(), 0, correlationId, ""), writeBytes);
                assertThat(new KafkaTestClient(socket).receiveBytes().getInt()).isEqualTo(correlationId);
            }
        }
        for (boolean binary : List.of(false, true)) {
            try (Socket socket = connect(server.broker, tls)) {
                write(socket, routeRequest(binary, ""), writeBytes);
                assertThat(RemotingSocket.read(socket).body().toStringUtf8()).contains("queueDatas");
            }
        }
    }

    @Test
    void remotingHeaderMayBeginWithWhiteSpace() throws Exception {
        byte[] header = "\n{\"code\":106,\"opaque\":7}".getBytes(StandardCharsets.UTF_8);
        try (Socket socket = connect(server.broker, false)) {
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(8)
                            .putInt(4 + header.length)
                            .putInt(header.length)
                            .array());
            socket.getOutputStream().write(header);
            assertThat(RemotingSocket.read(socket).opaque()).isEqualTo(7);
        }
    }

    @Test
    void remotingHeaderWhoseLengthLooksLikeApiVersionsIsRejectedByRemoting() throws Exception {
        try (Socket socket = connect(server.broker, false)) {
            socket.getOutputStream().write(routeRequest(false, "x".repeat(18 << 16)));
            assertThat(RemotingSocket.read(socket).remark()).contains("the request header has");
        }
    }

    @Test
    void accessControlClosesOpenAndNewAnonymousConnections() throws Exception {
        try (var open = new KafkaTestClient(connect(server.broker, false))) {
            setAccessMode(AccessMode.ACCESS_MODE_LOG);
            open.call(new InitProducerIdRequestData(), 0);
            setAccessMode(AccessMode.ACCESS_MODE_ON);
            assertThat(open.isClosedByBroker()).isTrue();
            assertThat(serves(server.broker, false)).isFalse();
            assertThat(serves(server.broker, true)).isFalse();
            assertThat(rejectionMetrics(server.broker.opsAddress().port())).contains("NOT_ADMITTED");
        } finally {
            setAccessMode(AccessMode.ACCESS_MODE_OFF);
            await().until(() -> serves(server.broker, false));
        }
    }

    private static void setAccessMode(AccessMode mode) {
        var settings = AccessSettings.withUsers(
                        server.secret,
                        "a-secret-of-all-users",
                        List.of(User.newBuilder().setName("root").setSuperuser(true)))
                .setAccess(mode)
                .build();
        assertOk(server.adminChannel()
                .replaceSettings(AccessSettings.replaceRequest(settings, ++settingsVersion))
                .getStatus());
    }

    @LongRun
    @ParameterizedTest
    @CsvSource({
        "client.kafka: false, '', false, false",
        "client.kafka: true, client.remoting: false, true, true",
        "client.kafka: true, client.tls: required, false, true",
        "client.kafka: true, client.openTo: users, false, false"
    })
    void settingsDecideWhoIsServed(String first, String second, boolean plaintext, boolean tls, @TempDir Path own)
            throws Exception {
        try (var configured = new FileConfiguredBroker(own, first, second)) {
            await().until(() -> serves(configured.broker, true) == tls);
            assertThat(serves(configured.broker, false)).isEqualTo(plaintext);
        }
    }

    @LongRun
    @Test
    void olderFeatureLevelServesNobody(@TempDir Path own) throws Exception {
        try (var cluster = LocalCluster.startAtFeatureLevel(own, Feature.KAFKA_PROTOCOL.level() - 1)) {
            assertThat(serves(cluster.broker(1), false)).isFalse();
        }
    }

    @LongRun
    @Test
    void secondBrokerGroupClosesOpenAndNewConnectionsAtLevel19(@TempDir Path own) throws Exception {
        try (var cluster = LocalCluster.startAtFeatureLevel(own, Feature.KAFKA_PROTOCOL.level());
                var open = new KafkaTestClient(connect(cluster.broker(1), false))) {
            open.call(new ApiVersionsRequestData(), 0);
            cluster.startGroup("g2", LocalCluster.freeAddresses());
            assertThat(open.isClosedByBroker()).isTrue();
            assertThat(serves(cluster.broker(1), false)).isFalse();
        }
    }

    @LongRun
    @Test
    void replicaClosesItsConnectionsAtShutdownAndWithoutALeader(@TempDir Path own) throws Exception {
        try (var cluster = LocalCluster.start(own, 3);
                var stopped = new KafkaTestClient(connect(cluster.broker(1), false));
                var undetected = new KafkaTestClient(connect(cluster.broker(3), false));
                var leaderless = new KafkaTestClient(connect(cluster.broker(3), true))) {
            undetected.sendBytes(new byte[3]);
            stopped.call(new ApiVersionsRequestData(), 0);
            leaderless.call(new ApiVersionsRequestData(), 0);
            cluster.stopBroker(1);
            cluster.stopBroker(2);
            assertThat(List.of(stopped, undetected, leaderless)).allMatch(KafkaTestClient::isClosedByBroker);
            cluster.startBroker(1);
            await().ignoreExceptionsInstanceOf(IOException.class).until(() -> serves(cluster.broker(3), false));
        }
    }

    private static boolean serves(Broker broker, boolean tls) throws Exception {
        try (var client = new KafkaTestClient(connect(broker, tls))) {
            client.send(new InitProducerIdRequestData(), 0);
            return !client.isClosedByBroker();
        }
    }

    private static Socket connect(Broker broker, boolean tls) throws Exception {
        int port = broker.clientAddress().port();
        if (!tls) {
            return new Socket(InetAddress.getLoopbackAddress(), port);
        }
        SSLContext trusting = SSLContext.getInstance("TLS");
        trusting.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        return trusting.getSocketFactory().createSocket("127.0.0.1", port);
    }

    private static void write(Socket socket, byte[] bytes, int writeBytes) throws IOException {
        socket.setTcpNoDelay(true);
        for (int i = 0; i < bytes.length; i += writeBytes) {
            socket.getOutputStream().write(bytes, i, Math.min(writeBytes, bytes.length - i));
        }
    }

    private static byte[] routeRequest(boolean binary, String remark) {
        return new RemotingFrame(
                        binary,
                        105,
                        0,
                        409,
                        1,
                        0,
                        remark,
                        Map.of("topic", ClientRequests.TOPIC.getName()),
                        ByteString.EMPTY)
                .encodePrefixAndHeader();
    }
}
