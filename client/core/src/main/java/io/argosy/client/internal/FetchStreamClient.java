package io.argosy.client.internal;

import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v2.Code;
import io.argosy.wire.grpc.IncomingMarshaller;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The Fetch stream from one consumer to one broker group. Any replica can serve it, so pending requests are resent to
 * another replica when the stream fails or is unresponsive, or when a replica lacks a message. The leader is preferred,
 * because it learns of new messages first. Thread-safe; replies run without the lock, on a network thread or the timer
 * thread.
 *
 * <p>{@link #open} owns each request until its response arrives, and a new stream resends all of them. While requests
 * are pending, {@link #checkStream} ensures that there is a responsive stream.
 */
public final class FetchStreamClient implements AutoCloseable {

    private static final MethodDescriptor<FetchRequest, ParsedFetchResponse> FETCH =
            BulkGrpc.getFetchMethod().toBuilder(
                            BulkGrpc.getFetchMethod().getRequestMarshaller(),
                            new IncomingMarshaller<>(ParsedFetchResponse::parse))
                    .build();

    /** The flow-control window: the number of responses that may arrive before any is processed. */
    private static final int INBOUND_MESSAGES = 4;

    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    /** How long a replica is avoided after it lacked a message or returned corrupt data. */
    private static final long AVOID_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** The number of times that replicas may report a message as missing before it counts as lost. */
    private static final int LACKING_MAX = 9;

    private final ClusterLink link;
    private final RequestTarget.Group group;
    private final RequestHeaderSigner identity;
    private final RecurringCheck sweep;

    // Guarded by this.
    private final Map<Long, PendingFetch> open = new LinkedHashMap<>();
    private final Map<HostPort, Long> avoidedUntilNanos = new HashMap<>();
    /** The current stream. If it is null, the next one is opened at {@link #reopenNanos}. */
    private @Nullable Stream stream;

    private long reopenNanos;
    private long longestWaitNanos;
    private long lastCorrelation;
    private int failures;
    private boolean closed;

    /** A fetch request that awaits its response. */
    public static final class PendingFetch {
        private final long correlation;
        private final FetchRequest request;
        private final ResponseCallback<ParsedFetchResponse> reply;
        /** The number of times that a replica reported the message as missing. */
        private int lacking;

        private PendingFetch(long correlation, FetchRequest request, ResponseCallback<ParsedFetchResponse> reply) {
            this.correlation = correlation;
            this.request = request;
            this.reply = reply;
        }
    }

    public FetchStreamClient(ClusterLink link, String group, RequestHeaderSigner identity) {
        this.link = link;
        this.group = new RequestTarget.Group(group);
        this.identity = identity;
        this.sweep = new RecurringCheck(link, this::checkStream);
        this.reopenNanos = link.nanoTime();
    }

    /**
     * Sends a fetch request, and resends it until a response with any code arrives or {@link #forget} is called.
     *
     * @param request the request, without a correlation ID
     * @param reply the callback, which is invoked after this method has returned
     */
    public synchronized PendingFetch fetch(FetchRequest.Builder request, ResponseCallback<ParsedFetchResponse> reply) {
        long correlation = ++lastCorrelation;
        PendingFetch fetch = new PendingFetch(
                correlation, request.setCorrelation(correlation).build(), reply);
        if (!closed) {
            if (stream != null && open.isEmpty()) {
                stream.waitingNanos = link.nanoTime();
            }
            open.put(correlation, fetch);
            longestWaitNanos = Math.max(longestWaitNanos, TimeUnit.MILLISECONDS.toNanos(fetch.request.getWaitMillis()));
            if (stream != null) {
                stream.send(fetch);
            } else {
                openIfDue();
            }
            sweep.within(CHECK_NANOS);
        }
        return fetch;
    }

    /** Cancels a request. Its reply is not invoked, unless that is already in progress. */
    public synchronized void forget(PendingFetch fetch) {
        open.remove(fetch.correlation);
    }

    /** Switches to another replica for a while, because the current one returned corrupt data. */
    public synchronized void distrustServer() {
        if (stream != null) {
            abandon(stream, true, 0);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        open.clear();
        if (stream != null) {
            abandon(stream, false, 0);
        }
    }

    // --- Called with the lock held.

    /** Closes the stream, so that the pending requests are resent on a new one. */
    private void abandon(Stream left, boolean avoid, long waitNanos) {
        if (avoid) {
            avoidedUntilNanos.put(left.server, link.nanoTime() + AVOID_NANOS);
        }
        stream = null;
        left.call.end(Status.CANCELLED.withDescription("no longer wanted"));
        reopenNanos = link.nanoTime() + waitNanos;
        openIfDue();
    }

    private void openIfDue() {
        long now = link.nanoTime();
        if (closed || open.isEmpty() || link.isClosed()) {
            return;
        }
        if (now - reopenNanos < 0) {
            sweep.within(reopenNanos - now);
            return;
        }
        Optional<HostPort> server = pick();
        if (server.isPresent()) {
            stream = new Stream(server.get());
            open.values().forEach(stream::send);
        } else {
            reopenNanos = now + SOON_NANOS;
            sweep.within(SOON_NANOS);
        }
    }

    private Set<HostPort> avoided() {
        long now = link.nanoTime();
        avoidedUntilNanos.values().removeIf(until -> until - now <= 0);
        return avoidedUntilNanos.keySet();
    }

    private Optional<HostPort> pick() {
        Optional<HostPort> server = link.pick(group, avoided());
        if (server.isPresent()) {
            return server;
        }
        avoidedUntilNanos.clear();
        return link.pick(group, Set.of());
    }

    // --- Events.

    private synchronized long checkStream() {
        if (closed || open.isEmpty() || link.isClosed()) {
            return RecurringCheck.NEVER;
        }
        if (stream == null) {
            openIfDue();
        } else if (isUnresponsive(stream)) {
            abandon(stream, true, 0);
        } else if (isBehind(stream)) {
            abandon(stream, false, 0);
        }
        return CHECK_NANOS;
    }

    /**
     * Returns whether the server has been silent for too long. Even without new messages, a healthy server responds
     * when a long poll's wait time ends.
     */
    private boolean isUnresponsive(Stream current) {
        long patienceNanos = longestWaitNanos + link.settings().requestTimeout().toNanos();
        return link.nanoTime() - current.waitingNanos >= patienceNanos;
    }

    /** Returns whether another replica is now the leader, and therefore learns of new messages first. */
    private boolean isBehind(Stream current) {
        Optional<HostPort> leader = link.leader(group.name());
        return leader.isPresent()
                && !leader.get().equals(current.server)
                && !avoided().contains(leader.get());
    }

    /** Returns the request that the response completes, or empty if it was canceled or is resent to another replica. */
    private synchronized Optional<PendingFetch> answered(Stream from, ParsedFetchResponse answer) {
        PendingFetch fetch = open.get(answer.correlation());
        if (stream != from || fetch == null) {
            return Optional.empty();
        }
        from.waitingNanos = link.nanoTime();
        failures = 0;
        if (answer.code() == Code.HA_NOT_AVAILABLE_VALUE && ++fetch.lacking < LACKING_MAX) {
            abandon(from, true, SOON_NANOS);
            return Optional.empty();
        }
        open.remove(answer.correlation());
        return Optional.of(fetch);
    }

    private synchronized void ended(Stream which, Status status) {
        if (stream != which) {
            return;
        }
        stream = null;
        switch (status.getCode()) {
            case UNIMPLEMENTED, UNAUTHENTICATED, PERMISSION_DENIED, INVALID_ARGUMENT -> {
                CallFailure failure = new CallFailure(
                        CallFailure.Kind.REFUSED,
                        0,
                        "fetching was rejected: "
                                + link.notReachable(which.server, status).getMessage());
                List<PendingFetch> rejected = List.copyOf(open.values());
                open.clear();
                rejected.forEach(fetch -> link.later(0, () -> fetch.reply.failed(failure)));
            }
            default -> {
                if (!status.isOk()) {
                    link.distrust(group, which.server);
                }
                long waitNanos = TimeUnit.MILLISECONDS.toNanos(link.backoffMillis(failures++));
                reopenNanos = link.nanoTime() + Math.max(SOON_NANOS, waitNanos);
                openIfDue();
            }
        }
    }

    /** One Fetch call to one replica. */
    private final class Stream implements GrpcCall.Listener<ParsedFetchResponse> {

        private final HostPort server;
        private final GrpcCall<FetchRequest, ParsedFetchResponse> call;
        /** The time since which a response has been outstanding, if one is. Guarded by the lock. */
        private long waitingNanos = link.nanoTime();

        Stream(HostPort server) {
            this.server = server;
            this.call = new GrpcCall<>(link, new GrpcCall.Spec<>(server, FETCH, CallOptions.DEFAULT, identity), this);
            call.start(INBOUND_MESSAGES);
        }

        void send(PendingFetch fetch) {
            call.send(fetch.request);
        }

        @Override
        public void onResponse(ParsedFetchResponse answer) {
            FetchStreamClient.this.answered(this, answer).ifPresent(fetch -> fetch.reply.onResponse(answer));
            call.requestNext();
        }

        @Override
        public void ended(Status status) {
            FetchStreamClient.this.ended(this, status);
        }
    }
}
