package io.argosy.broker.hosts;

import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.StatusDescription;
import io.argosy.wire.grpc.UnaryResponseFuture;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Sends requests to other brokers and to name servers, authenticated with the cluster secret. Thread-safe. */
final class HostConnections {

    /** The size limit of a name server's response, which lists the topics of all other broker groups. */
    private static final int RESPONSE_BYTES_MAX = 64 << 20;

    private final PeerProver prover;
    private final Map<HostPort, ManagedChannel> channels = new ConcurrentHashMap<>();

    HostConnections(PeerProver prover) {
        this.prover = prover;
    }

    /**
     * Sends one request. If it fails, the connection is replaced for the next request. On the old connection, gRPC's
     * growing reconnect backoff would delay contact with a host that is just starting.
     */
    <Q, R> CompletableFuture<R> call(HostPort address, MethodDescriptor<Q, R> method, Q request, Duration timeout) {
        ManagedChannel channel = channels.computeIfAbsent(
                address,
                to -> prover.connect(InetSocketAddress.createUnresolved(to.host(), to.port()), RESPONSE_BYTES_MAX));
        return prover.call(channel, () -> {
                    UnaryResponseFuture<R> response = new UnaryResponseFuture<>();
                    CallOptions options =
                            CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
                    ClientCalls.asyncUnaryCall(channel.newCall(method, options), request, response);
                    return response.future();
                })
                .whenComplete((response, failure) -> {
                    if (failure != null && channels.remove(address, channel)) {
                        channel.shutdownNow();
                    }
                });
    }

    /**
     * Returns a short description of why a request failed. Repeated failures with the same cause get the same text, so
     * that the caller can avoid logging them again.
     */
    static String describe(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof UnknownHostException) {
                return "the host name cannot be resolved";
            }
            if (cause instanceof ConnectException) {
                return "cannot connect";
            }
        }
        Status status = Status.fromThrowable(failure);
        return status.getCode() == Status.Code.DEADLINE_EXCEEDED
                ? "no response"
                : StatusDescription.of(status).orElseGet(failure::toString);
    }

    /** Closes all connections. A later request opens a new one. */
    void disconnect() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        channels.clear();
    }
}
