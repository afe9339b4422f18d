package io.argosy.namesrv.route;

import io.argosy.namesrv.route.RegistrationResult.Accepted;
import io.argosy.namesrv.route.RegistrationResult.FullStateRequired;
import io.argosy.namesrv.route.RegistrationResult.Rejected;
import io.argosy.proto.v1.GroupOutage;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.wire.name.Namespaces;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The routes of all broker groups that have recently registered with this name server. Thread-safe.
 *
 * <p>One monitor guards all state, so that a reader sees a consistent leader, replica list and topic list. Updates are
 * short and arrive on one network thread per broker, so handing them to a dedicated thread would have no advantage.
 */
public final class RouteTable {

    private static final Logger log = LoggerFactory.getLogger(RouteTable.class);

    private static final Comparator<SeparateNamespaces> NAMESPACE_SETTINGS_OLDEST_FIRST =
            Comparator.comparingInt(SeparateNamespaces::getEra).thenComparingLong(SeparateNamespaces::getVersion);

    /** How long running broker groups need to register: one heartbeat, after the wait of a first-time claimant. */
    public static final Duration REGISTRATION_PERIOD = BrokerGroupNameOwners.STARTUP_GRACE.plusSeconds(1);

    private static final int REMOVED_GROUPS_MAX = 1000;

    private final long expiryNanos;
    private final BrokerGroupNameOwners groupNameOwners;
    private final Map<String, BrokerGroupRouteState> groups = new TreeMap<>();
    private final Map<Long, RejectedReplica> rejectedReplicas = new TreeMap<>();

    /**
     * The broker groups that were recently removed from the cluster. They are remembered in order to reject a lagging
     * replica that does not know of the removal and tries to register again.
     */
    private final Deque<RegistrationFencingToken> removedGroups = new ArrayDeque<>();

    /**
     * Maps the UUID of each replaced broker group to the UUID of its replacement, oldest first. A restored or standby
     * broker group replaces another by taking over its backup.
     */
    private final Map<UUID, UUID> replacementsByGroupUuid = new LinkedHashMap<>();

    private final CompletableFuture<Boolean> complete = new CompletableFuture<>();

    /**
     * The latest time since which some replica has sent several heartbeats. Outages are measured up to this time instead
     * of the present, so that neither a pause of this name server nor a long heartbeat interval looks like one.
     */
    private OptionalLong receivingNanos = OptionalLong.empty();

    private long sessionCounter;
    private volatile Namespaces namespaces = Namespaces.NONE;
    private volatile boolean accessControlOn;

    /**
     * Creates an empty route table.
     *
     * @param expiry the time without a heartbeat after which a replica is dropped from the routes; a broker group is
     *     dropped with its last replica
     * @param startNanos the current time, or empty if no broker group can have registered with this name server before
     *     it started
     */
    public RouteTable(Duration expiry, OptionalLong startNanos) {
        if (startNanos.isEmpty()) {
            markComplete();
        }
        this.expiryNanos = expiry.toNanos();
        this.groupNameOwners = new BrokerGroupNameOwners(expiry, startNanos);
    }

    /**
     * The state of the gRPC stream on which one replica registers and sends heartbeats. Its methods may be called from
     * any thread, but not concurrently.
     */
    public final class RegistrationSession {

        private final long sessionId;
        private Optional<RegistrationFencingToken> fencingToken = Optional.empty();
        private int replicaId;
        /** The last full registration that the replica sent on this stream, with the topic list omitted. */
        private Optional<ReplicaRegistration> registration = Optional.empty();

        private RegistrationSession(long sessionId) {
            this.sessionId = sessionId;
        }

