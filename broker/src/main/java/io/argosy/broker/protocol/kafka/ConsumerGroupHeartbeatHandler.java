package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.api.GroupCoordinatorApi.JOIN_EPOCH;
import static io.argosy.broker.api.GroupCoordinatorApi.MEMBER_ID_CHARS_MAX;
import static io.argosy.broker.api.GroupCoordinatorApi.RESTART_EPOCH;

import io.argosy.broker.api.BoundedPattern;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.GroupCoordinatorApi.PartitionId;
import io.argosy.broker.api.GroupCoordinatorApi.ReconcileRequest;
import io.argosy.broker.api.GroupCoordinatorApi.ReconcileResult;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.protocol.kafka.ConsumerGroupHeartbeat.Assignment;
import io.argosy.broker.protocol.kafka.ConsumerGroupHeartbeat.Request;
import io.argosy.broker.protocol.kafka.ConsumerGroupHeartbeat.Response;
import io.argosy.broker.protocol.kafka.ConsumerGroupHeartbeat.TopicPartitions;
import io.argosy.broker.state.group.MemberState.Partition;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Handles ConsumerGroupHeartbeat, the only request of a member with {@code group.protocol=consumer}. */
record ConsumerGroupHeartbeatHandler(GroupCoordinatorApi coordinator) implements KafkaHandler<Request, Response> {

    private static final int UNCHANGED_TIMEOUT = -1;

    /** Member IDs appear in logs and in the list of clients. */
    static final Pattern MEMBER_ID = Pattern.compile("[ -~]{1," + MEMBER_ID_CHARS_MAX + "}");

    @Override
    public void handle(Request request, KafkaCall<Response> call) {
        Optional<String> problem = problemOf(request, call.version());
        if (problem.isPresent()) {
            call.respond(rejected(call.rejected(KafkaError.INVALID_REQUEST, problem.get()), problem.get()));
        } else if (!maySubscribe(request)) {
            reconcile(request, call);
        } else {
            call.runWithinQuota(LogWriteMeter.Kind.GENERATIONS, () -> call.execute(() -> subscribe(request, call)));
        }
    }

    /** Returns whether the request has a field whose change is written to the log. */
    private static boolean maySubscribe(Request request) {
        return request.rebalanceTimeoutMs() != UNCHANGED_TIMEOUT
                || Stream.of(
                                request.subscribedTopicNames(),
                                request.subscribedTopicRegex(),
                                request.serverAssignor(),
                                request.rackId())
                        .anyMatch(Objects::nonNull);
    }

    private static Optional<String> problemOf(Request request, int version) {
        int epoch = request.memberEpoch();
        boolean asksForId =
                version == 0 && epoch == JOIN_EPOCH && request.memberId().isEmpty();
        if (request.groupId().isBlank() || "".equals(request.instanceId()) || "".equals(request.rackId())) {
            return Optional.of("the consumer group, the instance ID and the rack must not be empty");
        }
        if (!asksForId && !MEMBER_ID.matcher(request.memberId()).matches()) {
            return Optional.of("the member ID must have 1 to " + MEMBER_ID_CHARS_MAX + " printable ASCII characters");
        }
        if (epoch < RESTART_EPOCH || (epoch == RESTART_EPOCH && request.instanceId() == null)) {
            return Optional.of("the member epoch must be at least -1, or -2 with an instance ID");
        }
        if (epoch == JOIN_EPOCH
                && (request.rebalanceTimeoutMs() < 0
                        || !List.of().equals(request.topicPartitions())
                        || (request.subscribedTopicNames() == null && request.subscribedTopicRegex() == null))) {
            return Optional.of("a member must join with a rebalance timeout, a subscription and no partitions");
        }
        return Optional.empty();
    }

    private void subscribe(Request request, KafkaCall<Response> call) {
        try {
            Optional.ofNullable(request.subscribedTopicRegex()).ifPresent(BoundedPattern::compile);
        } catch (BrokerError error) {
            call.respond(rejected(call.rejected(KafkaError.INVALID_REGULAR_EXPRESSION, error.text()), error.text()));
            return;
        }
        reconcile(request, call);
    }

    private void reconcile(Request request, KafkaCall<Response> call) {
        var member = GroupMembershipHandler.memberName(request.memberId(), request.instanceId());
        coordinator.reconcile(
                call.context(),
                new ReconcileRequest(
                        new Membership(request.groupId(), member, request.memberEpoch()),
                        call.clientId(),
                        Optional.of(request.rebalanceTimeoutMs()).filter(millis -> millis > UNCHANGED_TIMEOUT),
                        Optional.ofNullable(request.subscribedTopicNames()),
                        Optional.ofNullable(request.subscribedTopicRegex()),
                        Optional.ofNullable(request.serverAssignor()),
                        Optional.ofNullable(request.rackId()),
                        Optional.ofNullable(request.topicPartitions()).map(ConsumerGroupHeartbeatHandler::decode)),
                CoordinatorCompletion.of(
                        call,
                        result -> call.respond(encode(result)),
                        (error, reason) -> call.respond(rejected(error, reason))));
    }

    private static Set<PartitionId> decode(List<TopicPartitions> topics) {
        return topics.stream()
                .flatMap(topic -> topic.partitions().stream().map(index -> new PartitionId(topic.topicId(), index)))
                .collect(Collectors.toSet());
    }

    static Response encode(ReconcileResult result) {
        Optional<Assignment> assignment = result.assignment()
                .map(partitions -> new Assignment(Partition.byTopic(partitions).entrySet().stream()
                        .map(topic -> new TopicPartitions(topic.getKey().id(), topic.getValue()))
                        .toList()));
        return new Response(
                0,
                KafkaError.NONE,
                null,
                result.memberId(),
                result.epoch(),
                result.intervalMillis(),
                assignment.orElse(null));
    }

    static Response rejected(KafkaError error, String reason) {
        return new Response(0, error, reason, null, 0, 0, null);
    }
}
