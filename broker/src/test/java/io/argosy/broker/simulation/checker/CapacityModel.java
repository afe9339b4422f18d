package io.argosy.broker.simulation.checker;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The capacity of each replica's disk at each time, and the storage limit that follows from it. */
public final class CapacityModel {

    /** The time after which less disk space lowers the limit. It is an hour in production. */
    public static final Duration GRACE_PERIOD = Duration.ofSeconds(20);

    /** Replicas measure their disks at intervals, so they see a slightly shorter period. */
    private static final long OBSERVED_GRACE_MILLIS = GRACE_PERIOD.toMillis() - 3_000;

    /** A leader learns of more space only once it reaches the replica. */
    private static final long RISE_DELAY_MILLIS_MAX = RetentionChecker.USAGE_MEASUREMENT_AGE_MILLIS_MAX;

    private final Map<Integer, NavigableMap<Long, Long>> bytesByReplicaAndTime = new TreeMap<>();

    CapacityModel() {}

    /** The first value of a replica also applies to all earlier times. */
    public void set(int replica, long sinceMillis, long bytes) {
        var byTime = bytesByReplicaAndTime.computeIfAbsent(replica, any -> new TreeMap<>());
        byTime.put(byTime.isEmpty() ? Long.MIN_VALUE : sinceMillis, bytes);
    }

    /** Returns the lowest limit that a leader may apply at the time. */
    long limitBytes(long atMillis) {
        long lowest = Long.MAX_VALUE;
        for (long millis = atMillis; millis >= atMillis - RISE_DELAY_MILLIS_MAX; millis -= 500) {
            long[] highest = between(millis - OBSERVED_GRACE_MILLIS, millis)
                    .mapToLong(Collections::max)
                    .sorted()
                    .toArray();
            lowest = Math.min(lowest, highest[(highest.length - 1) / 2]);
        }
        return lowest;
    }

    /** Returns the lowest capacity that any replica has had recently. */
    long lowestBytes(long atMillis) {
        return between(atMillis - RISE_DELAY_MILLIS_MAX, atMillis)
                .mapToLong(Collections::min)
                .min()
                .orElseThrow();
    }

    private Stream<Collection<Long>> between(long fromMillis, long toMillis) {
        return bytesByReplicaAndTime.values().stream()
                .map(byTime -> byTime.subMap(byTime.floorKey(fromMillis), true, toMillis, true)
                        .values());
    }
}
