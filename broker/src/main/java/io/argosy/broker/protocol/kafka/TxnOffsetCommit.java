package io.argosy.broker.protocol.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages that add the offsets of a consumer group to a transaction. */
final class TxnOffsetCommit {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(28, 0, 5, 3, Request.class, Response.class);

    private TxnOffsetCommit() {}

    record Request(
            String transactionalId,
            String groupId,
            long producerId,
            short producerEpoch,
            @Wire(since = 3, absent = -1) int generationId,
            @Wire(since = 3) String memberId,
            @Wire(since = 3, nullSince = 0) @Nullable String groupInstanceId,
            List<RequestTopic> topics) {}

    record RequestTopic(String name, List<RequestPartition> partitions) {}

    record RequestPartition(
            int partitionIndex,
            long committedOffset,
            @Wire(since = 2, absent = -1) int committedLeaderEpoch,
            @Wire(nullSince = 0) @Nullable String committedMetadata) {}

    record Response(int throttleTimeMs, List<ResponseTopic> topics) {}

    record ResponseTopic(String name, List<OffsetCommit.ResponsePartition> partitions) {}
}
