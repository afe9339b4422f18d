package io.argosy.admin;

import io.argosy.client.ClusterDescription.Replica;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;

/** The way of operators' calls into a replica, and the proof that it asks for. */
interface AdminDoor {

    /** Where the replica takes them, {@code host:port}; empty if it does not tell. */
    String address(Replica replica);

    /**
     * @throws CommandFailure if the replica says nothing within the time, cannot be reached, or does not take the proof
     */
    ManagedChannel connect(String address, Duration time);

    /** Adds what each call must carry. */
    AdminBlockingStub prepare(AdminBlockingStub stub);

    /** Why a call had no answer. */
    CommandFailure explain(String address, Status status);

    /** Whether all replicas judge alike, so that another one need not be asked after a refusal. */
    boolean refusesForAll();

    /** In words, from what gRPC says of a call that did not get through. */
    static String reason(Status status) {
        for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof UnknownHostException) {
                return "the host name cannot be resolved";
            }
            if (cause instanceof ConnectException) {
                return "connection refused";
            }
        }
        return status.getDescription() == null ? status.getCode().toString() : status.getDescription();
    }
}
