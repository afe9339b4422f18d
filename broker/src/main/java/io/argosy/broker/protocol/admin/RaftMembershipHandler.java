package io.argosy.broker.protocol.admin;

import io.argosy.proto.v1.AddLearner;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ChangeMembershipRequest;
import io.argosy.proto.v1.ChangeMembershipResponse;
import io.argosy.proto.v1.FlushMode;
import io.argosy.proto.v1.TransferLeadershipRequest;
import io.argosy.proto.v1.TransferLeadershipResponse;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode.AdminOperations;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the admin requests that change the Raft membership or transfer leadership. The leader executes them. */
record RaftMembershipHandler(AdminDependencies dependencies, FeatureLevelHandler features) {

    private static final Logger log = LoggerFactory.getLogger(RaftMembershipHandler.class);

    void changeMembership(ChangeMembershipRequest request, AdminCall<ChangeMembershipResponse> call) {
        log.info("membership change requested group={} request={}", dependencies.groupName(), request);
        BiConsumer<AdminStatus, String> decided = (status, reason) -> call.respond(ChangeMembershipResponse.newBuilder()
                .setStatus(status)
                .setReason(reason)
                .setLeaderId(resultProvesLeadership(status, reason) ? selfId() : 0)
                .build());
        CompletableFuture<RaftAdminResult> asked;
        try {
            asked = startChange(request, dependencies.node().operations());
        } catch (IllegalArgumentException e) {
            call.end(AdminResponses.invalid(String.valueOf(e.getMessage())));
            return;
        }
        respondWhenDone(asked, call, decided);
    }

    /**
     * Returns whether the result of a local membership change proves that this replica is the leader. Only a leader can
     * apply the change or give a reason for rejecting it. A forwarded request needs no such test, because its response
     * carries the leader's ID.
     */
    private static boolean resultProvesLeadership(AdminStatus status, String reason) {
        return status.getCode() == AdminCode.ADMIN_CODE_OK || !reason.isEmpty();
    }

    private int selfId() {
        return dependencies.node().status().self().value();
    }

    private CompletableFuture<RaftAdminResult> startChange(
            ChangeMembershipRequest request, AdminOperations operations) {
        return switch (request.getChangeCase()) {
            case ADD_LEARNER -> {
                AddLearner add = request.getAddLearner();
                HostPort peer = HostPort.parse(add.getPeerAddress());
                ReplicaId id = new ReplicaId(add.getReplicaId());
                String services =
                        encodeAddresses(HostPort.parse(add.getClientAddress()), HostPort.parse(add.getAdminAddress()));
                yield features.admitReplica(
                        add,
                        dependencies.node().status().isLeader(),
                        () -> operations.addLearner(id, peer.toString(), services));
            }
            case PROMOTE_ID -> operations.promote(new ReplicaId(request.getPromoteId()));
            case JUDGE_REMOVAL_ID -> operations.checkRemoval(new ReplicaId(request.getJudgeRemovalId()));
            case REMOVE_ID -> operations.remove(new ReplicaId(request.getRemoveId()));
            case PRIORITISE ->
                operations.setPriority(
                        new ReplicaId(request.getPrioritise().getReplicaId()),
                        checkedPriority(request.getPrioritise().getPriority()));
            case FLUSH -> operations.changeFlushMode(toFlushMode(request.getFlush()));
            case CHANGE_NOT_SET ->
                throw new IllegalArgumentException(
                        "the request specifies no change: specify a replica, priority or flush mode to change");
        };
    }

    /** Encodes the addresses for the Raft membership entry, the only place where other replicas learn them. */
    private static String encodeAddresses(HostPort client, HostPort admin) {
        return AdminDependencies.CLIENT_ADDRESS_PREFIX + client + "," + AdminDependencies.ADMIN_ADDRESS_PREFIX + admin;
    }

    private static RaftConfig.FlushMode toFlushMode(FlushMode mode) {
        return switch (mode) {
            case FLUSH_MODE_FSYNC -> RaftConfig.FlushMode.FSYNC;
            case FLUSH_MODE_ASYNC -> RaftConfig.FlushMode.ASYNC;
            case FLUSH_MODE_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException("flush must be fsync or async");
        };
    }

    private static int checkedPriority(int priority) {
        if (priority < 0 || priority > RaftMember.PRIORITY_MAX) {
            throw new IllegalArgumentException("invalid priority " + Integer.toUnsignedString(priority)
                    + ": use a number from 0 to " + RaftMember.PRIORITY_MAX);
        }
        return priority;
    }

    void transferLeadership(TransferLeadershipRequest request, AdminCall<TransferLeadershipResponse> call) {
        log.info("leadership transfer requested group={} to={}", dependencies.groupName(), request.getToId());
        BiConsumer<AdminStatus, String> decided =
                (status, reason) -> call.respond(TransferLeadershipResponse.newBuilder()
                        .setStatus(status)
                        .setReason(reason)
                        .build());
        Optional<ReplicaId> to;
        try {
            to = request.getToId() == 0 ? Optional.empty() : Optional.of(new ReplicaId(request.getToId()));
        } catch (IllegalArgumentException e) {
            call.end(AdminResponses.invalid(String.valueOf(e.getMessage())));
            return;
        }
        long nextTerm = dependencies.node().status().term() + 1;
        var transfer = dependencies.node().operations().transferLeadership(to).whenComplete((result, failure) -> {
            if (result instanceof RaftAdminResult.Done && !request.getKeepBalancing()) {
                dependencies
                        .placements()
                        .recordManualTerm(
                                Math.max(nextTerm, dependencies.node().status().term()));
            }
        });
        respondWhenDone(transfer, call, decided);
    }

    private static void respondWhenDone(
            CompletableFuture<RaftAdminResult> asked, AdminCall<?> call, BiConsumer<AdminStatus, String> decided) {
        var _ = asked.whenComplete((result, failure) -> {
            if (failure != null) {
                log.error("an operator's request failed", failure);
                call.end(AdminResponses.status(
                        AdminCode.ADMIN_CODE_INTERNAL,
                        AdminResponses.cause(failure).toString()));
            } else if (result instanceof RaftAdminResult.Done) {
                decided.accept(AdminResponses.OK, "");
            } else if (result instanceof RaftAdminResult.Rejected rejected) {
                decided.accept(
                        AdminResponses.failedPrecondition(rejected.reason().text()),
                        rejected.reason().reason().name());
            } else if (result instanceof RaftAdminResult.NotLeader notLeader) {
                call.forward(notLeader.leader());
            } else {
                call.end(AdminResponses.status(
                        AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME,
                        "the leader changed while the request was in flight: check 'argosy raft status' before"
                                + " trying again"));
            }
        });
    }
}
