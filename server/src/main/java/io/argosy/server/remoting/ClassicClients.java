package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.SecondProtocol;
import io.argosy.server.session.TelemetryStreams.Offered;
import io.argosy.wire.grpc.RawBytesMarshaller;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.route.RouteSource;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/** The door for classic clients, on the same port as official ones. */
public final class ClassicClients implements SecondProtocol {

    private static final Metadata.Key<String> CLIENT_ID = key("x-mq-client-id");
    private static final Metadata.Key<String> LANGUAGE = key("x-mq-language");
    private static final Metadata.Key<String> VERSION = key("x-mq-client-version");
    private static final Metadata.Key<String> NAMESPACE = key("x-mq-namespace");

    /** Fields by which a client proves its user. */
    static final Set<String> OF_KEYS =
            Set.of(RequestAuthenticator.ACCESS_KEY, RequestAuthenticator.SIGNATURE, "SecurityToken");

    /** Takes one kind of request; runs on the connection's thread and must not block. */
    @FunctionalInterface
    interface Command {

        /** @throws Result.Refused to answer that */
        void run(Request request);
    }

    /**
     * What it stands on.
     *
     * @param self id of this replica; 0 for a name server
     * @param services as the port has them for official clients, over bytes
     * @param namespaces that are kept apart
     * @param attempts that a consumer group has for a message, by its full name
     * @param operators calls of operators, for users with rights; asked when there is one
     * @param closed why clients are not taken yet, looked up for each request; empty if they are
     */
    public record Parts(
            int self,
            List<ServerServiceDefinition> services,
            RouteSource routes,
            Supplier<Namespaces> namespaces,
            ClassicKeys keys,
            QueueEnds ends,
            Tickets tickets,
            MessageFinder finder,
            ToIntFunction<String> attempts,
            Supplier<ServerServiceDefinition> operators,
            Supplier<Optional<String>> closed,
            InstantSource clock,
            TopicNumbers topicNumbers,
            HostResolver resolver) {
        public Parts {
            services = List.copyOf(services);
        }

        /** For a server that stores no messages. */
        public Parts(
                int self,
                List<ServerServiceDefinition> services,
                RouteSource routes,
                Supplier<Namespaces> namespaces,
                ClassicKeys keys,
                QueueEnds ends,
                Tickets tickets,
                MessageFinder finder,
                ToIntFunction<String> attempts,
                Supplier<ServerServiceDefinition> operators,
                Supplier<Optional<String>> closed,
                InstantSource clock) {
            this(
                    self,
                    services,
                    routes,
                    namespaces,
                    keys,
                    ends,
                    tickets,
                    finder,
                    attempts,
                    operators,
                    closed,
                    clock,
                    TopicNumbers.NONE,
                    HostResolver.NONE);
        }
    }

    private static final int ROUTE = 105;

    /** Clients wait for 3 s. */
    private static final long OPENING_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Parts parts;

    private final Set<Integer> ofOperators = new HashSet<>();
    private final RequestAuthenticator authenticator;
    private final Transactions transactions;
    private final OffsetIds offsetIds;
    private final Tools tools;

    private final Map<ClientName, ClassicConnection> connections = new ConcurrentHashMap<>();

    /** By the full name of the producer group. */
    private final Map<String, Set<ClassicConnection>> producers = new ConcurrentHashMap<>();

    private final HeartbeatFilters filters = new HeartbeatFilters();

    private final Map<Integer, Command> commands = new HashMap<>();

    /** For a server without users and quotas. */
    public ClassicClients(Parts parts) {
        this(parts, ProducerGate.open());
    }

