package io.argosy.broker.leader.group.kafka;

import static io.argosy.broker.state.directory.BrokerGroupDirectory.NO_EPOCH;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.ErrorCode;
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
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.api.ProducerTransactionApi;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.ForwardedBatch;
import io.argosy.broker.leader.consume.ConsumeService;
import io.argosy.broker.leader.consume.CoordinatedGroups;
import io.argosy.broker.leader.consume.ProgressLog;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.group.pull.QueueAssignmentCoordinator.Assignment;
import io.argosy.broker.leader.session.ClientDescription.DepartureKind;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.leader.session.GroupSubscriptions;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.group.GroupGeneration.Profile;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.StoreGeneration;
import io.argosy.broker.state.restore.RestorePoints;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.raft.Membership;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link GroupCoordinatorApi} with one {@link RebalancingGroup} for each consumer group that has members, and
 * connects these to the log and to the {@link ClientRegistry}.
 *
 * <p>A consumer group reads a topic either with Kafka consumers or with others, because each side would overwrite the
 * offsets of the other. The side that comes second is rejected.
 */
public final class GroupCoordinator implements GroupCoordinatorApi, CoordinatedGroups {
    private static final long NOT_LEADING = -1;
    private static final int ID_PREFIX_CHARS_MAX = 255;

    /** Member IDs appear in logs and in a {@link ClientKey}. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[^ -~]");

    /** Kafka's console consumer makes up such a name and never returns, so no messages are kept for it. */
    private static final Pattern THROWAWAY_GROUP = Pattern.compile("console-consumer-\\d+");

    private final ProgressLog progress;
    private final ConsumeService.Dependencies dependencies;
    private final FeatureLevel features;
    private final ClientRegistry clients;
    private final BiConsumer<String, String> onUsed;
    private final ReconnectingConsumers reconnecting;
    private final GroupOffsets groupOffsets;
    private final UndoneMemberTracker undoneMembers = new UndoneMemberTracker();
    private final Map<String, RebalancingGroup> groups = new ConcurrentHashMap<>();

    /** The term whose members are loaded. */
    private volatile long term = NOT_LEADING;

    /** The coordinator epoch whose members are loaded. */
    private long epoch = NO_EPOCH;

    private final OffsetHost host;
    private volatile @Nullable BrokerGroupCluster cluster;
    private @Nullable OffsetForwarder forwarder;
    private long memberCount;

    /**
     * @param onUsed gets the user and the name when Kafka consumers are the only consumers of a consumer group
     * @param mayHaveOtherConsumers tells a new leader whether to expect a consumer group's RocketMQ or Argosy consumers
     */
    public GroupCoordinator(
            ProgressLog progress,
            FeatureLevel features,
            RestorePoints restorePoints,
            ProducerTransactionTable transactions,
            ClientRegistry clients,
            BiConsumer<String, String> onUsed,
            Predicate<String> mayHaveOtherConsumers) {
        this.progress = progress;
        this.dependencies = progress.dependencies();
        this.features = features;
        this.clients = clients;
        this.onUsed = onUsed;
        this.reconnecting = new ReconnectingConsumers(progress, mayHaveOtherConsumers);
        this.groupOffsets =
                new GroupOffsets(dependencies.topicAccess(), dependencies.groupTable(), restorePoints, transactions);
        this.host = new OffsetHost(this, clients);
    }

    /** Lets consumer groups read the topics of other broker groups. Call it before the first request. */
    public void connect(BrokerGroupCluster brokerGroups) {
        cluster = brokerGroups;
    }

    /** Returns empty if there is no other broker group. */
    private Optional<OffsetForwarder> forwarder() {
        BrokerGroupCluster others = cluster;
        if (forwarder == null && others != null && epoch != NO_EPOCH && !others.isAlone()) {
            forwarder = others.ownUuid()
                    .map(uuid -> new OffsetForwarder(
                            others, progress, groupOffsets, new ForwardedBatch.Stamp(uuid, epoch, term, 0)))
                    .orElse(null);
        }
        if (forwarder != null && forwarder.hasNewHostLeader()) {
            // A host keeps only the members that the first batch confirms.
            forwarder.syncMembers(groups.keySet());
        }
        return Optional.ofNullable(forwarder);
    }

