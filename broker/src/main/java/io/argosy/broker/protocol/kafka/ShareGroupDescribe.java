package io.argosy.broker.protocol.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages that list the members of share groups. */
final class ShareGroupDescribe {

    static final KafkaApi<Request, Response> API = new KafkaApi<>(77, 1, 1, 0, Request.class, Response.class);

    private ShareGroupDescribe() {}

    record Request(List<String> groupIds, boolean includeAuthorizedOperations) {}

    record Response(int throttleTimeMs, List<Group> groups) {}

    record Group(
            KafkaError errorCode,
            @Nullable String errorMessage,
            String groupId,
            String groupState,
            int groupEpoch,
            int assignmentEpoch,
            String assignorName,
            List<Member> members,
            int authorizedOperations) {}

    record Member(
            String memberId,
            @Wire(nullSince = 0) @Nullable String rackId,
            int memberEpoch,
            String clientId,
            String clientHost,
            List<String> subscribedTopicNames,
            ConsumerGroupDescribe.Assignment assignment) {}
}
