package io.argosy.broker.protocol.admin;

import com.google.protobuf.MessageLite;
import io.argosy.wire.access.Right;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A gRPC interceptor that checks a user's permissions for an admin request. List requests need no permission: their
 * handlers ask {@link Operator} about each item and return only those that the user may describe.
 */
record OperatorGate(OperatorCalls calls) implements ServerInterceptor {

    /** The maximum size of a user's request, the same as on the admin port. */
    private static final int REQUEST_BYTES_MAX = AdminListener.REQUEST_BYTES_MAX;

    private enum Caller {
        USER,
        SUPERUSER,
        WITH_CLUSTER_SECRET
    }

    /**
     * The access requirement of an RPC: the kind of caller, and the permissions that a user needs for a given request.
     */
    record Needs<Q>(Caller caller, Function<Q, List<Right>> rights) {

        static <Q> Needs<Q> rights(Function<Q, List<Right>> rights) {
            return new Needs<>(Caller.USER, rights);
        }

        static <Q> Needs<Q> nothing() {
            return rights(request -> List.of());
        }

        static <Q> Needs<Q> superuser() {
            return new Needs<>(Caller.SUPERUSER, request -> List.of());
        }

        /** Requires the cluster secret, which excludes even superusers. */
        static <Q> Needs<Q> clusterSecret() {
            return new Needs<>(Caller.WITH_CLUSTER_SECRET, request -> List.of());
        }
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Operator operator = Operator.current();
        Needs<Q> needs = calls.row(call.getMethodDescriptor()).needs();
        if (needs.caller == Caller.WITH_CLUSTER_SECRET) {
            return refuse(
                    call,
                    "",
                    "this command requires the cluster secret: pass --secret-file or set ARGOSY_SECRET_FILE."
                            + " Run the command on a machine that can reach the admin ports of the brokers");
        }
        if (needs.caller == Caller.SUPERUSER && !operator.isSuperuser()) {
            return refuse(
                    call,
                    "",
                    "user '" + operator.user()
                            + "' is not a superuser, and only superusers can access users, keys, permissions, namespaces"
                            + " and the audit log: ask a superuser to do this");
        }
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            private boolean refused;

            @Override
            public void onMessage(Q request) {
                if (((MessageLite) request).getSerializedSize() > REQUEST_BYTES_MAX) {
                    refused = true;
                    refuse(call, "", "the request is larger than the limit of " + REQUEST_BYTES_MAX + " bytes");
                    return;
                }
                Optional<Right> lacks = lacks(operator, needs, request);
                if (lacks.isPresent()) {
                    refused = true;
                    refuse(call, Operator.resource(lacks.get()), operator.refusal(lacks.get()));
                } else {
                    super.onMessage(request);
                }
            }

            @Override
            public void onHalfClose() {
                if (!refused) {
                    super.onHalfClose();
                }
            }
        };
    }

    private static <Q> Optional<Right> lacks(Operator operator, Needs<Q> needs, Q request) {
        return needs.rights.apply(request).stream()
                .flatMap(right -> operator.lacks(right.action(), right.resource(), right.name()).stream())
                .findFirst();
    }

    /**
     * Closes the call with a permission-denied error.
     *
     * @param resource the denied resource, for the audit event
     */
    private static <Q, A> ServerCall.Listener<Q> refuse(ServerCall<Q, A> call, String resource, String why) {
        call.close(Status.PERMISSION_DENIED.withDescription(why), Callers.refusedAt(resource));
        return new ServerCall.Listener<>() {};
    }
}
