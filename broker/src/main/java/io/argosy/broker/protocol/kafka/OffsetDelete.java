package io.argosy.broker.protocol.kafka;

import java.util.List;

/** The messages that delete committed offsets. */
final class OffsetDelete {
    static final KafkaApi<Request, Response> API =
            new KafkaApi<>(47, 0, 0, Integer.MAX_VALUE, Request.class, Response.class);

    private OffsetDelete() {}

    record Request(String groupId, List<RequestTopic> topics) {}

    record RequestTopic(String name, List<RequestPartition> partitions) {}

    record RequestPartition(int partitionIndex) {}

    record Response(KafkaError errorCode, int throttleTimeMs, List<ResponseTopic> topics) {}

    record ResponseTopic(String name, List<ResponsePartition> partitions) {}

    record ResponsePartition(int partitionIndex, KafkaError errorCode) {}
}
