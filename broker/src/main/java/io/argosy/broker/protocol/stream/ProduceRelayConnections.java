package io.argosy.broker.protocol.stream;

import io.argosy.raft.ReplicaId;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.PeerChannels;
import io.grpc.Channel;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The connections to the peer ports of the other replicas, on which this replica forwards Produce streams. A connection
 * is opened when it is first needed, which happens only behind a load balancer. Thread-safe.
 */
public final class ProduceRelayConnections implements AutoCloseable {

    private static final int RESPONSE_BYTES_MAX = 4 << 20;

    private final Function<ReplicaId, Optional<InetSocketAddress>> peerAddressLookup;
    private final PeerChannels channels;

    /** @param peerAddressLookup resolves the peer port addresses of the other replicas */
    public ProduceRelayConnections(
            Function<ReplicaId, Optional<InetSocketAddress>> peerAddressLookup, PeerProver prover) {
        this.peerAddressLookup = peerAddressLookup;
        this.channels = prover.newPeerChannels(RESPONSE_BYTES_MAX);
    }

    /** Returns the channel to a replica, after authenticating with the cluster secret. */
    CompletableFuture<Channel> authenticatedChannel(ReplicaId replica) {
        return peerAddressLookup
                .apply(replica)
                .map(channels::authenticatedChannel)
                .orElseGet(() -> CompletableFuture.failedFuture(Status.UNAVAILABLE
                        .withDescription("no connection to replica " + replica)
                        .asRuntimeException()));
    }

    @Override
    public void close() {
        channels.close();
    }
}
