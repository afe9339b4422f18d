package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import io.argosy.broker.protocol.rocketmq.RoutedCall.Attempt;
import io.argosy.proto.v2.Status;
import io.argosy.server.rocketmq.IncomingCall;
import java.util.ArrayList;
import java.util.List;

/** The response sink for a call whose client is connected directly to the leader. */
final class LocalResponseSink implements ResponseSink {

    private final LeaderCallDispatcher dispatcher;
    private final Attempt attempt;
    private final List<Runnable> cancelCallbacks = new ArrayList<>(1);

    LocalResponseSink(LeaderCallDispatcher dispatcher, Attempt attempt) {
        this.dispatcher = dispatcher;
        this.attempt = attempt;
    }

    @Override
    public void next(ByteString response) {
        if (dispatcher.tryStartResponse(attempt)) {
            attempt.routed.respond(response);
        }
    }

    @Override
    public List<ByteString> errorResponses(Status status) {
        IncomingCall call = attempt.routed.call;
        return call.method().errorResponse(status, call.request(), call.now());
    }

    @Override
    public void complete() {
        if (dispatcher.finish(attempt)) {
            attempt.routed.call.complete();
        }
    }

    @Override
    public void notLeader() {
        dispatcher.onNotLeader(attempt, false);
    }

    @Override
    public void outcomeUnknown() {
        dispatcher.onNotLeader(attempt, true);
    }

    @Override
    public boolean isCancelled() {
        return attempt.abandoned;
    }

    @Override
    public void onCancel(Runnable action) {
        synchronized (cancelCallbacks) {
            if (!attempt.abandoned) {
                cancelCallbacks.add(action);
                return;
            }
        }
        action.run();
    }

    /** Runs the {@link #onCancel} actions. Call this once, without a lock, on a cancellation or retry. */
    void onAbandoned() {
        List<Runnable> actions;
        synchronized (cancelCallbacks) {
            actions = List.copyOf(cancelCallbacks);
            cancelCallbacks.clear();
        }
        actions.forEach(Runnable::run);
    }
}
