package io.argosy.broker.leader.session;

import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.session.ClientDescription.DepartureKind;
import io.argosy.broker.leader.session.ClientDescription.TruncatedTopicList;
import io.argosy.broker.leader.session.TopicListInterner.SharedFilter;
import io.argosy.broker.leader.session.TopicListInterner.TopicList;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ClientSighting;
import io.argosy.proto.v1.TopicFilter;
import io.argosy.server.session.ClientActivityListener;
import io.argosy.server.session.ClientKey;
import io.argosy.server.session.ClientKind;
import io.argosy.server.session.ClientLibraryInfo;
import io.argosy.wire.protocol.ClientBehavior;
import io.argosy.wire.protocol.KnownClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The clients that this replica knows: those connected to it and, on the leader, those that other replicas report. This
 * state is not replicated, so a new leader treats unknown clients as alive for a grace period. Thread-safe.
 *
 * <p>Clients are identified by their {@link ClientKey}; operators see the client IDs.
 *
 * <p>Subscriptions count against the leader's memory budget. If it is exhausted, a client's subscriptions stay unknown,
 * and the client is assumed to accept any message.
 */
public final class ClientRegistry implements ClientActivityListener, ClientLiveness {

    /** The period of inactivity after which a client counts as gone. */
    public static final Duration EXPIRY = Duration.ofMinutes(2);

    /**
     * The period of inactivity after which a client without a connection counts as gone. RocketMQ gRPC clients
     * reconnect after a second and send a heartbeat every 10 s.
     */
    public static final Duration DISCONNECTED_EXPIRY = Duration.ofSeconds(12);

    private static final long REPORT_DELAY_TOLERANCE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Argosy's push consumer sends a heartbeat one second after a disconnect. Earlier activity may be a late report. */
    private static final long RECONNECT_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

    /** How long a new leader treats unknown clients as alive. RocketMQ gRPC heartbeats are up to 30 s apart. */
    public static final Duration NEW_LEADER_GRACE = Duration.ofSeconds(35);

    /** Clients beyond this limit are not tracked, and count as dead after {@link #NEW_LEADER_GRACE}. */
    private static final int CLIENTS_MAX = 200_000;

    /** Followers repeat unchanged subscriptions, which the leader may have expired or lacked the memory for. */
    static final Duration REPORT_REFRESH_INTERVAL = EXPIRY.dividedBy(2);

    /** Small, because the leader parses a report on a network thread. Remaining lists go into later reports. */
    private static final int REPORT_TOPIC_LISTS_BYTES_MAX = 1 << 20;

    /** The maximum number of invalid filters that operators see at once for one consumer group. */
    static final int INVALID_FILTERS_MAX = 20;

    private final LongSupplier nanoClock;
    private final int selfId;
    private final Supplier<Optional<String>> patternsDisabledReason;
    private final TopicListInterner topicListInterner;
    private final DepartedClients departures = new DepartedClients();
    /** The clients by {@link ClientKey}. */
    private final ConcurrentHashMap<String, TrackedClient> clients = new ConcurrentHashMap<>();

    private volatile IntSupplier nextTopicId = () -> Integer.MAX_VALUE;
    /** Maps a client ID to the newest {@link ClientKey} of an authenticated client with that ID. */
    private final ConcurrentHashMap<String, String> keysByClientId = new ConcurrentHashMap<>();

    private final ConcurrentHashMap<String, Integer> clientCountsByUser = new ConcurrentHashMap<>();

    /** The clients that have closed at this replica since it last reported its clients to the leader. */
    private final ConcurrentLinkedQueue<String> departedSinceLastReport = new ConcurrentLinkedQueue<>();

    /** Gets the topics to which a client of a user has subscribed. */
    @FunctionalInterface
    public interface SubscriptionListener {
        void onSubscribed(String user, String group, Set<String> topics);
    }

    private final List<Consumer<String>> departureListeners = new CopyOnWriteArrayList<>();
    private final List<SubscriptionListener> subscribedListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<String>> disconnectedListeners = new CopyOnWriteArrayList<>();
    /** The clients whose last connection has ended, until they reconnect or count as gone. */
    private final Set<String> disconnectedClients = ConcurrentHashMap.newKeySet();

    private volatile Duration pushConsumerDisconnectTimeout = DISCONNECTED_EXPIRY;
    private volatile long newLeaderGraceEndNanos;
    private volatile long leaderSinceNanos;
    /** When this replica last reported its clients to the leader. Only one thread creates these reports. */
    private long lastReportNanos;

    /**
     * Creates an empty registry.
     *
     * @param selfId the ID of this replica; 0 if operators do not need to know where clients are connected
     * @param nanoClock a monotonic clock
     * @param memory the memory limit to which the clients' topic lists are charged
     * @param patternsDisabledReason why the feature level does not allow MATCHES in filters; empty once it does
     */
    public ClientRegistry(
            int selfId,
            LongSupplier nanoClock,
            LeaderMemoryBudget.Account memory,
            Supplier<Optional<String>> patternsDisabledReason) {
        this.patternsDisabledReason = patternsDisabledReason;
        this.selfId = selfId;
        this.nanoClock = nanoClock;
        this.topicListInterner = new TopicListInterner(memory);
        this.leaderSinceNanos = nanoClock.getAsLong();
        this.newLeaderGraceEndNanos = leaderSinceNanos + NEW_LEADER_GRACE.toNanos();
        this.lastReportNanos = nanoClock.getAsLong();
    }

