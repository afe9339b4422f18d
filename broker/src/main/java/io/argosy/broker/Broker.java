package io.argosy.broker;

import io.argosy.broker.ConfigReloader.ConfigSource;
import io.argosy.broker.hosts.MembershipAgent;
import io.argosy.broker.hosts.ReplicaIdFile;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.access.ClusterSettingsConverter;
import io.argosy.broker.leader.retention.SpacePolicy;
import io.argosy.broker.leader.timer.TransactionCheckProgress;
import io.argosy.broker.machine.ReplicaResources;
import io.argosy.broker.metrics.BackupMetrics;
import io.argosy.broker.metrics.BrokerMetrics;
import io.argosy.broker.metrics.ConsumerGroupMetrics;
import io.argosy.broker.metrics.OffloadingMetrics;
import io.argosy.broker.metrics.RetentionMetrics;
import io.argosy.broker.metrics.UnreadMessageMetrics;
import io.argosy.broker.protocol.admin.AdminListener;
import io.argosy.broker.protocol.registration.BrokerGroupRouteCache;
import io.argosy.broker.protocol.registration.NameServerRegistrar;
import io.argosy.broker.protocol.rocketmq.ProducerRpcMethods;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.RetryCounts;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.LocalHistory;
import io.argosy.broker.state.queue.StoredMessageCounters;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.SettingsStamp;
import io.argosy.raft.RaftNode;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.node.RaftServer;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.HostPort;
import io.argosy.server.ops.ReadinessChecks;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running replica of a broker group, with its client and admin listeners and its name server registration. */
public final class Broker implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Broker.class);

    private static final String BACKUP_FENCE_CHECK_NAME = "backup";

    /** How long a caller waits for a task that it has handed to one of the broker's background threads. */
    private static final Duration TASK_TIMEOUT = Duration.ofMinutes(2);

    private final ComponentLifecycle lifecycle;
    private final ReplicaWiring replica;
    private final RaftServer raft;
    private final LeaderWiring leader;
    private final BrokerListenerWiring listenerWiring;
    private final MaintenanceScheduler maintenance;
    private final Optional<MembershipAgent> membership;
    private final HostPort clientAddress;
    private final HostPort opsAddress;

    /**
     * Starts a broker. If the start fails, nothing is left running.
     *
     * @param fatalErrors called when the replica cannot continue; the caller must then close the broker, or halt (D14)
     * @throws ServerStartException if the start fails; its message says how to fix the problem
     */
    public static Broker start(BrokerConfig config, FatalErrorHandler fatalErrors) {
        return start(config, Duration.ZERO, fatalErrors);
    }

    /**
     * Starts a broker whose wall clock runs ahead of real time by {@code passed}. Tests use this to start a replica
     * after they have advanced the clocks of the other replicas with {@link #advanceTime}.
     */
    public static Broker start(BrokerConfig config, Duration passed, FatalErrorHandler fatalErrors) {
        return start(config, passed, ReplicaResources.ofOwnProcess(), fatalErrors);
    }

    /** Starts a broker that shares resources with other replicas of this process. */
    public static Broker start(
            BrokerConfig config, Duration passed, ReplicaResources resources, FatalErrorHandler fatalErrors) {
        BrokerContext context = new BrokerContext(config, InstantSource.system(), resources, fatalErrors);
        context.clock.advance(passed);
        return start(context, new FileSystemDisk());
    }

    /** Starts a broker with clocks, limits and a disk that tests can replace. */
    static Broker start(BrokerContext context, Disk disk) {
        return ComponentLifecycle.start(lifecycle -> new Broker(context, Optional.empty(), disk, lifecycle));
    }

    /**
     * Starts a broker whose configuration operators can reload from {@code source}. If the configuration lists hosts
     * instead of replica IDs, the broker uses the ID stored in its data directory. It must then run under a
     * {@link BrokerSupervisor}.
     */
    static Broker start(
            BrokerConfig config,
            ConfigSource source,
            Disk disk,
            InstantSource clock,
            ReplicaResources resources,
            FatalErrorHandler fatalErrors) {
        BrokerConfig identified = config.hosts()
                .map(hosts -> config.withReplica(new ReplicaIdFile(disk, config.dataDir()).read(hosts.ownHostSlot())))
                .orElse(config);
        return ComponentLifecycle.start(lifecycle -> new Broker(
                new BrokerContext(identified, clock, resources, fatalErrors), Optional.of(source), disk, lifecycle));
    }

    /** Starts the components in dependency order. {@link ComponentLifecycle} stops them in reverse order. */
    private Broker(BrokerContext context, Optional<ConfigSource> source, Disk disk, ComponentLifecycle lifecycle) {
        this.lifecycle = lifecycle;
        BrokerConfig config = context.config;
        replica = new ReplicaWiring(context, disk, lifecycle);
        leader = replica.createLeaderWiring(lifecycle);
        listenerWiring = new BrokerListenerWiring(replica, leader, lifecycle);
        raft = replica.startReplica(listenerWiring.clientServer.relayServices(), lifecycle);
        TransactionCheckProgress transactionChecks = leader.startSchedulers(
                listenerWiring.clientServer.transactionCheckDispatcher()::setCheckSource,
                ProducerRpcMethods::encodeTransactionCheck,
                lifecycle);
        leader.startHistoryFetcher(lifecycle)
                .setBytesPerSecond(context.raftConfig.limits().catchupBytesPerSecond());
        registerMetrics(replica, leader);
        RegistrationWiring registration = new RegistrationWiring(replica, leader, listenerWiring, lifecycle);
        AdminListener admin = listenerWiring.openAdminPort(
                transactionChecks,
                registration,
                raft,
                new ConfigReloader(
                        source,
                        replica,
                        raft,
                        leader.spaceMonitor(),
                        registration,
                        new BackupReloader(leader.archiver())),
                lifecycle);
        leader.retention().setMaxBytesListener(raft::setLogSizeLimit);
        maintenance = startMaintenance(replica, leader, listenerWiring, admin, lifecycle);
        registration.start();
        listenerWiring.openClientPort(lifecycle);
        membership = config.hosts()
                .map(hosts -> lifecycle.add(
                        "membership agent",
                        new MembershipAgent(
                                config,
                                registration::nameServers,
                                raft,
                                new ReplicaIdFile(disk, config.dataDir()),
                                context.prover,
                                context.clock)));
        membership.ifPresent(agent -> listenerWiring.moveDescription = agent::describeMove);
        membership.ifPresent(MembershipAgent::start);
        replica.readiness.addCheck(BACKUP_FENCE_CHECK_NAME, leader.proposer().fence()::closedReason);
        registerReadiness(replica, leader, admin, listenerWiring, registration.registrar, membership, lifecycle);

        clientAddress = config.listen().client().withPort(listenerWiring.clientServer.port());
        opsAddress = config.listen().ops().withPort(replica.opsServer.port());
        log.info(
                "started group={} replica={} client={} peer={} admin={} ops={} data={}",
                config.group(),
                context.self,
                clientAddress,
                config.listen().peer(),
                config.listen().admin().withPort(admin.port()),
                opsAddress,
                config.dataDir().toAbsolutePath());
    }

    /** Returns the components that serve requests while this replica is the Raft leader. Only tests use this method. */
    LeaderWiring leader() {
        return leader;
    }

    /** Returns the Raft node without its proxy. Only tests use this method. */
    RaftServer raftServer() {
        return raft;
    }

    private static void registerMetrics(ReplicaWiring replica, LeaderWiring leader) {
        BrokerMetrics metrics = replica.metrics;
        ReplicatedState state = replica.state;
        TopicTable topics = state.topics();
        StoredMessageCounters published = state.publishApplier().storedMessageCounters();
        StoredMessageCounters compact = state.compactBatchApplier().storedMessageCounters();
        metrics.registerCounter(
                "argosy.publish", "Messages stored by this replica", () -> published.messages() + compact.messages());
        metrics.registerCounter(
                "argosy.publish.bytes",
                "Bytes of the log entries that hold the stored messages",
                () -> published.bytes() + compact.bytes());
        metrics.registerCounter(
                "argosy.publish.duplicates",
                "Messages that were acknowledged but not stored, because their chosen ID was a duplicate",
                state.publishApplier()::chosenIdDuplicates);
        replica.serverMetrics.beforeScrape(metrics.registerConsumerGroups(new ConsumerGroupMetrics.Sources(
                state.consumerGroups(),
                id -> topics.topic(id).map(TopicView::name).orElse("deleted"),
                id -> topics.topic(id)
                        .filter(leader.topicDefaults().traces()::holdsTraces)
                        .isPresent(),
                id -> topics.topic(id).filter(TopicView::isPriority).isPresent(),
                state.queues()::storeTimeMillisAt,
                leader.deletionMonitor()::losses,
                group -> topics.topic(ResourceNames.DEAD_LETTER_PREFIX + group)
                        .map(deadLetters -> IntStream.range(0, deadLetters.queueCount())
                                .mapToLong(queueId -> state.queues().maxOffset(deadLetters.topicId(), queueId))
                                .sum())
                        .orElse(0L),
                (group, queues) -> RetryCounts.of(state, group, queues),
                leader.clients()::groupsWithInvalidFilter,
                (group, topicId) -> leader.consumeService()
                        .inspector()
                        .backoff(group, topicId)
                        .isPresent(),
                replica.context.clock)));
        replica.serverMetrics.beforeScrape(metrics.registerUnreadMessages(
                new UnreadMessageMetrics.Sources(topics, leader.deletionMonitor(), leader::topicsAtRisk)));
        replica.serverMetrics.beforeScrape(metrics.registerLogSpace(leader.space(), topics));
        replica.serverMetrics.beforeScrape(metrics.registerRetention(new RetentionMetrics.Sources(
                leader.retention()::status,
                () -> leader.spaceMonitor()
                        .latestPolicy()
                        .map(SpacePolicy::backlogs)
                        .orElse(List.of()),
                leader.consumerGroupExpiry()::absenceRatios,
                state.queues()::isExpirySuspended,
                replica.context.clock)));
        metrics.registerCounter(
                "argosy.log.throttled",
                "Responses to sends that were delayed so that a trim can free space in time",
                leader.gate().throttle()::delayedCount);
        LocalHistory history = state.localHistory();
        metrics.registerCounter(
                "argosy.history.written.bytes",
                "Bytes written to history files as the leader",
                leader.retention()::writtenHistoryBytes);
        metrics.registerCounter(
                "argosy.history.read.bytes", "Bytes read from history files", history.directory()::readBytes);
        metrics.registerGauge(
                "argosy.history.missing.files",
                "History files that this replica lacks or has found corrupt",
                () -> history.missingFiles(HistoryFile.State.LIVE).size());
        BackupMetrics.register(metrics, leader.archiver(), state.backup());
        OffloadingMetrics.register(metrics, leader.archiver(), leader.historyCache());
        metrics.registerKafkaTransactions(
                state.transactions(), () -> leader.leadership().view().isLeader(), replica.context.clock);
        metrics.registerPendingMessages(
                state.pending(), () -> leader.leadership().view().isLeader(), replica.context.clock);
        metrics.registerGauge(
                "argosy.topics.full",
                "Topics that reject sends because they must keep their messages",
                () -> leader.gate().fullTopics().size());
    }

    private static MaintenanceScheduler startMaintenance(
            ReplicaWiring replica,
            LeaderWiring leader,
            BrokerListenerWiring ports,
            AdminListener admin,
            ComponentLifecycle lifecycle) {
        BrokerContext context = replica.context;
        Set<ReplicaId> others = new HashSet<>(context.raftConfig.peers().keySet());
        others.remove(context.self);
        Runnable sampleLag = replica.metrics.registerRaft(replica.node::status, others);
        Runnable checks = () -> {
            sampleLag.run();
            replica.clientLimits.closeExcessConnections();
            context.clientTls.reload();
            context.credentials.reload();
            leader.runPeriodicTasks(admin::fetchFeatureLevel);
            ports.settingsPoller.poll();
            ports.clientServer.endRevokedReceiveCalls();
            ports.peerSettingsCopier.poll();
            ports.queueListRecorder.poll();
            ports.pollPlacements();
            ports.saveOutageReports();
            ports.fifoTopics.poll();
        };
        MaintenanceScheduler housekeeping = lifecycle.add(
                "housekeeping",
                new MaintenanceScheduler(
                        replica.state.machine(), leader.retention(), checks, context.nanoClock, context::onFatalError));
        housekeeping.start();
        return housekeeping;
    }

    private static void registerReadiness(
            ReplicaWiring replica,
            LeaderWiring leader,
            AdminListener admin,
            BrokerListenerWiring ports,
            NameServerRegistrar registrar,
            Optional<MembershipAgent> membership,
            ComponentLifecycle lifecycle) {
        ReadinessChecks readiness = replica.readiness;
        ReplicaReadiness ready = new ReplicaReadiness(
                replica.node::status,
                leader.leadership(),
                id -> isMember(replica.otherGroupRoutes, id),
                replica.transport::peerRejectionReason,
                ports.catchUpTracker);
        readiness.addCheck("cluster", ports::brokerGroupRemovedNotice);
        readiness.addCheck(
                "replica",
                () -> membership
                        .map(agent -> agent.notReadyReason(ready::notReadyReason))
                        .orElseGet(ready::notReadyReason)
                        .or(() -> ports.clientServer.awaitsFirstOpening()
                                ? Optional.of("the client port is not open yet")
                                : Optional.empty())
                        .or(() -> leader.featureLevelComponents()
                                .initialLevel()
                                .notReadyReason(replica.node.status(), admin::fetchFeatureLevel)));
        readiness.addCheck("peers", replica.transport::duplicateProcessRejectionReason);
        readiness.addCheck("name servers", registrar::startupRejectionReason);
        readiness.addInfoCheck("name servers", registrar::rejectionReason);
        readiness.addInfoCheck("disk", ready::diskFullWarning);
        readiness.addInfoCheck("other broker groups", ports.startupGate::stillClosedWarning);
        lifecycle.onStop("readiness", () -> readiness.close("stopping"));
        readiness.markStarted();
    }

    private static boolean isMember(BrokerGroupRouteCache cluster, int id) {
        return cluster.ownRoute().stream()
                .flatMap(group -> group.replicas().stream())
                .anyMatch(replica -> replica.id() == id);
    }

    /** Completes when this broker has stored a new replica ID, which takes effect only after a restart. */
    CompletableFuture<Void> replicaIdChanged() {
        return membership.map(MembershipAgent::replicaIdChanged).orElseGet(CompletableFuture::new);
    }

    /** Returns the client address, with the port that was actually bound. */
    public HostPort clientAddress() {
        return clientAddress;
    }

    /** Returns the address of the metrics and health endpoints, with the port that was actually bound. */
    public HostPort opsAddress() {
        return opsAddress;
    }

    /** Returns the Raft node, with which an embedding program can bootstrap the Raft group and read its status. */
    public RaftNode node() {
        return replica.node;
    }

    /** Returns whether the applied log entries say that this broker group was removed from the cluster. */
    public boolean isRemoved() {
        return listenerWiring.brokerGroupRemovedNotice().isPresent();
    }

    /** Returns the replicated state of the broker group's backup, as far as this replica has applied it. */
    public BackupState backupState() {
        return replica.state.backup().current();
    }

    /** Returns the current state of this replica, for {@link ClusterReadiness}. */
    public ClusterReadiness.ReplicaState replicaState() {
        BrokerConfig config = replica.context.config;
        return new ClusterReadiness.ReplicaState(
                config.group(),
                config.replica(),
                // A fenced cluster must finish starting, so that an operator can cancel the hand-over.
                replica.readiness.problems().keySet().stream().allMatch(BACKUP_FENCE_CHECK_NAME::equals),
                replica.node.status().isLeader());
    }

    /** Returns whether the broker group is at the highest feature level that this version supports. */
    public boolean isAtLatestFeatureLevel() {
        return replica.state.features().current() == Feature.LEVEL_SUPPORTED;
    }

    /** Returns the version of the first settings of a new cluster, which the given broker group manages. */
    public static SettingsStamp initialSettingsVersion(String brokerGroup) {
        return ClusterSettingsConverter.toProto(new SettingsVersion(UUID.randomUUID(), 1, brokerGroup, 1));
    }

    /**
     * Moves the broker's wall clock forward, so that application tests need not wait for delayed messages, lease
     * expiry, transaction timeouts or retention. Raft, client sessions and request timeouts keep using real time
     * (docs/adr/0020). Call this method with the same duration on every replica of the broker group.
     */
    public void advanceTime(Duration time) {
        await(leader.consumeService().advanceTime(time, () -> replica.context.clock.advance(time)));
    }

    /**
     * Immediately delivers the delayed messages that are due and deletes the messages whose retention has expired.
     * Tests call this on the leader after they have moved the clock forward with {@link #advanceTime}.
     *
     * @return whether all work that is due at the given time is done; if not, call this method again
     */
    public boolean runDueTasks(Instant time) {
        return leader.deliverDueMessages(time) && await(maintenance.deleteExpired(time));
    }

    private static <T> T await(CompletableFuture<T> done) {
        return done.orTimeout(TASK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
    }

    /**
     * Stops the broker as if it had crashed, without transferring leadership or completing in-flight requests. Unlike a
     * real crash, it releases threads, ports and the data directory, so that the broker can be restarted in this
     * process.
     */
    public void kill() {
        log.info("killed replica={}", replica.context.self);
        raft.kill();
        listenerWiring.clientServer.close();
        lifecycle.close();
    }

    /**
     * Shuts down gracefully: closes the client port, gives up leadership, completes in-flight requests and flushes the
     * state. After a fatal error, stops as {@link #kill} does.
     */
    @Override
    public void close() {
        if (replica.context.hasFailed()) {
            kill();
        } else {
            lifecycle.close();
        }
    }
}
