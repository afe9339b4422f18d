package io.argosy.broker.restore;

import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.InspectStandbyRequest;
import io.argosy.proto.v1.StandbyGrpc;
import io.argosy.proto.v1.SyncStandbyRequest;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.UnaryResponseFuture;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Asks the other replicas of the broker group for the state of their restore, at their admin ports. Thread-safe. */
public final class GrpcRestorePeers implements RestorePeers, AutoCloseable {

    private static final int RESPONSE_BYTES_MAX = 32 << 20;
    private static final long TIMEOUT_SECONDS = 5;

    /** An inspection includes requests to the object store. */
    private static final long INSPECT_TIMEOUT_SECONDS = 20;

    private final SortedMap<Integer, HostPort> addresses;
    private final SortedMap<Integer, ManagedChannel> channels = new TreeMap<>();
    private final PeerProver prover;
    private final LongSupplier nanoClock;

    /** @param addresses the admin addresses of the other replicas, by ID */
    public GrpcRestorePeers(SortedMap<Integer, HostPort> addresses, PeerProver prover, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.addresses = addresses;
        this.prover = prover;
        addresses.forEach((id, address) -> channels.put(
                id,
                prover.connect(
                        InetSocketAddress.createUnresolved(address.host(), address.port()), RESPONSE_BYTES_MAX)));
    }

    /**
     * Blocks until all replicas are connected, or one request timeout has passed. After a failed connection attempt,
     * gRPC fails every request at once until it has connected again. {@link #ask} alone would therefore miss a replica
     * that has just started.
     */
    @Override
    public void awaitConnections() {
        CompletableFuture<?>[] connected = channels.values().stream()
                .map(channel -> {
                    CompletableFuture<Boolean> ready = new CompletableFuture<>();
                    channel.resetConnectBackoff();
                    completeWhenReady(channel, ready);
                    return ready.completeOnTimeout(false, TIMEOUT_SECONDS, TimeUnit.SECONDS);
                })
                .toArray(CompletableFuture<?>[]::new);
        CompletableFuture.allOf(connected).join();
    }

    private static void completeWhenReady(ManagedChannel channel, CompletableFuture<Boolean> ready) {
        ConnectivityState state = channel.getState(true);
        if (state == ConnectivityState.READY || state == ConnectivityState.SHUTDOWN) {
            ready.complete(state == ConnectivityState.READY);
        } else if (!ready.isDone()) {
            channel.notifyWhenStateChanged(state, () -> completeWhenReady(channel, ready));
        }
    }

    @Override
    public List<Peer> ask(boolean pause) {
        List<CompletableFuture<Peer>> responses = new ArrayList<>();
        for (Map.Entry<Integer, HostPort> peer : addresses.entrySet()) {
            responses.add(ask(peer.getKey(), peer.getValue(), pause));
        }
        return responses.stream().map(CompletableFuture::join).toList();
    }

    private CompletableFuture<Peer> ask(int id, HostPort address, boolean pause) {
        ManagedChannel channel = Objects.requireNonNull(channels.get(id));
        var request = SyncStandbyRequest.newBuilder().setPause(pause).build();
        return call(channel, StandbyGrpc.getSyncMethod(), request, TIMEOUT_SECONDS)
                .thenApply(response -> new Peer(id, address, Optional.of(response), Optional.empty(), ""))
                .exceptionallyCompose(failure -> Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
                        ? call(
                                        channel,
                                        AdminGrpc.getDescribeReplicaMethod(),
                                        DescribeReplicaRequest.getDefaultInstance(),
                                        TIMEOUT_SECONDS)
                                .thenApply(
                                        response -> new Peer(id, address, Optional.empty(), Optional.of(response), ""))
                        : CompletableFuture.failedFuture(failure))
                .exceptionally(failure -> {
                    channel.resetConnectBackoff();
                    Status.Code code = Status.fromThrowable(failure).getCode();
                    boolean rejected = code == Status.Code.UNAUTHENTICATED || code == Status.Code.PERMISSION_DENIED;
                    String reason = rejected ? "has another cluster secret" : "does not respond";
                    return new Peer(id, address, Optional.empty(), Optional.empty(), reason);
                });
    }

    @Override
    public List<Inspection> inspect(List<Integer> ids, InspectStandbyRequest request) {
        List<CompletableFuture<Inspection>> responses = new ArrayList<>();
        for (int id : ids) {
            ManagedChannel channel = Objects.requireNonNull(channels.get(id));
            responses.add(call(channel, StandbyGrpc.getInspectMethod(), request, INSPECT_TIMEOUT_SECONDS)
                    .thenApply(facts -> new Inspection(id, Optional.of(facts), nanoClock.getAsLong(), ""))
                    .exceptionally(failure -> new Inspection(
                            id,
                            Optional.empty(),
                            0,
                            String.valueOf(
                                    Status.fromThrowable(failure).asException().getMessage()))));
        }
        return responses.stream().map(CompletableFuture::join).toList();
    }

    private <Q, A> CompletableFuture<A> call(
            ManagedChannel channel, MethodDescriptor<Q, A> method, Q request, long timeoutSeconds) {
        return prover.call(channel, () -> {
            UnaryResponseFuture<A> response = new UnaryResponseFuture<>();
            CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeoutSeconds, TimeUnit.SECONDS);
            ClientCalls.asyncUnaryCall(channel.newCall(method, options), request, response);
            return response.future();
        });
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
