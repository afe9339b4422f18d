package io.argosy.server.listener;

import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.time.InstantSource;

/**
 * Puts among the headers of a call when it came. What a client signs is judged by that, however long its stream goes
 * on. What a client itself says there does not count.
 */
public final class Arrivals implements ServerInterceptor {

    private final InstantSource clock;

    public Arrivals(InstantSource clock) {
        this.clock = clock;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        headers.discardAll(ClientHeaders.BEGAN_MILLIS);
        headers.put(ClientHeaders.BEGAN_MILLIS, clock.millis());
        return next.startCall(call, headers);
    }
}
