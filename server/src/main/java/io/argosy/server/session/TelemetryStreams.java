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
import io.argosy.server.session.ClientSightings.TopicSubscription;
import io.argosy.server.session.SettingsAnswer.Outcome;
import io.argosy.wire.grpc.FieldLimit;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.NamesInRequests;
import io.argosy.wire.protocol.NamesInRequests.Named;
import io.argosy.wire.protocol.Statuses;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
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
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Telemetry streams that end at this server: answers each Settings command, carries commands to clients. That a
 * stream is gone says nothing about its client.
 *
 * <p>A client may have several, because it opens one for each list of addresses that it was given: after the death of a
 * replica two of them lead here. Each that ends is opened again after a second, so that none may end the other.
 *
 * <p>A stream counts once its client has said what it does, and may do that. Until then it is nobody's, gets no
 * commands, and ends after half a minute.
 */
public final class TelemetryStreams implements ServerCallHandler<ByteString, ByteString>, ProducerStreams {

    private static final int DEPARTED_MAX = 10_000;

    /** A stream that does not count ends after that time. Its client opens another one, which may count by then. */
    static final Duration UNCOUNTED_MAX = Duration.ofSeconds(30);

    /** More of one client are a mistake of its own: the oldest ends. */
    private static final int STREAMS_OF_A_CLIENT_MAX = 8;

    /**
     * How often a Node.js client with several topics is told its settings again. It waits for them once it has the
     * routes of all topics, and misses an answer that comes before that: it would then wait for minutes, and receive
     * nothing.
     */
    private static final int TOLD_AGAIN = 5;

    private static final Logger log = LoggerFactory.getLogger(TelemetryStreams.class);

    private final SettingsAnswer answer;
    private final ClientSightings sightings;
    private final Later later;
    private final SessionGate gate;
    private final Supplier<Namespaces> namespaces;
    private final RefusedClients refused;
    private final AccessKeys accessKeys = new AccessKeys();
    /** Those that count, by {@link ClientKey}, the newest last; never empty. */
    private final ConcurrentHashMap<String, List<Stream>> streams = new ConcurrentHashMap<>();

    /** All that are open. */
    private final Set<Stream> open = ConcurrentHashMap.newKeySet();

