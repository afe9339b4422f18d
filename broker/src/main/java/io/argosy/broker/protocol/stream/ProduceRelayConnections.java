package io.argosy.broker.protocol.stream;

import io.argosy.raft.ReplicaId;
import io.argosy.wire.auth.PeerProver;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The connections to the peer ports of the other replicas, on which this replica forwards Produce streams. A connection
 * is opened when it is first needed, which happens only behind a load balancer. Thread-safe.
 */
public final class ProduceRelayConnections implements AutoCloseable {

    private static final int RESPONSE_BYTES_MAX = 4 << 20;

    private final Function<ReplicaId, Optional<InetSocketAddress>> peers;
    private final PeerProver prover;

    // Guarded by this, because the streams of all network threads share the connections.
    private final Map<ReplicaId, ManagedChannel> channels = new HashMap<>();
    private final Map<ReplicaId, CompletableFuture<Channel>> handshakes = new HashMap<>();
    private boolean closed;

    /** @param peers resolves the peer port addresses of the other replicas */
    public ProduceRelayConnections(Function<ReplicaId, Optional<InetSocketAddress>> peers, PeerProver prover) {
        this.peers = peers;
        this.prover = prover;
    }

    /**
     * Returns the channel to a replica, after authenticating with the cluster secret. Each call authenticates again,
     * because the channel may have reconnected since the last call. Concurrent calls share one handshake.
     */
    synchronized CompletableFuture<Channel> authenticated(ReplicaId replica) {
        CompletableFuture<Channel> running = handshakes.get(replica);
        if (running != null && !running.isDone()) {
            return running;
        }
        Optional<InetSocketAddress> address = peers.apply(replica);
        if (closed || address.isEmpty()) {
            return CompletableFuture.failedFuture(Status.UNAVAILABLE
                    .withDescription("no connection to replica " + replica)
                    .asRuntimeException());
        }
        ManagedChannel channel =
                channels.computeIfAbsent(replica, id -> prover.connect(address.get(), RESPONSE_BYTES_MAX));
        channel.resetConnectBackoff(); // The replica may have been down, and be the leader now.
        CompletableFuture<Channel> handshake = prover.prove(channel).thenApply(proved -> channel);
        handshakes.put(replica, handshake);
        return handshake;
    }

    @Override
    public void close() {
        Map<ReplicaId, ManagedChannel> open;
        synchronized (this) {
            closed = true;
            open = Map.copyOf(channels);
        }
        open.values().forEach(ManagedChannel::shutdownNow);
    }
}