    /** Lets the registry tell which topics were created after a subscription. */
    public void setNextTopicIdSource(IntSupplier source) {
        nextTopicId = source;
    }

    /** Replaces {@link #DISCONNECTED_EXPIRY} for the push consumers of Argosy's client. */
    public void setPushConsumerDisconnectTimeout(Duration timeout) {
        pushConsumerDisconnectTimeout = timeout;
    }

    private static final class TrackedClient {
        volatile long lastSeenNanos;
        /** The period of inactivity after which this client counts as gone. */
        volatile long expiryNanos = EXPIRY.toNanos();
        /** The time of the client's last request to this replica, ignoring the reports of other replicas. */
        volatile long seenLocallyNanos;

        volatile boolean seenLocally;
        volatile boolean departed;
        /** Whether the client is gone only because it disconnected from this replica. It may be using another. */
        volatile boolean departedLocally;

        volatile ClientKind type = ClientKind.UNSPECIFIED;
        volatile String group = "";
        /** The client's subscriptions; empty if they are unknown. Written while holding this object's lock. */
        volatile Optional<TopicList> subscriptions = Optional.empty();

        /** The topics from this ID on were created after the client's subscriptions last changed. */
        volatile int firstLaterTopicId = Integer.MAX_VALUE;

        /** The topics that the client has announced here for publishing. Written under this object's lock. */
        volatile Optional<TopicList> publishTopics = Optional.empty();

        /** The topics that the client publishes to, as reported by another replica. */
        volatile TruncatedTopicList remotePublishTopics = TruncatedTopicList.NONE;

        volatile ClientLibraryInfo library = ClientLibraryInfo.UNKNOWN;

        /** The replica that the client is connected to; 0 if it is unknown. */
        volatile int replica;

        /** Whether the client was removed and its topic lists were released. Guarded by this. */
        boolean removed;

        /** Whether the leader has yet to be told the client's current type, consumer group and subscriptions. */
        volatile boolean needsReportToLeader = true;

        /** The client's last activity as of its last full report, from which {@link #REPORT_REFRESH_INTERVAL} counts. */
        volatile long lastReportedActivityNanos;

        /** The connections on which the client's requests arrive. Compared by identity, and copied on write. */
        volatile List<Object> connections = List.of();

        volatile long disconnectedNanos;

        /** The rate of received messages; empty before the first. Written under this object's lock. */
        volatile Optional<EventRateMeter> receiveRate = Optional.empty();

        /** Returns whether the client has announced its type. Programs that only query routes never do. */
        boolean hasAnnouncedClientType() {
            return replica != 0 || type != ClientKind.UNSPECIFIED;
        }

        @SuppressWarnings("ReferenceEquality")
        boolean hasConnection(Object connection) {
            for (Object known : connections) {
                if (known == connection) {
                    return true;
                }
            }
            return false;
        }
    }

    /**
     * Records that a client is active on the given connection. For a forwarded request, the connection is the stream
     * from the forwarding replica.
     *
     * @return true if the client is new on this connection; the caller must then call {@link #onConnectionEnded} when the
     *     connection ends
     */
    public boolean touch(String clientId, Object connection) {
        TrackedClient client = getOrAdd(clientId);
        touch(client);
        if (client.hasConnection(connection)) {
            return false;
        }
        synchronized (client) {
            if (client.hasConnection(connection)) {
                return false;
            }
            List<Object> more = new ArrayList<>(client.connections);
            more.add(connection);
            client.connections = List.copyOf(more);
        }
        return true;
    }

    /**
     * Records that a client is active, but only if it has used the given connection before.
     *
     * @return false if the connection is new, in which case nothing is recorded
     */
    public boolean touchIfConnected(String clientId, Object connection) {
        TrackedClient client = clients.get(clientId);
        if (client == null || !client.hasConnection(connection)) {
            return false;
        }
        touch(client);
        return true;
    }

    /** Returns whether the client has been active recently. */
    public boolean isKnown(String clientId) {
        return clients.containsKey(clientId);
    }

    /** Returns whether the client is known, and has neither closed nor expired. */
    public boolean isActive(String clientId) {
        TrackedClient client = clients.get(clientId);
        return client != null && isAlive(client);
    }

    public int clientCountOf(String user) {
        return clientCountsByUser.getOrDefault(user, 0);
    }

