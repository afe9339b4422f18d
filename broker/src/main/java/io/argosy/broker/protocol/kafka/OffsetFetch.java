package io.argosy.broker.protocol.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages that look up the committed offsets of a consumer group. */
final class OffsetFetch {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(9, 1, 7, 6, Request.class, Response.class);

    private OffsetFetch() {}

    /** @param topics null for all topics */
    record Request(
            String groupId,
            @Wire(nullSince = 2) @Nullable List<RequestTopic> topics,
            @Wire(since = 7) boolean requireStable) {}

    record RequestTopic(String name, List<Integer> partitionIndexes) {}

    record Response(
            @Wire(since = 3) int throttleTimeMs,
            List<ResponseTopic> topics,
            @Wire(since = 2) KafkaError errorCode) {}

    record ResponseTopic(String name, List<ResponsePartition> partitions) {}

    record ResponsePartition(
            int partitionIndex,
            long committedOffset,
            @Wire(since = 5) int committedLeaderEpoch,
            @Wire(nullSince = 0) @Nullable String metadata,
            KafkaError errorCode) {}
}
