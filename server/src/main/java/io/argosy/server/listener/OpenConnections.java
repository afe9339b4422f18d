package io.argosy.server.listener;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Connections that were let in, and since when each has had no calls. Not for several threads. */
final class OpenConnections {

    /** A connection without calls for this long is closed if another client wants to connect. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** May be asked and ended by any thread. */
    interface Connection {

        /** Changes with each new call. */
        int newestCall();

        boolean hasCalls();

        void end();
    }

    private static final class Use {
        int newestCall;
        long quietSinceNanos;

        Use(Connection connection, long nowNanos) {
            this.newestCall = connection.newestCall();
            this.quietSinceNanos = nowNanos;
        }

        boolean isQuiet(Connection connection) {
            return !connection.hasCalls() && connection.newestCall() == newestCall;
        }
    }

    private final Map<Connection, Use> open = new HashMap<>();

    /** As of the last look, the one that has been so for longest first. */
    private final Deque<Connection> idle = new ArrayDeque<>();

    int size() {
        return open.size();
    }

    void add(Connection connection, long nowNanos) {
        open.put(connection, new Use(connection, nowNanos));
    }

    void remove(Connection connection) {
        open.remove(connection);
    }

    /** Checks which connections are in use. */
    void look(long nowNanos) {
        open.forEach((connection, use) -> {
            if (!use.isQuiet(connection)) {
                use.newestCall = connection.newestCall();
                use.quietSinceNanos = nowNanos;
            }
        });
        idle.clear();
        for (Connection connection : quietestFirst()) {
            if (nowNanos - quietSinceNanos(connection) < IDLE_NANOS) {
                break;
            }
            idle.add(connection);
        }
    }

    private List<Connection> quietestFirst() {
        return open.keySet().stream()
                .sorted(Comparator.comparingLong(this::quietSinceNanos))
                .toList();
    }

    private long quietSinceNanos(Connection connection) {
        Use use = open.get(connection);
        return use == null ? Long.MAX_VALUE : use.quietSinceNanos;
    }

    /** Takes out one that has had no calls for a while. */
    Optional<Connection> removeIdle() {
        while (true) {
            Connection next = idle.poll();
            if (next == null) {
                return Optional.empty();
            }
            Use use = open.get(next);
            if (use != null && use.isQuiet(next)) {
                open.remove(next);
                return Optional.of(next);
            }
        }
    }

    /** Takes out so many, those without calls first. */
    List<Connection> removeQuietest(int count) {
        List<Connection> removed =
                quietestFirst().stream().limit(Math.max(0, count)).toList();
        removed.forEach(open::remove);
        return removed;
    }
}
