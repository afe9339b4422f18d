package io.argosy.namesrv.route;

import io.argosy.namesrv.route.Verdict.Refused;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.wire.name.Namespaces;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The routes of all broker groups that have recently registered with this name server. Thread-safe.
 *
 * <p>One monitor guards all state. Updates are short and arrive on one network thread per broker, and a reader must see
 * a consistent leader, replica list and topic list. A queue with a dedicated thread would have no advantage.
 */
public final class RouteTable {

    private static final Logger log = LoggerFactory.getLogger(RouteTable.class);

    private static final Comparator<SeparateNamespaces> NEWER =
            Comparator.comparingInt(SeparateNamespaces::getEra).thenComparingLong(SeparateNamespaces::getVersion);

    private static final int GONE_MAX = 1000;

    private final long expiryNanos;
    private final NameOwners owners;
    private final Map<String, GroupState> groups = new TreeMap<>();
    private final Map<Long, RefusedReplica> refused = new TreeMap<>();

    /** Recently removed broker groups. A lagging replica may not know of the removal and try to register again. */
    private final Deque<Fence> gone = new ArrayDeque<>();

    private long sessions;
    private volatile Namespaces namespaces = Namespaces.NONE;
    private volatile boolean accessOn;

    /** Creates a table for a name server at which no broker group can have registered before. */
    public RouteTable(Duration expiry) {
        this(expiry, OptionalLong.empty());
    }

    /**
     * Creates an empty table.
     *
     * @param expiry the time without a heartbeat after which a replica expires; a group expires with its last replica
     * @param startNanos the current time, if groups may have registered with this name server before a restart
     */
    public RouteTable(Duration expiry, OptionalLong startNanos) {
        this.expiryNanos = expiry.toNanos();
        this.owners = new NameOwners(expiry, startNanos);
    }

    /** The state of one registration stream. Its methods may be called from any thread, but not concurrently. */
    public final class Session {

        private final long number;
        private Optional<Fence> fence = Optional.empty();
        private int replicaId;
        /** The replica's last full registration, without topics. */
        private Optional<Registered> told = Optional.empty();

        private Session(long number) {
            this.number = number;
        }

        /** Applies a full registration, unless the table has newer state under the group's name. */
        public Verdict full(Registered state, long nowNanos) {
            synchronized (RouteTable.this) {
                told = Optional.of(state.summary(state.fence()));
                Optional<Verdict> refusal = refusal(state, nowNanos);
                if (refusal.isPresent()) {
                    return refusal.get();
                }
                leavePreviousPlace(state);
                fence = Optional.of(state.fence());
                replicaId = state.replicaId();
                GroupState group = groups.get(state.fence().groupName());
                if (group == null || group.nobodyLeft() || !group.sameIncarnation(state.fence())) {
                    if (group != null && !group.groupUuid.equals(state.fence().groupUuid())) {
                        log.warn(
                                "the name is reassigned to another group name={} uuid={} before={}",
                                group.name,
                                state.fence().groupUuid(),
                                group.groupUuid);
                    }
                    group = new GroupState(state.fence());
                    groups.put(group.name, group);
                    log.info(
                            "new group name={} uuid={} recoveryEpoch={}",
                            group.name,
                            group.groupUuid,
                            group.recoveryEpoch);
                }
                group.register(number, state, nowNanos);
                learnNamespaces();
                owners.accepted(state, nowNanos);
                log.info(
                        "replica registered group={} replica={} term={} topics={}",
                        group.name,
                        replicaId,
                        state.fence().term(),
                        state.topics().size());
                return new Verdict.Accepted();
            }
        }

        /**
         * Handles the removal of the replica's group from the cluster: drops its route and rejects later registrations.
         */
        public Verdict gone(Registered state) {
            synchronized (RouteTable.this) {
                told = Optional.of(state.summary(state.fence()));
                Fence left = state.fence();
                if (!isGone(left)) {
                    log.info("group has left the cluster name={} uuid={}", left.groupName(), left.groupUuid());
                    gone.addFirst(left);
                    if (gone.size() > GONE_MAX) {
                        gone.removeLast();
                    }
                }
                GroupState group = groups.get(left.groupName());
                if (group != null && group.sameIncarnation(left)) {
                    groups.remove(group.name);
                    owners.release(group.name, group.groupUuid);
                    learnNamespaces();
                }
                return wasRemoved(left);
            }
        }

