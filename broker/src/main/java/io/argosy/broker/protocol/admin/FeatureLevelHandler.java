package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.upgrade.FeatureLevelComponents;
import io.argosy.broker.leader.upgrade.FeatureLevelUpgrader.Outcome;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AddLearner;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.HoldFeaturesRequest;
import io.argosy.proto.v1.HoldFeaturesResponse;
import io.argosy.proto.v1.RaiseFeaturesRequest;
import io.argosy.proto.v1.RaiseFeaturesResponse;
import io.argosy.raft.RaftAdminRejection;
import io.argosy.raft.RaftAdminRejection.Reason;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the admin requests that show the broker group's feature level (comparable to Kafka's metadata version), keep
 * it from rising, or raise it. Also checks that a new replica supports that level.
 */
record FeatureLevelHandler(FeatureLevelComponents components, PeerAdminClient peerClient) {

    private static final Logger log = LoggerFactory.getLogger(FeatureLevelHandler.class);

    void addFeatureLevelsTo(DescribeReplicaResponse.Builder response) {
        response.setFeatureLevel(components.hold().level())
                .setFeatureLevelInForce(components.level().current())
                .setFeatureLevelOfProgram(Feature.LEVEL_SUPPORTED)
                .setFeatureRiseMillis(components
                        .upgrader()
                        .timeUntilUpgrade()
                        .map(Duration::toMillis)
                        .orElse(0L));
    }

    /** A replica that is too old to report a feature level counts as supporting the lowest one. */
    CompletableFuture<Integer> fetchLevel(ReplicaId member) {
        return peerClient
                .send(member, AdminGrpc.getDescribeReplicaMethod(), DescribeReplicaRequest.getDefaultInstance())
                .thenApply(FeatureLevelHandler::featureLevelOf);
    }

    private static int featureLevelOf(DescribeReplicaResponse response) {
        return Math.max(Feature.LEVEL_FIRST, response.getFeatureLevel());
    }

    /**
     * Adds the replica if it supports the broker group's feature level, which the leader checks through the replica's
     * admin port. A replica that does not respond is added anyway: if it is too old, it stops itself and logs the
     * reason.
     */
    CompletableFuture<RaftAdminResult> admitReplica(
            AddLearner newcomer, boolean leading, Supplier<CompletableFuture<RaftAdminResult>> add) {
        if (!leading) {
            return add.get();
        }
        return peerClient
                .sendTo(
                        HostPort.parse(newcomer.getAdminAddress()),
                        AdminGrpc.getDescribeReplicaMethod(),
                        DescribeReplicaRequest.getDefaultInstance())
                .handle((response, failure) -> {
                    if (failure != null) {
                        log.warn(
                                "the new replica does not respond on its admin port, so its feature level cannot be"
                                        + " checked replica={} address={} cause={}",
                                newcomer.getReplicaId(),
                                newcomer.getAdminAddress(),
                                failure.toString());
                    }
                    return failure == null ? featureLevelOf(response) : Feature.LEVEL_SUPPORTED;
                })
                .thenCompose(known -> components
                        .upgrader()
                        .admitReplica(known, add)
                        .orElseGet(() -> rejectOldReplica(newcomer, known)));
    }

    private CompletableFuture<RaftAdminResult> rejectOldReplica(AddLearner newcomer, int known) {
        return CompletableFuture.completedFuture(new RaftAdminResult.Rejected(new RaftAdminRejection(
                Reason.OLDER_PROGRAM,
                "replica " + newcomer.getReplicaId() + " supports feature level " + known
                        + ", but the broker group is at level "
                        + components.level().current()
                        + ". Upgrade the replica to the same version as the other replicas, then add it again")));
    }

    void capLevel(HoldFeaturesRequest request, AdminCall<HoldFeaturesResponse> call) {
        call.end(capLevel(request.getLevel()));
    }

    private AdminStatus capLevel(int level) {
        int inForce = components.level().current();
        if (level < Feature.LEVEL_FIRST) {
            return AdminResponses.invalid("the lowest feature level is " + Feature.LEVEL_FIRST);
        }
        if (level < inForce) {
            return AdminResponses.failedPrecondition(
                    "the broker group is already at feature level " + inForce + ", and the level cannot be lowered");
        }
        try {
            components.hold().capLevel(level);
        } catch (IOException e) {
            log.error("the feature level cannot be held", e);
            return AdminResponses.status(AdminCode.ADMIN_CODE_INTERNAL, "cannot save the feature level hold: " + e);
        }
        log.info(
                "this replica now advertises feature level {}",
                components.hold().level());
        return AdminResponses.OK;
    }

    void raiseLevel(RaiseFeaturesRequest request, AdminCall<RaiseFeaturesResponse> call) {
        var _ = components.upgrader().raiseNow().thenAccept(outcome -> {
            if (outcome instanceof Outcome.NotLeader notLeader) {
                call.forward(notLeader.leader());
                return;
            }
            AdminStatus status = outcome instanceof Outcome.Blocked rejected
                    ? AdminResponses.failedPrecondition(rejected.reason())
                    : AdminResponses.OK;
            call.respond(RaiseFeaturesResponse.newBuilder()
                    .setStatus(status)
                    .setLevel(components.level().current())
                    .build());
        });
    }
}
