package io.argosy.client.internal;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterRequest;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.ReplicaView;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the replicas and the leader of each broker group that the client uses. Thread-safe.
 *
 * <p>The client searches for the leader when a connection is lost or a server reports no leader. It polls the replicas,
 * at first every 20 ms and then less often. The search ends when a replica names a leader whose connection is not known
 * to be broken. Meanwhile, requests go to any other replica, which holds them until there is a leader.
 *
 * <p>If a server is unresponsive, the other replicas are asked whether it is still the leader
 * ({@link UnresponsiveLeaderDetector}). Each broker group is also polled every 2 s, to detect membership and leader
 * changes that break no connection. A client that has only long polls in flight notices a frozen leader this way.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
final class LeaderTracker {

    private static final Logger log = LoggerFactory.getLogger(LeaderTracker.class);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
    private static final long INITIAL_SEARCH_BACKOFF_MILLIS = 20;
    private static final long SEARCH_BACKOFF_MILLIS_MAX = 500;
    private static final Duration DESCRIBE_TIMEOUT = Duration.ofMillis(500);

    private final ClusterLink link;
    private final RequestHeaderSigner signer;
    private final Map<String, BrokerGroupReplicas> groups = new ConcurrentHashMap<>();
    private final Set<String> groupsAwaitingLeaderLookup = ConcurrentHashMap.newKeySet();
    /**
     * The broker groups for which a leader lookup started by {@link #recheckLeader} is in flight. This limits each group to
     * one such lookup, however many requests fail at once.
     */
    private final Set<String> groupsAwaitingLeaderRecheck = ConcurrentHashMap.newKeySet();

    /** The broker groups that are unreachable and missing from the latest cluster description. */
    private final Set<String> possiblyRemovedGroups = ConcurrentHashMap.newKeySet();

    private final UnresponsiveLeaderDetector unresponsiveLeaderDetector;

    LeaderTracker(ClusterLink link, RequestHeaderSigner signer) {
        this.link = link;
        this.signer = signer;
        this.unresponsiveLeaderDetector = new UnresponsiveLeaderDetector(link, this);
        link.schedulePeriodic(CHECK_INTERVAL, this::pollLeaders);
    }

    private void pollLeaders() {
        for (BrokerGroupReplicas group : groups.values()) {
            if (!groupsAwaitingLeaderLookup.contains(group.name())) {
                lookUpLeader(group, 0, false);
            }
        }
    }

    private BrokerGroupReplicas replicasOf(String name) {
        return groups.computeIfAbsent(name, BrokerGroupReplicas::new);
    }

    /** Picks a replica for the next attempt that is not in {@code tried}, if there is one. */
    Optional<HostPort> pickReplica(String group, Set<HostPort> tried) {
        return replicasOf(group).pickReplica(tried, link.connections());
    }

    /** Returns the broker group's leader, as far as this client knows. */
    Optional<HostPort> leader(String group) {
        return replicasOf(group).leader();
    }

    Set<HostPort> knownReplicas() {
        Set<HostPort> known = new LinkedHashSet<>();
        groups.values().forEach(group -> known.addAll(group.replicas()));
        return known;
    }

    /** Returns whether no replica of the broker group is reachable, or too few to elect a leader. */
    boolean isBrokerGroupDown(String name) {
        BrokerGroupReplicas group = replicasOf(name);
        List<HostPort> replicas = group.replicas();
        long down = replicas.stream().filter(link.connections()::isDown).count();
        return group.isUnresponsive() || down == replicas.size() || group.lacksMajority(down);
    }

    /** Returns the broker group's UUID, or empty bytes if it is not known yet. A recreated group has a new UUID. */
    ByteString brokerGroupUuid(String name) {
        return replicasOf(name).uuid();
    }

    CompletableFuture<ByteString> fetchGroupUuid(String name, Duration timeout) {
        return pickReplica(name, Set.of())
                .map(server -> describeCluster(server, timeout)
                        .thenAccept(this::updateLeaders)
                        .thenApply(learned -> brokerGroupUuid(name)))
                .orElseGet(() -> CompletableFuture.failedFuture(new CallFailure(
                        CallFailure.Kind.NOT_REACHABLE, 0, "no replica of broker group " + name + " is known")));
    }

