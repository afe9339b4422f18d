package io.argosy.broker.protocol.remoting;

import static io.argosy.server.remoting.RequestCode.QUERY_ASSIGNMENT;

import io.argosy.broker.leader.core.OffsetIdTopicNumbers;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.RemotingProducers;
import io.argosy.server.remoting.RemotingAccessControl;
import io.argosy.server.remoting.RemotingClientState;
import io.argosy.server.remoting.RemotingConnection;
import io.argosy.server.remoting.RemotingDispatcher;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingRequestAuditor;
import io.argosy.server.remoting.RemotingRouteHandler;
import io.argosy.server.remoting.RequestCode;
import io.argosy.server.session.TransactionCheckStreams;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.DelayLevels;
import io.argosy.wire.route.RouteSource;
import io.grpc.ServerServiceDefinition;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** Creates the handlers of the remoting requests that only a broker serves, and assigns them to their request codes. */
public final class RemotingHandlerWiring {

    /**
     * The broker components that the remoting handlers need, beyond those shared with name servers.
     *
     * @param selfId the ID of this replica
     * @param broadcastSkips counts the deleted offsets that broadcast consumers pass without an error
     * @param openTransactions supplies the topics with open transactions, by producer group
     * @param maxAttemptsLookup returns the maximum delivery attempts of a consumer group, given its full name
     * @param priorityFactorLookup returns the priority factor of a consumer group, given its full name
     * @param adminService the admin service, which checks the permissions of its callers
     * @param clientRejectionReason the reason why clients are not accepted yet; empty if they are accepted
     */
    public record Dependencies(
            int selfId,
            String brokerGroup,
            QueueBoundsLookup queueBounds,
            TrafficMeters meters,
            LongConsumer broadcastSkips,
            Supplier<Map<String, Set<String>>> openTransactions,
            OffsetIdTopicNumbers topicNumbers,
            MessageLookupSource lookupSource,
            ToIntFunction<String> maxAttemptsLookup,
            ToIntFunction<String> priorityFactorLookup,
            Supplier<ServerServiceDefinition> adminService,
            Supplier<Optional<String>> clientRejectionReason,
            SendAdmission admission,
            Supplier<DelayLevels> delayLevels,
            MessageTraces traces,
            HostResolver resolver,
            TopicRegistrationWaiter registrationWaiter,
            PullRouter pulls,
            Supplier<CompletableFuture<?>> topicSynchronizer) {

        public static Dependencies of(
                BrokerServices services,
                Supplier<DelayLevels> delayLevels,
                boolean tracesEnabled,
                ToIntFunction<String> priorityFactorLookup,
                MessageLookupSource finder,
                QueueBoundsLookup bounds,
                TrafficMeters meters,
                OpenTransactionScanner transactions,
                ClusterSecret secret,
                Supplier<ServerServiceDefinition> adminService,
                TopicRegistrationWaiter nameServers) {
            AtomicLong broadcastSkips = new AtomicLong();
            services.metrics()
                    .registerCounter(
                            "argosy.broadcast.skipped",
                            "Deleted offsets that RocketMQ broadcast consumers have skipped",
                            broadcastSkips::get);
            return new Dependencies(
                    services.self().value(),
                    services.group(),
                    bounds,
                    meters,
                    broadcastSkips::addAndGet,
                    transactions::openTransactions,
                    new AppliedTopicNumbers(services.group(), services.topics(), services.features()),
                    finder,
                    group -> services.groupSettings().apply(group).deliveryAttempts(),
                    priorityFactorLookup,
                    adminService,
                    // Replicas without this feature would misinterpret some requests of remoting clients.
                    () -> services.features().disabledReason(Feature.USER_SCOPED_CLIENTS),
                    new RemotingSendAdmission(
                            services.authorizer(), services.quotas(), secret, services.features(), services.timers()),
                    delayLevels,
                    new MessageTraces(
                            () -> tracesEnabled && services.features().isOn(Feature.MESSAGE_TRACES),
                            user -> services.authorizer().table().onlyNamespaceOf(user)),
                    HostResolver.SYSTEM,
                    nameServers,
                    new DirectPullRouter(services),
                    services.metadata()::synchronizeTopics);
        }
    }

    final RemotingClientRegistry clients;
    private final Supplier<Namespaces> namespaces;
    private final RemotingDispatcher dispatcher;

