package io.argosy.broker.restore;

import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.InspectStandbyRequest;
import io.argosy.proto.v1.StandbyGrpc;
import io.argosy.proto.v1.SyncStandbyRequest;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.PeerChannels;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** Asks the other replicas of the broker group for the state of their restore, at their admin ports. Thread-safe. */
public final class GrpcRestorePeers implements RestorePeers, AutoCloseable {

    private static final int RESPONSE_BYTES_MAX = 32 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** An inspection includes requests to the object store. */
    private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(20);

    private final SortedMap<Integer, HostPort> addresses;
    private final PeerChannels channels;
    private final LongSupplier nanoClock;

    /** @param addresses the admin addresses of the other replicas, by ID */
    public GrpcRestorePeers(SortedMap<Integer, HostPort> addresses, PeerProver prover, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.addresses = addresses;
        this.channels = prover.newPeerChannels(RESPONSE_BYTES_MAX);
    }

    @Override
    public List<Peer> queryState(boolean pause) {
        List<CompletableFuture<Peer>> responses = new ArrayList<>();
        for (Map.Entry<Integer, HostPort> peer : addresses.entrySet()) {
            responses.add(queryState(peer.getKey(), peer.getValue(), pause));
        }
        return responses.stream().map(CompletableFuture::join).toList();
    }

    private CompletableFuture<Peer> queryState(int id, HostPort address, boolean pause) {
        var request = SyncStandbyRequest.newBuilder().setPause(pause).build();
        return channels.call(address.unresolved(), StandbyGrpc.getSyncMethod(), request, TIMEOUT)
                .thenApply(response -> new Peer(id, address, Optional.of(response), Optional.empty(), ""))
                .exceptionallyCompose(failure -> Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
                        ? channels.call(
                                        address.unresolved(),
                                        AdminGrpc.getDescribeReplicaMethod(),
                                        DescribeReplicaRequest.getDefaultInstance(),
                                        TIMEOUT)
                                .thenApply(
                                        response -> new Peer(id, address, Optional.empty(), Optional.of(response), ""))
                        : CompletableFuture.failedFuture(failure))
                .exceptionally(failure -> {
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
            HostPort address = Objects.requireNonNull(addresses.get(id));
            responses.add(channels.call(address.unresolved(), StandbyGrpc.getInspectMethod(), request, INSPECT_TIMEOUT)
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

    @Override
    public void close() {
        channels.close();
    }
}