    /** Serves the coordinator in another broker group. The future fails if the batch has no effect. Thread-safe. */
    public CompletableFuture<List<ForwardedBatch.Result>> execute(ForwardedBatch batch) {
        CompletableFuture<BrokerGroupCluster> leading = new CompletableFuture<>();
        var results = leading.thenCompose(others -> host.execute(batch, term, others));
        progress.runAsLeader(
                () -> {
                    syncLeadership();
                    leading.complete(Objects.requireNonNull(cluster));
                },
                () -> leading.completeExceptionally(BrokerError.retryLater("this replica is not the leader")));
        return results;
    }

    @Override
    public void join(CallContext context, JoinRequest request, GroupCompletion<JoinResult> completion) {
        List<String> topics = request.protocols().stream()
                .limit(1)
                .flatMap(protocol ->
                        ConsumerEncoding.subscribedTopics(request.protocolType(), protocol.metadata()).stream())
                .filter(topic -> groupOffsets.mayRead(context, topic))
                .toList();
        Profile profile = new Profile(
                context.identity().user(),
                request.clientName(),
                context.address(),
                request.sessionTimeoutMillis(),
                request.rebalanceTimeoutMillis(),
                request.protocols(),
                topics);
        String name = request.group();
        Consumer<RebalancingGroup> join = group -> {
            admitTopics(context, name, topics);
            group.join(request, profile, completion);
        };
        serve(
                context,
                name,
                completion,
                group -> forwarder()
                        .ifPresentOrElse(
                                hosts -> hosts.admit(
                                        context,
                                        name,
                                        topics,
                                        completion,
                                        () -> serve(context, name, completion, join)),
                                () -> join.accept(group)));
    }

    /** Throws unless a member may subscribe to the topics. */
    void admitTopics(Caller caller, String group, List<String> topics) {
        admit(caller, group, withoutSubscribed(group, topics), Reason.INCOMPATIBLE_PROTOCOL);
    }

    private List<String> withoutSubscribed(String group, Collection<String> topics) {
        Set<String> subscribed = topicsOf(group);
        return topics.stream().filter(topic -> !subscribed.contains(topic)).toList();
    }

    @Override
    public void sync(CallContext context, SyncRequest request, GroupCompletion<SyncResult> completion) {
        serve(context, request.membership().group(), completion, group -> group.sync(request, completion));
    }

    @Override
    public void heartbeat(CallContext context, Membership membership, GroupCompletion<EmptyResult> completion) {
        serve(context, membership.group(), completion, group -> {
            checkUndoneMember(context, membership, group);
            group.heartbeat(membership);
            completion.complete(EmptyResult.DONE);
        });
    }

    @Override
    public void leave(
            CallContext context,
            String name,
            List<MemberName> members,
            GroupCompletion<List<Optional<GroupError>>> completion) {
        serve(context, name, completion, group -> group.leave(members, completion));
    }

    @Override
    public void commit(
            CallContext context,
            Membership membership,
            Map<QueueName, CommittedOffset> offsets,
            GroupCompletion<Map<QueueName, BrokerError>> completion) {
        String name = membership.group();
        serve(context, name, completion, group -> {
            checkUndoneMember(context, membership, group);
            Optional<String> memberId = group.admitCommit(membership)
                    ? Optional.of(membership.member().memberId())
                    : Optional.empty();
            progress.chargeCommit(context, name, offsets);
            forwarder()
                    .ifPresentOrElse(
                            hosts -> hosts.commit(
                                    context,
                                    name,
                                    offsets,
                                    (own, part) -> commitHere(context, name, memberId, own, part),
                                    completion),
                            () -> commitHere(context, name, memberId, offsets, completion));
        });
    }

    void commitHere(
            Caller caller,
            String group,
            Optional<String> memberId,
            Map<QueueName, CommittedOffset> offsets,
            Completion<Map<QueueName, BrokerError>> completion) {
        GroupOffsets.CheckedCommit commit = admitOffsets(caller, group, memberId, offsets);
        progress.commit(commit.offsets(), completion, () -> completion.complete(commit.errors()));
    }

