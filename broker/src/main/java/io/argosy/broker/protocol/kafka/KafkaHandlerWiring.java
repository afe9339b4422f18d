package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.MessagingApi;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.common.DelegatedAdmin;
import io.argosy.broker.state.feature.Feature;
import io.argosy.server.listener.NonGrpcProtocol;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.WorkerPools;
import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Assembles the Kafka protocol. */
public final class KafkaHandlerWiring {
    /** A thread that decompresses a batch of the maximum size needs a quarter of this. */
    private static final long HEAP_BYTES_PER_VALIDATOR = 128 << 20;

    private KafkaHandlerWiring() {}

    /**
     * Called before the Raft node starts. Components added to the lifecycle stop after the client port has closed.
     *
     * @param admin available once the client port is open
     * @param localAdmin the setting {@code client.kafkaLocalAdmin}
     * @param readsFromFollowers whether {@code client.kafkaReads} is {@code followers}
     * @param heapBytes the replica's share of the heap
     */
    public static NonGrpcProtocol start(
            BrokerServices services,
            Supplier<DelegatedAdmin> admin,
            boolean localAdmin,
            boolean readsFromFollowers,
            BooleanSupplier isCaughtUp,
            WorkerPools pools,
            long heapBytes,
            ComponentLifecycle lifecycle) {
        Executor workers = startPool(pools, "kafka-worker", 2, lifecycle);
        int validatorCount =
                (int) Math.min(Runtime.getRuntime().availableProcessors(), heapBytes / HEAP_BYTES_PER_VALIDATOR);
        Executor validators = startPool(pools, "kafka-validator", Math.max(2, validatorCount), lifecycle);
        var access = new AdminAccess(
                services.authorizer(),
                () -> admin.get().topicDefaults().autoCreate().enabled(),
                localAdmin);
        var routing = new FetchHandler.Routing(services.readReplicas(), readsFromFollowers);
        LeadershipView leadership = services.leadership();
        KafkaHandlerTable handlers = handlers(
                services.api(), services.metadata(), routing, leadership, services.timers(), validators, access);
        handlers.offerShareGroupsWhile(() -> services.features().isOn(Feature.SHARE_GROUPS));
        new AdminHandlerWiring(handlers, services, admin, access).register();
        var startupRejection = KafkaAdmission.startupRejection(leadership, isCaughtUp);
        return new KafkaProtocol(
                handlers,
                () -> startupRejection
                        .get()
                        .or(() -> KafkaAdmission.clusterRejection(services.features(), services.routes())),
                new KafkaProtocol.Users(services.authorizer(), services.quotas(), services.clients()),
                workers,
                services.timers(),
                NonGrpcProtocol.DRAIN_TIMEOUT,
                services.metrics());
    }

    /** The request memory bounds the queue, because every task holds the memory of its request. */
    private static Executor startPool(WorkerPools pools, String name, int size, ComponentLifecycle lifecycle) {
        ExecutorService pool = pools.newPool(name, size);
        lifecycle.onStop(name, pool::shutdown);
        return pool;
    }

    private static <Q, R> KafkaHandler<Q, R> withinQuota(LogWriteMeter.Kind kind, KafkaHandler<Q, R> handler) {
        return (request, call) -> call.runWithinQuota(kind, () -> handler.handle(request, call));
    }

    static KafkaHandlerTable handlers(
            MessagingApi api,
            ClusterMetadataApi cluster,
            FetchHandler.Routing routing,
            LeadershipView leadership,
            MonotonicScheduler timers,
            Executor validators,
            AuthorizedOperations operations) {
        KafkaHandlerTable handlers = new KafkaHandlerTable();
        SaslHandler sasl = new SaslHandler();
        handlers.add(SaslHandshake.API, sasl::handshake);
        handlers.add(SaslAuthenticate.API, sasl::authenticate);
        MetadataHandler metadata =
                new MetadataHandler(cluster, operations, new RecentFailover(leadership, timers::nanoTime));
        handlers.add(Metadata.API, metadata::describeTopics);
        handlers.add(DescribeCluster.API, metadata::describeCluster);
        handlers.add(FindCoordinator.API, new FindCoordinatorHandler(cluster, api.producerTransactions()));
        var members = new GroupMembershipHandler(api.groups());
        handlers.add(JoinGroup.API, withinQuota(LogWriteMeter.Kind.GENERATIONS, members::join));
        handlers.add(SyncGroup.API, ConsumerLookups.recordingMembers(members::sync));
        handlers.add(Heartbeat.API, members::heartbeat);
        handlers.add(LeaveGroup.API, members::leave);
        handlers.add(ConsumerGroupHeartbeat.API, new ConsumerGroupHeartbeatHandler(api.groups()));
        handlers.add(ShareGroupHeartbeat.API, new ShareGroupHeartbeatHandler(api.shareGroups()));
        var shareSessions = new ShareSessionHandler(api.shareSessions(), cluster);
        handlers.add(ShareFetch.API, shareSessions::fetch);
        handlers.add(ShareAcknowledge.API, shareSessions::acknowledge);
        var topicIds = new TopicIdResolver(cluster);
        var commits = new OffsetCommitHandler(api.groups(), cluster, topicIds);
        handlers.add(
                OffsetCommit.API,
                topicIds.before(
                        PinningHandler.forCommit(cluster, withinQuota(LogWriteMeter.Kind.PROGRESS, commits::commit))));
        handlers.add(
                OffsetFetch.API,
                PinningHandler.forOffsetFetch(
                        cluster,
                        (request, call) -> new OffsetFetchHandler(api.groups(), cluster, request, call).lookUpNext()));
        var reads = new ReadCall.Services(api.recordReader(), cluster, api.groups(), leadership);
        handlers.add(
                Fetch.API,
                PinningHandler.forFetch(
                        cluster, (request, call) -> new FetchHandler(reads, routing, request, call).start()));
        handlers.add(
                ListOffsets.API,
                PinningHandler.forListOffsets(
                        cluster, (request, call) -> new ListOffsetsHandler(reads, request, call).start()));
        handlers.add(
                OffsetForLeaderEpoch.API,
                PinningHandler.forEpochLookup(
                        cluster, (request, call) -> new OffsetForLeaderEpochHandler(reads, request, call).start()));
        handlers.add(
                Produce.API,
                PinningHandler.forProduce(
                        cluster,
                        new ProduceHandler(api.recordBatchPublisher(), cluster, leadership, timers, validators)));
        var transactions = new ProducerTransactionHandler(api.producerTransactions(), cluster);
        handlers.offerTransactionsWhile(
                () -> api.producerTransactions().disabledReason().isEmpty());
        handlers.add(
                InitProducerId.API,
                new InitProducerIdHandler(
                        new SecureRandom(), withinQuota(LogWriteMeter.Kind.PROGRESS, transactions::init)));
        handlers.add(
                AddPartitionsToTxn.API,
                PinningHandler.forAddedPartitions(
                        cluster, withinQuota(LogWriteMeter.Kind.PROGRESS, transactions::addPartitions)));
        handlers.add(AddOffsetsToTxn.API, withinQuota(LogWriteMeter.Kind.PROGRESS, transactions::addOffsets));
        handlers.add(
                TxnOffsetCommit.API,
                PinningHandler.forTransactionalCommit(
                        cluster, withinQuota(LogWriteMeter.Kind.PROGRESS, transactions::commitOffsets)));
        handlers.add(EndTxn.API, withinQuota(LogWriteMeter.Kind.PROGRESS, transactions::end));
        return handlers;
    }
}
