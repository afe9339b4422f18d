package io.argosy.broker.protocol.admin;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.cluster.PartHost;
import io.argosy.broker.state.command.ChangePart;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.proto.v1.ChangePartRequest;
import io.argosy.proto.v1.ChangePartResponse;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.route.PartitionMap;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Both ends of the request with which an owner calls the {@link PartHost} of another broker group. */
record PartRpc(AdminDependencies broker) {
    static ChangePartRequest encode(PartHost.Request request) {
        return ChangePartRequest.newBuilder()
                .setTargetUuid(request.target().toString())
                .setMode(request.mode().name())
                .setCommand(ByteString.copyFrom(request.command().encode()))
                .setUser(request.user())
                .build();
    }

    static PartHost.Response decode(ChangePartResponse response) {
        return new PartHost.Response(
                response.getRejection(),
                response.getFence(),
                response.getTopicId(),
                response.hasPartitionMap()
                        ? Optional.of(new PartitionMap(response.getPartitionMap()))
                        : Optional.empty(),
                TopicProtoConverter.toSubscribers(response.getReadersList()),
                response.getSettings().isEmpty()
                        ? Optional.empty()
                        : Optional.of(
                                TopicSettings.decode(response.getSettings().asReadOnlyByteBuffer())));
    }

    void serve(ChangePartRequest request, AdminCall<ChangePartResponse> call) {
        new BrokerGroupRpcHandler(broker.leader()).respond(call, cluster -> {
            CompletableFuture<ChangePartResponse.Builder> combined =
                    execute(cluster.partHost(), request).thenApply(ChangePartResponse::toBuilder);
            for (ChangePartRequest further : request.getFurtherList()) {
                combined = combined.thenCombine(
                        execute(cluster.partHost(), further), (all, response) -> all.addFurther(response));
            }
            return combined.thenApply(ChangePartResponse.Builder::build);
        });
    }

    /** Reports a failure in the response, because the other requests of the call are independent. */
    private CompletableFuture<ChangePartResponse> execute(PartHost host, ChangePartRequest request) {
        ChangePart command = ChangePart.decode(request.getCommand().asReadOnlyByteBuffer());
        var decoded = new PartHost.Request(
                UUID.fromString(request.getTargetUuid()),
                PartHost.Mode.valueOf(request.getMode()),
                command,
                request.getUser());
        return host.execute(decoded).handle((part, failure) -> {
            if (failure != null) {
                String reason = String.valueOf(AdminResponses.cause(failure).getMessage());
                return ChangePartResponse.newBuilder()
                        .setStatus(AdminResponses.failedPrecondition(reason))
                        .build();
            }
            if (command.action() == ChangePart.Action.DELETE) {
                broker.quotas().release(Resource.TOPIC, command.part().name());
            }
            return encode(part);
        });
    }

    private static ChangePartResponse encode(PartHost.Response part) {
        var response = ChangePartResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setRejection(part.rejection())
                .setFence(part.fence())
                .setTopicId(part.topicId());
        part.map().map(PartitionMap::toProto).ifPresent(response::setPartitionMap);
        part.subscribers().forEach(reader -> response.addReaders(TopicProtoConverter.toProto(reader)));
        part.settings().ifPresent(settings -> response.setSettings(ByteString.copyFrom(settings.encode())));
        return response.build();
    }
}
