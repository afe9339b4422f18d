package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.cluster.ReplicaPlacements;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.BootstrapRequest;
import io.argosy.proto.v1.BootstrapResponse;
import io.argosy.proto.v1.Catchup;
import io.argosy.proto.v1.DamageReport;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.FlushMode;
import io.argosy.proto.v1.PeerProgress;
import io.argosy.proto.v1.ScrubRequest;
import io.argosy.proto.v1.ScrubResponse;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.ScrubStatus;
import io.argosy.server.process.ServerVersion;
import io.argosy.wire.error.ErrorReasons;
import io.argosy.wire.route.DescribeClusterService;
import io.argosy.wire.route.Placement;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the admin requests that address this replica itself: describe it, bootstrap its broker group, and scrub
 * (verify the checksums of its stored data).
 */
final class ReplicaAdminHandler {

    private static final Logger log = LoggerFactory.getLogger(ReplicaAdminHandler.class);

    private final AdminDependencies dependencies;
    private final FeatureLevelHandler featureLevelHandler;
    private final InstantSource clock;
    private final long startedMillis;

    ReplicaAdminHandler(AdminDependencies dependencies, FeatureLevelHandler featureLevelHandler, InstantSource clock) {
        this.dependencies = dependencies;
        this.featureLevelHandler = featureLevelHandler;
        this.clock = clock;
        this.startedMillis = clock.millis();
    }

    void bootstrap(BootstrapRequest request, AdminCall<BootstrapResponse> call) {
        log.info("bootstrap requested group={}", dependencies.groupName());
        var _ = dependencies.node().bootstrap().whenComplete((uuid, failure) -> {
            if (failure == null) {
                log.info("group created name={} uuid={}", dependencies.groupName(), uuid);
                call.respond(BootstrapResponse.newBuilder()
                        .setStatus(AdminResponses.OK)
                        .setGroupUuid(DescribeClusterService.uuidToBytes(uuid))
                        .build());
            } else {
                call.end(bootstrapFailureStatus(AdminResponses.cause(failure)));
            }
        });
    }

    private AdminStatus bootstrapFailureStatus(Throwable failure) {
        if (failure instanceof RaftNode.BootstrapException e) {
            return ErrorReasons.with(AdminResponses.failedPrecondition(String.valueOf(e.getMessage())), e.reason);
        }
        log.error("bootstrap failed", failure);
        return AdminResponses.status(AdminCode.ADMIN_CODE_INTERNAL, failure + "; see the log of this replica");
    }

