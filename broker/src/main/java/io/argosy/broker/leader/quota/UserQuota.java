package io.argosy.broker.leader.quota;

import java.util.function.IntSupplier;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.quota.QuotaMeter.Counts;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.Quota;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** The quotas of one user, shared by all clients of that user. Thread-safe. */
public final class UserQuota {

    /** The weight of a connection that counts fully. */
private static final int CONNECTION_WEIGHT = RouteEncoder.JAVA_BROKERS_PER_GROUP;

private final String user;
    private final Map<Quota, Long> limits;
    private final Map<Quota, QuotaTokenBucket> buckets = new EnumMap<>(Quota.class);
    private final Map<Quota, Counts> counts = new EnumMap<>(Quota.class);

    /** The total size of the user's throttled requests that wait on this replica. */
    private final AtomicLong throttledBytes = new AtomicLong();

    /** The user's connections to this broker. Guarded by itself. */
    private final Set<ClientConnection> connections = new HashSet<>();

/** The total weight of the connections. Guarded by them. */
private long connectionsWeight;

    private final CreationQuotaCounter topics = new CreationQuotaCounter();
    private final CreationQuotaCounter groups = new CreationQuotaCounter();

    /** An exhausted quota and the time until it allows traffic again. */
    public record Exhaustion(Quota quota, long waitNanos) {}

    /** @param limits the limit of each quota that is set for the user */
    UserQuota(String user, Map<Quota, Long> limits, QuotaMeter meter, long nowNanos) {
        this.user = user;
        this.limits = Map.copyOf(limits);
        limits.forEach((quota, limit) -> {
            counts.put(quota, meter.countsFor(user, quota));
            if (quota.isRate()) {
                buckets.put(quota, new QuotaTokenBucket(limit, nowNanos));
            }
        });
    }

    boolean hasSameLimits(Map<Quota, Long> others) {
        return limits.equals(others);
    }

    /** Returns the limit; 0 if the user has none. */
    public long limit(Quota quota) {
        return limits.getOrDefault(quota, 0L);
    }

    /** Returns the counter for {@link Quota#TOPICS} or {@link Quota#GROUPS}. */
    CreationQuotaCounter creationCounter(Quota quota) {
        return quota == Quota.TOPICS ? topics : groups;
    }

    /** Unlike the error of {@link #reject}, this error is not retriable. */
    BrokerError rejectCreation(Quota quota, String name) {
        countersOf(quota).onRejected().run();
        return new BrokerError(ErrorCode.FORBIDDEN, creationQuotaExceededText(user, quota, limit(quota), name));
    }

    static String creationQuotaExceededText(String user, Quota quota, long limit, String name) {
        return (quota == Quota.TOPICS ? "topic " : "consumer group ") + name + " cannot be created: user '" + user
                + "' has reached its quota " + quota.formatLimit(limit)
                + "; delete unused ones, or ask an operator to run 'argosy user alter " + user + " --"
                + quota.label() + " N'";
    }

    /** Returns the exhausted rate quota with the longest wait; empty if messages may pass now. */
    public Optional<Exhaustion> exhaustedQuota(TrafficDirection direction, long nowNanos) {
        long bytes = waitNanos(direction.byteQuota, nowNanos);
        long messages = waitNanos(direction.messageQuota, nowNanos);
        if (bytes == 0 && messages == 0) {
            return Optional.empty();
        }
        return Optional.of(
                bytes > messages
                        ? new Exhaustion(direction.byteQuota, bytes)
                        : new Exhaustion(direction.messageQuota, messages));
    }

    /** Returns the quota that blocks a client's stream, if any. Checks the connection quota before the rates. */
    public Optional<Exhaustion> exhaustedQuota(TrafficDirection direction, ClientConnection connection, long nowNanos) {
        return admitsConnection(connection)
                ? exhaustedQuota(direction, nowNanos)
                : Optional.of(new Exhaustion(Quota.CONNECTIONS, UserQuotaRegistry.REJECT_DELAY_NANOS));
    }

    private long waitNanos(Quota quota, long nowNanos) {
        QuotaTokenBucket rate = buckets.get(quota);
        return rate == null ? 0 : rate.waitNanos(nowNanos);
    }

    /** Charges traffic to the rate quotas, which may delay later requests. */
    public void charge(TrafficDirection direction, long messages, long bytes, long nowNanos) {
        charge(direction.messageQuota, messages, nowNanos);
        charge(direction.byteQuota, bytes, nowNanos);
    }

    private void charge(Quota quota, long amount, long nowNanos) {
        QuotaTokenBucket rate = buckets.get(quota);
        if (rate != null) {
            rate.take(amount, nowNanos);
        }
    }

    /** Returns whether the connection is within the quota. Once admitted, it counts until it closes. */
    public boolean admitsConnection(ClientConnection connection) {
return admitsConnection(connection, () -> 1);
}

/** Admits the connection of a RocketMQ client. The connections that the routes make it open count as one (ADR 78). */
public boolean admitsConnection(ClientConnection connection, ClientHeaders headers, RouteSource routes) {
return admitsConnection(connection, () -> headers.isRocketMqJava() ? RouteEncoder.javaConnectionCount(routes) : 1);
}

private boolean admitsConnection(ClientConnection connection, IntSupplier connectionsPerClient) {
        Long max = limits.get(Quota.CONNECTIONS);
        if (max == null) {
            return true;
        }
        int weight;
synchronized (connections) {
            if (connections.contains(connection)) {
                return true;
            }
            weight = CONNECTION_WEIGHT / connectionsPerClient.getAsInt();
if (connectionsWeight + weight > (double) max * CONNECTION_WEIGHT) {
                return false;
            }
            connections.add(connection);
connectionsWeight += weight;
        }
        connection.onClosed(() -> {
            synchronized (connections) {
                connections.remove(connection);
connectionsWeight -= weight;
            }
        });
        return true;
    }

    /**
     * Returns whether a throttled request may wait in memory instead of being rejected. If so, its size counts toward
     * {@code max} until {@link #releaseThrottledBytes} is called. A request may always wait if no other request does.
     *
     * @param max the limit on the total size of the user's waiting requests
     */
    public boolean tryReserveThrottledBytes(long bytes, long max) {
        long before = throttledBytes.getAndAdd(bytes);
        if (before > 0 && before + bytes > max) {
            throttledBytes.addAndGet(-bytes);
            return false;
        }
        return true;
    }

    public void releaseThrottledBytes(long bytes) {
        throttledBytes.addAndGet(-bytes);
    }

    public void countThrottled(Quota quota) {
        countersOf(quota).onThrottled().run();
    }

    /** Counts a request that the quota has rejected, and returns its error. */
    public BrokerError reject(Quota quota) {
        countersOf(quota).onRejected().run();
        return new BrokerError(
                ErrorCode.TOO_MANY_REQUESTS,
                "user '" + user + "' " + Quota.EXCEEDED_TEXT + " " + quota.formatLimit(limits.getOrDefault(quota, 0L))
                        + "; try later, or an operator raises it with 'argosy user alter " + user + " --"
                        + quota.label() + " N'");
    }

    private Counts countersOf(Quota quota) {
        Counts known = counts.get(quota);
        if (known == null) {
            throw new IllegalArgumentException("user " + user + " has no quota " + quota.label());
        }
        return known;
    }
}
