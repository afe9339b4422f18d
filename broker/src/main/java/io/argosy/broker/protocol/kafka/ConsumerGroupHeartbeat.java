package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The messages of {@code group.protocol=consumer}. The broker advertises them only to reject them: if they are not
 * advertised, librdkafka waits forever without an error.
 */
final class ConsumerGroupHeartbeat {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(68, 0, 1, 0, Request.class, Response.class);

    private ConsumerGroupHeartbeat() {}

    static void reject(Request request, KafkaCall<Response> call) {
        String reason = "Argosy does not support group.protocol=consumer; set group.protocol=classic";
        call.respond(new Response(0, call.rejected(KafkaError.UNSUPPORTED_VERSION, reason), reason, null, 0, 0, null));
    }

    record Request(
            String groupId,
            String memberId,
            int memberEpoch,
            @Wire(nullSince = 0) @Nullable String instanceId,
            @Wire(nullSince = 0) @Nullable String rackId,
            int rebalanceTimeoutMs,
            @Wire(nullSince = 0) @Nullable List<String> subscribedTopicNames,
            @Wire(since = 1, nullSince = 0) @Nullable String subscribedTopicRegex,
            @Wire(nullSince = 0) @Nullable String serverAssignor,
            @Wire(nullSince = 0) @Nullable List<TopicPartitions> topicPartitions) {}

    record Response(
            int throttleTimeMs,
            KafkaError errorCode,
            @Wire(nullSince = 0) @Nullable String errorMessage,
            @Wire(nullSince = 0) @Nullable String memberId,
            int memberEpoch,
            int heartbeatIntervalMs,
            @Wire(nullSince = 0) @Nullable Assignment assignment) {}

    record Assignment(List<TopicPartitions> topicPartitions) {}

    record TopicPartitions(UUID topicId, List<Integer> partitions) {}
}
