package io.argosy.broker.restore;

import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.StandbyGrpc;
import io.argosy.proto.v1.SyncStandbyRequest;
import io.argosy.proto.v1.SyncStandbyResponse;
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

/** Asks the other replicas of the broker group for the state of their restore, at their admin ports. Thread-safe. */
final class RestorePeers implements AutoCloseable {

    private static final int RESPONSE_BYTES_MAX = 32 << 20;
    private static final long TIMEOUT_SECONDS = 5;

    /**
     * The response of another replica. Both {@code restoring} and {@code running} are empty if it is unreachable.
     *
     * @param restoring the response if that replica is being restored
     * @param running the response if that replica is an ordinary broker
     */
    record Peer(
            int id,
            HostPort address,
            Optional<SyncStandbyResponse> restoring,
            Optional<DescribeReplicaResponse> running,
            String failure) {

        String name() {
            return "replica " + id + " at " + address;
        }
    }

    private final SortedMap<Integer, HostPort> addresses;
    private final SortedMap<Integer, ManagedChannel> channels = new TreeMap<>();
    private final PeerProver prover;

    /** @param addresses the admin addresses of the other replicas, by ID */
    RestorePeers(SortedMap<Integer, HostPort> addresses, PeerProver prover) {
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
    void awaitConnections() {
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

    /**
     * Asks all replicas in parallel, and blocks until each has responded or timed out.
     *
     * @param pause whether the replicas should pause their replay for a promotion
     */
    List<Peer> ask(boolean pause) {
        List<CompletableFuture<Peer>> responses = new ArrayList<>();
        for (Map.Entry<Integer, HostPort> peer : addresses.entrySet()) {
            responses.add(ask(peer.getKey(), peer.getValue(), pause));
        }
        return responses.stream().map(CompletableFuture::join).toList();
    }

    private CompletableFuture<Peer> ask(int id, HostPort address, boolean pause) {
        ManagedChannel channel = Objects.requireNonNull(channels.get(id));
        var request = SyncStandbyRequest.newBuilder().setPause(pause).build();
        return call(channel, StandbyGrpc.getSyncMethod(), request)
                .thenApply(response -> new Peer(id, address, Optional.of(response), Optional.empty(), ""))
                .exceptionallyCompose(failure -> Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
                        ? call(
                                        channel,
                                        AdminGrpc.getDescribeReplicaMethod(),
                                        DescribeReplicaRequest.getDefaultInstance())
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

    private <Q, A> CompletableFuture<A> call(ManagedChannel channel, MethodDescriptor<Q, A> method, Q request) {
        return prover.call(channel, () -> {
            UnaryResponseFuture<A> response = new UnaryResponseFuture<>();
            CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            ClientCalls.asyncUnaryCall(channel.newCall(method, options), request, response);
            return response.future();
        });
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
