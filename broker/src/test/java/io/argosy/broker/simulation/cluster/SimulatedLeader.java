package io.argosy.broker.simulation.cluster;

import io.argosy.broker.AccessSettings;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.MetadataLeader;
import io.argosy.broker.leader.consume.ConsumeService;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.FakeLeadership;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.core.ResourceAuthorizer;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.group.ConsumerKind;
import io.argosy.broker.leader.group.ReadState.Verdict;
import io.argosy.broker.leader.group.kafka.GroupCoordinator;
import io.argosy.broker.leader.group.remoting.RemotingGroupRegistry;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.ManualLoop;
import io.argosy.broker.leader.metadata.ClusterMetadataService;
import io.argosy.broker.leader.metadata.TopicPinner;
import io.argosy.broker.leader.publish.RecordBatchProposer;
import io.argosy.broker.leader.publish.TransactionalBatchGuard;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.leader.timer.RecallProposer;
import io.argosy.broker.leader.transaction.TransactionService;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.Recall;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** One broker group during one Raft term. A deposed leader keeps running, but reaches no quorum. */
final class SimulatedLeader implements MonotonicScheduler, MetadataLeader {

    private static final ClusterSecret SECRET = ClusterSecret.of("0123456789abcdef".getBytes(StandardCharsets.UTF_8));

    final String name;
    final UUID uuid;
    final long term;
    final ManualLoop loop = new ManualLoop();
    final LeaderFixture replica;
    final ClientRegistry clients;
    final BrokerGroupCluster cluster;
    final ClusterMetadataService metadata;
    final ConsumeService service;
    final GroupCoordinator coordinator;
    final TransactionService transactions;
    final RecordBatchProposer publisher;
    final RecallProposer recalls;
    private final InMemoryStateStore store;
    ResourceAuthorizer authorizer = (caller, action, resource, resourceName) -> true;
    List<BrokerGroup> routes = List.of();
    final SimulatedRouteCache nameServers;
    boolean deposed;

    /** Plants a fault by changing the commands that the leader proposes. */
    UnaryOperator<ByteBuffer> alterCommand = UnaryOperator.identity();

    SimulatedLeader(
            SimulatedCluster world, String name, UUID uuid, long term, InMemoryStateStore store, List<LogEntry> log) {
        this.name = name;
        this.uuid = uuid;
        this.term = term;
        this.store = store;
        nameServers = new SimulatedRouteCache(world, this);
        replica = new LeaderFixture(store, log);
        replica.raft.becomeLeaderInTerm(term);
        replica.commit(new RaiseFeatureLevel(1, world.featureLevel));
        loop.setClockForward(Duration.ofMillis(world.millis() + world.random.nextInt(world.clockSkewMillis)));
        var leadership = new FakeLeadership();
        leadership.becomeLeader(term, 1);
        var proposer =
                new CommandProposer(raft(world.fault == PlantedFault.LEADER_NOT_CONFIRMED), replica.machine::result);
        var memory = new LeaderMemoryBudget(64 << 20);
        clients = new ClientRegistry(
                1, loop::nanoTime, memory.accountFor(LeaderMemoryBudget.Category.SUBSCRIPTIONS), Optional::empty);
        cluster = new BrokerGroupCluster(new BrokerGroupCluster.Dependencies(
                this::route,
                () -> Optional.of(uuid),
                nameServers,
                world.alterNetwork.apply(this, world.networkOf(this)),
                replica.state,
                proposer,
                leadership,
                this,
                loop,
                this,
                loop));
        metadata = new ClusterMetadataService(new ClusterMetadataService.Dependencies(
                this::route,
                cluster,
                leadership,
                id -> this,
                replica.topics,
                replica.features,
                AccessSettings.authorizer(SECRET, loop, loop::nanoTime),
                new TopicPinner(proposer, (number, note) -> {}, this, loop),
                this));
        service = ConsumeService.start(
                new ConsumeService.Dependencies(
                        raft(false),
                        proposer,
                        leadership,
                        replica.topics,
                        new TopicAccessChecker(replica.topics, new CurrentAuthorizer()),
                        replica.groupTable,
                        clients,
                        name,
                        loop,
                        new ByteBudget(1 << 20, Integer.MAX_VALUE),
                        memory,
                        replica.features::isOn,
                        Duration.ofDays(3),
                        loop),
                new ConsumeService.Collaborators(
                        replica.state,
                        clients,
                        new RemotingGroupRegistry(this),
                        () -> Optional::empty,
                        topic -> List.of(),
                        () -> Optional.of(cluster)),
                ConsumeConfig.DEFAULT,
                replica.queues,
                new QueueReader(replica.messageLog, replica.topics, replica.state.queues()),
                loop);
        coordinator = service.kafka();
        transactions = new TransactionService(new TransactionService.Dependencies(
                replica.state, coordinator, proposer, leadership, this, loop, world.random::nextLong));
        publisher = new RecordBatchProposer(
                proposer,
                LeaderFixture.topicResolver(proposer, replica.state, replica.autoCreate, replica.gate, loop),
                replica.queues,
                new TransactionalBatchGuard(
                        proposer, table(), coordinator.offsets().access(), transactions.participant(), loop),
                replica.features,
                loop,
                world.random::nextLong);
        recalls = new RecallProposer(
                name,
                proposer,
                replica.state,
                replica.pendingReader,
                () -> Optional.of(cluster),
                Runnable::run,
                replica.clock);
        loop.execute(this::poll);
    }

