package io.argosy.namesrv.route;

import io.argosy.namesrv.route.BrokerGroupRoute.ReplicaRoute;
import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.proto.v2.MessageType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The route table's mutable entry for one broker group. Guarded by the table's monitor. */
final class BrokerGroupRouteState {

    /** Time without a heartbeat after which a process no longer counts as alive. Replicas send one per second. */
    private static final long ALIVE_NANOS = TimeUnit.SECONDS.toNanos(10);

    final String name;
    final UUID groupUuid;
    final long recoveryEpoch;
    final Map<String, TopicRoute> topics = new HashMap<>();
    private final Map<Integer, ReplicaState> registered = new TreeMap<>();
    private long term;
    private Optional<Integer> leader = Optional.empty();
    private AutoCreate autoCreate = AutoCreate.getDefaultInstance();

    /** Retry policies of consumer groups, from the latest registration. Each replica reports changes. */
    private List<GroupRetries> retries = List.of();

    /**
     * The consumer groups that consumed this broker group's topics and are configured to start at the latest offset.
     * The list is filled when the broker group expires.
     */
    private List<GroupRetries> formerReaders = List.of();

    /** Whether the broker group is being drained, as of {@link #topicsVersion}. */
    private boolean leaving;

    /** Version of the topic list, or -1 if no topic list is known. */
    private long topicsVersion = -1;
    /** The last known replicas, kept after all of them have expired. */
    private List<ReplicaRoute> last = List.of();

    BrokerGroupRouteState(RegistrationFencingToken fence) {
        this.name = fence.groupName();
        this.groupUuid = fence.groupUuid();
        this.recoveryEpoch = fence.recoveryEpoch();
    }

    /** A registered replica that has not expired. */
    private static final class ReplicaState {
        final long session;
        final List<ReplicaAddress> replicas;
        final long incarnation;
        final SeparateNamespaces namespaces;
        boolean connected = true;
        long lastSeenNanos;

        ReplicaState(long session, ReplicaRegistration state, long lastSeenNanos) {
            this.session = session;
            this.replicas = state.replicas();
            this.incarnation = state.incarnation();
            this.namespaces = state.namespaces();
            this.lastSeenNanos = lastSeenNanos;
        }
    }

    boolean sameIncarnation(RegistrationFencingToken fence) {
        return groupUuid.equals(fence.groupUuid()) && recoveryEpoch == fence.recoveryEpoch();
    }

    boolean anyConnected() {
        return registered.values().stream().anyMatch(replica -> replica.connected);
    }

    boolean isExpired() {
        return registered.isEmpty();
    }

    /**
     * Returns whether another live process is registered as this replica. A killed process does not count: its
     * connection has closed or, if its machine lost power, its heartbeats have stopped.
     */
    boolean hasOtherProcessOf(ReplicaRegistration state, long nowNanos) {
        ReplicaState replica = registered.get(state.replicaId());
        return replica != null
                && replica.connected
                && state.incarnation() != 0
                && replica.incarnation != 0
                && replica.incarnation != state.incarnation()
                && nowNanos - replica.lastSeenNanos < ALIVE_NANOS;
    }

    /** Registers a replica. The new stream replaces the replica's older stream, whose closing is then ignored. */
    void register(long session, ReplicaRegistration state, long nowNanos) {
        registered.put(state.replicaId(), new ReplicaState(session, state, nowNanos));
        autoCreate = state.autoCreate();
        retries = state.retries();
        updateTerm(state.replicaId(), state.fence());
        if (state.topicsVersion() > topicsVersion) {
            topics.clear();
            state.topics().forEach(topic -> topics.put(topic.getName(), topic));
            topicsVersion = state.topicsVersion();
            leaving = state.leaving();
        }
    }

    /** Records a heartbeat. Returns false if the replica is not registered with this session. */
    boolean recordHeartbeat(long session, int replicaId, RegistrationFencingToken fence, long nowNanos) {
        ReplicaState replica = registered.get(replicaId);
        if (replica == null || replica.session != session) {
            return false;
        }
        replica.connected = true;
        replica.lastSeenNanos = nowNanos;
        updateTerm(replicaId, fence);
        return true;
    }

