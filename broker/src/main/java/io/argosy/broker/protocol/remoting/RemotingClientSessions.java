package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.GroupMembershipApi.WatchRequest;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.leader.group.remoting.FilterSummarizer;
import io.argosy.broker.protocol.remoting.ConsumerSendBackHandler.GroupRetrySettings;
import io.argosy.proto.v1.ConsumerMode;
import io.argosy.proto.v1.FilterSummary;
import io.argosy.proto.v1.SoughtPlaces;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.HeartbeatRequest;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.NotifyClientTerminationRequest;
import io.argosy.proto.v2.Publishing;
import io.argosy.proto.v2.RetryPolicy;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.Subscription;
import io.argosy.proto.v2.SubscriptionEntry;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.remoting.InProcessServerCall;
import io.argosy.server.remoting.RemotingClientState;
import io.argosy.server.remoting.RemotingConnection;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingResponseCode.RejectedException;
import io.argosy.server.session.ClientSettingsPolicy;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientBehavior;
import io.argosy.wire.protocol.Statuses;
import io.argosy.wire.route.RouteSource;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sessions of one client connection that uses remoting, RocketMQ's older TCP protocol. The client registers its
 * producer groups and consumer groups with heartbeats, and each becomes a session.
 *
 * <p>The broker treats a session like a gRPC client, with its own client ID and settings stream (Telemetry). Operators
 * therefore see each session as a client, and its permissions are checked in the same way.
 */
final class RemotingClientSessions implements RemotingClientState {

    private static final Logger log = LoggerFactory.getLogger(RemotingClientSessions.class);

    /** Clients send a heartbeat every 30 seconds. */
    private static final Duration FIRST_HEARTBEAT_WAIT = Duration.ofSeconds(35);

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** Shorter than the clients' heartbeat timeout of 3 s. */
    private static final long HEARTBEAT_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The long-polling timeout of a request that waits at the leader for a change in a consumer group's members. */
    private static final Duration MEMBER_WATCH_TIMEOUT = Duration.ofSeconds(20);

    private static final long MEMBER_WATCH_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int NAME_CHARS_MAX = 1000;

    /** The maximum number of producer and consumer groups that a client may register on one connection. */
    static final int GROUPS_MAX = 256;

    /** The code of the broker-to-client request that resets a consumer's offsets in the queues of a topic. */
    private static final int RESET_OFFSETS_CODE = 220;

    /** A Java client releases its queues 10 s after an offset reset, and resumes them only in a rebalance. */
    private static final long REBALANCE_DELAY_NANOS = TimeUnit.SECONDS.toNanos(11);

    final RemotingConnection connection;
    final Function<RemotingRequest, BrokerApi> api;
    final LongSupplier nanoClock;
    private final long connectedNanos;
    final PullRedirectDelay pullRedirectDelay = new PullRedirectDelay();
    final SendCombiner sendCombiner;
    volatile long lastSendNanos;

    private final int replicaId;
    private final RouteSource routes;
    private final RemotingClientRegistry clients;
    private final AdminQueryHandler adminQueries;
    private final InstantSource clock;

    /** The client ID and user of the last heartbeat. A client may send messages before its first heartbeat. */
    private volatile Optional<RemotingClientIdentity> identity = Optional.empty();

    /** The sessions by client ID; guarded by this. */
    private final Map<String, Session> sessions = new HashMap<>();

    private final SessionMemoryBudget memory = new SessionMemoryBudget();

    RemotingClientSessions(
            RemotingConnection connection,
            Function<RemotingRequest, BrokerApi> api,
            int replicaId,
            RouteSource routes,
            RemotingClientRegistry clients,
            AdminQueryHandler adminQueries,
            InstantSource clock,
            LongSupplier nanoClock) {
        this.connection = connection;
        this.api = api;
        this.replicaId = replicaId;
        this.routes = routes;
        this.clients = clients;
        this.adminQueries = adminQueries;
        this.clock = clock;
        this.nanoClock = nanoClock;
        this.sendCombiner = new SendCombiner(connection, nanoClock);
        this.connectedNanos = nanoClock.getAsLong();
    }

    static RemotingClientSessions of(RemotingRequest request) {
        return (RemotingClientSessions) request.connection.state();
    }