    /** Follows the changes of {@link #authorizer}. */
    private final class CurrentAuthorizer implements ResourceAuthorizer {
        @Override
        public boolean allows(Caller caller, Action action, Resource resource, String resourceName) {
            return authorizer.allows(caller, action, resource, resourceName);
        }

        @Override
        public Optional<BrokerError> groupQuotaError(Caller caller, String group, Supplier<Set<String>> existing) {
            return authorizer.groupQuotaError(caller, group, existing);
        }
    }

    /** The next leader loads the state from the store, or replays the log. */
    InMemoryStateStore copyOfStore() {
        if (term % 2 == 1) {
            store.flush();
        }
        return store.crashAndReopen();
    }

    private RaftNode raft(boolean alwaysConfirms) {
        return (RaftNode) Proxy.newProxyInstance(
                RaftNode.class.getClassLoader(),
                new Class<?>[] {RaftNode.class},
                (proxy, method, arguments) -> method.getName().equals("readIndex") && deposed && !alwaysConfirms
                        ? noQuorum()
                        : method.invoke(
                                replica.raft, method.getName().equals("propose") ? altered(arguments) : arguments));
    }

    private Object[] altered(Object[] proposal) {
        ByteBuffer payload = alterCommand.apply((ByteBuffer) proposal[0]);
        return new Object[] {payload, LogEntry.crcOf(payload), proposal[2]};
    }

    ProducerTransactionTable table() {
        return replica.state.transactions();
    }

    int lastIndex() {
        return (int) replica.raft.status().appliedIndex();
    }

    private static <T> CompletableFuture<T> noQuorum() {
        return CompletableFuture.failedFuture(BrokerError.retryLater("no quorum"));
    }

    private void poll() {
        transactions.poll(loop.nanoTime());
        cluster.poll();
        schedule(Duration.ofMillis(500).toNanos(), this::poll);
    }

    BrokerGroup route() {
        return new BrokerGroup(
                name,
                Optional.of(uuid),
                term,
                Optional.of(1),
                List.of(new Replica(1, name, 1, name, true)),
                Optional.of(1),
                stage() != BrokerGroupStage.SERVING);
    }

    BrokerGroupStage stage() {
        return replica.topics.brokerGroupStage();
    }

    /** Returns what happens to a push consumer of the consumer group that is named after its topic. */
    Verdict verdictForPushConsumer(String topic) {
        return service.groups().verdict(ConsumerKind.LEASE, topic, topic);
    }

    void propose(Command command) {
        replica.proposer.propose(command, outcome -> {});
    }

    /** Serves another broker group, which has received the recall. */
    CompletableFuture<Void> recallCopies(String topic, Recall recall) {
        return confirm().thenRun(() -> recalls.commandsForCopies(topic, recall).forEach(replica::commit));
    }

    void create(String topic) {
        propose(new CreateTopic(1, topic, 1, Duration.ofDays(1)));
    }

    @Override
    public CompletableFuture<MetadataLeader.Confirmation> confirm() {
        return deposed
                ? noQuorum()
                : CompletableFuture.completedFuture(
                        new MetadataLeader.Confirmation(new ReplicaId(1), term, replica.topics.version(), List.of()));
    }

    @Override
    public CompletableFuture<Map<String, BrokerError>> autoCreate(String user, List<String> topics) {
        topics.forEach(this::create);
        return CompletableFuture.completedFuture(Map.of());
    }

    @Override
    public long nanoTime() {
        return loop.nanoTime();
    }

    @Override
    public MonotonicScheduler.Handle schedule(long delayNanos, Runnable action) {
        return loop.scheduleAt(loop.nanoTime() + delayNanos, action)::cancel;
    }
}
