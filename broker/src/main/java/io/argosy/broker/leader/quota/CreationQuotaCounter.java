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

    /**
     * The quota that requests hold for one name.
     *
     * @param alreadyCountedAmount the part of {@code requestedAmount} that is already included in {@link #existingCount}
     */
    private record Reservation(
            long alreadyCountedAmount, long requestedAmount, long reservedAtNanos, long requestCount) {}

    /** The minimum interval between recounts. Scanning all topics and groups on each rejection costs too much. */
    static final long RECOUNT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** If a reserved resource does not exist after this time, its creation presumably failed or was skipped. */
    static final long RESERVATION_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The resources about to be created, with the time of the last request. They count toward the quota. */
    private final Map<String, Reservation> reservations = new ConcurrentHashMap<>();

    /** Whether a resource was deleted since the last recount. */
    private volatile boolean needsRecount;

    private long existingCount;
    private OptionalLong lastRecountNanos = OptionalLong.empty();

    /**
     * Reserves quota for a topic or consumer group that is about to be created.
     *
     * @param listing returns the existing names that count toward the quota
     * @return false if the new resource would exceed the limit
     */
    boolean reserve(String name, long limit, Supplier<Set<String>> listing, long nowNanos) {
        return reserve(name, 0, 1, limit, () -> countEachNameOnce(listing.get()), nowNanos);
    }

    /**
     * Reserves quota for a resource whose amount is about to grow from {@code current} to {@code requested}.
     *
     * @param listing returns the existing amounts that count toward the quota, by name
     */
    synchronized boolean reserve(
            String name, long current, long requested, long limit, Supplier<Map<String, Long>> listing, long nowNanos) {
        if (needsRecount || lastRecountNanos.isEmpty() || nowNanos - lastRecountNanos.getAsLong() >= RECOUNT_NANOS) {
            recount(listing, nowNanos);
        }
        Reservation before = reservations.getOrDefault(name, new Reservation(current, current, nowNanos, 0));
        long used = existingCount
                + reservations.values().stream()
                        .mapToLong(reservation -> reservation.requestedAmount - reservation.alreadyCountedAmount)
                        .sum();
        if (requested > before.requestedAmount && used + requested - before.requestedAmount > limit) {
            return false;
        }
        reservations.put(
                name,
                new Reservation(
                        before.alreadyCountedAmount,
                        Math.max(requested, before.requestedAmount),
                        nowNanos,
                        before.requestCount + 1));
        return true;
    }

    /** Cancels one successful reservation. The name stays reserved for any other request. */
    synchronized void cancel(String name) {
        reservations.computeIfPresent(
                name,
                (same, old) -> old.requestCount == 1
                        ? null
                        : new Reservation(
                                old.alreadyCountedAmount,
                                old.requestedAmount,
                                old.reservedAtNanos,
                                old.requestCount - 1));
    }

    /** Stops counting a deleted resource. Does not block. */
    void release(String name) {
        reservations.remove(name);
        needsRecount = true;
    }

    /** Recounts now, and returns the amounts by name, including the reserved ones. */
    synchronized Map<String, Long> usageByName(Supplier<Map<String, Long>> listing, long nowNanos) {
        Map<String, Long> amounts = new HashMap<>(recount(listing, nowNanos));
        reservations.forEach((name, reservation) -> amounts.put(name, reservation.requestedAmount));
        return amounts;
    }

    private Map<String, Long> recount(Supplier<Map<String, Long>> listing, long nowNanos) {
        needsRecount = false;
        Map<String, Long> amounts = listing.get();
        existingCount = amounts.values().stream().mapToLong(Long::longValue).sum();
        reservations.replaceAll((each, old) -> new Reservation(
                amounts.getOrDefault(each, 0L), old.requestedAmount, old.reservedAtNanos, old.requestCount));
        reservations
                .values()
                .removeIf(reservation -> reservation.alreadyCountedAmount >= reservation.requestedAmount
                        || nowNanos - reservation.reservedAtNanos >= RESERVATION_NANOS);
        lastRecountNanos = OptionalLong.of(nowNanos);
        return amounts;
    }

    static Map<String, Long> countEachNameOnce(Set<String> names) {
        return names.stream().collect(Collectors.toMap(each -> each, each -> 1L));
    }
}
