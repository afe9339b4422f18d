package io.argosy.client.internal;

import com.google.protobuf.ByteString;
import io.argosy.client.internal.FailoverCall.Spec;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v2.Code;
import io.argosy.wire.batch.CompactBatch;
import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A client's access to one cluster: its timer, connections, routes, leader tracking and unary RPCs with failover.
 * Thread-safe.
 */
public final class ClusterLink implements AutoCloseable {
    private static final long INITIAL_BACKOFF_MILLIS = 10;
    private static final long BACKOFF_MILLIS_MAX = 200;
    private static final long INITIAL_BUSY_BACKOFF_MILLIS = 50;
    private static final long BUSY_BACKOFF_MILLIS_MAX = 1_600;
    private static final int REQUEST_TIMEOUTS_PER_ATTEMPT_MAX = 3;

    private final ClientSettings settings;
    private final ClientScheduler scheduler;
    private final RandomGenerator random;
    private final ConnectionPool connections;
    private final LeaderTracker leaders;
    private final RouteCache routes;
    private final StaleRouteRefresher staleRoutes = new StaleRouteRefresher(this);
    private final AtomicInteger nextServerIndex = new AtomicInteger();
    private final Set<Runnable> connectionLossListeners = new CopyOnWriteArraySet<>();
    private volatile boolean closed;

    /**
     * Creates the link without connecting.
     *
     * @param signer the identity for route and leader lookups; producers and consumers have their own
     */
    public ClusterLink(ClientSettings settings, RequestHeaderSigner signer, ClientEnvironment environment) {
        this.settings = settings;
        this.scheduler = environment.scheduler();
        this.random = environment.random();
        this.connections = new ConnectionPool(environment.channelFactory(), this::onConnectionLost);
        this.leaders = new LeaderTracker(this, signer);
        this.routes = new RouteCache(this, signer, leaders::updateReplicas);
        schedulePeriodic(Duration.ofSeconds(1), connections::resetConnectBackoff);
    }

    public ClientSettings settings() {
        return settings;
    }

    ConnectionPool connections() {
        return connections;
    }

    public boolean isClosed() {
        return closed;
    }

    private void onConnectionLost(HostPort server) {
        if (!closed) {
            leaders.onConnectionLost(server);
            connectionLossListeners.forEach(Runnable::run);
        }
    }

    /** Runs the listener on a network thread whenever a connection is lost, until the returned action is run. */
    Runnable addConnectionLossListener(Runnable listener) {
        connectionLossListeners.add(listener);
        return () -> connectionLossListeners.remove(listener);
    }

    // --- Time.

    /** Returns the monotonic time in which deadlines are expressed, like {@link System#nanoTime}. */
    public long nanoTime() {
        return scheduler.nanoTime();
    }

    /** Schedules the task on the timer thread. Returns false, without scheduling it, if the client is closed. */
    public boolean trySchedule(long delayMillis, Runnable task) {
        return tryScheduleNanos(TimeUnit.MILLISECONDS.toNanos(delayMillis), task);
    }

    /** Schedules the task on the timer thread. Returns false instead if the client is closed. */
    public boolean tryScheduleNanos(long delayNanos, Runnable task) {
        if (closed) {
            return false;
        }
        scheduler.schedule(delayNanos, task);
        return true;
    }

    /**
     * Schedules the task on the timer thread. Unlike {@code trySchedule}, this works even once the client is closed, because
     * a caller may be blocked waiting for a result that the task delivers.
     */
    void schedule(long delayNanos, Runnable task) {
        scheduler.schedule(delayNanos, task);
    }

    /** Runs the task periodically on the timer thread, until the client is closed or the returned action is run. */
    public Runnable schedulePeriodic(Duration period, Runnable task) {
        return scheduler.schedulePeriodic(period.toNanos(), task);
    }

    /**
     * Returns the capped exponential delay before a retry; the first retry is round 0. Half of the delay is random, so
     * that clients do not retry in lockstep.
     */
    public long backoffMillis(int round) {
        return backoffMillis(round, INITIAL_BACKOFF_MILLIS, BACKOFF_MILLIS_MAX);
    }

    /** Like {@link #backoffMillis(int)}, but longer if the server has reported that it has too many requests. */
    public long backoffMillis(int round, @Nullable CallFailure cause) {
        return cause != null && cause.code() == Code.TOO_MANY_REQUESTS_VALUE
                ? backoffMillis(round, INITIAL_BUSY_BACKOFF_MILLIS, BUSY_BACKOFF_MILLIS_MAX)
                : backoffMillis(round);
    }

    private long backoffMillis(int round, long initialMillis, long millisMax) {
        long full = Math.min(millisMax, initialMillis << Math.min(round, 10));
        return full / 2 + random.nextLong(full / 2 + 1);
    }

