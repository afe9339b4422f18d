package io.argosy.broker.protocol.kafka;

import java.util.List;

/** The messages that list the consumer groups of a coordinator. */
final class ListGroups {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(16, 0, 5, 3, Request.class, Response.class);

    private ListGroups() {}

    record Request(
            @Wire(since = 4) List<String> statesFilter,
            @Wire(since = 5) List<String> typesFilter) {}

    record Response(@Wire(since = 1) int throttleTimeMs, KafkaError errorCode, List<Group> groups) {}

    record Group(
            String groupId,
            String protocolType,
            @Wire(since = 4) String groupState,
            @Wire(since = 5) String groupType) {}
}
