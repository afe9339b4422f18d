package io.argosy.broker.protocol.kafka;

import org.jspecify.annotations.Nullable;

/** The messages that give an idempotent or transactional producer its ID. */
final class InitProducerId {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(22, 0, 5, 2, Request.class, Response.class);

    private InitProducerId() {}

    record Request(
            @Wire(nullSince = 0) @Nullable String transactionalId,
            int transactionTimeoutMs,
            @Wire(since = 3, absent = -1) long producerId,
            @Wire(since = 3, absent = -1) short producerEpoch) {}

    record Response(int throttleTimeMs, KafkaError errorCode, long producerId, short producerEpoch) {}
}
