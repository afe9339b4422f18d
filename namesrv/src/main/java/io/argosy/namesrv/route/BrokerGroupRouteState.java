package io.argosy.namesrv.route;

import static java.util.Objects.requireNonNull;

import io.argosy.namesrv.route.BrokerGroupRoute.ReplicaRoute;
import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.GroupOutage;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.wire.route.OrderedTopics;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The mutable replicas, leader and topics of one broker group. Guarded by the monitor of the route table. */
final class BrokerGroupRouteState {

    /**
     * The time without a heartbeat after which a registered broker process no longer counts as alive, so that another
     * process may register as the same replica. Replicas send one heartbeat per second.
     */
    private static final long LIVENESS_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * A replica is unresponsive once another replica of its broker group has sent this many heartbeats since its last
     * one. Unlike a timeout, this rule omits no replica because the name server itself was paused or cut off.
     */
    private static final int MISSED_HEARTBEATS_MAX = 3;

    /** Updates that arrive closer together count as one heartbeat, such as topic changes or the backlog of a pause. */
    private static final long HEARTBEAT_SPACING_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

    /** With the two seconds that {@link #MISSED_HEARTBEATS_MAX} heartbeats span, an outage begins after five seconds. */
    private static final long OUTAGE_DELAY_NANOS = TimeUnit.SECONDS.toNanos(3);

    final String name;
    final UUID groupUuid;
    final long recoveryEpoch;
    final Map<String, TopicRoute> topics = new HashMap<>();

    /** The broker groups that this one has removed from its directory. */
    List<UUID> forgottenPeers = List.of();

    /** The names of the broker groups that its directory still lists. */
    Map<UUID, String> members = Map.of();

    /** Whether the broker group is omitted from all routes. Only its {@link #consumerGroupsBeforeOutage} are still needed. */
    boolean isForgotten;

    private final Map<Integer, ReplicaState> replicasById = new TreeMap<>();
    private long term;
    /** The replica that has itself claimed the leadership of {@link #term} at this name server. */
    private Optional<Integer> leader = Optional.empty();

    private long lastHeartbeatNanos;
    /** The last heartbeat of the leader or of a follower that reports it; at first, the time of the first registration. */
    private long lastLeaderHeartbeatNanos;

    private AutoCreate autoCreate = AutoCreate.getDefaultInstance();

    /**
     * The custom retry policies of consumer groups, as listed in the latest registration from any replica. Every
     * replica registers again when a policy changes.
     */
    private List<GroupRetries> consumerGroupRetryPolicies = List.of();

    /**
     * The consumer groups that were reading from this broker group when its last replica stopped sending heartbeats.
     * Lists only those that are configured to start at the latest offset. Empty while the broker group is up.
     */
    private List<GroupRetries> consumerGroupsBeforeOutage = List.of();

    /**
     * Whether the broker group is being drained before its removal. If its replicas disagree, the registration with the
     * newest topic list ({@link #topicsVersion}) decides.
     */
    private boolean draining;

    /** Version of the topic list, or -1 if no topic list is known. */
    private long topicsVersion = -1;
    /**
     * The broker group's last known replicas. They are kept so that the group can still be listed after all its
     * replicas have stopped sending heartbeats and expired.
     */
    private List<ReplicaRoute> lastKnownReplicas = List.of();

    BrokerGroupRouteState(RegistrationFencingToken token, long nowNanos) {
        this.lastHeartbeatNanos = nowNanos;
        this.lastLeaderHeartbeatNanos = nowNanos;
        this.name = token.groupName();
        this.groupUuid = token.groupUuid();
        this.recoveryEpoch = token.recoveryEpoch();
    }

    /** A replica that has registered with this name server and has sent a heartbeat within the expiry time. */
    private static final class ReplicaState {
        final long session;
        final List<ReplicaAddress> replicas;
        final long incarnation;
        final SeparateNamespaces namespaces;
        boolean connected = true;
        long lastSeenNanos;
        /** The leader of the broker group's current term that this replica follows, by its latest update. */
        Optional<Integer> followedLeader = Optional.empty();
        /** The arrival times of the latest heartbeats, oldest first. */
        final Deque<Long> heartbeatNanos = new ArrayDeque<>();

