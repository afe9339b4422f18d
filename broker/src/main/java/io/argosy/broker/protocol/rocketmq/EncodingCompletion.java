package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Completion;
import java.util.function.Consumer;

/** Delivers the outcome of an API method to a gRPC call. The writer sends the result to the sink. */
record EncodingCompletion<R>(ResponseSink sink, Consumer<R> writer) implements Completion<R> {

    @Override
    public void complete(R result) {
        writer.accept(result);
        sink.complete();
    }

    @Override
    public void reject(BrokerError error) {
        sink.reject(error);
    }

    @Override
    public void notLeader() {
        sink.notLeader();
    }

    @Override
    public void outcomeUnknown() {
        sink.outcomeUnknown();
    }

    @Override
    public boolean cancelled() {
        return sink.cancelled();
    }

    @Override
    public void onCancel(Runnable action) {
        sink.onCancel(action);
    }
}
