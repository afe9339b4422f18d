package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.proto.v1.BranchStepRequest;
import io.argosy.proto.v1.BranchStepResponse;
import io.argosy.proto.v1.ForgetBrokerGroupRequest;
import io.argosy.proto.v1.ForgetBrokerGroupResponse;
import io.argosy.proto.v1.ForwardOffsetsRequest;
import io.argosy.proto.v1.ForwardOffsetsResponse;
import io.argosy.proto.v1.SurveyBrokerGroupRequest;
import io.argosy.proto.v1.SurveyBrokerGroupResponse;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Handles the admin requests with which broker groups serve Kafka clients together. */
record BrokerGroupRpcHandler(LeaderWiring leader) {

    void survey(SurveyBrokerGroupRequest request, AdminCall<SurveyBrokerGroupResponse> call) {
        respond(
                call,
                cluster -> cluster.report(BrokerGroupRpcCodec.decode(request)).thenApply(BrokerGroupRpcCodec::encode));
    }

    void execute(ForwardOffsetsRequest request, AdminCall<ForwardOffsetsResponse> call) {
        respond(
                call,
                cluster -> leader.groupCoordinator()
                        .execute(BrokerGroupRpcCodec.decode(request))
                        .thenApply(BrokerGroupRpcCodec::encode));
    }

    void executeBranchStep(BranchStepRequest request, AdminCall<BranchStepResponse> call) {
        respond(
                call,
                cluster -> leader.transactions()
                        .execute(
                                UUID.fromString(request.getTargetUuid()),
                                BranchCommand.decode(request.getCommand().asReadOnlyByteBuffer()))
                        .thenApply(BrokerGroupRpcCodec::encode));
    }

    void forget(ForgetBrokerGroupRequest request, AdminCall<ForgetBrokerGroupResponse> call) {
        respond(
                call,
                cluster -> cluster.forget(request.getName())
                        .thenApply(rejection -> ForgetBrokerGroupResponse.newBuilder()
                                .setStatus(rejection
                                        .map(AdminResponses::failedPrecondition)
                                        .orElse(AdminResponses.OK))
                                .build()));
    }

    <A> void respond(AdminCall<A> call, Function<BrokerGroupCluster, CompletableFuture<A>> handler) {
        var _ = CompletableFuture.completedFuture(leader.brokerGroups())
                .thenCompose(cluster -> handler.apply(cluster.orElseThrow()))
                .whenComplete((response, failure) -> {
                    if (failure == null) {
                        call.respond(response);
                    } else {
                        call.end(AdminResponses.failedPrecondition(
                                String.valueOf(AdminResponses.cause(failure).getMessage())));
                    }
                });
    }
}