        ReplicaState(long session, ReplicaRegistration state, long lastSeenNanos) {
            this.session = session;
            this.replicas = state.replicas();
            this.incarnation = state.incarnation();
            this.namespaces = state.namespaces();
            recordHeartbeat(lastSeenNanos);
        }

        void recordHeartbeat(long nowNanos) {
            lastSeenNanos = nowNanos;
            if (heartbeatNanos.isEmpty() || nowNanos - heartbeatNanos.getLast() >= HEARTBEAT_SPACING_NANOS) {
                heartbeatNanos.addLast(nowNanos);
            }
            if (heartbeatNanos.size() > MISSED_HEARTBEATS_MAX) {
                heartbeatNanos.removeFirst();
            }
        }

        boolean hasMissedHeartbeatsOf(ReplicaState other) {
            return other.heartbeatNanos.size() == MISSED_HEARTBEATS_MAX
                    && other.heartbeatNanos.getFirst() - lastSeenNanos > 0;
        }
    }

    boolean matchesUuidAndRecoveryEpoch(RegistrationFencingToken token) {
        return groupUuid.equals(token.groupUuid()) && recoveryEpoch == token.recoveryEpoch();
    }

    boolean hasConnectedReplica() {
        return replicasById.values().stream().anyMatch(replica -> replica.connected);
    }

    boolean isExpired() {
        return replicasById.isEmpty();
    }

    /**
     * Returns whether another live process is registered as this replica. A killed process does not count: its
     * connection has closed or, if its machine lost power, its heartbeats have stopped.
     */
    boolean hasDuplicateReplicaProcess(ReplicaRegistration state, long nowNanos) {
        ReplicaState replica = replicasById.get(state.replicaId());
        return replica != null
                && replica.connected
                && state.incarnation() != 0
                && replica.incarnation != 0
                && replica.incarnation != state.incarnation()
                && nowNanos - replica.lastSeenNanos < LIVENESS_TIMEOUT_NANOS;
    }

    /**
     * Applies a replica's full registration. The given session replaces any older registration stream of that replica,
     * so the replica stays connected when the older stream closes.
     */
    void register(long session, ReplicaRegistration state, long nowNanos) {
        replicasById.put(state.replicaId(), new ReplicaState(session, state, nowNanos));
        autoCreate = state.autoCreate();
        consumerGroupRetryPolicies = state.consumerGroupRetryPolicies();
        updateTerm(state.replicaId(), state.token());
        recordContact(state.replicaId(), nowNanos);
        if (state.topicsVersion() > topicsVersion) {
            topics.clear();
            state.topics().forEach(topic -> topics.put(topic.getName(), topic));
            topicsVersion = state.topicsVersion();
            draining = state.draining();
        }
    }

    /**
     * Records a replica's heartbeat. Returns false if the replica is not registered, or is registered through a
     * different stream than the given session.
     */
    boolean recordHeartbeat(long session, int replicaId, RegistrationFencingToken token, long nowNanos) {
        ReplicaState replica = replicasById.get(replicaId);
        if (replica == null || replica.session != session) {
            return false;
        }
        replica.connected = true;
        replica.recordHeartbeat(nowNanos);
        updateTerm(replicaId, token);
        recordContact(replicaId, nowNanos);
        return true;
    }

    private void recordContact(int replicaId, long nowNanos) {
        lastHeartbeatNanos = nowNanos;
        if (leader.equals(Optional.of(replicaId)) || leaderReportedBy(replicaId).isPresent()) {
            lastLeaderHeartbeatNanos = nowNanos;
        }
    }

