package io.argosy.broker.protocol.admin;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Survey;
import io.argosy.broker.leader.cluster.ForwardedBatch;
import io.argosy.broker.leader.cluster.ForwardedBatch.ForwardedCaller;
import io.argosy.broker.leader.cluster.ForwardedBatch.OffsetPage;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.leader.cluster.ForwardedBatch.Stamp;
import io.argosy.broker.leader.cluster.MetadataLeader.Confirmation;
import io.argosy.broker.leader.cluster.ReportedTopics;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.StoreGeneration;
import io.argosy.broker.state.offsetcopy.HostedOffsets;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Replace;
import io.argosy.broker.state.offsetcopy.UpdateOffsetCopy;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchOutcome;
import io.argosy.broker.state.transaction.TransactionOutcome;
import io.argosy.proto.v1.BranchStepResponse;
import io.argosy.proto.v1.ForwardOffsetsRequest;
import io.argosy.proto.v1.ForwardOffsetsResponse;
import io.argosy.proto.v1.ForwardedError;
import io.argosy.proto.v1.ForwardedQueue;
import io.argosy.proto.v1.GroupRoutes;
import io.argosy.proto.v1.RoutedReplica;
import io.argosy.proto.v1.SurveyBrokerGroupRequest;
import io.argosy.proto.v1.SurveyBrokerGroupResponse;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.route.Placement;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/** Converts the requests and responses between broker groups to and from protobuf. */
final class BrokerGroupRpcCodec {

    private BrokerGroupRpcCodec() {}

    static SurveyBrokerGroupRequest encode(Survey survey) {
        return SurveyBrokerGroupRequest.newBuilder()
                .setDirectory(ByteString.copyFrom(new MergeDirectory(0, survey.target(), survey.directory()).encode()))
                .setKnownTerm(survey.knownTerm())
                .setKnownTopicsVersion(survey.knownTopicsVersion())
                .setAcceptsChangedTopics(survey.acceptsChanges())
                .build();
    }

    static SurveyBrokerGroupResponse encode(Report report) {
        BrokerGroup group = report.group();
        Confirmation confirmation = report.confirmation();
        var response = SurveyBrokerGroupResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setDirectory(ByteString.copyFrom(
                        new MergeDirectory(0, group.groupUuid().orElseThrow(), report.directory()).encode()))
                .setFeatureLevel(report.featureLevel())
                .setNewCluster(!report.upgraded())
                .addAllLeaderCandidates(report.leaderCandidates())
                .setClusterUuid(report.clusterId().toString())
                .addAllOfflineReplicaIds(confirmation.offlineReplicaIds());
        GroupRoutes.Builder routes = response.getGroupBuilder()
                .setName(group.name())
                .setTerm(confirmation.term())
                .setLeaderId(confirmation.leader().value())
                .setTopicsVersion(confirmation.topicsVersion())
                .setSameTopics(report.topics().isUnchanged())
                .setLeaving(group.draining());
        group.autoCreatedTopicQueueCount()
                .ifPresent(
                        count -> routes.getAutoCreateBuilder().setEnabled(true).setQueueCount(count));
        for (Replica replica : group.replicas()) {
            HostPort admin = HostPort.parse(replica.adminAddress());
            routes.addReplicasBuilder()
                    .getAddressBuilder()
                    .setReplicaId(replica.id())
                    .setMachine(replica.placement().machine())
                    .setZone(replica.placement().zone())
                    .setClientHost(replica.clientHost())
                    .setClientPort(replica.clientPort())
                    .setAdminHost(admin.host())
                    .setAdminPort(admin.port());
        }
        report.earlierBranches().forEach(branch -> response.addEarlierBranches(ByteString.copyFrom(branch.encode())));
        response.setOnlyChangedTopics(!report.topics().isComplete())
                .addAllDeletedTopics(report.topics().deleted());
        report.topics().topics().forEach((name, topic) -> {
            var encoded = response.addTopicsBuilder()
                    .setName(name)
                    .setTopicId(topic.topicId())
                    .setQueueCount(topic.queueCount())
                    .setPinned(topic.pinned())
                    .setExcludesAutomaticMap(topic.excludesAutomaticMap())
                    .setImmovable(topic.immovable());
            topic.partitionMap().map(PartitionMap::toProto).ifPresent(encoded::setPartitionMap);
        });
        return response.build();
    }

    static BranchStepResponse encode(BranchOutcome outcome) {
        return BranchStepResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setOutcome(outcome.status().name())
                .setBeginIndex(outcome.beginIndex())
                .setTimeoutMillis(outcome.timeoutMillis())
                .setUserHash(outcome.userHash())
                .build();
    }

