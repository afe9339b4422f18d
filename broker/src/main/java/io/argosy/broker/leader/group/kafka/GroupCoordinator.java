package io.argosy.broker.leader.group.kafka;

import static io.argosy.broker.state.directory.BrokerGroupDirectory.NO_EPOCH;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.GroupCompletion;
import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.api.GroupCoordinatorApi.JoinRequest;
import io.argosy.broker.api.GroupCoordinatorApi.JoinResult;
import io.argosy.broker.api.GroupCoordinatorApi.MemberName;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.GroupCoordinatorApi.SyncRequest;
import io.argosy.broker.api.GroupCoordinatorApi.SyncResult;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.GroupError.Reason;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.api.ShareGroupApi;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ForwardedBatch;
import io.argosy.broker.leader.group.ConsumerGroupRegistry;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.leader.group.pull.QueueAssignmentCoordinator.Assignment;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Profile;
import io.argosy.broker.state.offsetcopy.OffsetCopyTable;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Implements {@link GroupCoordinatorApi} with one {@link KafkaGroup} for each consumer group that has members. It handles the requests
 * about membership, and passes those about offsets to {@link OffsetRequests}.
 */
public final class GroupCoordinator implements GroupCoordinatorApi {

    private final ProgressLog progress;
    private final LeaseContext context;
    private final GroupOffsets groupOffsets;
    private final KafkaMembership members;
    private final Map<String, KafkaGroup<?>> groups;
    private final LocalOffsetService local;
    private final OffsetHost host;
    private final ActiveGroups active;
    private final OffsetRequests offsetRequests;
    private final ShareHost shareHost;
    private final ShareGroupApi shareGroups;

    public GroupCoordinator(
            ProgressLog progress,
            GroupOffsets groupOffsets,
            KafkaMembership members,
            ConsumerGroupRegistry registry,
            ClientRegistry clients,
            OffsetCopyTable copyTable,
            ConsumerMetadataReplicator records) {
        this.progress = progress;
        this.context = progress.context();
        this.groupOffsets = groupOffsets;
        this.members = members;
        this.groups = members.groups;
        var changes = new OffsetChangeNotifier(groupOffsets, registry, context.leadership());
        this.local = new LocalOffsetService(progress, groupOffsets, members, registry, clients, changes);
        this.shareHost = new ShareHost(progress, groupOffsets, registry);
        this.host = new OffsetHost(local, members, shareHost);
        this.active = new ActiveGroups(local, copyTable);
        this.offsetRequests = new OffsetRequests(active, local);
        this.shareGroups =
                new ShareGroupCoordinator(new ShareGroupStart.Dependencies(active, local, shareHost, records));
    }

    public ShareGroupApi shareGroups() {
        return shareGroups;
    }

    public ShareHost shareHost() {
        return shareHost;
    }

    public GroupOffsets offsets() {
        return groupOffsets;
    }

    public OffsetChangeNotifier offsetChanges() {
        return local.changes();
    }

    /** Serves the coordinator or a host in another broker group. The future fails if the batch has no effect. Thread-safe. */
    public CompletableFuture<List<ForwardedBatch.Result>> execute(ForwardedBatch batch) {
        CompletableFuture<BrokerGroupCluster> leading = new CompletableFuture<>();
        var results = leading.thenCompose(
                others -> batch.isChangeNotice() ? suspendCopy(batch) : host.execute(batch, members.term, others));
        progress.subscriptions()
                .executeAsLeader(
                        () -> {
                            active.syncLeadership();
                            leading.complete(active.cluster().orElseThrow());
                        },
                        () -> leading.completeExceptionally(BrokerError.retryLater("this replica is not the leader")));
        return results;
    }

    private CompletableFuture<List<ForwardedBatch.Result>> suspendCopy(ForwardedBatch notice) {
        OffsetForwarder hosts = active.forwarder()
                .orElseThrow(() -> BrokerError.retryLater("this broker group is not the coordinator"));
        String group = notice.operations().get(0).group();
        return hosts.copies().of(notice.host()).suspend(group).thenApply(List::of);
    }

    @Override
    public void join(CallContext caller, JoinRequest request, GroupCompletion<JoinResult> completion) {
        List<String> topics = request.protocols().stream()
                .limit(1)
                .flatMap(protocol ->
                        ConsumerEncoding.subscribedTopics(request.protocolType(), protocol.metadata()).stream())
                .filter(topic -> groupOffsets.mayRead(caller, topic))
                .toList();
        Profile profile = new Profile(
                caller.identity().user(),
                request.clientName(),
                caller.address(),
                request.sessionTimeoutMillis(),
                request.rebalanceTimeoutMillis(),
                request.protocols(),
                topics);
        String name = request.group();
        active.serve(
                caller,
                name,
                completion,
                any -> admit(
                        caller,
                        name,
                        topics,
                        completion,
                        group -> active.switchTo(RebalancingGroup.class, group, active::newRebalancingGroup)
                                .join(request, profile, completion)));
    }

