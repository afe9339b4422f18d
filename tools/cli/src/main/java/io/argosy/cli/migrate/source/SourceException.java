package io.argosy.cli.migrate.source;

import io.argosy.admin.CommandFailure;

/** A request to RocketMQ failed. The message names the broker, the queue if there is one, and the remedy. */
public final class SourceException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public enum Reason {
        /** No name server or master responded in time. A later attempt may succeed. */
        UNREACHABLE,
        /** RocketMQ rejected the credentials, or the user lacks a permission. */
        PERMISSION,
        /** RocketMQ's data is corrupt or missing. */
        DAMAGED,
        /** The source uses a feature or a version that a migration does not support. */
        UNSUPPORTED
    }

    private final Reason reason;

    public SourceException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }

    public CommandFailure toCommandFailure() {
        return switch (reason) {
            case UNREACHABLE -> CommandFailure.unreachable(getMessage());
            case PERMISSION, UNSUPPORTED -> CommandFailure.rejected(getMessage());
            case DAMAGED -> CommandFailure.failed(getMessage());
        };
    }
}
