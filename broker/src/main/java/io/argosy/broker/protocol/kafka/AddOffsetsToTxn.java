package io.argosy.broker.protocol.kafka;

/** The messages that announce a transaction's consumer group before KIP-890. */
final class AddOffsetsToTxn {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(25, 0, 4, 3, Request.class, Response.class);

    private AddOffsetsToTxn() {}

    record Request(String transactionalId, long producerId, short producerEpoch, String groupId) {}

    record Response(int throttleTimeMs, KafkaError errorCode) {}
}
