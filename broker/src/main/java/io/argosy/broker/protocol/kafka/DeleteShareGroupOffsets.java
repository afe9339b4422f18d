package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages that remove topics from a share group without members. */
final class DeleteShareGroupOffsets {

    static final KafkaApi<Request, Response> API = new KafkaApi<>(92, 0, 0, 0, Request.class, Response.class);

    private DeleteShareGroupOffsets() {}

    record Request(String groupId, List<RequestTopic> topics) {}

    record RequestTopic(String topicName) {}

    record Response(
            int throttleTimeMs,
            KafkaError errorCode,
            @Nullable String errorMessage,
            List<ResponseTopic> responses) {}

    record ResponseTopic(
            String topicName,
            UUID topicId,
            KafkaError errorCode,
            @Nullable String errorMessage) {}
}