    /**
     * Creates the handlers and registers them by request code.
     *
     * @param api returns the broker API through which a request is served
     * @param nanoClock the clock of the deadlines that are passed to that API
     */
    public RemotingHandlerWiring(
            RemotingDispatcher.Dependencies server,
            Dependencies dependencies,
            Function<RemotingRequest, BrokerApi> api,
            LongSupplier nanoClock) {
        RouteSource routes = server.routes();
        RemotingAccessControl keys = server.accessControl();
        InstantSource clock = server.clock();
        BooleanSupplier isLeader = () -> routes.localBrokerGroups().stream()
                .anyMatch(group -> group.leader().equals(Optional.of(dependencies.selfId)));
        RouteSource cachedRoutes = new CachingRouteSource(routes, clock);
        OffsetMessageIds ids = new OffsetMessageIds(
                dependencies.topicNumbers,
                new StoreHostResolver(cachedRoutes, dependencies.resolver, clock),
                keys::mayRead);
        clients = new RemotingClientRegistry(dependencies.openTransactions, keys, ids);
        namespaces = server.namespaces();
        DedupSenderIdAllocator senders =
                new DedupSenderIdAllocator(UUID.randomUUID().getMostSignificantBits());
        MessageRateTracker rates = new MessageRateTracker();
        ConsumerSendBackHandler retries = new ConsumerSendBackHandler(
                ids, rates, clock, senders::newId, dependencies.delayLevels, dependencies.topicSynchronizer);
        RemotingSendHandler sending = new RemotingSendHandler(
                routes, clients, ids, senders, retries, dependencies.admission, dependencies.traces, clock);
        RequestReplyForwarder replies = new RequestReplyForwarder(clients, dependencies.admission, clock);
        PullAndOffsetHandler pulling = new PullAndOffsetHandler(
                dependencies.selfId,
                cachedRoutes,
                ids,
                dependencies.queueBounds,
                dependencies.traces,
                dependencies.broadcastSkips,
                dependencies.pulls,
                clock);
        RemotingRequestAuditor audit = new RemotingRequestAuditor(keys.auditLog());
        MessageSearchHandler searches = new MessageSearchHandler(
                dependencies.lookupSource, ids, isLeader, keys, audit, dependencies.traces, clock);
        AdminQueryHandler queries =
                new AdminQueryHandler(routes, dependencies.maxAttemptsLookup, dependencies.priorityFactorLookup, clock);
        AdminStatisticsHandler figures = new AdminStatisticsHandler(
                queries, dependencies.meters, rates, isLeader, dependencies.delayLevels, clock);
        AdminClientInfoHandler seen = new AdminClientInfoHandler(clients, queries, searches, keys, audit);
        AdminChangeHandler changes = new AdminChangeHandler(queries, isLeader, dependencies.registrationWaiter);

        Map<RequestCode, Consumer<RemotingRequest>> handlers = new EnumMap<>(RequestCode.class);
        handlers.put(RequestCode.SEND, sending::send);
        handlers.put(RequestCode.SEND_SHORT, sending::send);
        handlers.put(RequestCode.SEND_BATCH, sending::send);
        handlers.put(RequestCode.REPLY, replies::reply);
        handlers.put(RequestCode.REPLY_SHORT, replies::reply);
        handlers.put(
                RequestCode.HEARTBEAT,
                request -> RemotingClientSessions.of(request).handleHeartbeat(request));
        handlers.put(
                RequestCode.UNREGISTER,
                request -> RemotingClientSessions.of(request).unregister(request));
        handlers.put(RequestCode.LIST_CONSUMER_IDS, RemotingClientSessions::members);
        var routeHandler = new RemotingRouteHandler(routes, keys);
        handlers.put(
                RequestCode.CHANGE_KEY_VALUE_CONFIG,
                request -> routeHandler.changeKeyValueConfig(request, AdminChangeHandler::alterIfPresent));
        handlers.put(QUERY_ASSIGNMENT, new QueueAssignmentHandler(routeHandler)::query);
        handlers.put(RequestCode.LOCK_QUEUES, QueueLockHandler::lock);
        handlers.put(RequestCode.UNLOCK_QUEUES, QueueLockHandler::unlock);
        handlers.put(RequestCode.CHECK_FILTER, pulling::checkFilter);
        handlers.put(RequestCode.PULL, pulling::pull);
        handlers.put(RequestCode.RECALL, RecallHandler::recall);
        handlers.put(RequestCode.SEND_BACK, retries::sendBack);
        handlers.put(RequestCode.GET_COMMITTED_OFFSET, pulling::queryCommittedOffset);
        handlers.put(RequestCode.COMMIT_OFFSET, pulling::commitOffset);
        handlers.put(RequestCode.GET_OFFSET_BY_TIME, pulling::queryOffsetByTime);
        handlers.put(RequestCode.GET_MAX_OFFSET, new MaxOffsetHandler(keys, clock)::handle);
        handlers.put(RequestCode.GET_MIN_OFFSET, pulling::queryMinOffset);
        handlers.put(RequestCode.GET_OLDEST_STORE_TIME, pulling::queryEarliestTime);
        handlers.put(RequestCode.SEARCH_MESSAGES, searches::search);
        handlers.put(RequestCode.GET_MESSAGE_BY_OFFSET_ID, searches::findByOffsetId);
        handlers.put(RequestCode.LIST_TOPICS, queries::listTopicNames);
        handlers.put(RequestCode.LIST_TOPIC_CONFIGS, queries::listTopicSettings);
        handlers.put(RequestCode.GET_TOPIC_CONFIG, queries::queryTopicSettings);
        handlers.put(RequestCode.LIST_GROUP_CONFIGS, queries::listGroupSettings);
        handlers.put(RequestCode.GET_GROUP_CONFIG, queries::queryGroupSettings);
        handlers.put(RequestCode.GET_TOPIC_OFFSETS, queries::queryTopicOffsets);
        handlers.put(RequestCode.LIST_GROUPS_OF_TOPIC, queries::listGroupsOfTopic);
        handlers.put(RequestCode.LIST_TOPICS_OF_GROUP, queries::listTopicsOfGroup);
        handlers.put(RequestCode.LIST_USERS, AdminUserHandler::listUsers);
        handlers.put(RequestCode.LIST_ACLS, AdminUserHandler::listAcls);
        handlers.put(RequestCode.GET_BROKER_CONFIG, figures::queryConfig);
        handlers.put(RequestCode.GET_BROKER_STATISTICS, figures::respondWithReplicaStats);
        handlers.put(RequestCode.GET_GROUP_OFFSETS, figures::queryConsumerProgress);
        handlers.put(RequestCode.GET_RATE, figures::respondWithMessageRate);
        handlers.put(RequestCode.LIST_CONSUMER_CONNECTIONS, seen::listConsumers);
        handlers.put(RequestCode.LIST_PRODUCER_CONNECTIONS, seen::listProducers);
        handlers.put(RequestCode.LIST_PRODUCER_GROUPS, seen::listProducerGroups);
        handlers.put(RequestCode.GET_CONSUMER_STATE, seen::queryConsumerRunningInfo);
        handlers.put(RequestCode.REDELIVER_MESSAGE, seen::consumeDirectly);
        handlers.put(
                RequestCode.CREATE_TOPIC,
                ProducerCreateTopicHandler.adminHandlerWithProducerFallback(
                        changes::createOrAlterTopic, dependencies.registrationWaiter));
        handlers.put(RequestCode.DELETE_TOPIC, changes::deleteTopic);
        handlers.put(RequestCode.CONFIGURE_GROUP, changes::createOrConfigureGroup);
        handlers.put(RequestCode.DELETE_GROUP, changes::deleteGroup);
        handlers.put(RequestCode.RESET_OFFSETS, changes::seek);

        Function<RemotingConnection, RemotingClientState> states = connection -> new RemotingClientSessions(
                connection, api, dependencies.selfId, routes, clients, queries, clock, nanoClock);
        var broker = new RemotingDispatcher.BrokerExtension(
                dependencies.brokerGroup,
                handlers,
                states,
                dependencies.adminService,
                dependencies.clientRejectionReason);
        dispatcher = new RemotingDispatcher(server, Optional.of(broker));
    }

    /** Returns the dispatcher that serves the remoting protocol on the client port. */
    public RemotingDispatcher dispatcher() {
        return dispatcher;
    }

    /** Returns the producers that can receive transaction status checks: the given gRPC producers and the remoting ones. */
    public TransactionCheckStreams transactionCheckTargets(TransactionCheckStreams grpcProducers) {
        return new TransactionCheckTargets(grpcProducers, clients, namespaces);
    }

    /** Describes the remoting producers that are connected to this replica. */
    public RemotingProducers describeProducers(long nowNanos) {
        return clients.describeProducers(nowNanos);
    }
}
