package io.argosy.broker.protocol.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages that remove members from a consumer group. */
final class LeaveGroup {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(13, 0, 5, 4, Request.class, Response.class);

    private LeaveGroup() {}

    record Request(
            String groupId,
            @Wire(until = 2) String memberId,
            @Wire(since = 3) List<RequestMember> members) {}

    record RequestMember(
            String memberId,
            @Wire(nullSince = 0) @Nullable String groupInstanceId,
            @Wire(since = 5, nullSince = 0) @Nullable String reason) {}

    record Response(
            @Wire(since = 1) int throttleTimeMs,
            KafkaError errorCode,
            @Wire(since = 3) List<ResponseMember> members) {}

    record ResponseMember(
            String memberId, @Wire(nullSince = 0) @Nullable String groupInstanceId, KafkaError errorCode) {}
}