    /**
     * Returns the leader that a connected follower reports, unless that leader is connected too. A leader knows sooner
     * than its followers that it has stepped down, and later that it can serve.
     */
    private Optional<Integer> leaderReportedBy(int replicaId) {
        ReplicaState replica = replicasById.get(replicaId);
        if (replica == null || !connected(replicaId)) {
            return Optional.empty();
        }
        return replica.followedLeader.filter(id -> !connected(id));
    }

    /** Returns the leader, even if only its followers are registered with this name server (docs/adr/0137). */
    private Optional<Integer> knownLeader() {
        return leader.or(() -> replicasById.keySet().stream()
                .flatMap(id -> leaderReportedBy(id).stream())
                .findFirst());
    }

    private void clearFollowerReports() {
        replicasById.values().forEach(replica -> replica.followedLeader = Optional.empty());
    }

    /** Returns when the oldest of the replica's last {@link #MISSED_HEARTBEATS_MAX} heartbeats arrived. */
    OptionalLong startOfRecentHeartbeats(int replicaId) {
        ReplicaState replica = replicasById.get(replicaId);
        return replica == null || replica.heartbeatNanos.size() < MISSED_HEARTBEATS_MAX
                ? OptionalLong.empty()
                : OptionalLong.of(replica.heartbeatNanos.getFirst());
    }

    /** @param receivingNanos the latest {@link #startOfRecentHeartbeats} of any replica in the cluster */
    GroupOutage outageAt(long receivingNanos) {
        if (receivingNanos - lastHeartbeatNanos >= OUTAGE_DELAY_NANOS) {
            return GroupOutage.GROUP_OUTAGE_UNRESPONSIVE;
        }
        return receivingNanos - lastLeaderHeartbeatNanos >= OUTAGE_DELAY_NANOS
                ? GroupOutage.GROUP_OUTAGE_NO_LEADER
                : GroupOutage.GROUP_OUTAGE_NONE;
    }

    /**
     * Applies an incremental update to the topic list. Returns false if the update builds on a newer version of the
     * list than this name server has, which means that an earlier update was missed.
     */
    boolean applyTopicChanges(TopicChanges changes) {
        if (changes.version() <= topicsVersion) {
            return true;
        }
        if (changes.baseVersion() > topicsVersion) {
            return false;
        }
        changes.deletedTopics().forEach(topics::remove);
        changes.changedTopics().forEach(topic -> topics.put(topic.getName(), topic));
        topicsVersion = changes.version();
        return true;
    }

    boolean hasTopicsVersionAtLeast(long version) {
        return topicsVersion >= version;
    }

    /**
     * Marks a replica as disconnected because its registration stream has ended. Does nothing and returns false if the
     * given session is not the replica's current stream.
     */
    boolean markDisconnected(long session, int replicaId) {
        ReplicaState replica = replicasById.get(replicaId);
        if (replica == null || replica.session != session) {
            return false;
        }
        replica.connected = false;
        if (leader.isPresent() && leader.get() == replicaId) {
            leader = Optional.empty();
            // The leader has probably stopped. If it has not, the next heartbeat of a follower reports it again.
            clearFollowerReports();
        }
        return true;
    }

    /**
     * Removes the replicas that have sent no heartbeat since the deadline. When the last replica is removed, the broker
     * group's topics are removed too, so that a send can auto-create them in another broker group. Topics whose keys
     * must keep their queues are kept.
     */
    void expireReplicas(long deadlineNanos) {
        List<ReplicaRoute> before = replicas();
        if (replicasById.values().removeIf(replica -> replica.lastSeenNanos - deadlineNanos <= 0) && isExpired()) {
            lastKnownReplicas = before.stream()
                    .map(replica -> new ReplicaRoute(replica.address(), false, replica.incarnation()))
                    .toList();
            topics.values().removeIf(topic -> !OrderedTopics.isKeptDuringOutage(topic));
            topicsVersion = -1;
            autoCreate = AutoCreate.getDefaultInstance();
            consumerGroupsBeforeOutage = consumerGroupsFromLatest();
            consumerGroupRetryPolicies = List.of();
        }
        if (leader.isPresent() && !replicasById.containsKey(leader.get())) {
            leader = Optional.empty();
        }
    }