    void describeReplica(DescribeReplicaRequest request, AdminCall<DescribeReplicaResponse> call) {
        RaftStatus status = dependencies.node().status();
        ReplicaPlacements placements = dependencies.placements();
        DescribeReplicaResponse.Builder response = DescribeReplicaResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setMachine(placements.of(status.self()).machine())
                .setZone(placements.of(status.self()).zone())
                .setManualTerm(placements.manualTerm());
        if (request.getPlacementOnly()) {
            call.respond(response.build());
            return;
        }
        dependencies
                .leader()
                .brokerGroups()
                .ifPresent(groups -> response.addAllLeaderCandidates(groups.leaderCandidates()));
        response.setGroupName(dependencies.groupName())
                .setReplicaId(status.self().value())
                .setStoreUuid(DescribeClusterService.uuidToBytes(status.storeUuid()))
                .setRole(roleName(status))
                .setTerm(status.term())
                .setLeaderId(status.leader().map(ReplicaId::value).orElse(0))
                .setFirstIndex(status.firstIndex())
                .setLastIndex(status.lastIndex())
                .setDurableIndex(status.durableIndex())
                .setCommitIndex(status.commitIndex())
                .setAppliedIndex(status.appliedIndex())
                .setLogBytes(status.logBytes())
                .setDiskState(status.failure().orElse(status.diskFull() ? "FULL" : status.diskSlow() ? "SLOW" : "OK"))
                .setUptimeMillis(clock.millis() - startedMillis)
                .setVersion(ServerVersion.current());
        status.groupUuid().map(DescribeClusterService::uuidToBytes).ifPresent(response::setGroupUuid);
        status.peers()
                .forEach(peer -> response.addPeers(PeerProgress.newBuilder()
                        .setReplicaId(peer.id().value())
                        .setMatchIndex(peer.matchIndex())
                        .setNextIndex(peer.nextIndex())
                        .setInflightBytes(peer.inflightBytes())
                        .setState(peer.state())
                        .setReachable(peer.reachable())
                        .setStanding(peer.memberRole().name())
                        .setAppliedIndex(peer.appliedIndex())
                        .setCaughtUp(peer.caughtUp())
                        .setDiskSlow(peer.diskSlow())
                        .setHollow(peer.backfilling())
                        .setSilent(peer.unresponsive())
                        .setSilentMillis(TimeUnit.NANOSECONDS.toMillis(peer.unresponsiveNanos()))
                        .setNeverAnswered(!peer.hasResponded())));
        response.setHollow(status.backfilling());
        status.catchup()
                .ifPresent(catchup -> response.setCatchup(Catchup.newBuilder()
                        .setWhat(catchup.activity())
                        .setFromReplica(catchup.from().value())
                        .setDoneBytes(catchup.doneBytes())
                        .setTotalBytes(catchup.totalBytes())));
        status.transferTarget().ifPresent(to -> response.setHandingOverTo(to.value()));
        status.membership().ifPresent(membership -> {
            membership.members().forEach(member -> response.addMembers(AdminResponses.toProto(member, membership)));
            membership.retiredIds().forEach(id -> response.addRetiredIds(id.value()));
            response.setFlush(membership.usesAsyncFlush() ? FlushMode.FLUSH_MODE_ASYNC : FlushMode.FLUSH_MODE_FSYNC);
        });
        for (var member : response.getMembersBuilderList()) {
            Placement placement = placements.of(new ReplicaId(member.getReplicaId()));
            member.setMachine(placement.machine()).setZone(placement.zone());
        }
        status.corruptRanges()
                .forEach(damage -> response.addDamage(DamageReport.newBuilder()
                        .setFile(damage.file())
                        .setFromIndex(damage.fromIndex())
                        .setToIndex(damage.toIndex())
                        .setDetail(damage.detail())));
        response.addAllStopped(dependencies
                .stopReasonExchange()
                .stopReasons(id -> status.peers().stream()
                        .anyMatch(peer -> peer.id().value() == id && peer.reachable() && !peer.unresponsive())));
        UnreadMessageReport.addTo(response, dependencies.leader());
        dependencies.replicaStatusContributor().accept(response);
        featureLevelHandler.addFeatureLevelsTo(response);
        TopicDefaults defaults = dependencies.leader().topicDefaults();
        FeatureLevel level = dependencies.state().features();
        response.setKafkaSkipDeleted(defaults.skipsCutOffsets(level))
                .setKafkaMaxMessageBytes(defaults.appliesMaxMessageBytes(level));
        call.respond(response.build());
    }

    private static String roleName(RaftStatus status) {
        if (status.failure().isPresent()) {
            return "FAILED";
        }
        if (status.groupUuid().isEmpty()) {
            return "UNBORN";
        }
        if (!status.nonMember()) {
            return status.role().name();
        }
        boolean learner = status.membership()
                .flatMap(m -> m.learner(status.self()))
                .filter(m -> m.hasStoreUuid(status.storeUuid()))
                .isPresent();
        return learner ? "LEARNER" : "STRANGER";
    }

    void scrub(ScrubRequest request, AdminCall<ScrubResponse> call) {

        if (request.getBegin() && request.getBytesPerSecond() < 0) {
            call.end(AdminResponses.invalid("the scrub rate in bytes per second must be below " + Long.MAX_VALUE));
            return;
        }
        // Read the status before starting the checksum verification (scrub). The response has the number of finished
        // scrubs, and the caller waits for that number to increase.
        ScrubStatus now = dependencies.node().scrubStatus();
        if (request.getBegin()) {
            log.info("scrub requested bytesPerSecond={}", request.getBytesPerSecond());
            dependencies.node().scrub(request.getBytesPerSecond());
        }
        call.respond(ScrubResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setReplicaId(dependencies.node().status().self().value())
                .setRunning(now.running())
                .setFinished(now.completedPasses())
                .setDoneBytes(now.doneBytes())
                .setTotalBytes(now.totalBytes())
                .setDamaged(now.corruptCount())
                .setRepaired(now.repairedCount())
                .addAllOpen(now.openIssues())
                .build());
    }
}
