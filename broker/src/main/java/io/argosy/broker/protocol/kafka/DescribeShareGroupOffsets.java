package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages that look up the first unacknowledged offsets of share groups, and their lag. */
final class DescribeShareGroupOffsets {

    static final KafkaApi<Request, Response> API = new KafkaApi<>(90, 0, 1, 0, Request.class, Response.class);

    private DescribeShareGroupOffsets() {}

    record Request(List<RequestGroup> groups) {}

    /** @param topics null for all */
    record RequestGroup(
            String groupId, @Wire(nullSince = 0) @Nullable List<RequestTopic> topics) {}

    record RequestTopic(String topicName, List<Integer> partitions) {}

    record Response(int throttleTimeMs, List<ResponseGroup> groups) {}

    record ResponseGroup(
            String groupId,
            List<ResponseTopic> topics,
            KafkaError errorCode,
            @Nullable String errorMessage) {}

    record ResponseTopic(String topicName, UUID topicId, List<ResponsePartition> partitions) {}

    record ResponsePartition(
            int partitionIndex,
            long startOffset,
            int leaderEpoch,
            @Wire(since = 1, absent = -1) long lag,
            KafkaError errorCode,
            @Nullable String errorMessage) {}
}
