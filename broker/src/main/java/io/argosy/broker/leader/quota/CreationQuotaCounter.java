package io.argosy.broker.leader.quota;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Counts one user's topics, or one user's consumer groups, to enforce the quota on their number. A new name is reserved
 * until its creation is applied, so that concurrent requests cannot exceed the quota. Thread-safe, because requests
 * need the result synchronously.
 */
final class CreationQuotaCounter {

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
    private final Map<String, Long> reserved = new HashMap<>();

    private int existing;
    private OptionalLong listedNanos = OptionalLong.empty();

    /**
     * Reserves quota for a topic or consumer group that is about to be created.
     *
     * @param listing returns the existing names that count toward the quota
     * @return false if the new resource would exceed the limit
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