    /** Records the end of a connection. After a client's last one, its disconnect timeout starts. */
    @SuppressWarnings("ReferenceEquality")
    public void onConnectionEnded(String clientId, Object connection) {
        TrackedClient client = clients.get(clientId);
        if (client == null || !client.hasConnection(connection)) {
            return;
        }
        synchronized (client) {
            client.connections = client.connections.stream()
                    .filter(each -> each != connection)
                    .toList();
            if (client.connections.isEmpty()) {
                client.disconnectedNanos = nanoClock.getAsLong();
                disconnectedClients.add(clientId);
            }
        }
        onResponsesMayBeLost(clientId);
    }

    /** Reports a lost connection to the listeners, without starting the client's disconnect timeout. */
    public void onResponsesMayBeLost(String clientId) {
        disconnectedListeners.forEach(listener -> listener.accept(clientId));
    }

    @Override
    public void onDisconnected(Consumer<String> listener) {
        disconnectedListeners.add(listener);
    }

    /** Records a direct or forwarded request of the client. This is on the hot path of every request. */
    public void touch(String clientId) {
        touch(getOrAdd(clientId));
    }

    private void touch(TrackedClient client) {
        long nowNanos = nanoClock.getAsLong();
        client.lastSeenNanos = nowNanos;
        client.seenLocallyNanos = nowNanos;
        client.seenLocally = true;
        if (client.departed) {
            client.departed = false;
            client.departedLocally = false;
        }
    }

    @Override
    public void onActivity(String clientId, ClientKind type, String group) {
        touch(clientId);
        TrackedClient client = clients.get(clientId);
        if (client != null && (client.type != type || !client.group.equals(group) || client.replica != selfId)) {
            client.type = type;
            client.group = group;
            client.replica = selfId;
            client.needsReportToLeader = true;
        }
    }

    @Override
    public void onLibraryInfo(String clientId, ClientLibraryInfo library) {
        TrackedClient client = clients.get(clientId);
        if (client != null && !client.library.equals(library)) {
            client.library = library;
            client.needsReportToLeader = true;
        }
    }

    @Override
    public void onSubscriptions(String clientId, List<TopicSubscription> subscriptions) {
        TrackedClient client = clients.get(clientId);
        if (client != null) {
            Map<String, RawFilterExpression> wanted = new HashMap<>();
            subscriptions.forEach(subscription -> wanted.put(
                    subscription.topic(),
                    new RawFilterExpression(subscription.isSqlFilter(), subscription.expression())));
            String user = ClientKey.user(clientId);
            setSubscriptions(user, client, topicListInterner.acquire(user, wanted));
        }
    }

    private void setSubscriptions(String user, TrackedClient client, Optional<TopicList> list) {
        setTopics(client, list, true);
        if (list.isPresent() && client.type == ClientKind.SIMPLE_CONSUMER) {
            Set<String> topics = list.get().filters().keySet();
            subscribedListeners.forEach(listener -> listener.onSubscribed(user, client.group, topics));
        }
    }

    /** Replaces the subscribed or published topics, and takes over the caller's counted reference to the list. */
    private void setTopics(TrackedClient client, Optional<TopicList> list, boolean reads) {
        Optional<TopicList> unused = list;
        synchronized (client) {
            if (!client.removed) {
                unused = reads ? client.subscriptions : client.publishTopics;
                if (reads) {
                    if (!list.equals(unused)) {
                        client.firstLaterTopicId = nextTopicId.getAsInt();
                    }
                    client.subscriptions = list;
                } else {
                    client.publishTopics = list;
                }
                client.needsReportToLeader |= !list.equals(unused);
            }
        }
        unused.ifPresent(topicListInterner::release);
    }

    /**
     * Adds a listener that is told when a RocketMQ SimpleConsumer announces its subscriptions to any replica. It
     * runs on a network thread.
     */
    public void addSimpleConsumerSubscriptionListener(SubscriptionListener listener) {
        subscribedListeners.add(listener);
    }

    @Override
    public void onPublishTopics(String clientId, List<String> topics) {
        TrackedClient client = clients.get(clientId);
        if (client != null) {
            Map<String, RawFilterExpression> written = new HashMap<>();
            topics.forEach(topic -> written.put(topic, RawFilterExpression.ALL));
            String user = ClientKey.user(clientId);
            setTopics(client, written.isEmpty() ? Optional.empty() : topicListInterner.acquire(user, written), false);
        }
    }

    /** Adds or updates a member of a Kafka consumer group. Every leader loads these from the log, so none is reported. */
    public void putKafkaMember(String key, String group, String address, List<String> topics) {
        putKafkaConsumer(
                key,
                ClientKind.PULL_CONSUMER,
                ClientLibraryInfo.ofKafkaMember(address, KnownClient.UNKNOWN),
                group,
                topics);
    }

    /** Adds or updates a share consumer's session, which is renewed and removed like a member. It connects to the leader. */
    public void putShareConsumer(String key, String group, String address, List<String> topics) {
        putKafkaConsumer(key, ClientKind.PUSH_CONSUMER, ClientLibraryInfo.ofShareConsumer(address), group, topics);
    }

