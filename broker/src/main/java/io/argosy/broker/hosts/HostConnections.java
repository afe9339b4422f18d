package io.argosy.broker.hosts;

import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.PeerChannels;
import io.argosy.wire.grpc.StatusDescription;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Sends requests to other brokers and to name servers, authenticated with the cluster secret. Thread-safe. */
final class HostConnections {

    /** The size limit of a name server's response, which lists the topics of all other broker groups. */
    private static final int RESPONSE_BYTES_MAX = 64 << 20;

    private final PeerChannels channels;

    HostConnections(PeerProver prover) {
        this.channels = prover.newPeerChannels(RESPONSE_BYTES_MAX);
    }

    <Q, R> CompletableFuture<R> call(HostPort address, MethodDescriptor<Q, R> method, Q request, Duration timeout) {
        return channels.call(address.unresolved(), method, request, timeout);
    }

    /** The same cause always yields the same text, so that the caller can avoid logging it again. */
    static String describeFailure(Throwable failure) {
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
        channels.disconnect();
    }
}
