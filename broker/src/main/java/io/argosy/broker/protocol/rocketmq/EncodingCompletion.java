package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.api.Completion;
import java.util.function.Consumer;

/** Delivers the outcome of an API method to a gRPC call. The writer sends the result to the sink. */
final class EncodingCompletion<R> extends ForwardingSink implements Completion<R> {

    private final Consumer<R> writer;

    EncodingCompletion(ResponseSink sink, Consumer<R> writer) {
        super(sink);
        this.writer = writer;
    }

    @Override
    public void complete(R result) {
        writer.accept(result);
        complete();
    }
}