    /** Returns the timeout of an attempt. It grows after timeouts, because a slow server would otherwise finish none. */
    Duration attemptTimeout(int earlierTimeouts) {
        return settings.requestTimeout().multipliedBy(Math.min(REQUEST_TIMEOUTS_PER_ATTEMPT_MAX, earlierTimeouts + 1));
    }

    CallOptions callOptionsWithDeadline(Duration time) {
        return CallOptions.DEFAULT.withDeadline(
                Deadline.after(time.toNanos(), TimeUnit.NANOSECONDS, scheduler.ticker()));
    }

    // --- Calls.

    /**
     * Sends an idempotent request, failing over from server to server until the deadline.
     *
     * @param deadlineNanos the deadline, in the time of {@link #nanoTime}
     * @param reply the callback, which is invoked exactly once, after this method has returned
     */
    public <Q, R> void call(
            RequestTarget target,
            MethodDescriptor<Q, R> method,
            Q request,
            RequestHeaderSigner caller,
            String what,
            long deadlineNanos,
            Function<R, io.argosy.proto.v2.Status> status,
            ResponseCallback<R> reply) {
        var spec = new Spec<>(target, method, request, caller, what, status);
        new FailoverCall<>(this, spec, deadlineNanos, reply).attempt();
    }

    /**
     * Sends an idempotent request with failover, like {@link #call}, and returns a future of the response. The future
     * fails if the response has any status other than OK or MULTIPLE_RESULTS.
     */
    public <Q, R> CompletableFuture<R> request(
            RequestTarget target,
            MethodDescriptor<Q, R> method,
            Q request,
            RequestHeaderSigner caller,
            String what,
            Duration timeout,
            Function<R, io.argosy.proto.v2.Status> status) {
        return request(target, method, request, caller, what, timeout, status, () -> false);
    }

    /** @param abandoned tested before each attempt; if it is true, the request fails as it does after the timeout */
    public <Q, R> CompletableFuture<R> request(
            RequestTarget target,
            MethodDescriptor<Q, R> method,
            Q request,
            RequestHeaderSigner caller,
            String what,
            Duration timeout,
            Function<R, io.argosy.proto.v2.Status> status,
            BooleanSupplier abandoned) {
        CompletableFuture<R> result = new CompletableFuture<>();
        call(target, method, request, caller, what, nanoTime() + timeout.toNanos(), status, new ResponseCallback<R>() {
            private boolean unknownOutcome;

            @Override
            public boolean isAbandoned() {
                return abandoned.getAsBoolean();
            }

            @Override
            public void onUnknownOutcome() {
                unknownOutcome = true;
            }

            @Override
            public void onResponse(R response) {
                io.argosy.proto.v2.Status said = status.apply(response);
                if (StatusCodeClassifier.isSuccess(said.getCode())) {
                    result.complete(response);
                } else {
                    onFailure(StatusCodeClassifier.toCallFailure(said, what));
                }
            }

            @Override
            public void onFailure(CallFailure failure) {
                result.completeExceptionally(failure.withEarlierOutcomeUnknown(unknownOutcome));
            }
        });
        return result;
    }

    /** Converts the gRPC status of a failed call into a failure that explains the connection problem. */
    CallFailure unreachableFailure(HostPort server, io.grpc.Status status) {
        boolean given = settings.accessPoints().contains(server);
        var kind = status.getCause() instanceof GrpcCall.LocalFailure
                ? CallFailure.Kind.LOCAL
                : CallFailure.Kind.NOT_REACHABLE;
        return new CallFailure(kind, 0, ErrorExplanations.explainTransportError(server, status, settings.tls(), given));
    }

    // --- Server selection.

    /** Picks a server for the next attempt that is not in {@code tried}, if there is one. */
    Optional<HostPort> pickServer(RequestTarget target, Set<HostPort> tried) {
        if (target instanceof RequestTarget.Group wanted) {
            return leaders.pickReplica(wanted.name(), tried);
        }
        Optional<HostPort> accessPoint =
                BrokerGroupReplicas.pickReplica(settings.accessPoints(), nextServerIndex, tried, connections);
        if (accessPoint.isPresent() && !connections.isBroken(accessPoint.get())) {
            return accessPoint;
        }
        List<HostPort> known = new ArrayList<>(leaders.knownReplicas());
        Optional<HostPort> replica = BrokerGroupReplicas.pickReplica(known, nextServerIndex, tried, connections);
        return replica.isPresent() ? replica : accessPoint;
    }

    /** Returns the broker group's leader, as far as this client knows. */
    Optional<HostPort> leader(String group) {
        return leaders.leader(group);
    }

    /** Returns the broker group's UUID, or empty bytes if it is not known yet. A recreated group has a new UUID. */
    public ByteString brokerGroupUuid(String group) {
        return leaders.brokerGroupUuid(group);
    }

    /** Fetches the broker group's current UUID from one of its replicas. Fails with a {@link CallFailure}. */
    public CompletableFuture<ByteString> fetchGroupUuid(String group) {
        return leaders.fetchGroupUuid(group, settings.requestTimeout());
    }

