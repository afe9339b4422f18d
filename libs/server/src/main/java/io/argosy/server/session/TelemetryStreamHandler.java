package io.argosy.server.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.session.ClientActivityListener.TopicSubscription;
import io.argosy.server.session.ClientSessionAuthorizer.AccessClaim;
import io.argosy.server.session.ClientSettingsNegotiator.Outcome;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.grpc.ProtobufFieldLimit;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientBehavior;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.RequestNamespaceResolver;
import io.argosy.wire.protocol.RequestNamespaceResolver.Qualified;
import io.argosy.wire.protocol.Statuses;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the Telemetry streams of RocketMQ gRPC clients. On this long-lived control stream, a client sends its
 * settings, and the server responds and sends commands. A closed stream does not imply that its client has stopped.
 *
 * <p>A client can have several streams to this server, because it opens a new one when its list of server addresses
 * changes. The server keeps the old stream open at first, because the client would reopen it after one second.
 *
 * <p>A stream is registered, and can be sent commands, only while the client's latest settings are accepted. A stream
 * that stays unregistered is closed after 30 s.
 */
public final class TelemetryStreamHandler
        implements ServerCallHandler<ByteString, ByteString>, TransactionCheckStreams {

    private static final int TERMINATED_CLIENTS_MAX = 10_000;

    /**
     * The time after which a Telemetry stream is closed if its client's settings have not been accepted. The client
     * then opens a new stream, and may have the necessary permissions by then.
     */
    static final Duration REGISTRATION_TIMEOUT = Duration.ofSeconds(30);

    /**
     * The stream of RocketMQ's Java client is closed after one such period without settings, which the client sends every
     * 5 minutes to the brokers in its routes. Thirty minutes after a broker has left the routes, the client blocks all its
     * requests until that broker's streams have ended.
     */
    private static final Duration UNUSED_STREAM_CHECK_INTERVAL = Duration.ofMinutes(12);

    /** A client that opens more streams is misbehaving, and its oldest stream is closed. */
    private static final int STREAMS_PER_CLIENT_MAX = 8;

    /**
     * How often the server repeats its settings response to a Node.js client that uses several topics. That client
     * ignores the response until it has the routes of all its topics. Without a repeat, it would receive no messages
     * for minutes.
     */
    private static final int SETTINGS_RESEND_COUNT = 5;

    private static final Logger log = LoggerFactory.getLogger(TelemetryStreamHandler.class);

    private final ClientSettingsNegotiator settingsNegotiator;
    private final ClientActivityListener activityListener;
    private final DelayedActionScheduler scheduler;
    private final ClientSessionAuthorizer authorizer;
    private final Supplier<Namespaces> namespaces;
    private final ClientRejectionCache rejections;
    private final IgnoredAccessKeyDetector ignoredAccessKeyDetector = new IgnoredAccessKeyDetector();
    /** The streams whose settings were accepted, by {@link ClientKey}, newest last. No list is empty. */
    private final ConcurrentHashMap<String, List<ClientStream>> streams = new ConcurrentHashMap<>();

    /** All open Telemetry streams, including those whose settings have not been accepted. */
    private final Set<ClientStream> openStreams = ConcurrentHashMap.newKeySet();

    /**
     * The clients that have announced their shutdown. Any Telemetry stream that they still open is closed at once.
     * RocketMQ's Java client can open one during shutdown, and its {@code close()} then blocks until the server ends
     * that stream.
     */
    private final Set<String> terminatedClients =
            Collections.synchronizedSet(Collections.newSetFromMap(new LinkedHashMap<>() {
                @Override
                protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
                    return size() > TERMINATED_CLIENTS_MAX;
                }
            }));

    /** Creates an instance without access control, for name servers. */
    public TelemetryStreamHandler(ClientSettingsNegotiator response, DelayedActionScheduler scheduler) {
        this(
                response,
                ClientActivityListener.IGNORED,
                ClientSessionAuthorizer.OPEN,
                () -> Namespaces.NONE,
                new ClientRejectionCache(ClientRejectionCache.PeerNotifier.NONE, scheduler),
                scheduler);
    }

    /**
     * Creates an instance that authorizes clients and reports their activity, for brokers.
     *
     * @param namespaces supplies the namespaces that have their own topics and consumer groups; called on any thread
     */
    public TelemetryStreamHandler(
            ClientSettingsNegotiator settingsNegotiator,
            ClientActivityListener activityListener,
            ClientSessionAuthorizer authorizer,
            Supplier<Namespaces> namespaces,
            ClientRejectionCache rejections,
            DelayedActionScheduler scheduler) {
        this.settingsNegotiator = settingsNegotiator;
        this.activityListener = activityListener;
        this.authorizer = authorizer;
        this.namespaces = namespaces;
        this.rejections = rejections;
        this.scheduler = scheduler;
    }

    /** The result of trying to send a command to a client over its Telemetry stream. */
    public enum OfferResult {
        SENT,
        /** The client has not read earlier commands yet. The caller can retry later. */
        BUSY,
        /** The client has no usable stream to this server. */
        GONE
    }

    @Override
    public Set<String> topics() {
        return streams.values().stream()
                .flatMap(List::stream)
                .flatMap(stream -> stream.declaredGroupAndTopics.stream())
                .map(AccessClaim::writeTopics)
                .distinct()
                .flatMap(List::stream)
                .collect(Collectors.toSet());
    }

    @Override
    public Map<String, Set<String>> usersByTopic() {
        Map<String, Set<String>> users = new HashMap<>();
        streams.forEach((client, all) -> all.stream()
                .flatMap(stream -> stream.declaredGroupAndTopics.stream())
                .flatMap(said -> said.writeTopics().stream())
                .forEach(topic ->
                        users.computeIfAbsent(topic, first -> new HashSet<>()).add(ClientKey.user(client))));
        return users;
    }

    @Override
    public List<String> producersOf(String topic) {
        return streams.entrySet().stream()
                .filter(client -> client.getValue().stream()
                        .anyMatch(stream -> stream.declaredGroupAndTopics
                                .filter(said -> said.writeTopics().contains(topic))
                                .isPresent()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    @Override
    public OfferResult trySendCommand(String client, String user, TelemetryCommand command, AccessClaim needs) {
        return newestStream(client)
                .filter(stream -> stream.isAuthorized(needs))
                .map(stream -> stream.offer(command))
                .orElse(OfferResult.GONE);
    }

    /** Returns the client's newest stream that is still authorized. */
    private Optional<ClientStream> newestStream(String client) {
        List<ClientStream> counted = streams.getOrDefault(client, List.of());
        for (int i = counted.size() - 1; i >= 0; i--) {
            if (counted.get(i).checkAuthorized()) {
                return Optional.of(counted.get(i));
            }
        }
        return Optional.empty();
    }

    /**
     * Authorizes a unary call such as a heartbeat. The client needs permission for the consumer group or topics that it
     * names, and its user must be within the connection quota. Returns the error to send, or empty if the call is
     * allowed.
     */
    public Optional<io.argosy.proto.v2.Status> authorizationError(
            ClientHeaders headers, ClientConnection connection, AccessClaim claim) {
        return authorizer
                .authorizationError(headers, connection, claim)
                .or(() -> connectionAuthorizationError(headers, connection));
    }

    /**
     * Returns the error to send if the user's connection quota is exceeded. Calls forwarded by another server are
     * exempt, because that server's connection carries the calls of many users.
     */
    private Optional<io.argosy.proto.v2.Status> connectionAuthorizationError(
            ClientHeaders headers, ClientConnection connection) {
        return headers.forwarded() ? Optional.empty() : authorizer.connectionAuthorizationError(headers, connection);
    }

    /**
     * Returns the error to send for a client's route lookup, or empty if the lookup is allowed. If the client's
     * settings were recently rejected, returns that rejection, because many clients report only route lookup errors to
     * their application.
     */
    public Optional<io.argosy.proto.v2.Status> routeAuthorizationError(
            ClientHeaders headers, ClientConnection connection, String topic) {
        return rejections
                .reasonOf(clientKeyOf(headers))
                .or(() -> authorizer.routeAuthorizationError(headers, connection, topic))
                .or(() -> connectionAuthorizationError(headers, connection));
    }

    private static List<TopicSubscription> subscriptions(Settings sent) {
        return sent.getSubscription().getSubscriptionsList().stream()
                .map(entry -> new TopicSubscription(
                        entry.getTopic().getName(),
                        entry.getExpression().getType() == FilterType.SQL,
                        entry.getExpression().getExpression()))
                .toList();
    }

    private String clientKeyOf(ClientHeaders headers) {
        return ClientKey.of(authorizer.identify(headers), headers.clientId());
    }

    /** Records client activity outside a Telemetry stream, such as a heartbeat. */
    public void recordActivity(ClientHeaders headers, ClientKind kind, String group) {
        activityListener.onActivity(clientKeyOf(headers), kind, group);
    }

    /**
     * Records that a client has announced its termination. If the client still opens another Telemetry stream, that
     * stream is closed as soon as its settings are answered. Such a stream can also overtake the announcement.
     */
    public void onTermination(ClientHeaders headers) {
        String client = clientKeyOf(headers);
        terminatedClients.add(client);
        streams.getOrDefault(client, List.of()).forEach(ClientStream::closeIfTerminated);
        activityListener.onTermination(client);
    }

    /** Closes all streams during shutdown, so that clients reconnect to another server. */
    public void completeAllStreams() {
        openStreams.forEach(stream -> stream.close(Status.OK));
    }

    /**
     * Closes the Telemetry streams of clients whose namespace has been added to or removed from the cluster. The full
     * names of their topics and consumer groups have changed, so they must reconnect and resend their settings.
     */
    public void closeOnNamespaceChange() {
        openStreams.stream().filter(ClientStream::hasNamespaceChanged).forEach(stream -> stream.close(Status.OK));
    }

    /** Returns the number of clients that have a Telemetry stream with accepted settings. */
    public int registeredClientCount() {
        return streams.size();
    }

    @Override
    public ServerCall.Listener<ByteString> startCall(ServerCall<ByteString, ByteString> call, Metadata metadata) {
        ClientHeaders headers = ClientHeaders.of(metadata);
        ClientStream stream = new ClientStream(call, headers);
        call.sendHeaders(new Metadata());
        Optional<io.argosy.proto.v2.Status> idProblem = headers.clientIdProblem();
        if (idProblem.isPresent()) {
            stream.reject(idProblem.get());
            return new ServerCall.Listener<>() {};
        }
        AuthenticationResult identity = authorizer.identify(headers);
        if (identity.isRetriable()) {
            stream.close(Status.UNAVAILABLE.withDescription(identity.failureReason()));
            return new ServerCall.Listener<>() {};
        }
        if (authorizer.isUnauthenticated(headers)) {
            stream.connection.limitUnauthenticatedStream();
        } else {
            String user = identity.user();
            if (user.isEmpty()) {
                stream.connection.enableStreamMessageReceiveTimeout();
            } else {
                stream.connection.chargeMemoryTo(user);
            }
            if (!stream.chargeMemoryTo(user)) {
                return new ServerCall.Listener<>() {};
            }
        }
        if (authorizer.isAccessControlOff() && ignoredAccessKeyDetector.shouldWarn(headers.clientId(), metadata)) {
            log.warn(
                    "a client sends an access key, which protects nothing: access control is off, and every client that"
                            + " reaches this port may do everything clientId={}",
                    headers.clientId());
        }
        openStreams.add(stream);
        stream.scheduleRegistrationTimeout();
        call.request(1);
        return stream;
    }

    /**
     * Returns the settings response with the topic and consumer group names as the client sent them, without the
     * namespace prefix that the server added.
     */
    private static Settings withOriginalResourceNames(Settings told, Settings response) {
        Settings.Builder named = response.toBuilder();
        if (told.hasSubscription()) {
            named.getSubscriptionBuilder()
                    .setGroup(told.getSubscription().getGroup())
                    .clearSubscriptions()
                    .addAllSubscriptions(told.getSubscription().getSubscriptionsList());
        } else {
            named.getPublishingBuilder()
                    .clearTopics()
                    .addAllTopics(told.getPublishing().getTopicsList());
        }
        return named.build();
    }

    private static int topicCount(Settings settings) {
        return settings.getSubscription().getSubscriptionsCount()
                + settings.getPublishing().getTopicsCount();
    }

    private void register(String client, ClientStream stream) {
        List<ClientStream> all = streams.merge(client, List.of(stream), (before, added) -> {
            List<ClientStream> both = new ArrayList<>(before);
            both.addAll(added);
            return List.copyOf(both);
        });
        if (all.size() > STREAMS_PER_CLIENT_MAX) {
            all.get(0).close(Status.OK);
        }
    }

    private void unregister(String client, ClientStream stream) {
        streams.computeIfPresent(client, (key, all) -> {
            List<ClientStream> left =
                    all.stream().filter(clientStream -> clientStream != stream).toList();
            return left.isEmpty() ? null : left;
        });
    }

    private final class ClientStream extends ServerCall.Listener<ByteString> {

        private final ServerCall<ByteString, ByteString> call;
        private final ClientHeaders headers;
        private final ClientConnection connection;
        // Guarded by this, as are all writes to the call, because commands and responses come from different threads.
        private boolean closed;
        /** The {@link ClientKey} under which this stream gets commands. Empty unless its settings are accepted. */
        private String registeredClientKey = "";

        private boolean readPausedUntilWritable;
        private volatile boolean settingsSinceLastCheck;
        private final AtomicBoolean checksForUse = new AtomicBoolean();
        /** The consumer group and topics in the client's settings, or empty until those settings are accepted. */
        private volatile Optional<AccessClaim> declaredGroupAndTopics = Optional.empty();
        /**
         * The namespace that the client declared in its settings. The next field, {@code isolatedNamespace}, has the same value if
         * the namespace was then isolated (had its own topics and consumer groups), and is empty otherwise.
         */
        private volatile String namespace = "";

        private volatile String isolatedNamespace = "";
        /**
         * Whether the workaround of resending the settings response to a Node.js client has run for this stream. Once
         * is enough, because that client waits for the response only once.
         */
        private boolean settingsResent;
        /**
         * The memory reserved for this stream. Empty for an unauthenticated stream, which has a time limit instead.
         * Also empty for a client of RocketMQ's remoting protocol, whose memory the heartbeat handler reserves.
         */
        private volatile Optional<TelemetryMemoryReservation> memory = Optional.empty();

        ClientStream(ServerCall<ByteString, ByteString> call, ClientHeaders headers) {
            this.call = call;
            this.headers = headers;
            this.connection = ClientConnection.of(call);
        }

        /** Reserves session memory for this stream. At the user's limit, closes the stream and returns false. */
        boolean chargeMemoryTo(String user) {
            if (connection.isGrpc()) {
                memory = Optional.of(new TelemetryMemoryReservation(
                        connection.perCallerBudgetOf(connection.limits().sessionMemoryBudget(), user)));
            }
            return tryReserveMemory(AccessClaim.ofGroup(""));
        }

        private boolean tryReserveMemory(AccessClaim said) {
            boolean fits = memory.map(charged -> charged.reserve(said)).orElse(true);
            if (!fits) {
                close(Status.RESOURCE_EXHAUSTED.withDescription(TelemetryMemoryReservation.MEMORY_EXHAUSTED_TEXT));
            }
            return fits;
        }

        @Override
        public void onMessage(ByteString message) {
            if (ProtobufFieldLimit.isExceeded(TelemetryCommand.getDescriptor(), message)) {
                close(Status.INVALID_ARGUMENT.withDescription(ProtobufFieldLimit.LIMIT_EXCEEDED_TEXT));
                return;
            }
            try {
                onCommand(TelemetryCommand.parseFrom(message));
            } catch (InvalidProtocolBufferException e) {
                close(Status.INVALID_ARGUMENT.withDescription("not a telemetry command"));
                return;
            }
            requestNextMessage();
        }

        @Override
        public void onReady() {
            synchronized (this) {
                if (!readPausedUntilWritable || closed) {
                    return;
                }
                readPausedUntilWritable = false;
            }
            call.request(1);
        }

        @Override
        public void onHalfClose() {
            close(Status.OK);
        }

        @Override
        public void onCancel() {
            synchronized (this) {
                closed = true;
            }
            onTermination();
        }

        private void onTermination() {
            openStreams.remove(this);
            memory.ifPresent(TelemetryMemoryReservation::release);
            // Drop the names of the client's consumer group and topics to free their memory. A timer can keep this
            // stream reachable for another second.
            declaredGroupAndTopics = Optional.empty();
            registerAs("");
        }

        /** Makes this stream available for commands to the given {@link ClientKey}, or to none if it is empty. */
        private void registerAs(String client) {
            String before;
            synchronized (this) {
                String now = closed ? "" : client;
                before = registeredClientKey;
                if (now.equals(before)) {
                    return;
                }
                registeredClientKey = now;
            }
            if (!before.isEmpty()) {
                unregister(before, this);
            }
            if (!client.isEmpty()) {
                register(client, this);
                boolean late;
                synchronized (this) {
                    late = closed;
                }
                if (late) { // The stream was closed concurrently.
                    unregister(client, this);
                }
            }
        }

        void scheduleRegistrationTimeout() {
            schedule(REGISTRATION_TIMEOUT, ClientStream::checkRegistration);
        }

        void schedule(Duration delay, Consumer<ClientStream> action) {
            // The timer must not keep a closed stream, and thus its whole connection, in memory.
            WeakReference<ClientStream> stream = new WeakReference<>(this);
            scheduler.run(delay, () -> Optional.ofNullable(stream.get()).ifPresent(action));
        }

        private void closeIfUnused() {
            if (settingsSinceLastCheck) {
                settingsSinceLastCheck = false;
                schedule(UNUSED_STREAM_CHECK_INTERVAL, ClientStream::closeIfUnused);
            } else {
                close(Status.OK);
            }
        }

        private void checkRegistration() {
            boolean counted;
            synchronized (this) {
                counted = !registeredClientKey.isEmpty();
            }
            if (!counted) {
                close(Status.OK);
            } else if (headers.client().has(ClientBehavior.CONNECTS_TO_SEVERAL_REPLICAS)
                    && !checksForUse.getAndSet(true)) {
                schedule(UNUSED_STREAM_CHECK_INTERVAL, ClientStream::closeIfUnused);
            }
        }

        private void onCommand(TelemetryCommand command) {
            switch (command.getCommandCase()) {
                case SETTINGS -> onSettings(command.getSettings());
                case THREAD_STACK_TRACE,
                        VERIFY_MESSAGE_RESULT,
                        RECOVER_ORPHANED_TRANSACTION_COMMAND,
                        PRINT_THREAD_STACK_TRACE_COMMAND,
                        VERIFY_MESSAGE_COMMAND,
                        RECONNECT_ENDPOINTS_COMMAND,
                        NOTIFY_UNSUBSCRIBE_LITE_COMMAND,
                        COMMAND_NOT_SET ->
                    log.debug(
                            "telemetry command ignored clientId={} command={}",
                            headers.clientId(),
                            command.getCommandCase());
            }
        }

        boolean hasNamespaceChanged() {
            return declaredGroupAndTopics.isPresent()
                    && !namespaces.get().namespaceIfIsolated(namespace).equals(isolatedNamespace);
        }

        private void onSettings(Settings told) {
            settingsSinceLastCheck = true;
            if (told.getClientType() == ClientType.UNRECOGNIZED) { // Protobuf cannot copy such settings.
                reject(Statuses.of(Code.UNRECOGNIZED_CLIENT_TYPE, "unknown client type " + told.getClientTypeValue()));
                return;
            }
            Qualified<Settings> named = RequestNamespaceResolver.qualify(told, headers.namespace(), namespaces.get());
            if (named.mixedNamespaces()) {
                reject(Qualified.MIXED_NAMESPACES_ERROR);
                return;
            }
            Settings sent = named.request();
            namespace = RequestNamespaceResolver.namespace(told, headers.namespace());
            isolatedNamespace = named.isolatedNamespace();
            Outcome outcome = settingsNegotiator.negotiate(sent, headers);
            switch (outcome) {
                case Outcome.Accepted accepted -> {
                    TelemetryCommand answered = TelemetryCommand.newBuilder()
                            .setStatus(Statuses.OK)
                            .setSettings(withOriginalResourceNames(told, accepted.settings()))
                            .build();
                    AccessClaim said = AccessClaim.of(sent);
                    Optional<io.argosy.proto.v2.Status> problem = authorizer
                            .authorizationError(headers, connection, said)
                            .or(() -> authorizer.connectionAuthorizationError(headers, connection));
                    if (problem.isPresent()) {
                        reject(problem.get(), sent.getClientType(), answered);
                    } else if (tryReserveMemory(said)) {
                        admitClient(said, sent, answered);
                    }
                }
                case Outcome.Rejected wrong -> reject(wrong.status());
                case Outcome.Unsupported unsupported -> {
                    connection.markLiteConsumer(headers.clientId());
                    write(unsupported.response());
                }
                case Outcome.Malformed malformed -> close(Status.INVALID_ARGUMENT.withDescription(malformed.reason()));
            }
        }

        /** Runs after both the registration and the client's termination, because these can happen at the same time. */
        void closeIfTerminated() {
            if (headers.client().has(ClientBehavior.NEVER_REUSES_ITS_ID)
                    && terminatedClients.contains(clientKeyOf(headers))) {
                close(Status.OK);
            }
        }

        private void admitClient(AccessClaim said, Settings sent, TelemetryCommand answered) {
            declaredGroupAndTopics = Optional.of(said);
            String client = clientKeyOf(headers);
            rejections.remove(client);
            // RocketMQ's Java client never reuses its ID, and can open a late stream on each of its connections.
            boolean late = headers.client().has(ClientBehavior.NEVER_REUSES_ITS_ID)
                    ? terminatedClients.contains(client)
                    : terminatedClients.remove(client);
            // Check whether the client's namespace was added to or removed from the cluster while its settings were
            // being processed. closeOnNamespaceChange() normally closes the streams that such a change affects, but it
            // would have
            // missed this stream, whose topics were not recorded yet.
            boolean renamed = hasNamespaceChanged();
            if (!late && !renamed) {
                activityListener.onActivity(
                        client,
                        ClientKind.ofNumber(sent.getClientTypeValue()).orElseThrow(),
                        sent.getSubscription().getGroup().getName());
                activityListener.onSubscriptions(client, subscriptions(sent));
                List<String> topicNames = sent.getPublishing().getTopicsList().stream()
                        .map(Resource::getName)
                        .toList();
                activityListener.onPublishTopics(client, topicNames);
                activityListener.onLibraryInfo(client, ClientLibraryInfo.of(headers, call.getAttributes(), namespace));
                registerAs(client);
            }
            write(answered);
            closeIfTerminated();
            if (late || renamed) {
                close(Status.OK);
            } else if (headers.client().has(ClientBehavior.NEEDS_REPEATED_SETTINGS)
                    && !settingsResent
                    && topicCount(sent) > 1) {
                settingsResent = true;
                resendSettings(answered, SETTINGS_RESEND_COUNT);
            }
        }

        /**
         * Rejects a client that lacks a permission or exceeds its connection quota. Each client type needs a different
         * response for the error to reach the application.
         */
        private void reject(io.argosy.proto.v2.Status status, ClientType type, TelemetryCommand answered) {
            declaredGroupAndTopics = Optional.empty();
            registerAs("");
            if (headers.client().has(ClientBehavior.REOPENS_CLOSED_STREAMS)) {
                // An error status in a command makes the Node.js client fail its startup, as intended. Leave the stream
                // open, because that client would reopen a closed stream forever, even after shutdown.
                write(TelemetryCommand.newBuilder().setStatus(status).build());
            } else if (type != ClientType.PUSH_CONSUMER || headers.client().has(ClientBehavior.HIDES_STARTUP_ERRORS)) {
                // Answer as if the settings were accepted; the client gets the permission error from its next call.
                // Without this response, a Python client would wait for its settings forever.
                write(answered);
            } else {
                // A push consumer can report an error to its application only during startup. So remember the error and
                // close the stream. The client then retries its startup, and gets the error from its route lookup.
                rejections.recordAndBroadcast(clientKeyOf(headers), status, () -> {
                    write(TelemetryCommand.newBuilder().setStatus(status).build());
                    // Repeat the error as the gRPC status, because RocketMQ clients log only that, and not the status
                    // inside the command.
                    close(grpcStatus(status.getCode()).withDescription(status.getMessage()));
                });
            }
            scheduleRegistrationTimeout();
        }

        private static Status grpcStatus(Code code) {
            return switch (code) {
                case FORBIDDEN -> Status.PERMISSION_DENIED;
                case TOO_MANY_REQUESTS -> Status.RESOURCE_EXHAUSTED;
                default -> Status.UNAUTHENTICATED;
            };
        }

        boolean isAuthorized(AccessClaim needs) {
            return authorizer.authorizationError(headers, connection, needs).isEmpty();
        }

        /**
         * Returns whether the client still has permission for the consumer group and topics that it declared. If not,
         * closes the stream, and the client's next stream is authorized from scratch.
         */
        private boolean checkAuthorized() {
            boolean may = declaredGroupAndTopics.filter(this::isAuthorized).isPresent();
            if (!may) {
                close(Status.OK);
            }
            return may;
        }

        private void resendSettings(TelemetryCommand told, int times) {
            scheduler.run(Duration.ofSeconds(1), () -> {
                if (write(told) && times > 1) {
                    resendSettings(told, times - 1);
                }
            });
        }

        /**
         * Asks gRPC for the client's next message, but only once the client has read the previous responses, so that
         * responses cannot pile up in memory.
         */
        private void requestNextMessage() {
            synchronized (this) {
                if (closed) {
                    return;
                }
                if (!call.isReady()) {
                    readPausedUntilWritable = true;
                    // Check again, because the call may have become ready just before readPausedUntilWritable was set,
                    // and
                    // onReady() would then not resume reading.
                    if (!call.isReady()) {
                        return;
                    }
                    readPausedUntilWritable = false;
                }
            }
            call.request(1);
        }

        synchronized boolean write(TelemetryCommand command) {
            if (closed) {
                return false;
            }
            call.sendMessage(command.toByteString());
            return true;
        }

        synchronized OfferResult offer(TelemetryCommand command) {
            if (!closed && !call.isReady()) {
                return OfferResult.BUSY;
            }
            return write(command) ? OfferResult.SENT : OfferResult.GONE;
        }

        void reject(io.argosy.proto.v2.Status status) {
            write(TelemetryCommand.newBuilder().setStatus(status).build());
            close(Status.OK);
        }

        void close(Status status) {
            synchronized (this) {
                if (closed) {
                    return;
                }
                closed = true;
                call.close(status, new Metadata());
            }
            onTermination();
        }
    }
}
