package io.argosy.server.listener;

import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.time.InstantSource;

/**
 * Adds the arrival time to the headers of each gRPC call, replacing any value that the client sent. Authentication
 * measures the age of the call's signature at this time, not at the current time. A signature therefore does not expire
 * while its stream is open.
 */
public final class ArrivalTimeInterceptor implements ServerInterceptor {

    private final InstantSource clock;

    public ArrivalTimeInterceptor(InstantSource clock) {
        this.clock = clock;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        headers.discardAll(ClientHeaders.ARRIVAL_MILLIS);
        headers.put(ClientHeaders.ARRIVAL_MILLIS, clock.millis());
        return next.startCall(call, headers);
    }
}
