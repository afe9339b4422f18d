package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages that acknowledge the records of a share consumer. */
final class ShareAcknowledge {

    static final KafkaApi<Request, Response> API = new KafkaApi<>(79, 1, 2, 0, Request.class, Response.class);

    private ShareAcknowledge() {}

    record Request(
            @Wire(nullSince = 0) @Nullable String groupId,
            @Wire(nullSince = 0) @Nullable String memberId,
            int shareSessionEpoch,
            @Wire(since = 2) boolean isRenewAck,
            List<RequestTopic> topics) {}

    record RequestTopic(UUID topicId, List<RequestPartition> partitions) {}

    record RequestPartition(int partitionIndex, List<Batch> acknowledgementBatches) {}

    /** @param acknowledgeTypes one for all offsets, or one for each */
    record Batch(long firstOffset, long lastOffset, List<Byte> acknowledgeTypes) {}

    record Response(
            int throttleTimeMs,
            KafkaError errorCode,
            @Nullable String errorMessage,
            @Wire(since = 2) int acquisitionLockTimeoutMs,
            List<ResponseTopic> responses,
            List<Node> nodeEndpoints) {}

    record ResponseTopic(UUID topicId, List<ResponsePartition> partitions) {}

    record ResponsePartition(
            int partitionIndex,
            KafkaError errorCode,
            @Nullable String errorMessage,
            CurrentLeader currentLeader) {}
}