    int batchFormatVersion(String name) {
        return replicasOf(name).batchFormatVersion();
    }

    UnresponsiveLeaderDetector unresponsiveLeaderDetector() {
        return unresponsiveLeaderDetector;
    }

    // --- The following methods handle events that suggest a leader change.

    /** Stops treating a failed or unresponsive server as the leader, and starts a lookup that may name it again. */
    void invalidateLeader(String name, HostPort server) {
        BrokerGroupReplicas group = replicasOf(name);
        group.invalidateLeader(server);
        startLeaderSearch(group);
    }

    /** Rechecks the leader after a server returned a retryable error, which may mean that there is no leader. */
    void recheckLeader(String name) {
        if (groupsAwaitingLeaderRecheck.add(name)) {
            lookUpLeader(replicasOf(name), 0, false);
        }
    }

    void onConnectionLost(HostPort server) {
        for (BrokerGroupReplicas group : groups.values()) {
            if (group.replicas().contains(server)) {
                log.debug("lost connection server={} group={}", server, group.name());
                group.invalidateLeader(server);
                startLeaderSearch(group);
            }
        }
    }

    /** Returns whether this client knows that the broker group's leader is a server other than {@code server}. */
    boolean hasOtherLeader(String group, HostPort server) {
        Optional<HostPort> leader = leader(group);
        return leader.isPresent() && !leader.get().equals(server);
    }

    /**
     * Asks another replica who the leader is, because the server {@code silent} does not respond. Requests move away
     * from that server only if it was the leader and has been replaced. If it is a follower, it may just be waiting for
     * the leader, and switching to another follower would not help.
     */
    void queryOtherReplicas(String name, HostPort silent) {
        replicasOf(name)
                .pickReplicaExcluding(Set.of(silent), link.connections())
                .ifPresent(other -> describeCluster(other, DESCRIBE_TIMEOUT).thenAccept(this::updateLeaders));
    }

    // --- Leader lookups.

    private void startLeaderSearch(BrokerGroupReplicas group) {
        if (group.leader().isEmpty() && groupsAwaitingLeaderLookup.add(group.name())) {
            lookUpLeader(group, 0, true);
        }
    }

    /**
     * Asks one server for the broker group's leader.
     *
     * @param search whether to keep polling until there is a leader
     */
    private void lookUpLeader(BrokerGroupReplicas group, int round, boolean search) {
        Optional<HostPort> known =
                group.replicas().isEmpty() ? Optional.empty() : group.pickReplica(new HashSet<>(), link.connections());
        if (link.isClosed() || known.isEmpty()) {
            (search ? groupsAwaitingLeaderLookup : groupsAwaitingLeaderRecheck).remove(group.name());
            return;
        }
        // If all known replicas are unreachable, the broker group may have moved to other addresses.
        HostPort server = link.connections().isBroken(known.get())
                ? link.pickServer(RequestTarget.ANY_SERVER, Set.of()).orElse(known.get())
                : known.get();
        long startNanos = link.nanoTime();
        describeCluster(server, DESCRIBE_TIMEOUT)
                .thenAccept(cluster -> updateLeaders(cluster, group, server))
                .whenComplete((learned, failure) -> {
                    // A server that responds to other requests is only slow.
                    boolean unresponsive =
                            failure != null && !unresponsiveLeaderDetector.hasRespondedSince(server, startNanos);
                    if (group.replicas().contains(server)) {
                        group.recordLeaderLookup(
                                unresponsive && !link.connections().isBroken(server));
                    }
                    if (unresponsive) {
                        group.invalidateLeader(server);
                    }
                    if (search) {
                        continueLeaderSearch(group, round);
                    } else {
                        groupsAwaitingLeaderRecheck.remove(group.name());
                        startLeaderSearch(group);
                    }
                });
    }

    private void continueLeaderSearch(BrokerGroupReplicas group, int round) {
        if (group.leader().isPresent()) {
            groupsAwaitingLeaderLookup.remove(group.name());
            log.debug("found leader group={} leader={}", group.name(), group.leader());
        } else {
            long waitMillis = Math.min(SEARCH_BACKOFF_MILLIS_MAX, INITIAL_SEARCH_BACKOFF_MILLIS << Math.min(round, 8));
            link.trySchedule(waitMillis, () -> lookUpLeader(group, round + 1, true));
        }
    }

