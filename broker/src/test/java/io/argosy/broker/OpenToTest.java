package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.broker.RpcAuthorizationMatrixTest.Needs;
import io.argosy.broker.RpcAuthorizationMatrixTest.Row;
import io.argosy.broker.RpcAuthorizationMatrixTest.Who;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AdminCode;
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

    private static final String IN = "LET IN";
    private static final String OUT = "UNAUTHORIZED";
    private static final MethodDescriptor<?, ?> SEND = MessagingServiceGrpc.getSendMessageMethod();

    @TempDir
    private static Path folder;

    private final Map<String, Row> rows = RpcAuthorizationMatrixTest.rows();
    private FileConfiguredBroker one;
    private ManagedChannel port;
    private long version;

    @BeforeAll
    void start() throws Exception {
        one = new FileConfiguredBroker(folder, "client.openTo: this-machine");
        port = one.channel(one.broker.clientAddress());
        await().atMost(FileConfiguredBroker.PATIENCE)
                .until(() -> answer(port, SEND, Who.STRANGER, false).equals(IN));
        assertThat(answer(port, SEND, Who.WRITER, true))
                .as("before there is any user")
                .isEqualTo(OUT);
    }

    @AfterAll
    void stop() {
        one.close();
    }

    private void access(AccessMode mode) {
        access(one, mode);
    }

    private void access(FileConfiguredBroker one, AccessMode mode) {
        List<User.Builder> users = List.of(
                User.newBuilder().setName(Who.WITHOUT_RIGHTS.name()),
                User.newBuilder().setName(Who.SUPERUSER.name()).setSuperuser(true));
        ClusterSettings settings = AccessSettings.withUsers(one.secret, RpcAuthorizationMatrixTest.SECRET, users)
                .setAccess(mode)
                .build();
        ReplaceSettingsRequest request = AccessSettings.replacement(settings, ++version);
        assertThat(one.admin().replaceSettings(request).getStatus().getCode()).isEqualTo(AdminCode.ADMIN_CODE_OK);
        assertThat(one.admin()
                        .describeSettings(DescribeSettingsRequest.getDefaultInstance())
                        .getTable())
                .isEqualTo(request.getTable());
    }

    private String answer(ManagedChannel channel, MethodDescriptor<?, ?> method, Who who, boolean elsewhere) {
        Metadata headers = RpcAuthorizationMatrixTest.headers(who);
        headers.put(ClientHeaders.REMOTE, Boolean.toString(elsewhere));
        return answer(channel, method, headers);
    }

    /** A client on this machine, without a key. It has an id of its own: servers remember the ids that they refused. */
    private static Metadata neighbour() {
        Metadata headers = RpcAuthorizationMatrixTest.headers(Who.STRANGER);
        headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "neighbour");
        return headers;
    }

    private String answer(ManagedChannel channel, MethodDescriptor<?, ?> method, Metadata headers) {
        return RpcAuthorizationMatrixTest.answer(
                channel,
                method,
                Objects.requireNonNull(rows.get(method.getFullMethodName())).request(),
                headers);
    }

    private List<MethodDescriptor<?, ?>> guardedRpcs() throws Exception {
        return RpcAuthorizationMatrixTest.services().stream()
                .flatMap(service -> service.getMethods().stream())
                .filter(method -> Optional.ofNullable(rows.get(method.getFullMethodName()))
                        .filter(row -> row.needs() != Needs.NOTHING)
                        .isPresent())
                .toList();
    }

    @Test
    void everyDoorAsksOnlyClientsElsewhereForAUser() throws Exception {
        List<MethodDescriptor<?, ?>> rpcs = guardedRpcs();
        List<String> wrong = new ArrayList<>();
        for (AccessMode mode : List.of(AccessMode.ACCESS_MODE_OFF, AccessMode.ACCESS_MODE_LOG)) {
            access(mode);
            for (MethodDescriptor<?, ?> rpc : rpcs) {
                List<String> answers = List.of(
                        answer(port, rpc, neighbour()),
                        answer(port, rpc, Who.STRANGER, true),
                        answer(port, rpc, Who.FORGER, true),
                        answer(port, rpc, Who.WITHOUT_RIGHTS, true));
                if (!answers.equals(List.of(IN, OUT, OUT, IN))) {
                    wrong.add(mode + " " + rpc.getFullMethodName() + " " + answers);
                }
            }
            assertThat(RpcAuthorizationMatrixTest.answer(
                            port,
                            AdminGrpc.getListTopicsMethod(),
                            ListTopicsRequest.getDefaultInstance(),
                            RpcAuthorizationMatrixTest.headers(Who.STRANGER)))
                    .isEqualTo("UNAUTHENTICATED");
        }

        assertThat(wrong).isEmpty();
        assertThat(rpcs).extracting(MethodDescriptor::getBareMethodName).contains("Produce", "Fetch", "Telemetry");
    }

    /** Its calls come from this machine, on one connection for all of its clients. */
    @Test
    void aNameServerBesideTheBrokerIsNoWayAround() {
        ManagedChannel namesrv = one.channel(one.namesrv.clientAddress());
        MethodDescriptor<?, ?> receive = MessagingServiceGrpc.getReceiveMessageMethod();
        access(AccessMode.ACCESS_MODE_OFF);

        await().atMost(FileConfiguredBroker.PATIENCE)
                .until(() -> answer(namesrv, receive, Who.STRANGER, true).equals(OUT));
        assertThat(answer(namesrv, receive, Who.STRANGER, false)).isEqualTo(IN);
        assertThat(answer(namesrv, receive, Who.STRANGER, true)).isEqualTo(OUT);
        assertThat(answer(namesrv, receive, Who.WITHOUT_RIGHTS, true)).isEqualTo(IN);
    }

    @Test
    void connectionAddressAppliesToGrpcAndRemotingClients() throws Exception {
        Optional<InetAddress> other = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
                .filter(OpenToTest::reachesLoopbackAsItself)
                .findFirst();
        assumeTrue(other.isPresent(), "needs a second address");
        InetAddress from = other.orElseThrow();
        access(AccessMode.ACCESS_MODE_OFF);
        ManagedChannel far = channelFrom(from, one.broker.clientAddress());
        try {
            assertThat(answer(far, SEND, Who.STRANGER, false))
                    .as("it says that it is here")
                    .isEqualTo(OUT);
            assertThat(answer(far, SEND, Who.WITHOUT_RIGHTS, false)).isEqualTo(IN);
        } finally {
            far.shutdownNow();
        }
        assertThat(classicRoute(one, InetAddress.getLoopbackAddress(), "")).contains("queueDatas");
        assertThat(classicRoute(one, from, "")).contains("this port needs a user", "argosy user create");
        assertThat(classicRoute(one, from, "guessed")).contains("this port needs a user", "with this secret");
        assertThat(classicRoute(one, from, RpcAuthorizationMatrixTest.SECRET)).contains("queueDatas");
    }

    /** A sidecar connects from 127.0.0.6, which only some systems route, or from the broker's own address. */
    @Test
    void withUsersNoAddressIsTrusted(@TempDir Path directory) throws Exception {
        try (FileConfiguredBroker strict = new FileConfiguredBroker(directory, "client.openTo: users")) {
            ManagedChannel local = strict.channel(strict.broker.clientAddress());
            assertThat(answer(local, SEND, neighbour()))
                    .as("before there is any user")
                    .isEqualTo(OUT);
            for (AccessMode mode : List.of(AccessMode.ACCESS_MODE_LOG, AccessMode.ACCESS_MODE_OFF)) {
                access(strict, mode);
                await().atMost(FileConfiguredBroker.PATIENCE)
                        .until(() ->
                                answer(local, SEND, Who.WITHOUT_RIGHTS, false).equals(IN));
                for (MethodDescriptor<?, ?> rpc : guardedRpcs()) {
                    assertThat(Stream.of(Who.STRANGER, Who.FORGER, Who.WITHOUT_RIGHTS)
                                    .map(who -> answer(local, rpc, who, false)))
                            .as("%s %s", mode, rpc.getFullMethodName())
                            .containsExactly(OUT, OUT, IN);
                }
            }
            assertNeedsUser(strict, InetAddress.getLoopbackAddress());
            InetAddress sidecar = InetAddress.getByAddress(new byte[] {127, 0, 0, 6});
            if (reachesLoopbackAsItself(sidecar)) {
                assertNeedsUser(strict, sidecar);
            }

            access(AccessMode.ACCESS_MODE_OFF);
            assertThat(sendSecretInPlaintext(port)).isEmpty();
            assertThat(sendSecretInPlaintext(local)).contains("only over TLS");
        }
    }

    private void assertNeedsUser(FileConfiguredBroker strict, InetAddress from) throws Exception {
        MethodDescriptor<?, ?> receive = MessagingServiceGrpc.getReceiveMessageMethod();
        for (HostPort server : List.of(strict.broker.clientAddress(), strict.namesrv.clientAddress())) {
            ManagedChannel channel = channelFrom(from, server);
            try {
                await().atMost(FileConfiguredBroker.PATIENCE)
                        .until(() ->
                                answer(channel, receive, Who.STRANGER, false).equals(OUT));
                assertThat(answer(channel, receive, Who.WITHOUT_RIGHTS, false)).isEqualTo(IN);
            } finally {
                channel.shutdownNow();
            }
        }
        assertThat(classicRoute(strict, from, "")).contains("needs a user from all clients", "argosy user create");
        assertThat(classicRoute(strict, from, RpcAuthorizationMatrixTest.SECRET))
                .contains("queueDatas");
    }

    /** Returns the error text. */
    private static String sendSecretInPlaintext(ManagedChannel channel) {
        return AdminGrpc.newBlockingStub(channel)
                .withInterceptors(
                        MetadataUtils.newAttachHeadersInterceptor(RpcAuthorizationMatrixTest.headers(Who.SUPERUSER)))
                .sealSecret(SealSecretRequest.getDefaultInstance())
                .getStatus()
                .getMessage();
    }

    private static ManagedChannel channelFrom(InetAddress from, HostPort to) {
        return PeerEndpoints.channel(to.resolve(), 1 << 20)
                .localSocketPicker(new NettyChannelBuilder.LocalSocketPicker() {
                    @Override
                    public SocketAddress createSocketAddress(SocketAddress server, Attributes attributes) {
                        return new InetSocketAddress(from, 0);
                    }
                })
                .build();
    }

    private static boolean reachesLoopbackAsItself(InetAddress from) {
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
    private String classicRoute(FileConfiguredBroker one, InetAddress from, String secret) throws Exception {
        String user = secret.isEmpty() ? "" : Who.WITHOUT_RIGHTS.name();
        InetSocketAddress to = one.broker.clientAddress().resolve();
        try (RemotingSocket socket =
                new RemotingSocket(new Socket(to.getAddress(), to.getPort(), from, 0), user, secret)) {
            RemotingSocket.Received response = socket.call(105, Map.of("topic", ClientRequests.TOPIC.getName()), "");
            return response.remark() + response.text();
        }
    }
}
