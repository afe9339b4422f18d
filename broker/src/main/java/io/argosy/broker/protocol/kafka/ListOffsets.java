package io.argosy.broker.protocol.kafka;

import java.util.List;

/** The messages that look up the start or the end of a partition, or the offset for a time. */
final class ListOffsets {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(2, 1, 9, 6, Request.class, Response.class);

    private ListOffsets() {}

    record Request(int replicaId, @Wire(since = 2) byte isolationLevel, List<RequestTopic> topics) {}

    record RequestTopic(String name, List<RequestPartition> partitions) {}

    record RequestPartition(
            int partitionIndex,
            @Wire(since = 4, absent = -1) int currentLeaderEpoch,
            long timestamp) {}

    record Response(@Wire(since = 2) int throttleTimeMs, List<ResponseTopic> topics) {}

    record ResponseTopic(String name, List<ResponsePartition> partitions) {}

    record ResponsePartition(
            int partitionIndex,
            KafkaError errorCode,
            long timestamp,
            long offset,
            @Wire(since = 4) int leaderEpoch) {}
}
