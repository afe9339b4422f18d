package io.argosy.admin;

import io.argosy.client.ClusterDescription.Replica;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Remembers the replicas to which connections hang, so that a process waits for each only once. The name server's
 * report alone is not enough to skip a replica, because only the name server may have lost contact with it.
 *
 * <p>A remembered replica is probed again in the background. It is forgotten when a probe does not time out, or when it
 * is connected to the name server again. Thread-safe.
 */
public final class UnresponsiveReplicas {

    static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);

    /** The same for the admin port and the client port, so that the console's polls spare its users the wait. */
    private record Key(int replicaId, String clientAddress) {
        static Key of(Replica replica) {
            return new Key(replica.replicaId(), replica.clientAddress());
        }
    }

    private final Map<Key, Long> lastProbeNanos = new ConcurrentHashMap<>();
    private final LongSupplier nanoClock;
    private final Executor background;

    public UnresponsiveReplicas() {
        this(System::nanoTime, ParallelRequests.THREADS);
    }

    UnresponsiveReplicas(LongSupplier nanoClock, Executor background) {
        this.nanoClock = nanoClock;
        this.background = background;
    }

    /**
     * Returns the replicas to skip. Probes the disconnected replicas that are not remembered, in parallel.
     *
     * @param timesOut connects to a replica, and returns whether the attempt has timed out
     */
    Set<Replica> among(List<Replica> replicas, Predicate<Replica> timesOut) {
        replicas.stream().filter(Replica::connected).map(Key::of).forEach(lastProbeNanos::remove);
        List<Replica> disconnected =
                replicas.stream().filter(replica -> !replica.connected()).toList();
        List<Supplier<Boolean>> results =
                ParallelRequests.start(disconnected, replica -> isUnresponsive(replica, timesOut));
        Set<Replica> unresponsive = new HashSet<>();
        for (int i = 0; i < disconnected.size(); i++) {
            if (results.get(i).get()) {
                unresponsive.add(disconnected.get(i));
            }
        }
        return unresponsive;
    }

    private boolean isUnresponsive(Replica replica, Predicate<Replica> timesOut) {
        Key key = Key.of(replica);
        Long last = lastProbeNanos.get(key);
        if (last == null) {
            boolean timedOut = timesOut.test(replica);
            if (timedOut) {
                lastProbeNanos.put(key, nanoClock.getAsLong());
            }
            return timedOut;
        }
        long now = nanoClock.getAsLong();
        if (now - last >= PROBE_INTERVAL.toNanos() && lastProbeNanos.replace(key, last, now)) {
            background.execute(() -> {
                if (!timesOut.test(replica)) {
                    lastProbeNanos.remove(key);
                }
            });
        }
        return true;
    }
}
