package io.argosy.broker.protocol.admin;

import com.google.protobuf.MessageLite;
import io.argosy.wire.access.AccessPermission;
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
 * A gRPC interceptor that checks a user's permissions for an admin request. List requests need no permission. Their
 * handlers return only the items on which the user has the describe permission (see {@link AdminCaller}).
 */
record AdminPermissionInterceptor(AdminRpcTable rpcTable) implements ServerInterceptor {

    private enum CallerKind {
        USER,
        SUPERUSER,
        WITH_CLUSTER_SECRET
    }

    /**
     * The access requirement of an RPC: the kind of caller, and the permissions that a user needs for a given request.
     */
    record RequiredAccess<Q>(CallerKind caller, Function<Q, List<AccessPermission>> permissions) {

        static <Q> RequiredAccess<Q> permissions(Function<Q, List<AccessPermission>> permissions) {
            return new RequiredAccess<>(CallerKind.USER, permissions);
        }

        static <Q> RequiredAccess<Q> none() {
            return permissions(request -> List.of());
        }

        static <Q> RequiredAccess<Q> superuser() {
            return new RequiredAccess<>(CallerKind.SUPERUSER, request -> List.of());
        }

        /** Returns a requirement that only holders of the cluster secret meet; even superusers are rejected. */
        static <Q> RequiredAccess<Q> clusterSecret() {
            return new RequiredAccess<>(CallerKind.WITH_CLUSTER_SECRET, request -> List.of());
        }
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        AdminCaller operator = AdminCaller.current();
        RequiredAccess<Q> needs = rpcTable.policyOf(call.getMethodDescriptor()).access();
        if (needs.caller == CallerKind.WITH_CLUSTER_SECRET) {
            return deny(
                    call,
                    "",
                    "this command requires the cluster secret: pass --secret-file or set ARGOSY_SECRET_FILE."
                            + " Run the command on a machine that can reach the admin ports of the brokers");
        }
        if (needs.caller == CallerKind.SUPERUSER && !operator.isSuperuser()) {
            return deny(
                    call,
                    "",
                    "user '" + operator.user()
                            + "' is not a superuser, and only superusers can run this command: ask a superuser to run it");
        }
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            private boolean rejected;

            @Override
            public void onMessage(Q request) {
                Optional<String> tooLarge = AdminListener.sizeProblem((MessageLite) request);
                if (tooLarge.isPresent()) {
                    rejected = true;
                    deny(call, "", tooLarge.get());
                    return;
                }
                Optional<AccessPermission> lacks = missingPermission(operator, needs, request);
                if (lacks.isPresent()) {
                    rejected = true;
                    deny(call, AdminCaller.formatResource(lacks.get()), operator.denialText(lacks.get()));
                } else {
                    super.onMessage(request);
                }
            }

            @Override
            public void onHalfClose() {
                if (!rejected) {
                    super.onHalfClose();
                }
            }
        };
    }

    private static <Q> Optional<AccessPermission> missingPermission(
            AdminCaller operator, RequiredAccess<Q> needs, Q request) {
        return needs.permissions.apply(request).stream()
                .flatMap(permission ->
                        operator
                                .missingPermission(permission.action(), permission.resource(), permission.name())
                                .stream())
                .findFirst();
    }

    /** Closes the call with a permission-denied error, and names the resource for the audit event. */
    private static <Q, A> ServerCall.Listener<Q> deny(ServerCall<Q, A> call, String resource, String reason) {
        call.close(Status.PERMISSION_DENIED.withDescription(reason), AdminAuthInterceptors.deniedTrailers(resource));
        return new ServerCall.Listener<>() {};
    }
}
