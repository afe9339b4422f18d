package io.argosy.broker.protocol.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages with which a share consumer joins, gets its partitions and leaves. */
final class ShareGroupHeartbeat {

    static final KafkaApi<Request, ConsumerGroupHeartbeat.Response> API =
            new KafkaApi<>(76, 1, 1, 0, Request.class, ConsumerGroupHeartbeat.Response.class);

    private ShareGroupHeartbeat() {}

    record Request(
            String groupId,
            String memberId,
            int memberEpoch,
            @Wire(nullSince = 0) @Nullable String rackId,
            @Wire(nullSince = 0) @Nullable List<String> subscribedTopicNames) {}
}
