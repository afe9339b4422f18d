package io.argosy.broker.protocol.kafka;

/** Handles the requests of one API. */
interface KafkaHandler<Q, R> {
    /** Runs on a network thread, and must not block. It must end the call eventually, unless the call is cancelled. */
    void handle(Q request, KafkaCall<R> call);
}
