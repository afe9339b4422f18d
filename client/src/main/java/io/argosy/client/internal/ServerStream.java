package io.argosy.client.internal;

import io.argosy.client.internal.CallFailure.Kind;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * One attempt of a server-streaming call, such as receive or pull. It collects all responses before it reports them. It
 * does not retry, because the caller sends its next request anyway.
 */
public final class ServerStream<Q, R> implements Call.User<R> {

    private static final Status NOT_WANTED = Status.CANCELLED.withDescription("no longer wanted");

    private final ClusterLink link;
    private final Target.Group target;
    private final HostPort server;
    private final String what;
    private final Reply<List<R>> reply;
    private final Call<Q, R> call;
    private final List<R> messages = new ArrayList<>();
    private final SilenceWatch.Open watched;

    private ServerStream(
            ClusterLink link, Target.Group target, Call.Spec<Q, R> spec, String what, Reply<List<R>> reply) {
        this.link = link;
        this.target = target;
        this.server = spec.server();
        this.what = what;
        this.reply = reply;
        this.call = new Call<>(link, spec, this);
        this.watched = link.silence().beganToWait(target.name(), server, this::leave);
    }

    /**
     * Starts the call. Returns empty, and fails the reply, if no server is available.
     *
     * @param reply the callback, which is invoked exactly once after this method has returned, even on cancellation
     */
    public static <Q, R> Optional<ServerStream<Q, R>> start(
            ClusterLink link,
            String group,
            MethodDescriptor<Q, R> method,
            Q request,
            ClientIdentity identity,
            String what,
            Duration timeout,
            Reply<List<R>> reply) {
        Target.Group target = new Target.Group(group);
        Optional<HostPort> server = link.isClosed() ? Optional.empty() : link.pick(target, Set.of());
        if (server.isEmpty()) {
            CallFailure failure = new CallFailure(
                    link.isClosed() ? Kind.CLOSED : Kind.NOT_REACHABLE,
                    0,
                    what + " failed: no server of group " + group + " is known");
            link.later(0, () -> reply.failed(failure));
            return Optional.empty();
        }
        ServerStream<Q, R> stream = new ServerStream<>(
                link, target, new Call.Spec<>(server.get(), method, link.endingAfter(timeout), identity), what, reply);
        stream.call.ask(request);
        return Optional.of(stream);
    }

    /** Cancels the call. The reply fails, unless it has already been completed. */
    public void cancel() {
        call.end(NOT_WANTED);
    }

    /** Abandons the call, because the server is unresponsive and another replica has become the leader. */
    private void leave() {
        call.end(Status.CANCELLED.withDescription("another replica is the leader"));
    }

    @Override
    public void answered(R message) {
        messages.add(message);
    }

    @Override
    public void ended(Status status) {
        link.silence().ended(watched);
        if (status.isOk() && !messages.isEmpty()) {
            reply.answered(messages);
            return;
        }
        boolean cancelled = status.equals(NOT_WANTED);
        if (!cancelled) {
            link.distrust(target, server);
        }
        reply.failed(new CallFailure(
                cancelled ? Kind.CLOSED : Kind.NOT_REACHABLE,
                0,
                what + " failed: " + link.notReachable(server, status).getMessage()));
    }
}
