package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages that commit the offsets of a consumer group. */
final class OffsetCommit {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(8, 2, 10, 8, Request.class, Response.class);

    /** The first version that members of the consumer protocol send. */
    static final int MEMBER_EPOCH_VERSION = 9;

    /** The first version that identifies topics by their IDs instead of their names. */
    static final int TOPIC_ID_VERSION = 10;

    private OffsetCommit() {}

    record Request(
            String groupId,
            int generationIdOrMemberEpoch,
            String memberId,
            @Wire(since = 7, nullSince = 0) @Nullable String groupInstanceId,
            @Wire(until = 4, absent = -1) long retentionTimeMs,
            List<RequestTopic> topics) {

        Request withTopics(List<RequestTopic> others) {
            return new Request(groupId, generationIdOrMemberEpoch, memberId, groupInstanceId, retentionTimeMs, others);
        }
    }

    record RequestTopic(
            @Wire(until = 9) String name, @Wire(since = 10) UUID topicId, List<RequestPartition> partitions) {}

    record RequestPartition(
            int partitionIndex,
            long committedOffset,
            @Wire(since = 6, absent = -1) int committedLeaderEpoch,
            @Wire(nullSince = 0) @Nullable String committedMetadata) {}

    record Response(@Wire(since = 3) int throttleTimeMs, List<ResponseTopic> topics) {}

    record ResponseTopic(
            @Wire(until = 9) String name, @Wire(since = 10) UUID topicId, List<ResponsePartition> partitions) {}

    record ResponsePartition(int partitionIndex, KafkaError errorCode) {}
}
