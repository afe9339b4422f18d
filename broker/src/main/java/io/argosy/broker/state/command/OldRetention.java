package io.argosy.broker.state.command;

import java.time.Duration;

/**
 * What counts for a while after a retention was shortened.
 *
 * @param untilMillis since 1970
 * @param retention zero in commands: it is the one that counts when they are applied
 */
public record OldRetention(long untilMillis, Duration retention) {

    /** The new retention counts at once. */
    public static final OldRetention NONE = new OldRetention(0, Duration.ZERO);

    /** For a command of that time. */
    public static OldRetention forAnHour(long nowMillis) {
        return new OldRetention(nowMillis + Undo.RETENTION.toMillis(), Duration.ZERO);
    }
}