    static ForwardOffsetsRequest encode(ForwardedBatch batch) {
        Stamp stamp = batch.stamp();
        var request = ForwardOffsetsRequest.newBuilder()
                .setCoordinatorUuid(stamp.coordinator().toString())
                .setEpoch(stamp.epoch())
                .setTerm(stamp.term())
                .setSequence(stamp.sequence())
                .setHostUuid(batch.host().toString())
                .setHostTerm(batch.hostTerm());
        for (Operation operation : batch.operations()) {
            request.addOperationsBuilder()
                    .setKind(operation.kind().name())
                    .setUser(operation.caller().user())
                    .setClientId(operation.caller().clientId())
                    .setAddress(operation.caller().address())
                    .setGroup(ByteString.copyFrom(
                            new StoreGeneration(0, 0, operation.group(), operation.members()).encode()))
                    .setBranch(operation
                            .join()
                            .map(join -> ByteString.copyFrom(join.encode()))
                            .orElse(ByteString.EMPTY))
                    .putAllTopicUuids(mapValues(operation.topicUuids(), UUID::toString))
                    .setSettings(encodeSettings(operation))
                    .addAllQueues(encodeOffsets(operation.queues()));
        }
        return request.build();
    }

    private static ByteString encodeSettings(Operation operation) {
        if (operation.settings().equals(ConsumerGroupSettings.NONE)) {
            return ByteString.EMPTY;
        }
        return ByteString.copyFrom(
                new ConfigureConsumerGroup(0, operation.group(), operation.settings(), true).encode());
    }

    static ForwardOffsetsResponse encode(List<Result> results) {
        var response = ForwardOffsetsResponse.newBuilder().setStatus(AdminResponses.OK);
        for (Result result : results) {
            var encoded = response.addResultsBuilder().addAllOffsets(encodeOffsets(result.offsets()));
            result.errors()
                    .forEach((queue, error) ->
                            encoded.addErrors(encodeQueue(queue).setError(encodeError(error))));
            result.rejection().ifPresent(error -> encoded.setRejection(encodeError(error)));
            result.unstable().forEach(queue -> encoded.addUnstable(encodeQueue(queue)));
            result.conflict().ifPresent(encoded::setConflict);
            result.page().ifPresent(page -> encoded.setPage(encodePage(page)).setMorePages(page.more()));
        }
        return response.build();
    }

    private static ByteString encodePage(OffsetPage page) {
        List<OffsetCopyChange> groups =
                page.groups().stream().<OffsetCopyChange>map(Replace::new).toList();
        return ByteString.copyFrom(new UpdateOffsetCopy(0, 0, 0, new UUID(0, 0), groups).encode());
    }

    private static List<ForwardedQueue> encodeOffsets(Map<PartitionName, CommittedOffset> offsets) {
        return offsets.entrySet().stream()
                .map(entry -> encodeQueue(entry.getKey())
                        .setOffset(entry.getValue().offset())
                        .setMetadata(entry.getValue().metadata())
                        .setEpoch(Math.max(0, entry.getValue().epoch()))
                        .build())
                .toList();
    }

    private static ForwardedQueue.Builder encodeQueue(PartitionName queue) {
        return ForwardedQueue.newBuilder().setTopic(queue.topic()).setQueueId(queue.index());
    }

    private static ForwardedError.Builder encodeError(BrokerError error) {
        return ForwardedError.newBuilder()
                .setCode(error.retriableIfTemporary().code().name())
                .setReason(error.reason().name())
                .setMessage(error.text());
    }

    static Survey decode(SurveyBrokerGroupRequest request) {
        MergeDirectory command = MergeDirectory.decode(request.getDirectory().asReadOnlyByteBuffer());
        return new Survey(
                command.owner(),
                command.directory(),
                request.getKnownTerm(),
                request.getKnownTopicsVersion(),
                request.getAcceptsChangedTopics());
    }

    static Report decode(SurveyBrokerGroupResponse response) {
        MergeDirectory command = MergeDirectory.decode(response.getDirectory().asReadOnlyByteBuffer());
        GroupRoutes routes = response.getGroup();
        List<Replica> replicas = routes.getReplicasList().stream()
                .map(RoutedReplica::getAddress)
                .map(address -> new Replica(
                        address.getReplicaId(),
                        address.getClientHost(),
                        address.getClientPort(),
                        new HostPort(address.getAdminHost(), address.getAdminPort()).toString(),
                        true,
                        0,
                        false,
                        false,
                        new Placement(
                                address.getMachine().isEmpty() ? address.getAdminHost() : address.getMachine(),
                                address.getZone())))
                .toList();
        Map<String, HostedTopic> topics = new HashMap<>();
        response.getTopicsList()
                .forEach(topic -> topics.put(
                        topic.getName(),
                        new HostedTopic(
                                topic.getTopicId(),
                                topic.getQueueCount(),
                                topic.getPinned(),
                                topic.hasPartitionMap()
                                        ? Optional.of(new PartitionMap(topic.getPartitionMap()))
                                        : Optional.empty(),
                                topic.getExcludesAutomaticMap(),
                                topic.getImmovable())));
        return new Report(
                new BrokerGroup(
                        routes.getName(),
                        Optional.of(command.owner()),
                        routes.getTerm(),
                        Optional.of(routes.getLeaderId()),
                        replicas,
                        routes.getAutoCreate().getEnabled()
                                ? Optional.of(routes.getAutoCreate().getQueueCount())
                                : Optional.empty(),
                        routes.getLeaving()),
                new Confirmation(
                        new ReplicaId(routes.getLeaderId()),
                        routes.getTerm(),
                        routes.getTopicsVersion(),
                        response.getOfflineReplicaIdsList()),
                command.directory(),
                new ReportedTopics(
                        !routes.getSameTopics() && !response.getOnlyChangedTopics(),
                        topics,
                        Set.copyOf(response.getDeletedTopicsList())),
                !response.getNewCluster(),
                response.getClusterUuid().isEmpty()
                        ? FeatureLevel.LEGACY_CLUSTER_ID
                        : UUID.fromString(response.getClusterUuid()),
                Set.copyOf(response.getLeaderCandidatesList()),
                response.getFeatureLevel(),
                response.getEarlierBranchesList().stream()
                        .map(bytes -> BranchCommand.decode(bytes.asReadOnlyByteBuffer()))
                        .toList());
    }

