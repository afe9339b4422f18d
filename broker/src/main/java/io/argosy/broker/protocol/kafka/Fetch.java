package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages that read record batches by offset. */
final class Fetch {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(1, 4, 17, 12, Request.class, Response.class);

    private Fetch() {}

    record Request(
            @Wire(until = 14, absent = -1) int replicaId,
            int maxWaitMs,
            int minBytes,
            int maxBytes,
            byte isolationLevel,
            @Wire(since = 7) int sessionId,
            @Wire(since = 7, absent = -1) int sessionEpoch,
            List<RequestTopic> topics,
            @Wire(since = 7) List<ForgottenTopic> forgottenTopicsData,
            @Wire(since = 11) String rackId) {}

    record RequestTopic(
            @Wire(until = 12) String topic,
            @Wire(since = 13) UUID topicId,
            List<RequestPartition> partitions) {}

    record RequestPartition(
            int partition,
            @Wire(since = 9, absent = -1) int currentLeaderEpoch,
            long fetchOffset,
            @Wire(since = 12, absent = -1) int lastFetchedEpoch,
            @Wire(since = 5, absent = -1) long logStartOffset,
            int partitionMaxBytes) {}

    record ForgottenTopic(
            @Wire(until = 12) String topic,
            @Wire(since = 13) UUID topicId,
            List<Integer> partitions) {}

    record Response(
            int throttleTimeMs,
            @Wire(since = 7) KafkaError errorCode,
            @Wire(since = 7) int sessionId,
            List<ResponseTopic> responses,
            @Wire(since = 16, tag = 0) List<Node> nodeEndpoints) {}

    record ResponseTopic(
            @Wire(until = 12) String topic,
            @Wire(since = 13) UUID topicId,
            List<ResponsePartition> partitions) {}

    /** @param records never null, which the protocol allows but librdkafka cannot parse */
    record ResponsePartition(
            int partitionIndex,
            KafkaError errorCode,
            long highWatermark,
            long lastStableOffset,
            @Wire(since = 5) long logStartOffset,
            @Wire(nullSince = 0) @Nullable List<AbortedTransaction> abortedTransactions,
            @Wire(since = 11) int preferredReadReplica,
            OutgoingBytes records,
            @Wire(since = 12, tag = 1) @Nullable CurrentLeader currentLeader) {}

    record AbortedTransaction(long producerId, long firstOffset) {}
}