    public ClassicClients(Parts parts, ProducerGate gate) {
        this.parts = parts;
        authenticator = new RequestAuthenticator(parts.keys, parts.clock);
        Routes routes = new Routes(parts.routes, parts.namespaces, parts.keys);
        Sending sending = new Sending(parts.routes, parts.namespaces, parts.tickets, gate, parts.clock);
        transactions = new Transactions(parts.tickets);
        offsetIds = new OffsetIds(
                parts.topicNumbers,
                new StoreHost(new OwnGroupsCache(parts.routes, parts.clock), parts.resolver, parts.clock));
        Replies replies = new Replies(this, gate, parts.clock);
        BooleanSupplier leads = () -> parts.routes.ownGroups().stream()
                .anyMatch(group -> group.leader().equals(Optional.of(parts.self)));
        Searches searches = new Searches(parts.finder, leads, parts.keys, parts.clock);
        commands.put(ROUTE, routes::route);
        commands.put(Sending.SEND, sending::send);
        commands.put(Sending.SEND_SHORT, sending::send);
        commands.put(Sending.SEND_BATCH, sending::send);
        commands.put(34, request -> request.connection.sessions().heartbeat(request));
        commands.put(35, request -> request.connection.sessions().unregister(request));
        commands.put(
                Sessions.CONSUMER_LIST, request -> request.connection.sessions().members(request));
        Pulling pulling = new Pulling(parts.self, parts.routes, parts.namespaces, parts.ends, parts.clock);
        commands.put(11, pulling::pull);
        commands.put(361, pulling::pull);
        commands.put(Pulling.COMMITTED, pulling::committed);
        commands.put(15, pulling::update);
        commands.put(29, pulling::byTime);
        commands.put(30, pulling::newest);
        commands.put(31, pulling::oldest);
        commands.put(32, pulling::oldestTime);
        commands.put(46, pulling::check);
        commands.put(Retries.SEND_BACK, sending.retries()::sendBack);
        commands.put(Transactions.END, transactions::end);
        commands.put(QueueAssignments.QUERY_ASSIGNMENT, new QueueAssignments(routes)::query);
        commands.put(41, Locks::lock);
        commands.put(42, Locks::unlock);
        commands.put(Sending.REPLY, replies::reply);
        commands.put(Sending.REPLY_SHORT, replies::reply);
        commands.put(12, searches::search);
        commands.put(33, searches::byPlace);
        tools = new Tools(parts.routes, parts.attempts, parts.clock);
        commands.put(106, tools::brokers);
        commands.put(304, tools::systemTopics);
        forOperators(206, tools::topics);
        forOperators(224, tools::topics);
        forOperators(21, tools::topicSettings);
        forOperators(351, tools::settingsOfTopic);
        forOperators(201, tools::groupSettings);
        forOperators(352, tools::settingsOfGroup);
        forOperators(202, tools::topicState);
        forOperators(300, tools::groupsOfTopic);
        forOperators(343, tools::topicsOfGroup);
        Figures figures = new Figures(tools, leads, parts.clock);
        forOperators(26, figures::configuration);
        forOperators(28, figures::replica);
        forOperators(208, figures::progress);
        forOperators(315, figures::rate);
        ClientsForTools seen = new ClientsForTools(this, searches, parts.keys);
        forOperators(203, seen::consumers);
        forOperators(204, seen::producers);
        forOperators(ClientsForTools.STATE, seen::state);
        forOperators(ClientsForTools.DELIVER, seen::deliver);
        Changes changes = new Changes(tools, leads);
        forOperators(Changes.CREATE_TOPIC, TopicCreation.orAsProducer(changes::topic));
        forOperators(Changes.DELETE_TOPIC, changes::deleteTopic);
        forOperators(200, changes::group);
        forOperators(207, changes::deleteGroup);
        forOperators(222, changes::seek);
        commands.put(216, Changes::forgetTopic);
        commands.put(100, Changes::orderOfTopic);
        commands.put(102, Changes::orderOfTopic);
    }

    private void forOperators(int code, Command command) {
        commands.put(code, command);
        ofOperators.add(code);
    }

    @Override
    public Handler handler(ClientConnection connection, Optional<String> refusal) {
        return new ClassicConnection(this, connection, refusal);
    }

    HeartbeatFilters filters() {
        return filters;
    }

    /** Returns the SQL filter that any connected member of the group has for the topic. */
    Optional<FilterExpression> filter(String group, String topic) {
        return filters.find(group, topic);
    }

    void connected(ClientName name, ClassicConnection connection) {
        connections.put(name, connection);
    }

    void renamed(ClientName before, ClassicConnection connection) {
        connections.remove(before, connection);
    }

    /** The client of that name, if it is connected here. */
    Optional<ClassicConnection> connected(ClientName name) {
        return Optional.ofNullable(connections.get(name));
    }

    /** Of all clients that have said their names. */
    Collection<ClassicConnection> connections() {
        return connections.values();
    }

    int replicaId() {
        return parts.self;
    }

    boolean isNameServer() {
        return parts.self == 0;
    }

    Namespaces namespaces() {
        return parts.namespaces.get();
    }

    InstantSource clock() {
        return parts.clock;
    }

    /** Returns the number of queues that a topic has in this broker group; 0 if it does not exist here. */
    int queueCount(String fullTopic) {
        List<String> own =
                parts.routes.ownGroups().stream().map(RouteSource.Group::name).toList();
        return parts.routes.places(fullTopic).stream()
                .filter(place -> own.contains(place.group().name()))
                .mapToInt(RouteSource.Place::queueCount)
                .sum();
    }

    OffsetIds offsetIds() {
        return offsetIds;
    }

    Tools tools() {
        return tools;
    }

    /** @param group by its full name */
    void produces(String group, ClassicConnection connection) {
        producers.computeIfAbsent(group, first -> ConcurrentHashMap.newKeySet()).add(connection);
    }

    void producesNoLonger(String group, ClassicConnection connection) {
        producers.computeIfPresent(group, (key, open) -> {
            open.remove(connection);
            return open.isEmpty() ? null : open;
        });
    }

