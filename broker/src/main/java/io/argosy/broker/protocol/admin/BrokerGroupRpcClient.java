package io.argosy.broker.protocol.admin;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.access.ClusterSettingsConverter;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.broker.leader.cluster.ForwardedBatch;
import io.argosy.broker.leader.cluster.PartHost;
import io.argosy.broker.leader.cluster.TopicPreparation;
import io.argosy.broker.leader.cluster.TopicSurveyor.TopicReport;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.command.Recall;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchOutcome;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.BranchStepRequest;
import io.argosy.proto.v1.DescribeSettingsRequest;
import io.argosy.proto.v1.DescribeTopicStartRequest;
import io.argosy.proto.v1.DescribeTopicStartResponse;
import io.argosy.proto.v1.ListChangedSettingsRequest;
import io.argosy.proto.v1.ListTopicUsesRequest;
import io.argosy.proto.v1.ListTopicUsesResponse;
import io.argosy.proto.v1.RecallCopiesRequest;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.PeerChannels;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Implements {@link BrokerGroupNetwork} with the requests that {@link BrokerGroupRpcHandler} serves. Thread-safe. */
public final class BrokerGroupRpcClient implements BrokerGroupNetwork, AutoCloseable {

    /** Shorter than any session, because a consumer's heartbeats wait behind its commit. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** A list of topics is smaller than a registration with a name server, which has this limit. */
    private static final int RESPONSE_BYTES_MAX = 64 << 20;

    private final PeerChannels channels;
    private final PartCallCombiner partCalls;

    private volatile boolean closed;

    public BrokerGroupRpcClient(PeerProver prover, MonotonicScheduler timers) {
        partCalls = new PartCallCombiner(
                (address, request) -> call(address, AdminGrpc.getChangePartMethod(), request), timers);
        channels = prover.newPeerChannels(RESPONSE_BYTES_MAX);
    }

    @Override
    public CompletableFuture<Report> survey(String address, Survey survey) {
        return send(
                        address,
                        AdminGrpc.getSurveyBrokerGroupMethod(),
                        BrokerGroupRpcCodec.encode(survey),
                        response -> response.getStatus())
                .thenApply(BrokerGroupRpcCodec::decode);
    }

    @Override
    public CompletableFuture<PartHost.Response> changePart(String address, PartHost.Request request) {
        return partCalls
                .send(address, PartRpc.encode(request))
                .thenApply(response -> requireOk(response, response.getStatus()))
                .thenApply(PartRpc::decode);
    }

    @Override
    public CompletableFuture<TopicReport> describeTopic(String address, String topic) {
        return TopicReportRpc.ask(topic, request -> call(address, AdminGrpc.getDescribeTopicMethod(), request));
    }

    @Override
    public CompletableFuture<Void> prepareTopics(String address, TopicPreparation request) {
        var encoded = TopicPreparationRpc.encode(request);
        return send(address, AdminGrpc.getPrepareTopicsMethod(), encoded, response -> response.getStatus())
                .thenAccept(response -> {});
    }

    @Override
    public CompletableFuture<Map<String, BrokerError>> autoCreate(String address, String user, List<String> topics) {
        var request = RemoteMetadataLeader.autoCreateRequest(user, topics);
        return send(address, AdminGrpc.getAutoCreateTopicsMethod(), request, response -> response.getStatus())
                .thenApply(RemoteMetadataLeader::rejectionsOf);
    }

    @Override
    public CompletableFuture<List<ForwardedBatch.Result>> forward(String address, ForwardedBatch batch) {
        return send(
                        address,
                        AdminGrpc.getForwardOffsetsMethod(),
                        BrokerGroupRpcCodec.encode(batch),
                        response -> response.getStatus())
                .thenApply(BrokerGroupRpcCodec::decode);
    }

