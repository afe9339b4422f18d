package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages that delete topics. */
final class DeleteTopics {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(20, 1, 6, 4, Request.class, Response.class);

    private DeleteTopics() {}

    record Request(
            @Wire(since = 6) List<RequestTopic> topics,
            @Wire(until = 5) List<String> topicNames,
            int timeoutMs) {}

    record RequestTopic(@Wire(nullSince = 0) @Nullable String name, UUID topicId) {}

    record Response(int throttleTimeMs, List<Result> responses) {}

    record Result(
            @Wire(nullSince = 6) @Nullable String name,
            @Wire(since = 6) UUID topicId,
            KafkaError errorCode,
            @Wire(since = 5, nullSince = 0) @Nullable String errorMessage) {}
}
