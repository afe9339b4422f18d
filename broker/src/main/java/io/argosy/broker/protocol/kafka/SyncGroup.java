package io.argosy.broker.protocol.kafka;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages of the second phase of a rebalance, which distributes the assignments. */
final class SyncGroup {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(14, 0, 5, 4, Request.class, Response.class);

    private SyncGroup() {}

    record Request(
            String groupId,
            int generationId,
            String memberId,
            @Wire(since = 3, nullSince = 0) @Nullable String groupInstanceId,
            @Wire(since = 5, nullSince = 0) @Nullable String protocolType,
            @Wire(since = 5, nullSince = 0) @Nullable String protocolName,
            List<Assignment> assignments) {}

    record Assignment(String memberId, ByteString assignment) {}

    record Response(
            @Wire(since = 1) int throttleTimeMs,
            KafkaError errorCode,
            @Wire(since = 5, nullSince = 0) @Nullable String protocolType,
            @Wire(since = 5, nullSince = 0) @Nullable String protocolName,
            ByteString assignment) {}
}
