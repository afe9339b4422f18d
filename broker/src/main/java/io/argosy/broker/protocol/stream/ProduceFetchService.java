package io.argosy.broker.protocol.stream;

import static io.argosy.proto.v1.BulkGrpc.getFetchMethod;
import static io.argosy.wire.bulk.ProduceFetchRpcDescriptors.PRODUCE_SERVER;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.protocol.rocketmq.LongLivedStreamService;
import io.argosy.broker.protocol.stream.OutboundFetchResponse.Marshaller;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.ProduceRelayGrpc;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.DecompressionRateLimiter;
import io.argosy.wire.bulk.InboundProduceRequest;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.route.RouteSource.Replica;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** The gRPC service for Produce and Fetch streams. It also holds the state that all Produce streams share. */
public final class ProduceFetchService implements LongLivedStreamService {

    private static final MethodDescriptor<FetchRequest, OutboundFetchResponse> FETCH = getFetchMethod().toBuilder(
                    getFetchMethod().getRequestMarshaller(), new Marshaller())
            .build();

    private static final MethodDescriptor<InboundProduceRequest, ProduceResponse> FORWARDED_PRODUCE =
            PRODUCE_SERVER.toBuilder()
                    .setFullMethodName(
                            ProduceRelayGrpc.getForwardProduceMethod().getFullMethodName())
                    .build();

    /** The header of a forwarded Produce stream that holds the client's address, for logs and audit events. */
    private static final Metadata.Key<String> CLIENT_ADDRESS =
            Metadata.Key.of("x-argosy-client-address", Metadata.ASCII_STRING_MARSHALLER);

    private static final int SLOWED_PARTS = 8;

    private final FetchService fetching;
    private final LeaderWiring layer;

    private final ReplicaId self;
    private final Supplier<List<Replica>> replicas;
    private final ProduceRelayConnections relays;

    private final ProduceMeter meter;

    private final ClientLimits limits;
    private final ProduceLimits streamLimits;
    private final ByteBudget requests;
    private final AtomicLong inFlightBytes = new AtomicLong();
    private final ProducerIdOwnership owners;
    private final DecompressionRateLimiter expansions;
    private final Set<ProduceStream> streams = ConcurrentHashMap.newKeySet();
    private volatile boolean ending;

    /**
     * @param replicas supplies the client addresses of all replicas, for redirects to the leader
     * @param limits the memory limits, which are shared with all other calls
     */
    public ProduceFetchService(
            FetchService fetching,
            ReplicaId self,
            Supplier<List<Replica>> replicas,
            ProduceRelayConnections relays,
            ClientLimits limits,
            ProduceLimits streamLimits,
            ProduceMeter meter) {
        this.fetching = fetching;
        this.layer = fetching.leading();
        this.self = self;
        this.replicas = replicas;
        this.relays = relays;
        this.meter = meter;
        this.limits = limits;
        this.streamLimits = streamLimits;
        this.requests = limits.requests();
        MonotonicScheduler timers = layer.timers();
        this.owners = new ProducerIdOwnership(timers::nanoTime);
        this.expansions = new DecompressionRateLimiter(timers::nanoTime);
        layer.leadership().onChange(() -> timers.schedule(0, () -> streams.forEach(ProduceStream::drain)));
    }

    @Override
    public ServerServiceDefinition definition() {
        ServiceDescriptor descriptor = ServiceDescriptor.newBuilder(BulkGrpc.SERVICE_NAME)
                .setSchemaDescriptor(BulkGrpc.getServiceDescriptor().getSchemaDescriptor())
                .addMethod(PRODUCE_SERVER)
                .addMethod(FETCH)
                .build();
        return ServerServiceDefinition.builder(descriptor)
                .addMethod(PRODUCE_SERVER, (call, headers) -> {
                    ClientConnection.of(call).widen(streamLimits.windowBytes());
                    return open(call, fetching.caller(call, headers), false);
                })
                .addMethod(FETCH, fetching::open)
                .build();
    }

    /**
     * Returns the service that receives the Produce streams that followers forward. It belongs on the peer port, which
     * authenticates the follower. The client is authenticated here, by its own headers.
     */
    public ServerServiceDefinition relayService() {
        return ServerServiceDefinition.builder(ProduceRelayGrpc.SERVICE_NAME)
                .addMethod(FORWARDED_PRODUCE, (call, headers) -> {
                    String address = Objects.requireNonNullElse(headers.get(CLIENT_ADDRESS), "");
                    return open(call, fetching.caller(ClientConnection.forwarded(limits, address), headers), true);
                })
                .build();
    }

    private ProduceStream open(
            ServerCall<InboundProduceRequest, ProduceResponse> call, StreamClientIdentity caller, boolean forwarded) {
        ProduceStream stream = new ProduceStream(call, caller, forwarded, this, layer, fetching.quotas());
        streams.add(stream);
        stream.open();
        if (ending) {
            stream.end();
        }
        return stream;
    }

    /** Opens the stream on which this follower forwards a client's produce requests to the leader. */
    void connect(ProduceForwarder forwarder, StreamClientIdentity caller) {
        Metadata headers = caller.headers().toMetadata(caller.connection().encrypted());
        // Tell the leader when the client opened its stream, which can be days ago. The leader checks the timestamp of
        // the client's signature against that time, instead of the current time.
        headers.put(ClientHeaders.BEGAN_MILLIS, caller.headers().beganMillis());
        headers.put(CLIENT_ADDRESS, caller.address());
        forwarder.open(relays.authenticated(forwarder.leader()), headers);
    }

    /**
     * Starts a graceful shutdown: every stream, including any opened later, ends as soon as it has no request in
     * flight.
     */
    public void end() {
        ending = true;
        endStreams();
    }

    @Override
    public void endStreams() {
        streams.forEach(ProduceStream::end);
        fetching.endStreams();
    }

    /** Returns the total bytes of the produce requests that have been received but not yet answered, for metrics. */
    public long inFlightBytes() {
        return inFlightBytes.get();
    }

    void ended(ProduceStream stream) {
        streams.remove(stream);
    }

    /** Returns the leader's client address; empty while no leader is known. */
    String leaderAddress() {
        return layer.leadership().view().leader().flatMap(this::clientAddress).orElse("");
    }

    /** Returns whether clients reach the given replica and this one at the same address, that of a load balancer. */
    boolean sharesAddressWith(ReplicaId other) {
        return clientAddress(other).equals(clientAddress(self));
    }

    private Optional<String> clientAddress(ReplicaId id) {
        return replicas.get().stream()
                .filter(replica -> replica.id() == id.value())
                .findFirst()
                .map(Replica::clientAddress);
    }

    ProducerIdOwnership owners() {
        return owners;
    }

    DecompressionRateLimiter expansions() {
        return expansions;
    }

    /**
     * Returns how many bytes of one user's requests may wait for a rate quota. The limit keeps a throttled user from
     * taking the request memory of other users.
     */
    public long throttledBytesMax() {
        return Math.min(streamLimits.streamBytesMax(), requests.max() / SLOWED_PARTS);
    }

    ProduceLimits streamLimits() {
        return streamLimits;
    }

    ProduceMeter meter() {
        return meter;
    }

    /**
     * Reserves memory for one of the user's produce requests. Returns false if the memory limit for client requests
     * would be exceeded.
     */
    boolean take(String user, int bytes) {
        if (!requests.of(user).take(bytes)) {
            return false;
        }
        inFlightBytes.addAndGet(bytes);
        return true;
    }

    void release(String user, int bytes) {
        inFlightBytes.addAndGet(-bytes);
        requests.of(user).release(bytes);
    }
}
