package io.argosy.client.internal;

import io.argosy.client.internal.CallFailure.Kind;
import io.argosy.client.internal.GrpcCall.Spec;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A single attempt of a server-streaming RPC, such as a receive or pull request. It collects all parts of the response
 * and reports them together. It does not retry, because consumers send these requests in a loop anyway.
 */
public final class ServerStreamingCall<Q, R> implements GrpcCall.Listener<R> {

    private static final Status CANCELLED = Status.CANCELLED.withDescription("no longer wanted");

    private final ClusterLink link;
    private final RequestTarget.Group target;
    private final HostPort server;
    private final String description;
    private final ResponseCallback<List<R>> callback;
    private final GrpcCall<Q, R> call;
    private final List<R> messages = new ArrayList<>();
    private final UnresponsiveLeaderDetector.WatchedCall watchedCall;

    private ServerStreamingCall(
            ClusterLink link,
            RequestTarget.Group target,
            Spec<Q, R> spec,
            String description,
            ResponseCallback<List<R>> callback) {
        this.link = link;
        this.target = target;
        this.server = spec.server();
        this.description = description;
        this.callback = callback;
        this.call = new GrpcCall<>(link, spec, this);
        this.watchedCall = link.unresponsiveLeaderDetector().watchLongPoll(target.name(), server, this::abandon);
    }

    /**
     * Starts the RPC on one replica of the broker group. If no replica is available, returns empty and reports a
     * failure to the callback.
     *
     * @param reply the callback, which is invoked exactly once after this method has returned, even on cancellation
     */
    public static <Q, R> Optional<ServerStreamingCall<Q, R>> start(
            ClusterLink link,
            String group,
            MethodDescriptor<Q, R> method,
            Q request,
            RequestHeaderSigner signer,
            String description,
            Duration timeout,
            ResponseCallback<List<R>> reply) {
        RequestTarget.Group target = new RequestTarget.Group(group);
        Optional<HostPort> server = link.isClosed() ? Optional.empty() : link.pickServer(target, Set.of());
        if (server.isEmpty()) {
            CallFailure failure = new CallFailure(
                    link.isClosed() ? Kind.CLOSED : Kind.NOT_REACHABLE,
                    0,
                    description + " failed: no server of group " + group + " is known");
            link.schedule(0, () -> reply.onFailure(failure));
            return Optional.empty();
        }
        var spec = new Spec<>(server.get(), method, link.callOptionsWithDeadline(timeout), signer);
        ServerStreamingCall<Q, R> stream = new ServerStreamingCall<>(link, target, spec, description, reply);
        stream.call.startWithSingleRequest(request);
        return Optional.of(stream);
    }

    /** Cancels the RPC. The callback receives a failure, unless it has already been invoked. */
    public void cancel() {
        call.cancel(CANCELLED);
    }

    /** Abandons the call, because the server is unresponsive and another replica has become the leader. */
    private void abandon() {
        call.cancel(Status.CANCELLED.withDescription("another replica is the leader"));
    }

    @Override
    public void onResponse(R message) {
        messages.add(message);
    }

    @Override
    public void onClosed(Status status) {
        link.unresponsiveLeaderDetector().unwatch(watchedCall);
        if (status.isOk() && !messages.isEmpty()) {
            callback.onResponse(messages);
            return;
        }
        boolean cancelled = status.equals(CANCELLED);
        if (!cancelled) {
            link.invalidateLeader(target, server);
        }
        CallFailure failure = link.unreachableFailure(server, status);
        callback.onFailure(new CallFailure(
                cancelled ? Kind.CLOSED : failure.kind(), 0, description + " failed: " + failure.getMessage()));
    }
}
