package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.access.ClientRights;
import io.argosy.broker.leader.core.Leadership;
import io.argosy.broker.leader.core.Timers;
import io.argosy.broker.leader.quota.UserQuotas;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.protocol.remoting.RemotingHandlers;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v2.Status;
import io.argosy.raft.ReplicaId;
import io.argosy.server.forwarding.OnwardCalls;
import io.argosy.server.listener.Arrivals;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ClientPort;
import io.argosy.server.listener.SecondProtocol;
import io.argosy.server.listener.ServerTls;
import io.argosy.server.remoting.ClassicClients;
import io.argosy.server.rocketmq.Admission;
import io.argosy.server.rocketmq.ClientPlane;
import io.argosy.server.rocketmq.LocalCalls;
import io.argosy.server.session.Later;
import io.argosy.server.session.RefusedClients;
import io.argosy.server.session.SettingsAnswer;
import io.argosy.server.session.TelemetryStreams;
import io.argosy.wire.access.Identity;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.FieldLimit;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.ClientMethod;
import io.argosy.wire.route.ClusterView;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Assembles the broker's client-facing server: the gRPC and remoting services, and the forwarding of calls to the
 * leader. Register {@link #relayService} on the authenticated peer port, then call {@link #start}.
 */
public final class ClientPlaneServer implements AutoCloseable {

    /** The maximum frame size between replicas: the largest request plus the relay's envelope. */
    public static final int RELAY_FRAME_BYTES_MAX = 8 << 20;

    private final Router router;
    private final OnwardCalls onward;
    private final PassedProducers passed;
    private final RelayService relayService;
    private final SightingReports reports;
    private final AskedProducers askedProducers;
    private final ClientListener listener;
    private final TelemetryStreams telemetry;
    private final ProducerQuestions questions;
    private final Map<ReplicaId, RelayLink> links = new ConcurrentHashMap<>();
    private final Parts parts;

    /**
     * The dependencies of the server.
     *
     * @param listen the address of the client port
     * @param leaderCalls the methods by bare name, such as {@code SendMessage}; other methods are rejected as
     *     UNSUPPORTED
     * @param namespaces supplies the isolated client namespaces; called on any thread
     * @param quotas used here for connection quotas; the leader's handlers enforce the other quotas
     * @param peers resolves the peer port addresses of the other replicas
     * @param prover authenticates to the other replicas with the cluster secret
     * @param othersMayLead whether the other replicas are enough to elect a leader
     * @param classic the dependencies of the remoting protocol; empty if it is disabled
     * @param moreServices additional services on the client port
     */
    public record Parts(
            InetSocketAddress listen,
            ServerTls tls,
            Leadership leadership,
            RouteSource routes,
            Map<String, ClientCall> leaderCalls,
            ClientRegistry clients,
            ClientRights rights,
            Supplier<Namespaces> namespaces,
            UserQuotas quotas,
            SettingsAnswer settings,
            Function<ReplicaId, Optional<InetSocketAddress>> peers,
            PeerProver prover,
            RelayLimits limits,
            ClientLimits clientLimits,
            Timers timers,
            InstantSource clock,
            CatchUp catchUp,
            BooleanSupplier othersMayLead,
            Optional<RemotingHandlers.Parts> classic,
            List<StreamService> moreServices) {
        public Parts {
            leaderCalls = Map.copyOf(leaderCalls);
            moreServices = List.copyOf(moreServices);
        }
    }

    public ClientPlaneServer(Parts parts) {
        this.parts = parts;
        Timers timers = parts.timers();
        Later later = (delay, action) -> timers.schedule(delay.toNanos(), action);
        RefusedClients refused = new RefusedClients(new RefusalReports(this::connected, this::link, timers), later);
        NewClients newClients = new NewClients(parts.clients());
        telemetry = new TelemetryStreams(
                parts.settings(),
                parts.clients(),
                new ClientGate(parts.rights(), parts.quotas(), newClients),
                parts.namespaces(),
                refused,
                later);
        LocalCalls localCalls = new LocalCalls(new RouteEncoder(parts.routes()), telemetry);
        router = new Router(parts, localCalls, newClients, this::link);
        reports = new SightingReports(parts, this::link, this::connected);
        onward = new OnwardCalls(parts.tls(), timers::nanoTime);
        passed = new PassedProducers(parts.clock());
        ClientPlane calls = new ClientPlane(this::admit, parts.namespaces(), parts.clock(), timers::nanoTime);
        ServerServiceDefinition messaging = calls.official(
                new RelayedTransactionEnds(new OtherGroupsCalls(parts.routes(), onward, passed, router)), telemetry);
        ServerServiceDefinition own = calls.service(new CallsGrpc.CallsImplBase() {}, router);

        ClassicClients.Parts server = new ClassicClients.Parts(
                List.of(messaging, own, calls.service(new ClassicGrpc.ClassicImplBase() {}, router)),
                parts.routes(),
                parts.namespaces(),
                parts.rights(),
                parts.clock());
        Optional<RemotingHandlers> classic =
                parts.classic().map(broker -> new RemotingHandlers(server, broker, ForwardingBrokerApi::new));
        questions = new ProducerQuestions(
                classic.map(remoting -> remoting.producers(telemetry)).orElse(telemetry), timers);
        relayService = new RelayService(parts, refused, questions);
        askedProducers = new AskedProducers(parts.leadership(), questions, this::link, timers);
        listener = new ClientListener(
                parts.listen(),
                address -> server(address, classic.map(RemotingHandlers::protocol), List.of(messaging, own)),
                parts.leadership(),
                parts.catchUp(),
                parts.othersMayLead(),
                () -> {
                    router.portClosed();
                    telemetry.completeAll();
                    parts.moreServices().forEach(StreamService::endStreams);
                },
                timers);
    }

    private Admission admit(ClientMethod method, ClientHeaders headers) {
        ClientRights rights = parts.rights();
        Identity identity = parts.classic().isPresent() && RelayedTransactionEnds.isRelayed(method, headers)
                ? rights.identifyRelayed(headers)
                : rights.identify(headers);
        Optional<Status> rejection = rights.stranger(identity).map(why -> ErrorStatuses.of(why));
        return new Admission(identity, rejection.isPresent(), rejection);
    }

    private Server server(
            InetSocketAddress address, Optional<SecondProtocol> classic, List<ServerServiceDefinition> calls) {
        StreamGuard guard = new StreamGuard(parts.rights());
        NettyServerBuilder builder = ClientPort.builder(address, parts.tls(), parts.clientLimits(), classic)
                .intercept(new Arrivals(parts.clock()))
                .addServices(calls)
                .addService(ClientPort.withSmallRequests(new ClusterView(parts.routes())));
        parts.moreServices()
                .forEach(service -> builder.addService(
                        ServerInterceptors.intercept(FieldLimit.applyTo(service.definition()), guard)));
        return builder.build();
    }

    /** Returns the replicas that the route table reports as connected and whose peer address is known. */
    private List<ReplicaId> connected() {
        return parts.routes.ownGroups().stream()
                .flatMap(group -> group.replicas().stream())
                .filter(RouteSource.Replica::connected)
                .map(replica -> new ReplicaId(replica.id()))
                .filter(id -> parts.peers.apply(id).isPresent())
                .toList();
    }

    public PassedProducers passedProducers() {
        return passed;
    }

    private RelayLink link(ReplicaId id) {
        return links.computeIfAbsent(id, this::connect);
    }

    /** Creates the link to a replica. The channel connects lazily, on its first call. */
    private RelayLink connect(ReplicaId id) {
        InetSocketAddress address =
                parts.peers.apply(id).orElseThrow(() -> new IllegalStateException("no peer address for replica " + id));
        return new RelayLink(parts.prover.connect(address, RELAY_FRAME_BYTES_MAX), parts.prover);
    }

    /**
     * Returns the relay service for the peer port, which must authenticate callers and accept frames of
     * {@link #RELAY_FRAME_BYTES_MAX}.
     */
    public ServerServiceDefinition relayService() {
        return relayService.definition();
    }

    /** Returns the telemetry streams, through which the broker sends commands to clients. */
    public TelemetryStreams telemetry() {
        return telemetry;
    }

    /** Returns the dispatcher of transaction status checks. */
    public ProducerQuestions questions() {
        return questions;
    }

    /** @throws IOException if the client port cannot be bound */
    public void start() throws IOException {
        listener.start();
        reports.start();
        askedProducers.start();
    }

    /** Returns the bound port, which the system chooses if the configured port is 0. */
    public int port() {
        return listener.port();
    }

    /** Returns whether clients can connect now. */
    public boolean isOpen() {
        return listener.isOpen();
    }

    /** Returns the total size of the calls that wait for a leader. */
    public long heldBytes() {
        return router.heldBytes().taken();
    }

    /** Closes the client port, as the first step of a graceful shutdown. In-flight calls may finish. */
    public void closeListener() {
        listener.close();
    }

    /** Waits at most the given time for in-flight calls, as the second step of a graceful shutdown. */
    public void awaitDrained(Duration patience) throws InterruptedException {
        listener.awaitDrained(patience);
    }

    @Override
    public void close() {
        reports.stop();
        askedProducers.stop();
        listener.closeNow();
        links.values().forEach(RelayLink::close);
        onward.close();
    }
}
