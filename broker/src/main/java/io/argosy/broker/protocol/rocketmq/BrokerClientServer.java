package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.common.ClientProtocol;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.broker.protocol.remoting.RemotingHandlerWiring;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v1.RemotingProducers;
import io.argosy.proto.v2.Status;
import io.argosy.raft.ReplicaId;
import io.argosy.server.forwarding.BrokerGroupForwarder;
import io.argosy.server.listener.ArrivalTimeInterceptor;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.ClientPortTls;
import io.argosy.server.listener.NonGrpcProtocol;
import io.argosy.server.remoting.RemotingDispatcher;
import io.argosy.server.rocketmq.ClientGrpcServiceFactory;
import io.argosy.server.rocketmq.HeaderAuthResult;
import io.argosy.server.rocketmq.RouteAndHeartbeatHandler;
import io.argosy.server.session.ClientRejectionCache;
import io.argosy.server.session.ClientSettingsNegotiator;
import io.argosy.server.session.ClientSettingsPolicy;
import io.argosy.server.session.DelayedActionScheduler;
import io.argosy.server.session.TelemetryStreamHandler;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.grpc.PeerChannels;
import io.argosy.wire.grpc.ProtobufFieldLimit;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.ClientRpcMethod;
import io.argosy.wire.route.DescribeClusterService;
import io.argosy.wire.route.GroupUuidInterceptor;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Assembles the broker's client-facing server: the gRPC and remoting services, and the forwarding of calls to the
 * leader. Register {@link #relayServices} on the authenticated peer port, then call {@link #start}.
 */
public final class BrokerClientServer implements AutoCloseable {

    /** The largest client request plus the envelope in which one replica forwards it to another. */
    public static final int RELAY_FRAME_BYTES_MAX = 8 << 20;

    private final ClientCallRouter router;
    private final BrokerGroupForwarder forwarder;
    private final DrainForwardedProducers forwardedProducers;
    private final Optional<RemotingHandlerWiring> remoting;
    private final RelayService relayService;
    private final RelayStallDetector stallDetector;
    private final ClientLivenessReporter livenessReporter;
    private final TransactionCheckPoller checkPoller;
    private final LeaderlessPortCloser portCloser;
    private final TelemetryStreamHandler telemetry;
    private final TransactionCheckDispatcher transactionCheckDispatcher;
    private final PeerChannels relayChannels;
    private final Map<ReplicaId, RelayConnection> relayConnections = new ConcurrentHashMap<>();
    private final BrokerServices services;
    private final Dependencies dependencies;

    /**
     * The settings of the client port, and the handlers and protocols that it serves.
     *
     * @param listenAddress the address of the client port
     * @param leaderMethodsByName the methods by bare name, such as {@code SendMessage}; other methods are rejected as
     *     UNSUPPORTED
     * @param othersCanElectLeader whether the other replicas are enough to elect a leader
     * @param followerSilence on the leader, how long each follower has been unresponsive
     * @param remoting the dependencies of the remoting protocol; empty if it is disabled
     * @param protocols the other gRPC protocols on the client port
     * @param nonGrpcProtocols the protocols on the client port that use neither gRPC nor remoting
     */
    public record Dependencies(
            InetSocketAddress listenAddress,
            ClientPortTls tls,
            Map<String, LeaderOnlyRpcMethod> leaderMethodsByName,
            RelayLimits limits,
            StartupCatchUpStatus catchUpStatus,
            BooleanSupplier othersCanElectLeader,
            Supplier<Map<ReplicaId, Duration>> followerSilence,
            Optional<RemotingHandlerWiring.Dependencies> remoting,
            List<ClientProtocol> protocols,
            List<NonGrpcProtocol> nonGrpcProtocols) {
        public Dependencies {
            leaderMethodsByName = Map.copyOf(leaderMethodsByName);
            protocols = List.copyOf(protocols);
            nonGrpcProtocols = List.copyOf(nonGrpcProtocols);
        }
    }

    public BrokerClientServer(BrokerServices services, Dependencies dependencies) {
        this.services = services;
        this.dependencies = dependencies;
        this.relayChannels = services.prover().newPeerChannels(RELAY_FRAME_BYTES_MAX);
        MonotonicScheduler timers = services.timers();
        DelayedActionScheduler scheduler = (delay, action) -> timers.schedule(delay.toNanos(), action);
        var rejections = new ClientRejectionCache(
                new RejectedClientBroadcaster(this::connectedReplicas, this::relayConnection, timers), scheduler);
        ClientIdCountLimiter newClients = new ClientIdCountLimiter(services.clients());
        telemetry = new TelemetryStreamHandler(
                new ClientSettingsNegotiator(ClientSettingsPolicy.DEFAULT, services.groupSettings()),
                services.clients(),
                new BrokerSessionAuthorizer(services.authorizer(), services.quotas(), newClients, services.routes()),
                services.namespaces(),
                rejections,
                scheduler);
        RouteAndHeartbeatHandler localCalls =
                new RouteAndHeartbeatHandler(new RouteEncoder(services.routes()), telemetry);
        router = new ClientCallRouter(services, dependencies, localCalls, newClients, this::relayConnection);
        livenessReporter = new ClientLivenessReporter(services, this::relayConnection, this::connectedReplicas);
        forwarder = new BrokerGroupForwarder(dependencies.tls(), timers::nanoTime);
        forwardedProducers = new DrainForwardedProducers(services.clock());
        ClientGrpcServiceFactory calls = new ClientGrpcServiceFactory(
                this::authenticateCall, services.namespaces(), services.clock(), timers::nanoTime);
        ServerServiceDefinition messaging = calls.messagingService(
                new RelayedTransactionVerifier(
                        new CrossGroupCallRouter(services.routes(), forwarder, forwardedProducers, router)),
                telemetry);
        ServerServiceDefinition own = calls.service(new CallsGrpc.CallsImplBase() {}, router);

        RemotingDispatcher.Dependencies server = new RemotingDispatcher.Dependencies(
                List.of(messaging, own, calls.service(new ClassicGrpc.ClassicImplBase() {}, router)),
                services.routes(),
                services.namespaces(),
                services.authorizer(),
                services.clock());
        remoting = dependencies
                .remoting()
                .map(broker -> new RemotingHandlerWiring(
                        server,
                        broker,
                        request -> new ForwardingBrokerApi(request, timers::nanoTime),
                        timers::nanoTime));
        transactionCheckDispatcher = new TransactionCheckDispatcher(
                remoting.map(remoting -> remoting.transactionCheckTargets(telemetry))
                        .orElse(telemetry),
                timers);
        stallDetector = new RelayStallDetector(services.group(), dependencies.followerSilence(), timers);
        relayService = new RelayService(
                services, dependencies.leaderMethodsByName(), rejections, transactionCheckDispatcher, stallDetector);
        checkPoller = new TransactionCheckPoller(
                services.leadership(), transactionCheckDispatcher, this::relayConnection, timers);
        portCloser = new LeaderlessPortCloser(
                dependencies.listenAddress(),
                address -> createServer(address, List.of(messaging, own)),
                services.leadership(),
                dependencies.catchUpStatus(),
                dependencies.othersCanElectLeader(),
                dependencies.limits().leaderlessTimeMax(),
                () -> {
                    router.onPortClosed();
                    telemetry.completeAllStreams();
                    dependencies.protocols().forEach(ClientProtocol::endStreams);
                },
                timers);
    }

    private HeaderAuthResult authenticateCall(ClientRpcMethod method, ClientHeaders headers) {
        ClientAuthorizer authorizer = services.authorizer();
        AuthenticationResult identity =
                dependencies.remoting().isPresent() && RelayedTransactionVerifier.isRelayed(method, headers)
                        ? authorizer.identifyForwardedClient(headers)
                        : authorizer.identify(headers);
        Optional<Status> rejection = authorizer.identityError(identity).map(error -> ErrorStatusMapper.of(error));
        return new HeaderAuthResult(identity, rejection.isPresent(), rejection);
    }

    private Server createServer(InetSocketAddress address, List<ServerServiceDefinition> calls) {
        List<NonGrpcProtocol> nonGrpc = new ArrayList<>(dependencies.nonGrpcProtocols());
        remoting.ifPresent(wiring -> nonGrpc.add(0, wiring.dispatcher()));
        StreamAdmissionInterceptor guard = new StreamAdmissionInterceptor(services.authorizer());
        ServerBuilder<?> builder = ClientListenerFactory.builder(
                        address, dependencies.tls(), services.limits(), NonGrpcProtocol.anyOf(nonGrpc))
                .intercept(new ArrivalTimeInterceptor(services.clock()))
                .intercept(new GroupUuidInterceptor(this::localGroupUuid))
                .addServices(calls)
                .addService(ClientListenerFactory.withUnauthenticatedRequestLimits(
                        new DescribeClusterService(services.routes())));
        dependencies
                .protocols()
                .forEach(service -> builder.addService(
                        ServerInterceptors.intercept(ProtobufFieldLimit.applyTo(service.definition()), guard)));
        return builder.build();
    }

    /** Returns the UUID of this replica's broker group, if the group has the given name. */
    private Optional<ByteString> localGroupUuid(String name) {
        return services.routes().localBrokerGroups().stream()
                .filter(group -> group.name().equals(name))
                .flatMap(group -> group.groupUuid().stream()
                        .map(DescribeClusterService::uuidToBytes)
                        .map(uuid -> GroupUuidInterceptor.withHistory(uuid, group.term())))
                .findFirst();
    }

    /** Returns the replicas that the route table reports as connected and whose peer address is known. */
    private List<ReplicaId> connectedReplicas() {
        return services.routes().localBrokerGroups().stream()
                .flatMap(group -> group.replicas().stream())
                .filter(RouteSource.Replica::connected)
                .map(replica -> new ReplicaId(replica.id()))
                .filter(id -> services.peerAddressLookup().apply(id).isPresent())
                .toList();
    }

    /** Ends the long polls whose credential is no longer valid. Call it about twice a second. */
    public void endRevokedReceiveCalls() {
        router.endRevokedReceiveCalls();
    }

    public DrainForwardedProducers forwardedProducers() {
        return forwardedProducers;
    }

    /** Describes the connected remoting producers, unless a load balancer chooses their replica instead of the routes. */
    public RemotingProducers remotingProducers() {
        boolean balanced = services.routes().localBrokerGroups().stream()
                .anyMatch(RouteSource.BrokerGroup::replicasShareOneAddress);
        return remoting.filter(remoting -> !balanced)
                .map(remoting -> remoting.describeProducers(services.timers().nanoTime()))
                .orElse(RemotingProducers.getDefaultInstance());
    }

    private RelayConnection relayConnection(ReplicaId id) {
        return relayConnections.computeIfAbsent(id, this::openRelayConnection);
    }

    /** Creates the link to a replica. The channel connects lazily, on its first call. */
    private RelayConnection openRelayConnection(ReplicaId id) {
        InetSocketAddress address = services.peerAddressLookup()
                .apply(id)
                .orElseThrow(() -> new IllegalStateException("no peer address for replica " + id));
        return new RelayConnection(relayChannels, address);
    }

    /**
     * Returns the services that receive the client calls forwarded by other replicas. They belong on the peer port,
     * which must authenticate callers and accept frames of {@link #RELAY_FRAME_BYTES_MAX}.
     */
    public List<ServerServiceDefinition> relayServices() {
        List<ServerServiceDefinition> all = new ArrayList<>(List.of(relayService.definition()));
        dependencies.protocols().forEach(protocol -> all.addAll(protocol.relayServices()));
        return all;
    }

    /** Returns the telemetry streams, through which the broker sends commands to clients. */
    public TelemetryStreamHandler telemetry() {
        return telemetry;
    }

    public TransactionCheckDispatcher transactionCheckDispatcher() {
        return transactionCheckDispatcher;
    }

    /**
     * Opens the client port, and starts reporting clients to the leader and polling it for transaction status checks.
     *
     * @param mayLag whether the port stays closed until this replica leads or is known to lag little. Port 0 opens at
     *     once, because only binding it gives it a number.
     * @throws IOException if the client port cannot be bound
     */
    public void start(boolean mayLag) throws IOException {
        if (mayLag && port() != 0) {
            portCloser.startClosed();
        } else {
            portCloser.start();
        }
        livenessReporter.start();
        checkPoller.start();
        stallDetector.start();
    }

    /** Returns the bound port, which the system chooses if the configured port is 0. */
    public int port() {
        return portCloser.port();
    }

    /** Completes when the port first opens or is closed permanently. Fails if the port cannot be bound then. */
    public CompletionStage<Void> firstOpening() {
        return portCloser.firstOpening();
    }

    /** Returns true until {@link #firstOpening} has succeeded. Does not block. */
    public boolean awaitsFirstOpening() {
        return !portCloser.firstOpening().isDone() || portCloser.firstOpening().isCompletedExceptionally();
    }

    public boolean isOpen() {
        return portCloser.isOpen();
    }

    /** Returns the total size of the client calls that are buffered until a leader is available. */
    public long bytesWaitingForLeader() {
        return router.waitingCallBudget().usedBytes();
    }

    /** Closes the client port, as the first step of a graceful shutdown. In-flight calls may finish. */
    public void closeListener() {
        portCloser.close();
        dependencies.protocols().forEach(ClientProtocol::shutDown);
    }

    /** Waits at most the given time for in-flight calls, as the second step of a graceful shutdown. */
    public void awaitDrained(Duration timeout) throws InterruptedException {
        portCloser.awaitDrained(timeout);
    }

    @Override
    public void close() {
        livenessReporter.stop();
        checkPoller.stop();
        stallDetector.stop();
        portCloser.closeNow();
        relayChannels.close();
        forwarder.close();
    }
}
