package io.argosy.broker.protocol.kafka;

import java.util.concurrent.CompletionException;

/** Rejects one topic, consumer group or other resource of an admin request. */
final class AdminRejection extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** A reason can quote the client's text. */
    private static final int REASON_CHARS_MAX = 600;

    final KafkaError error;
    final String reason;

    AdminRejection(KafkaError error, String reason) {
        super(error.name(), null, false, false);
        this.error = error;
        this.reason = KafkaRequestReporter.printable(reason, REASON_CHARS_MAX);
    }

    static AdminRejection invalidConfig(String reason) {
        return new AdminRejection(KafkaError.INVALID_CONFIG, reason);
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
