package io.argosy.broker.leader.group.remoting;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupMembershipApi;
import io.argosy.broker.api.GroupMembershipApi.WatchRequest;
import io.argosy.broker.api.GroupMembershipApi.WatchResult;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.proto.v1.SoughtPlaces;
import io.argosy.server.listener.ByteBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Tracks, on the leader, the consumer group members that use RocketMQ's remoting protocol. Each such consumer computes
 * its own queues from a member list. Members that split queues ({@link QueueSharingMembers}) must therefore see the
 * same list.
 *
 * <p>Members long-poll for changes of that list. A member is alive during its poll, and for {@link #IDLE_TIMEOUT}
 * afterwards. Any thread may call the public methods; all other code runs on the timer thread.
 */
public final class RemotingGroupCoordinator implements GroupMembershipApi {

    /** How long a member stays in its consumer group after its last long poll for membership changes has ended. */
    static final Duration IDLE_TIMEOUT = Duration.ofSeconds(5);

    /** How long a new leader waits for the consumer group members of the previous leader to reconnect. */
    static final Duration GRACE_PERIOD = Duration.ofSeconds(5);

    /** The maximum number of pending long polls for membership changes. Each member has one per replica. */
    private static final int WATCHES_MAX = 50_000;

    /** To bound memory, a connection counts again per {@link #CHARS_PER_QUOTA_UNIT} characters of IDs and address. */
    static final int CONNECTIONS_MAX = 50_000;

    private static final int CHARS_PER_QUOTA_UNIT = 512;

    /** Starts the connection ID of a member that others list but that has not reconnected since a leader change. */
    private static final String PLACEHOLDER_CONNECTION_ID_PREFIX = "earlier ";

    private static final long RESPONSE_MARGIN_NANOS = Duration.ofMillis(500).toNanos();

    private final TopicAccessChecker topicAccess;
    private final LeadershipView leadership;
    private final MonotonicScheduler timers;

    private final Map<String, Group> groups = new HashMap<>();
    private final RemotingGroupRegistry registry;
    private final ByteBudget watchQuota;
    private final ByteBudget connectionQuota = new ByteBudget(CONNECTIONS_MAX, 0);

    private boolean leading;
    private long term;
    private long reconnectGraceEndNanos;

    public RemotingGroupCoordinator(
            TopicAccessChecker topicAccess, LeadershipView leadership, MonotonicScheduler timers) {
        this(topicAccess, leadership, timers, WATCHES_MAX);
    }

    RemotingGroupCoordinator(
            TopicAccessChecker topicAccess, LeadershipView leadership, MonotonicScheduler timers, int waitingMax) {
        this.watchQuota = new ByteBudget(waitingMax, 0);
        this.topicAccess = topicAccess;
        this.leadership = leadership;
        this.timers = timers;
        this.registry = new RemotingGroupRegistry(timers);
        leadership.onChange(() -> execute(this::syncLeadership));
    }

    private void execute(Runnable action) {
        var _ = timers.schedule(0, action);
    }

    /** Returns a thread-safe view of the consumer groups and their members. */
    public RemotingGroupRegistry registry() {
        return registry;
    }

    @Override
    public void watch(CallContext context, WatchRequest request, Completion<WatchResult> completion) {
        watch(context, request, completion, () -> {});
    }

    /**
     * Starts a long poll for changes to a consumer group's members.
     *
     * @param onAdmitted runs on the timer thread before the response, if the caller is admitted as a member
     */
    public void watch(
            CallContext context, WatchRequest request, Completion<WatchResult> completion, Runnable onAdmitted) {
        String group = topicAccess.authorizeGroup(context, request.group());
        // Check the permission for each topic, because joining affects other clients. Once a remoting consumer has
        // joined, members of the consumer group that use other protocols may no longer read its topics.
        request.topics()
                .forEach(topic -> topicAccess.findAuthorizedTopic(context, TopicAccessChecker.Use.ACKNOWLEDGE, topic));
        execute(() -> handleWatch(context, group, request, completion, onAdmitted));
    }

    /**
     * Tells each remoting consumer of the consumer group, once, that an operator has reset the offsets. These consumers
     * track their read positions themselves, so they would not notice otherwise.
     *
     * @param offsets the new offsets by queue ID
     */
    public void notifyOffsetReset(String group, String topic, Map<Integer, Long> offsets) {
        SoughtPlaces reset =
                SoughtPlaces.newBuilder().setTopic(topic).putAllOffsets(offsets).build();
        execute(() -> Optional.ofNullable(groups.get(group)).ifPresent(known -> known.onOffsetReset(reset)));
    }

    private void handleWatch(
            CallContext context,
            String name,
            WatchRequest request,
            Completion<WatchResult> completion,
            Runnable onAdmitted) {
        syncLeadership();
        if (!leading) {
            completion.notLeader();
            return;
        }
        String user = context.identity().user();
        Group existing = groups.get(name);
        boolean joins = !request.member().isEmpty()
                && (existing == null || !existing.connections.containsKey(request.connectionId()));
        if (watchQuota.forUser(user).isFull()
                || (joins && connectionQuota.forUser(user).isFull())) {
            completion.reject(new BrokerError(
                    ErrorCode.TOO_MANY_REQUESTS,
                    "the broker group has reached its maximum number of remoting consumers, or this user's share of"
                            + " that number: close some"));
            return;
        }
        if (request.member().isEmpty() && !groups.containsKey(name) && timers.nanoTime() - reconnectGraceEndNanos < 0) {
            // Return an error instead of an incomplete member list. A consumer keeps its queues after an error, but
            // stops reading if it is missing from the list.
            completion.reject(new BrokerError(
                    ErrorCode.HA_NOT_AVAILABLE, "the new leader does not know the members yet; try again"));
            return;
        }
        Group group = groups.computeIfAbsent(name, Group::new);
        if (request.member().isEmpty()
                && group.membership.hasMultipleMemberSets()
                && group.membership.memberIdOf(context.uniqueClientKey()).isEmpty()) {
            // It is not known yet with which members the caller shares queues. Return an error, after which the client
            // keeps its queues; a wrong member list would make it drop them.
            completion.reject(new BrokerError(
                    ErrorCode.HA_NOT_AVAILABLE, "the consumer has not sent a heartbeat yet; try again"));
            return;
        }
        if (!request.member().isEmpty()) {
            onAdmitted.run();
        }
        RemotingGroupMember caller = RemotingGroupMember.of(context.uniqueClientKey(), request);
        if (timers.nanoTime() - reconnectGraceEndNanos < 0) {
            request.knownMembers().forEach(id -> group.addPlaceholderMember(user, caller.placeholder(id)));
        }
        long leftNanos = context.deadlineNanos() - timers.nanoTime() - RESPONSE_MARGIN_NANOS;
        long waitNanos = request.waitMax().toNanos();
        group.onWatch(user, caller, request, Math.max(0, Math.min(leftNanos, waitNanos)), completion);
    }

    private void syncLeadership() {
        LeadershipView.View view = leadership.view();
        if (view.isLeader() == leading && (!leading || view.term() == term)) {
            return;
        }
        leading = view.isLeader();
        term = view.term();
        reconnectGraceEndNanos = timers.nanoTime() + GRACE_PERIOD.toNanos();
        List<Group> ended = List.copyOf(groups.values());
        groups.clear();
        registry.clear();
        ended.forEach(Group::releaseConnectionsAndWatches);
    }

    /** One connection of a member, which exists during its long polls and in the short gaps between them. */
    private static final class MemberConnection {
        final String member;
        final RemotingGroupMember details;
        MonotonicScheduler.Handle expiryTimer = () -> {};

        private final ByteBudget userBudget;
        private final int quotaUnits;

        /** Counts the connection toward its user's connection limit, until {@link #release}. */
        MemberConnection(String connection, RemotingGroupMember details, ByteBudget userBudget) {
            this.member = details.id();
            this.details = details;
            this.userBudget = userBudget;
            this.quotaUnits = 1
                    + (connection.length() + member.length() + details.address().length()) / CHARS_PER_QUOTA_UNIT;
            userBudget.forceReserve(quotaUnits);
        }

        void release() {
            expiryTimer.cancel();
            userBudget.release(quotaUnits);
        }
    }

    /** A long poll that waits for a change of a consumer group's members. Compared by identity. */
    private static final class PendingWatch {
        final String connection;
        /** The caller's member ID, which selects the member list to return; empty if the caller is unknown. */
        final String caller;

        final List<String> knownMembers;
        final Completion<WatchResult> completion;
        final ByteBudget userBudget;
        MonotonicScheduler.Handle expiryTimer = () -> {};

        PendingWatch(
                String connection,
                String caller,
                List<String> knownMembers,
                Completion<WatchResult> completion,
                ByteBudget userBudget) {
            this.userBudget = userBudget;
            this.caller = caller;
            this.connection = connection;
            this.knownMembers = knownMembers;
            this.completion = completion;
        }
    }

    private final class Group {

        private final String name;
        /** The member connections, by connection ID. */
        private final Map<String, MemberConnection> connections = new HashMap<>();

        private final Set<PendingWatch> watches = new HashSet<>();

        private GroupMembership membership = GroupMembership.EMPTY;

        /** The offset resets that have not been delivered yet, by member ID. */
        private final Map<String, List<SoughtPlaces>> pendingOffsetResets = new HashMap<>();

        Group(String name) {
            this.name = name;
        }

        /** Stands in for a member of the previous leader until it reconnects or the {@link #GRACE_PERIOD} ends. */
        void addPlaceholderMember(String user, RemotingGroupMember member) {
            ByteBudget share = connectionQuota.forUser(user);
            String connection = PLACEHOLDER_CONNECTION_ID_PREFIX + member.id();
            // Add no placeholder members on the word of a broadcasting consumer. Leaders of older versions told such a
            // consumer about the whole consumer group, including members that do not broadcast.
            if (!member.mode().getBroadcasting()
                    && !share.isFull()
                    && !connections.containsKey(connection)
                    && connections.values().stream().noneMatch(entry -> entry.member.equals(member.id()))) {
                MemberConnection entry = new MemberConnection(connection, member, share);
                connections.put(connection, entry);
                entry.expiryTimer =
                        timers.schedule(reconnectGraceEndNanos - timers.nanoTime(), () -> remove(connection, entry));
            }
        }

        void onWatch(
                String user,
                RemotingGroupMember caller,
                WatchRequest request,
                long waitNanos,
                Completion<WatchResult> completion) {
            String connection = request.connectionId();
            if (!request.member().isEmpty()) {
                Optional.ofNullable(connections.remove(PLACEHOLDER_CONNECTION_ID_PREFIX + caller.id()))
                        .ifPresent(MemberConnection::release);
                MemberConnection before = connections.put(
                        connection, new MemberConnection(connection, caller, connectionQuota.forUser(user)));
                if (before != null) {
                    before.release();
                }
                if (before == null || !before.details.equals(caller)) {
                    onMembersChanged();
                }
            } else if (!request.resubscribedConnectionId().isEmpty()) {
                watches.stream()
                        .filter(call -> call.connection.equals(request.resubscribedConnectionId()))
                        .toList()
                        .forEach(this::completeWatch);
            }
            String id = caller.id().isEmpty()
                    ? membership.memberIdOf(caller.client()).orElse("")
                    : caller.id();
            PendingWatch call =
                    new PendingWatch(connection, id, request.knownMembers(), completion, watchQuota.forUser(user));
            if (waitNanos == 0
                    || pendingOffsetResets.containsKey(request.member())
                    || !call.knownMembers.equals(membership.peersOf(id))) {
                respond(call);
                return;
            }
            watches.add(call);
            call.userBudget.forceReserve(1);
            call.expiryTimer = timers.schedule(waitNanos, () -> completeWatch(call));
            completion.onCancel(() -> execute(() -> onCancelled(call)));
        }

        void onOffsetReset(SoughtPlaces offsetReset) {
            members()
                    .forEach(member -> pendingOffsetResets
                            .computeIfAbsent(member, first -> new ArrayList<>())
                            .add(offsetReset));
            for (PendingWatch call : List.copyOf(watches)) {
                if (pendingOffsetResets.containsKey(memberOf(call))) {
                    completeWatch(call);
                }
            }
        }

        private String memberOf(PendingWatch call) {
            MemberConnection entry = connections.get(call.connection);
            return entry == null ? "" : entry.member;
        }

        private List<String> members() {
            Set<String> members = new TreeSet<>();
            connections.values().forEach(entry -> members.add(entry.member));
            return List.copyOf(members);
        }

        private void onMembersChanged() {
            membership = new GroupMembership(
                    connections.values().stream().map(entry -> entry.details).toList());
            registry.setMembership(name, membership);
            pendingOffsetResets.keySet().retainAll(members());
            for (PendingWatch call : List.copyOf(watches)) {
                if (!call.knownMembers.equals(membership.peersOf(call.caller))) {
                    completeWatch(call);
                }
            }
            if (connections.isEmpty() && watches.isEmpty()) {
                groups.remove(name, this);
            }
        }

        private boolean removeWatch(PendingWatch call) {
            if (!watches.remove(call)) {
                return false;
            }
            call.userBudget.release(1);
            call.expiryTimer.cancel();
            return true;
        }

        private void completeWatch(PendingWatch call) {
            if (removeWatch(call)) {
                respond(call);
            }
        }

        private void respond(PendingWatch call) {
            MemberConnection entry = connections.get(call.connection);
            if (entry != null) {
                entry.expiryTimer.cancel();
                entry.expiryTimer = timers.schedule(IDLE_TIMEOUT.toNanos(), () -> remove(call.connection, entry));
            }
            List<SoughtPlaces> resets = Optional.ofNullable(pendingOffsetResets.remove(memberOf(call)))
                    .orElse(List.of());
            call.completion.complete(new WatchResult(membership.peersOf(call.caller), resets));
            if (connections.isEmpty() && watches.isEmpty()) {
                groups.remove(name, this);
            }
        }

        /** Removes the connection of a cancelled long poll, because its member has disconnected or unregistered. */
        private void onCancelled(PendingWatch call) {
            MemberConnection entry = connections.get(call.connection);
            if (removeWatch(call) && entry != null) {
                remove(call.connection, entry);
            }
        }

        private void remove(String connection, MemberConnection entry) {
            if (connections.remove(connection, entry)) {
                entry.release();
                onMembersChanged();
            }
        }

        void releaseConnectionsAndWatches() {
            connections.values().forEach(MemberConnection::release);
            connections.clear();
            List<PendingWatch> calls = List.copyOf(watches);
            calls.forEach(this::removeWatch);
            calls.forEach(call -> call.completion.notLeader());
        }
    }
}