    /**
     * Clients that said goodbye. A Java client that does so within a second of a broken stream opens another one
     * afterwards. Its close() then waits for the end of that stream, so the server must end it.
     */
    private final Set<String> departed = Collections.synchronizedSet(Collections.newSetFromMap(new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
            return size() > DEPARTED_MAX;
        }
    }));

    /** For name servers, which know no rights. */
    public TelemetryStreams(SettingsAnswer answer, Later later) {
        this(
                answer,
                ClientSightings.IGNORED,
                SessionGate.OPEN,
                () -> Namespaces.NONE,
                new RefusedClients(RefusedClients.Others.NONE, later),
                later);
    }

    /** @param namespaces that are kept apart, from any thread */
    public TelemetryStreams(
            SettingsAnswer answer,
            ClientSightings sightings,
            SessionGate gate,
            Supplier<Namespaces> namespaces,
            RefusedClients refused,
            Later later) {
        this.answer = answer;
        this.sightings = sightings;
        this.gate = gate;
        this.namespaces = namespaces;
        this.refused = refused;
        this.later = later;
    }

    /** What became of a command that was offered. */
    public enum Offered {
        SENT,
        /** The client has not read what it got before: later it may take this. */
        BUSY,
        /** It has no stream here. */
        GONE
    }

    @Override
    public Set<String> topics() {
        return streams.values().stream()
                .flatMap(List::stream)
                .flatMap(stream -> stream.claim.stream())
                .map(SessionGate.Claim::writes)
                .distinct()
                .flatMap(List::stream)
                .collect(Collectors.toSet());
    }

    @Override
    public Map<String, Set<String>> usersByTopic() {
        Map<String, Set<String>> users = new HashMap<>();
        streams.forEach((client, all) -> all.stream()
                .flatMap(stream -> stream.claim.stream())
                .flatMap(said -> said.writes().stream())
                .forEach(topic ->
                        users.computeIfAbsent(topic, first -> new HashSet<>()).add(ClientKey.user(client))));
        return users;
    }

    @Override
    public List<String> producersOf(String topic) {
        return streams.entrySet().stream()
                .filter(client -> client.getValue().stream()
                        .anyMatch(stream -> stream.claim
                                .filter(said -> said.writes().contains(topic))
                                .isPresent()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    @Override
    public Offered offer(String client, String user, TelemetryCommand command, SessionGate.Claim needs) {
        return newest(client)
                .filter(stream -> stream.may(needs))
                .map(stream -> stream.offer(command))
                .orElse(Offered.GONE);
    }

    /** Whose client may still be what it said. */
    private Optional<Stream> newest(String client) {
        List<Stream> counted = streams.getOrDefault(client, List.of());
        for (int i = counted.size() - 1; i >= 0; i--) {
            if (counted.get(i).isLetIn()) {
                return Optional.of(counted.get(i));
            }
        }
        return Optional.empty();
    }

    /** Whether the client may be what it says; for what came another way. */
    public Optional<io.argosy.proto.v2.Status> problem(
            ClientHeaders headers, ClientConnection connection, SessionGate.Claim claim) {
        return gate.problem(headers, connection, claim).or(() -> connectionProblem(headers, connection));
    }

    /** Another server brings the calls of many users. */
    private Optional<io.argosy.proto.v2.Status> connectionProblem(ClientHeaders headers, ClientConnection connection) {
        return headers.passedOn() ? Optional.empty() : gate.connectionProblem(headers, connection);
    }

    /**
     * Whether the client may know where the topic is. One that was refused as what it said it is hears that: many
     * clients tell their application of this call alone.
     */
    public Optional<io.argosy.proto.v2.Status> routeProblem(
            ClientHeaders headers, ClientConnection connection, String topic) {
        return refused.why(key(headers))
                .or(() -> gate.routeProblem(headers, connection, topic))
                .or(() -> connectionProblem(headers, connection));
    }

    private static List<TopicSubscription> subscriptions(Settings sent) {
        return sent.getSubscription().getSubscriptionsList().stream()
                .map(entry -> new TopicSubscription(
                        entry.getTopic().getName(),
                        entry.getExpression().getType() == FilterType.SQL,
                        entry.getExpression().getExpression()))
                .toList();
    }

    private String key(ClientHeaders headers) {
        return ClientKey.of(gate.identify(headers), headers.clientId());
    }

    /** A sign of life of a client that came another way. */
    public void seen(ClientHeaders headers, ClientKind kind, String group) {
        sightings.seen(key(headers), kind, group);
    }

    /** The client said goodbye: the next stream that it opens ends once its settings are answered. */
    public void gone(ClientHeaders headers) {
        String client = key(headers);
        departed.add(client);
        sightings.gone(client);
    }

    /** Ends all streams, so that clients open new ones elsewhere; for a server that stops. */
    public void completeAll() {
        open.forEach(stream -> stream.close(Status.OK));
    }

    /**
     * Ends the streams of clients whose names are others since the namespaces changed: their next ones say them again.
     */
    public void endRenamed() {
        open.stream().filter(Stream::isRenamed).forEach(stream -> stream.close(Status.OK));
    }

    /** Clients with streams that count. */
    public int size() {
        return streams.size();
    }

    @Override
    public ServerCall.Listener<ByteString> startCall(ServerCall<ByteString, ByteString> call, Metadata metadata) {
        ClientHeaders headers = ClientHeaders.of(metadata);
        Stream stream = new Stream(call, headers);
        call.sendHeaders(new Metadata());
        Optional<io.argosy.proto.v2.Status> idProblem = headers.idProblem();
        if (idProblem.isPresent()) {
            stream.refuse(idProblem.get());
            return new ServerCall.Listener<>() {};
        }
        if (gate.isStranger(headers)) {
            stream.connection.keepSmall();
        } else {
            String user = gate.identify(headers).user();
            if (user.isEmpty()) {
                stream.connection.expectPromptMessages();
            } else {
                stream.connection.chargeTo(user);
            }
            if (!stream.chargeTo(user)) {
                return new ServerCall.Listener<>() {};
            }
        }
        if (gate.ignoresKeys() && accessKeys.isNews(headers.clientId(), metadata)) {
            log.warn(
                    "a client sends an access key, which protects nothing: access control is off, and every client that"
                            + " reaches this port may do everything clientId={}",
                    headers.clientId());
        }
        open.add(stream);
        later.run(UNCOUNTED_MAX, stream::endUnlessCounted);
        call.request(1);
        return stream;
    }

    /** A client gets its own names back. */
    private static Settings withNamesOf(Settings told, Settings answer) {
        Settings.Builder named = answer.toBuilder();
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

    private static int topics(Settings settings) {
        return settings.getSubscription().getSubscriptionsCount()
                + settings.getPublishing().getTopicsCount();
    }

    private void count(String client, Stream stream) {
        List<Stream> all = streams.merge(client, List.of(stream), (before, added) -> {
            List<Stream> both = new ArrayList<>(before);
            both.addAll(added);
            return List.copyOf(both);
        });
        if (all.size() > STREAMS_OF_A_CLIENT_MAX) {
            all.get(0).close(Status.OK);
        }
    }

    private void countNoLonger(String client, Stream stream) {
        streams.computeIfPresent(client, (key, all) -> {
            List<Stream> left = all.stream().filter(each -> each != stream).toList();
            return left.isEmpty() ? null : left;
        });
    }

    private final class Stream extends ServerCall.Listener<ByteString> {

        private final ServerCall<ByteString, ByteString> call;
        private final ClientHeaders headers;
        private final ClientConnection connection;
        // Guarded by this, as are all writes: commands come from other threads than answers.
        private boolean closed;
        /** Under which it counts; empty if it does not. */
        private String countedAs = "";

        private boolean readWhenReady;
        /** What the client said that it does; nothing before its first settings. */
        private volatile Optional<SessionGate.Claim> claim = Optional.empty();
        /** As the client calls it, and whether that kept its names apart when it said them. */
        private volatile String namespace = "";

        private volatile String apart = "";
        /** The client waits for its settings once. */
        private boolean toldAgain;
        /** Empty for a stream on probation, and for a remoting client, whose heartbeats are charged instead. */
        private volatile Optional<TelemetryMemory> memory = Optional.empty();

        Stream(ServerCall<ByteString, ByteString> call, ClientHeaders headers) {
            this.call = call;
            this.headers = headers;
            this.connection = ClientConnection.of(call);
        }

        /** Returns false if the stream was closed because the caller has no session memory left. */
        boolean chargeTo(String user) {
            if (connection.isGrpc()) {
                memory = Optional.of(new TelemetryMemory(
                        connection.shareOf(connection.limits().sessions(), user)));
            }
            return reserve(SessionGate.Claim.ofGroup(""));
        }

        private boolean reserve(SessionGate.Claim said) {
            boolean fits = memory.map(charged -> charged.reserve(said)).orElse(true);
            if (!fits) {
                close(Status.RESOURCE_EXHAUSTED.withDescription(TelemetryMemory.EXHAUSTED));
            }
            return fits;
        }

        @Override
        public void onMessage(ByteString message) {
            if (FieldLimit.isExceeded(TelemetryCommand.getDescriptor(), message)) {
                close(Status.INVALID_ARGUMENT.withDescription(FieldLimit.EXCEEDED));
                return;
            }
            try {
                received(TelemetryCommand.parseFrom(message));
            } catch (InvalidProtocolBufferException e) {
                close(Status.INVALID_ARGUMENT.withDescription("not a telemetry command"));
                return;
            }
            readOn();
        }

        @Override
        public void onReady() {
            synchronized (this) {
                if (!readWhenReady || closed) {
                    return;
                }
                readWhenReady = false;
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
            gone();
        }

        private void gone() {
            open.remove(this);
            memory.ifPresent(TelemetryMemory::release);
            claim = Optional.empty(); // A timer can keep this stream in memory for another half minute.
            countAs("");
        }

        /** @param client empty if it does not count any more */
        private void countAs(String client) {
            String before;
            synchronized (this) {
                String now = closed ? "" : client;
                before = countedAs;
                if (now.equals(before)) {
                    return;
                }
                countedAs = now;
            }
            if (!before.isEmpty()) {
                countNoLonger(before, this);
            }
            if (!client.isEmpty()) {
                count(client, this);
                boolean late;
                synchronized (this) {
                    late = closed;
                }
                if (late) { // It has ended meanwhile.
                    countNoLonger(client, this);
                }
            }
        }

        void endUnlessCounted() {
            boolean counted;
            synchronized (this) {
                counted = !countedAs.isEmpty();
            }
            if (!counted) {
                close(Status.OK);
            }
        }

        private void received(TelemetryCommand command) {
            switch (command.getCommandCase()) {
                case SETTINGS -> settings(command.getSettings());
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

        boolean isRenamed() {
            return claim.isPresent() && !namespaces.get().apart(namespace).equals(apart);
        }

        private void settings(Settings told) {
            Named<Settings> named = NamesInRequests.in(told, headers.namespace(), namespaces.get());
            if (named.ofSeveral()) {
                refuse(Named.OF_SEVERAL);
                return;
            }
            Settings sent = named.request();
            namespace = NamesInRequests.namespace(told, headers.namespace());
            apart = named.apart();
            Outcome outcome = answer.answer(sent, headers);
            if (outcome instanceof Outcome.Accepted accepted) {
                TelemetryCommand answered = TelemetryCommand.newBuilder()
                        .setStatus(Statuses.OK)
                        .setSettings(withNamesOf(told, accepted.settings()))
                        .build();
                SessionGate.Claim said = SessionGate.Claim.of(sent);
                Optional<io.argosy.proto.v2.Status> problem =
                        gate.problem(headers, connection, said).or(() -> gate.connectionProblem(headers, connection));
                if (problem.isPresent()) {
                    refuse(problem.get(), sent.getClientType(), answered);
                } else if (reserve(said)) {
                    letIn(said, sent, answered);
                }
            } else if (outcome instanceof Outcome.Refused wrong) {
                refuse(wrong.status());
            } else if (outcome instanceof Outcome.Malformed malformed) {
                close(Status.INVALID_ARGUMENT.withDescription(malformed.reason()));
            } else {
                throw new AssertionError(outcome);
            }
        }

        private void letIn(SessionGate.Claim said, Settings sent, TelemetryCommand answered) {
            claim = Optional.of(said);
            String client = key(headers);
            refused.forget(client);
            boolean late = departed.remove(client);
            // The pass over all streams may have come before this one had a claim, and left it out.
            boolean renamed = isRenamed();
            if (!late && !renamed) {
                sightings.seen(
                        client,
                        ClientKind.ofNumber(sent.getClientTypeValue()).orElseThrow(),
                        sent.getSubscription().getGroup().getName());
                sightings.subscribed(client, subscriptions(sent));
                sightings.publishes(
                        client,
                        sent.getPublishing().getTopicsList().stream()
                                .map(Resource::getName)
                                .toList());
                sightings.described(client, ClientProgram.of(headers, call.getAttributes(), namespace));
                countAs(client);
            }
            write(answered);
            if (late || renamed) {
                close(Status.OK);
            } else if (headers.node() && !toldAgain && topics(sent) > 1) {
                toldAgain = true;
                tellAgain(answered, TOLD_AGAIN);
            }
        }

        /**
         * The client lacks a right, or its user has too many connections. Its application must hear that, and each
         * client has another way to it.
         */
        private void refuse(io.argosy.proto.v2.Status why, ClientType type, TelemetryCommand answered) {
            claim = Optional.empty();
            countAs("");
            if (headers.node()) {
                // Its start ends with this. If the stream ended, the client would open others for ever, closed or not.
                write(TelemetryCommand.newBuilder().setStatus(why).build());
            } else if (type != ClientType.PUSH_CONSUMER || headers.python()) {
                // The next call says why. A Python client would wait for its settings without end.
                write(answered);
            } else {
                // Its application makes no calls. The start tries again, and hears why when it asks for the route.
                refused.add(key(headers), why, () -> {
                    write(TelemetryCommand.newBuilder().setStatus(why).build());
                    // Official clients put this one into their log, and not the other.
                    close(grpcStatus(why.getCode()).withDescription(why.getMessage()));
                });
            }
            later.run(UNCOUNTED_MAX, this::endUnlessCounted);
        }

        private static Status grpcStatus(Code code) {
            return switch (code) {
                case FORBIDDEN -> Status.PERMISSION_DENIED;
                case TOO_MANY_REQUESTS -> Status.RESOURCE_EXHAUSTED;
                default -> Status.UNAUTHENTICATED;
            };
        }

        boolean may(SessionGate.Claim needs) {
            return gate.problem(headers, connection, needs).isEmpty();
        }

        /** Ends the stream of a client that has lost a right: its next one is judged anew. */
        private boolean isLetIn() {
            boolean may = claim.filter(this::may).isPresent();
            if (!may) {
                close(Status.OK);
            }
            return may;
        }

        private void tellAgain(TelemetryCommand told, int times) {
            later.run(Duration.ofSeconds(1), () -> {
                if (write(told) && times > 1) {
                    tellAgain(told, times - 1);
                }
            });
        }

        /** A client that doesn't read its answers is not read from: nothing piles up here. */
        private void readOn() {
            synchronized (this) {
                if (closed) {
                    return;
                }
                if (!call.isReady()) {
                    readWhenReady = true;
                    // It may have become ready before the action was set.
                    if (!call.isReady()) {
                        return;
                    }
                    readWhenReady = false;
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

        synchronized Offered offer(TelemetryCommand command) {
            if (!closed && !call.isReady()) {
                return Offered.BUSY;
            }
            return write(command) ? Offered.SENT : Offered.GONE;
        }

        void refuse(io.argosy.proto.v2.Status status) {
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
            gone();
        }
    }
}
