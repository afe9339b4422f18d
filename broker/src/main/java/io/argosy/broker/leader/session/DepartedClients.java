package io.argosy.broker.leader.session;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;

/** The clients that have left recently, which operators can list. Thread-safe. */
final class DepartedClients {

    static final Duration KEPT = Duration.ofHours(1);

    /** Maximum number of entries. The oldest are dropped first. */
    static final int MAX = 10_000;

    private record Departure(String key, ClientDescription client, long atNanos) {}

    /** The departures, oldest first. Guarded by this. */
    private final Deque<Departure> departures = new ArrayDeque<>();

    synchronized void add(String key, ClientDescription client, long nowNanos) {
        dropOld(nowNanos);
        if (departures.size() >= MAX) {
            departures.removeFirst();
        }
        departures.addLast(new Departure(key, client, nowNanos));
    }

    /** Drops the clients that timed out at this replica, because they may have moved to another one. */
    synchronized void dropSilent() {
        departures.removeIf(departure -> departure.client.end() == ClientDescription.DepartureKind.SILENCE);
    }

    /**
     * Visits each departed client with its {@link io.argosy.server.session.ClientKey}, oldest first, with ages as of
     * now.
     */
    synchronized void all(long nowNanos, BiConsumer<String, ClientDescription> consumer) {
        dropOld(nowNanos);
        departures.forEach(departure ->
                consumer.accept(departure.key, departure.client.later(Duration.ofNanos(nowNanos - departure.atNanos))));
    }

    private void dropOld(long nowNanos) {
        while (!departures.isEmpty() && nowNanos - departures.getFirst().atNanos >= KEPT.toNanos()) {
            departures.removeFirst();
        }
    }
}
