package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.cluster.TopicPreparation;
import io.argosy.proto.v1.PrepareTopicsRequest;
import io.argosy.proto.v1.PrepareTopicsResponse;
import java.util.UUID;

/** Both ends of the request that carries a {@link TopicPreparation} to another broker group. */
record TopicPreparationRpc(BrokerGroupRpcHandler handler) {
    static PrepareTopicsRequest encode(TopicPreparation request) {
        return PrepareTopicsRequest.newBuilder()
                .setTargetUuid(request.target().toString())
                .addAllTopicsToMap(request.topicsToMap())
                .setClient(request.client())
                .build();
    }

    void serve(PrepareTopicsRequest request, AdminCall<PrepareTopicsResponse> call) {
        handler.respond(call, cluster -> {
            var decoded = new TopicPreparation(
                    UUID.fromString(request.getTargetUuid()), request.getTopicsToMapList(), request.getClient());
            return cluster.prepareTopics(decoded)
                    .thenApply(done -> PrepareTopicsResponse.newBuilder()
                            .setStatus(AdminResponses.OK)
                            .build());
        });
    }
}