    /** Applies a topic delta. Returns false if its base version is newer than the known version. */
    boolean change(TopicChanges changes) {
        if (changes.version() <= topicsVersion) {
            return true;
        }
        if (changes.baseVersion() > topicsVersion) {
            return false;
        }
        changes.deleted().forEach(topics::remove);
        changes.changed().forEach(topic -> topics.put(topic.getName(), topic));
        topicsVersion = changes.version();
        return true;
    }

    boolean knowsTopicsUpTo(long version) {
        return topicsVersion >= version;
    }

    /** Marks the replica as disconnected. Returns false if the session is not the replica's current session. */
    boolean disconnected(long session, int replicaId) {
        ReplicaState replica = registered.get(replicaId);
        if (replica == null || replica.session != session) {
            return false;
        }
        replica.connected = false;
        if (leader.isPresent() && leader.get() == replicaId) {
            leader = Optional.empty();
        }
        return true;
    }

    /**
     * Removes replicas without a heartbeat since the deadline. When the last replica expires, all topics except FIFO
     * topics are removed too, so that a send can auto-create them in another broker group.
     */
    void expireReplicas(long deadlineNanos) {
        List<ReplicaRoute> before = replicas();
        if (registered.values().removeIf(replica -> replica.lastSeenNanos - deadlineNanos <= 0) && isExpired()) {
            last = before.stream()
                    .map(replica -> new ReplicaRoute(replica.address(), false, replica.incarnation()))
                    .toList();
            topics.values().removeIf(topic -> !topic.getAcceptMessageTypesList().contains(MessageType.FIFO_VALUE));
            topicsVersion = -1;
            autoCreate = AutoCreate.getDefaultInstance();
            formerReaders = retries.stream()
                    .filter(group -> group.getBegunTopicsCount() > 0)
                    .toList();
            retries = List.of();
        }
        if (leader.isPresent() && !registered.containsKey(leader.get())) {
            leader = Optional.empty();
        }
    }

    /**
     * Updates the term and leader, ignoring updates from older terms. Within a term, only the leader's own updates
     * change the leader. A leader that has lost its majority steps down without changing the term.
     */
    private void updateTerm(int replicaId, RegistrationFencingToken fence) {
        if (fence.term() > term) {
            term = fence.term();
            leader = fence.leader();
        } else if (fence.term() == term && (fence.leader().isPresent() || leader.equals(Optional.of(replicaId)))) {
            leader = fence.leader();
        }
    }

    /** Returns the namespace list that each registered replica has reported. */
    Stream<SeparateNamespaces> namespaces() {
        return registered.values().stream().map(replica -> replica.namespaces);
    }

    /** Returns the consumer group's retry policy, if it has a custom policy in this broker group. */
    Optional<GroupRetries> retries(String consumerGroup) {
        return retries.stream()
                .filter(each -> each.getGroup().equals(consumerGroup))
                .findFirst();
    }

    BrokerGroupRoute view() {
        return new BrokerGroupRoute(
                name,
                groupUuid,
                term,
                leader,
                replicas(),
                Math.max(topicsVersion, 0),
                topics.size(),
                autoCreate,
                leaving,
                // Only the leader's report is used, because followers may lag behind in the log.
                leader.map(registered::get)
                        .filter(leading -> leading.namespaces.getNone())
                        .isPresent(),
                formerReaders);
    }

    /**
     * Returns the replicas, preferring each replica's address from its own registration. The leader's list determines
     * membership, because other replicas, especially a removed one, may not know of a removal yet.
     */
    private List<ReplicaRoute> replicas() {
        if (isExpired()) {
            return last;
        }
        Map<Integer, ReplicaAddress> addresses = new TreeMap<>();
        registered.forEach((id, replica) -> {
            for (ReplicaAddress address : replica.replicas) {
                if (address.getReplicaId() == id) {
                    addresses.put(id, address);
                } else if (!registered.containsKey(address.getReplicaId())) {
                    addresses.putIfAbsent(address.getReplicaId(), address);
                }
            }
        });
        leader.map(registered::get)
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
        ReplicaState replica = registered.get(replicaId);
        return replica == null ? 0 : replica.incarnation;
    }

    private boolean connected(int replicaId) {
        ReplicaState replica = registered.get(replicaId);
        return replica != null && replica.connected;
    }
}