    synchronized boolean isBroadcast(String group) {
        Session session = sessions.get(clientId(group));
        return session != null && session.mode.getBroadcasting();
    }

    /** Returns whether a running broadcast consumer of this client has yet to pull from this newly added queue. */
    synchronized boolean isUnreadNewBroadcastQueue(String topic, int queueId) {
        return sessions.values().stream()
                .anyMatch(session -> session.newQueueTracker.isUnpulledNewQueue(topic, queueId));
    }

    /** Returns when a broadcast consumer of this client subscribed, if it has yet to pull from the queue. */
    synchronized OptionalLong broadcastSubscriptionMillis(String topic, int queueId) {
        return sessions.values().stream()
                .flatMapToLong(session -> session.newQueueTracker.subscriptionMillis(topic, queueId).stream())
                .max();
    }

    /** Records a pull, after which the queue no longer counts as newly added. */
    synchronized void onPulled(RemotingRequest request, String group, String topic, int queueId) {
        Session session = sessions.get(clientId(group));
        if (session != null) {
            session.newQueueTracker.onPulled(topic, queueId, queueCounts(request));
        }
    }

    /** Returns a function for the number of queues that a topic has in this broker group; 0 if it has none. */
    private ToIntFunction<String> queueCounts(RemotingRequest request) {
        return topic -> {
            List<String> own = routes.localBrokerGroups().stream()
                    .map(RouteSource.BrokerGroup::name)
                    .toList();
            return routes.queuesPerBrokerGroup(request.namespacedName(topic)).stream()
                    .filter(placement -> own.contains(placement.group().name()))
                    .mapToInt(RouteSource.TopicQueues::queueCount)
                    .sum();
        };
    }

    @Override
    public String clientId(String group) {
        return identity.map(known -> clientId(known.name(), group)).orElseGet(connection::anonymousClientId);
    }

    boolean expectsFirstHeartbeat() {
        return isNewWithoutHeartbeat(FIRST_HEARTBEAT_WAIT);
    }

    boolean isNewWithoutHeartbeat(Duration ageMax) {
        return identity.isEmpty() && nanoClock.getAsLong() - connectedNanos < ageMax.toNanos();
    }

    static String clientId(String name, String group) {
        return escapeHeaderValue(name) + '@' + escapeHeaderValue(group);
    }

    /** Returns the session key of a producer group, which may have the same name as a consumer group. */
    static String producerSessionKey(String group) {
        return PRODUCER_GROUP_PREFIX + group;
    }

