package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.Completion;
import io.argosy.wire.grpc.EventLoops;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Encodes the result of a broker API method as the responses of a gRPC call. All responses are encoded before the first
 * is sent, so that a corrupt message can still fail the whole call.
 */
final class GrpcResponseCallback<R> extends DelegatingResponseSink implements Completion<R> {

    private final Function<R, List<ByteString>> encoder;

    GrpcResponseCallback(ResponseSink sink, Function<R, List<ByteString>> encoder) {
        super(sink);
        this.encoder = encoder;
    }

    @Override
    public void complete(R result) {
        send(encoder.apply(result));
    }

    /** Returns the network thread that has read the request, which would write the response anyway. */
    @Override
    public Executor resultExecutor() {
        return EventLoops.current().orElse(Runnable::run);
    }

    @Override
    public boolean completeUnlessCancelled(R result) {
        List<ByteString> responses = encoder.apply(result);
        if (isCancelled()) {
            return false;
        }
        send(responses);
        return true;
    }

    private void send(List<ByteString> responses) {
        responses.forEach(this::next);
        complete();
    }
}
