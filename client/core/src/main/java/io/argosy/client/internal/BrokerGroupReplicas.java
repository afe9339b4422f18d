package io.argosy.client.internal;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.ReplicaView;
import io.argosy.wire.route.GroupUuidInterceptor;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The client's view of one broker group's replicas and leader. Any replica accepts any request and forwards it, so
 * knowing the leader only saves a hop. Fields that must be consistent are guarded by this object's monitor.
 */
final class BrokerGroupReplicas {

    /**
     * The client treats the broker group as down after this many leader lookups in a row have timed out. Each lookup
     * waits 500 ms. The connection state alone cannot tell, because a connection to a powered-off machine appears open
     * for much longer.
     *
     * <p>With a lower limit, a slowly starting broker group would count as down. Its messages would then be resent to
     * another broker group, and could be duplicated.
     */
    private static final int FAILED_LOOKUPS_MAX = 12;

    /**
     * How long the broker group may have no leader before the client assumes that it has lost its majority. Counting
     * refused connections is not enough, because a powered-off machine does not refuse connections.
     */
    private static final long ELECTION_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private final String name;
    private final AtomicInteger failedLookups = new AtomicInteger();
    private final AtomicInteger roundRobinCounter = new AtomicInteger();
    private volatile List<HostPort> replicas = List.of();
    private volatile @Nullable HostPort leader;

    /** How long the replicas have been reporting no leader. Negative if the latest report named one. */
    private volatile long leaderlessDurationNanos = -1;

    private long leaderlessSinceNanos;
    private ByteString groupUuid = ByteString.EMPTY;
    private ByteString uuidWithHistory = ByteString.EMPTY;
    private long term;
    private volatile int batchFormatVersion;

    BrokerGroupReplicas(String name) {
        this.name = name;
    }

    String name() {
        return name;
    }

    List<HostPort> replicas() {
        return replicas;
    }

    /** Returns the highest batch format version that a replica has announced, or 0 if none has yet. */
    int batchFormatVersion() {
        return batchFormatVersion;
    }

    Optional<HostPort> leader() {
        return Optional.ofNullable(leader);
    }

    /**
     * Records the result of a leader lookup on one of the replicas.
     *
     * @param silent whether the replica neither responded nor refused the connection
     */
    void recordLeaderLookup(boolean silent) {
        failedLookups.updateAndGet(before -> silent ? Math.min(before + 1, FAILED_LOOKUPS_MAX) : 0);
    }

    synchronized void recordLeadership(boolean hasLeader, long nowNanos) {
        if (leaderlessDurationNanos < 0) {
            leaderlessSinceNanos = nowNanos;
        }
        leaderlessDurationNanos = hasLeader ? -1 : Math.max(0, nowNanos - leaderlessSinceNanos);
    }

    /**
     * Returns whether the broker group has no leader and is unlikely to elect one soon.
     *
     * @param down the number of replicas that refuse connections
     */
    boolean lacksMajority(long down) {
        return leaderlessDurationNanos >= (2 * down >= replicas.size() ? 0 : ELECTION_NANOS_MAX);
    }

    /** Returns the broker group's UUID {@linkplain GroupUuidInterceptor#withHistory with its history}; empty until it is reported. */
    synchronized ByteString uuid() {
        return uuidWithHistory;
    }

    /** Returns whether no replica has responded for several seconds. */
    boolean isUnresponsive() {
        return failedLookups.get() == FAILED_LOOKUPS_MAX;
    }

    void updateReplicas(List<HostPort> addresses) {
        replicas = List.copyOf(addresses);
    }

    /**
     * Updates the known leader and Raft term from a server's description of this broker group. A description with an
     * older term is ignored, because it comes from a partitioned or removed replica.
     *
     * @return false if the description was ignored
     */
    synchronized boolean updateLeader(GroupView view, ConnectionPool connections) {
        boolean sameGroup = view.getGroupUuid().equals(groupUuid);
        if (sameGroup && view.getTerm() < term) {
            return false;
        }
        batchFormatVersion = Math.max(sameGroup ? batchFormatVersion : 0, view.getBatchVersion());
        groupUuid = view.getGroupUuid();
        term = view.getTerm();
        uuidWithHistory = GroupUuidInterceptor.withHistory(groupUuid, term);
        leader = null;
        for (ReplicaView replica : view.getReplicasList()) {
            if (replica.getReplicaId() == view.getLeaderId()
                    && !replica.getClientAddress().isEmpty()) {
                HostPort address = HostPort.parse(replica.getClientAddress());
                // Ignore a reported leader whose connection is broken, because the other replicas still name a crashed
                // leader for a short time.
                leader = connections.isBroken(address) ? null : address;
            }
        }
        return true;
    }

    /** Stops treating a failed or unresponsive server as the leader, until a server reports it as the leader again. */
    synchronized void invalidateLeader(HostPort server) {
        if (server.equals(leader)) {
            leader = null;
        }
    }

    /**
     * Picks the replica for the next attempt of a request, excluding those in {@code tried}. Prefers the leader, then
     * replicas with an open connection, then replicas whose connection has not failed.
     */
    Optional<HostPort> pickReplica(Set<HostPort> tried, ConnectionPool connections) {
        HostPort known = leader;
        if (known != null && !tried.contains(known) && !connections.isBroken(known)) {
            return Optional.of(known);
        }
        return pickReplica(replicas, roundRobinCounter, tried, connections);
    }

    /** Picks a replica outside {@code others}. Prefers working connections, and gives the leader no priority. */
    Optional<HostPort> pickReplicaExcluding(Set<HostPort> others, ConnectionPool connections) {
        return pickReplica(replicas, roundRobinCounter, others, connections);
    }

    static Optional<HostPort> pickReplica(
            List<HostPort> servers, AtomicInteger roundRobin, Set<HostPort> tried, ConnectionPool connections) {
        if (servers.isEmpty()) {
            return Optional.empty();
        }
        int start = Math.floorMod(roundRobin.getAndIncrement(), servers.size());
        HostPort best = null;
        int bestRank = Integer.MAX_VALUE;
        for (int i = 0; i < servers.size(); i++) {
            HostPort server = servers.get((start + i) % servers.size());
            if (!tried.contains(server)) {
                int rank = connections.isReady(server) ? 0 : connections.isBroken(server) ? 2 : 1;
                if (rank < bestRank) {
                    best = server;
                    bestRank = rank;
                }
            }
        }
        return Optional.ofNullable(best);
    }
}