        /**
         * Applies a full registration, which lists all replicas and topics of a broker group. Rejects it if it is stale
         * or conflicts with the current holder of the group name or replica ID.
         */
        public RegistrationResult applyFullRegistration(ReplicaRegistration state, long nowNanos) {
            synchronized (RouteTable.this) {
                registration = Optional.of(state.withTokenWithoutTopicsAndRetryPolicies(state.token()));
                Optional<RegistrationResult> rejection = findRejection(state, nowNanos);
                if (rejection.isPresent()) {
                    return rejection.get();
                }
                dropPreviousRegistration(state);
                fencingToken = Optional.of(state.token());
                replicaId = state.replicaId();
                BrokerGroupRouteState group = groups.get(state.token().groupName());
                if (group == null || group.isExpired() || !group.matchesUuidAndRecoveryEpoch(state.token())) {
                    if (group != null && !group.groupUuid.equals(state.token().groupUuid())) {
                        log.warn(
                                "the name is reassigned to another group name={} uuid={} before={}",
                                group.name,
                                state.token().groupUuid(),
                                group.groupUuid);
                    }
                    group = new BrokerGroupRouteState(state.token(), nowNanos);
                    groups.put(group.name, group);
                    log.info(
                            "new group name={} uuid={} recoveryEpoch={}",
                            group.name,
                            group.groupUuid,
                            group.recoveryEpoch);
                }
                group.register(sessionId, state, nowNanos);
                updateNamespaces();
                groupNameOwners.onRegistrationAccepted(state, nowNanos);
                log.info(
                        "replica registered group={} replica={} term={} topics={}",
                        group.name,
                        replicaId,
                        state.token().term(),
                        state.topics().size());
                return new Accepted();
            }
        }

        /**
         * Handles a replica's report that its broker group was removed from the cluster. Drops the group's route, and
         * rejects the group's later registrations.
         */
        public RegistrationResult onGroupRemoved(ReplicaRegistration state) {
            synchronized (RouteTable.this) {
                registration = Optional.of(state.withTokenWithoutTopicsAndRetryPolicies(state.token()));
                RegistrationFencingToken left = state.token();
                if (!isRemoved(left)) {
                    log.info("group has left the cluster name={} uuid={}", left.groupName(), left.groupUuid());
                    removedGroups.addFirst(left);
                    if (removedGroups.size() > REMOVED_GROUPS_MAX) {
                        removedGroups.removeLast();
                    }
                }
                BrokerGroupRouteState group = groups.get(left.groupName());
                if (group != null && group.matchesUuidAndRecoveryEpoch(left)) {
                    groups.remove(group.name);
                    groupNameOwners.release(group.name, group.groupUuid);
                    updateNamespaces();
                }
                return rejectRemovedGroup(left);
            }
        }

        /**
         * Handles a replica's report that its broker group has replaced another one, for example after a restore from
         * that group's backup. Frees the group name if the replaced group owns it, and rejects the replaced group's
         * later registrations.
         */
        public void onGroupReplaced(RegistrationFencingToken successor, UUID replaced) {
            synchronized (RouteTable.this) {
                if (replacementsByGroupUuid.put(replaced, successor.groupUuid()) == null
                        && replacementsByGroupUuid.size() > REMOVED_GROUPS_MAX) {
                    replacementsByGroupUuid.remove(
                            replacementsByGroupUuid.keySet().iterator().next());
                }
                groupNameOwners.release(successor.groupName(), replaced);
            }
        }

        /** Handles the members of the cluster in a full registration. Call it after that was applied. */
        public void onMembersListed(Map<UUID, String> members) {
            synchronized (RouteTable.this) {
                currentGroup().ifPresent(group -> group.members = members);
            }
        }

        /** Handles the list of forgotten broker groups in a full registration. Call it after that was applied. */
        public void onGroupsForgotten(List<UUID> uuids, long nowNanos) {
            synchronized (RouteTable.this) {
                currentGroup().ifPresent(group -> group.forgottenPeers = uuids);
                dropForgottenGroups(nowNanos);
            }
        }

        private RegistrationResult rejectRemovedGroup(RegistrationFencingToken left) {
            rejectedReplicas.remove(sessionId);
            return new Rejected(
                    "broker group " + left.groupName() + " was removed from the cluster: stop this replica", false);
        }

        /** Applies an incremental update to the broker group's topic list, and updates the group's term and leader. */
        public RegistrationResult applyDelta(RegistrationFencingToken newer, TopicChanges changes, long nowNanos) {
            synchronized (RouteTable.this) {
                return applyUpdateUnlessRejected(
                        newer, nowNanos, group -> acceptOrRequestFullState(group.applyTopicChanges(changes)));
            }
        }

