package io.argosy.broker.leader.session;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;

/** The clients that have left recently, which operators can list. Thread-safe. */
final class DepartedClients {

    static final Duration RETENTION = Duration.ofHours(1);

    /** The maximum number of departed clients that are remembered. The oldest are dropped first. */
    static final int CLIENTS_MAX = 10_000;

    private record Departure(String key, ClientDescription client, long atNanos) {}

    /** The departures, oldest first. Guarded by this. */
    private final Deque<Departure> departures = new ArrayDeque<>();

    synchronized void add(String key, ClientDescription client, long nowNanos) {
        dropPastRetention(nowNanos);
        if (departures.size() >= CLIENTS_MAX) {
            departures.removeFirst();
        }
        departures.addLast(new Departure(key, client, nowNanos));
    }

    /** Forgets the clients that timed out here, because they may only have moved to another replica. */
    synchronized void dropTimedOut() {
        departures.removeIf(departure -> departure.client.departure() == ClientDescription.DepartureKind.DISCONNECTED);
    }

    /**
     * Visits each departed client with its {@link io.argosy.server.session.ClientKey}, oldest first. The times since
     * its last activity and its departure are brought up to date.
     */
    synchronized void forEach(long nowNanos, BiConsumer<String, ClientDescription> consumer) {
        dropPastRetention(nowNanos);
        departures.forEach(departure -> consumer.accept(
                departure.key, departure.client.withElapsedTime(Duration.ofNanos(nowNanos - departure.atNanos))));
    }

    private void dropPastRetention(long nowNanos) {
        while (!departures.isEmpty() && nowNanos - departures.getFirst().atNanos >= RETENTION.toNanos()) {
            departures.removeFirst();
        }
    }
}
