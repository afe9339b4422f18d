package io.argosy.broker.protocol.remoting;

import io.argosy.broker.leader.remoting.TopicNumbers;
import io.argosy.server.remoting.ClassicClients;
import io.argosy.server.remoting.ClassicConnection;
import io.argosy.server.remoting.ClassicKeys;
import io.argosy.server.remoting.ClientState;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.RequestAudit;
import io.argosy.server.remoting.RequestCode;
import io.argosy.server.remoting.Routes;
import io.argosy.server.session.ProducerStreams;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.route.RouteSource;
import io.grpc.ServerServiceDefinition;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** Creates the handlers of the remoting requests that only a broker serves, and assigns them to their request codes. */
public final class RemotingHandlers {

    /**
     * The dependencies that only a broker has.
     *
     * @param self the ID of this replica
     * @param openTransactions see {@link HalfTickets#open}
     * @param attempts returns the maximum delivery attempts of a consumer group, given its full name
     * @param operators the admin service, which checks the permissions of its callers
     * @param closed the reason why clients are not accepted yet; empty if they are accepted
     */
    public record Parts(
            int self,
            String brokerGroup,
            QueueEnds ends,
            Supplier<Map<String, Set<String>>> openTransactions,
            TopicNumbers topicNumbers,
            MessageFinder finder,
            ToIntFunction<String> attempts,
            Supplier<ServerServiceDefinition> operators,
            Supplier<Optional<String>> closed,
            ProducerGate gate,
            HostResolver resolver) {}

    final ConnectedClients clients;
    private final Supplier<Namespaces> namespaces;
    private final ClassicClients protocol;

    /** @param api returns the broker API for a request */
    public RemotingHandlers(ClassicClients.Parts server, Parts parts, Function<Request, BrokerApi> api) {
        RouteSource routes = server.routes();
        ClassicKeys keys = server.keys();
        InstantSource clock = server.clock();
        BooleanSupplier leads = () ->
                routes.ownGroups().stream().anyMatch(group -> group.leader().equals(Optional.of(parts.self)));
        OffsetIds ids = new OffsetIds(
                parts.topicNumbers, new StoreHost(new OwnGroupsCache(routes, clock), parts.resolver, clock));
        clients = new ConnectedClients(parts.openTransactions, keys, ids);
        namespaces = server.namespaces();
        Senders senders = new Senders(UUID.randomUUID().getMostSignificantBits());
        Retries retries = new Retries(ids, clock, senders::fresh);
        Sending sending = new Sending(routes, ids, senders, retries, parts.gate, clock);
        Replies replies = new Replies(clients, parts.gate, clock);
        Pulling pulling = new Pulling(parts.self, routes, ids, parts.ends, clock);
        RequestAudit audit = new RequestAudit(keys.audit());
        Searches searches = new Searches(parts.finder, ids, leads, keys, audit, clock);
        Tools tools = new Tools(routes, parts.attempts, clock);
        Figures figures = new Figures(tools, leads, clock);
        ClientsForTools seen = new ClientsForTools(clients, tools, searches, keys, audit);
        Changes changes = new Changes(tools, leads);

        Map<RequestCode, Consumer<Request>> handlers = new EnumMap<>(RequestCode.class);
        handlers.put(RequestCode.SEND, sending::send);
        handlers.put(RequestCode.SEND_SHORT, sending::send);
        handlers.put(RequestCode.SEND_BATCH, sending::send);
        handlers.put(RequestCode.REPLY, replies::reply);
        handlers.put(RequestCode.REPLY_SHORT, replies::reply);
        handlers.put(RequestCode.HEARTBEAT, request -> Sessions.of(request).heartbeat(request));
        handlers.put(RequestCode.UNREGISTER, request -> Sessions.of(request).unregister(request));
        handlers.put(RequestCode.LIST_CONSUMER_IDS, Sessions::members);
        handlers.put(RequestCode.QUERY_ASSIGNMENT, new QueueAssignments(new Routes(routes, keys))::query);
        handlers.put(RequestCode.LOCK_QUEUES, Locks::lock);
        handlers.put(RequestCode.UNLOCK_QUEUES, Locks::unlock);
        handlers.put(RequestCode.CHECK_FILTER, pulling::check);
        handlers.put(RequestCode.PULL, pulling::pull);
        handlers.put(RequestCode.SEND_BACK, retries::sendBack);
        handlers.put(RequestCode.GET_COMMITTED_OFFSET, pulling::committed);
        handlers.put(RequestCode.COMMIT_OFFSET, pulling::update);
        handlers.put(RequestCode.GET_OFFSET_BY_TIME, pulling::byTime);
        handlers.put(RequestCode.GET_MAX_OFFSET, pulling::newest);
        handlers.put(RequestCode.GET_MIN_OFFSET, pulling::oldest);
        handlers.put(RequestCode.GET_OLDEST_STORE_TIME, pulling::oldestTime);
        handlers.put(RequestCode.SEARCH_MESSAGES, searches::search);
        handlers.put(RequestCode.GET_MESSAGE_BY_OFFSET_ID, searches::byPlace);
        handlers.put(RequestCode.LIST_TOPICS, tools::topics);
        handlers.put(RequestCode.LIST_TOPIC_CONFIGS, tools::topicSettings);
        handlers.put(RequestCode.GET_TOPIC_CONFIG, tools::settingsOfTopic);
        handlers.put(RequestCode.LIST_GROUP_CONFIGS, tools::groupSettings);
        handlers.put(RequestCode.GET_GROUP_CONFIG, tools::settingsOfGroup);
        handlers.put(RequestCode.GET_TOPIC_OFFSETS, tools::topicState);
        handlers.put(RequestCode.LIST_GROUPS_OF_TOPIC, tools::groupsOfTopic);
        handlers.put(RequestCode.LIST_TOPICS_OF_GROUP, tools::topicsOfGroup);
        handlers.put(RequestCode.GET_BROKER_CONFIG, figures::configuration);
        handlers.put(RequestCode.GET_BROKER_STATISTICS, figures::replica);
        handlers.put(RequestCode.GET_GROUP_OFFSETS, figures::progress);
        handlers.put(RequestCode.GET_RATE, figures::rate);
        handlers.put(RequestCode.LIST_CONSUMER_CONNECTIONS, seen::consumers);
        handlers.put(RequestCode.LIST_PRODUCER_CONNECTIONS, seen::producers);
        handlers.put(RequestCode.GET_CONSUMER_STATE, seen::state);
        handlers.put(RequestCode.REDELIVER_MESSAGE, seen::deliver);
        handlers.put(RequestCode.CREATE_TOPIC, TopicCreation.orAsProducer(changes::topic));
        handlers.put(RequestCode.DELETE_TOPIC, changes::deleteTopic);
        handlers.put(RequestCode.CONFIGURE_GROUP, changes::group);
        handlers.put(RequestCode.DELETE_GROUP, changes::deleteGroup);
        handlers.put(RequestCode.RESET_OFFSETS, changes::seek);

        Function<ClassicConnection, ClientState> states =
                connection -> new Sessions(connection, api, parts.self, routes, clients, tools, clock);
        var broker = new ClassicClients.Broker(parts.brokerGroup, handlers, states, parts.operators, parts.closed);
        protocol = new ClassicClients(server, Optional.of(broker));
    }

    /** Returns the protocol for the client port. */
    public ClassicClients protocol() {
        return protocol;
    }

    /** Returns the producers that can receive transaction status checks: the given gRPC producers and the remoting ones. */
    public ProducerStreams producers(ProducerStreams grpcProducers) {
        return new AllProducers(grpcProducers, clients, namespaces);
    }
}
