package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages that reset the offsets of a share group without members. */
final class AlterShareGroupOffsets {

    static final KafkaApi<Request, Response> API = new KafkaApi<>(91, 0, 0, 0, Request.class, Response.class);

    private AlterShareGroupOffsets() {}

    record Request(String groupId, List<RequestTopic> topics) {}

    record RequestTopic(String topicName, List<RequestPartition> partitions) {}

    record RequestPartition(int partitionIndex, long startOffset) {}

    record Response(
            int throttleTimeMs,
            KafkaError errorCode,
            @Nullable String errorMessage,
            List<ResponseTopic> responses) {}

    record ResponseTopic(String topicName, UUID topicId, List<ResponsePartition> partitions) {}

    record ResponsePartition(
            int partitionIndex,
            KafkaError errorCode,
            @Nullable String errorMessage) {}
}
