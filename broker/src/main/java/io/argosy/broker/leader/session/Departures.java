package io.argosy.broker.leader.session;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;

/** Clients that left lately, for operators. Thread-safe. */
final class Departures {

    static final Duration KEPT = Duration.ofHours(1);

    /** Of more only the last ones are known. */
    static final int MAX = 10_000;

    private record Departure(String key, SeenClient client, long atNanos) {}

    /** The oldest first. Guarded by this. */
    private final Deque<Departure> departures = new ArrayDeque<>();

    synchronized void add(String key, SeenClient client, long nowNanos) {
        dropOld(nowNanos);
        if (departures.size() >= MAX) {
            departures.removeFirst();
        }
        departures.addLast(new Departure(key, client, nowNanos));
    }

    /** What this replica heard no more of may have gone on elsewhere. */
    synchronized void dropSilent() {
        departures.removeIf(departure -> departure.client.end() == SeenClient.End.SILENCE);
    }

    /** As of now, the oldest first, each with its {@link io.argosy.server.session.ClientKey}. */
    synchronized void all(long nowNanos, BiConsumer<String, SeenClient> consumer) {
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
