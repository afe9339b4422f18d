package io.argosy.client.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Detects a frozen or partitioned leader, which keeps its connections open but does not respond. If an RPC stays
 * unanswered, this class asks the other replicas who the leader is. If the leader has changed, the RPCs to the old
 * leader are canceled, so that they are retried on the new one.
 *
 * <p>An unanswered long poll is normal, and so does not start this check. It is still canceled if the leader has
 * changed. The timer runs only while RPCs are in flight.
 */
final class UnresponsiveLeaderDetector {

    private static final long UNRESPONSIVE_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    /** The interval between checks for an unresponsive leader when the only RPCs in flight are long polls. */
    private static final long LONG_POLL_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long QUERY_INTERVAL_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /** The time without queries about a server after which their interval is short again. */
    private static final long QUERY_INTERVAL_RESET_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The last time that another replica was asked about a server, and the wait before the next time. */
    private record Query(long sentNanos, long intervalNanos) {}

    /** An RPC in flight, which is canceled if its server is unresponsive and no longer the leader. */
    static final class WatchedCall {
        private final String group;
        private final HostPort server;
        private final long startNanos;
        private final boolean longPoll;
        private final Runnable onAbandon;

        private WatchedCall(String group, HostPort server, long startNanos, boolean longPoll, Runnable onAbandon) {
            this.group = group;
            this.server = server;
            this.startNanos = startNanos;
            this.longPoll = longPoll;
            this.onAbandon = onAbandon;
        }
    }

    private final ClusterLink link;
    private final LeaderTracker leaders;
    private final RecurringCheck timeoutCheck;

    // The RPCs in flight that are being watched. Guarded by this object's monitor.
    private final Set<WatchedCall> watchedCalls = new LinkedHashSet<>();
    private final Map<HostPort, Long> lastResponseNanos = new HashMap<>();
    private final Map<HostPort, Query> lastQueries = new HashMap<>();

    UnresponsiveLeaderDetector(ClusterLink link, LeaderTracker leaders) {
        this.link = link;
        this.leaders = leaders;
        this.timeoutCheck = new RecurringCheck(link, this::checkOverdueCalls);
    }

    /**
     * Starts watching a call.
     *
     * @param abandon cancels the call, so that it is retried on another server
     */
    WatchedCall watch(String group, HostPort server, Runnable abandon) {
        return watch(new WatchedCall(group, server, link.nanoTime(), false, abandon), UNRESPONSIVE_AFTER_NANOS);
    }

    /** A long poll is canceled if the leader changes, but its lack of a response never triggers a leader lookup. */
    WatchedCall watchLongPoll(String group, HostPort server, Runnable abandon) {
        return watch(new WatchedCall(group, server, link.nanoTime(), true, abandon), LONG_POLL_CHECK_INTERVAL_NANOS);
    }

    private WatchedCall watch(WatchedCall call, long nanos) {
        synchronized (this) {
            watchedCalls.add(call);
        }
        timeoutCheck.scheduleWithin(nanos);
        return call;
    }

    synchronized void recordResponse(HostPort server) {
        lastResponseNanos.put(server, link.nanoTime());
    }

    synchronized boolean hasRespondedSince(HostPort server, long nanos) {
        return lastResponseNanos.getOrDefault(server, nanos) - nanos > 0;
    }

    synchronized void unwatch(WatchedCall call) {
        watchedCalls.remove(call);
    }

    private long checkOverdueCalls() {
        List<WatchedCall> silent = overdueCalls();
        for (WatchedCall call : silent) {
            if (leaders.hasOtherLeader(call.group, call.server)) {
                removeCallsToServer(call.server).forEach(watchedCall -> watchedCall.onAbandon.run());
            } else if (!call.longPoll && tryStartQuery(call.server)) {
                leaders.queryOtherReplicas(call.group, call.server);
            }
        }
        synchronized (this) {
            return watchedCalls.isEmpty()
                    ? RecurringCheck.NEVER
                    : watchedCalls.stream().allMatch(call -> call.longPoll)
                            ? LONG_POLL_CHECK_INTERVAL_NANOS
                            : CHECK_INTERVAL_NANOS;
        }
    }

    /** Spaces the queries about a server further and further apart, because all clients of a slow leader send them. */
    private synchronized boolean tryStartQuery(HostPort server) {
        long now = link.nanoTime();
        Query last = lastQueries.get(server);
        if (last != null && now - last.sentNanos < last.intervalNanos) {
            return false;
        }
        long intervalNanos = last == null || now - last.sentNanos >= QUERY_INTERVAL_RESET_NANOS
                ? CHECK_INTERVAL_NANOS
                : Math.min(QUERY_INTERVAL_NANOS_MAX, last.intervalNanos * 5 / 4);
        lastQueries.put(server, new Query(now, intervalNanos));
        return true;
    }

    /** Returns the calls whose server has not responded for too long. */
    private synchronized List<WatchedCall> overdueCalls() {
        long now = link.nanoTime();
        return watchedCalls.stream()
                .filter(call -> {
                    long heard = lastResponseNanos.getOrDefault(call.server, call.startNanos);
                    return Math.min(now - heard, now - call.startNanos) >= UNRESPONSIVE_AFTER_NANOS;
                })
                .toList();
    }

    private synchronized List<WatchedCall> removeCallsToServer(HostPort server) {
        List<WatchedCall> calls = new ArrayList<>(watchedCalls);
        calls.removeIf(call -> !call.server.equals(server));
        calls.forEach(watchedCalls::remove);
        return calls;
    }
}
