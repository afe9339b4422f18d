package io.argosy.server.listener;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How many connections clients may have: so many that a tenth of the process's file descriptors stays free. The log
 * needs them for its next files, and other replicas for their connections. Any thread.
 */
final class ConnectionLimit {

    private static final Logger log = LoggerFactory.getLogger(ConnectionLimit.class);

    /** Counting descriptors costs something; between two counts only clients' connections change much. */
    private static final long COUNT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long LOG_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** At most so many are told at a time why they are refused, as a part of the descriptors. */
    private static final int TOLD_PARTS = 40;

    /** That are remembered to have been refused. */
    private static final int MACHINES_MAX = 10_000;

    private final int memoryMax;
    private final Descriptors descriptors;
    private final LongSupplier nanoClock;
    private final AtomicLong lookedAt = new AtomicLong();
    private final AtomicInteger beingTold = new AtomicInteger();

    /** Machines whose last refused connection was broken off without a word; guarded by itself. */
    private final Set<Object> brokenOff = new HashSet<>();

    // Guarded by this.
    private final OpenConnections connections = new OpenConnections();
    private int descriptorsMax;
    private long countedNanos;
    private long loggedNanos;
    private long refusedSinceLine;
    private long brokenOffSinceLine;

    /** @param memoryMax how many there is memory for */
    ConnectionLimit(int memoryMax, Descriptors descriptors, LongSupplier nanoClock) {
        this.memoryMax = memoryMax;
        this.descriptors = descriptors;
        this.nanoClock = nanoClock;
        this.countedNanos = nanoClock.getAsLong() - COUNT_NANOS;
        this.loggedNanos = nanoClock.getAsLong() - LOG_NANOS;
    }

    synchronized int open() {
        return connections.size();
    }

    /** One has come, and it is known whether it may stay. */
    void checked() {
        lookedAt.incrementAndGet();
    }

    /** How many have come, whether there was room for them or not. */
    long lookedAt() {
        return lookedAt.get();
    }

    synchronized int max() {
        long nowNanos = nanoClock.getAsLong();
        if (nowNanos - countedNanos >= COUNT_NANOS) {
            countedNanos = nowNanos;
            long max = descriptors.max();
            long others = Math.max(0, descriptors.open() - connections.size() - beingTold.get());
            descriptorsMax = (int) Math.max(0, Math.min(Integer.MAX_VALUE, max - max / 10 - others));
        }
        return Math.min(memoryMax, descriptorsMax);
    }

    /**
     * Whether there is room for another connection; then it counts until {@link #closed}. One that has had no calls for
     * a while gives way to it: its client connects again with its next call.
     */
    synchronized boolean opened(OpenConnections.Connection connection) {
        int max = max();
        if (connections.size() >= max) {
            Optional<OpenConnections.Connection> idle = connections.removeIdle();
            if (idle.isEmpty()) {
                logRefusal(max);
                return false;
            }
            idle.get().end();
        }
        connections.add(connection, nanoClock.getAsLong());
        return true;
    }

    synchronized void closed(OpenConnections.Connection connection) {
        connections.remove(connection);
    }

    /**
     * To be called every second or so: sees which connections are in use, and breaks some off if there are more than
     * there may be, because files of the log need their descriptors.
     */
    synchronized void look() {
        int max = max();
        connections.look(nanoClock.getAsLong());
        List<OpenConnections.Connection> tooMany = connections.removeQuietest(connections.size() - max);
        tooMany.forEach(OpenConnections.Connection::end);
        brokenOffSinceLine += tooMany.size();
        if (brokenOffSinceLine > 0 && isTimeForLine()) {
            log.warn(
                    "closed client connections, because the process needs their file descriptors for its own"
                            + " files: connections={} brokenOff={}. {}",
                    max,
                    brokenOffSinceLine,
                    moreDescriptors());
            brokenOffSinceLine = 0;
        }
    }

    private String moreDescriptors() {
        return "A tenth of the " + descriptors.max()
                + " file descriptors is kept for the log and for other replicas: raise"
                + " the limit (ulimit -n, or LimitNOFILE of systemd) and restart";
    }

    private boolean isTimeForLine() {
        long nowNanos = nanoClock.getAsLong();
        boolean isTime = nowNanos - loggedNanos >= LOG_NANOS;
        loggedNanos = isTime ? nowNanos : loggedNanos;
        return isTime;
    }

    /**
     * Whether a refused connection may stay until it was told why; then it counts until {@link #told}. Every other one
     * of a machine: gRPC clients that know several addresses go on to the next one only if the connection breaks before
     * a word was said, and those that come back should learn why.
     */
    boolean mayBeTold(SocketAddress client) {
        synchronized (brokenOff) {
            Object machine = client instanceof InetSocketAddress address ? address.getAddress() : client;
            if (!brokenOff.remove(machine)) {
                if (brokenOff.size() >= MACHINES_MAX) {
                    brokenOff.clear();
                }
                brokenOff.add(machine);
                return false;
            }
        }
        if (beingTold.incrementAndGet() <= Math.max(1, descriptors.max() / TOLD_PARTS)) {
            return true;
        }
        beingTold.decrementAndGet();
        return false;
    }

    void told() {
        beingTold.decrementAndGet();
    }

    /** For the client. */
    String reason() {
        return "this server has reached its connection limit, " + max() + "; connect to another one or try later";
    }

    private void logRefusal(int max) {
        refusedSinceLine++;
        if (!isTimeForLine()) {
            return;
        }
        log.warn(
                "rejecting client connections, because the connection limit is reached: connections={}"
                        + " refused={}. {}",
                max,
                refusedSinceLine,
                max < memoryMax
                        ? moreDescriptors()
                        : "There is no memory for more: give the process a larger heap (-Xmx)");
        refusedSinceLine = 0;
    }
}