    /** Lets a share consumer be inactive for longer, because it sends no request while it processes its records. */
    public void extendExpiry(String key, Duration lockDuration) {
        TrackedClient client = clients.get(key);
        if (client != null) {
            client.expiryNanos = Math.max(client.expiryNanos, EXPIRY.toNanos() + lockDuration.toNanos());
        }
    }

    private void putKafkaConsumer(
            String key, ClientKind type, ClientLibraryInfo library, String group, List<String> topics) {
        TrackedClient client = getOrAdd(key);
        if (renewKafkaMember(key)) {
            client.library = library;
            client.type = type;
            client.group = group;
            client.replica = selfId;
            onSubscriptions(
                    key,
                    topics.stream()
                            .map(topic -> new TopicSubscription(topic, false, "*"))
                            .toList());
        }
    }

    /** Adds or updates a Kafka producer, which is renewed and removed like a member. It connects to the leader. */
    public void putKafkaProducer(String key, String address, KnownClient library, List<String> topics) {
        TrackedClient client = getOrAdd(key);
        client.library = ClientLibraryInfo.ofKafkaMember(address, library);
        client.type = ClientKind.PRODUCER;
        client.replica = selfId;
        onPublishTopics(key, topics);
    }

    /** Keeps a member from expiring, and returns whether it is tracked. */
    public boolean renewKafkaMember(String key) {
        TrackedClient client = clients.get(key);
        if (client != null) {
            client.lastSeenNanos = nanoClock.getAsLong();
        }
        return client != null;
    }

    /** @param how {@code NONE} if the member continues with another leader */
    public void removeKafkaMember(String key, DepartureKind how) {
        TrackedClient client = clients.remove(key);
        if (client != null) {
            if (how != DepartureKind.NONE) {
                recordDeparture(key, client, how);
            }
            releaseClient(key, client);
        }
    }

    public boolean hasKafkaMembers(String group) {
        return clients.values().stream()
                .anyMatch(client -> client.group.equals(group) && client.library.isKafka() && isAlive(client));
    }

    public GroupSubscriptions subscriptionsOfNonKafkaClients(String group) {
        GroupSubscriptions found = new GroupSubscriptions();
        for (TrackedClient client : clients.values()) {
            if (client.group.equals(group) && !client.library.isKafka() && isAlive(client)) {
                client.subscriptions.ifPresentOrElse(found::add, found::markIncomplete);
            }
        }
        return found;
    }

    /** Releases the resources of a client that was removed from the map. */
    private void releaseClient(String clientId, TrackedClient client) {
        keysByClientId.remove(ClientKey.clientId(clientId), clientId);
        clientCountsByUser.computeIfPresent(ClientKey.user(clientId), (user, count) -> count == 1 ? null : count - 1);
        List<TopicList> unused = new ArrayList<>(2);
        synchronized (client) {
            client.removed = true;
            client.subscriptions.ifPresent(unused::add);
            client.publishTopics.ifPresent(unused::add);
            client.subscriptions = Optional.empty();
            client.publishTopics = Optional.empty();
        }
        unused.forEach(topicListInterner::release);
    }

    /**
     * Returns the filters with which the consumer group subscribes to the topic; empty if some are unknown. Includes
     * the filters of clients that left in the last two minutes, because those clients may be restarting.
     */
    @Override
    public Optional<Set<MessageFilter>> filters(String group, String topic) {
        // Some clients may be unknown: shortly after a leader change, or when the limit on tracked clients is reached.
        if (nanoClock.getAsLong() - newLeaderGraceEndNanos < 0 || clients.size() >= CLIENTS_MAX) {
            return Optional.empty();
        }
        Set<MessageFilter> filters = new HashSet<>();
        for (TrackedClient client : clients.values()) {
            if (client.group.equals(group)) {
                Optional<TopicList> known = client.subscriptions;
                if (known.isEmpty()) {
                    return Optional.empty();
                }
                known.map(list -> list.filters().get(topic))
                        .flatMap(this::usableFilter)
                        .ifPresent(filters::add);
            }
        }
        return Optional.of(filters);
    }

    /** Like {@link #filters}, but returns the known filters even if others are unknown. For display only. */
    public Set<MessageFilter> knownFilters(String group, String topic) {
        return clients.values().stream()
                .filter(client -> client.group.equals(group))
                .flatMap(client ->
                        client
                                .subscriptions
                                .map(list -> list.filters().get(topic))
                                .flatMap(this::usableFilter)
                                .stream())
                .collect(Collectors.toSet());
    }

    @Override
    public boolean subscribedBeforeCreation(String group, String topic, int topicId) {
        return clients.values().stream()
                .anyMatch(client -> client.group.equals(group)
                        && client.firstLaterTopicId <= topicId
                        && isAlive(client)
                        && client.subscriptions
                                .filter(list -> list.filters().containsKey(topic))
                                .isPresent());
    }

    @Override
    public boolean mayOmitRecentClients() {
        return nanoClock.getAsLong() - leaderSinceNanos < EXPIRY.toNanos();
    }

    @Override
    public void onTermination(String clientId) {
        departedSinceLastReport.add(clientId);
        markDeparted(clientId);
    }

