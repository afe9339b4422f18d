package io.argosy.server.listener;

import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/**
 * Adds a header with the user named in the client's TLS certificate to each gRPC call.
 *
 * <p>When another server of the cluster forwards a call, that server sets the user header and marks the call as
 * forwarded. A client could forge these two headers, so they are removed from clients' calls. Anyone may send the
 * header that marks a client as remote.
 */
final class CertificateUserInterceptor implements ServerInterceptor {

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ClientConnection connection = ClientConnection.of(call);
        if (!connection.isServer()) {
            headers.discardAll(ClientHeaders.CERTIFIED_USER);
            headers.discardAll(ClientHeaders.CERTIFIED_MILLIS);
            if (!connection.user().isEmpty()) {
                headers.put(ClientHeaders.CERTIFIED_USER, connection.user());
                headers.put(ClientHeaders.CERTIFIED_MILLIS, connection.userSinceMillis());
            }
        }
        // Older servers forward calls without saying whether the original client is on another machine, so assume that
        // it is.
        if (connection.isRemoteHost()
                || (headers.containsKey(ClientHeaders.FORWARDED) && !headers.containsKey(ClientHeaders.REMOTE))) {
            headers.put(ClientHeaders.REMOTE, Boolean.toString(true));
        }
        if (!connection.isMaybeServer()) {
            headers.discardAll(ClientHeaders.FORWARDED);
        }
        return next.startCall(call, headers);
    }
}
