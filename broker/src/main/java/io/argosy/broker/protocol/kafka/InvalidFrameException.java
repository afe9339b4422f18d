package io.argosy.broker.protocol.kafka;

/** A frame is malformed or exceeds a limit. Any client can cause this exception, so it has no stack trace. */
final class InvalidFrameException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final String reason;

    InvalidFrameException(String reason) {
        super(reason, null, false, false);
        this.reason = reason;
    }
}
