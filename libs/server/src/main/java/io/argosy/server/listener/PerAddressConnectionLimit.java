package io.argosy.server.listener;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Limits the connections per client IP address, so that one machine cannot use up all connections. Thread-safe. */
final class PerAddressConnectionLimit {

    private static final Logger log = LoggerFactory.getLogger(PerAddressConnectionLimit.class);

    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final int max;
    private final LongSupplier nanoClock;

    // Guarded by this.
    private final Map<Object, Integer> connectionsByHost = new HashMap<>();
    private long lastLogNanos;
    private long rejectionsSinceLastLog;

    /**
     * Creates a limit that applies to each client IP address separately.
     *
     * @param max the maximum number of connections per address, or 0 for no limit
     */
    PerAddressConnectionLimit(int max, LongSupplier nanoClock) {
        this.max = max;
        this.nanoClock = nanoClock;
        this.lastLogNanos = nanoClock.getAsLong() - LOG_INTERVAL_NANOS;
    }

    /** Returns whether the address may open another connection, and if so counts it until {@link #onConnectionClosed} is called. */
    synchronized boolean tryOpen(SocketAddress client) {
        if (max == 0) {
            return true;
        }
        Object machine = hostKey(client);
        if (connectionsByHost.getOrDefault(machine, 0) >= max) {
            logRejection(machine);
            return false;
        }
        connectionsByHost.merge(machine, 1, Integer::sum);
        return true;
    }

    synchronized void onConnectionClosed(SocketAddress client) {
        connectionsByHost.computeIfPresent(hostKey(client), (machine, count) -> count == 1 ? null : count - 1);
    }

    /** Returns the error message for a rejected client. */
    String rejectionReason() {
        return "this server accepts at most " + max
                + " connections from one address (client.connectionsPerAddress), and yours has reached that"
                + " limit; share one client within a program";
    }

    private static Object hostKey(SocketAddress client) {
        return client instanceof InetSocketAddress address ? address.getAddress() : client;
    }

    private void logRejection(Object machine) {
        rejectionsSinceLastLog++;
        long nowNanos = nanoClock.getAsLong();
        if (nowNanos - lastLogNanos >= LOG_INTERVAL_NANOS) {
            log.warn(
                    "rejecting connections from an address that has reached client.connectionsPerAddress:"
                            + " address={} max={} refused={}",
                    machine,
                    max,
                    rejectionsSinceLastLog);
            lastLogNanos = nowNanos;
            rejectionsSinceLastLog = 0;
        }
    }
}
