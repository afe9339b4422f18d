package io.argosy.broker.protocol.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages that look up the committed offsets of a consumer group. */
final class OffsetFetch {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(9, 1, 9, 6, Request.class, Response.class);

    /** From this version on, a request can name several consumer groups. */
    static final int GROUPS_VERSION = 8;

    private OffsetFetch() {}

    /** @param topics null for all topics */
    record Request(
            @Wire(until = 7) String groupId,
            @Wire(until = 7, nullSince = 2) @Nullable List<RequestTopic> topics,
            @Wire(since = 8) List<RequestGroup> groups,
            @Wire(since = 7) boolean requireStable) {}

    record RequestGroup(
            String groupId,
            @Wire(since = 9, nullSince = 0) @Nullable String memberId,
            @Wire(since = 9, absent = -1) int memberEpoch,
            @Wire(nullSince = 0) @Nullable List<RequestTopic> topics) {}

    record RequestTopic(String name, List<Integer> partitionIndexes) {}

    record Response(
            @Wire(since = 3) int throttleTimeMs,
            @Wire(until = 7) List<ResponseTopic> topics,
            @Wire(since = 2, until = 7) KafkaError errorCode,
            @Wire(since = 8) List<ResponseGroup> groups) {}

    record ResponseGroup(String groupId, List<ResponseTopic> topics, KafkaError errorCode) {}

    record ResponseTopic(String name, List<ResponsePartition> partitions) {}

    record ResponsePartition(
            int partitionIndex,
            long committedOffset,
            @Wire(since = 5) int committedLeaderEpoch,
            @Wire(nullSince = 0) @Nullable String metadata,
            KafkaError errorCode) {}
}
