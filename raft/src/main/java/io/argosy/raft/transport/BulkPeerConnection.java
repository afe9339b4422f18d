package io.argosy.raft.transport;

import io.argosy.proto.v1.BulkRequest;
import io.argosy.proto.v1.BulkResponse;
import io.argosy.wire.auth.PeerProver;
import io.grpc.ManagedChannel;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A dedicated connection to one peer for transferring snapshots and log ranges ({@link BulkTransferMessages}), so that
 * Raft appends never queue behind these large transfers (R43). The connection is opened on first use. It is replaced
 * after any failure, because a reconnected channel would no longer be authenticated.
 */
final class BulkPeerConnection implements AutoCloseable {

    /** The request timeout, which includes the time for the peer to take a snapshot. */
    private static final long TIMEOUT_MILLIS = 60_000;

    private final InetSocketAddress address;
    private final PeerProver prover;
    private final int inboundBytesMax;
    private Optional<AuthenticatedChannel> currentChannel = Optional.empty();
    private boolean closed;

    private record AuthenticatedChannel(ManagedChannel channel, CompletableFuture<Void> authentication) {}

    BulkPeerConnection(InetSocketAddress address, PeerProver prover, int inboundBytesMax) {
        this.address = address;
        this.prover = prover;
        this.inboundBytesMax = inboundBytesMax;
    }

    /** Never throws, because the Raft event loop calls it, even while the transport closes. */
    synchronized CompletableFuture<BulkResponse> call(BulkRequest request) {
        if (closed) {
            return CompletableFuture.failedFuture(new IllegalStateException("the transport is closed"));
        }
        AuthenticatedChannel used = connection();
        return used.authentication
                .<BulkResponse>thenCompose(proved -> GrpcPeerTransport.unaryCall(
                        used.channel, TIMEOUT_MILLIS, (stub, response) -> stub.bulk(request, response)))
                .whenComplete((response, failure) -> {
                    if (failure != null) {
                        discardChannel(used);
                    }
                });
    }

    private AuthenticatedChannel connection() {
        if (currentChannel.isEmpty()) {
            ManagedChannel channel = prover.connect(address, inboundBytesMax);
            currentChannel = Optional.of(new AuthenticatedChannel(channel, prover.authenticate(channel)));
        }
        return currentChannel.get();
    }

    @SuppressWarnings("ReferenceEquality")
    private synchronized void discardChannel(AuthenticatedChannel failed) {
        failed.channel.shutdownNow();
        if (currentChannel.isPresent() && currentChannel.get().channel == failed.channel) {
            currentChannel = Optional.empty();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        currentChannel.ifPresent(c -> c.channel.shutdownNow());
        currentChannel = Optional.empty();
    }
}
