package io.argosy.broker.leader.retention;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/** The highest size that was valid during a period that ends now. Not thread-safe. */
final class RecentPeak {

    private static final int INTERVALS_PER_PERIOD = 60;

    private final long periodMillis;
    private final long startMillis;
    private final Map<Long, Long> peaksByInterval = new HashMap<>();
    private long lastBytes;

    RecentPeak(Duration period, long startMillis) {
        this.periodMillis = period.toMillis();
        this.startMillis = startMillis;
    }

    /**
     * Records the current size, and returns the peak.
     *
     * @param earlierBytes the size that is assumed for the time before the start
     */
    long update(long nowMillis, long bytes, long earlierBytes) {
        long interval = nowMillis * INTERVALS_PER_PERIOD / periodMillis;
        // The previous size may have been valid until now.
        peaksByInterval.merge(interval, Math.max(bytes, lastBytes), Math::max);
        peaksByInterval.keySet().removeIf(other -> Math.abs(interval - other) > INTERVALS_PER_PERIOD);
        lastBytes = bytes;
        return Math.max(
                Collections.max(peaksByInterval.values()),
                Math.abs(nowMillis - startMillis) < periodMillis ? earlierBytes : 0);
    }
}
