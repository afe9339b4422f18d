package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages that acknowledge the records of a share consumer, and lease further ones. */
final class ShareFetch {

    static final KafkaApi<Request, Response> API = new KafkaApi<>(78, 1, 2, 0, Request.class, Response.class);

    private ShareFetch() {}

    record Request(
            @Wire(nullSince = 0) @Nullable String groupId,
            @Wire(nullSince = 0) @Nullable String memberId,
            int shareSessionEpoch,
            int maxWaitMs,
            int minBytes,
            int maxBytes,
            int maxRecords,
            int batchSize,
            @Wire(since = 2) byte shareAcquireMode,
            @Wire(since = 2) boolean isRenewAck,
            List<ShareAcknowledge.RequestTopic> topics,
            List<ForgottenTopic> forgottenTopicsData) {}

    record ForgottenTopic(UUID topicId, List<Integer> partitions) {}

    record Response(
            int throttleTimeMs,
            KafkaError errorCode,
            @Nullable String errorMessage,
            int acquisitionLockTimeoutMs,
            List<ResponseTopic> responses,
            List<Node> nodeEndpoints) {}

    record ResponseTopic(UUID topicId, List<ResponsePartition> partitions) {}

    record ResponsePartition(
            int partitionIndex,
            KafkaError errorCode,
            @Nullable String errorMessage,
            KafkaError acknowledgeErrorCode,
            @Wire(nullSince = 0) @Nullable String acknowledgeErrorMessage,
            CurrentLeader currentLeader,
            OutgoingBytes records,
            List<AcquiredRecords> acquiredRecords) {}

    record AcquiredRecords(long firstOffset, long lastOffset, short deliveryCount) {}
}
