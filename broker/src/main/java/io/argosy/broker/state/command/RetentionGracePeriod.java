package io.argosy.broker.state.command;

import java.time.Duration;

/**
 * The previous retention of a topic, which still applies for a grace period after the retention was shortened.
 *
 * @param untilMillis the end of the grace period, in epoch milliseconds
 * @param retention the previous retention; zero in commands, where it means the retention in effect when the command is
 *     applied
 */
public record RetentionGracePeriod(long untilMillis, Duration retention) {

    /** No grace period: the new retention applies immediately. */
    public static final RetentionGracePeriod NONE = new RetentionGracePeriod(0, Duration.ZERO);

    /** Returns a one-hour grace period for a command proposed at the given time. */
    public static RetentionGracePeriod forAnHour(long nowMillis) {
        return new RetentionGracePeriod(nowMillis + UndoWindow.RETENTION_REDUCTION.toMillis(), Duration.ZERO);
    }
}