    /** Runs the action once all hosts have admitted Kafka consumers to the topics. Call it within {@link ActiveGroups#serve}. */
    private void admit(
            Caller caller,
            String name,
            List<String> topics,
            GroupCompletion<?> completion,
            Consumer<KafkaGroup<?>> action) {
        Consumer<KafkaGroup<?>> admitHere = group -> {
            if (active.shareMembers.hasMembers(name)) {
                throw group.error(
                        Reason.INCOMPATIBLE_PROTOCOL, "has share consumers: stop them first, or use another group.id");
            }
            local.admitTopics(caller, name, topics);
            new SharePeers(active, local).unmarkShareGroup(caller, name);
            action.accept(group);
        };
        active.forwarder()
                .ifPresentOrElse(
                        hosts -> {
                            var _ = hosts.checkAdmission(caller, name, topics)
                                    .thenAccept(error -> active.serve(caller, name, completion, group -> {
                                        if (error.isPresent()) {
                                            throw error.get();
                                        }
                                        admitHere.accept(group);
                                    }));
                        },
                        () -> admitHere.accept(Objects.requireNonNull(groups.get(name))));
    }

    /** Returns the consumer group for a request that only its members may send. */
    private <G extends KafkaGroup<?>> G requireProtocol(Class<G> protocol, KafkaGroup<?> group) {
        if (!protocol.isInstance(group)) {
            throw group.unknownMember();
        }
        return protocol.cast(group);
    }

    @Override
    public void reconcile(CallContext caller, ReconcileRequest request, GroupCompletion<ReconcileResult> completion) {
        Membership membership = request.membership();
        boolean joins = membership.generation() == JOIN_EPOCH;
        Consumer<KafkaGroup<?>> heartbeat = group -> (joins
                        ? active.switchTo(ReconcilingGroup.class, group, active::newReconcilingGroup)
                        : requireProtocol(ReconcilingGroup.class, group))
                .heartbeat(caller, request, completion);
        active.serve(caller, membership.group(), completion, group -> {
            groupOffsets
                    .features()
                    .disabledReason(Feature.KAFKA_CONSUMER_PROTOCOL)
                    .ifPresent(reason -> {
                        throw new GroupError(Reason.UNSUPPORTED_PROTOCOL, reason);
                    });
            if (membership.generation() > JOIN_EPOCH) {
                active.checkUndoneMember(caller, membership, group);
            }
            List<String> topics = new ArrayList<>();
            for (String topic : membership.generation() < 0
                    ? List.<String>of()
                    : request.topics().orElse(List.of())) {
                if (groupOffsets.mayRead(caller, topic)) {
                    topics.add(topic);
                } else if (ResourceNames.topicNameError(topic).isEmpty()) {
                    throw new GroupError(Reason.FORBIDDEN_TOPIC, "this user may not subscribe to topic " + topic);
                }
            }
            // A member's session must not depend on the hosts of the topics that it already reads.
            topics.removeIf(topic -> !joins && group.topics().contains(topic));
            if (joins || !topics.isEmpty()) {
                admit(caller, group.name, topics, completion, heartbeat);
            } else {
                heartbeat.accept(group);
            }
        });
    }

    @Override
    public boolean hasReconcilingMember(Caller caller, String clientName) {
        return members.hasReconcilingMember(caller.identity().user(), clientName);
    }

    @Override
    public void sync(CallContext caller, SyncRequest request, GroupCompletion<SyncResult> completion) {
        Runnable sync = () -> active.serve(
                caller,
                request.membership().group(),
                completion,
                group -> requireProtocol(RebalancingGroup.class, group).sync(request, completion));
        BrokerGroupCluster others = active.cluster().orElse(null);
        if (request.assignments().isEmpty() || others == null || others.isAlone()) {
            sync.run();
        } else {
            // An outdated view would withhold the partitions of a new topic, or assign those of a failed host.
            var _ = others.survey().thenRun(sync);
        }
    }

    @Override
    public void heartbeat(CallContext caller, Membership membership, GroupCompletion<EmptyResult> completion) {
        active.serve(caller, membership.group(), completion, group -> {
            active.checkUndoneMember(caller, membership, group);
            requireProtocol(RebalancingGroup.class, group).heartbeat(membership);
            completion.complete(EmptyResult.DONE);
        });
    }

