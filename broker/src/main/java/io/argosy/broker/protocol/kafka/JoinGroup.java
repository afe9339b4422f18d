package io.argosy.broker.protocol.kafka;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages of the first phase of a rebalance, which collects the members. */
final class JoinGroup {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(11, 0, 9, 6, Request.class, Response.class);

    private JoinGroup() {}

    record Request(
            String groupId,
            int sessionTimeoutMs,
            @Wire(since = 1, absent = -1) int rebalanceTimeoutMs,
            String memberId,
            @Wire(since = 5, nullSince = 0) @Nullable String groupInstanceId,
            String protocolType,
            List<Protocol> protocols,
            @Wire(since = 8, nullSince = 0) @Nullable String reason) {}

    record Protocol(String name, ByteString metadata) {}

    record Response(
            @Wire(since = 2) int throttleTimeMs,
            KafkaError errorCode,
            int generationId,
            @Wire(since = 7, nullSince = 0) @Nullable String protocolType,
            @Wire(nullSince = 7) @Nullable String protocolName,
            String leader,
            @Wire(since = 9) boolean skipAssignment,
            String memberId,
            List<Member> members) {}

    record Member(
            String memberId,
            @Wire(since = 5, nullSince = 0) @Nullable String groupInstanceId,
            ByteString metadata) {}
}
