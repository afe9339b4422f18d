package io.argosy.client.internal;

import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.ReadRedirect;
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
 * Sends one consumer's fetch requests to one broker group, over a bidirectional gRPC stream. Any replica can serve
 * fetches, but the leader is preferred, because it learns of new messages first. Unanswered requests are resent to
 * another replica if the stream fails or is unresponsive, or if the replica lacks a message. Thread-safe; response
 * callbacks run without the lock, on a network thread or the timer thread.
 *
 * <p>Each request stays in the {@link #pendingFetches} map until its response arrives, and a new stream resends everything in
 * that map. While the map is not empty, {@link #checkStreamHealth} periodically ensures that there is a responsive stream.
 */
public final class FetchStreamClient implements AutoCloseable {

    private static final MethodDescriptor<FetchRequest, ParsedFetchResponse> FETCH_METHOD =
            BulkGrpc.getFetchMethod().toBuilder(
                            BulkGrpc.getFetchMethod().getRequestMarshaller(),
                            new IncomingMarshaller<>(ParsedFetchResponse::parse))
                    .build();

    /** The flow-control window: the number of responses that may arrive before any is processed. */
    private static final int FLOW_CONTROL_WINDOW_RESPONSES = 4;

    private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SHORT_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    /** How long to avoid a replica that lacked a requested message or returned corrupt data. */
    private static final long AVOID_REPLICA_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** How often replicas may report that they lack a message before the client passes the error on. */
    private static final int MISSING_DATA_RESPONSES_MAX = 9;

    private final ClusterLink link;
    private final RequestTarget.Group group;
    private final RequestHeaderSigner headerSigner;
    private final RecurringCheck timeoutCheck;

    /** If set, requests go only to this replica, and fail instead of being resent. */
    private final @Nullable HostPort follower;

    // The fetch requests that await a response, by correlation ID. This field and those below are guarded by this
    // object's monitor.
    private final Map<Long, PendingFetch> pendingFetches = new LinkedHashMap<>();
    private final Map<HostPort, FetchStreamClient> followerClients = new HashMap<>();
    private final Map<HostPort, Long> avoidUntilNanosByServer = new HashMap<>();
    /** The open Fetch stream. If null, the next one is opened no earlier than {@link #reopenAtNanos}. */
    private @Nullable Stream stream;

    private long reopenAtNanos;
    private long longestLongPollNanos;
    private long lastCorrelationId;
    private int consecutiveFailures;
    private boolean closed;

    public static final class PendingFetch {
        private final long correlationId;
        private final FetchRequest request;
        private final ResponseCallback<ParsedFetchResponse> callback;
        /** How many times a replica has answered this request by saying that it lacks the requested message. */
        private int missingMessageResponseCount;

        private PendingFetch(long correlationId, FetchRequest request, ResponseCallback<ParsedFetchResponse> callback) {
            this.correlationId = correlationId;
            this.request = request;
            this.callback = callback;
        }
    }

    public FetchStreamClient(ClusterLink link, String group, RequestHeaderSigner headerSigner) {
        this(link, group, headerSigner, null);
    }

    private FetchStreamClient(
            ClusterLink link, String group, RequestHeaderSigner headerSigner, @Nullable HostPort follower) {
        this.follower = follower;
        this.link = link;
        this.group = new RequestTarget.Group(group);
        this.headerSigner = headerSigner;
        this.timeoutCheck = new RecurringCheck(link, this::checkStreamHealth);
        this.reopenAtNanos = link.nanoTime();
    }

    /** Returns the client for the follower that the leader has named. It is closed together with this client. */
    public synchronized FetchStreamClient follow(ReadRedirect redirect) {
        return followerClients.computeIfAbsent(
                new HostPort(redirect.getHost(), redirect.getPort()),
                server -> new FetchStreamClient(link, group.name(), headerSigner, server));
    }

    /**
     * Sends a fetch request, and resends it until a broker responds, whether with success or an error, or until
     * {@link #cancel} is called.
     *
     * @param request the request, without a correlation ID
     * @param reply the callback, which is invoked after this method has returned
     */
    public synchronized PendingFetch fetch(FetchRequest.Builder request, ResponseCallback<ParsedFetchResponse> reply) {
        long correlation = ++lastCorrelationId;
        PendingFetch fetch = new PendingFetch(
                correlation, request.setCorrelation(correlation).build(), reply);
        if (!closed) {
            if (stream != null && pendingFetches.isEmpty()) {
                stream.awaitingResponseSinceNanos = link.nanoTime();
            }
            pendingFetches.put(correlation, fetch);
            longestLongPollNanos =
                    Math.max(longestLongPollNanos, TimeUnit.MILLISECONDS.toNanos(fetch.request.getWaitMillis()));
            if (stream == null) {
                openStreamIfDue();
            } else if (shouldSwitchToLeader(stream)) {
                // A follower may lack a backlog in its page cache (ADR 39), so the switch does not wait for the timer.
                abandonStream(stream, false, 0);
            } else if (stream.call.hasOutdatedToken()) {
                reopenWithNewToken(stream);
            } else {
                stream.send(fetch);
            }
            timeoutCheck.scheduleWithin(CHECK_INTERVAL_NANOS);
        }
        return fetch;
    }

    /** Cancels a fetch request. The request's callback will not be invoked, unless the invocation has already begun. */
    public synchronized void cancel(PendingFetch fetch) {
        pendingFetches.remove(fetch.correlationId);
    }

    /** Moves fetching to another replica for a while, because the current one has returned corrupt data. */
    public synchronized void avoidCurrentServer() {
        if (stream != null) {
            abandonStream(stream, true, 0);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        followerClients.values().forEach(FetchStreamClient::close);
        pendingFetches.clear();
        if (stream != null) {
            abandonStream(stream, false, 0);
        }
    }

    // --- The following methods are called with this object's lock held.

    /** Closes the stream. Pending requests are resent on a new stream, which opens after {@code waitNanos}. */
    private void abandonStream(Stream left, boolean avoid, long waitNanos) {
        if (avoid) {
            avoidUntilNanosByServer.put(left.server, link.nanoTime() + AVOID_REPLICA_NANOS);
        }
        stream = null;
        left.call.cancel(Status.CANCELLED.withDescription("no longer wanted"));
        if (follower != null) {
            failPendingFetches(
                    new CallFailure(CallFailure.Kind.NOT_REACHABLE, 0, follower + " cannot serve the fetch"));
        }
        reopenAtNanos = link.nanoTime() + waitNanos;
        openStreamIfDue();
    }

    private void reopenWithNewToken(Stream outdated) {
        outdated.call.cancel(Status.CANCELLED.withDescription("the client has a new token"));
        stream = new Stream(outdated.server);
        pendingFetches.values().forEach(stream::send);
    }

    private void failPendingFetches(CallFailure failure) {
        List<PendingFetch> failed = List.copyOf(pendingFetches.values());
        pendingFetches.clear();
        failed.forEach(fetch -> link.trySchedule(0, () -> fetch.callback.onFailure(failure)));
    }

    private void openStreamIfDue() {
        long now = link.nanoTime();
        if (closed || pendingFetches.isEmpty() || link.isClosed()) {
            return;
        }
        if (now - reopenAtNanos < 0) {
            timeoutCheck.scheduleWithin(reopenAtNanos - now);
            return;
        }
        Optional<HostPort> server = Optional.ofNullable(follower).or(this::pickServer);
        if (server.isPresent()) {
            stream = new Stream(server.get());
            pendingFetches.values().forEach(stream::send);
        } else {
            reopenAtNanos = now + SHORT_RETRY_NANOS;
            timeoutCheck.scheduleWithin(SHORT_RETRY_NANOS);
        }
    }

    private Set<HostPort> avoidedServers() {
        long now = link.nanoTime();
        avoidUntilNanosByServer.values().removeIf(until -> until - now <= 0);
        return avoidUntilNanosByServer.keySet();
    }

    private Optional<HostPort> pickServer() {
        Optional<HostPort> server = link.pickServer(group, avoidedServers());
        if (server.isPresent()) {
            return server;
        }
        avoidUntilNanosByServer.clear();
        return link.pickServer(group, Set.of());
    }

    // --- The following methods handle timer ticks and gRPC stream events.

    private synchronized long checkStreamHealth() {
        if (closed || pendingFetches.isEmpty() || link.isClosed()) {
            return RecurringCheck.NEVER;
        }
        if (stream == null) {
            openStreamIfDue();
        } else if (isUnresponsive(stream)) {
            abandonStream(stream, true, 0);
        } else if (shouldSwitchToLeader(stream)) {
            abandonStream(stream, false, 0);
        } else if (stream.call.hasOutdatedToken()) {
            reopenWithNewToken(stream);
        }
        return CHECK_INTERVAL_NANOS;
    }

    /** Even without new messages, a healthy server responds when a long poll's wait time ends. */
    private boolean isUnresponsive(Stream current) {
        long timeoutNanos =
                longestLongPollNanos + link.settings().requestTimeout().toNanos();
        return link.nanoTime() - current.awaitingResponseSinceNanos >= timeoutNanos;
    }

    /**
     * Returns whether the given gRPC stream is connected to a follower and should be reopened to the leader. The leader
     * is preferred because it learns of new messages first.
     */
    private boolean shouldSwitchToLeader(Stream current) {
        Optional<HostPort> leader = link.leader(group.name());
        return follower == null
                && leader.isPresent()
                && !leader.get().equals(current.server)
                && !avoidedServers().contains(leader.get());
    }

    /**
     * Matches a fetch response to its request and returns that request. Returns empty if the response should be
     * ignored, because the request was canceled or will be resent to another replica.
     */
    private synchronized Optional<PendingFetch> onResponse(Stream from, ParsedFetchResponse response) {
        PendingFetch fetch = pendingFetches.get(response.correlationId());
        if (stream != from || fetch == null) {
            return Optional.empty();
        }
        from.awaitingResponseSinceNanos = link.nanoTime();
        consecutiveFailures = 0;
        if (follower == null
                && response.code() == Code.HA_NOT_AVAILABLE_VALUE
                && ++fetch.missingMessageResponseCount < MISSING_DATA_RESPONSES_MAX) {
            abandonStream(from, true, SHORT_RETRY_NANOS);
            return Optional.empty();
        }
        pendingFetches.remove(response.correlationId());
        return Optional.of(fetch);
    }

    private synchronized void onStreamClosed(Stream which, Status status) {
        if (stream != which) {
            return;
        }
        stream = null;
        if (follower != null) {
            failPendingFetches(link.unreachableFailure(follower, status));
            return;
        }
        switch (status.getCode()) {
            case UNIMPLEMENTED, UNAUTHENTICATED, PERMISSION_DENIED, INVALID_ARGUMENT -> {
                CallFailure failure = new CallFailure(
                        CallFailure.Kind.REFUSED,
                        0,
                        "fetching was rejected: "
                                + link.unreachableFailure(which.server, status).getMessage());
                failPendingFetches(failure);
            }
            default -> {
                if (!status.isOk()) {
                    link.invalidateLeader(group, which.server);
                }
                long waitNanos = TimeUnit.MILLISECONDS.toNanos(link.backoffMillis(consecutiveFailures++));
                reopenAtNanos = link.nanoTime() + Math.max(SHORT_RETRY_NANOS, waitNanos);
                openStreamIfDue();
            }
        }
    }

    /** One bidirectional Fetch gRPC stream to one replica. */
    private final class Stream implements GrpcCall.Listener<ParsedFetchResponse> {

        private final HostPort server;
        private final GrpcCall<FetchRequest, ParsedFetchResponse> call;
        /** When this stream began to wait for its next response. Guarded by the enclosing object's monitor. */
        private long awaitingResponseSinceNanos = link.nanoTime();

        Stream(HostPort server) {
            this.server = server;
            // A restored broker group rejects the stream until the client has looked up the group's new UUID.
            RequestHeaderSigner signer =
                    headerSigner.withExpectedBrokerGroup(group.name(), link.brokerGroupUuid(group.name()));
            this.call =
                    new GrpcCall<>(link, new GrpcCall.Spec<>(server, FETCH_METHOD, CallOptions.DEFAULT, signer), this);
            call.start(FLOW_CONTROL_WINDOW_RESPONSES);
        }

        void send(PendingFetch fetch) {
            call.send(fetch.request);
        }

        @Override
        public void onResponse(ParsedFetchResponse response) {
            FetchStreamClient.this.onResponse(this, response).ifPresent(fetch -> fetch.callback.onResponse(response));
            call.requestNextResponse();
        }

        @Override
        public void onClosed(Status status) {
            FetchStreamClient.this.onStreamClosed(this, status);
        }
    }
}
