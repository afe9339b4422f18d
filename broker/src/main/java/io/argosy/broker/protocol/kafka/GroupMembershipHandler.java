package io.argosy.broker.protocol.kafka;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.api.GroupCoordinatorApi.JoinRequest;
import io.argosy.broker.api.GroupCoordinatorApi.JoinResult;
import io.argosy.broker.api.GroupCoordinatorApi.MemberName;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.GroupCoordinatorApi.SyncRequest;
import io.argosy.broker.api.GroupCoordinatorApi.SyncResult;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.state.group.GroupGeneration.Protocol;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Handles JoinGroup, SyncGroup, Heartbeat and LeaveGroup. The coordinator keeps a waiting completion even after a
 * disconnect, when the request's memory is no longer reserved, so such a completion must not refer to its request.
 */
record GroupMembershipHandler(GroupCoordinatorApi coordinator) {
    private static final int JOIN_CONFIRMS_ID_VERSION = 4;
    private static final int JOIN_SKIPS_ASSIGNMENT_VERSION = 9;
    private static final int SYNC_NAMES_PROTOCOL_VERSION = 5;
    private static final int LEAVE_MANY_VERSION = 3;

    static MemberName memberName(String memberId, @Nullable String instanceId) {
        return new MemberName(memberId, Objects.requireNonNullElse(instanceId, ""));
    }

    void join(JoinGroup.Request request, KafkaCall<JoinGroup.Response> call) {
        String memberId = request.memberId();
        String protocolType = request.protocolType();
        CoordinatorCompletion<JoinResult, JoinGroup.Response> completion = new CoordinatorCompletion<>(
                call, result -> joined(result, protocolType), error -> notJoined(error, memberId));
        completion.endOnDrain();
        coordinator.join(
                call.context(),
                new JoinRequest(
                        request.groupId(),
                        memberName(memberId, request.groupInstanceId()),
                        call.clientId(),
                        request.sessionTimeoutMs(),
                        request.rebalanceTimeoutMs() > 0 ? request.rebalanceTimeoutMs() : request.sessionTimeoutMs(),
                        protocolType,
                        request.protocols().stream()
                                .map(protocol -> new Protocol(protocol.name(), protocol.metadata()))
                                .toList(),
                        call.version() >= JOIN_CONFIRMS_ID_VERSION,
                        call.version() >= JOIN_SKIPS_ASSIGNMENT_VERSION),
                completion);
    }

    private static JoinGroup.Response joined(JoinResult result, String protocolType) {
        if (result.generation() == GroupCoordinatorApi.NO_GENERATION) {
            return notJoined(KafkaError.MEMBER_ID_REQUIRED, result.memberId());
        }
        List<JoinGroup.Member> members = new ArrayList<>();
        result.subscriptions()
                .forEach((name, metadata) -> members.add(new JoinGroup.Member(
                        name.memberId(), name.instanceId().isEmpty() ? null : name.instanceId(), metadata)));
        return new JoinGroup.Response(
                0,
                KafkaError.NONE,
                result.generation(),
                protocolType,
                result.protocol(),
                result.assignorId(),
                result.skipAssignment(),
                result.memberId(),
                members);
    }

    private static JoinGroup.Response notJoined(KafkaError error, String memberId) {
        return new JoinGroup.Response(
                0, error, GroupCoordinatorApi.NO_GENERATION, null, null, "", false, memberId, List.of());
    }

    void sync(SyncGroup.Request request, KafkaCall<SyncGroup.Response> call) {
        Map<String, ByteString> assignments = new HashMap<>();
        request.assignments().forEach(each -> assignments.put(each.memberId(), each.assignment()));
        CoordinatorCompletion<SyncResult, SyncGroup.Response> completion = new CoordinatorCompletion<>(
                call,
                result -> new SyncGroup.Response(
                        0, KafkaError.NONE, result.protocolType(), result.protocol(), result.assignment()),
                error -> new SyncGroup.Response(0, error, null, null, ByteString.EMPTY));
        completion.endOnDrain();
        var membership = new Membership(
                request.groupId(), memberName(request.memberId(), request.groupInstanceId()), request.generationId());
        coordinator.sync(
                call.context(),
                new SyncRequest(
                        membership,
                        expected(call, request.protocolType()),
                        expected(call, request.protocolName()),
                        assignments),
                completion);
    }

    /** In a version that has the field, null matches no protocol. */
    private static Optional<String> expected(KafkaCall<?> call, @Nullable String name) {
        return call.version() >= SYNC_NAMES_PROTOCOL_VERSION
                ? Optional.of(Objects.requireNonNullElse(name, ""))
                : Optional.empty();
    }

    void heartbeat(Heartbeat.Request request, KafkaCall<Heartbeat.Response> call) {
        var membership = new Membership(
                request.groupId(), memberName(request.memberId(), request.groupInstanceId()), request.generationId());
        coordinator.heartbeat(
                call.context(),
                membership,
                new CoordinatorCompletion<>(
                        call,
                        done -> new Heartbeat.Response(0, KafkaError.NONE),
                        error -> new Heartbeat.Response(0, error)));
    }

    void leave(LeaveGroup.Request request, KafkaCall<LeaveGroup.Response> call) {
        List<LeaveGroup.RequestMember> members = call.version() >= LEAVE_MANY_VERSION
                ? request.members()
                : List.of(new LeaveGroup.RequestMember(request.memberId(), null, null));
        coordinator.leave(
                call.context(),
                request.groupId(),
                members.stream()
                        .map(member -> memberName(member.memberId(), member.groupInstanceId()))
                        .toList(),
                new CoordinatorCompletion<>(
                        call,
                        errors -> left(members, errors, call),
                        error -> new LeaveGroup.Response(0, error, List.of())));
    }

    private static LeaveGroup.Response left(
            List<LeaveGroup.RequestMember> members, List<Optional<GroupError>> errors, KafkaCall<?> call) {
        List<LeaveGroup.ResponseMember> results = new ArrayList<>();
        for (int i = 0; i < members.size(); i++) {
            KafkaError code = errors.get(i)
                    .map(error -> CoordinatorCompletion.report(call, error))
                    .orElse(KafkaError.NONE);
            results.add(new LeaveGroup.ResponseMember(
                    members.get(i).memberId(), members.get(i).groupInstanceId(), code));
        }
        return new LeaveGroup.Response(
                0,
                call.version() >= LEAVE_MANY_VERSION
                        ? KafkaError.NONE
                        : results.get(0).errorCode(),
                results);
    }
}
