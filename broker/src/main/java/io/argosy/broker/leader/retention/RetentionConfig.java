package io.argosy.broker.leader.retention;

import java.time.Duration;

/**
 * The settings of retention.
 *
 * @param ageCheckInterval the interval between checks for expired messages while there is enough space
 */
public record RetentionConfig(LogCapacity capacity, Duration ageCheckInterval) {
    public static RetentionConfig of(LogCapacity capacity) {
        return new RetentionConfig(capacity, Duration.ofMinutes(10));
    }
}
