package io.argosy.broker.protocol.kafka;

import java.util.List;

/** The messages that delete consumer groups. */
final class DeleteGroups {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(42, 0, 2, 2, Request.class, Response.class);

    private DeleteGroups() {}

    record Request(List<String> groupsNames) {}

    record Response(int throttleTimeMs, List<Result> results) {}

    record Result(String groupId, KafkaError errorCode) {}
}