    static BranchOutcome decode(BranchStepResponse response) {
        return new BranchOutcome(
                TransactionOutcome.Status.valueOf(response.getOutcome()),
                response.getBeginIndex(),
                response.getTimeoutMillis(),
                response.getUserHash());
    }

    static ForwardedBatch decode(ForwardOffsetsRequest request) {
        return new ForwardedBatch(
                new Stamp(
                        UUID.fromString(request.getCoordinatorUuid()),
                        request.getEpoch(),
                        request.getTerm(),
                        request.getSequence()),
                UUID.fromString(request.getHostUuid()),
                request.getHostTerm(),
                request.getOperationsList().stream()
                        .map(BrokerGroupRpcCodec::decodeOperation)
                        .toList());
    }

    static List<Result> decode(ForwardOffsetsResponse response) {
        return response.getResultsList().stream()
                .map(result -> new Result(
                        decodeOffsets(result.getOffsetsList()),
                        byQueue(result.getErrorsList(), queue -> decodeError(queue.getError())),
                        result.hasRejection() ? Optional.of(decodeError(result.getRejection())) : Optional.empty(),
                        Optional.of(result.getConflict()).filter(text -> !text.isEmpty()),
                        byQueue(result.getUnstableList(), queue -> queue).keySet(),
                        decodePage(result)))
                .toList();
    }

    private static Optional<OffsetPage> decodePage(ForwardOffsetsResponse.Result result) {
        if (result.getPage().isEmpty()) {
            return Optional.empty();
        }
        List<HostedOffsets> groups = UpdateOffsetCopy.decode(result.getPage().asReadOnlyByteBuffer()).changes().stream()
                .map(change -> ((Replace) change).report())
                .toList();
        return Optional.of(new OffsetPage(groups, result.getMorePages()));
    }

    private static Operation decodeOperation(ForwardOffsetsRequest.Operation operation) {
        StoreGeneration group = StoreGeneration.decode(operation.getGroup().asReadOnlyByteBuffer());
        return new Operation(
                ForwardedBatch.Kind.valueOf(operation.getKind()),
                new ForwardedCaller(operation.getUser(), operation.getClientId(), operation.getAddress()),
                group.group(),
                decodeOffsets(operation.getQueuesList()),
                group.generation(),
                Optional.of(operation.getBranch())
                        .filter(bytes -> !bytes.isEmpty())
                        .map(bytes -> BranchCommand.decode(bytes.asReadOnlyByteBuffer())),
                mapValues(operation.getTopicUuidsMap(), UUID::fromString),
                operation.getSettings().isEmpty()
                        ? ConsumerGroupSettings.NONE
                        : ConfigureConsumerGroup.decode(operation.getSettings().asReadOnlyByteBuffer())
                                .settings());
    }

    private static <A, B> Map<String, B> mapValues(Map<String, A> values, Function<A, B> convert) {
        Map<String, B> converted = new HashMap<>();
        values.forEach((name, value) -> converted.put(name, convert.apply(value)));
        return converted;
    }

    private static Map<PartitionName, CommittedOffset> decodeOffsets(List<ForwardedQueue> queues) {
        return byQueue(
                queues,
                queue -> new CommittedOffset(
                        queue.getOffset(),
                        queue.getMetadata(),
                        queue.getEpoch() == 0 ? CommittedOffset.NO_EPOCH : queue.getEpoch()));
    }

    private static <V> Map<PartitionName, V> byQueue(List<ForwardedQueue> queues, Function<ForwardedQueue, V> value) {
        Map<PartitionName, V> values = new LinkedHashMap<>();
        queues.forEach(
                queue -> values.put(new PartitionName(queue.getTopic(), queue.getQueueId()), value.apply(queue)));
        return values;
    }

    private static BrokerError decodeError(ForwardedError error) {
        return new BrokerError(
                ErrorCode.valueOf(error.getCode()), ErrorReason.named(error.getReason()), error.getMessage());
    }
}
