package io.argosy.broker.leader.retention;

import java.time.Duration;

/**
 * The thresholds for deleting old messages. Each share is a fraction of the log capacity.
 *
 * @param capacity the log capacity
 * @param trimAtUsedRatio the usage at which the oldest messages are deleted regardless of age; default 0.75
 * @param hardTrimRatio the usage at which a trim deletes more at once; default 0.85
 * @param rejectSendsAtUsedRatio the usage at which sends are rejected; default 0.90. The rest is reserved for acknowledgements and
 *     trims
 * @param ageCheckInterval the interval between checks for expired messages; default 10 min. A shorter one is more precise
 *     but scans the queues more often
 */
public record RetentionConfig(
        LogCapacity capacity,
        double trimAtUsedRatio,
        double hardTrimRatio,
        double rejectSendsAtUsedRatio,
        Duration ageCheckInterval) {

    /** The default fraction of the log capacity at which the oldest messages are deleted regardless of age. */
    public static final double TRIM_RATIO = 0.75;

    public RetentionConfig {
        if (!(0 < trimAtUsedRatio
                && trimAtUsedRatio < hardTrimRatio
                && hardTrimRatio < rejectSendsAtUsedRatio
                && rejectSendsAtUsedRatio <= 1)) {
            throw new IllegalArgumentException("shares must ascend between 0 and 1: trim " + trimAtUsedRatio + ", hard "
                    + hardTrimRatio + ", refuse " + rejectSendsAtUsedRatio);
        }
    }

    public static RetentionConfig of(LogCapacity capacity) {
        return new RetentionConfig(capacity, TRIM_RATIO, 0.85, 0.90, Duration.ofMinutes(10));
    }

    /** Returns the usage from which producers are slowed down. Deleted data can keep the storage above the trim threshold. */
    double throttleAtUsedRatio() {
        return (trimAtUsedRatio + hardTrimRatio) / 2;
    }
}
