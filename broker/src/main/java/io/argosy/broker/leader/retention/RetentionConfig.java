package io.argosy.broker.leader.retention;

import io.argosy.broker.state.command.UndoWindow;
import java.time.Duration;

/**
 * The settings of retention.
 *
 * @param ageCheckInterval the interval between checks for expired messages while there is enough space
 * @param limitGracePeriod the time after which less disk space or a harmful {@code raft.maxBytes} lowers the storage limit
 */
public record RetentionConfig(LogCapacity capacity, Duration ageCheckInterval, Duration limitGracePeriod) {
    public static RetentionConfig of(LogCapacity capacity) {
        return new RetentionConfig(capacity, Duration.ofMinutes(10), UndoWindow.RETENTION_REDUCTION);
    }
}
