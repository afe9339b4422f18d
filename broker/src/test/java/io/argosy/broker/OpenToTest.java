package io.argosy.broker;

import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.STRANGER;
import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.SUPERUSER;
import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.WITHOUT_RIGHTS;
import static io.argosy.broker.TestProtos.assertOk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.broker.RpcAuthorizationMatrixTest.Requirement;
import io.argosy.broker.RpcAuthorizationMatrixTest.Row;
import io.argosy.broker.RpcAuthorizationMatrixTest.TestUser;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.DescribeSettingsRequest;
import io.argosy.proto.v1.ListTopicsRequest;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.SealSecretRequest;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.server.config.HostPort;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Attributes;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code client.openTo} with the RPCs of {@link RpcAuthorizationMatrixTest}, while access control
 * is off. A test simulates a remote caller in one of two ways. It sets the header with which name servers mark the
 * requests of remote clients, or it connects to the loopback address from another address of this machine.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class OpenToTest {

    private static final String ALLOWED_OUTCOME = "LET IN";
    private static final String DENIED_OUTCOME = "UNAUTHORIZED";
    private static final MethodDescriptor<?, ?> SEND = MessagingServiceGrpc.getSendMessageMethod();

    @TempDir
    private static Path directory;

    private final Map<String, Row> authorizationRowsByMethod = RpcAuthorizationMatrixTest.rows();
    private FileConfiguredBroker server;
    private ManagedChannel port;
    private long settingsVersion;

    @BeforeAll
    void start() throws Exception {
        server = new FileConfiguredBroker(directory, "client.openTo: this-machine");
        port = server.channel(server.broker.clientAddress());
        await().until(() -> callOutcome(port, SEND, STRANGER, false).equals(ALLOWED_OUTCOME));
        assertThat(callOutcome(port, SEND, TestUser.WRITER, true))
                .as("before there is any user")
                .isEqualTo(DENIED_OUTCOME);
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private void setAccessMode(AccessMode mode) {
        setAccessMode(server, mode);
    }

    private void setAccessMode(FileConfiguredBroker server, AccessMode mode) {
        List<User.Builder> users = List.of(
                User.newBuilder().setName(WITHOUT_RIGHTS.name()),
                User.newBuilder().setName(SUPERUSER.name()).setSuperuser(true));
        ClusterSettings settings = AccessSettings.withUsers(server.secret, RpcAuthorizationMatrixTest.SECRET, users)
                .setAccess(mode)
                .build();
        ReplaceSettingsRequest request = AccessSettings.replaceRequest(settings, ++settingsVersion);
        assertOk(server.adminChannel().replaceSettings(request).getStatus());
        assertThat(server.adminChannel()
                        .describeSettings(DescribeSettingsRequest.getDefaultInstance())
                        .getTable())
                .isEqualTo(request.getTable());
    }

    private String callOutcome(ManagedChannel channel, MethodDescriptor<?, ?> method, TestUser who, boolean elsewhere) {
        Metadata headers = RpcAuthorizationMatrixTest.headers(who);
        headers.put(ClientHeaders.REMOTE, Boolean.toString(elsewhere));
        return callOutcome(channel, method, headers);
    }

    /** A client on this machine, without a key. It has an id of its own: servers remember the ids that they refused. */
    private static Metadata localClientHeaders() {
        Metadata headers = RpcAuthorizationMatrixTest.headers(STRANGER);
        headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "neighbour");
        return headers;
    }

    private String callOutcome(ManagedChannel channel, MethodDescriptor<?, ?> method, Metadata headers) {
        return RpcAuthorizationMatrixTest.authorizationOutcome(
                channel,
                method,
                Objects.requireNonNull(authorizationRowsByMethod.get(method.getFullMethodName()))
                        .request(),
                headers);
    }

    private List<MethodDescriptor<?, ?>> accessControlledRpcs() throws Exception {
        return RpcAuthorizationMatrixTest.services().stream()
                .flatMap(service -> service.getMethods().stream())
                .filter(method -> Optional.ofNullable(authorizationRowsByMethod.get(method.getFullMethodName()))
                        .filter(row -> row.requirement() != Requirement.NOTHING)
                        .isPresent())
                .toList();
    }

    @Test
    void onlyRemoteClientsMustAuthenticateForRpcs() throws Exception {
        List<MethodDescriptor<?, ?>> rpcs = accessControlledRpcs();
        List<String> wrong = new ArrayList<>();
        for (AccessMode mode : List.of(AccessMode.ACCESS_MODE_OFF, AccessMode.ACCESS_MODE_LOG)) {
            setAccessMode(mode);
            for (MethodDescriptor<?, ?> rpc : rpcs) {
                List<String> responses = List.of(
                        callOutcome(port, rpc, localClientHeaders()),
                        callOutcome(port, rpc, STRANGER, true),
                        callOutcome(port, rpc, TestUser.FORGER, true),
                        callOutcome(port, rpc, WITHOUT_RIGHTS, true));
                if (!responses.equals(List.of(ALLOWED_OUTCOME, DENIED_OUTCOME, DENIED_OUTCOME, ALLOWED_OUTCOME))) {
                    wrong.add(mode + " " + rpc.getFullMethodName() + " " + responses);
                }
            }
            assertThat(RpcAuthorizationMatrixTest.authorizationOutcome(
                            port,
                            AdminGrpc.getListTopicsMethod(),
                            ListTopicsRequest.getDefaultInstance(),
                            RpcAuthorizationMatrixTest.headers(STRANGER)))
                    .isEqualTo("UNAUTHENTICATED");
        }

        assertThat(wrong).isEmpty();
        assertThat(rpcs).extracting(MethodDescriptor::getBareMethodName).contains("Produce", "Fetch", "Telemetry");
    }

    /** Its calls come from this machine, on one connection for all of its clients. */
    @Test
    void localNameServerDoesNotBypassAuthentication() {
        ManagedChannel namesrv = server.channel(server.namesrv.clientAddress());
        MethodDescriptor<?, ?> receive = MessagingServiceGrpc.getReceiveMessageMethod();
        setAccessMode(AccessMode.ACCESS_MODE_OFF);

        await().until(() -> callOutcome(namesrv, receive, STRANGER, true).equals(DENIED_OUTCOME));
        assertThat(callOutcome(namesrv, receive, STRANGER, false)).isEqualTo(ALLOWED_OUTCOME);
        assertThat(callOutcome(namesrv, receive, STRANGER, true)).isEqualTo(DENIED_OUTCOME);
        assertThat(callOutcome(namesrv, receive, WITHOUT_RIGHTS, true)).isEqualTo(ALLOWED_OUTCOME);
    }

    @Test
    void sourceAddressCheckAppliesToGrpcAndRemotingClients() throws Exception {
        Optional<InetAddress> other = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
                .filter(OpenToTest::keepsSourceAddressOnLoopback)
                .findFirst();
        assumeTrue(other.isPresent(), "needs a second address");
        InetAddress from = other.orElseThrow();
        setAccessMode(AccessMode.ACCESS_MODE_OFF);
        ManagedChannel far = channelFrom(from, server.broker.clientAddress());
        try {
            assertThat(callOutcome(far, SEND, STRANGER, false))
                    .as("it says that it is here")
                    .isEqualTo(DENIED_OUTCOME);
            assertThat(callOutcome(far, SEND, WITHOUT_RIGHTS, false)).isEqualTo(ALLOWED_OUTCOME);
        } finally {
            far.shutdownNow();
        }
        assertThat(queryRouteOverRemoting(server, InetAddress.getLoopbackAddress(), ""))
                .contains("queueDatas");
        assertThat(queryRouteOverRemoting(server, from, "")).contains("this port needs a user", "argosy user create");
        assertThat(queryRouteOverRemoting(server, from, "guessed"))
                .contains("this port needs a user", "with this secret");
        assertThat(queryRouteOverRemoting(server, from, RpcAuthorizationMatrixTest.SECRET))
                .contains("queueDatas");
    }

    /** A sidecar connects from 127.0.0.6, which only some systems route, or from the broker's own address. */
    @Test
    void enabledAccessControlExemptsNoSourceAddress(@TempDir Path directory) throws Exception {
        try (FileConfiguredBroker strict = new FileConfiguredBroker(directory, "client.openTo: users")) {
            ManagedChannel local = strict.channel(strict.broker.clientAddress());
            assertThat(callOutcome(local, SEND, localClientHeaders()))
                    .as("before there is any user")
                    .isEqualTo(DENIED_OUTCOME);
            for (AccessMode mode : List.of(AccessMode.ACCESS_MODE_LOG, AccessMode.ACCESS_MODE_OFF)) {
                setAccessMode(strict, mode);
                await().until(() ->
                        callOutcome(local, SEND, WITHOUT_RIGHTS, false).equals(ALLOWED_OUTCOME));
                for (MethodDescriptor<?, ?> rpc : accessControlledRpcs()) {
                    assertThat(Stream.of(STRANGER, TestUser.FORGER, WITHOUT_RIGHTS)
                                    .map(who -> callOutcome(local, rpc, who, false)))
                            .as("%s %s", mode, rpc.getFullMethodName())
                            .containsExactly(DENIED_OUTCOME, DENIED_OUTCOME, ALLOWED_OUTCOME);
                }
            }
            assertAuthenticationRequired(strict, InetAddress.getLoopbackAddress());
            InetAddress sidecar = InetAddress.getByAddress(new byte[] {127, 0, 0, 6});
            if (keepsSourceAddressOnLoopback(sidecar)) {
                assertAuthenticationRequired(strict, sidecar);
            }

            setAccessMode(AccessMode.ACCESS_MODE_OFF);
            assertThat(sendSecretInPlaintext(port)).isEmpty();
            assertThat(sendSecretInPlaintext(local)).contains("only over TLS");
        }
    }

    private void assertAuthenticationRequired(FileConfiguredBroker strict, InetAddress from) throws Exception {
        MethodDescriptor<?, ?> receive = MessagingServiceGrpc.getReceiveMessageMethod();
        for (HostPort server : List.of(strict.broker.clientAddress(), strict.namesrv.clientAddress())) {
            ManagedChannel channel = channelFrom(from, server);
            try {
                await().until(() ->
                        callOutcome(channel, receive, STRANGER, false).equals(DENIED_OUTCOME));
                assertThat(callOutcome(channel, receive, WITHOUT_RIGHTS, false)).isEqualTo(ALLOWED_OUTCOME);
            } finally {
                channel.shutdownNow();
            }
        }
        assertThat(queryRouteOverRemoting(strict, from, ""))
                .contains("needs a user from all clients", "argosy user create");
        assertThat(queryRouteOverRemoting(strict, from, RpcAuthorizationMatrixTest.SECRET))
                .contains("queueDatas");
    }

    /** Returns the error text. */
    private static String sendSecretInPlaintext(ManagedChannel channel) {
        return AdminGrpc.newBlockingStub(channel)
                .withInterceptors(
                        MetadataUtils.newAttachHeadersInterceptor(RpcAuthorizationMatrixTest.headers(SUPERUSER)))
                .sealSecret(SealSecretRequest.getDefaultInstance())
                .getStatus()
                .getMessage();
    }

    private static ManagedChannel channelFrom(InetAddress from, HostPort to) {
        return PeerEndpoints.channelBuilder(to.resolve(), 1 << 20)
                .localSocketPicker(new NettyChannelBuilder.LocalSocketPicker() {
                    @Override
                    public SocketAddress createSocketAddress(SocketAddress server, Attributes attributes) {
                        return new InetSocketAddress(from, 0);
                    }
                })
                .build();
    }

    private static boolean keepsSourceAddressOnLoopback(InetAddress from) {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket client = new Socket()) {
            client.bind(new InetSocketAddress(from, 0));
            client.connect(server.getLocalSocketAddress(), 5_000);
            try (Socket accepted = server.accept()) {
                return accepted.getInetAddress().equals(from);
            }
        } catch (IOException e) {
            return false; // Not every system routes that.
        }
    }

    /** @param secret empty for a client without a key */
    private String queryRouteOverRemoting(FileConfiguredBroker server, InetAddress from, String secret)
            throws Exception {
        String user = secret.isEmpty() ? "" : WITHOUT_RIGHTS.name();
        InetSocketAddress to = server.broker.clientAddress().resolve();
        try (RemotingSocket socket =
                new RemotingSocket(new Socket(to.getAddress(), to.getPort(), from, 0), user, secret)) {
            RemotingSocket.ReceivedFrame response =
                    socket.call(105, Map.of("topic", ClientRequests.TOPIC.getName()), "");
            return response.remark() + response.bodyText();
        }
    }
}
