package io.argosy.broker.leader.quota;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Counts one user's topics, consumer groups or queues, to enforce the quota on their number. A new name is reserved
 * until its creation is applied, so that concurrent requests cannot exceed the quota. Thread-safe, because requests
 * need the result synchronously.
 */
final class CreationQuotaCounter {

    /** @param counted the part of {@code requested} that is already included in {@link #existing} */
    private record Reservation(long counted, long requested, long nanos) {}

    /**
     * The minimum interval between recounts of a user's existing topics or consumer groups. A recount scans all topics
     * and consumer groups, so it is too expensive to run for every rejected request.
     */
    static final long LISTING_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * How long a topic or consumer group that is about to be created counts toward the quota. If it does not exist
     * after this time, its creation is assumed to have failed or been skipped.
     */
    static final long RESERVATION_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * The names of the topics or consumer groups that are about to be created, each with the time when its creation was
     * last requested. These names count toward the quota as if they already existed.
     */
    private final Map<String, Reservation> reserved = new ConcurrentHashMap<>();

    /** Whether a resource was deleted since the last recount. */
    private volatile boolean outdated;

    private long existing;
    private OptionalLong listedNanos = OptionalLong.empty();

    /**
     * Reserves quota for a topic or consumer group that is about to be created.
     *
     * @param listing returns the existing names that count toward the quota
     * @return false if the new resource would exceed the limit
     */
    boolean reserve(String name, long limit, Supplier<Set<String>> listing, long nowNanos) {
        return reserve(name, 0, 1, limit, () -> oneEach(listing.get()), nowNanos);
    }

    /**
     * Reserves quota for a resource whose amount is about to grow from {@code current} to {@code requested}.
     *
     * @param listing returns the existing amounts that count toward the quota, by name
     */
    synchronized boolean reserve(
            String name, long current, long requested, long limit, Supplier<Map<String, Long>> listing, long nowNanos) {
        if (outdated || listedNanos.isEmpty() || nowNanos - listedNanos.getAsLong() >= LISTING_NANOS) {
            recount(listing, nowNanos);
        }
        Reservation before = reserved.getOrDefault(name, new Reservation(current, current, nowNanos));
        long used = existing
                + reserved.values().stream()
                        .mapToLong(reservation -> reservation.requested - reservation.counted)
                        .sum();
        if (requested > before.requested && used + requested - before.requested > limit) {
            return false;
        }
        reserved.put(name, new Reservation(before.counted, Math.max(requested, before.requested), nowNanos));
        return true;
    }

    /** Stops counting a deleted resource. Does not block. */
    void release(String name) {
        reserved.remove(name);
        outdated = true;
    }

    /** Recounts now, and returns the amounts by name, including the reserved ones. */
    synchronized Map<String, Long> amounts(Supplier<Map<String, Long>> listing, long nowNanos) {
        Map<String, Long> amounts = new HashMap<>(recount(listing, nowNanos));
        reserved.forEach((name, reservation) -> amounts.put(name, reservation.requested));
        return amounts;
    }

    private Map<String, Long> recount(Supplier<Map<String, Long>> listing, long nowNanos) {
        outdated = false;
        Map<String, Long> amounts = listing.get();
        existing = amounts.values().stream().mapToLong(Long::longValue).sum();
        reserved.replaceAll((each, old) -> new Reservation(amounts.getOrDefault(each, 0L), old.requested, old.nanos));
        reserved.values()
                .removeIf(reservation -> reservation.counted >= reservation.requested
                        || nowNanos - reservation.nanos >= RESERVATION_NANOS);
        listedNanos = OptionalLong.of(nowNanos);
        return amounts;
    }

    static Map<String, Long> oneEach(Set<String> names) {
        return names.stream().collect(Collectors.toMap(each -> each, each -> 1L));
    }
}
