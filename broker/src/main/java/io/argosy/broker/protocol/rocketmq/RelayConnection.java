package io.argosy.broker.protocol.rocketmq;

import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ClientReportAck;
import io.argosy.proto.v1.RelayGrpc;
import io.argosy.proto.v1.RelayRequest;
import io.argosy.proto.v1.RelayResponse;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.MarshallerOverrides;
import io.argosy.wire.grpc.UnaryResponseFuture;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC connection to another replica's peer port. All streams that forward client calls to that replica share it.
 */
final class RelayConnection implements AutoCloseable {

    private static final MethodDescriptor<RelayRequest, RelayResponse> FORWARD =
            MarshallerOverrides.aliasing(RelayGrpc.getForwardMethod());

    private static final long REPORT_TIMEOUT_MILLIS = 2000;

    /**
     * The bytes that gRPC buffers per stream before it signals backpressure. The default of 32 KiB would stall after
     * every 32 messages of 1 KiB.
     */
    private static final int READY_BYTES = 256 << 10;

    private final ManagedChannel channel;
    private final PeerProver prover;
    // The current authentication handshake. Guarded by this, because many streams open and fail concurrently.
    private @Nullable CompletableFuture<Void> proof;

    RelayConnection(ManagedChannel channel, PeerProver prover) {
        this.channel = channel;
        this.prover = prover;
    }

    /**
     * Returns a future that completes when the connection is authenticated with the cluster secret. Only one handshake
     * runs at a time, because two on one connection would invalidate each other's challenge.
     */
    synchronized CompletableFuture<Void> authenticated() {
        if (proof == null || proof.isCompletedExceptionally()) {
            // Reconnect immediately to a peer that was down, instead of waiting for gRPC's backoff.
            channel.resetConnectBackoff();
            proof = prover.prove(channel);
        }
        return proof;
    }

    /** Authenticates the connection before the first stream needs it, and again after a disconnect. */
    void keepReady() {
        ConnectivityState state = channel.getState(false);
        synchronized (this) {
            if (proof != null && proof.isDone() && state != ConnectivityState.READY) {
                proof = null;
            }
        }
        var unused = authenticated();
    }

    /**
     * Discards the result of an authentication handshake after a call that relied on it has failed. The next call then
     * authenticates the connection again.
     */
    synchronized void failed(CompletableFuture<Void> under) {
        if (proof == under) {
            proof = null;
        }
    }

    ClientCall<RelayRequest, RelayResponse> newStream() {
        return channel.newCall(FORWARD, CallOptions.DEFAULT.withOnReadyThreshold(READY_BYTES));
    }

    CompletableFuture<ClientReportAck> report(ClientReport report) {
        CompletableFuture<Void> under = authenticated();
        return under.thenCompose(proved -> send(report)).whenComplete((ack, failure) -> {
            if (failure != null) {
                failed(under);
            }
        });
    }

    private CompletableFuture<ClientReportAck> send(ClientReport report) {
        UnaryResponseFuture<ClientReportAck> answer = new UnaryResponseFuture<>();
        ClientCalls.asyncUnaryCall(
                channel.newCall(
                        RelayGrpc.getReportClientsMethod(),
                        CallOptions.DEFAULT.withDeadlineAfter(REPORT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)),
                report,
                answer);
        return answer.future();
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
