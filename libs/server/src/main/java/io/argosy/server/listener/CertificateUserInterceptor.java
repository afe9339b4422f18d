package io.argosy.server.listener;

import io.argosy.wire.access.BearerTokens;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/**
 * Adds a header to each gRPC call that names the user in the client's TLS certificate.
 *
 * <p>When another server of the cluster forwards a call, that server sets the user header and a header that marks the
 * call as forwarded. A client could forge these two headers, so they are removed from clients' calls. Two more headers
 * say that the client is on another machine, and that its token has arrived without TLS. They can only restrict a
 * client, and are accepted from any caller.
 */
final class CertificateUserInterceptor implements ServerInterceptor {

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ClientConnection connection = ClientConnection.of(call);
        if (!connection.isPeerServer()) {
            headers.discardAll(ClientHeaders.CERTIFICATE_USER);
            headers.discardAll(ClientHeaders.CERT_ISSUED_MILLIS);
            if (!connection.user().isEmpty()) {
                headers.put(ClientHeaders.CERTIFICATE_USER, connection.user());
                headers.put(ClientHeaders.CERT_ISSUED_MILLIS, connection.certificateIssuedMillis());
            }
        }
        // Older servers forward calls without saying whether the original client is on another machine, so assume that
        // it is.
        if (connection.isRemoteHost()
                || (headers.containsKey(ClientHeaders.FORWARDED) && !headers.containsKey(ClientHeaders.REMOTE))) {
            headers.put(ClientHeaders.REMOTE, Boolean.toString(true));
        }
        String authorization = connection.encrypted() ? null : headers.get(ClientHeaders.AUTHORIZATION);
        if (authorization != null && BearerTokens.isBearer(authorization)) {
            headers.put(ClientHeaders.EXPOSED_TOKEN, Boolean.toString(true));
        }
        if (headers.containsKey(ClientHeaders.FORWARDED)) {
            connection.markShared();
        }
        if (!connection.isPeerPossiblyServer()) {
            headers.discardAll(ClientHeaders.FORWARDED);
        }
        return next.startCall(call, headers);
    }
}
