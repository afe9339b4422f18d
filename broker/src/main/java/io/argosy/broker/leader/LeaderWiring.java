package io.argosy.broker.leader;

import io.argosy.broker.api.BatchReader;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.EndTransactionApi.StatusCheckEncoder;
import io.argosy.broker.api.GroupMembershipApi;
import io.argosy.broker.api.MessagingApi;
import io.argosy.broker.api.QueueAssignmentApi;
import io.argosy.broker.leader.backup.Archiver;
import io.argosy.broker.leader.backup.BackupEnvironment;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork;
import io.argosy.broker.leader.cluster.MetadataLeader;
import io.argosy.broker.leader.cluster.NameServerView;
import io.argosy.broker.leader.consume.BatchLoader;
import io.argosy.broker.leader.consume.ConsumeService;
import io.argosy.broker.leader.consume.ConsumerGroupAdmin;
import io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode;
import io.argosy.broker.leader.consume.ConsumerGroupExpiry;
import io.argosy.broker.leader.consume.RecordReadService;
import io.argosy.broker.leader.core.BackupFence;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.CommitLatencyMeter;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipTracker;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.core.ResourceAuthorizer;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.deadletter.RemotingDeadLetterWriter;
import io.argosy.broker.leader.group.ConsumerGroupRegistry;
import io.argosy.broker.leader.group.ConsumerKind;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.leader.group.NoEffectCommandExplainer;
import io.argosy.broker.leader.group.kafka.GroupCoordinator;
import io.argosy.broker.leader.group.pull.QueueAssignmentCoordinator;
import io.argosy.broker.leader.group.pull.QueueAssignmentCoordinator.ConsumerGroupAccess;
import io.argosy.broker.leader.group.remoting.QueueLockTable;
import io.argosy.broker.leader.group.remoting.RemotingGroupCoordinator;
import io.argosy.broker.leader.group.remoting.RemotingGroupRegistry;
import io.argosy.broker.leader.history.HistoryCache;
import io.argosy.broker.leader.history.HistoryFetcher;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.metadata.LocalMetadataLeader;
import io.argosy.broker.leader.metadata.PartQuotas;
import io.argosy.broker.leader.publish.AtomicSendPublisher;
import io.argosy.broker.leader.publish.CompactBatchPublisher;
import io.argosy.broker.leader.publish.MessageImporter;
import io.argosy.broker.leader.publish.MessagePublisher;
import io.argosy.broker.leader.publish.ProducerTopicCreator;
import io.argosy.broker.leader.publish.PublishTopicResolver;
import io.argosy.broker.leader.publish.RecordBatchProposer;
import io.argosy.broker.leader.publish.TopicAutoCreateGuard;
import io.argosy.broker.leader.publish.TransactionalBatchGuard;
import io.argosy.broker.leader.retention.DeletedResourcePurger;
import io.argosy.broker.leader.retention.LogRetention;
import io.argosy.broker.leader.retention.OpenTransactionGuard;
import io.argosy.broker.leader.retention.OrphanedMessageCanceler;
import io.argosy.broker.leader.retention.PendingMessageBudget;
import io.argosy.broker.leader.retention.PreTrimCopier;
import io.argosy.broker.leader.retention.RetentionConfig;
import io.argosy.broker.leader.retention.SettingsCopyWait;
import io.argosy.broker.leader.retention.SpaceMonitor;
import io.argosy.broker.leader.retention.SpaceReporter;
import io.argosy.broker.leader.retention.TopicAtRisk;
import io.argosy.broker.leader.retention.TopicBacklogs;
import io.argosy.broker.leader.retention.TopicSpaceGate;
import io.argosy.broker.leader.retention.TopicTruncator;
import io.argosy.broker.leader.retention.UnreadDeletionMonitor;
import io.argosy.broker.leader.retention.legacy.SavingRetention;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.leader.session.TransactionCheckSource;
import io.argosy.broker.leader.timer.DelayedMessageAdmission;
import io.argosy.broker.leader.timer.DelayedMessageRecaller;
import io.argosy.broker.leader.timer.DelayedMessageScheduler;
import io.argosy.broker.leader.timer.EndTransactionProcessor;
import io.argosy.broker.leader.timer.RecallProposer;
import io.argosy.broker.leader.timer.TransactionCheckProgress;
import io.argosy.broker.leader.timer.TransactionCheckScheduler;
import io.argosy.broker.leader.timer.TransactionResolver;
import io.argosy.broker.leader.transaction.TransactionService;
import io.argosy.broker.leader.upgrade.FeatureLevelComponents;
import io.argosy.broker.leader.upgrade.FeatureLevelHold;
import io.argosy.broker.leader.upgrade.FeatureLevelUpgrader;
import io.argosy.broker.leader.upgrade.InitialLevelCheck;
import io.argosy.broker.leader.upgrade.PreUpgradeDataCheck;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.message.DeliveredMessageEncoder;
import io.argosy.broker.state.pending.PendingMessageReader;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.raft.CatchUpPriority;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Creates and connects the components that serve requests while this replica is the Raft leader. The server and the
 * test simulator both use this class, so they run the same wiring. Create it before the Raft node starts, because the
 * components must observe every applied entry. Call {@link #startSchedulers} once the node runs.
 */
public final class LeaderWiring {

    /**
     * The dependencies of the components that serve requests on the Raft leader.
     *
     * @param group the name of the broker group
     * @param node the Raft node, which need not be running yet
     * @param commitLatency receives the latency of each proposal that the node commits
     * @param timers the timers for queue assignments, consumer group membership and queue locks
     * @param responseBudget the limit on memory held by responses, shared by all client reads
     * @param featureLevelHold an upper limit on the feature level that this replica advertises
     * @param randomLongs fast and thread-safe, but not suitable for secrets
     */
    public record Dependencies(
            String group,
            ReplicaId self,
            RaftNode node,
            CommitLatencyMeter commitLatency,
            MessageLog log,
            ReplicatedState state,
            ResourceAuthorizer authorizer,
            TopicDefaults topicDefaults,
            Duration consumerGroupExpiry,
            RetentionConfig retention,
            LeaderExecutors executors,
            MonotonicScheduler timers,
            ByteBudget responseBudget,
            LeaderMemoryBudget memory,
            FeatureLevelHold featureLevelHold,
            BackupEnvironment backup,
            InstantSource clock,
            LongSupplier nanoClock,
            LongSupplier randomLongs) {}

    private final Dependencies dependencies;
    private final CommandProposer proposer;
    private final LeadershipTracker leadership;
    private final SettingsCopyWait settingsWait;
    private final ClientRegistry clients;
    private final TopicAccessChecker topicAccess;
    private final ConsumeService service;
    private final RemotingGroupCoordinator remotingGroupCoordinator;
    private final NoEffectCommandExplainer noEffectExplainer;
    private final TopicBacklogs backlogs;
    private final SpaceReporter space;
    private final UnreadDeletionMonitor deletionMonitor;
    private final PendingMessageReader pendingMessages;
    private final RecallProposer recalls;
    private final SpaceMonitor spaceMonitor;
    private final LogRetention retention;
    private final TopicSpaceGate gate;
    private final MessageImporter importer;
    private final OrphanedMessageCanceler orphanedMessageCanceler;
    private final Archiver archiver;
    private final HistoryCache historyCache;
    private final FeatureLevelComponents featureLevelComponents;
    private final TransactionResolver transactionResolver;
    private final PublishTopicResolver topicResolver;
    private final ConsumerGroupExpiry consumerGroupExpiry;
    private final DeletedResourcePurger purger;
    private final QueueAssignmentCoordinator assignmentCoordinator;
    private final TransactionService kafkaTransactions;
    private final BatchReader batchReader;
    private final MessagingApi api;
    private volatile Optional<BrokerGroupCluster> brokerGroups = Optional.empty();
    private volatile Optional<DelayedMessageScheduler> delayScheduler = Optional.empty();

    /** @param lifecycle closes the components that this constructor starts */
    public LeaderWiring(Dependencies dependencies, ComponentLifecycle lifecycle) {
        this.dependencies = dependencies;
        ReplicatedState state = dependencies.state;
        RaftNode node = dependencies.node;
        InstantSource clock = dependencies.clock;
        BackupFence fence = new BackupFence(
                dependencies.group, () -> state.backup().current().mode());
        proposer = new CommandProposer(node, state.machine()::result, fence);
        leadership = new LeadershipTracker(dependencies.self);
        settingsWait = new SettingsCopyWait(state.directory()::peerNames, leadership, dependencies.nanoClock);
        state.machine().onRoleChange(leadership::onRoleChanged);
        state.machine().onApplied(this::onApplied);
        // Message bodies are stored only in the log, so Raft must keep every entry that retention has not deleted.
        state.machine().setOldestNeededIndex(() -> state.queues().trimIndex() + 1);
        clients = new ClientRegistry(
                dependencies.self.value(),
                dependencies.nanoClock,
                dependencies.memory.accountFor(LeaderMemoryBudget.Category.SUBSCRIPTIONS),
                () -> state.features().disabledReason(Feature.TAG_PATTERNS));
        clients.setNextTopicIdSource(state.topics()::nextTopicId);
        topicAccess = new TopicAccessChecker(
                state.topics(),
                fence.wrapAuthorizer(dependencies.authorizer),
                state.features()::unsupportedNameReason,
                this::outageOfHost);
        remotingGroupCoordinator = new RemotingGroupCoordinator(topicAccess, leadership, dependencies.timers);
        service = lifecycle.add(
                "consuming",
                ConsumeService.start(
                        new ConsumeService.Dependencies(
                                node,
                                proposer,
                                leadership,
                                state.topics(),
                                topicAccess,
                                state.consumerGroups(),
                                clients,
                                dependencies.group,
                                dependencies.executors.workers(),
                                dependencies.responseBudget,
                                dependencies.memory,
                                state.features()::isOn,
                                dependencies.topicDefaults.retention(),
                                clock),
                        new ConsumeService.Collaborators(
                                state,
                                clients,
                                remotingGroupCoordinator.registry(),
                                this::gate,
                                topic -> brokerGroups
                                        .map(cluster ->
                                                cluster.members().nameServers().placements(topic))
                                        .orElse(List.of()),
                                this::brokerGroups),
                        ConsumeConfig.DEFAULT.withAutoCreateTopics(
                                dependencies.topicDefaults.autoCreate().enabled()),
                        state.queues(),
                        new QueueReader(
                                dependencies.log,
                                state.topics(),
                                state.queues(),
                                Math.max(QueueReader.RECORD_CACHE_BYTES_MIN, dependencies.memory.cacheBytes())),
                        dependencies.executors.newEventLoop("consume")));
        ConsumerGroupRegistry consumerGroups = service.groups();
        state.consumerGroups().setReadByKafka(consumerGroups::isReadByKafka);
        state.consumerGroups().setReadByOffset(consumerGroups::isReadByOffset);
        noEffectExplainer = new NoEffectCommandExplainer(consumerGroups, clients, state.consumerGroups());
        kafkaTransactions = new TransactionService(new TransactionService.Dependencies(
                state, service.kafka(), proposer, leadership, dependencies.timers, clock, dependencies.randomLongs));
        consumerGroupExpiry = new ConsumerGroupExpiry(
                dependencies.consumerGroupExpiry,
                state,
                () -> mayDelete() && state.features().isOn(Feature.SETTINGS),
                clients::clientsOf,
                group -> {
                    consumerGroups.onGroupDeleted(group);
                    service.admin().deleteGroup(group, deletion -> {});
                },
                clock,
                dependencies.nanoClock);
        var traces = dependencies.topicDefaults.traces();
        backlogs = new TopicBacklogs(
                state,
                Optional.of(dependencies.log),
                consumerGroupExpiry::isExpired,
                traces,
                clock,
                dependencies.nanoClock);
        purger = new DeletedResourcePurger(state, proposer, this::mayDelete, clock);
        deletionMonitor = new UnreadDeletionMonitor(
                state.consumerGroups(),
                state.topics(),
                traces,
                UnreadDeletionMonitor.deletionsAndRestoresOf(state),
                dependencies.nanoClock);
        pendingMessages = new PendingMessageReader(state.pending(), dependencies.log);
        recalls = new RecallProposer(
                dependencies.group,
                proposer,
                state,
                pendingMessages,
                this::brokerGroups,
                dependencies.executors.workers(),
                clock);
        spaceMonitor = new SpaceMonitor(node, state, backlogs, dependencies.retention, clock);
        archiver = lifecycle.add(
                "backup",
                new Archiver(
                        new Archiver.Dependencies(
                                node,
                                dependencies.log,
                                state,
                                proposer,
                                leadership,
                                fence,
                                () -> retention().isWaitingForBackup(),
                                dependencies.backup,
                                clock,
                                dependencies.nanoClock),
                        dependencies.executors.newTimer("backup")));
        var retentionDependencies = new LogRetention.Dependencies(
                node,
                dependencies.log,
                state,
                proposer,
                spaceMonitor,
                service.deadLetters()::deadLetterExpiringMessages,
                new OpenTransactionGuard(state, kafkaTransactions, backlogs, clock),
                new PreTrimCopier(
                        proposer, state, pendingMessages, dependencies.executors.workers(), dependencies.timers, clock),
                lifecycle.add("history jobs", dependencies.executors.newTimer("history-job")),
                archiver.offloadStore(),
                dependencies.retention,
                clock);
        retention = new LogRetention(
                retentionDependencies, spaceGate -> new SavingRetention(retentionDependencies, spaceGate));
        space = new SpaceReporter(node, backlogs, spaceMonitor, state);
        gate = new TopicSpaceGate(
                state,
                backlogs,
                spaceMonitor::lastLimits,
                retention.gate(),
                dependencies.timers,
                () -> leadership.view().isLeader());
        historyCache = lifecycle.add(
                "history cache",
                new HistoryCache(
                        state,
                        archiver.offloadStore(),
                        dependencies.executors.newTimer("history-cache"),
                        dependencies.nanoClock));
        retention.setCacheLimitListener(historyCache::setLimitBytes);
        archiver.setOffloadingStatus(
                new OffloadingStatus(state, historyCache, archiver.offloadStore(), retention, spaceMonitor)::describe);
        var hasData = new PreUpgradeDataCheck(state.topics(), dependencies.log, clock.millis());
        featureLevelComponents = new FeatureLevelComponents(
                state.features(),
                dependencies.featureLevelHold,
                new FeatureLevelUpgrader(
                        node,
                        proposer,
                        state.features(),
                        dependencies.featureLevelHold,
                        hasData,
                        clock,
                        dependencies.nanoClock),
                new InitialLevelCheck(state.features(), dependencies.featureLevelHold, hasData));
        topicResolver = new PublishTopicResolver(
                proposer,
                state.topics(),
                topicAccess,
                dependencies.topicDefaults,
                new TopicAutoCreateGuard(this::brokerGroups),
                () -> state.features().isOn(Feature.SETTINGS_SYNC),
                gate,
                clock);
        transactionResolver = new TransactionResolver(
                dependencies.group,
                proposer,
                state.pending(),
                pendingMessages,
                clock,
                dependencies.executors.workers());
        PendingMessageBudget pendingBudget = new PendingMessageBudget(state, spaceMonitor::lastLimits, clock);
        orphanedMessageCanceler = new OrphanedMessageCanceler(
                state, proposer, () -> leadership.view().isLeader() && pendingBudget.isHalfUsed(), clock);
        DelayedMessageAdmission delays = new DelayedMessageAdmission(
                dependencies.group, state.features(), state.pending(), pendingBudget::rejectionReason);
        importer =
                new MessageImporter(proposer, state.queues(), gate, delays, pendingBudget::availableToAnyTopic, clock);
        ConsumerGroupAccess groups = new ConsumerGroupAccess(
                state.consumerGroups()::groups,
                () -> state.features().isOn(Feature.IMMEDIATE_ASSIGNMENT),
                service.progress()::ensureGroupThenRun);
        assignmentCoordinator =
                new QueueAssignmentCoordinator(state.topics(), groups, topicAccess, leadership, dependencies.timers);
        BatchLoader loader = new BatchLoader(
                state,
                dependencies.log,
                dependencies.executors::newReaderPool,
                dependencies.commitLatency,
                service.backlogLimiter(),
                dependencies.timers);
        batchReader = service.newBatchReader(loader);
        api = new MessagingApi(
                new MessagePublisher(proposer, topicResolver, delays, clock),
                new CompactBatchPublisher(proposer, topicResolver, state.features(), delays, clock),
                new RecordBatchProposer(
                        proposer,
                        topicResolver,
                        state.queues(),
                        new TransactionalBatchGuard(
                                proposer,
                                state.transactions(),
                                topicAccess,
                                kafkaTransactions.participant(),
                                dependencies.executors.workers()),
                        state.features(),
                        clock,
                        dependencies.randomLongs),
                new AtomicSendPublisher(proposer, topicResolver, state.features(), service.ackClaimer(), clock),
                new DelayedMessageRecaller(proposer, recalls, topicAccess, delays, clock),
                new EndTransactionProcessor(transactionResolver, topicAccess),
                service.leases(),
                service.pulls(),
                new RecordReadService(
                        state.queues(),
                        state.restores().points(),
                        loader,
                        topicAccess,
                        leadership,
                        proposer::confirmLeadership,
                        dependencies.timers,
                        () -> dependencies.topicDefaults.skipsCutOffsets(state.features())),
                service.offsets(),
                assignments(),
                members(),
                service.kafka(),
                service.kafka().shareGroups(),
                service.newShareSessions(loader),
                kafkaTransactions.coordinator(),
                new QueueLockTable(topicAccess, leadership, dependencies.timers, remotingGroupCoordinator.registry()),
                new ProducerTopicCreator(topicResolver),
                new RemotingDeadLetterWriter(
                        topicAccess, state.topics(), proposer, gate, dependencies.topicDefaults.retention(), clock));
        leadership.onChange(() -> {
            if (leadership.view().isLeader()) {
                clients.onBecameLeader();
            }
        });
    }

    private boolean mayDelete() {
        return leadership.view().isLeader() && settingsWait.allowsDeletions();
    }

    /** Updates the gate first, so that a new leader knows which reserves are full before it serves sends. */
    private void onApplied(List<LogEntry> entries) {
        gate.onApplied(entries);
        long bytes = 0;
        for (LogEntry entry : entries) {
            bytes += entry.frameBytes();
        }
        service.backlogLimiter().recordWrite(bytes);
        leadership.onApplied(entries);
    }

    /**
     * Starts delivering delayed messages and asking producers about the outcome of open transactions. Call this once
     * the Raft node runs.
     *
     * @param onCheckSource a callback that is given the component that generates those requests to producers
     */
    public TransactionCheckProgress startSchedulers(
            Consumer<TransactionCheckSource> onCheckSource,
            StatusCheckEncoder checkEncoder,
            ComponentLifecycle lifecycle) {
        DelayedMessageScheduler due = lifecycle.add(
                "delayed messages",
                new DelayedMessageScheduler(
                        proposer,
                        leadership,
                        dependencies.state.pending(),
                        pendingMessages,
                        dependencies.state.features(),
                        dependencies.clock,
                        topicResolver::lookupCount,
                        dependencies.executors.newTimer("delayed-messages")));
        delayScheduler = Optional.of(due);
        TransactionCheckScheduler transactionChecks = lifecycle.add(
                "transaction checks",
                new TransactionCheckScheduler(
                        dependencies.group,
                        leadership,
                        dependencies.state.pending(),
                        pendingMessages,
                        dependencies.state.topics(),
                        new DeliveredMessageEncoder(dependencies.group),
                        checkEncoder,
                        dependencies.memory.accountFor(LeaderMemoryBudget.Category.PRODUCER_QUESTIONS),
                        dependencies.clock,
                        dependencies.executors.newTimer("transaction-checks")));
        onCheckSource.accept(transactionChecks);
        return transactionChecks;
    }

    /**
     * Runs the leader's periodic tasks. They raise the cluster's feature level, expire idle consumer groups and Kafka transactions, purge
     * deleted resources after their waiting period, and replicate metadata about connected consumers. The maintenance
     * thread calls this twice a second.
     *
     * @param featureLevel asks another replica for its feature level
     */
    public void runPeriodicTasks(Function<ReplicaId, CompletableFuture<Integer>> featureLevel) {
        featureLevelComponents.upgrader().pollAndUpgradeIfDue(featureLevel);
        settingsWait.onSpaceMeasured(retention.gate().logUsedRatio(), gate.fullTopics());
        if (settingsWait.needsCopies()) {
            spaceMonitor
                    .latestPolicy()
                    .ifPresent(
                            policy -> settingsWait.onNamespacesMeasured(spaceMonitor.lastLimits(), policy.backlogs()));
        }
        consumerGroupExpiry.check();
        kafkaTransactions.poll(dependencies.nanoClock.getAsLong());
        brokerGroups.ifPresent(BrokerGroupCluster::poll);
        brokerGroups.ifPresent(cluster -> cluster.predecessors().skipTheirTerms(dependencies.node));
        purger.purgeExpired();
        orphanedMessageCanceler.continueScan();
        gate.recheckBlockedTopics();
        service.backlogLimiter()
                .update(dependencies.node.status().peers().stream()
                        .anyMatch(peer -> peer.catchUpPriority() != CatchUpPriority.NONE));
        deletionMonitor.scan(leadership.view().isLeader());
        spaceMonitor.refreshIfDue(leadership.view().isLeader(), dependencies.nanoClock.getAsLong());
        if (leadership.view().isLeader()) {
            service.groups().replicateConsumeModes();
            metadataReplicator().flush();
        }
    }

    /** Starts downloading the history files that this replica lacks. Call this once the Raft node runs. */
    public HistoryFetcher startHistoryFetcher(ComponentLifecycle lifecycle) {
        return lifecycle.add(
                "history downloads",
                new HistoryFetcher(
                        dependencies.node,
                        dependencies.state,
                        dependencies.backup.config().url().map(url -> archiver::downloadHistoryFile),
                        dependencies.executors.newTimer("history-download")));
    }

    /** Delegates to {@link DelayedMessageScheduler#deliverDue}. Requires an earlier call of {@link #startSchedulers}. */
    public boolean deliverDueMessages(Instant time) {
        return delayScheduler.orElseThrow().deliverDue(time);
    }

    public MessagingApi api() {
        return api;
    }

    /** Connects this broker group to the others, for Kafka clients. Call it once, before the Raft node starts. */
    public BrokerGroupCluster connect(
            Supplier<BrokerGroup> ownGroup,
            Supplier<Optional<UUID>> ownUuid,
            NameServerView routes,
            BrokerGroupNetwork network) {
        var cluster = new BrokerGroupCluster(new BrokerGroupCluster.Dependencies(
                ownGroup,
                ownUuid,
                routes,
                network,
                state(),
                proposer,
                leadership,
                metadata(),
                dependencies.executors.workers(),
                dependencies.timers,
                dependencies.clock));
        cluster.partHost().setQuotas(new PartQuotas(topicAccess, state().topics(), spaceMonitor));
        brokerGroups = Optional.of(cluster);
        return cluster;
    }

    /** Returns the result of {@link #connect}. */
    public Optional<BrokerGroupCluster> brokerGroups() {
        return brokerGroups;
    }

    private Optional<BrokerError> outageOfHost(String topic) {
        return brokerGroups.flatMap(cluster -> cluster.immovableTopics().missingTopicError(topic));
    }

    public GroupCoordinator groupCoordinator() {
        return service.kafka();
    }

    public TransactionService transactions() {
        return kafkaTransactions;
    }

    public MetadataLeader metadata() {
        return new LocalMetadataLeader(
                dependencies.node, leadership, state().topics(), topicResolver, this::brokerGroups);
    }

    /** Returns the reader of stored batches. It also works on a follower. */
    public BatchReader batchReader() {
        return batchReader;
    }

    public ReplicatedState state() {
        return dependencies.state;
    }

    public MonotonicScheduler timers() {
        return dependencies.timers;
    }

    public TopicDefaults topicDefaults() {
        return dependencies.topicDefaults;
    }

    public CommandProposer proposer() {
        return proposer;
    }

    public LeadershipTracker leadership() {
        return leadership;
    }

    /** Returns the checker of topic existence and permissions. It also works on a follower. */
    public TopicAccessChecker topicAccess() {
        return topicAccess;
    }

    public ClientRegistry clients() {
        return clients;
    }

    public ConsumeService consumeService() {
        return service;
    }

    private QueueAssignmentApi assignments() {
        return (context, request, completion) -> {
            if (!request.leaving()) {
                service.groups().admit(context, ConsumerKind.PULL, request.group(), List.of(request.topic()));
            }
            assignmentCoordinator.assign(context, request, completion);
            service.startOffsets().onSubscribed(request.group(), request.topic());
        };
    }

    /** Returns the membership API for remoting consumers, which also records their types and subscribed topics. */
    private GroupMembershipApi members() {
        return (context, request, completion) -> {
            String group = request.group();
            // watch() checks the caller's permissions and throws if one is missing, so the subscriptions below are
            // recorded only for authorized callers.
            remotingGroupCoordinator.watch(
                    context,
                    request,
                    completion,
                    () -> service.groups().onRemotingConsumerAdmitted(context, group, request.mode()));
            request.topics().forEach(topic -> service.startOffsets().onSubscribed(group, topic));
        };
    }

    /** Returns the consumer groups that currently have remoting consumers. */
    public RemotingGroupRegistry remotingGroups() {
        return remotingGroupCoordinator.registry();
    }

    public ConsumerMetadataReplicator metadataReplicator() {
        return service.metadataReplicator();
    }

    public ConsumerGroupRegistry consumerGroups() {
        return service.groups();
    }

    public NoEffectCommandExplainer noEffectExplainer() {
        return noEffectExplainer;
    }

    /** Calls {@link ConsumerGroupAdmin#seek}, and notifies the group's remoting consumers of the new offsets. */
    public void seek(
            String group, int topicId, ResetMode mode, Map<Integer, Long> offsets, Consumer<Outcome<?>> callback) {
        service.admin().seek(group, topicId, mode, offsets, outcome -> {
            if (outcome.isDone()) {
                offsets.forEach((queueId, offset) ->
                        remotingGroups().onOffsetReset(new GroupQueueKey(group, topicId, queueId), offset));
                state().topics()
                        .topic(topicId)
                        .ifPresent(topic -> remotingGroupCoordinator.notifyOffsetReset(group, topic.name(), offsets));
            }
            callback.accept(outcome);
        });
    }

    /** Returns the reader of delayed and uncommitted transactional messages. It also works on a follower. */
    public PendingMessageReader pendingMessages() {
        return pendingMessages;
    }

    public RecallProposer recalls() {
        return recalls;
    }

    public ConsumerGroupExpiry consumerGroupExpiry() {
        return consumerGroupExpiry;
    }

    public SpaceMonitor spaceMonitor() {
        return spaceMonitor;
    }

    public MessageImporter importer() {
        return importer;
    }

    /** Returns the gate that every send passes. */
    public TopicSpaceGate gate() {
        return gate;
    }

    public TopicTruncator truncator() {
        return new TopicTruncator(proposer, dependencies.clock);
    }

    public LogRetention retention() {
        return retention;
    }

    public SettingsCopyWait settingsWait() {
        return settingsWait;
    }

    public HistoryCache historyCache() {
        return historyCache;
    }

    public Archiver archiver() {
        return archiver;
    }

    public SpaceReporter space() {
        return space;
    }

    public TopicBacklogs backlogs() {
        return backlogs;
    }

    /** Returns the topics to warn about; none on a follower. Does not block. */
    public List<TopicAtRisk> topicsAtRisk() {
        return spaceMonitor
                .latestPolicy()
                .map(policy ->
                        TopicAtRisk.find(policy, retention.gate().logUsedRatio(), state(), dependencies.clock.millis()))
                .orElse(List.of());
    }

    public UnreadDeletionMonitor deletionMonitor() {
        return deletionMonitor;
    }

    public FeatureLevelComponents featureLevelComponents() {
        return featureLevelComponents;
    }

    public TransactionResolver transactionResolver() {
        return transactionResolver;
    }

    /** Lists the queues of the consumer group's pull consumers and Kafka members. */
    public CompletableFuture<List<QueueAssignmentCoordinator.Assignment>> queueAssignments(String group) {
        var kafka = service.kafka().assignments(group);
        return assignmentCoordinator
                .assignments(group)
                .thenApply(pulling ->
                        Stream.concat(pulling.stream(), kafka.stream()).toList());
    }
}
