package io.argosy.server.listener;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Tracks the accepted connections and how long each has been idle. Not thread-safe. */
final class IdleConnectionTracker {

    /** After this time without calls, a connection may be closed to admit a new client at the connection limit. */
    private static final long IDLE_THRESHOLD_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A client connection that any thread can query or close. */
    interface Connection {

        /**
         * Returns a number that changes whenever a call starts on this connection. Comparing two readings shows whether
         * the connection was used in between.
         */
        int lastCallId();

        boolean hasCalls();

        void disconnect();
    }

    private static final class Activity {
        int lastCallId;
        long idleSinceNanos;

        Activity(Connection connection, long nowNanos) {
            this.lastCallId = connection.lastCallId();
            this.idleSinceNanos = nowNanos;
        }

        boolean isIdle(Connection connection) {
            return !connection.hasCalls() && connection.lastCallId() == lastCallId;
        }
    }

    private final Map<Connection, Activity> activityByConnection = new HashMap<>();

    /** The connections that were idle at the last scan, longest idle first. */
    private final Deque<Connection> idleConnections = new ArrayDeque<>();

    int size() {
        return activityByConnection.size();
    }

    void add(Connection connection, long nowNanos) {
        activityByConnection.put(connection, new Activity(connection, nowNanos));
    }

    void remove(Connection connection) {
        activityByConnection.remove(connection);
    }

    /** Scans all connections and updates their idle times. */
    void updateIdleTimes(long nowNanos) {
        activityByConnection.forEach((connection, use) -> {
            if (!use.isIdle(connection)) {
                use.lastCallId = connection.lastCallId();
                use.idleSinceNanos = nowNanos;
            }
        });
        idleConnections.clear();
        longestIdleFirst(use -> nowNanos - use.idleSinceNanos >= IDLE_THRESHOLD_NANOS)
                .forEach(idleConnections::add);
    }

    private Stream<Connection> longestIdleFirst(Predicate<Activity> included) {
        return activityByConnection.entrySet().stream()
                .filter(entry -> included.test(entry.getValue()))
                .sorted(Comparator.comparingLong(entry -> entry.getValue().idleSinceNanos))
                .map(Map.Entry::getKey);
    }

    /** Removes and returns an idle connection, if there is one. */
    Optional<Connection> removeIdle() {
        while (true) {
            Connection next = idleConnections.poll();
            if (next == null) {
                return Optional.empty();
            }
            Activity use = activityByConnection.get(next);
            if (use != null && use.isIdle(next)) {
                activityByConnection.remove(next);
                return Optional.of(next);
            }
        }
    }

    /** Removes and returns the given number of connections, longest idle first. */
    List<Connection> removeLongestIdle(int count) {
        List<Connection> removed = count <= 0
                ? List.of()
                : longestIdleFirst(use -> true).limit(count).toList();
        removed.forEach(activityByConnection::remove);
        return removed;
    }
}