    void forget(long nowNanos) {
        expireReplicas(nowNanos);
        topics.clear();
        isForgotten = true;
    }

    /**
     * Updates the broker group's term and leader from a replica's report. Reports from older terms are ignored. Within
     * one term, only the leader itself can change the recorded leader: it reports when it has stepped down after losing
     * its majority.
     */
    private void updateTerm(int replicaId, RegistrationFencingToken token) {
        if (token.term() > term) {
            term = token.term();
            leader = token.leader();
            clearFollowerReports();
        } else if (token.term() == term && (token.leader().isPresent() || leader.equals(Optional.of(replicaId)))) {
            leader = token.leader();
        }
        if (token.term() == term) {
            requireNonNull(replicasById.get(replicaId)).followedLeader = token.followedLeader();
        }
    }

    /**
     * Returns the isolated client namespaces that each registered replica has reported. An isolated namespace has its
     * own topics and consumer groups.
     */
    Stream<SeparateNamespaces> namespaces() {
        return replicasById.values().stream().map(replica -> replica.namespaces);
    }

    /** Returns the consumer group's retry policy, if it has a custom policy in this broker group. */
    Optional<GroupRetries> retryPolicyOf(String consumerGroup) {
        return consumerGroupRetryPolicies.stream()
                .filter(retries -> retries.getGroup().equals(consumerGroup))
                .findFirst();
    }

    BrokerGroupRoute toRoute() {
        return new BrokerGroupRoute(
                name,
                groupUuid,
                term,
                knownLeader(),
                replicas(),
                Math.max(topicsVersion, 0),
                topics.size(),
                autoCreate,
                draining,
                // Only the leader knows for sure whether its broker group has stored the cluster-wide settings, because
                // a follower may lag behind.
                leader.map(replicasById::get)
                        .filter(leading -> leading.namespaces.getNone())
                        .isPresent(),
                leader.isEmpty() && !isExpired() ? consumerGroupsFromLatest() : consumerGroupsBeforeOutage);
    }

    private List<GroupRetries> consumerGroupsFromLatest() {
        return consumerGroupRetryPolicies.stream()
                .filter(group -> group.getBegunTopicsCount() > 0)
                .toList();
    }

    /**
     * Returns the replicas of the broker group. The list of members comes from the leader's registration, because other
     * replicas may not know of a removal yet. Each member's address comes from its own registration, if it has one.
     */
    private List<ReplicaRoute> replicas() {
        if (isExpired()) {
            return lastKnownReplicas;
        }
        Map<Integer, ReplicaAddress> addresses = new TreeMap<>();
        replicasById.forEach((id, replica) -> {
            for (ReplicaAddress address : replica.replicas) {
                if (address.getReplicaId() == id) {
                    addresses.put(id, address);
                } else if (!replicasById.containsKey(address.getReplicaId())) {
                    addresses.putIfAbsent(address.getReplicaId(), address);
                }
            }
        });
        leader.map(replicasById::get)
                .filter(leading -> !leading.replicas.isEmpty())
                .ifPresent(leading -> addresses
                        .keySet()
                        .retainAll(leading.replicas.stream()
                                .map(ReplicaAddress::getReplicaId)
                                .toList()));
        return addresses.values().stream()
                .map(address -> new ReplicaRoute(
                        address, connected(address.getReplicaId()), incarnation(address.getReplicaId())))
                .toList();
    }

    private long incarnation(int replicaId) {
        ReplicaState replica = replicasById.get(replicaId);
        return replica == null ? 0 : replica.incarnation;
    }

    private boolean connected(int replicaId) {
        ReplicaState replica = replicasById.get(replicaId);
        return replica != null
                && replica.connected
                && replicasById.values().stream().noneMatch(replica::hasMissedHeartbeatsOf);
    }
}
