package io.argosy.broker.protocol.kafka;

/** Rejects a request of a share session, or one of its partitions. It has no stack trace. */
final class ShareRejection extends RuntimeException {

    private static final long serialVersionUID = 1L;

    final KafkaError error;
    final String reason;

    ShareRejection(KafkaError error, String reason) {
        super(error.name(), null, false, false);
        this.error = error;
        this.reason = reason;
    }
}