    @Override
    public void leave(
            CallContext caller,
            String name,
            List<MemberName> leaving,
            GroupCompletion<List<Optional<GroupError>>> completion) {
        active.serve(caller, name, completion, group -> group.leave(leaving, completion));
    }

    @Override
    public void commit(
            CallContext caller,
            Membership membership,
            Map<PartitionName, CommittedOffset> offsets,
            Map<String, UUID> topicUuids,
            GroupCompletion<Map<PartitionName, BrokerError>> completion) {
        offsetRequests.commit(caller, membership, offsets, topicUuids, completion);
    }

    /**
     * Checks the offsets of a transaction, and stages those of other broker groups. Thread-safe.
     *
     * @param join see {@link ForwardedBatch.Operation}
     * @param action gets this broker group's offsets when earlier changes are applied. It must propose them at once, so that they
     *     precede the next generation, whose members would otherwise read the older offsets
     */
    public void stageOffsets(
            Caller caller,
            Membership membership,
            Map<PartitionName, CommittedOffset> offsets,
            BranchCommand join,
            BiConsumer<GroupOffsets.CheckedCommit, Completion<Map<PartitionName, BrokerError>>> action,
            GroupCompletion<Map<PartitionName, BrokerError>> completion) {
        offsetRequests.stage(caller, membership, offsets, join, action, completion);
    }

    /** Sets what opens the branch for the offsets that another broker group stages here. Its future must not fail. */
    public void setJoiner(Function<BranchCommand, CompletableFuture<?>> joiner) {
        host.joiner = joiner;
    }

    /** Returns whether this broker group coordinates consumer groups and transactions. Thread-safe. */
    public boolean isCoordinatingBrokerGroup() {
        return active.coordinatorEpoch() != NO_EPOCH;
    }

    @Override
    public void fetchCommitted(
            CallContext caller, String name, Optional<Set<PartitionName>> queues, GroupCompletion<Offsets> completion) {
        offsetRequests.lookUp(caller, name, queues, completion);
    }

    @Override
    public CompletableFuture<Optional<Map<String, GroupGeneration>>> inspect(Optional<Set<String>> names) {
        var request = new Inspection<Map<String, GroupGeneration>>(new CompletableFuture<>());
        progress.runAsLeader(request, () -> {
            active.syncLeadership();
            if (active.epoch() == NO_EPOCH) {
                request.notLeader();
                return;
            }
            Map<String, GroupGeneration> found = new HashMap<>();
            names.map(Set::stream)
                    .orElseGet(() -> Stream.concat(context.groupTable().groups().stream(), groups.keySet().stream()))
                    .forEach(name -> {
                        KafkaGroup<?> active = groups.get(name);
                        if (active != null && active.isInUse()) {
                            found.put(name, active.description());
                        } else if (context.groupTable().exists(name)) {
                            found.put(name, context.groupTable().generation(name));
                        }
                    });
            progress.runAfterLeadershipConfirmed(request, () -> request.result.complete(Optional.of(found)));
        });
        return request.result;
    }

    @Override
    public CompletableFuture<Map<String, Set<String>>> inspectOffsetCopies(Set<String> names) {
        var request = new Inspection<Map<String, Set<String>>>(new CompletableFuture<>());
        progress.runAsLeader(request, () -> {
            active.syncLeadership();
            request.result.complete(
                    active.forwarder().map(hosts -> hosts.copies().findGroups(names)));
        });
        return request.result.thenApply(found -> found.orElse(Map.of()));
    }

    private record Inspection<T>(CompletableFuture<Optional<T>> result) implements PendingRequest {
        @Override
        public void reject(BrokerError error) {
            result.completeExceptionally(error);
        }

        @Override
        public void notLeader() {
            result.complete(Optional.empty());
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void onCancel(Runnable action) {}
    }

    /** Loads or discards the members if the leadership has changed. Event loop only. */
    public void syncLeadership() {
        active.syncLeadership();
    }

    /** Call it every few seconds, on the event loop. */
    public void runMaintenance() {
        active.syncLeadership();
        members.renewAll();
        active.shareMembers.expire(progress.loop().nanoTime());
        active.forwarder().ifPresent(hosts -> hosts.syncMembers(groups.keySet()));
    }

    /** Lists the stored members' queues in this broker group, sorted by topic and member. Thread-safe. */
    public List<Assignment> assignments(String group) {
        return members.assignments(group, groupOffsets.locator(groupOffsets.clusterView()));
    }
}
