package io.argosy.broker.leader.quota;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Counts the topics, or the consumer groups, toward one user's quota. A new name is reserved until its creation is
 * applied, so that concurrent requests cannot exceed the quota. Thread-safe, because requests need the result
 * synchronously.
 */
final class CreationQuotaCounter {

    /**
     * The minimum interval between recounts of the existing names. A recount visits all names of the broker group, so
     * it must not run for every rejected request.
     */
    static final long LISTING_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The lifetime of an unused reservation. After this time, the creation has failed or the request has created
     * nothing.
     */
    static final long RESERVATION_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * The reserved names, each with the time of its last request. A name is reserved if it did not exist at the last
     * recount.
     */
    private final Map<String, Long> reserved = new HashMap<>();

    private int existing;
    private OptionalLong listedNanos = OptionalLong.empty();

    /**
     * Reserves a name that does not exist yet.
     *
     * @param listing returns the existing names that count toward the quota
     * @return false if the name would exceed the limit
     */
    synchronized boolean reserve(String name, long limit, Supplier<Set<String>> listing, long nowNanos) {
        if (listedNanos.isEmpty() || nowNanos - listedNanos.getAsLong() >= LISTING_NANOS) {
            Set<String> names = listing.get();
            existing = names.size();
            reserved.entrySet()
                    .removeIf(each -> names.contains(each.getKey()) || nowNanos - each.getValue() >= RESERVATION_NANOS);
            listedNanos = OptionalLong.of(nowNanos);
        }
        if (!reserved.containsKey(name) && existing + reserved.size() >= limit) {
            return false;
        }
        reserved.put(name, nowNanos);
        return true;
    }
}