        private Verdict wasRemoved(Fence left) {
            refused.remove(number);
            return new Refused(
                    "broker group " + left.groupName() + " was removed from the cluster: stop this process", false);
        }

        /** Applies a topic delta and updates the term and leader. */
        public Verdict delta(Fence newer, TopicChanges changes, long nowNanos) {
            synchronized (RouteTable.this) {
                return update(
                        newer,
                        nowNanos,
                        group -> group.change(changes) ? new Verdict.Accepted() : new Verdict.SendFull());
            }
        }

        /** Records a heartbeat and updates the term and leader. */
        public Verdict heartbeat(Fence newer, long topicsVersion, long nowNanos) {
            synchronized (RouteTable.this) {
                return update(
                        newer,
                        nowNanos,
                        group ->
                                group.knowsTopicsUpTo(topicsVersion) ? new Verdict.Accepted() : new Verdict.SendFull());
            }
        }

        /** Marks the replica as disconnected when its stream ends. The group's route stays until it expires. */
        public void closed() {
            synchronized (RouteTable.this) {
                refused.remove(number);
                currentGroup().ifPresent(group -> {
                    if (group.disconnected(number, replicaId)) {
                        log.info("replica disconnected group={} replica={}", group.name, replicaId);
                    }
                });
            }
        }

        private Verdict update(Fence newer, long nowNanos, Function<GroupState, Verdict> change) {
            if (told.isEmpty()) {
                return new Verdict.SendFull();
            }
            Optional<Verdict> refusal = refusal(told.get().summary(newer), nowNanos);
            if (refusal.isPresent()) {
                return refusal.get();
            }
            GroupState group = groups.get(newer.groupName());
            if (group == null || !group.sameIncarnation(newer) || !group.heard(number, replicaId, newer, nowNanos)) {
                return new Verdict.SendFull();
            }
            fence = Optional.of(newer);
            owners.heard(newer.groupName(), nowNanos);
            return change.apply(group);
        }

        /** Returns the rejection if this replica's updates must not be applied (D4). */
        private Optional<Verdict> refusal(Registered state, long nowNanos) {
            if (isGone(state.fence())) {
                return Optional.of(wasRemoved(state.fence()));
            }
            Optional<Refused> refusal = RouteTable.this.refusal(state, nowNanos);
            if (refusal.filter(r -> !r.notYet()).isPresent()) {
                refused.put(
                        number,
                        new RefusedReplica(
                                state.fence().groupName(),
                                state.fence().groupUuid(),
                                state.ownAddress(),
                                refusal.get().reason()));
            } else {
                refused.remove(number);
            }
            return refusal.map(r -> r);
        }

        private void leavePreviousPlace(Registered state) {
            boolean moved = fence.isPresent()
                    && !(fence.get().groupName().equals(state.fence().groupName()) && replicaId == state.replicaId());
            if (moved) {
                closed();
            }
        }

        private Optional<GroupState> currentGroup() {
            return fence.flatMap(
                    f -> Optional.ofNullable(groups.get(f.groupName())).filter(group -> group.sameIncarnation(f)));
        }
    }

    /** Opens a session for a new registration stream. */
    public synchronized Session open() {
        return new Session(++sessions);
    }

    /** Returns the connected replicas whose registration is rejected, in the order in which they connected. */
    public synchronized List<RefusedReplica> refused() {
        return List.copyOf(refused.values());
    }

