package io.argosy.admin;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import io.argosy.client.Producer;
import io.argosy.client.SimpleConsumer;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.wire.text.Durations;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Wraps the Java client, and retries each request until it succeeds, fails permanently or reaches the timeout. */
public final class RetryingClusterClient implements AutoCloseable {

    private static final long RETRY_DELAY_NANOS = Duration.ofMillis(100).toNanos();
    private static final Duration PROBE_TIMEOUT = Duration.ofMillis(500);

    private final ArgosyClient client;
    private final ClusterConnectionConfig config;
    private final Duration attemptTimeout;
    private final long startNanos = System.nanoTime();
    private volatile boolean hasResponded;

    /**
     * Wraps a client.
     *
     * @param attemptTimeout an extended timeout, which replaces {@code --timeout} if the cluster accepts connections but
     *     responds slowly
     */
    RetryingClusterClient(ArgosyClient client, ClusterConnectionConfig config, Duration attemptTimeout) {
        this.client = client;
        this.config = config;
        this.attemptTimeout = attemptTimeout;
    }

    /**
     * Runs the request with retries until the configured timeout.
     *
     * @throws ArgosyException if the request is rejected or times out
     */
    public <T> T request(Function<ArgosyClient, T> request) {
        return request(config.timeout(), request);
    }

    /**
     * Runs the request with retries on another thread, and interrupts that thread at the deadline, because the Java
     * client's own timeouts may be longer.
     *
     * @param time how long to retry; the default {@code --timeout} value may be extended if the cluster is reachable
     *     but slow
     * @throws ArgosyException if the request is rejected, or still fails at the deadline
     * @throws CommandFailure if there was no response at all
     */
    public <T> T request(Duration time, Function<ArgosyClient, T> request) {
        AtomicReference<@Nullable ArgosyException> last = new AtomicReference<>();
        FutureTask<T> response = new FutureTask<>(() -> retry(request, last));
        ParallelRequests.THREADS.execute(response);
        try {
            try {
                return response.get(time.toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                boolean mayTakeLonger = time.equals(config.timeout());
                Duration more = mayTakeLonger ? attemptTimeout.minus(time) : Duration.ZERO;
                if (more.compareTo(Duration.ZERO) <= 0 || !acceptsClients()) {
                    throw e;
                }
                return response.get(more.toNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (TimeoutException e) {
            ArgosyException reason = last.get();
            throw reason != null ? reason : timeoutFailure(time);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            throw CommandFailure.interrupted();
        } finally {
            response.cancel(true);
        }
    }

    private CommandFailure timeoutFailure(Duration time) {
        String text = "the cluster did not respond within " + Durations.format(time);
        return CommandFailure.unreachable(ConnectionFailureProbe.explainFailure(
                config, text, hasResponded ? ConnectionFailureProbe.NO_LEADER_HINT : ""));
    }

    private <T> T retry(Function<ArgosyClient, T> request, AtomicReference<@Nullable ArgosyException> last) {
        while (true) {
            try {
                T response = request.apply(client);
                hasResponded = true;
                return response;
            } catch (ArgosyException e) {
                if (!e.retryable() || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                last.set(e);
            }
            LockSupport.parkNanos(RETRY_DELAY_NANOS);
        }
    }

    /**
     * Returns whether each broker group has a replica that accepts client connections. A replica refuses them while its
     * broker group has no leader.
     */
    private boolean acceptsClients() {
        try {
            return client.describeCluster(PROBE_TIMEOUT).groups().stream()
                    .map(group -> group.replicas().stream()
                            .map(ClusterDescription.Replica::clientAddress)
                            .collect(Collectors.joining(",")))
                    .allMatch(addresses ->
                            ConnectionFailureProbe.unreachableReason(addresses).isEmpty());
        } catch (ArgosyException e) {
            return ConnectionFailureProbe.unreachableReason(config.endpoints())
                    .isEmpty(); // The cluster may only be slow.
        }
    }

    /** Runs the request once, for callers that have their own retry policy. */
    public <T> T requestOnce(Function<ArgosyClient, T> request) {
        return request.apply(client);
    }

    public ClusterDescription describe() {
        return describe(config.timeout());
    }

    /** The groups of the result include the absent ones. */
    public ClusterDescription describe(Duration time) {
        try {
            ClusterDescription cluster = request(time, asked -> asked.describeCluster(time));
            return new ClusterDescription(BrokerGroupChooser.members(cluster), cluster.refused());
        } catch (ArgosyException.NotReachable e) {
            // Omit the hint about a missing leader, because describing the cluster does not need a leader.
            throw CommandFailure.unreachable(ConnectionFailureProbe.explainFailure(config, e.getMessage(), ""));
        }
    }

    /**
     * Returns a builder for a producer whose sends time out after {@code --timeout}. If the cluster has not responded
     * to this client yet, the time already spent waiting for it is deducted. At least half of the timeout always
     * remains.
     */
    public Producer.Builder producer() {
        Duration half = config.timeout().dividedBy(2);
        Duration left = config.timeout().minusNanos(System.nanoTime() - startNanos);
        Duration time = hasResponded ? config.timeout() : left.compareTo(half) < 0 ? half : left;
        return client.producer().deliveryTimeout(time).buffer(64L << 20, time);
    }

    public SimpleConsumer.Builder simpleConsumer(String group) {
        return client.simpleConsumer(group);
    }

    @Override
    public void close() {
        client.close();
    }
}
