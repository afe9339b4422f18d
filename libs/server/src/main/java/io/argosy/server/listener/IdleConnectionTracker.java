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

    /**
     * How long a connection must have had no calls before it may be closed to make room for a new client at the
     * connection limit.
     */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A client connection that any thread can query or close. */
    interface Connection {

        /**
         * Returns a number that changes whenever a call starts on this connection. Comparing two readings shows whether
         * the connection was used in between.
         */
        int newestCall();

        boolean hasCalls();

        void end();
    }

    private static final class Activity {
        int newestCall;
        long quietSinceNanos;

        Activity(Connection connection, long nowNanos) {
            this.newestCall = connection.newestCall();
            this.quietSinceNanos = nowNanos;
        }

        boolean isQuiet(Connection connection) {
            return !connection.hasCalls() && connection.newestCall() == newestCall;
        }
    }

    private final Map<Connection, Activity> open = new HashMap<>();

    /** The connections that were idle at the last scan, longest idle first. */
    private final Deque<Connection> idle = new ArrayDeque<>();

    int size() {
        return open.size();
    }

    void add(Connection connection, long nowNanos) {
        open.put(connection, new Activity(connection, nowNanos));
    }

    void remove(Connection connection) {
        open.remove(connection);
    }

    /** Scans all connections and updates their idle times. */
    void scan(long nowNanos) {
        open.forEach((connection, use) -> {
            if (!use.isQuiet(connection)) {
                use.newestCall = connection.newestCall();
                use.quietSinceNanos = nowNanos;
            }
        });
        idle.clear();
        quietestFirst(use -> nowNanos - use.quietSinceNanos >= IDLE_NANOS).forEach(idle::add);
    }

    private Stream<Connection> quietestFirst(Predicate<Activity> included) {
        return open.entrySet().stream()
                .filter(entry -> included.test(entry.getValue()))
                .sorted(Comparator.comparingLong(entry -> entry.getValue().quietSinceNanos))
                .map(Map.Entry::getKey);
    }

    /** Removes and returns an idle connection, if there is one. */
    Optional<Connection> removeIdle() {
        while (true) {
            Connection next = idle.poll();
            if (next == null) {
                return Optional.empty();
            }
            Activity use = open.get(next);
            if (use != null && use.isQuiet(next)) {
                open.remove(next);
                return Optional.of(next);
            }
        }
    }

    /** Removes and returns the given number of connections, longest idle first. */
    List<Connection> removeQuietest(int count) {
        List<Connection> removed =
                count <= 0 ? List.of() : quietestFirst(use -> true).limit(count).toList();
        removed.forEach(open::remove);
        return removed;
    }
}