    void trackGroups(DescribeClusterResponse cluster) {
        cluster.getGroupsList().forEach(view -> replicasOf(view.getName()));
        updateLeaders(cluster);
    }

    /**
     * Updates the known leaders from the cluster description that {@code server} returned. Also records whether the
     * broker group {@code asked} has a leader, but only if {@code server} is one of its replicas. Any other server may
     * have outdated information.
     */
    private void updateLeaders(DescribeClusterResponse cluster, BrokerGroupReplicas asked, HostPort server) {
        updateLeaders(cluster);
        if (asked.replicas().contains(server)) {
            cluster.getGroupsList().stream()
                    .filter(view -> view.getName().equals(asked.name()))
                    .forEach(view -> asked.recordLeadership(view.getLeaderId() != 0, link.nanoTime()));
        }
    }

    private void updateLeaders(DescribeClusterResponse cluster) {
        for (GroupView view : cluster.getGroupsList()) {
            BrokerGroupReplicas group = groups.get(view.getName());
            if (group != null && group.updateLeader(view, link.connections())) {
                updateReplicas(
                        view.getName(),
                        view.getReplicasList().stream()
                                .map(ReplicaView::getClientAddress)
                                .filter(address -> !address.isEmpty())
                                .map(HostPort::parse)
                                .toList());
            }
        }
        Set<String> known =
                cluster.getGroupsList().stream().map(GroupView::getName).collect(Collectors.toSet());
        possiblyRemovedGroups.removeAll(known);
        for (BrokerGroupReplicas group : groups.values()) {
            if (!known.contains(group.name()) && !group.replicas().isEmpty() && isBrokerGroupDown(group.name())) {
                handleMissingGroup(group);
            }
        }
    }

    /**
     * Handles an unreachable broker group that the latest cluster description does not list. Refreshes each topic route
     * that still contains the broker group. If there is no such route, stops polling the broker group until it appears
     * in a route again.
     */
    private void handleMissingGroup(BrokerGroupReplicas group) {
        List<String> topics = link.routes().topicsInBrokerGroup(group.name());
        if (topics.isEmpty()) {
            log.info("broker group is gone group={}", group.name());
            List<HostPort> gone = group.replicas();
            group.updateReplicas(List.of());
            gone.forEach(group::invalidateLeader);
            Set<HostPort> others = knownReplicas();
            gone.stream().filter(server -> !others.contains(server)).forEach(link.connections()::evict);
        } else if (possiblyRemovedGroups.add(group.name())) {
            topics.forEach(link::refreshRoute);
        }
    }

    void updateReplicas(String name, List<HostPort> addresses) {
        BrokerGroupReplicas group = replicasOf(name);
        if (!addresses.isEmpty() && !Set.copyOf(group.replicas()).equals(Set.copyOf(addresses))) {
            log.info("group={} replicas={}", name, addresses);
            group.updateReplicas(addresses);
            addresses.forEach(link.connections()::preconnect);
            startLeaderSearch(group);
        }
    }

    CompletableFuture<DescribeClusterResponse> describeCluster(HostPort server, Duration timeout) {
        CompletableFuture<DescribeClusterResponse> result = new CompletableFuture<>();
        new GrpcCall<>(
                        link,
                        new GrpcCall.Spec<>(
                                server,
                                ClusterGrpc.getDescribeClusterMethod(),
                                link.callOptionsWithDeadline(timeout),
                                signer),
                        new GrpcCall.Listener<DescribeClusterResponse>() {
                            private @Nullable DescribeClusterResponse response;

                            @Override
                            public void onResponse(DescribeClusterResponse message) {
                                response = message;
                            }

                            @Override
                            public void onClosed(io.grpc.Status status) {
                                if (status.isOk() && response != null) {
                                    result.complete(response);
                                } else {
                                    result.completeExceptionally(link.unreachableFailure(server, status));
                                }
                            }
                        })
                .startWithSingleRequest(DescribeClusterRequest.getDefaultInstance());
        return result;
    }
}
