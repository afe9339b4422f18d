package io.argosy.broker.protocol.kafka;

import java.util.List;

/** The messages with which a consumer checks, after each leader change, whether the records that it has read still exist. */
final class OffsetForLeaderEpoch {

    static final KafkaApi<Request, Response> API = new KafkaApi<>(23, 2, 4, 4, Request.class, Response.class);

    private OffsetForLeaderEpoch() {}

    record Request(@Wire(since = 3, absent = -2) int replicaId, List<RequestTopic> topics) {}

    record RequestTopic(String topic, List<RequestPartition> partitions) {}

    record RequestPartition(int partition, int currentLeaderEpoch, int leaderEpoch) {}

    record Response(int throttleTimeMs, List<ResponseTopic> topics) {}

    record ResponseTopic(String topic, List<ResponsePartition> partitions) {}

    record ResponsePartition(KafkaError errorCode, int partition, int leaderEpoch, long endOffset) {}
}