        /** Records a replica's heartbeat, and updates the term and leader of its broker group. */
        public RegistrationResult heartbeat(RegistrationFencingToken newer, long topicsVersion, long nowNanos) {
            synchronized (RouteTable.this) {
                return applyUpdateUnlessRejected(
                        newer,
                        nowNanos,
                        group -> acceptOrRequestFullState(group.hasTopicsVersionAtLeast(topicsVersion)));
            }
        }

        /**
         * Marks the replica as disconnected when its registration stream ends. The route of its broker group is kept
         * until the heartbeats of all the group's replicas have expired.
         */
        public void onStreamClosed() {
            synchronized (RouteTable.this) {
                rejectedReplicas.remove(sessionId);
                currentGroup().ifPresent(group -> {
                    if (group.markDisconnected(sessionId, replicaId)) {
                        log.info("replica disconnected group={} replica={}", group.name, replicaId);
                    }
                });
            }
        }

        private static RegistrationResult acceptOrRequestFullState(boolean upToDate) {
            return upToDate ? new Accepted() : new FullStateRequired();
        }

        private RegistrationResult applyUpdateUnlessRejected(
                RegistrationFencingToken newer,
                long nowNanos,
                Function<BrokerGroupRouteState, RegistrationResult> change) {
            if (registration.isEmpty()) {
                return new FullStateRequired();
            }
            Optional<RegistrationResult> rejection =
                    findRejection(registration.get().withTokenWithoutTopicsAndRetryPolicies(newer), nowNanos);
            if (rejection.isPresent()) {
                return rejection.get();
            }
            BrokerGroupRouteState group = groups.get(newer.groupName());
            if (group == null
                    || !group.matchesUuidAndRecoveryEpoch(newer)
                    || !group.recordHeartbeat(sessionId, replicaId, newer, nowNanos)) {
                return new FullStateRequired();
            }
            fencingToken = Optional.of(newer);
            groupNameOwners.recordHeartbeat(newer.groupName(), nowNanos);
            group.startOfRecentHeartbeats(replicaId).ifPresent(RouteTable.this::advanceReceivingTime);
            return change.apply(group);
        }

        /**
         * Returns a rejection if the replica's updates must not be applied, because they are stale, its broker group
         * was removed, or its group name or replica ID is taken (D4). Otherwise returns empty.
         */
        private Optional<RegistrationResult> findRejection(ReplicaRegistration state, long nowNanos) {
            if (isRemoved(state.token())) {
                return Optional.of(rejectRemovedGroup(state.token()));
            }
            Optional<Rejected> rejection = RouteTable.this.findRejection(state, nowNanos);
            if (rejection.filter(r -> !r.temporary()).isPresent()) {
                rejectedReplicas.put(
                        sessionId,
                        new RejectedReplica(
                                state.token().groupName(),
                                state.token().groupUuid(),
                                state.ownAddress(),
                                rejection.get().reason()));
            } else {
                rejectedReplicas.remove(sessionId);
            }
            return rejection.map(r -> r);
        }

        private void dropPreviousRegistration(ReplicaRegistration state) {
            boolean moved = fencingToken.isPresent()
                    && !(fencingToken.get().groupName().equals(state.token().groupName())
                            && replicaId == state.replicaId());
            if (moved) {
                onStreamClosed();
            }
        }

        private Optional<BrokerGroupRouteState> currentGroup() {
            return fencingToken.flatMap(f -> Optional.ofNullable(groups.get(f.groupName()))
                    .filter(group -> group.matchesUuidAndRecoveryEpoch(f)));
        }
    }

    private void advanceReceivingTime(long nanos) {
        if (receivingNanos.isEmpty() || nanos - receivingNanos.getAsLong() > 0) {
            receivingNanos = OptionalLong.of(nanos);
        }
    }

    /** Returns whether the broker group has been leaderless or unresponsive for longer than a failover takes. */
    public synchronized GroupOutage outageOf(String name) {
        BrokerGroupRouteState group = groups.get(name);
        return group == null || receivingNanos.isEmpty()
                ? GroupOutage.GROUP_OUTAGE_NONE
                : group.outageAt(receivingNanos.getAsLong());
    }

    /** Declares that all running broker groups have had time to register. */
    public void markComplete() {
        complete.complete(true);
    }

    public boolean isComplete() {
        return complete.isDone();
    }

