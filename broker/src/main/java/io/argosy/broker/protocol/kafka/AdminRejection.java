package io.argosy.broker.protocol.kafka;

import java.util.concurrent.CompletionException;

/** Rejects one topic, consumer group or other resource of an admin request. */
final class AdminRejection extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** A reason can quote the client's text. */
    private static final int REASON_CHARS_MAX = 600;

    /** Tells whether another attempt can succeed. */
    enum Kind {
        PERMANENT,
        TEMPORARY,
        /** The change may have taken effect, or may still do so. */
        UNCONFIRMED
    }

    final Kind kind;
    final KafkaError error;
    final String reason;

    AdminRejection(KafkaError error, String reason) {
        this(Kind.PERMANENT, error, reason);
    }

    AdminRejection(Kind kind, KafkaError error, String reason) {
        super(error.name(), null, false, false);
        this.kind = kind;
        this.error = error;
        this.reason = KafkaRequestReporter.printable(reason, REASON_CHARS_MAX);
    }

    static AdminRejection invalidConfig(String reason) {
        return new AdminRejection(KafkaError.INVALID_CONFIG, reason);
    }

    static AdminRejection unconfirmed(String reason) {
        return new AdminRejection(Kind.UNCONFIRMED, KafkaError.REQUEST_TIMED_OUT, reason);
    }

    /** Returns the rejection that failed a future, and rethrows any other failure. */
    static AdminRejection from(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof AdminRejection rejection) {
            return rejection;
        }
        throw new CompletionException(cause);
    }
}
