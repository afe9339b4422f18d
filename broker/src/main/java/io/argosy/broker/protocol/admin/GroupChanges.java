package io.argosy.broker.protocol.admin;

import io.argosy.proto.v1.AddLearner;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ChangeMembershipRequest;
import io.argosy.proto.v1.ChangeMembershipResponse;
import io.argosy.proto.v1.FlushMode;
import io.argosy.proto.v1.TransferLeadershipRequest;
import io.argosy.proto.v1.TransferLeadershipResponse;
import io.argosy.raft.Member;
import io.argosy.raft.OperatorResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode.Operations;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the admin requests that change the Raft membership or transfer leadership. The leader executes them. */
record GroupChanges(AdminParts parts, FeatureCalls features) {

    private static final Logger log = LoggerFactory.getLogger(GroupChanges.class);

    void changeMembership(ChangeMembershipRequest request, OperatorCall<ChangeMembershipResponse> call) {
        log.info("membership change requested group={} request={}", parts.groupName(), request);
        BiConsumer<AdminStatus, String> decided = (status, reason) -> call.answer(ChangeMembershipResponse.newBuilder()
                .setStatus(status)
                .setReason(reason)
                .setLeaderId(isOfLeader(status, reason) ? selfId() : 0)
                .build());
        CompletableFuture<OperatorResult> asked;
        try {
            asked = begin(request, parts.node().operations());
        } catch (IllegalArgumentException e) {
            call.end(AdminAnswers.invalid(String.valueOf(e.getMessage())));
            return;
        }
        decide(asked, call, decided);
    }

    /**
     * Returns whether this replica decided as the leader: only a leader succeeds or gives a reason. A forwarded
     * response already carries the leader's ID.
     */
    private static boolean isOfLeader(AdminStatus status, String reason) {
        return status.getCode() == AdminCode.ADMIN_CODE_OK || !reason.isEmpty();
    }

    private int selfId() {
        return parts.node().status().self().value();
    }

    private CompletableFuture<OperatorResult> begin(ChangeMembershipRequest request, Operations operations) {
        return switch (request.getChangeCase()) {
            case ADD_LEARNER -> {
                AddLearner add = request.getAddLearner();
                HostPort peer = HostPort.parse(add.getPeerAddress());
                ReplicaId id = new ReplicaId(add.getReplicaId());
                String services =
                        services(HostPort.parse(add.getClientAddress()), HostPort.parse(add.getAdminAddress()));
                yield features.admit(
                        add,
                        parts.node().status().leading(),
                        () -> operations.addLearner(id, peer.toString(), services));
            }
            case PROMOTE_ID -> operations.promote(new ReplicaId(request.getPromoteId()));
            case JUDGE_REMOVAL_ID -> operations.judgeRemoval(new ReplicaId(request.getJudgeRemovalId()));
            case REMOVE_ID -> operations.remove(new ReplicaId(request.getRemoveId()));
            case PRIORITISE ->
                operations.prioritise(
                        new ReplicaId(request.getPrioritise().getReplicaId()),
                        checkedPriority(request.getPrioritise().getPriority()));
            case FLUSH -> operations.changeFlush(flush(request.getFlush()));
            case CHANGE_NOT_SET ->
                throw new IllegalArgumentException(
                        "the request specifies no change: specify a replica, priority or flush mode to change");
        };
    }

    /**
     * Encodes the addresses for the membership entry, which is the replica directory's only source for a new replica's
     * addresses.
     */
    private static String services(HostPort client, HostPort admin) {
        return AdminParts.SERVICE_CLIENT + client + "," + AdminParts.SERVICE_ADMIN + admin;
    }

    private static RaftConfig.Flush flush(FlushMode mode) {
        return switch (mode) {
            case FLUSH_MODE_FSYNC -> RaftConfig.Flush.FSYNC;
            case FLUSH_MODE_ASYNC -> RaftConfig.Flush.ASYNC;
            case FLUSH_MODE_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException("flush must be fsync or async");
        };
    }

    private static int checkedPriority(int priority) {
        if (priority < 0 || priority > Member.PRIORITY_MAX) {
            throw new IllegalArgumentException("invalid priority " + Integer.toUnsignedString(priority)
                    + ": use a number from 0 to " + Member.PRIORITY_MAX);
        }
        return priority;
    }

    void transferLeadership(TransferLeadershipRequest request, OperatorCall<TransferLeadershipResponse> call) {
        log.info("leadership transfer requested group={} to={}", parts.groupName(), request.getToId());
        BiConsumer<AdminStatus, String> decided =
                (status, reason) -> call.answer(TransferLeadershipResponse.newBuilder()
                        .setStatus(status)
                        .setReason(reason)
                        .build());
        Optional<ReplicaId> to;
        try {
            to = request.getToId() == 0 ? Optional.empty() : Optional.of(new ReplicaId(request.getToId()));
        } catch (IllegalArgumentException e) {
            call.end(AdminAnswers.invalid(String.valueOf(e.getMessage())));
            return;
        }
        decide(parts.node().operations().transferLeadership(to), call, decided);
    }

    private static void decide(
            CompletableFuture<OperatorResult> asked, OperatorCall<?> call, BiConsumer<AdminStatus, String> decided) {
        var unused = asked.whenComplete((result, failure) -> {
            if (failure != null) {
                log.error("an operator's request failed", failure);
                call.end(AdminAnswers.status(
                        AdminCode.ADMIN_CODE_INTERNAL,
                        AdminAnswers.cause(failure).toString()));
            } else if (result instanceof OperatorResult.Done) {
                decided.accept(AdminAnswers.OK, "");
            } else if (result instanceof OperatorResult.Refused refused) {
                decided.accept(
                        AdminAnswers.failedPrecondition(refused.why().text()),
                        refused.why().reason().name());
            } else if (result instanceof OperatorResult.NotLeader notLeader) {
                call.askLeader(notLeader.leader());
            } else {
                call.end(AdminAnswers.status(
                        AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME,
                        "the leader changed while the request was in flight: check 'argosy raft status' before"
                                + " trying again"));
            }
        });
    }
}