    void left(Optional<ClientName> name, ClassicConnection connection) {
        name.ifPresent(known -> connections.remove(known, connection));
        producers.forEach((group, open) -> {
            if (open.remove(connection)) {
                producers.computeIfPresent(group, (key, left) -> left.isEmpty() ? null : left);
            }
        });
    }

    /** Groups with open transactions in the topic and a producer here. */
    List<String> producersOf(String topic) {
        return parts.tickets.open().entrySet().stream()
                .filter(group -> group.getValue().contains(topic) && producers.containsKey(group.getKey()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** Topics of all such groups. */
    Set<String> topicsOfProducers() {
        if (producers.isEmpty()) {
            return Set.of();
        }
        return parts.tickets.open().entrySet().stream()
                .filter(group -> producers.containsKey(group.getKey()))
                .flatMap(group -> group.getValue().stream())
                .collect(Collectors.toSet());
    }

    /**
     * Asks a producer of the group how a transaction ended.
     *
     * @param topic by its full name
     * @param user that sent the message, and whose producers alone may see it; empty if that is not known
     * @return {@link Offered#GONE} if none of it may be asked here
     */
    Offered ask(String group, String topic, String user, RecoverOrphanedTransactionCommand question) {
        List<ClassicConnection> able = producers.getOrDefault(group, Set.of()).stream()
                .filter(producer -> user.isEmpty() || producer.sessions().user().equals(user))
                .filter(producer -> parts.keys.mayWrite(producer.sessions().user(), topic))
                .toList();
        Optional<ClassicConnection> reading =
                able.stream().filter(ClassicConnection::takesMore).findAny();
        reading.ifPresent(producer -> transactions.ask(producer, question));
        return reading.isPresent() ? Offered.SENT : able.isEmpty() ? Offered.GONE : Offered.BUSY;
    }

    void take(Request request) {
        if (parts.closed.get().isPresent()
                && request.frame.code() == ROUTE
                && request.frame.body().isEmpty()) {
            // All begins with a route; a new cluster is ready in a moment.
            request.connection.later(OPENING_NANOS, () -> takeIfOpen(request));
        } else {
            takeIfOpen(request);
        }
    }

    private void takeIfOpen(Request request) {
        Optional<String> closed = parts.closed.get();
        if (closed.isPresent()) {
            request.answer(Result.ERROR, "remoting clients are not accepted yet: " + closed.get());
            return;
        }
        Command command = commands.get(request.frame.code());
        if (command == null) {
            request.answer(
                    Result.UNKNOWN_CODE,
                    "Argosy does not support request " + request.frame.code()
                            + " of remoting clients; see docs/reference/compatibility.md");
            return;
        }
        if (authenticator.authenticate(request, ofOperators.contains(request.frame.code()))) {
            request.run(() -> command.run(request));
        }
    }

    /** Returns whether access control is on or only logs. */
    boolean needsKeys() {
        return parts.keys.judgesRoutes();
    }

    @SuppressWarnings("unchecked") // All services here are over bytes.
    ServerMethodDefinition<ByteString, ByteString> method(MethodDescriptor<?, ?> method) {
        for (ServerServiceDefinition service : parts.services) {
            ServerMethodDefinition<?, ?> found = service.getMethod(method.getFullMethodName());
            if (found != null) {
                return (ServerMethodDefinition<ByteString, ByteString>) found;
            }
        }
        ServerMethodDefinition<?, ?> operators = ServerInterceptors.useMarshalledMessages(
                        parts.operators.get(), RawBytesMarshaller.INSTANCE)
                .getMethod(method.getFullMethodName());
        if (operators == null) {
            throw new Result.Refused(
                    Result.UNKNOWN_CODE,
                    "a name server cannot serve this request: give the tool the addresses of replicas, such as"
                            + " host:10911, instead");
        }
        return (ServerMethodDefinition<ByteString, ByteString>) operators;
    }

    /** What an official client says of itself. */
    Metadata headers(Request request, String clientId) {
        Metadata headers = new Metadata();
        headers.put(CLIENT_ID, clientId);
        headers.put(LANGUAGE, Language.name(request.frame.language()));
        headers.put(VERSION, Language.version(request.frame.version()));
        headers.put(ClientHeaders.BEGAN_MILLIS, parts.clock.millis());
        headers.put(
                ClientHeaders.ELSEWHERE,
                Boolean.toString(request.connection.client().isFromElsewhere()));
        String namespace = request.namespace();
        if (!namespace.isEmpty()) {
            headers.put(NAMESPACE, namespace);
        }
        if (!request.user.isEmpty()) {
            headers.put(ClientHeaders.CERTIFIED_USER, request.user);
            headers.put(ClientHeaders.CERTIFIED_MILLIS, request.userSinceMillis);
        } else if (request.frame.code() == ROUTE
                || (isNameServer() && Transactions.isRelayedWithSignature(request.frame))) {
            RequestAuthenticator.forwardSignature(request, headers);
        }
        return headers;
    }

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