    /** Runs the task once {@link #isComplete}. An earlier route could lack a broker group, which would move keys. */
    void whenComplete(Runnable task) {
        if (isComplete()) {
            task.run();
            return;
        }
        var _ = complete.thenRun(task).exceptionally(failure -> {
            log.error("a route query that waited for the brokers to register failed", failure);
            return null;
        });
    }

    /** Opens a session for a new registration stream. */
    public synchronized RegistrationSession openSession() {
        return new RegistrationSession(++sessionCounter);
    }

    /** Returns the connected replicas whose registration is rejected, in the order in which they connected. */
    public synchronized List<RejectedReplica> rejectedReplicas() {
        return List.copyOf(rejectedReplicas.values());
    }

    /**
     * Removes the replicas that have sent no heartbeat for the expiry time. Must be called periodically. A broker group
     * without replicas stays listed for as long as its name is reserved for it, so that operators can see that the
     * group is missing.
     */
    public synchronized void removeExpiredReplicas(long nowNanos) {
        for (BrokerGroupRouteState group : groups.values()) {
            boolean hadReplicas = !group.isExpired();
            group.expireReplicas(nowNanos - expiryNanos);
            if (hadReplicas && group.isExpired()) {
                log.warn(
                        "group expired name={} uuid={} silentSeconds={}",
                        group.name,
                        group.groupUuid,
                        Duration.ofNanos(expiryNanos).toSeconds());
            }
        }
        dropForgottenGroups(nowNanos);
        groupNameOwners.removeExpired(nowNanos);
        groups.values().removeIf(group -> group.isExpired() && !groupNameOwners.isReserved(group.name));
        updateNamespaces();
    }

    /** A broker group that was forgotten by mistake can register again. */
    private void dropForgottenGroups(long nowNanos) {
        List<UUID> forgotten = forgottenUuids();
        for (BrokerGroupRouteState group : groups.values()) {
            if (!group.isForgotten && !group.hasConnectedReplica() && forgotten.contains(group.groupUuid)) {
                log.info("group was forgotten name={} uuid={}", group.name, group.groupUuid);
                group.forget(nowNanos);
            }
        }
    }

    private List<UUID> forgottenUuids() {
        return groups.values().stream()
                .filter(BrokerGroupRouteState::hasConnectedReplica)
                .flatMap(group -> group.forgottenPeers.stream())
                .toList();
    }

    /** Returns the members that a running broker group lists, except those that have left or that another has forgotten. */
    public synchronized List<String> memberNames() {
        Map<UUID, String> members = new HashMap<>();
        for (BrokerGroupRouteState group : groups.values()) {
            if (group.hasConnectedReplica()) {
                members.putAll(group.members);
            }
        }
        forgottenUuids().forEach(members::remove);
        removedGroups.forEach(left -> members.remove(left.groupUuid()));
        return List.copyOf(members.values());
    }

    /** Returns the consumer groups that were reading from the forgotten broker groups, and start at the latest offset. */
    public synchronized List<GroupRetries> readersOfForgottenGroups() {
        return groups.values().stream()
                .filter(group -> group.isForgotten)
                .flatMap(group -> group.toRoute().consumerGroupsBeforeOutage().stream())
                .toList();
    }

    /** Returns the number of broker groups in which a replica has sent a heartbeat within the expiry time. */
    public synchronized long liveGroupCount() {
        return groups.values().stream().filter(group -> !group.isExpired()).count();
    }

    /**
     * Returns whether the broker group was removed from the cluster. A group that was forcibly recovered from a backup
     * has a new recovery epoch, and counts as a different group.
     */
    private boolean isRemoved(RegistrationFencingToken token) {
        return removedGroups.stream()
                .anyMatch(left ->
                        left.groupUuid().equals(token.groupUuid()) && left.recoveryEpoch() == token.recoveryEpoch());
    }

    private void updateNamespaces() {
        List<SeparateNamespaces> told = groups.values().stream()
                .flatMap(BrokerGroupRouteState::namespaces)
                .toList();
        Optional<SeparateNamespaces> newest = told.stream().max(NAMESPACE_SETTINGS_OLDEST_FIRST);
        namespaces = newest.map(known -> Namespaces.of(known.getNamesList())).orElse(Namespaces.NONE);
        // Each replica reports a versioned list of namespaces, and with it whether access control is on. Treat access
        // control as on only if all replicas with the newest list say so. Replicas of older Argosy versions do not
        // report it. They also could not authorize the route queries that the name server forwards while access control
        // is on.
        accessControlOn = newest.isPresent()
                && told.stream()
                        .filter(namespaces -> NAMESPACE_SETTINGS_OLDEST_FIRST.compare(namespaces, newest.get()) == 0)
                        .allMatch(SeparateNamespaces::getAccessOn);
    }

