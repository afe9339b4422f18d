package io.argosy.broker.protocol.stream;

import static io.argosy.proto.v1.BulkGrpc.getFetchMethod;
import static io.argosy.wire.bulk.ProduceFetchRpcDescriptors.SERVER_SIDE_PRODUCE_METHOD;

import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.common.ClientProtocol;
import io.argosy.broker.protocol.common.ProtocolMetrics;
import io.argosy.broker.protocol.common.ProtocolMetrics.RequestMeter;
import io.argosy.broker.protocol.stream.OutboundFetchResponse.Marshaller;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.ProduceRelayGrpc;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.DecompressionRateLimiter;
import io.argosy.server.process.ComponentLifecycle;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The gRPC service for Produce and Fetch streams. It also holds the state that all Produce streams share. */
public final class ProduceFetchService implements ClientProtocol {

    private static final MethodDescriptor<FetchRequest, OutboundFetchResponse> FETCH = getFetchMethod().toBuilder(
                    getFetchMethod().getRequestMarshaller(), new Marshaller())
            .build();

    private static final MethodDescriptor<InboundProduceRequest, ProduceResponse> FORWARDED_PRODUCE_METHOD =
            SERVER_SIDE_PRODUCE_METHOD.toBuilder()
                    .setFullMethodName(
                            ProduceRelayGrpc.getForwardProduceMethod().getFullMethodName())
                    .build();

    /** The header of a forwarded Produce stream that holds the client's address, for logs and audit events. */
    private static final Metadata.Key<String> CLIENT_ADDRESS =
            Metadata.Key.of("x-argosy-client-address", Metadata.ASCII_STRING_MARSHALLER);

    private static final long KEEPALIVE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final BrokerServices services;
    private final FetchService fetchService;
    private final ProduceRelayConnections relays;
    private final RequestMeter meter;
    private final ProduceLimits streamLimits;
    private final ByteBudget requestBudget;
    private final AtomicLong inFlightBytes = new AtomicLong();
    private final ProducerIdOwnership producerIdOwnership;
    private final DecompressionRateLimiter decompressionLimiter;
    private final Set<ProduceStream> streams = ConcurrentHashMap.newKeySet();
    private volatile boolean closing;

    /** Returns the entry point of the streaming protocol. */
    public static Factory factory(ProduceLimits limits) {
        return (services, lifecycle) -> new ProduceFetchService(services, limits, lifecycle);
    }

    private ProduceFetchService(BrokerServices services, ProduceLimits streamLimits, ComponentLifecycle lifecycle) {
        this.services = services;
        this.fetchService = new FetchService(services);
        this.relays = lifecycle.add(
                "produce relays", new ProduceRelayConnections(services.peerAddressLookup(), services.prover()));
        this.streamLimits = streamLimits;
        this.requestBudget = services.limits().requestBudget();
        ProtocolMetrics metrics = services.metrics();
        this.meter = metrics.requestMeter("Produce");
        metrics.registerGauge(
                "argosy.produce.bytes",
                "Bytes of batches from Argosy Java producers that are not acknowledged yet",
                inFlightBytes::get);
        MonotonicScheduler timers = services.timers();
        this.producerIdOwnership = new ProducerIdOwnership(timers::nanoTime);
        this.decompressionLimiter = new DecompressionRateLimiter(timers::nanoTime);
        services.leadership()
                .onChange(() -> timers.schedule(0, () -> streams.forEach(ProduceStream::dispatchQueuedRequests)));
        timers.schedule(KEEPALIVE_INTERVAL_NANOS, this::sendKeepalives);
    }

    /** A replica without a leader sends none, because it may be cut off, and its clients should then leave it. */
    private void sendKeepalives() {
        if (closing) {
            return;
        }
        services.timers().schedule(KEEPALIVE_INTERVAL_NANOS, this::sendKeepalives);
        if (services.leadership().view().leader().isPresent()) {
            streams.forEach(ProduceStream::sendKeepaliveIfDue);
        }
    }