    /**
     * Returns whether too few replicas are reachable for the broker group to have a leader. Unreachable replicas are
     * retried every second.
     */
    public boolean isBrokerGroupDown(String group) {
        return leaders.isBrokerGroupDown(group);
    }

    /**
     * Returns whether the broker group accepts version 2 of the batch format, which is needed to batch delayed and
     * transactional messages. The answer is cached, and never changes back to false. It may still be false just after
     * the client first sees the broker group, or for a few seconds after a broker upgrade.
     */
    public boolean supportsBatchVersion2(String group) {
        return leaders.batchFormatVersion(group) >= CompactBatch.VERSION_2;
    }

    /** Stops treating a failed or unresponsive server as the leader, until a later lookup names it again. */
    void invalidateLeader(RequestTarget target, HostPort server) {
        if (target instanceof RequestTarget.Group wanted) {
            leaders.invalidateLeader(wanted.name(), server);
        }
    }

    /** Rechecks the leader after a server returned a retryable error, which may mean that there is no leader. */
    void recheckLeader(RequestTarget target) {
        if (target instanceof RequestTarget.Group wanted) {
            leaders.recheckLeader(wanted.name());
        }
    }

    UnresponsiveLeaderDetector unresponsiveLeaderDetector() {
        return leaders.unresponsiveLeaderDetector();
    }

    /**
     * Requests the cluster description from one server after another until one responds. Fails with the last server's
     * error if none does. Each attempt gets an equal share of the remaining time. If there is only one server, it gets
     * the whole timeout, because the first call of a new process can take seconds on a busy machine.
     */
    public CompletableFuture<DescribeClusterResponse> describeCluster(Duration timeout) {
        return describeCluster(new HashSet<>(), nanoTime() + timeout.toNanos());
    }

    private CompletableFuture<DescribeClusterResponse> describeCluster(Set<HostPort> tried, long deadlineNanos) {
        HostPort server = pickServer(RequestTarget.ANY_SERVER, tried).orElseThrow();
        tried.add(server);
        Set<HostPort> others = leaders.knownReplicas();
        others.addAll(settings.accessPoints());
        others.removeAll(tried);
        long leftNanos = deadlineNanos - nanoTime();
        Duration share = Duration.ofNanos(Math.max(1_000_000, leftNanos / (1 + others.size())));
        return leaders.describeCluster(server, share)
                .exceptionallyCompose(
                        failure -> pickServer(RequestTarget.ANY_SERVER, tried).isPresent() && !closed
                                ? describeCluster(tried, deadlineNanos)
                                : CompletableFuture.failedFuture(failure));
    }

    /** Describes the cluster, and tracks the leaders of all broker groups, even if they host none of this client's topics. */
    CompletableFuture<DescribeClusterResponse> discoverGroups(Duration timeout) {
        return describeCluster(timeout).thenApply(cluster -> {
            leaders.trackGroups(cluster);
            return cluster;
        });
    }

    // --- Routes.

    /** Returns the topic's route, which is then cached and refreshed every 30 s. Fails with a {@link CallFailure}. */
    public CompletableFuture<TopicRoute> route(String topic, Duration timeout) {
        return routes.route(topic, timeout);
    }

    /**
     * Returns the topic's route to a caller that has no deadline. If all endpoints refuse the connection, the lookup
     * fails after one request timeout. Otherwise it gets three more, because a new process on a busy host can need
     * seconds for its first connection.
     */
    public CompletableFuture<TopicRoute> route(String topic) {
        return route(topic, settings.requestTimeout()).exceptionallyCompose(thrown -> {
            boolean mayBeSlow = CallFailure.unwrap(thrown) instanceof CallFailure failure
                    && failure.kind() == CallFailure.Kind.NOT_REACHABLE
                    && !settings.accessPoints().stream().allMatch(connections::isDown);
            return mayBeSlow
                    ? route(topic, settings.requestTimeout().multipliedBy(3))
                    : CompletableFuture.failedFuture(thrown);
        });
    }

    /**
     * Registers a listener that is called, on a network thread, with every topic route that this client fetches. If a
     * route has not changed, the listener gets the same object as before.
     */
    public void addRouteListener(Consumer<TopicRoute> listener) {
        routes.addListener(listener);
    }

    public void removeRouteListener(Consumer<TopicRoute> listener) {
        routes.removeListener(listener);
    }

    /** Refreshes the topic's route now, for example because a server did not know a queue. */
    public void refreshRoute(String topic) {
        routes.refresh(topic);
    }

    public StaleRouteRefresher staleRoutes() {
        return staleRoutes;
    }

    RouteCache routes() {
        return routes;
    }

    /** Closes all connections, which fails the RPCs in flight. Retryable RPCs fail with the kind {@code CLOSED}. */
    @Override
    public void close() {
        closed = true;
        connections.close();
        scheduler.stop();
    }
}
