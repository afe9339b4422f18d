package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * The command with which an operator changes the continuous backup of the broker group. The package documentation
 * specifies the layout.
 *
 * @param restoreWindow how far back the backup must be restorable; zero keeps the current value
 */
public record ConfigureBackup(long timestampMillis, Action action, Duration restoreWindow) implements Command {

    /** The kind of change. The codes are persisted and never change meaning. */
    public enum Action {
        ENABLE(1),
        DISABLE(2),
        /** Changes only how far back the backup must be restorable. */
        ALTER(3),
        /**
         * Starts the backup again from scratch. If the broker group rejected clients because of a hand-over or
         * take-over, it serves them again.
         */
        RESET(4),
        /** Prepares a switch to a standby cluster: rejects clients, so that the backup can catch up with the log. */
        HAND_OVER(5),
        CANCEL_HAND_OVER(6);

        private final byte code;

        Action(int code) {
            this.code = (byte) code;
        }
    }

    @Override
    public Kind kind() {
        return Kind.CONFIGURE_BACKUP;
    }

    @Override
    public ByteBuffer encode() {
        return CommandCodec.allocate(this, 1 + 8)
                .put(action.code)
                .putLong(restoreWindow.toMillis())
                .flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a CONFIGURE_BACKUP command of a known version */
    public static ConfigureBackup decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.CONFIGURE_BACKUP,
                (timestampMillis, rest) -> new ConfigureBackup(
                        timestampMillis,
                        EnumCodes.find(Action.values(), action -> action.code, rest.get(), "backup action"),
                        Duration.ofMillis(rest.getLong())));
    }
}