    /**
     * Removes replicas whose heartbeats have expired. Must be called periodically. A group without replicas stays
     * listed while its name is reserved, so that operators can see that it is missing.
     */
    public synchronized void expire(long nowNanos) {
        for (GroupState group : groups.values()) {
            boolean hadReplicas = !group.nobodyLeft();
            group.forgetSilentSince(nowNanos - expiryNanos);
            if (hadReplicas && group.nobodyLeft()) {
                log.warn(
                        "group expired name={} uuid={} silentSeconds={}",
                        group.name,
                        group.groupUuid,
                        Duration.ofNanos(expiryNanos).toSeconds());
            }
        }
        owners.forgetFree(nowNanos);
        groups.values().removeIf(group -> group.nobodyLeft() && !owners.isKept(group.name));
        learnNamespaces();
    }

    /** Returns the number of broker groups that have not expired. */
    public synchronized long groupsWithRoutes() {
        return groups.values().stream().filter(group -> !group.nobodyLeft()).count();
    }

    /** Returns whether the group was removed. A group forcibly recovered from a backup counts as a different group. */
    private boolean isGone(Fence fence) {
        return gone.stream()
                .anyMatch(left ->
                        left.groupUuid().equals(fence.groupUuid()) && left.recoveryEpoch() == fence.recoveryEpoch());
    }

    private void learnNamespaces() {
        List<SeparateNamespaces> told =
                groups.values().stream().flatMap(GroupState::namespaces).toList();
        Optional<SeparateNamespaces> newest = told.stream().max(NEWER);
        namespaces = newest.map(known -> Namespaces.of(known.getNamesList())).orElse(Namespaces.NONE);
        // Replicas of older versions report the same list without this flag. They cannot authorize route queries on
        // behalf of other clients either.
        accessOn = newest.isPresent()
                && told.stream()
                        .filter(each -> NEWER.compare(each, newest.get()) == 0)
                        .allMatch(SeparateNamespaces::getAccessOn);
    }

    /** Returns whether access control is enabled, in which case brokers must authorize route queries. */
    public boolean isAccessOn() {
        return accessOn;
    }

    /** Returns the client namespaces that the cluster isolates, from the newest list that any replica has reported. */
    public Namespaces namespaces() {
        return namespaces;
    }

    /** Returns the consumer group's custom retry policy, from the first broker group that has one. */
    public synchronized Optional<GroupRetries> retries(String consumerGroup) {
        return groups.values().stream()
                .flatMap(group -> group.retries(consumerGroup).stream())
                .findFirst();
    }

    /** Returns all broker groups, sorted by name. */
    public synchronized List<GroupRoute> groups() {
        return groups.values().stream().map(GroupState::view).toList();
    }

    /** Returns all broker groups, sorted by name. Topics are included for the groups that match the predicate. */
    public synchronized List<GroupTopics> groups(Predicate<GroupRoute> topicsWanted) {
        return groups.values().stream()
                .map(group -> {
                    GroupRoute view = group.view();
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
    public record GroupTopics(GroupRoute group, Optional<List<TopicRoute>> topics) {}

    /** Returns the broker groups that host the topic, sorted by name; empty if the topic is unknown. */
    public synchronized List<TopicPlace> places(String topic) {
        List<TopicPlace> places = new ArrayList<>();
        for (GroupState group : groups.values()) {
            TopicRoute route = group.topics.get(topic);
            if (route != null) {
                places.add(new TopicPlace(group.view(), route));
            }
        }
        return places;
    }

    /** A topic's route in one of the broker groups that host it. */
    public record TopicPlace(GroupRoute group, TopicRoute topic) {}

    private Optional<Refused> refusal(Registered state, long nowNanos) {
        Fence fence = state.fence();
        GroupState group = groups.get(fence.groupName());
        if (group == null || group.nobodyLeft() || !group.groupUuid.equals(fence.groupUuid())) {
            return owners.refusal(state, group != null && group.anyConnected(), nowNanos);
        }
        if (fence.recoveryEpoch() < group.recoveryEpoch) {
            return Optional.of(new Refused(
                    "recovery epoch " + fence.recoveryEpoch() + " is outdated, the group is at " + group.recoveryEpoch,
                    false));
        }
        if (group.hasOtherProcessOf(state, nowNanos)) {
            return Optional.of(new Refused(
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
