package io.argosy.broker.protocol.admin;

import com.google.protobuf.MessageLite;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.leader.cluster.MetadataLeader;
import io.argosy.broker.leader.cluster.ReplicaPlacements;
import io.argosy.broker.protocol.common.DelegatedAdmin;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.ImportMessagesRequest;
import io.argosy.proto.v1.StoppedReplica;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.BlockingRpcExecutor;
import io.argosy.wire.grpc.GracefulGrpcShutdown;
import io.argosy.wire.grpc.GrpcServerStart;
import io.argosy.wire.route.Placement;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The gRPC server on the admin port. It also provides the admin service that users call on the client port. */
public final class AdminListener implements AutoCloseable {

    static final int REQUEST_BYTES_MAX = 1 << 20;
    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(1);

    /** Several, so that a few slow list requests do not block status requests. */
    private static final int THREADS = 4;

    private static final int QUEUED_CALLS_MAX = 64;

    /** For callers that are brokers. Each of them passes on many changes of a Kafka request at a time. */
    private static final int QUEUED_BROKER_CALLS_MAX = 512;

    private final Server server;
    private final BlockingRpcExecutor adminExecutor;
    private final BlockingRpcExecutor userExecutor;
    private final BlockingRpcExecutor delegatedExecutor;
    private final ServerServiceDefinition adminServiceForClientPort;
    private final DelegatedAdminService delegatedAdmin;
    private final PeerAdminClient leaderAdmin;
    private final FeatureLevelHandler features;

    /**
     * Binds the admin port and starts the server.
     *
     * @param replicas looks up the admin address of another replica, if it is known
     * @param prover authenticates to the other replicas with the cluster secret
     * @throws IOException if the address cannot be bound
     */
    public AdminListener(
            InetSocketAddress listen,
            AdminDependencies dependencies,
            Function<ReplicaId, Optional<HostPort>> replicas,
            PeerAuthenticator authenticator,
            PeerProver prover,
            InstantSource clock)
            throws IOException {
        leaderAdmin = new PeerAdminClient(replicas, prover);
        features = new FeatureLevelHandler(dependencies.leader().featureLevelComponents(), leaderAdmin);
        dependencies
                .stopReasonExchange()
                .setBroadcaster(report -> broadcastStopReason(dependencies.node(), leaderAdmin, report));
        ServerBuilder<?> builder = authenticator.serverBuilder(listen, ClientListenerFactory.REQUEST_BYTES_MAX);
        authenticator.setPeerRejectionListener(
                dependencies.authorizer().missingPermissionTracker().auditor()::recordClusterSecretAuthFailure);
        adminExecutor = new BlockingRpcExecutor("admin", THREADS, QUEUED_BROKER_CALLS_MAX);
        AuditRecorder changes = new AuditRecorder(dependencies, leaderAdmin, clock);
        AuditEventFormatter formatter =
                new AuditEventFormatter(dependencies.state().settings());
        AdminRpcTable rpcTable = new AdminRpcTable(
                dependencies,
                leaderAdmin,
                task -> adminExecutor.executeFor("", task),
                features,
                changes,
                new TopicBatchRpc(this::delegatedService),
                clock);
        ServerServiceDefinition service = rpcTable.service();
        ClientAuthorizer authorizer = dependencies.authorizer();

        builder.addService(ServerInterceptors.intercept(
                service,
                new AuditInterceptor(changes, rpcTable, formatter, adminExecutor, dependencies),
                new AdminAuthInterceptors.ClusterSecretInterceptor(authorizer)));
        // Admin requests that users send to the client port get their own thread pool, so that they cannot starve
        // requests on the admin port.
        userExecutor = new BlockingRpcExecutor("operators", THREADS, QUEUED_CALLS_MAX);
        ServerServiceDefinition audited = ServerInterceptors.intercept(
                service, new AuditInterceptor(changes, rpcTable, formatter, userExecutor, dependencies));
        delegatedExecutor = new BlockingRpcExecutor("delegated", THREADS, QUEUED_BROKER_CALLS_MAX);
        delegatedAdmin = new DelegatedAdminService(
                dependencies,
                ServerInterceptors.intercept(
                        service, new AuditInterceptor(changes, rpcTable, formatter, delegatedExecutor, dependencies)),
                leaderAdmin);
        adminServiceForClientPort = ServerInterceptors.intercept(
                audited,
                new NameRedactor(dependencies.topics()),
                new AdminPermissionInterceptor(rpcTable),
                new AdminAuthInterceptors.UserAuthInterceptor(authorizer));
        server = GrpcServerStart.start(builder.build());
    }

    /** Returns why a request is too large. One with messages has the limit of a send. */
    static Optional<String> sizeProblem(MessageLite request) {
        int bytesMax =
                request instanceof ImportMessagesRequest ? ClientListenerFactory.REQUEST_BYTES_MAX : REQUEST_BYTES_MAX;
        return request.getSerializedSize() > bytesMax
                ? Optional.of("the request is larger than the limit of " + bytesMax + " bytes")
                : Optional.empty();
    }

    /** Returns the admin service for the client port, where requests must be signed by an authorized user. */
    public ServerServiceDefinition adminServiceForClientPort() {
        return adminServiceForClientPort;
    }

    public DelegatedAdmin delegatedAdmin() {
        return delegatedAdmin;
    }

    private DelegatedAdminService delegatedService() {
        return delegatedAdmin;
    }

    /** Asks another replica which feature level it supports. */
    public CompletableFuture<Integer> fetchFeatureLevel(ReplicaId member) {
        return features.fetchLevel(member);
    }

    /** Returns the client for another replica that is the leader. */
    public MetadataLeader metadataLeader(ReplicaId leader) {
        return new RemoteMetadataLeader(leaderAdmin, leader);
    }

    /** Asks another replica for its commit index. */
    public CompletableFuture<Long> fetchCommitIndex(ReplicaId member) {
        return leaderAdmin
                .send(member, AdminGrpc.getDescribeReplicaMethod(), DescribeReplicaRequest.getDefaultInstance())
                .thenApply(DescribeReplicaResponse::getCommitIndex);
    }

    public CompletableFuture<ReplicaPlacements.Report> fetchPlacement(ReplicaId member) {
        var request = DescribeReplicaRequest.newBuilder().setPlacementOnly(true).build();
        return leaderAdmin
                .send(member, AdminGrpc.getDescribeReplicaMethod(), request)
                .thenApply(response -> new ReplicaPlacements.Report(
                        new Placement(response.getMachine(), response.getZone()), response.getManualTerm()));
    }

    private static CompletableFuture<Void> broadcastStopReason(
            RaftNode node, PeerAdminClient peerClient, StoppedReplica report) {
        return CompletableFuture.allOf(node.status().membership().stream()
                .flatMap(group -> group.members().stream())
                .map(RaftMember::id)
                .filter(id -> id.value() != report.getReplicaId())
                .map(id -> peerClient.send(id, AdminGrpc.getReportStopMethod(), report))
                .toArray(CompletableFuture[]::new));
    }

    /** Returns the bound port, which the operating system chooses if the configured port is 0. */
    public int port() {
        return server.getPort();
    }

    @Override
    public void close() {
        GracefulGrpcShutdown.stop(server, SHUTDOWN_GRACE);
        adminExecutor.close();
        userExecutor.close();
        delegatedExecutor.close();
        leaderAdmin.close();
    }
}
