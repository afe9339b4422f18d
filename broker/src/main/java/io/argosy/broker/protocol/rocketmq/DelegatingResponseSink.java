package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Status;
import io.argosy.wire.access.Quota;
import java.util.List;

/** A sink that delegates every method, as a base class for sinks that observe the responses. */
public abstract class DelegatingResponseSink implements ResponseSink {

    private final ResponseSink sink;

    protected DelegatingResponseSink(ResponseSink sink) {
        this.sink = sink;
    }

    @Override
    public void next(ByteString response) {
        sink.next(response);
    }

    @Override
    public List<ByteString> errorResponses(Status status) {
        return sink.errorResponses(status);
    }

    @Override
    public int capToQuota(Quota rate, int requested) {
        return sink.capToQuota(rate, requested);
    }

    @Override
    public void complete() {
        sink.complete();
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
    public boolean isCancelled() {
        return sink.isCancelled();
    }

    @Override
    public void onCancel(Runnable action) {
        sink.onCancel(action);
    }

    @Override
    public void onResponseStalled(Runnable action) {
        sink.onResponseStalled(action);
    }
}