    /** Returns whether access control is enabled, in which case brokers must authorize route queries. */
    public boolean isAccessControlOn() {
        return accessControlOn;
    }

    /** Returns the isolated namespaces, according to the newest list that any replica has reported. */
    public Namespaces namespaces() {
        return namespaces;
    }

    /** Returns the consumer group's custom retry policy, from the first broker group that has one. */
    public synchronized Optional<GroupRetries> retryPolicy(String consumerGroup) {
        return groups.values().stream()
                .flatMap(group -> group.retryPolicyOf(consumerGroup).stream())
                .findFirst();
    }

    /** Returns all broker groups, sorted by name. */
    public synchronized List<BrokerGroupRoute> groups() {
        return groups.values().stream()
                .filter(group -> !group.isForgotten)
                .map(BrokerGroupRouteState::toRoute)
                .toList();
    }

    /** Returns all broker groups, sorted by name. Topics are included for the groups that match the predicate. */
    public synchronized List<GroupTopics> groups(Predicate<BrokerGroupRoute> topicsWanted) {
        return groups.values().stream()
                .filter(group -> !group.isForgotten)
                .map(group -> {
                    BrokerGroupRoute view = group.toRoute();
                    return new GroupTopics(
                            view,
                            topicsWanted.test(view)
                                    ? Optional.of(List.copyOf(group.topics.values()))
                                    : Optional.empty());
                })
                .toList();
    }

    /**
     * A broker group's route and topics.
     *
     * @param topics empty if the caller did not request them
     */
    public record GroupTopics(BrokerGroupRoute group, Optional<List<TopicRoute>> topics) {}

    /** Returns the broker groups that host the topic, sorted by name; empty if the topic is unknown. */
    public synchronized List<TopicPlacement> queuesPerBrokerGroup(String topic) {
        List<TopicPlacement> places = new ArrayList<>();
        for (BrokerGroupRouteState group : groups.values()) {
            TopicRoute route = group.topics.get(topic);
            if (route != null) {
                places.add(new TopicPlacement(group.toRoute(), route));
            }
        }
        return places;
    }

    /** One broker group that hosts a topic, together with the topic's queue count and settings in that group. */
    public record TopicPlacement(BrokerGroupRoute group, TopicRoute topic) {}

    private Optional<Rejected> findRejection(ReplicaRegistration state, long nowNanos) {
        RegistrationFencingToken token = state.token();
        UUID successor = replacementsByGroupUuid.get(token.groupUuid());
        if (successor != null) {
            return Optional.of(new Rejected(
                    "broker group " + token.groupName() + " was replaced by group " + successor
                            + ", which has taken over its backup: stop this replica",
                    false));
        }
        BrokerGroupRouteState group = groups.get(token.groupName());
        if (group != null && group.isForgotten) {
            return Optional.empty();
        }
        if (group == null || group.isExpired() || !group.groupUuid.equals(token.groupUuid())) {
            return groupNameOwners.rejectIfNameUnavailable(
                    state, group != null && group.hasConnectedReplica(), nowNanos);
        }
        if (token.recoveryEpoch() < group.recoveryEpoch) {
            return Optional.of(new Rejected(
                    "recovery epoch " + token.recoveryEpoch() + " is outdated, the group is at " + group.recoveryEpoch,
                    false));
        }
        if (group.hasDuplicateReplicaProcess(state, nowNanos)) {
            return Optional.of(new Rejected(
                    "replica " + state.replicaId() + " of group " + group.name
                            + " is registered by another process, which is connected: two processes run with copies of"
                            + " one data directory. Stop the process that is not at the configured address of replica "
                            + state.replicaId()
                            + "; to make it a separate replica, empty its directory and add it under another id (argosy"
                            + " raft add)",
                    false));
        }
        return Optional.empty();
    }
}
