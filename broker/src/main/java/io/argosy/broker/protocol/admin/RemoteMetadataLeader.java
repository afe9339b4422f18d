package io.argosy.broker.protocol.admin;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.MetadataLeader;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AutoCreateTopicsRequest;
import io.argosy.proto.v1.AutoCreateTopicsResponse;
import io.argosy.proto.v1.ConfirmLeaderRequest;
import io.argosy.proto.v1.ConfirmLeaderResponse;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.error.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Calls another replica's {@link MetadataLeader} through its admin port. */
record RemoteMetadataLeader(PeerAdminClient client, ReplicaId leader) implements MetadataLeader {

    @Override
    public CompletableFuture<Confirmation> confirm() {
        return client.send(leader, AdminGrpc.getConfirmLeaderMethod(), ConfirmLeaderRequest.getDefaultInstance())
                .thenApply(response -> {
                    if (response.getStatus().getCode() != AdminCode.ADMIN_CODE_OK) {
                        throw new BrokerError(
                                ErrorCode.HA_NOT_AVAILABLE, response.getStatus().getMessage());
                    }
                    return new Confirmation(
                            leader,
                            response.getTerm(),
                            response.getTopicsVersion(),
                            response.getOfflineReplicaIdsList());
                });
    }

    @Override
    public CompletableFuture<Map<String, BrokerError>> autoCreate(String user, List<String> topics) {
        return client.send(leader, AdminGrpc.getAutoCreateTopicsMethod(), autoCreateRequest(user, topics))
                .thenApply(RemoteMetadataLeader::rejectionsOf);
    }

    static AutoCreateTopicsRequest autoCreateRequest(String user, List<String> topics) {
        return AutoCreateTopicsRequest.newBuilder()
                .setUser(user)
                .addAllTopics(topics)
                .build();
    }

    static Map<String, BrokerError> rejectionsOf(AutoCreateTopicsResponse response) {
        return response.getRejectionsList().stream()
                .collect(Collectors.toMap(
                        AutoCreateTopicsResponse.Rejection::getTopic,
                        rejection -> new BrokerError(
                                ErrorCode.valueOf(rejection.getCode()),
                                ErrorReason.named(rejection.getReason()),
                                rejection.getMessage())));
    }

    /** Serves these requests on the leader. */
    record Handler(MetadataLeader local) {
        void confirm(ConfirmLeaderRequest request, AdminCall<ConfirmLeaderResponse> call) {
            var _ = local.confirm().whenComplete((confirmation, failure) -> {
                if (failure != null) {
                    call.rejectNoLeader();
                    return;
                }
                call.respond(ConfirmLeaderResponse.newBuilder()
                        .setStatus(AdminResponses.OK)
                        .setTerm(confirmation.term())
                        .setTopicsVersion(confirmation.topicsVersion())
                        .addAllOfflineReplicaIds(confirmation.offlineReplicaIds())
                        .build());
            });
        }

        void autoCreate(AutoCreateTopicsRequest request, AdminCall<AutoCreateTopicsResponse> call) {
            var _ = local.autoCreate(request.getUser(), request.getTopicsList()).thenAccept(rejections -> {
                var response = AutoCreateTopicsResponse.newBuilder().setStatus(AdminResponses.OK);
                rejections.forEach((topic, error) -> response.addRejectionsBuilder()
                        .setTopic(topic)
                        .setCode(error.code().name())
                        .setReason(error.reason().name())
                        .setMessage(error.text()));
                call.respond(response.build());
            });
        }
    }
}
