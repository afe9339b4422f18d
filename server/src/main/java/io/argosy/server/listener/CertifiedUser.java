package io.argosy.server.listener;

import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/**
 * Puts the user of a client's certificate among the headers of its calls. What a client itself says there does not
 * count; another server of the cluster says it for its clients. The same holds for the word that a call was passed on.
 * That a client is on another machine counts whoever says it.
 */
final class CertifiedUser implements ServerInterceptor {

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
        // A server that passes a call on, and does not say where its client is, has an older program.
        if (connection.isFromElsewhere()
                || (headers.containsKey(ClientHeaders.PASSED_ON) && !headers.containsKey(ClientHeaders.ELSEWHERE))) {
            headers.put(ClientHeaders.ELSEWHERE, Boolean.toString(true));
        }
        if (!connection.isMaybeServer()) {
            headers.discardAll(ClientHeaders.PASSED_ON);
        }
        return next.startCall(call, headers);
    }
}
