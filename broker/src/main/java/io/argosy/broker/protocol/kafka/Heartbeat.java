package io.argosy.broker.protocol.kafka;

import org.jspecify.annotations.Nullable;

/** The messages that keep a member in its consumer group and announce a rebalance. */
final class Heartbeat {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(12, 0, 4, 4, Request.class, Response.class);

    private Heartbeat() {}

    record Request(
            String groupId,
            int generationId,
            String memberId,
            @Wire(since = 3, nullSince = 0) @Nullable String groupInstanceId) {}

    record Response(@Wire(since = 1) int throttleTimeMs, KafkaError errorCode) {}
}
