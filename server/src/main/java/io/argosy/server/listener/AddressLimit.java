package io.argosy.server.listener;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How many connections may come from one address, so that a single machine does not take the places of all others. Any
 * thread.
 */
final class AddressLimit {

    private static final Logger log = LoggerFactory.getLogger(AddressLimit.class);

    private static final long LOG_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final int max;
    private final LongSupplier nanoClock;

    // Guarded by this.
    private final Map<Object, Integer> open = new HashMap<>();
    private long loggedNanos;
    private long refusedSinceLine;

    /** @param max 0 for any number */
    AddressLimit(int max, LongSupplier nanoClock) {
        this.max = max;
        this.nanoClock = nanoClock;
        this.loggedNanos = nanoClock.getAsLong() - LOG_NANOS;
    }

    /** Whether another connection may come from there; then it counts until {@link #closed}. */
    synchronized boolean opened(SocketAddress client) {
        if (max == 0) {
            return true;
        }
        Object machine = machine(client);
        if (open.getOrDefault(machine, 0) >= max) {
            logRefusal(machine);
            return false;
        }
        open.merge(machine, 1, Integer::sum);
        return true;
    }

    synchronized void closed(SocketAddress client) {
        open.computeIfPresent(machine(client), (machine, count) -> count == 1 ? null : count - 1);
    }

    /** For the client. */
    String reason() {
        return "this server accepts at most " + max
                + " connections from one address (client.connectionsPerAddress), and yours has reached that"
                + " limit; share one client within a program";
    }

    private static Object machine(SocketAddress client) {
        return client instanceof InetSocketAddress address ? address.getAddress() : client;
    }

    private void logRefusal(Object machine) {
        refusedSinceLine++;
        long nowNanos = nanoClock.getAsLong();
        if (nowNanos - loggedNanos >= LOG_NANOS) {
            log.warn(
                    "rejecting connections from an address that has reached client.connectionsPerAddress:"
                            + " address={} max={} refused={}",
                    machine,
                    max,
                    refusedSinceLine);
            loggedNanos = nowNanos;
            refusedSinceLine = 0;
        }
    }
}