    @Override
    public void recordReceived(String clientId, int messages) {
        TrackedClient client = clients.get(clientId);
        if (client != null) {
            long nowNanos = nanoClock.getAsLong();
            Optional<EventRateMeter> meter = client.receiveRate;
            if (meter.isEmpty()) {
                synchronized (client) {
                    meter = client.receiveRate.or(() -> Optional.of(new EventRateMeter(nowNanos)));
                    client.receiveRate = meter;
                }
            }
            meter.get().add(messages, nowNanos);
        }
    }

    @Override
    public boolean alive(String clientId) {
        TrackedClient client = clients.get(clientId);
        return (client == null ? nanoClock.getAsLong() - newLeaderGraceEndNanos < 0 : isAlive(client))
                || isAliveAndAuthenticated(clientId);
    }

    private boolean isAlive(TrackedClient client) {
        return !client.departed && nanoClock.getAsLong() - client.lastSeenNanos < client.expiryNanos;
    }

    /**
     * Returns whether a live, authenticated client has this client ID. Used to find the holder of an in-flight message
     * that is recorded with a client ID but no user. Such a record was made before the user existed, or by a leader of
     * an older version.
     */
    private boolean isAliveAndAuthenticated(String clientId) {
        String key = keysByClientId.get(clientId);
        return key != null && isActive(key);
    }

    @Override
    public boolean closedCleanly(String clientId) {
        TrackedClient client = clients.get(clientId);
        return client != null && client.departed && !client.departedLocally;
    }

    @Override
    public void onDeparted(Consumer<String> listener) {
        departureListeners.add(listener);
    }

    /** Returns the sorted client IDs of the consumer group's live members. */
    public List<String> clientsOf(String group) {
        return clientKeysOf(group).stream().map(ClientKey::clientId).toList();
    }

    /**
     * Returns the IDs of the live pull and remoting consumers that may be reading the topic, by consumer group.
     *
     * @param hasProgress tests whether a group has offsets in the topic. If so, all its pull consumers are included,
     *     because a consumer that assigns its own queues may never announce its topics.
     */
    public SortedMap<String, SortedSet<String>> pullConsumers(String topic, Predicate<String> hasProgress) {
        SortedMap<String, SortedSet<String>> found = new TreeMap<>();
        clients.forEach((key, client) -> {
            if (client.type == ClientKind.PULL_CONSUMER && isAlive(client)) {
                boolean subscribed = client.subscriptions
                        .filter(list -> list.filters().containsKey(topic))
                        .isPresent();
                if (subscribed || hasProgress.test(client.group)) {
                    found.computeIfAbsent(client.group, first -> new TreeSet<>())
                            .add(ClientKey.clientId(key));
                }
            }
        });
        return found;
    }

    /** Returns whether a live client has announced that it subscribes or publishes to the topic. */
    public boolean isTopicUsedByLiveClient(String topic) {
        return clients.values().stream()
                .filter(this::isAlive)
                .anyMatch(client -> client.remotePublishTopics.names().contains(topic)
                        || Stream.concat(client.subscriptions.stream(), client.publishTopics.stream())
                                .anyMatch(list -> list.filters().containsKey(topic)));
    }

    /** Returns the consumer group of the client with this {@link ClientKey}; empty if the client is unknown. */
    public Optional<String> groupOf(String key) {
        return Optional.ofNullable(clients.get(key)).map(client -> client.group);
    }