    @Override
    public CompletableFuture<BranchOutcome> executeBranchStep(String address, UUID target, BranchCommand step) {
        var request = BranchStepRequest.newBuilder()
                .setTargetUuid(target.toString())
                .setCommand(ByteString.copyFrom(step.encode()));
        return send(address, AdminGrpc.getExecuteBranchStepMethod(), request.build(), response -> response.getStatus())
                .thenApply(BrokerGroupRpcCodec::decode);
    }

    @Override
    public CompletableFuture<Void> recallCopies(String address, String topic, Recall recall) {
        var request = RecallCopiesRequest.newBuilder()
                .setTopic(topic)
                .setDueMillis(recall.dueMillis())
                .setRecallId(recall.id().toString())
                .setFingerprint(recall.fingerprint().toString());
        return send(address, AdminGrpc.getRecallCopiesMethod(), request.build(), response -> response.getStatus())
                .thenAccept(response -> {})
                .exceptionallyCompose(failure -> Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
                        ? CompletableFuture.completedFuture(null) // Too old to cancel copies.
                        : CompletableFuture.failedFuture(failure));
    }

    @Override
    public CompletableFuture<Optional<SettingsTable>> describeSettings(
            String address, Optional<SettingsVersion> known) {
        var request = DescribeSettingsRequest.newBuilder();
        known.map(ClusterSettingsConverter::toProto).ifPresent(request::setKnown);
        return poll(address, AdminGrpc.getDescribeSettingsMethod(), request.build())
                .thenApply(response ->
                        response.hasTable() ? Optional.of(response.getTable()) : Optional.<SettingsTable>empty())
                .exceptionallyCompose(failure -> Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
                        ? CompletableFuture.completedFuture(Optional.empty()) // Too old to have cluster settings.
                        : CompletableFuture.failedFuture(failure));
    }

    @Override
    public CompletableFuture<SettingsPage> listSettings(String address, SettingsQuery query) {
        var request = ListChangedSettingsRequest.newBuilder()
                .setKnownRevision(query.knownRevision())
                .setAfter(query.after())
                .setWithReserves(query.featureLevel() >= Feature.RESERVES.level())
                .setFeatureLevel(query.featureLevel());
        return poll(address, AdminGrpc.getListChangedSettingsMethod(), request.build())
                .thenApply(page -> new SettingsPage(
                        page.getRevision(), page.getFeatureLevel(), page.getCopiesList(), page.getNext()));
    }

    public CompletableFuture<ListTopicUsesResponse> listTopicUses(String address, ListTopicUsesRequest request) {
        return poll(address, AdminGrpc.getListTopicUsesMethod(), request);
    }

    CompletableFuture<DescribeTopicStartResponse> describeTopicStart(
            String address, DescribeTopicStartRequest request) {
        return send(address, AdminGrpc.getDescribeTopicStartMethod(), request, response -> response.getStatus());
    }

    /** After {@link #close}, the future never completes, so that a background task logs no failure at shutdown. */
    private <Q, A> CompletableFuture<A> poll(String address, MethodDescriptor<Q, A> method, Q request) {
        return call(address, method, request)
                .exceptionallyCompose(
                        failure -> closed ? new CompletableFuture<>() : CompletableFuture.failedFuture(failure));
    }

    private <Q, A> CompletableFuture<A> send(
            String address, MethodDescriptor<Q, A> method, Q request, Function<A, AdminStatus> statusOf) {
        return call(address, method, request).thenApply(response -> requireOk(response, statusOf.apply(response)));
    }

    /** A malformed address fails the future too. */
    private <Q, A> CompletableFuture<A> call(String address, MethodDescriptor<Q, A> method, Q request) {
        return CompletableFuture.completedFuture(address)
                .thenCompose(text -> channels.call(HostPort.parse(text).unresolved(), method, request, TIMEOUT));
    }

    private static <A> A requireOk(A response, AdminStatus status) {
        if (status.getCode() != AdminCode.ADMIN_CODE_OK) {
            throw new BrokerError(ErrorCode.HA_NOT_AVAILABLE, status.getMessage());
        }
        return response;
    }

    @Override
    public void close() {
        closed = true;
        channels.close();
    }
}
