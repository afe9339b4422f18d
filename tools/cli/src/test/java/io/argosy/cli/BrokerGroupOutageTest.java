package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Message;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.query.DescribeCurrentUser;
import io.argosy.cli.connection.ReadOnlyCommands;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeCallerResponse;
import io.argosy.proto.v1.DescribeClusterRequest;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.GroupOutage;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.ReplicaView;
import io.argosy.proto.v1.SettingsStamp;
import io.argosy.wire.access.AuthenticationResult;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands of a user while a broker group is down. The two broker groups are stubs that count their requests. */
final class BrokerGroupOutageTest {

    private static final Status BLOCKED = Status.UNAUTHENTICATED.withDescription("the user is disabled");

    @AutoClose
    private final StubGroup g1 = new StubGroup("g1");

    @AutoClose
    private final StubGroup g2 = new StubGroup("g2");

    private Path secretFile = Path.of("");

    BrokerGroupOutageTest() throws IOException {}

    @BeforeEach
    void writeSecret(@TempDir Path directory) throws IOException {
        secretFile = Files.writeString(directory.resolve("secret"), "a-secret-of-the-user");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "topic list",
                "topic describe orders",
                "group list",
                "group describe billing",
                "client list",
                "dlq list",
                "timer list",
                "txn list",
                "message list orders",
                "audit list",
                "backup status"
            })
    void readTriesABrokerGroupWithoutALeaderOnceAndNamesIt(String command) throws IOException {
        g2.outage = GroupOutage.GROUP_OUTAGE_NO_LEADER;
        g2.fail(Integer.MAX_VALUE, Status.UNAVAILABLE);

        Run partial = run(command + " -o json");

        partial.assertFailed(CliExitCodes.PARTIAL, "warning: broker group g2 was skipped: it has no leader");
        assertThat(partial.json().path("missingBrokerGroups")).hasToString("[\"g2\"]");
        assertThat(g2.requests).hasValue(1);
    }

    @Test
    void replicaThatCannotCheckTokensIsAskedOnce() {
        g2.outage = GroupOutage.GROUP_OUTAGE_NO_LEADER;
        String reason = AuthenticationResult.uncheckedToken("the replica lags").failureReason();
        g2.fail(Integer.MAX_VALUE, Status.UNAUTHENTICATED.withDescription(reason));

        run("topic list").assertExitCode(CliExitCodes.PARTIAL);

        assertThat(g2.requests).hasValue(1);
    }

    @Test
    void readOutlastsAFailover() throws IOException {
        g2.fail(3, Status.UNAVAILABLE);

        assertThat(run("topic list -o json").assertSucceeded().json().has("missingBrokerGroups"))
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"group pause billing --for 1m", "topic list --broker-group g2"})
    void changeAndReadOfOnlyThatBrokerGroupWaitForItsReturn(String command) {
        g2.outage = GroupOutage.GROUP_OUTAGE_NO_LEADER;
        g2.fail(3, Status.UNAVAILABLE);

        assertThat(run(command).assertSucceeded().err()).doesNotContain("skipped");
        assertThat(g2.requests).hasValueGreaterThan(3);
    }

    @Test
    void brokerGroupThatOnlyTheNameServerCannotReachIsUsed() throws IOException {
        g2.outage = GroupOutage.GROUP_OUTAGE_UNRESPONSIVE;

        assertThat(run("topic list -o json").assertSucceeded().json().has("missingBrokerGroups"))
                .isFalse();
        assertThat(g2.requests).hasPositiveValue();
    }

    @Test
    void resultOfABrokerGroupWithoutALeaderIsMarked() throws IOException {
        g2.outage = GroupOutage.GROUP_OUTAGE_NO_LEADER;

        Run stale = run("group list -o json").assertSucceeded().assertErrContains("g2 has no leader");

        assertThat(stale.json().path("leaderlessBrokerGroups")).hasToString("[\"g2\"]");
    }

    @Test
    void usersAndMissingMessagesAreNotReportedAsCertain() throws IOException {
        g2.outage = GroupOutage.GROUP_OUTAGE_NO_LEADER;
        g2.fail(Integer.MAX_VALUE, Status.UNAVAILABLE);

        Run grants =
                run("acl list -o json").assertSucceeded().assertErrContains("g2 is unavailable, and may have newer");
        assertThat(grants.json().path("missingBrokerGroups")).hasToString("[\"g2\"]");
        run("message get 1").assertFailed(CliExitCodes.REJECTED, "may be in broker group g2");
    }

    /** Broker group g1 accepts the user, and g2 rejects the user. */
    @ParameterizedTest
    @CsvSource({
        "g2, NONE, NONE, 4",
        "g2, NONE, NO_LEADER, 4",
        "g2, NONE, UNRESPONSIVE, 4",
        "g3, NONE, NONE, 4",
        "g1, NO_LEADER, NONE, 4",
        "g1, NONE, NONE, 0"
    })
    void onlyARunningHomeOverridesARejection(String home, String firstOutage, String secondOutage, int exitCode) {
        g1.caller = caller(home, 1).build();
        g1.outage = GroupOutage.valueOf("GROUP_OUTAGE_" + firstOutage);
        g2.outage = GroupOutage.valueOf("GROUP_OUTAGE_" + secondOutage);
        g2.fail(Integer.MAX_VALUE, BLOCKED);

        run("user whoami").assertExitCode(exitCode);
    }

    @Test
    void newestPermissionsAndStrictestModeApply() throws IOException {
        g1.caller = caller("g2", 1)
                .setSuperuser(true)
                .setAccess(AccessMode.ACCESS_MODE_ON)
                .build();
        g2.caller = caller("g2", 2).setAccess(AccessMode.ACCESS_MODE_LOG).build();

        JsonNode caller = run("user whoami -o json").assertSucceeded().json();

        assertThat(caller.path("superuser").asBoolean()).isFalse();
        assertThat(caller.path("access").asText()).isEqualTo("on");
        assertThat(Run.connectionOptions(arguments("-o json"))
                        .run(new DescribeCurrentUser(), new BrokerGroupFanOut(note -> {}))
                        .outdatedBrokerGroups())
                .containsExactly("g1");
    }

    @Test
    void everyListAndDescribeCommandIsReadOnly() {
        List<String> commands = CompletionCommand.withSubcommands(CommandTree.ROOT)
                .map(command -> command.getCommandSpec().qualifiedName())
                .toList();

        assertThat(commands).containsAll(ReadOnlyCommands.NAMES);
        // A migration's status has no partial result, because one broker group holds the state of a whole cut-over.
        assertThat(commands)
                .filteredOn(name -> name.matches("argosy (?!profile|migrate).* (list|describe|status|show|explain)"))
                .isSubsetOf(ReadOnlyCommands.NAMES);
    }

    private static DescribeCallerResponse.Builder caller(String home, long version) {
        return DescribeCallerResponse.newBuilder()
                .setUser("anna")
                .setSettings(SettingsStamp.newBuilder().setEra(1).setHome(home).setVersion(version));
    }

    private Run run(String command) {
        return Run.of(arguments(command));
    }

    private String[] arguments(String command) {
        return new String[] {command, "-e", g1.address(), "--user", "anna", "--user-secret-file", secretFile.toString()
        };
    }

    /** A single replica that responds to admin requests with empty results, and also serves as the name server. */
    private final class StubGroup extends ClusterGrpc.ClusterImplBase implements AutoCloseable {
        final AtomicInteger requests = new AtomicInteger();
        volatile GroupOutage outage = GroupOutage.GROUP_OUTAGE_NONE;
        volatile DescribeCallerResponse caller = DescribeCallerResponse.getDefaultInstance();

        private final String name;
        private final Server server;
        private volatile int failingRequests;
        private volatile Status failure = Status.UNAVAILABLE;

        StubGroup(String name) throws IOException {
            this.name = name;
            ServerServiceDefinition.Builder admin = ServerServiceDefinition.builder(AdminGrpc.getServiceDescriptor());
            AdminGrpc.getServiceDescriptor().getMethods().forEach(method -> addMethod(admin, method));
            server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .addService(admin.build())
                    .addService(this)
                    .build()
                    .start();
        }

        void fail(int count, Status status) {
            failingRequests = count;
            failure = status;
        }

        String address() {
            return "127.0.0.1:" + server.getPort();
        }

        @SuppressWarnings("unchecked") // The prototype has the method's response type.
        private <Q, A> void addMethod(ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method) {
            Message empty = (Message) ((PrototypeMarshaller<A>) method.getResponseMarshaller()).getMessagePrototype();
            service.addMethod(method, ServerCalls.asyncUnaryCall((request, responses) -> {
                if (requests.incrementAndGet() <= failingRequests) {
                    responses.onError(failure.asException());
                    return;
                }
                responses.onNext((A) (empty instanceof DescribeCallerResponse ? caller : empty));
                responses.onCompleted();
            }));
        }

        @Override
        public void describeCluster(DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> responses) {
            responses.onNext(DescribeClusterResponse.newBuilder()
                    .addGroups(g1.view())
                    .addGroups(g2.view())
                    .build());
            responses.onCompleted();
        }

        private GroupView view() {
            return GroupView.newBuilder()
                    .setName(name)
                    .setOutage(outage)
                    .addReplicas(ReplicaView.newBuilder()
                            .setReplicaId(1)
                            .setClientAddress(address())
                            .setConnected(true))
                    .build();
        }

        @Override
        public void close() {
            server.shutdownNow();
        }
    }
}