    /**
     * Checks the offsets of a transaction, and passes them on when earlier changes are applied. The action must propose them at
     * once, so that they precede the next generation, whose members would otherwise read the older offsets. Thread-safe.
     */
    public void admitStagedOffsets(
            Caller caller,
            Membership membership,
            Map<QueueName, CommittedOffset> offsets,
            GroupCompletion<?> completion,
            Consumer<GroupOffsets.CheckedCommit> action) {
        String name = membership.group();
        serve(caller, name, completion, group -> {
            checkUndoneMember(caller, membership, group);
            Optional<String> memberId = group.admitTransactionalCommit(membership)
                    ? Optional.of(membership.member().memberId())
                    : Optional.empty();
            var errors = transactionErrors(caller, Use.ACKNOWLEDGE, offsets.keySet());
            Map<QueueName, CommittedOffset> local = new LinkedHashMap<>(offsets);
            local.keySet().removeAll(errors.keySet());
            GroupOffsets.CheckedCommit commit = admitOffsets(caller, name, memberId, local);
            commit.errors().putAll(errors);
            progress.chargeCommit(caller, name, local);
            progress.unloadPositions(commit.offsets().keySet());
            progress.onCommit(earlier -> {
                if (earlier.isDone()) {
                    action.accept(commit);
                } else {
                    earlier.failRequest(completion);
                }
            });
        });
    }

    /** Returns why a transaction cannot use these queues. It is limited to this broker group. Thread-safe. */
    public Map<QueueName, BrokerError> transactionErrors(Caller caller, Use use, Set<QueueName> queues) {
        ClusterView view = clusterView();
        Map<String, Optional<BrokerError>> byTopic = new HashMap<>();
        Map<QueueName, BrokerError> errors = new HashMap<>();
        BrokerError unknown = GroupOffsets.noSuchQueue();
        for (QueueName queue : queues) {
            Optional<TopicView> topic = dependencies.topics().topic(queue.topic());
            byTopic.computeIfAbsent(
                            queue.topic(),
                            name -> groupOffsets
                                    .rejection(caller, use, name)
                                    .or(() -> foreignTopicError(name, view.locate(name, topic))))
                    .or(() -> topic.isPresent() && topic.get().hasQueue(queue.queueId())
                            ? Optional.empty()
                            : Optional.of(unknown))
                    .ifPresent(error -> errors.put(queue, error));
        }
        return errors;
    }

    private static Optional<BrokerError> foreignTopicError(String topic, ClusterView.Location location) {
        return location.error()
                .or(() -> location.peer()
                        .map(peer -> ProducerTransactionApi.foreignTopicError(
                                topic, peer.listing().name())));
    }

    private ClusterView clusterView() {
        return Optional.ofNullable(cluster).map(BrokerGroupCluster::view).orElse(ClusterView.ALONE);
    }

    /** Returns whether this broker group coordinates consumer groups and transactions. Thread-safe. */
    public boolean isCoordinatingBrokerGroup() {
        BrokerGroupCluster others = cluster;
        return (others == null || !others.hasRestoredDirectory())
                && dependencies.groupTable().coordinatorEpoch() != NO_EPOCH;
    }

    private GroupOffsets.CheckedCommit admitOffsets(
            Caller caller, String group, Optional<String> memberId, Map<QueueName, CommittedOffset> offsets) {
        GroupOffsets.CheckedCommit commit = groupOffsets.check(caller, group, offsets);
        if (!topicsOf(group).containsAll(commit.topics())) {
            admit(caller, group, withoutSubscribed(group, commit.topics()), Reason.UNKNOWN_MEMBER);
        }
        memberId.ifPresent(
                id -> clients.recordReceived(ClientKey.of(caller.identity(), id), countConsumed(commit.offsets())));
        return commit;
    }

    private int countConsumed(Map<GroupQueueKey, CommittedOffset> offsets) {
        long count = 0;
        for (var entry : offsets.entrySet()) {
            long offset = Math.max(0, entry.getValue().offset());
            long before = dependencies.groupTable().pullOffset(entry.getKey()).orElse(offset);
            count += Math.min(Integer.MAX_VALUE - count, Math.max(0, offset - before));
        }
        return (int) count;
    }