    /** Escapes the text for a gRPC header, which must be ASCII. */
    private static String escapeHeaderValue(String text) {
        StringBuilder out = new StringBuilder(0);
        int copied = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c <= ' ' || c >= 127) {
                out.append(text, copied, i).append('%').append(Integer.toHexString(c));
                copied = i + 1;
            }
        }
        return copied == 0 ? text : out.append(text, copied, text.length()).toString();
    }

    // ---- requests ----

    void handleHeartbeat(RemotingRequest request) {
        RemotingJson data = request.body();
        String clientName = clientName(data, "clientID");
        Map<String, Settings> settings = new HashMap<>();
        for (RemotingJson producer : data.getObjectList("producerDataSet")) {
            producer.text("groupName").ifPresent(group -> settings.put(producerSessionKey(group), producerSettings()));
        }
        Map<String, RemotingJson> consumers = new HashMap<>();
        for (RemotingJson consumer : data.getObjectList("consumerDataSet")) {
            consumer.text("groupName").ifPresent(group -> consumers.put(group, consumer));
        }
        consumers.forEach((group, consumer) -> settings.put(group, consumerSettings(group, consumer)));
        checkLimits(clientName, settings);
        if (!request.user.equals(user())) {
            endSessions(); // The user has changed, and a session is tied to the user that opened it.
        }
        memory.reserve(
                connection
                        .client()
                        .perCallerBudgetOf(connection.client().limits().sessionMemoryBudget(), request.user),
                clientName,
                settings);
        RemotingClientIdentity now = new RemotingClientIdentity(request.user, clientName);
        identity.filter(known -> !known.equals(now)).ifPresent(known -> clients.sessionsByClient.remove(known, this));

        identity = Optional.of(now);
        clients.sessionsByClient.put(now, this);
        // A join can outlast the response. It must not retain the body, which no memory limit covers by then.
        var pending = new AtomicReference<>(Optional.of(request));
        int groupCount = settings.size();
        AtomicInteger left = new AtomicInteger(groupCount);
        Queue<RejectedException> problems = new ConcurrentLinkedQueue<>();
        Consumer<Optional<RejectedException>> onResult = problem -> {
            problem.ifPresent(problems::add);
            if (left.decrementAndGet() > 0) {
                return;
            }
            Optional<RemotingRequest> unanswered = pending.getAndSet(Optional.empty());
            if (problems.size() < groupCount) {
                // At least one group was accepted. A rejected group gets its error when it pulls.
                unanswered.ifPresent(RemotingRequest::respondOk);
            } else {
                RejectedException first = problems.element();
                unanswered.ifPresent(heartbeat -> heartbeat.respond(first.code, first.reason()));
            }
        };
        settings.forEach((group, groupSettings) -> {
            Session session = getOrCreateSession(clientName, group);
            if (groupSettings.hasPublishing()) {
                session.addProducer(request.namespacedName(group.substring(PRODUCER_GROUP_PREFIX.length())));
            }
            RemotingJson consumer = consumers.getOrDefault(group, RemotingJson.EMPTY);
            session.mode = ConsumerModeCodec.parse(consumer);
            var versions = new SubscriptionVersions(consumer.getObjectList("subscriptionDataSet"));
            session.newQueueTracker.onHeartbeat(
                    session.mode,
                    new HashSet<>(Session.topics(groupSettings.getSubscription())),
                    queueCounts(request),
                    versions::of);
            session.applyHeartbeat(request, groupSettings, onResult);
            // Update the subscription version numbers only after the filters, so that no pull sees a new version
            // together with the old filter.
            session.versions = versions;
        });
        if (settings.isEmpty()) {
            request.respondOk();
        } else if (!request.isAnswered()) {
            request.whenResponseWritten(() -> pending.set(Optional.empty()));
            respondBeforeClientTimeout(pending);
        }
    }

    /**
     * Limits a heartbeat's wait for the leader. After a timeout, a Java client closes the connection without failing
     * its pulls, which stalls them for 30 s. A consumer that joins after the response is told to rebalance.
     */
    private void respondBeforeClientTimeout(AtomicReference<Optional<RemotingRequest>> pending) {
        connection.schedule(
                HEARTBEAT_WAIT_NANOS, () -> pending.getAndSet(Optional.empty()).ifPresent(RemotingRequest::respondOk));
    }

    /** Returns the client ID in the body. Throws {@link RejectedException} if it is missing or too long. */
    static String clientName(RemotingJson body, String field) {
        return body.text(field)
                .filter(text -> !text.isBlank() && text.length() <= NAME_CHARS_MAX)
                .orElseThrow(() -> RemotingResponseCode.invalidRequestError(
                        "the body has no " + field + " of 1 to " + NAME_CHARS_MAX + " characters"));
    }

    /** Limits a heartbeat's groups and subscriptions, because they stay in memory until the connection closes. */
    private synchronized void checkLimits(String clientName, Map<String, Settings> settings) {
        Set<String> ids = new HashSet<>(sessions.keySet());
        long bytes = 0;
        for (Map.Entry<String, Settings> group : settings.entrySet()) {
            ids.add(clientId(clientName, group.getKey()));
            bytes += group.getValue().getSerializedSize();
        }
        for (Session open : sessions.values()) {
            if (!open.clientName.equals(clientName) || !settings.containsKey(open.group)) {
                bytes += open.lastSettings.map(Settings::getSerializedSize).orElse(0);
            }
        }
        if (ids.size() > GROUPS_MAX || bytes > RemotingRequest.JSON_BODY_BYTES_MAX) {
            throw RemotingResponseCode.invalidRequestError("a connection can have at most " + GROUPS_MAX
                    + " groups, whose subscriptions have " + RemotingRequest.JSON_BODY_BYTES_MAX
                    + " bytes in total: give some of them another instance name");
        }
    }

    private static Settings producerSettings() {
        return Settings.newBuilder()
                .setClientType(ClientType.PRODUCER)
                .setPublishing(Publishing.getDefaultInstance())
                .build();
    }

    private static Settings consumerSettings(String group, RemotingJson consumer) {
        Subscription.Builder subscription = Subscription.newBuilder().setGroup(RemotingRequest.toGrpcResource(group));
        for (RemotingJson entry : consumer.getObjectList("subscriptionDataSet")) {
            String topic = entry.text("topic").orElse("");
            // The permission for the consumer group covers its retry topic, so that topic needs no authorization.
            if (!RemotingMessageCodec.isRetryTopic(topic)) {
                subscription.addSubscriptions(SubscriptionEntry.newBuilder()
                        .setTopic(RemotingRequest.toGrpcResource(topic))
                        .setExpression(toFilterExpression(filter(entry))));
            }
        }
        return Settings.newBuilder()
                .setClientType(ClientType.PULL_CONSUMER)
                .setSubscription(subscription)
                .build();
    }

    /** Extracts the filter from a heartbeat's subscription, which is RocketMQ's {@code SubscriptionData}. */
    static RawFilterExpression filter(RemotingJson entry) {
        return filter(
                entry.text("subString").orElse("*"),
                entry.text("expressionType").orElse("TAG"));
    }

    static RawFilterExpression filter(String expression, String type) {
        return new RawFilterExpression(type.equals("SQL92"), expression.isBlank() ? "*" : expression);
    }

    static FilterExpression toFilterExpression(RawFilterExpression filter) {
        return FilterExpression.newBuilder()
                .setType(filter.sql() ? FilterType.SQL : FilterType.TAG)
                .setExpression(filter.text())
                .build();
    }

    private static RawFilterExpression filterOf(SubscriptionEntry entry) {
        return new RawFilterExpression(
                entry.getExpression().getType() == FilterType.SQL,
                entry.getExpression().getExpression());
    }

    private static Optional<RejectedException> rejectionOf(Status status) {
        return status.getCode() == Code.OK
                ? Optional.empty()
                : Optional.of(new RejectedException(RemotingResponseCode.of(status), status.getMessage()));
    }

    /** Converts a permission error to a heartbeat rejection. Other errors do not fail a heartbeat. */
    private static Optional<RejectedException> permissionRejectionOf(BrokerError error) {
        return Optional.of(new RejectedException(RemotingApiCall.responseCode(error), error.text()))
                .filter(problem -> problem.code == RemotingResponseCode.NO_PERMISSION);
    }

    /** Ends the session of a producer or consumer that the client has shut down. */
    void unregister(RemotingRequest request) {
        String clientName = request.stringField("clientID");
        Optional<String> consumer = request.findField("consumerGroup").filter(group -> !group.isEmpty());
        String group = consumer.or(
                        () -> request.findField("producerGroup").map(RemotingClientSessions::producerSessionKey))
                .orElseThrow(() ->
                        RemotingResponseCode.invalidRequestError("a consumerGroup or a producerGroup is missing"));
        Optional<Session> left;
        synchronized (this) {
            left = Optional.ofNullable(sessions.remove(clientId(clientName, group)));
        }
        memory.release(clientId(clientName, group));
        left.ifPresent(Session::removeProducer);
        // End the session even if the following call, which tells the leader that the client has left, fails.
        left.ifPresent(session -> request.whenResponseWritten(session::end));
        var method = MessagingServiceGrpc.getNotifyClientTerminationMethod();
        var notice = NotifyClientTerminationRequest.newBuilder()
                .setGroup(RemotingRequest.toGrpcResource(consumer.orElse("")));
        request.callGrpcMethod(method, request.clientId(group), notice.build(), TIMEOUT, response -> {
            left.ifPresent(Session::end);
            request.respondWith(response.getStatus());
        });
    }

    /** Ignores the failure of a request that has no response. */
    private static void ignoreFailure(String reason) {}

    /** Ignores the result of joining a consumer group, for use when the heartbeat has already been answered. */
    private static void ignoreJoinResult(Optional<RejectedException> problem) {}

    private synchronized Session getOrCreateSession(String clientName, String group) {
        return sessions.computeIfAbsent(clientId(clientName, group), id -> new Session(clientName, group));
    }

    @Override
    public void close() {
        sendCombiner.startPendingCalls();
        endSessions();
        clients.remove(identity, this);
    }

    private void endSessions() {
        List<Session> open;
        synchronized (this) {
            open = List.copyOf(sessions.values());
            sessions.clear();
        }
        memory.releaseAll();
        open.forEach(Session::removeProducer);
        open.forEach(Session::end);
    }

    @Override
    public synchronized boolean hasRegisteredProducerOrConsumer() {
        return !sessions.isEmpty();
    }

    @Override
    public synchronized boolean hasRegisteredConsumer() {
        return sessions.values().stream().anyMatch(session -> !session.group.startsWith(PRODUCER_GROUP_PREFIX));
    }

    String user() {
        return identity.map(RemotingClientIdentity::user).orElse("");
    }

    /** Returns the producer or consumer group of the session with this client ID, as the client named it. */
    synchronized Optional<String> groupOf(String clientId) {
        return Optional.ofNullable(sessions.get(clientId)).map(session -> session.group);
    }

    /** Returns the retry settings that an operator configured for the consumer group. */
    synchronized Optional<GroupRetrySettings> retrySettingsOf(String group) {
        return Optional.ofNullable(sessions.get(clientId(group))).map(session -> session.retrySettings);
    }

    /** Returns the version numbers of the client's subscriptions in the consumer group, as of its last heartbeat. */
    synchronized Optional<SubscriptionVersions> versions(String group) {
        return Optional.ofNullable(sessions.get(clientId(group))).map(session -> session.versions);
    }

    synchronized Optional<RawFilterExpression> subscribedFilter(String group, String topic) {
        return Optional.ofNullable(sessions.get(clientId(group)))
                .flatMap(session -> session.lastSettings)
                .flatMap(last -> filter(last.getSubscription(), topic));
    }

    /** Returns this client's filter for the topic, or else the SQL filter of another member at this replica. */
    Optional<RawFilterExpression> filter(RemotingRequest request, String group, String topic) {
        return subscribedFilter(group, topic).or(() -> clients.filters.find(request.namespacedName(group), topic));
    }

    static Optional<RawFilterExpression> filter(Subscription subscription, String topic) {
        return subscription.getSubscriptionsList().stream()
                .filter(entry -> entry.getTopic().getName().equals(topic))
                .map(RemotingClientSessions::filterOf)
                .findFirst();
    }

    /** Responds with the IDs of the consumer group members with which this client splits the queues of its topics. */
    static void members(RemotingRequest request) {
        String group = request.stringField("consumerGroup");
        if (of(request).awaitsHeartbeat(group)) {
            // Respond with an error, because a consumer keeps its queues after an error. If it got a member list
            // without its own ID, it would stop reading.
            request.fail("the consumer has not sent a heartbeat on this connection yet; try again");
            return;
        }
        members(
                request,
                group,
                members -> request.respondOk("{\"consumerIdList\":" + RemotingJson.formatStringArray(members) + '}'));
    }

    /**
     * Returns whether this client may belong to the consumer group although it is not in the member list. Behind a load
     * balancer, a client has only one connection to the brokers. When that connection is replaced, the client is
     * missing from the list until its next heartbeat, up to 30 s later.
     */
    private synchronized boolean awaitsHeartbeat(String group) {
        return !sessions.containsKey(clientId(group))
                && routes.localBrokerGroups().stream().anyMatch(RouteSource.BrokerGroup::replicasShareOneAddress);
    }

    /** Looks up the member IDs of the consumer group and passes them to the action, or rejects the request. */
    static void members(RemotingRequest request, String group, Consumer<List<String>> action) {
        WatchRequest lookup = WatchRequest.forReadingMembersOnly(group, List.of(), "");
        new RemotingApiCall(request, group, TIMEOUT)
                .invoke(BrokerApi::watch, lookup, found -> action.accept(found.members()));
    }

    /** The session of one producer or consumer group. */
    private final class Session implements InProcessServerCall.ResponseListener {

        private final String clientName;
        private final String group;
        private final String connectionId = UUID.randomUUID().toString();
        private final BroadcastNewQueueTracker newQueueTracker = new BroadcastNewQueueTracker(clock);
        private volatile GroupRetrySettings retrySettings = new GroupRetrySettings(Optional.empty(), List.of());
        private volatile Optional<Settings> lastSettings = Optional.empty();
        private volatile ConsumerMode mode = ConsumerMode.getDefaultInstance();
        private volatile SubscriptionVersions versions = new SubscriptionVersions(List.of());

        /** The full name of this session's producer group; empty for a consumer group. */
        private volatile Optional<String> producerGroup = Optional.empty();

        // Guarded by this.
        private Optional<InProcessServerCall> telemetry = Optional.empty();
        private final Set<Consumer<Optional<RejectedException>>> resultCallbacks = new HashSet<>();

        private boolean watchingMembers;
        private Optional<RemotingRequest> memberWatchRequest = Optional.empty();
        private Optional<RemotingRequest> telemetryOpeningRequest = Optional.empty();
        private boolean ended;
        /** The full consumer group name under which {@link GroupSqlFilterRegistry} has this session's filters. */
        private Optional<String> groupNameInFilterRegistry = Optional.empty();

        private List<String> members = List.of();

        Session(String clientName, String group) {
            this.clientName = clientName;
            this.group = group;
        }

        /** Registers the client for the transaction status checks of the producer group with this full name. */
        void addProducer(String full) {
            producerGroup = Optional.of(full);
            clients.addProducer(full, RemotingClientSessions.this);
        }

        void removeProducer() {
            producerGroup.ifPresent(full -> clients.removeProducer(full, RemotingClientSessions.this));
        }

        void applyHeartbeat(
                RemotingRequest heartbeat, Settings settings, Consumer<Optional<RejectedException>> onResult) {
            // The session retains this request, so use a copy that has the client's identity but not the body.
            RemotingRequest request = heartbeat.copyForBackgroundWork(RemotingClientSessions::ignoreFailure);
            Optional<InProcessServerCall> open;
            boolean known;
            synchronized (this) {
                open = telemetry;
                known = open.isPresent() && lastSettings.equals(Optional.of(settings));
                if (!known) {
                    boolean joins = settings.hasSubscription() && !watchingMembers;
                    watchingMembers |= joins;
                    resultCallbacks.add(problem -> {
                        if (joins) {
                            join(request, problem, onResult);
                        } else if (problem.isEmpty() && settings.hasSubscription()) {
                            changeSubscription(request, settings.getSubscription(), onResult);
                        } else {
                            onResult.accept(problem);
                        }
                    });
                }
            }
            if (known) {
                keepAlive(heartbeat, settings, onResult);
                return;
            }
            lastSettings = Optional.of(settings);
            sendSettings(open.orElseGet(() -> openTelemetry(request)), settings);
        }

        private static void sendSettings(InProcessServerCall call, Settings settings) {
            call.send(
                    TelemetryCommand.newBuilder().setSettings(settings).build().toByteString());
        }

        /**
         * Asks the leader whether the client is permitted to use a changed subscription. Normally the leader checks a
         * subscription when it arrives with the long poll for membership changes. A separate call is needed here,
         * because the poll in progress still carries the old subscription.
         */
        private void changeSubscription(
                RemotingRequest heartbeat, Subscription subscription, Consumer<Optional<RejectedException>> onResult) {
            // Only a permission error fails the heartbeat, so treat any other failure as success.
            RemotingRequest request = heartbeat.copyForBackgroundWork(reason -> onResult.accept(Optional.empty()));
            WatchRequest lookup = WatchRequest.forReadingMembersOnly(group, topics(subscription), connectionId);
            new RemotingApiCall(request, group, TIMEOUT, error -> onResult.accept(permissionRejectionOf(error)))
                    .invoke(BrokerApi::watch, lookup, result -> {
                        recordFilters(request, subscription);
                        onResult.accept(Optional.empty());
                    });
        }

        /** Shares the filters of an authorized subscription with the consumer group's other connections. */
        private synchronized void recordFilters(RemotingRequest request, Subscription subscription) {
            Optional<Subscription> current = lastSettings.map(Settings::getSubscription);
            if (!ended && current.equals(Optional.of(subscription))) {
                String full = request.namespacedName(group);
                if (!groupNameInFilterRegistry.equals(Optional.of(full))) {
                    unregisterFilters();
                    groupNameInFilterRegistry = Optional.of(full);
                }
                clients.filters.put(full, this, current.get());
            }
        }

        private synchronized void unregisterFilters() {
            groupNameInFilterRegistry.ifPresent(full -> clients.filters.remove(full, this));
        }

        private static List<String> topics(Subscription subscription) {
            return subscription.getSubscriptionsList().stream()
                    .map(entry -> entry.getTopic().getName())
                    .toList();
        }

        /**
         * Adds the client to the consumer group, normally before its heartbeat is answered. The client then
         * fetches the member list to compute its share of the queues. If it were missing from that list, it would read
         * nothing.
         */
        private void join(
                RemotingRequest request,
                Optional<RejectedException> problem,
                Consumer<Optional<RejectedException>> onResult) {
            if (problem.isEmpty()) {
                watchMembers(request, onResult);
                return;
            }
            synchronized (this) {
                watchingMembers = false;
            }
            onResult.accept(problem);
        }

        /**
         * Long-polls the leader in a loop for changes to the consumer group's members, which also keeps the client a
         * member. The client is told to rebalance when the members change.
         *
         * @param joined called once the other members can see this client, or with the reason why it may not join
         */
        private void watchMembers(RemotingRequest heartbeat, Consumer<Optional<RejectedException>> joined) {
            RemotingRequest request =
                    heartbeat.copyForBackgroundWork(reason -> retryMemberWatch(heartbeat, reason, joined));
            List<String> known;
            synchronized (this) {
                if (ended) {
                    return;
                }
                known = members;
                memberWatchRequest = Optional.of(request);
            }
            Subscription subscription = lastSettings.orElseThrow().getSubscription();
            List<FilterSummary> filters = subscription.getSubscriptionsList().stream()
                    .map(entry -> FilterSummarizer.of(filterOf(entry)))
                    .toList();
            String address = connection.client().address();
            WatchRequest watch = new WatchRequest(
                    group,
                    clientName,
                    connectionId,
                    known,
                    topics(subscription),
                    filters,
                    mode,
                    replicaId,
                    address,
                    MEMBER_WATCH_TIMEOUT,
                    "");
            Consumer<BrokerError> onError = error -> {
                if (permissionRejectionOf(error).isPresent()) {
                    joined.accept(permissionRejectionOf(error));
                    retryMemberWatch(heartbeat, error.text(), RemotingClientSessions::ignoreJoinResult);
                } else {
                    request.fail(error.text());
                }
            };
            new RemotingApiCall(request, group, MEMBER_WATCH_TIMEOUT.plus(TIMEOUT), onError)
                    .invoke(BrokerApi::watch, watch, result -> {
                        recordFilters(heartbeat, subscription);
                        joined.accept(Optional.empty());
                        synchronized (this) {
                            members = result.members();
                        }
                        if (!result.members().equals(known)) {
                            triggerRebalance();
                        }
                        result.offsetResets().forEach(reset -> sendOffsetReset(heartbeat, reset));
                        watchMembers(heartbeat, RemotingClientSessions::ignoreJoinResult);
                    });
        }

        /** Sends an offset reset to the client, which pauses for 10 s and continues at the new offsets. */
        private void sendOffsetReset(RemotingRequest heartbeat, SoughtPlaces reset) {

            String topic = Namespaces.stripPrefix(heartbeat.isolatedNamespace(), reset.getTopic());
            Map<Integer, Long> offsets = reset.getOffsetsMap();
            boolean list = heartbeat.frame.client().has(ClientBehavior.READS_RESETS_AS_LIST);
            var body = ByteString.copyFromUtf8(
                    list ? adminQueries.offsetListJson(topic, offsets) : adminQueries.offsetTableJson(topic, offsets));
            connection.sendOneWay(
                    RESET_OFFSETS_CODE,
                    Map.of("topic", topic, "group", group, "timestamp", "0", "isForce", "true"),
                    body);
            connection.schedule(REBALANCE_DELAY_NANOS, this::triggerRebalance);
        }

        private void triggerRebalance() {
            connection.requestRebalance(group);
        }

        private void retryMemberWatch(
                RemotingRequest request, String reason, Consumer<Optional<RejectedException>> joined) {
            log.debug("the members of a group are not known now group={} reason={}", group, reason);
            connection.schedule(MEMBER_WATCH_RETRY_NANOS, () -> watchMembers(request, joined));
        }

        private InProcessServerCall openTelemetry(RemotingRequest request) {
            InProcessServerCall call = connection.newCall(MessagingServiceGrpc.getTelemetryMethod(), this);
            synchronized (this) {
                telemetry = Optional.of(call);
                telemetryOpeningRequest = Optional.of(request);
            }
            call.start(request.grpcHeaders(clientId(group)), InProcessServerCall.NO_DEADLINE);
            return call;
        }

        private void keepAlive(
                RemotingRequest request, Settings settings, Consumer<Optional<RejectedException>> onResult) {
            var beat = HeartbeatRequest.newBuilder().setClientType(settings.getClientType());
            beat.setGroup(settings.getSubscription().getGroup());
            var method = MessagingServiceGrpc.getHeartbeatMethod();
            request.callGrpcMethod(method, request.clientId(group), beat.build(), TIMEOUT, response -> {
                onResult.accept(rejectionOf(response.getStatus()));
            });
        }

        @Override
        public void onResponse(ByteString message) {
            TelemetryCommand command;
            try {
                command = TelemetryCommand.parseFrom(message);
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException("a command of this process cannot be read", e);
            }
            if (command.hasSettings()) {
                if (command.getSettings().hasSubscription()) {
                    retrySettings = retrySettingsOf(command.getSettings().getBackoffPolicy());
                }
                runResultCallbacks(Optional.empty());
            } else if (command.getStatus().getCode() != Code.OK
                    && command.getStatus().getCodeValue() != 0) {
                runResultCallbacks(rejectionOf(command.getStatus()));
            }
        }

        private GroupRetrySettings retrySettingsOf(RetryPolicy policy) {
            ClientSettingsPolicy defaults = ClientSettingsPolicy.DEFAULT;
            List<Long> delays = policy.getCustomizedBackoff().getNextList().stream()
                    .map(delay -> delay.getSeconds() * 1000 + delay.getNanos() / 1_000_000)
                    .toList();
            var defaultDelays = defaults.redeliveryDelays().stream().map(Duration::toMillis);
            Optional<Integer> retries = policy.getMaxAttempts() == defaults.deliveryAttempts()
                    ? Optional.empty()
                    : Optional.of(policy.getMaxAttempts() - 1);
            return new GroupRetrySettings(retries, delays.equals(defaultDelays.toList()) ? List.of() : delays);
        }

        private void runResultCallbacks(Optional<RejectedException> problem) {
            List<Consumer<Optional<RejectedException>>> all;
            synchronized (this) {
                all = new ArrayList<>(resultCallbacks);
                resultCallbacks.clear();
            }
            all.forEach(consumer -> consumer.accept(problem));
        }

        /**
         * Handles the end of the internal stream (Telemetry) over which this session sends its settings to the broker.
         * Normally the next heartbeat opens a new stream. The exception is a client that has unregistered and then
         * returned with the same ID. The server ends that client's first new stream without an error, and this method
         * opens another one immediately.
         */
        @Override
        public void onEnd(io.grpc.Status status) {
            Optional<RemotingRequest> again;
            synchronized (this) {
                again = status.isOk() && !ended ? telemetryOpeningRequest : Optional.empty();
                telemetryOpeningRequest = Optional.empty();
                telemetry = Optional.empty();
            }
            if (again.isPresent()) {
                InProcessServerCall call = openTelemetry(again.get());
                synchronized (this) {
                    telemetryOpeningRequest = Optional.empty();
                }
                sendSettings(call, lastSettings.orElseThrow());
                return;
            }
            runResultCallbacks(rejectionOf(Statuses.of(
                    Code.HA_NOT_AVAILABLE, "the session ended: " + status.getDescription() + "; try again")));
        }

        void end() {
            Optional<InProcessServerCall> open;
            Optional<RemotingRequest> watch;
            synchronized (this) {
                ended = true;
                unregisterFilters();
                open = telemetry;
                watch = memberWatchRequest;
            }
            watch.ifPresent(RemotingRequest::cancel);
            open.ifPresent(call -> call.cancel(io.grpc.Status.CANCELLED));
        }
    }
}
