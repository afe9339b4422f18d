package io.argosy.broker.protocol.registration;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.cluster.MetadataLeader.Confirmation;
import io.argosy.broker.leader.cluster.NameServerView;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.DescribeRoutesRequest;
import io.argosy.proto.v1.DescribeRoutesResponse;
import io.argosy.proto.v1.GroupOutage;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.GroupRoutes;
import io.argosy.proto.v1.KnownTopics;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.RoutedReplica;
import io.argosy.proto.v1.RoutesGrpc;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.AlignedTasks;
import io.argosy.wire.grpc.DaemonThreads;
import io.argosy.wire.grpc.PeerChannels;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the routes of the other broker groups. It polls a name server periodically, and again before a topic is
 * auto-created. While no name server responds, the last known routes stay in use. Any thread may read; only this
 * class's own thread writes.
 */
public final class BrokerGroupRouteCache implements NameServerView, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(BrokerGroupRouteCache.class);

    /** The maximum size of a name server's response, which equals that of a broker's registration. */
    private static final int RESPONSE_BYTES_MAX = 64 << 20;

    /** The request timeout, which bounds how long a topic's first send waits for an unresponsive name server. */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** The retry interval until a name server has responded for the first time. */
    private static final long INITIAL_RETRY_MILLIS = 200;

    private final String ownGroup;
    private final int selfId;
    private final PeerChannels channels;
    private final Duration refreshInterval;
    private final ScheduledThreadPoolExecutor thread;

    /** The first one is asked, and moves to the end if it fails. */
    private volatile List<HostPort> nameServers;

    private volatile Map<String, CachedGroup> cachedGroups = Map.of();
    private volatile Optional<BrokerGroup> ownRoute = Optional.empty();
    private volatile Map<String, GroupOutage> outages = Map.of();
    private final AtomicInteger highestBrokerNameCount = new AtomicInteger();
    private volatile List<GroupRetries> formerReaders = List.of();
    private volatile boolean loaded;
    private volatile boolean nameServerServesQueueLists;
    private final AtomicInteger failedFetchCount = new AtomicInteger();
    private volatile boolean lastFetchSucceeded;

    // The following fields are confined to this class's thread.
    private final List<Runnable> refreshCallbacks = new ArrayList<>();
    private boolean requestInFlight;
    private boolean refreshPending;
    private String lastIssue = "";

    private record CachedGroup(
            GroupRoutes routes, BrokerGroup group, Map<String, TopicRoute> topics, Set<String> immovableTopics) {}

    /** @param refreshInterval the time between requests to a name server */
    public BrokerGroupRouteCache(
            String ownGroup, int selfId, List<HostPort> nameServers, PeerProver prover, Duration refreshInterval) {
        this.ownGroup = ownGroup;
        this.selfId = selfId;
        this.nameServers = List.copyOf(nameServers);
        this.channels = prover.newPeerChannels(RESPONSE_BYTES_MAX);
        this.refreshInterval = refreshInterval;
        this.thread = new ScheduledThreadPoolExecutor(
                1, DaemonThreads.named("other-groups-" + selfId), new ThreadPoolExecutor.DiscardPolicy());
    }

    public void start() {
        if (!nameServers.isEmpty()) {
            thread.execute(this::fetchRoutes);
            AlignedTasks.ofProcess().schedule(thread, refreshInterval, this::fetchRoutes);
        }
    }

    /**
     * Replaces the list of name servers. The added ones are asked last, because other broker groups may not have
     * registered there yet. Neither the old nor the new list may be empty.
     */
    public void setNameServers(List<HostPort> addresses) {
        thread.execute(() ->
                nameServers = Stream.concat(nameServers.stream().filter(addresses::contains), addresses.stream())
                        .distinct()
                        .toList());
    }

    @Override
    public List<BrokerGroup> groups() {
        return cachedGroups.values().stream().map(CachedGroup::group).toList();
    }

    @Override
    public Optional<List<BrokerGroup>> possibleClusterSettingsSources() {
        if (!loaded && !nameServers.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(cachedGroups.values().stream()
                .filter(group -> !group.routes.getNoSettings())
                .map(CachedGroup::group)
                .toList());
    }

    @Override
    public boolean confirms(String group, Confirmation confirmation) {
        CachedGroup cached = cachedGroups.get(group);
        return lastFetchSucceeded
                && cached != null
                && cached.routes.getTerm() == confirmation.term()
                && cached.routes.getTopicsVersion() == confirmation.topicsVersion()
                && cached.group.replicas().stream()
                        .anyMatch(replica -> replica.connected()
                                && replica.id() == confirmation.leader().value());
    }

    @Override
    public boolean confirmsOutageOf(String group) {
        CachedGroup cached = cachedGroups.get(group);
        return lastFetchSucceeded && (cached == null || !cached.group.available());
    }

    int highestBrokerNameCount() {
        return highestBrokerNameCount.get();
    }

    /** Returns whether no name server has responded yet, and some have not been tried. */
    boolean isStarting() {
        return !loaded && failedFetchCount.get() < nameServers.size();
    }

    /** Returns whether the other servers that serve routes follow stored queue lists. A new broker group begins at level 1. */
    public boolean allServeQueueLists() {
        return nameServers.isEmpty()
                || (nameServerServesQueueLists
                        && cachedGroups.values().stream()
                                .allMatch(group -> group.routes.getReplicasList().stream()
                                        .mapToInt(
                                                replica -> replica.getAddress().getFeatureLevel())
                                        .anyMatch(level -> level >= Feature.QUEUE_LISTS.level()
                                                || (level == Feature.LEVEL_FIRST && group.topics.isEmpty()))));
    }

    @Override
    public Optional<BrokerGroup> ownRoute() {
        return ownRoute;
    }

    /** Returns whether a name server gets the replica's heartbeats. False while no name server responds. */
    public boolean isReportedConnected(int replicaId) {
        return lastFetchSucceeded
                && ownRoute.stream()
                        .flatMap(group -> group.replicas().stream())
                        .anyMatch(replica -> replica.id() == replicaId && replica.connected());
    }

    /** Returns the outage of any broker group, including this one. None is known while no name server responds. */
    GroupOutage outageOf(String group) {
        return outages.getOrDefault(group, GroupOutage.GROUP_OUTAGE_NONE);
    }

    /** Returns a number that changes when the replica restarts; 0 if no name server has reported the replica. */
    public long incarnationOf(int replicaId) {
        return ownRoute.stream()
                .flatMap(group -> group.replicas().stream())
                .filter(replica -> replica.id() == replicaId)
                .mapToLong(Replica::incarnation)
                .findFirst()
                .orElse(0);
    }

    /**
     * Returns whether the given replica of this broker group runs an older version, which auto-creates topics only in
     * the alphabetically first broker group. Returns false if no name server has reported the replica.
     */
    public boolean usesLegacyAutoCreate(int replicaId) {
        return ownRoute.stream()
                .flatMap(group -> group.replicas().stream())
                .anyMatch(replica -> replica.id() == replicaId && replica.usesLegacyAutoCreatePlacement());
    }

    /**
     * Returns the IDs of this broker group's replicas that accept remoting clients, according to a name server. Returns
     * empty until the local replica is registered there.
     */
    public Optional<Set<Integer>> remotingEnabledReplicaIds() {
        return ownRoute.filter(group ->
                        group.replicas().stream().anyMatch(replica -> replica.id() == selfId && replica.connected()))
                .map(group -> group.replicas().stream()
                        .filter(Replica::supportsRemoting)
                        .map(Replica::id)
                        .collect(Collectors.toSet()));
    }

    @Override
    public Set<String> immovableTopicsOf(String group) {
        CachedGroup cached = cachedGroups.get(group);
        return cached == null ? Set.of() : cached.immovableTopics;
    }

    @Override
    public List<TopicQueues> placements(String topic) {
        List<TopicQueues> placements = new ArrayList<>();
        for (CachedGroup group : cachedGroups.values()) {
            TopicRoute route = group.topics.get(topic);
            if (route != null) {
                placements.add(TopicQueues.of(group.group, route));
            }
        }
        return placements;
    }

    @Override
    public List<String> formerConsumerGroups(String topic) {
        return formerReaders.stream()
                .filter(reader -> reader.getBegunTopicsList().contains(topic))
                .map(GroupRetries::getGroup)
                .distinct()
                .toList();
    }

    @Override
    public void refresh(Runnable task) {
        if (nameServers.isEmpty()) {
            task.run();
            return;
        }
        thread.execute(() -> {
            refreshCallbacks.add(task);
            // The response to a request in flight may be too old, so the task then waits for the next request.
            if (!requestInFlight) {
                fetchRoutes();
            }
        });
    }

    @Override
    public void close() {
        thread.execute(channels::close);
        thread.shutdown();
    }

    // The methods below run on this class's thread.

    private void fetchRoutes() {
        if (requestInFlight) {
            return;
        }
        requestInFlight = true;
        List<Runnable> answered = List.copyOf(refreshCallbacks);
        refreshCallbacks.clear();
        HostPort nameServer = nameServers.get(0);
        var _ = channels.call(
                        nameServer.unresolved(), RoutesGrpc.getDescribeRoutesMethod(), buildRoutesRequest(), TIMEOUT)
                .whenComplete((response, failure) -> thread.execute(() -> {
                    requestInFlight = false;
                    lastFetchSucceeded = failure == null;
                    if (failure == null) {
                        applyRoutes(response);
                    } else {
                        onFetchFailed(nameServer, failure);
                    }
                    answered.forEach(BrokerGroupRouteCache::runCallback);
                    if (!refreshCallbacks.isEmpty()) {
                        fetchRoutes();
                    }
                }));
    }

    /** Only logs an exception, so that the other waiting tasks still run. */
    private static void runCallback(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            log.error("a request that waited for the routes of other broker groups failed", e);
        }
    }

    private void retryFetch() {
        refreshPending = false;
        fetchRoutes();
    }

    private DescribeRoutesRequest buildRoutesRequest() {
        DescribeRoutesRequest.Builder request =
                DescribeRoutesRequest.newBuilder().setOwnGroup(ownGroup);
        for (CachedGroup group : cachedGroups.values()) {
            request.addKnown(KnownTopics.newBuilder()
                    .setGroupName(group.routes.getName())
                    .setGroupUuid(group.routes.getGroupUuid())
                    .setTerm(group.routes.getTerm())
                    .setTopicsVersion(group.routes.getTopicsVersion()));
        }
        return request.build();
    }

    /** Handles a failed request for routes. The next request goes to the next name server. */
    private void onFetchFailed(HostPort nameServer, Throwable failure) {
        nameServers = nameServers.stream()
                .sorted(Comparator.comparing(nameServer::equals))
                .toList();
        channels.disconnect();
        failedFetchCount.incrementAndGet();
        outages = Map.of();
        String issue = String.valueOf(failure.getMessage());
        if (!issue.equals(lastIssue)) {
            lastIssue = issue;
            log.info(
                    "the name server did not report the other broker groups; keeping the last known list"
                            + " groups={} reason={}",
                    cachedGroups.keySet(),
                    issue);
        }
        if (!loaded && !refreshPending) {
            // Retry soon, because a new broker group accepts no clients until a name server has responded.
            refreshPending = true;
            var _ = thread.schedule(this::retryFetch, INITIAL_RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void applyRoutes(DescribeRoutesResponse response) {
        lastIssue = "";
        Map<String, CachedGroup> now = new TreeMap<>();
        Optional<BrokerGroup> ownNow = Optional.empty();
        for (GroupRoutes view : response.getGroupsList()) {
            if (view.getName().equals(ownGroup)) {
                ownNow = Optional.of(group(view));
                continue;
            }
            view.getTopicsList()
                    .forEach(topic -> highestBrokerNameCount.accumulateAndGet(
                            topic.getQueueList().getBrokerNames(), Math::max));
            CachedGroup before = cachedGroups.get(view.getName());
            Map<String, TopicRoute> topics = view.getSameTopics() && before != null
                    ? before.topics
                    : view.getTopicsList().stream()
                            .collect(Collectors.toUnmodifiableMap(TopicRoute::getName, Function.identity()));
            Set<String> immovable =
                    view.getSameTopics() && before != null ? before.immovableTopics : immovableTopicsIn(view);
            now.put(
                    view.getName(),
                    new CachedGroup(view.toBuilder().clearTopics().build(), group(view), topics, immovable));
        }
        if (!now.keySet().equals(cachedGroups.keySet())) {
            log.info("other broker groups of the cluster groups={}", now.keySet());
        }
        List<GroupRetries> readers = new ArrayList<>(response.getReadersOfForgottenGroupsList());
        now.values().forEach(group -> readers.addAll(group.routes.getFormerReadersList()));
        formerReaders = readers;
        cachedGroups = now;
        ownRoute = ownNow;
        outages = response.getGroupsList().stream()
                .filter(view -> view.getOutage() != GroupOutage.UNRECOGNIZED)
                .collect(Collectors.toUnmodifiableMap(GroupRoutes::getName, GroupRoutes::getOutage));
        nameServerServesQueueLists = response.getServesQueueLists();
        loaded = true;
    }

    private static Set<String> immovableTopicsIn(GroupRoutes view) {
        return view.getTopicsList().stream()
                .filter(OrderedTopics::isKeptDuringOutage)
                .map(TopicRoute::getName)
                .collect(Collectors.toUnmodifiableSet());
    }

    private static BrokerGroup group(GroupRoutes view) {
        AutoCreate create = view.getAutoCreate();
        return new BrokerGroup(
                view.getName(),
                parseUuid(view.getGroupUuid()),
                view.getTerm(),
                view.getLeaderId() == 0 ? Optional.empty() : Optional.of(view.getLeaderId()),
                view.getReplicasList().stream()
                        .map(BrokerGroupRouteCache::toReplica)
                        .toList(),
                create.getEnabled() ? Optional.of(create.getQueueCount()) : Optional.empty(),
                view.getLeaving());
    }

    private static Optional<UUID> parseUuid(ByteString bytes) {
        if (bytes.size() != 2 * Long.BYTES) {
            return Optional.empty();
        }
        ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
        return Optional.of(new UUID(buffer.getLong(), buffer.getLong()));
    }

    private static Replica toReplica(RoutedReplica routed) {
        ReplicaAddress address = routed.getAddress();
        return new Replica(
                address.getReplicaId(),
                address.getClientHost(),
                address.getClientPort(),
                new HostPort(address.getAdminHost(), address.getAdminPort()).toString(),
                routed.getConnected(),
                routed.getIncarnation(),
                address.getClassicClients(),
                routed.getConnected() && !address.getCreatesByHash());
    }
}