    @Override
    public void fetchCommitted(
            CallContext context, String name, Optional<Set<QueueName>> queues, GroupCompletion<Offsets> completion) {
        BrokerGroupCluster others = cluster;
        if (others == null || others.isAlone()) {
            serve(
                    context,
                    lookupAction(context, name),
                    name,
                    completion,
                    group -> lookUpHere(context, name, queues, completion));
            return;
        }
        var unused = others.survey()
                .thenAccept(view -> serve(
                        context,
                        lookupAction(context, name),
                        name,
                        completion,
                        group -> forwarder()
                                .ifPresentOrElse(
                                        hosts -> hosts.lookUp(
                                                view,
                                                context,
                                                name,
                                                queues,
                                                (own, part) -> lookUpHere(context, name, own, part),
                                                completion),
                                        completion::notLeader)));
    }

    Action lookupAction(Caller caller, String group) {
        return dependencies.topicAccess().authorizer().offsetLookupAction(caller, Resource.GROUP, group);
    }

    void lookUpHere(Caller caller, String group, Optional<Set<QueueName>> queues, Completion<Offsets> completion) {
        // A client expects to see a commit that it has sent before, even if it has not waited for the response.
        progress.onCommit(outcome -> {
            if (outcome.isDone()) {
                Runnable lookUp = () -> groupOffsets.lookUp(caller, group, queues, completion);
                progress.runAfterLeadershipConfirmed(completion, lookUp);
            } else {
                outcome.failRequest(completion);
            }
        });
    }

    @Override
    public CompletableFuture<Optional<Map<String, GroupGeneration>>> inspect(Optional<Set<String>> names) {
        var request = new Inspection(new CompletableFuture<>());
        progress.runAsLeader(request, () -> {
            syncLeadership();
            if (epoch == NO_EPOCH) {
                request.notLeader();
                return;
            }
            Map<String, GroupGeneration> found = new HashMap<>();
            names.map(Set::stream)
                    .orElseGet(
                            () -> Stream.concat(dependencies.groupTable().groups().stream(), groups.keySet().stream()))
                    .forEach(name -> {
                        RebalancingGroup active = groups.get(name);
                        if (active != null && active.isInUse()) {
                            found.put(name, active.description());
                        } else if (dependencies.groupTable().exists(name)) {
                            found.put(name, dependencies.groupTable().generation(name));
                        }
                    });
            progress.runAfterLeadershipConfirmed(request, () -> request.result.complete(Optional.of(found)));
        });
        return request.result;
    }

