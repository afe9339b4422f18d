package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.protocol.kafka.ConsumerGroupHeartbeatHandler.MEMBER_ID;
import static io.argosy.broker.protocol.kafka.ConsumerGroupHeartbeatHandler.encode;
import static io.argosy.broker.protocol.kafka.ConsumerGroupHeartbeatHandler.rejected;

import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.api.ShareGroupApi;
import io.argosy.broker.protocol.kafka.ConsumerGroupHeartbeat.Response;
import io.argosy.broker.protocol.kafka.ShareGroupHeartbeat.Request;
import java.util.List;
import java.util.Optional;

/** Handles ShareGroupHeartbeat, on the coordinator. */
record ShareGroupHeartbeatHandler(ShareGroupApi coordinator) implements KafkaHandler<Request, Response> {

    @Override
    public void handle(Request request, KafkaCall<Response> call) {
        Optional<String> problem = problemOf(request);
        if (problem.isPresent()) {
            call.respond(rejected(call.rejected(KafkaError.INVALID_REQUEST, problem.get()), problem.get()));
            return;
        }
        var heartbeat = new ShareGroupApi.Heartbeat(
                request.groupId(),
                request.memberId(),
                request.memberEpoch(),
                call.clientId(),
                Optional.ofNullable(request.rackId()),
                Optional.ofNullable(request.subscribedTopicNames()));
        coordinator.heartbeat(
                call.context(),
                heartbeat,
                CoordinatorCompletion.of(
                        call,
                        result -> call.respond(encode(result)),
                        (error, reason) -> call.respond(rejected(error, reason))));
    }

    private static Optional<String> problemOf(Request request) {
        if (request.groupId().isBlank() || "".equals(request.rackId())) {
            return Optional.of("the share group and the rack must not be empty");
        }
        if (!MEMBER_ID.matcher(request.memberId()).matches()) {
            return Optional.of("the member ID must have 1 to " + GroupCoordinatorApi.MEMBER_ID_CHARS_MAX
                    + " printable ASCII characters");
        }
        if (request.memberEpoch() < GroupCoordinatorApi.NO_GENERATION) {
            return Optional.of("the member epoch must be at least -1");
        }
        List<String> topics = request.subscribedTopicNames();
        if (request.memberEpoch() == GroupCoordinatorApi.JOIN_EPOCH && (topics == null || topics.isEmpty())) {
            return Optional.of("a member must join with a subscription");
        }
        return Optional.empty();
    }
}
