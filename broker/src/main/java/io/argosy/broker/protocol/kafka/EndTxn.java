package io.argosy.broker.protocol.kafka;

/** The messages that commit or abort a transaction. */
final class EndTxn {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(26, 0, 5, 3, Request.class, Response.class);

    private EndTxn() {}

    record Request(String transactionalId, long producerId, short producerEpoch, boolean committed) {}

    record Response(
            int throttleTimeMs,
            KafkaError errorCode,
            @Wire(since = 5) long producerId,
            @Wire(since = 5) short producerEpoch) {}
}