    private record Inspection(CompletableFuture<Optional<Map<String, GroupGeneration>>> result)
            implements PendingRequest {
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

    private void serve(Caller caller, String name, GroupCompletion<?> completion, Consumer<RebalancingGroup> action) {
        serve(caller, Action.SUBSCRIBE, name, completion, action);
    }

    private void serve(
            Caller caller,
            Action needed,
            String name,
            GroupCompletion<?> completion,
            Consumer<RebalancingGroup> action) {
        progress.runAsLeader(completion, () -> {
            syncLeadership();
            if (epoch == NO_EPOCH) {
                completion.notLeader();
                return;
            }
            try {
                authorize(caller, needed, name);
                action.accept(groups.computeIfAbsent(name, this::load));
            } catch (BrokerError error) {
                completion.reject(error);
            } catch (GroupError error) {
                // A deposed leader must not make a valid member give up its queues.
                progress.runAfterLeadershipConfirmed(completion, () -> completion.reject(error));
            }
            discardIfIdle(name);
        });
    }

    public void authorize(Caller caller, Action needed, String group) {
        features.disabledReason(Feature.KAFKA_PROTOCOL).ifPresent(reason -> {
            throw new BrokerError(ErrorCode.UNSUPPORTED, reason);
        });
        ResourceNames.kafkaGroupNameError(group)
                .or(() -> features.unsupportedGroupNameReason(group))
                .ifPresent(problem -> {
                    throw new BrokerError(ErrorCode.ILLEGAL_CONSUMER_GROUP, problem);
                });
        dependencies.topicAccess().authorizer().require(caller, needed, Resource.GROUP, group);
    }

    /** Checks a request that may create the consumer group, or use topics that its members do not subscribe to. */
    private void admit(Caller caller, String group, List<String> topics, Reason conflict) {
        dependencies.topicAccess().authorizeValidGroup(caller, group);
        if (topics.isEmpty()) {
            return;
        }
        GroupSubscriptions others = clients.subscriptionsOfNonKafkaClients(group);
        for (String name : topics) {
            if (others.subscribesTo(name)
                    || dependencies
                            .topics()
                            .topic(name)
                            .filter(topic -> progress.isBeingRead(group, topic)
                                    || (others.mightSubscribeTo(name)
                                            && dependencies.groupTable().hasProgress(group, topic.topicId())))
                            .isPresent()) {
                throw new GroupError(
                        conflict,
                        "consumer group " + group + " reads topic " + name
                                + " with RocketMQ or Argosy consumers: stop them first, or use another consumer group");
            }
        }
        if (others.isEmpty()) {
            reconnecting.requireNoneExpected(group, topics);
            onUsed.accept(caller.identity().user(), group);
        }
    }

    /** Records a member that a restore has removed, and rejects its later requests without a generation. */
    private void checkUndoneMember(Caller caller, Membership claimed, RebalancingGroup group) {
        // The restore of another broker group raises the coordinator epoch.
        if (epoch == BrokerGroupDirectory.FIRST_EPOCH
                && groupOffsets.restorePoints().firstIndexAfter(0).isEmpty()) {
            return;
        }
        long nowNanos = progress.loop().nanoTime();
        if (group.lacksMembersOf(claimed.generation())) {
            undoneMembers.add(caller, claimed.group(), nowNanos);
        } else if (claimed.generation() < 0 && undoneMembers.contains(caller, claimed.group(), nowNanos)) {
            throw group.unknownMember();
        }
    }

    private RebalancingGroup load(String name) {
        return new RebalancingGroup(
                name,
                dependencies.groupTable().generation(name),
                progress.loop(),
                dependencies.memory().accountFor(LeaderMemoryBudget.Category.SUBSCRIPTIONS),
                new GroupEnvironment(name));
    }

    private void discardIfIdle(String name) {
        groups.computeIfPresent(name, (same, group) -> group.isIdle() ? null : group);
    }

    @Override
    public void syncLeadership() {
        LeadershipView.View view = dependencies.leadership().view();
        long current = view.isLeader() ? view.term() : NOT_LEADING;
        // The epoch of a restored directory is about to end, and its members with it.
        boolean coordinates = view.isLeader() && (cluster == null || !cluster.hasRestoredDirectory());
        long currentEpoch = coordinates ? dependencies.groupTable().coordinatorEpoch() : NO_EPOCH;
        if (current == term && currentEpoch == epoch) {
            return;
        }

        for (RebalancingGroup group : groups.values()) {
            group.members().forEach(member -> clients.removeKafkaMember(keyOf(member), DepartureKind.NONE));
            group.close();
        }
        groups.clear();
        host.clear();
        forwarder = null;
        epoch = currentEpoch;
        if (view.isLeader() && current != term) {
            reconnecting.onElected();
        }
        if (coordinates) {
            // Sessions must expire even if no member ever contacts this leader.
            dependencies.groupTable().groups().stream()
                    .filter(name -> !dependencies
                            .groupTable()
                            .generation(name)
                            .members()
                            .isEmpty())
                    .forEach(name -> groups.put(name, load(name)));
        }
        term = current;
    }

    /** A session can outlast the registry's expiry, and a subscribed topic can be created without a rebalance. */
    @Override
    public void runMaintenance() {
        syncLeadership();
        groups.forEach((name, group) -> renew(name, group.members()));
        host.groups().forEach(name -> renew(name, host.generation(name).members()));
        forwarder().ifPresent(hosts -> hosts.syncMembers(groups.keySet()));
    }

    private void renew(String group, List<Member> members) {
        members.stream()
                .filter(member -> !clients.renewKafkaMember(keyOf(member)))
                .forEach(member -> register(group, member));
        protectUnreadMessages(group);
    }

    void protectUnreadMessages(String group) {
        if (!THROWAWAY_GROUP.matcher(group).matches()) {
            topicsOf(group)
                    .forEach(name -> dependencies
                            .topics()
                            .topic(name)
                            .ifPresent(topic -> progress.subscribe(group, topic.topicId())));
        }
    }

    @Override
    public boolean isInUse(String name) {
        RebalancingGroup group = groups.get(name);
        return group == null ? host.groups().contains(name) : group.isInUse();
    }

    @Override
    public boolean isConsuming(String group, String topic) {
        // Requests that have waited for the election arrive before the members are loaded.
        return term == dependencies.leadership().view().term()
                ? topicsOf(group).contains(topic)
                : dependencies.groupTable().generation(group).members().stream()
                        .anyMatch(member -> member.profile().topics().contains(topic));
    }

    private Set<String> topicsOf(String name) {
        RebalancingGroup group = groups.get(name);
        return group == null ? host.topics(name) : group.topics();
    }

    /** Lists the stored members' queues in this broker group, sorted by topic and member. Thread-safe. */
    public List<Assignment> assignments(String group) {
        GroupGeneration generation = host.groups().contains(group)
                ? host.generation(group)
                : dependencies.groupTable().generation(group);
        ClusterView view = clusterView();
        List<Assignment> assignments = new ArrayList<>();
        for (Member member : generation.members()) {
            Map<String, BitSet> queues = ConsumerEncoding.assignedQueues(
                    generation.protocolType(), member.assignment(), dependencies.topics());
            member.profile().topics().stream()
                    .filter(topic -> view.locate(topic, dependencies.topics().topic(topic))
                            .peer()
                            .isEmpty())
                    .forEach(topic -> assignments.add(
                            new Assignment(topic, member.id(), queues.getOrDefault(topic, new BitSet()))));
        }
        assignments.sort(Comparator.comparing(Assignment::topic).thenComparing(Assignment::member));
        return assignments;
    }

    void register(String group, Member member) {
        clients.putKafkaMember(
                keyOf(member),
                group,
                member.profile().address(),
                member.profile().topics());
    }

    static String keyOf(Member member) {
        return ClientKey.of(member.profile().user(), member.id());
    }

    private final class GroupEnvironment implements RebalancingGroup.Environment {
        private final String name;

        GroupEnvironment(String name) {
            this.name = name;
        }

        @Override
        public String newMemberId(String prefix) {
            String shortened = prefix.substring(0, Math.min(prefix.length(), ID_PREFIX_CHARS_MAX));
            return UNPRINTABLE.matcher(shortened).replaceAll("_") + "-"
                    + new UUID(dependencies.clock().millis(), (term << 32) + ++memberCount);
        }

        @Override
        public void store(GroupGeneration generation, Consumer<Boolean> listener) {
            StoreGeneration command = new StoreGeneration(dependencies.clock().millis(), term, name, generation, epoch);
            protectUnreadMessages(name);
            progress.onCommit(earlier -> {
                if (earlier.isDone()) {

                    dependencies
                            .proposer()
                            .propose(
                                    command,
                                    Boolean.class,
                                    outcome -> progress.loop().execute(() -> {
                                        if (outcome.isDone()) {
                                            chargeMembers(command);
                                        }
                                        forwarder().ifPresent(hosts -> hosts.sendMembers(name));
                                        listener.accept(outcome instanceof Outcome.Done<Boolean> done && done.result());
                                    }));
                } else {
                    listener.accept(false);
                }
            });
        }

        private void chargeMembers(StoreGeneration command) {
            List<Member> members = command.generation().members();
            int bytes = LogWriteMeter.ENTRY_BYTES + command.encode().remaining();
            for (Member member : members) {
                dependencies
                        .topicAccess()
                        .logWrites()
                        .charge(member.profile().user(), LogWriteMeter.Kind.GENERATIONS, bytes / members.size());
            }
        }

        @Override
        public void onJoined(Member member) {
            register(name, member);
        }

        @Override
        public void onRemoved(Member member, boolean timedOut) {
            clients.removeKafkaMember(keyOf(member), timedOut ? DepartureKind.DISCONNECTED : DepartureKind.GRACEFUL);
        }

        @Override
        public void onIdle() {
            discardIfIdle(name);
        }
    }
}
