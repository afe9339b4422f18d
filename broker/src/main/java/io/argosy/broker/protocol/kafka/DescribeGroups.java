package io.argosy.broker.protocol.kafka;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages that list the members of consumer groups. */
final class DescribeGroups {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(15, 0, 5, 5, Request.class, Response.class);

    private DescribeGroups() {}

    record Request(List<String> groups, @Wire(since = 3) boolean includeAuthorizedOperations) {}

    record Response(@Wire(since = 1) int throttleTimeMs, List<Group> groups) {}

    record Group(
            KafkaError errorCode,
            String groupId,
            String groupState,
            String protocolType,
            String protocolData,
            List<Member> members,
            @Wire(since = 3) int authorizedOperations) {}

    record Member(
            String memberId,
            @Wire(since = 4, nullSince = 0) @Nullable String groupInstanceId,
            String clientId,
            String clientHost,
            ByteString memberMetadata,
            ByteString memberAssignment) {}
}
