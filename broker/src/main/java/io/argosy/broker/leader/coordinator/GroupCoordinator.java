package io.argosy.broker.leader.coordinator;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Caller;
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
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.consume.ConsumeService;
import io.argosy.broker.leader.consume.CoordinatedGroups;
import io.argosy.broker.leader.consume.ProgressLog;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.session.ClientDescription.DepartureKind;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.leader.session.GroupSubscriptions;
import io.argosy.broker.leader.share.QueueAssignmentCoordinator.Assignment;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.group.GroupGeneration.Profile;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.StoreGeneration;
import io.argosy.raft.Membership;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
    private final Map<String, RebalancingGroup> groups = new ConcurrentHashMap<>();

    /** The term whose members are loaded. */
    private volatile long term = NOT_LEADING;

    private long memberCount;

    /**
     * @param onUsed gets the user and the name when Kafka consumers are the only consumers of a consumer group
     * @param mayHaveOtherConsumers tells a new leader whether to expect a consumer group's RocketMQ or Argosy consumers
     */
    public GroupCoordinator(
            ProgressLog progress,
            FeatureLevel features,
            ClientRegistry clients,
            BiConsumer<String, String> onUsed,
            Predicate<String> mayHaveOtherConsumers) {
        this.progress = progress;
        this.dependencies = progress.dependencies();
        this.features = features;
        this.clients = clients;
        this.onUsed = onUsed;
        this.reconnecting = new ReconnectingConsumers(progress, mayHaveOtherConsumers);
        this.groupOffsets = new GroupOffsets(dependencies.topicAccess(), dependencies.groupTable());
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
        serve(context, request.group(), completion, group -> {
            List<String> added = topics.stream()
                    .filter(topic -> !group.topics().contains(topic))
                    .toList();
            admit(context, request.group(), added, Reason.INCOMPATIBLE_PROTOCOL);
            group.join(request, profile, completion);
        });
    }

    @Override
    public void sync(CallContext context, SyncRequest request, GroupCompletion<SyncResult> completion) {
        serve(context, request.membership().group(), completion, group -> group.sync(request, completion));
    }

    @Override
    public void heartbeat(CallContext context, Membership membership, GroupCompletion<EmptyResult> completion) {
        serve(context, membership.group(), completion, group -> {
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
            boolean isMember = group.admitCommit(membership);
            GroupOffsets.CheckedCommit commit = groupOffsets.check(context, name, offsets);
            if (!group.topics().containsAll(commit.topics())) {
                admit(
                        context,
                        name,
                        commit.topics().stream()
                                .filter(topic -> !group.topics().contains(topic))
                                .toList(),
                        Reason.UNKNOWN_MEMBER);
            }
            if (isMember) {
                clients.recordReceived(
                        ClientKey.of(context.identity(), membership.member().memberId()),
                        countConsumed(commit.offsets()));
            }
            progress.commit(commit.offsets(), completion, () -> completion.complete(commit.errors()));
        });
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
        Runnable lookUp = () -> groupOffsets.lookUp(context, name, queues, completion);
        // A client expects to see a commit that it has sent before, even if it has not waited for the response.
        serve(
                context,
                dependencies.topicAccess().authorizer().offsetLookupAction(context, Resource.GROUP, name),
                name,
                completion,
                group -> progress.onCommit(outcome -> {
                    if (outcome.isDone()) {
                        progress.runAfterLeadershipConfirmed(completion, lookUp);
                    } else {
                        outcome.failRequest(completion);
                    }
                }));
    }

    @Override
    public CompletableFuture<Optional<Map<String, GroupGeneration>>> inspect(Optional<Set<String>> names) {
        var request = new Inspection(new CompletableFuture<>());
        progress.runAsLeader(request, () -> {
            syncLeadership();
            if (term == NOT_LEADING) {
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
            if (term == NOT_LEADING) {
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

    private void authorize(Caller caller, Action needed, String group) {
        features.disabledReason(Feature.KAFKA_PROTOCOL).ifPresent(reason -> {
            throw new BrokerError(ErrorCode.UNSUPPORTED, reason);
        });
        ResourceNames.groupNameError(group).ifPresent(problem -> {
            throw new BrokerError(ErrorCode.ILLEGAL_CONSUMER_GROUP, problem);
        });
        dependencies.topicAccess().authorizer().require(caller, needed, Resource.GROUP, group);
    }

    /** Checks a request that may create the consumer group, or use topics that its members do not subscribe to. */
    private void admit(Caller caller, String group, List<String> topics, Reason conflict) {
        dependencies.topicAccess().authorizeGroup(caller, group);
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
        if (current == term) {
            return;
        }

        for (RebalancingGroup group : groups.values()) {
            group.members().forEach(member -> clients.removeKafkaMember(keyOf(member), DepartureKind.NONE));
            group.close();
        }
        groups.clear();
        if (view.isLeader()) {
            reconnecting.onElected();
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
        groups.forEach((name, group) -> {
            group.members().stream()
                    .filter(member -> !clients.renewKafkaMember(keyOf(member)))
                    .forEach(member -> register(name, member));
            protectUnreadMessages(name);
        });
    }

    private void protectUnreadMessages(String group) {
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
        return group != null && group.isInUse();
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
        return group == null ? Set.of() : group.topics();
    }

    /** Lists the stored members' queues in each of their topics, sorted by topic and member. Thread-safe. */
    public List<Assignment> assignments(String group) {
        GroupGeneration generation = dependencies.groupTable().generation(group);
        List<Assignment> assignments = new ArrayList<>();
        for (Member member : generation.members()) {
            Map<String, BitSet> queues = ConsumerEncoding.assignedQueues(
                    generation.protocolType(), member.assignment(), dependencies.topics());
            member.profile()
                    .topics()
                    .forEach(topic -> assignments.add(
                            new Assignment(topic, member.id(), queues.getOrDefault(topic, new BitSet()))));
        }
        assignments.sort(Comparator.comparing(Assignment::topic).thenComparing(Assignment::member));
        return assignments;
    }

    private void register(String group, Member member) {
        clients.putKafkaMember(
                keyOf(member),
                group,
                member.profile().address(),
                member.profile().topics());
    }

    private static String keyOf(Member member) {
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
            StoreGeneration command = new StoreGeneration(dependencies.clock().millis(), term, name, generation);
            protectUnreadMessages(name);
            progress.onCommit(earlier -> {
                if (earlier.isDone()) {
                    dependencies
                            .proposer()
                            .propose(
                                    command,
                                    Boolean.class,
                                    outcome -> progress.loop()
                                            .execute(() -> listener.accept(
                                                    outcome instanceof Outcome.Done<Boolean> done && done.result())));
                } else {
                    listener.accept(false);
                }
            });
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