    @Override
    public ServerServiceDefinition definition() {
        ServiceDescriptor descriptor = ServiceDescriptor.newBuilder(BulkGrpc.SERVICE_NAME)
                .setSchemaDescriptor(BulkGrpc.getServiceDescriptor().getSchemaDescriptor())
                .addMethod(SERVER_SIDE_PRODUCE_METHOD)
                .addMethod(FETCH)
                .build();
        return ServerServiceDefinition.builder(descriptor)
                .addMethod(SERVER_SIDE_PRODUCE_METHOD, (call, headers) -> {
                    ClientConnection.of(call).enlargeFlowWindow(streamLimits.windowBytes());
                    return openProduceStream(call, fetchService.identifyCaller(call, headers), false);
                })
                .addMethod(FETCH, fetchService::openStream)
                .build();
    }

    /** The peer port authenticates the follower. The client is authenticated here, by its own headers. */
    @Override
    public List<ServerServiceDefinition> relayServices() {
        return List.of(ServerServiceDefinition.builder(ProduceRelayGrpc.SERVICE_NAME)
                .addMethod(FORWARDED_PRODUCE_METHOD, (call, headers) -> {
                    String address = Objects.requireNonNullElse(headers.get(CLIENT_ADDRESS), "");
                    ClientConnection connection = ClientConnection.forForwardedClient(services.limits(), address);
                    return openProduceStream(call, fetchService.identifyCaller(connection, headers), true);
                })
                .build());
    }

    private ProduceStream openProduceStream(
            ServerCall<InboundProduceRequest, ProduceResponse> call, StreamClientIdentity caller, boolean forwarded) {
        ProduceStream stream = new ProduceStream(call, caller, forwarded, this, services);
        streams.add(stream);
        stream.open();
        if (closing) {
            stream.end();
        }
        return stream;
    }

    /** Opens the stream on which this follower forwards a client's produce requests to the leader. */
    void openForwardingStreamToLeader(ProduceForwarder forwarder, StreamClientIdentity caller) {
        Metadata headers = caller.headers().toMetadata(caller.connection().encrypted());
        // Tell the leader when the client opened its stream, which can be days ago. The leader checks the timestamp of
        // the client's signature against that time, instead of the current time.
        headers.put(ClientHeaders.ARRIVAL_MILLIS, caller.headers().arrivalMillis());
        headers.put(CLIENT_ADDRESS, caller.address());
        forwarder.open(relays.authenticatedChannel(forwarder.leader()), headers);
    }

    /** Ends every stream, including any opened later, as soon as it has no request in flight. */
    @Override
    public void shutDown() {
        closing = true;
        endStreams();
    }

    @Override
    public void endStreams() {
        streams.forEach(ProduceStream::end);
        fetchService.endStreams();
    }

    void onStreamEnded(ProduceStream stream) {
        streams.remove(stream);
    }

    /** Returns the leader's client address; empty while no leader is known. */
    String leaderAddress() {
        return services.leadership()
                .view()
                .leader()
                .flatMap(this::clientAddress)
                .orElse("");
    }

    /** Returns whether clients reach the given replica and this one at the same address, that of a load balancer. */
    boolean hasSameAddressAs(ReplicaId other) {
        return clientAddress(other).equals(clientAddress(services.self()));
    }

    private Optional<String> clientAddress(ReplicaId id) {
        return services.routes().localBrokerGroups().stream()
                .flatMap(group -> group.replicas().stream())
                .filter(replica -> replica.id() == id.value())
                .findFirst()
                .map(Replica::clientAddress);
    }

    ProducerIdOwnership producerIdOwnership() {
        return producerIdOwnership;
    }

    DecompressionRateLimiter decompressionLimiter() {
        return decompressionLimiter;
    }

    long throttledBytesMax() {
        return Math.min(streamLimits.streamBytesMax(), services.throttledBytesMax());
    }

    ProduceLimits streamLimits() {
        return streamLimits;
    }

    RequestMeter meter() {
        return meter;
    }

    /** Returns false if the memory limit for client requests would be exceeded. */
    boolean reserveMemory(String user, int bytes) {
        if (!requestBudget.forUser(user).tryReserve(bytes)) {
            return false;
        }
        inFlightBytes.addAndGet(bytes);
        return true;
    }

    void releaseMemory(String user, int bytes) {
        inFlightBytes.addAndGet(-bytes);
        requestBudget.forUser(user).release(bytes);
    }
}