    private List<String> clientKeysOf(String group) {
        return clients.entrySet().stream()
                .filter(entry -> entry.getValue().group.equals(group) && isAlive(entry.getValue()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /**
     * Lists the live clients and those that left in the last hour, ordered by ID. On the leader, this covers all
     * replicas.
     *
     * @param after the client ID after which the list starts
     * @param group the consumer group to list; empty for all clients
     */
    public List<ClientDescription> list(String after, int max, String group) {
        long nowNanos = nanoClock.getAsLong();
        Map<String, ClientDescription> left = new HashMap<>();
        departures.forEach(nowNanos, (clientId, client) -> {
            if (matchesListQuery(clientId, client.group(), after, group)) {
                left.put(clientId, client);
            }
        });
        Set<String> ids = new HashSet<>(left.keySet());
        clients.forEach((clientId, client) -> {
            if (client.hasAnnouncedClientType()
                    && matchesListQuery(clientId, client.group, after, group)
                    && isAlive(client)) {
                ids.add(clientId);
                left.remove(clientId); // The client has returned.
            }
        });
        return ids.stream()
                .sorted()
                // A client may have been removed in the meantime.
                .flatMap(clientId -> Optional.ofNullable(left.get(clientId))
                        .or(() -> Optional.ofNullable(clients.get(clientId))
                                .map(client -> describe(clientId, client, nowNanos)))
                        .stream())
                .limit(max)
                .toList();
    }

    private static boolean matchesListQuery(String key, String ofGroup, String after, String group) {
        return ClientKey.clientId(key).compareTo(after) > 0 && (group.isEmpty() || group.equals(ofGroup));
    }

    private static ClientDescription describe(String clientId, TrackedClient client, long nowNanos) {
        TruncatedTopicList topics = client.subscriptions
                .map(list -> TruncatedTopicList.of(list.filters().keySet()))
                .filter(read -> !read.names().isEmpty())
                .orElseGet(() -> publishTopics(client));
        return new ClientDescription(
                ClientKey.clientId(clientId),
                ClientKey.user(clientId),
                client.type,
                client.group,
                topics,
                client.library,
                client.replica,
                Duration.ofNanos(Math.max(0, nowNanos - client.lastSeenNanos)),
                client.receiveRate.map(meter -> meter.perSecond(nowNanos)).orElse(0.0),
                DepartureKind.NONE,
                Duration.ZERO);
    }

    private static TruncatedTopicList publishTopics(TrackedClient client) {
        return client.publishTopics
                .map(list -> TruncatedTopicList.of(list.filters().keySet()))
                .orElse(client.remotePublishTopics);
    }

    private void recordDeparture(String clientId, TrackedClient client, DepartureKind how) {
        if (client.hasAnnouncedClientType()) {
            long nowNanos = nanoClock.getAsLong();
            departures.add(clientId, describe(clientId, client, nowNanos).asDeparted(how), nowNanos);
        }
    }

    /** Returns the number of live members of each consumer group. */
    public Map<String, Integer> countByGroup() {
        Map<String, Integer> counts = new HashMap<>();
        clients.forEach((clientId, client) -> {
            if (!client.group.isEmpty() && isAlive(client)) {
                counts.merge(client.group, 1, Integer::sum);
            }
        });
        return counts;
    }

    /** Maps each consumer group that has a matching live client to the user of one such client. */
    public Map<String, String> usersByGroup(BiPredicate<ClientKind, ClientLibraryInfo> matches) {
        Map<String, String> users = new HashMap<>();
        clients.forEach((key, client) -> {
            if (!client.group.isEmpty() && matches.test(client.type, client.library) && isAlive(client)) {
                users.put(client.group, ClientKey.user(key));
            }
        });
        return users;
    }

    /** Returns the subscriptions of each consumer group's live members. */
    public Map<String, GroupSubscriptions> subscriptionsByGroup() {
        Map<String, GroupSubscriptions> byGroup = new HashMap<>();
        clients.forEach((clientId, client) -> {
            if (!client.group.isEmpty() && isAlive(client)) {
                GroupSubscriptions subscribedTopics =
                        byGroup.computeIfAbsent(client.group, first -> new GroupSubscriptions());
                client.subscriptions.ifPresentOrElse(subscribedTopics::add, subscribedTopics::markIncomplete);
            }
        });
        return byGroup;
    }

    /** Returns the consumer groups in which a live consumer has an invalid filter. */
    public Set<String> groupsWithInvalidFilter() {
        Map<String, GroupSubscriptions> byGroup = subscriptionsByGroup();
        byGroup.values().removeIf(subscribedTopics -> !subscribedTopics.hasInvalidFilter());
        return byGroup.keySet();
    }

    /** A client's invalid filter expression for a topic. The client receives no messages from that topic. */
    public record InvalidFilter(String clientId, String topic, boolean sql, String expression, String reason) {}

    /** Returns up to {@link #INVALID_FILTERS_MAX} invalid filters of the consumer group's live members, sorted. */
    public List<InvalidFilter> invalidFilters(String group) {
        return clientKeysOf(group).stream()
                .flatMap(clientId ->
                        Optional.ofNullable(clients.get(clientId)).flatMap(client -> client.subscriptions).stream()
                                .flatMap(list -> list.filters().entrySet().stream())
                                .filter(topic -> usableFilter(topic.getValue()).isEmpty())
                                .sorted(Map.Entry.comparingByKey())
                                .map(topic -> toInvalidFilter(clientId, topic.getKey(), topic.getValue())))
                .limit(INVALID_FILTERS_MAX)
                .toList();
    }

    @Override
    public Optional<String> disabledReason(MessageFilter filter) {
        return filter.hasPattern() ? patternsDisabledReason.get() : Optional.empty();
    }

    private Optional<MessageFilter> usableFilter(SharedFilter shared) {
        return shared.filter().filter(filter -> disabledReason(filter).isEmpty());
    }

    private InvalidFilter toInvalidFilter(String clientId, String topic, SharedFilter filter) {
        RawFilterExpression expression = filter.expression();
        return new InvalidFilter(
                ClientKey.clientId(clientId),
                topic,
                expression.sql(),
                expression.text(),
                filter.filter().flatMap(this::disabledReason).orElseGet(filter::problem));
    }

    /** Starts the grace period of a new leader, during which the other replicas report their clients. */
    public void onBecameLeader() {
        departures.dropTimedOut();
        // Clients that disconnected from this replica may be alive elsewhere, so treat them as unknown.
        clients.forEach((clientId, client) -> {
            if (client.departedLocally && clients.remove(clientId, client)) {
                releaseClient(clientId, client);
            }
        });
        leaderSinceNanos = nanoClock.getAsLong();
        newLeaderGraceEndNanos = leaderSinceNanos + NEW_LEADER_GRACE.toNanos();
    }

    /** Removes the clients that have been inactive for too long. Call it about once a second. */
    public void expire() {
        long nowNanos = nanoClock.getAsLong();
        disconnectedClients.removeIf(clientId -> expireDisconnectedClientIfDue(clientId, nowNanos));
        clients.forEach((clientId, client) -> {
            if (nowNanos - client.lastSeenNanos >= client.expiryNanos && clients.remove(clientId, client)) {
                if (!client.departed) {
                    recordDeparture(clientId, client, DepartureKind.DISCONNECTED);
                }
                releaseClient(clientId, client);
                if (!client.departed) {
                    notifyDeparted(clientId);
                }
            }
        });
    }

    /** Marks a disconnected client as gone once it has expired. Returns false while it may still reconnect. */
    private boolean expireDisconnectedClientIfDue(String clientId, long nowNanos) {
        TrackedClient client = clients.get(clientId);
        // Do not declare the client dead if it has reconnected, or in two other cases. First, if it disconnected before
        // this replica became the leader: a leader change ends the streams that forward requests, although their
        // clients stay alive. Second, if it was active after the disconnect. That check has a margin, because other
        // replicas report activity slightly late.
        if (client == null
                || !client.connections.isEmpty()
                || client.lastSeenNanos - client.disconnectedNanos > REPORT_DELAY_TOLERANCE_NANOS
                || client.disconnectedNanos - leaderSinceNanos < 0) {
            return true;
        }
        if (nowNanos - client.disconnectedNanos < disconnectTimeoutNanos(client)) {
            return false;
        }
        if (!client.departed) {
            client.departedLocally = true;
            markDeparted(clientId);
        }
        return true;
    }

    private long disconnectTimeoutNanos(TrackedClient client) {
        if (client.type != ClientKind.PUSH_CONSUMER
                || !client.library.client().has(ClientBehavior.RECONNECTS_AT_ONCE)) {
            return DISCONNECTED_EXPIRY.toNanos();
        }
        long configuredNanos = pushConsumerDisconnectTimeout.toNanos();
        // A consumer that appears to have reconnected has until its next regular heartbeat to confirm that.
        boolean reconnected = client.lastSeenNanos - client.disconnectedNanos > RECONNECT_NANOS_MIN;
        return reconnected ? Math.max(configuredNanos, DISCONNECTED_EXPIRY.toNanos()) : configuredNanos;
    }

    /** Merges another replica's report about its clients into this registry. */
    public void mergeReplicaReport(ClientReport report) {
        Function<String, List<String>> keysWithId = report.getTellsUsers() ? List::of : clientKeysByIdLookup();
        for (ClientSighting sighting : report.getSeenList()) {
            keysWithId
                    .apply(ClientKey.of(sighting.getUser(), sighting.getClientId()))
                    .forEach(key -> mergeReplicaReport(key, sighting));
        }
        for (int i = 0; i < report.getGoneCount(); i++) {
            String user = i < report.getGoneUsersCount() ? report.getGoneUsers(i) : "";
            keysWithId.apply(ClientKey.of(user, report.getGone(i))).forEach(this::markDeparted);
        }
    }

    /** Maps a client ID to all its keys. Older replicas report no users, so their reports apply to every key. */
    private Function<String, List<String>> clientKeysByIdLookup() {
        Map<String, List<String>> keys = clients.keySet().stream().collect(Collectors.groupingBy(ClientKey::clientId));
        return id -> keys.getOrDefault(id, List.of(id));
    }

    private void mergeReplicaReport(String key, ClientSighting sighting) {
        long nowNanos = nanoClock.getAsLong();
        long seenNanos = nowNanos - TimeUnit.MILLISECONDS.toNanos(sighting.getAgeMillis());
        TrackedClient client = clients.get(key);
        if (client == null) {
            client = add(key);
            client.lastSeenNanos = seenNanos;
        } else if (seenNanos - client.lastSeenNanos > 0) {
            client.lastSeenNanos = seenNanos;
            client.departed = false;
            client.departedLocally = false;
        }
        // A report without the client's type only says that the client was active, so keep the known details.
        if (sighting.getClientType() != ClientKind.UNSPECIFIED.number() && clients.get(key) == client) {
            client.type = ClientKind.ofNumber(sighting.getClientType()).orElse(ClientKind.UNSPECIFIED);
            client.group = sighting.getGroup();
            String user = ClientKey.user(key);
            setSubscriptions(user, client, acquireSubscribedTopics(user, sighting));
            if (sighting.getReplicaId() != 0) {
                client.replica = sighting.getReplicaId();
                client.library = new ClientLibraryInfo(
                        sighting.getLanguage(),
                        sighting.getVersion(),
                        sighting.getAddress(),
                        sighting.getNamespace(),
                        KnownClient.ofReport(sighting.getKnownClient(), sighting.getVersion()),
                        false);
                client.remotePublishTopics =
                        new TruncatedTopicList(sighting.getWrittenTopicsList(), sighting.getMoreWrittenTopics());
            }
        }
    }

    /**
     * Creates this replica's report to the leader about the activity and subscriptions of its clients.
     *
     * @param everything whether to include all clients of this replica in full, instead of the changes since the last
     *     report
     */
    public ClientReport buildReport(boolean everything) {
        long nowNanos = nanoClock.getAsLong();
        ClientReport.Builder report = ClientReport.newBuilder().setTellsUsers(true);
        int[] listsBytes = {0};
        clients.forEach((clientId, client) -> {
            if (everything) {
                client.needsReportToLeader = true;
            }
            long seenNanos = client.seenLocallyNanos;
            if (client.seenLocally
                    && !client.departed
                    && (client.needsReportToLeader || seenNanos - lastReportNanos >= 0)) {
                ClientSighting.Builder sighting = report.addSeenBuilder()
                        .setClientId(ClientKey.clientId(clientId))
                        .setUser(ClientKey.user(clientId))
                        .setAgeMillis((int) TimeUnit.NANOSECONDS.toMillis(nowNanos - seenNanos));
                if (client.needsReportToLeader
                        || seenNanos - client.lastReportedActivityNanos >= REPORT_REFRESH_INTERVAL.toNanos()) {
                    // Clear the flag first, so that a concurrent change is included in the next report.
                    client.needsReportToLeader = false;
                    client.lastReportedActivityNanos = seenNanos;
                    sighting.setClientType(client.type.number()).setGroup(client.group);
                    if (listsBytes[0] >= REPORT_TOPIC_LISTS_BYTES_MAX) {
                        client.needsReportToLeader = true;
                    } else {
                        client.subscriptions.ifPresent(list -> addSubscriptions(list, sighting));
                        describe(client, sighting);
                        listsBytes[0] += sighting.build().getSerializedSize();
                    }
                }
            }
        });
        for (String gone = departedSinceLastReport.poll(); gone != null; gone = departedSinceLastReport.poll()) {
            report.addGone(ClientKey.clientId(gone)).addGoneUsers(ClientKey.user(gone));
        }
        lastReportNanos = nowNanos;
        return report.build();
    }

    private static void addSubscriptions(TopicList list, ClientSighting.Builder sighting) {
        sighting.setSubscriptionsKnown(true);
        list.filters()
                .forEach((topic, filter) -> sighting.addSubscriptionsBuilder()
                        .setTopic(topic)
                        .setExpression(filter.expression().text())
                        .setSql(filter.expression().sql()));
    }

    private static void describe(TrackedClient client, ClientSighting.Builder sighting) {
        TruncatedTopicList written = publishTopics(client);
        sighting.setReplicaId(client.replica)
                .setLanguage(client.library.language())
                .setVersion(client.library.version())
                .setKnownClient(client.library.client().name())
                .setAddress(client.library.address())
                .setNamespace(client.library.namespace())
                .addAllWrittenTopics(written.names())
                .setMoreWrittenTopics(written.truncated());
    }

    private TrackedClient getOrAdd(String clientId) {
        TrackedClient client = clients.get(clientId);
        return client == null ? add(clientId) : client;
    }

    private TrackedClient add(String clientId) {
        TrackedClient fresh = new TrackedClient();
        fresh.lastSeenNanos = nanoClock.getAsLong();
        if (clients.size() >= CLIENTS_MAX) {
            return fresh;
        }
        if (!ClientKey.user(clientId).isEmpty()) {
            keysByClientId.put(ClientKey.clientId(clientId), clientId);
        }
        TrackedClient other = clients.putIfAbsent(clientId, fresh);
        if (other != null) {
            return other;
        }
        if (!ClientKey.user(clientId).isEmpty()) {
            clientCountsByUser.merge(ClientKey.user(clientId), 1, Integer::sum);
        }
        return fresh;
    }

    private void markDeparted(String clientId) {
        TrackedClient client = getOrAdd(clientId);
        if (!client.departed) {
            client.departed = true;
            recordDeparture(
                    clientId, client, client.departedLocally ? DepartureKind.DISCONNECTED : DepartureKind.GRACEFUL);
            notifyDeparted(clientId);
        }
    }

    private void notifyDeparted(String clientId) {
        if (!isAliveAndAuthenticated(clientId)) {
            departureListeners.forEach(listener -> listener.accept(clientId));
        }
    }

    private Optional<TopicList> acquireSubscribedTopics(String user, ClientSighting sighting) {
        if (!sighting.getSubscriptionsKnown()) {
            return Optional.empty();
        }
        Map<String, RawFilterExpression> wanted = new HashMap<>();
        for (TopicFilter filter : sighting.getSubscriptionsList()) {
            wanted.put(filter.getTopic(), new RawFilterExpression(filter.getSql(), filter.getExpression()));
        }
        return topicListInterner.acquire(user, wanted);
    }
}
