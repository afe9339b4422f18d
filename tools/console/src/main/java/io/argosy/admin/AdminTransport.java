package io.argosy.admin;

import io.argosy.client.ClusterDescription.Replica;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.wire.grpc.StatusDescription;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;

/** Connects and authenticates to a replica for admin requests, either on its admin port or on its client port. */
interface AdminTransport {

    /** Returns the {@code host:port} for admin requests to the replica, or an empty string if it advertises none. */
    String address(Replica replica);

    /** @throws CommandFailure if the replica is unreachable, does not respond in time, or rejects the credentials */
    ManagedChannel connect(String address, Duration time);

    /** Adds the per-request credentials to the stub. */
    AdminBlockingStub withCredentials(AdminBlockingStub stub);

    /** Converts a gRPC error into a failure with an actionable message. */
    CommandFailure toCommandFailure(String address, Status status);

    /** Returns whether a rejection by one replica implies a rejection by all, so that the others need not be tried. */
    boolean isRejectionFinal();

    /** Returns a short description of a gRPC error. */
    static String failureReason(Status status) {
        for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof UnknownHostException) {
                return "the host name cannot be resolved";
            }
            if (cause instanceof ConnectException) {
                return "connection refused";
            }
        }
        return StatusDescription.of(status).orElse(status.getCode().toString());
    }
}
