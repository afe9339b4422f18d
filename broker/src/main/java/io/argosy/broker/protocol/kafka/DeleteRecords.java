package io.argosy.broker.protocol.kafka;

import java.util.List;

/** The messages that delete the oldest records of partitions. */
final class DeleteRecords {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(21, 0, 2, 2, Request.class, Response.class);

    private DeleteRecords() {}

    record Request(List<RequestTopic> topics, int timeoutMs) {}

    record RequestTopic(String name, List<RequestPartition> partitions) {}

    /** @param offset the records below it are deleted; -1 is the end of the partition */
    record RequestPartition(int partitionIndex, long offset) {}

    record Response(int throttleTimeMs, List<ResponseTopic> topics) {}

    record ResponseTopic(String name, List<ResponsePartition> partitions) {}

    /** @param lowWatermark the start offset after the deletion; -1 after an error */
    record ResponsePartition(int partitionIndex, long lowWatermark, KafkaError errorCode) {}
}
