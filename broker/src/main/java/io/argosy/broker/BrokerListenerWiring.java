package io.argosy.broker;

import io.argosy.broker.hosts.HostList;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.LeaderBalancer;
import io.argosy.broker.leader.cluster.ReplicaPlacements;
import io.argosy.broker.leader.core.FollowerSilence;
import io.argosy.broker.leader.metadata.ClusterMetadataService;
import io.argosy.broker.leader.metadata.ReadReplicaSelector;
import io.argosy.broker.leader.metadata.TopicPinner;
import io.argosy.broker.leader.sync.PeerSettingsCopier;
import io.argosy.broker.leader.sync.QueueListRecorder;
import io.argosy.broker.leader.sync.SettingsPoller;
import io.argosy.broker.leader.sync.SettingsSyncStartupGate;
import io.argosy.broker.leader.timer.ClusterDelayLevels;
import io.argosy.broker.leader.timer.TransactionCheckProgress;
import io.argosy.broker.leader.timer.TransactionCheckScheduler;
import io.argosy.broker.metrics.BrokerMetrics;
import io.argosy.broker.protocol.admin.AdminDependencies;
import io.argosy.broker.protocol.admin.AdminListener;
import io.argosy.broker.protocol.admin.AuditRecorder;
import io.argosy.broker.protocol.admin.BrokerGroupRpcClient;
import io.argosy.broker.protocol.admin.OutageReportFile;
import io.argosy.broker.protocol.admin.TopicStartRpc;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.common.ClientProtocol;
import io.argosy.broker.protocol.kafka.KafkaHandlerWiring;
import io.argosy.broker.protocol.registration.BrokerRoutes;
import io.argosy.broker.protocol.registration.ClusterRoutes;
import io.argosy.broker.protocol.registration.FifoTopicsFile;
import io.argosy.broker.protocol.registration.NameServerRegistrar;
import io.argosy.broker.protocol.registration.TopicUsesSync;
import io.argosy.broker.protocol.remoting.OpenTransactionScanner;
import io.argosy.broker.protocol.remoting.QueueBoundsLookup;
import io.argosy.broker.protocol.remoting.RemotingHandlerWiring;
import io.argosy.broker.protocol.remoting.TrafficMeters;
import io.argosy.broker.protocol.rocketmq.BrokerClientServer;
import io.argosy.broker.protocol.rocketmq.LeaderMethodTable;
import io.argosy.broker.protocol.rocketmq.RelayLimits;
import io.argosy.broker.protocol.stream.ProduceFetchService;
import io.argosy.broker.protocol.stream.ProduceLimits;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.message.DeliveredMessageEncoder;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.node.RaftServer;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.ServerStartException;
import io.argosy.server.session.ClientSettingsPolicy;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.route.RouteSource;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Assembles a broker's client and admin listeners. The request handlers are created before the Raft node starts,
 * because other replicas may forward client requests as soon as the node runs. The ports are opened after the node has
 * started, the client port last.
 */
final class BrokerListenerWiring {

    /** The protocols that the client port serves in addition to RocketMQ's. */
    static final List<ClientProtocol.Factory> PROTOCOLS = List.of(ProduceFetchService.factory(ProduceLimits.DEFAULT));

    /** How long a shutdown waits for in-flight sends and acknowledgements. Long polls are cut off. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofMillis(500);

    final BrokerClientServer clientServer;
    final StartupCatchUpTracker catchUpTracker;
    final SettingsSyncStartupGate startupGate;
    final SettingsPoller settingsPoller;
    final PeerSettingsCopier peerSettingsCopier;
    final QueueListRecorder queueListRecorder;
    final FifoTopicsFile fifoTopics;
    final ReplicaAddressBook addressBook;
    volatile Supplier<String> moveDescription = () -> "";
    final ReplicaPlacements placements;
    private final Optional<LeaderBalancer> balancer;

    private final BrokerGroupRpcClient network;
    private final ReplicaWiring replica;
    private final LeaderWiring leader;
    private final BrokerConfig config;
    private final LeaderChangeCounter leaderChanges;
    /** These futures complete later in startup, before the first request arrives. */
    private final CompletableFuture<AdminListener> admin = new CompletableFuture<>();

    private final CompletableFuture<MessageSearchWiring> messageSearchWiring = new CompletableFuture<>();
    private final CompletableFuture<NameServerRegistrar> registrar = new CompletableFuture<>();
    private final CompletableFuture<RaftServer> raftServer = new CompletableFuture<>();
    private final CompletableFuture<OutageReportFile> outageReports = new CompletableFuture<>();

    BrokerListenerWiring(ReplicaWiring replica, LeaderWiring leading, ComponentLifecycle lifecycle) {
        this.replica = replica;
        this.leader = leading;
        BrokerContext context = replica.context;
        config = context.config;
        ReplicatedState state = replica.state;
        BrokerMetrics metrics = replica.metrics;
        leading.clients().addSimpleConsumerSubscriptionListener((user, group, read) -> {
            // Called when a RocketMQ SimpleConsumer connects. Such a consumer polls the cluster's broker groups (Raft
            // groups) one at a time, so its first poll may reach this broker group late. Record its start offsets now,
            // so that it does not miss the messages that arrive until then. This is unnecessary if the cluster has only
            // one broker group.
            if (!replica.otherGroupRoutes.groups().isEmpty()) {
                leading.consumeService().startOffsets().storeStartOffsets(user, group, read);
            }
        });
        state.machine().onRoleChange(change -> metrics.countLeaderChanges(change, context.self));
        leaderChanges = new LeaderChangeCounter(context.nanoClock);
        state.machine().onRoleChange(leaderChanges::onRoleChange);
        addressBook = new ReplicaAddressBook(
                config,
                context.raftConfig.peers(),
                replica.node::status,
                this::isInRemotingRoutes,
                replica.state.features());
        placements = new ReplicaPlacements(id -> id.equals(context.self)
                ? config.ownPlacement()
                : config.placement()
                        .defaultAt(
                                addressBook.adminAddress(id).map(HostPort::host).orElse("")));
        Optional<Long> emptyAtNanos =
                replica.directory.store.initialMembership().isEmpty()
                        ? Optional.of(context.nanoClock.getAsLong())
                        : Optional.empty();
        balancer = config.placement()
                .balanceDelay()
                .map(delay -> new LeaderBalancer(config.group(), delay, placements, emptyAtNanos));
        network = lifecycle.add(
                "client of other broker groups", new BrokerGroupRpcClient(context.prover, replica.timers));
        BrokerServices services = services(lifecycle);
        BrokerGroupCluster cluster = leading.brokerGroups().orElseThrow();
        fifoTopics = new FifoTopicsFile(config.dataDir(), cluster.immovableTopics());
        settingsPoller = new SettingsPoller(cluster);
        startupGate = settingsPoller.startupGate();
        replica.authorizer.denyAllUntilSettingsSynced(startupGate::isOpen);
        leading.retention().setSettingsWait(leading.settingsWait());
        leading.consumeService().startTimes().setPeers(new TopicStartRpc(cluster, network));
        var topicUsesSync = new TopicUsesSync(leading, network::listTopicUses);
        leading.backlogs().setPeerTopics(topicUsesSync::mayProtect);
        leading.backlogs().setPeerReaders(topicUsesSync.readers());
        peerSettingsCopier = new PeerSettingsCopier(
                leading.settingsWait(),
                cluster::sharePeriodicSurvey,
                List.of(settingsPoller::copyFromAll, topicUsesSync::copyFromAll));
        queueListRecorder = new QueueListRecorder(
                cluster,
                services.routes(),
                replica.otherGroupRoutes::allServeQueueLists,
                id -> config.hosts().isPresent() ? HostList.hostSlotOf(id) : id);
        // The first topics of a new cluster can be created before the next periodic poll.
        replica.state
                .features()
                .onEnable(Feature.QUEUE_LISTS, () -> replica.timers.schedule(0, queueListRecorder::poll));
        List<ClientProtocol> protocols = new ArrayList<>();
        context.protocols.forEach(protocol -> protocols.add(protocol.start(services, lifecycle)));
        protocols.add(this::adminService);
        catchUpTracker = new StartupCatchUpTracker(
                replica.node::status,
                leader -> admin.thenCompose(open -> open.fetchCommitIndex(leader)),
                context.nanoClock);
        var clientPort = new BrokerClientServer.Dependencies(
                config.listen().client().resolve(),
                context.clientTls,
                metrics.meteredDisk(LeaderMethodTable.withQuotas(services)),
                RelayLimits.DEFAULT.withWaitingCallBytesMax(config.memory().bufferedRequestBytes()),
                catchUpTracker,
                () -> otherVotersFormMajority(replica.node.status()),
                () -> FollowerSilence.of(replica.node.status().peers()),
                config.acceptsRemotingClients()
                        ? Optional.of(remotingDependencies(services, lifecycle))
                        : Optional.empty(),
                protocols,
                config.acceptsKafkaClients()
                        ? List.of(KafkaHandlerWiring.start(
                                services,
                                () -> admin.join().delegatedAdmin(),
                                config.kafkaLocalAdmin(),
                                config.placement().kafkaReads() == PlacementConfig.KafkaReads.FOLLOWERS,
                                catchUpTracker::isCaughtUp,
                                context.resources.workers(),
                                context.resources.share().heapBytes(),
                                lifecycle))
                        : List.of());
        clientServer = lifecycle.add("client server", new BrokerClientServer(services, clientPort));
        replica.namespaces.onChange(
                () -> replica.timers.schedule(0, () -> clientServer.telemetry().closeOnNamespaceChange()));
    }

    void saveOutageReports() {
        outageReports.join().poll();
    }

    void pollPlacements() {
        placements.poll(replica.node.status(), admin.join()::fetchPlacement);
        balancer.ifPresent(on ->
                on.balance(leader.brokerGroups().orElseThrow(), replica.node, replica.context.nanoClock.getAsLong()));
    }

    private BrokerServices services(ComponentLifecycle lifecycle) {
        ReplicatedState state = replica.state;
        BrokerRoutes ownRoutes = new BrokerRoutes(
                config.group(),
                () -> replica.node.status().groupUuid(),
                () -> replica.node.status().term(),
                leader.leadership(),
                this::replicas,
                state.topics(),
                config.topics().autoCreate(),
                state.features());
        ClusterMetadataService metadata = clusterMetadata(ownRoutes, lifecycle);
        var readReplicas = new ReadReplicaSelector(
                replica.node,
                leader.leadership(),
                metadata::nodeOf,
                id -> state.features().isOn(Feature.FOLLOWER_READS) && placements.hasReported(id),
                replica.context.nanoClock);
        replica.authorizer.tokens().suspendWhile(readReplicas::isStaleFollower);
        replica.metrics.registerCounter(
                "argosy.fetch.redirects", "Redirects of a consumer's queue to a follower", readReplicas::redirectCount);
        return new BrokerServices(
                config.group(),
                replica.context.self,
                leader.api(),
                leader.batchReader(),
                metadata,
                readReplicas,
                leader.consumeService().newFollowerPulls(readReplicas::admitFollowerRead),
                state.topics(),
                state.features(),
                replica.metrics,
                leader.leadership(),
                new ClusterRoutes(ownRoutes, replica.otherGroupRoutes, this::storedDirectory),
                leader.clients(),
                replica.authorizer,
                replica.namespaces,
                replica.quotas,
                group -> pushConsumerSettingsOf(state.consumerGroups().settings(group)),
                addressBook::peerAddress,
                replica.context.prover,
                replica.clientLimits,
                replica.timers,
                replica.context.clock);
    }

    private BrokerGroupDirectory storedDirectory() {
        return replica.node
                .status()
                .groupUuid()
                .map(replica.state.directory()::directoryOf)
                .orElse(BrokerGroupDirectory.EMPTY);
    }

    private ClusterMetadataService clusterMetadata(BrokerRoutes ownRoutes, ComponentLifecycle lifecycle) {
        Supplier<RouteSource.BrokerGroup> ownGroup =
                () -> ownRoutes.allBrokerGroups().get(0);
        var cluster = leader.connect(ownGroup, ownRoutes.groupUuid(), replica.otherGroupRoutes, network);
        outageReports.complete(lifecycle.add("reports of outages", new OutageReportFile(config.dataDir(), cluster)));
        return new ClusterMetadataService(new ClusterMetadataService.Dependencies(
                ownGroup,
                cluster,
                leader.leadership(),
                id -> id.equals(replica.context.self)
                        ? leader.metadata()
                        : admin.join().metadataLeader(id),
                replica.state.topics(),
                replica.state.features(),
                replica.authorizer,
                new TopicPinner(leader.proposer(), AuditRecorder::logEvent, replica.timers, replica.context.clock),
                replica.timers));
    }

    /** Creates the lookups in the log and the state that only the remoting protocol needs. */
    private RemotingHandlerWiring.Dependencies remotingDependencies(
            BrokerServices services, ComponentLifecycle lifecycle) {
        ReplicatedState state = replica.state;
        RemotingMessageFinder finder = lifecycle.add(
                "remoting message search",
                new RemotingMessageFinder(
                        messageSearchWiring,
                        state.topics(),
                        state.queues(),
                        new QueueReader(replica.messageLog, state.topics(), state.queues()),
                        new DeliveredMessageEncoder(config.group()),
                        replica.clientLimits.responseBudget(),
                        replica.quotas,
                        replica.context.nanoClock));
        QueueBoundsLookup queueBounds = (name, queueId) -> state.topics()
                .topic(name)
                .map(topic -> new QueueBoundsLookup.Bounds(
                        state.queues().contiguousStart(topic.topicId(), queueId),
                        state.queues().maxOffset(topic.topicId(), queueId)))
                .orElse(new QueueBoundsLookup.Bounds(0, 0));
        ToLongFunction<String> writtenBytes = name -> state.topics().topic(name).stream()
                .flatMapToLong(topic -> IntStream.range(0, topic.queueCount())
                        .mapToLong(queueId -> state.queues().cumulativeQueueBytes(topic.topicId(), queueId)))
                .sum();
        return RemotingHandlerWiring.Dependencies.of(
                services,
                new ClusterDelayLevels(state.settings()),
                leader.topicDefaults().traces().enabled(),
                group -> state.consumerGroups().settings(group).effectivePriorityFactor(),
                finder,
                queueBounds,
                new TrafficMeters(writtenBytes, replica.metrics::commitLatencyCounts),
                new OpenTransactionScanner(
                        state.pending(),
                        leader.pendingMessages(),
                        state.topics(),
                        replica.namespaces,
                        finder.lookupExecutor(),
                        replica.context.clock,
                        replica.context.nanoClock,
                        TransactionCheckScheduler.FIRST_CHECK_MILLIS,
                        OpenTransactionScanner.ROWS_PER_SCAN_MAX),
                replica.context.secret,
                this::adminService,
                (topic, queueCount, task) -> registrar.join().whenRegistered(topic, queueCount, task));
    }

    /** Returns the admin service for the client port, which checks the permissions of its callers. */
    private ServerServiceDefinition adminService() {
        return admin.join().adminServiceForClientPort();
    }

    /**
     * Opens the admin port for operators and the other replicas.
     *
     * @param checkProgress reports how often the broker has asked a producer for the outcome of each open
     *     transaction
     */
    AdminListener openAdminPort(
            TransactionCheckProgress checkProgress,
            RegistrationWiring registration,
            RaftServer raft,
            ConfigReloader reloading,
            ComponentLifecycle lifecycle) {
        BrokerContext context = replica.context;
        MessageSearchWiring stored = new MessageSearchWiring(replica, leader, lifecycle);
        messageSearchWiring.complete(stored);
        raftServer.complete(raft);
        registrar.complete(registration.registrar);
        AdminDependencies dependencies = new AdminDependencies(
                config.group(),
                replica.node,
                replica.state,
                leader,
                response -> addReplicaDetails(
                        registration.registrar,
                        response.setDrainedMillis(raft.remainingDrainTime().toMillis())),
                replica.stopReasonExchange,
                placements,
                checkProgress,
                stored,
                replica.authorizer,
                replica.creationQuotas(),
                context.secret,
                registration.registrar::whenTopicsRegistered,
                new AdminDependencies.ProcessControls(
                        time -> {
                            raft.avoidLeadershipFor(time);
                            registration.registrar.sendFullRegistration();
                        },
                        request -> reloading.reload(request.getMayDelete()),
                        new ReplicaDiagnostics(replica, reloading.startupConfig())::collect,
                        replica.timers));
        try {
            AdminListener listener = new AdminListener(
                    config.listen().admin().resolve(),
                    dependencies,
                    addressBook::adminAddress,
                    new PeerAuthenticator(context.credentials, context.random, context.nanoClock),
                    context.prover,
                    context.clock);
            admin.complete(lifecycle.add("admin", listener));
            return listener;
        } catch (IOException e) {
            throw ServerStartException.cannotListen("admin", config.listen().admin(), e);
        }
    }

    /** Adds this replica's name server registration, clients, peers and disk status. */
    private void addReplicaDetails(NameServerRegistrar registrar, DescribeReplicaResponse.Builder response) {
        BrokerContext context = replica.context;
        registrar.nameServers().forEach(server -> response.addNameServers(server.toProto()));
        replica.otherGroupRoutes.groups().stream()
                .filter(RouteSource.BrokerGroup::available)
                .forEach(group -> response.addRoutedBrokerGroups(group.name()));
        response.setOmittedFromZones(config.placement().omits(config.ownPlacement()));
        replica.transport.duplicateProcessRejectionReason().ifPresent(response::setKeptOut);
        replica.directory.restoreInfo.ifPresent(response::setRestore);
        boolean openToAll = replica.authorizer.ignoresAccessKeys()
                && !config.listen().client().resolve().getAddress().isLoopbackAddress();
        response.setRecentLeaderChanges(leaderChanges.recentCount())
                .addAllCopies(replica.transport.recentDuplicateProcesses())
                .setClockAheadMillis(context.clock.skew().aheadMillis())
                .setClocksCompared(context.clock.skew().comparedReplicaCount())
                .setOpenToAll(openToAll)
                .setMove(moveDescription.get())
                .setEncryption(context.clientTls.describe(context.clock.instant()).toBuilder()
                        .setUsersLocked(!replica.authorizer.table().canVerifySignatures()))
                .setChecksUsers(!replica.authorizer.table().isAccessControlOff())
                .addAllManagedByAll(replica.authorizer.resourcesManagedByAllUsers())
                .addAllKafkaChangesByAll(replica.authorizer.kafkaChangesAllowedToAllUsers())
                .addAllOlderSecrets(replica.authorizer.oldSecretsInUse())
                .addAllPassedProducers(clientServer
                        .forwardedProducers()
                        .producersSince(replica.state.topics().lifecycle().routePropagationEndMillis()))
                .setRemotingProducers(clientServer.remotingProducers())
                .addAllGauges(replica.metrics.alertGauges())
                .setBackup(leader.archiver().status())
                .setLogMaxBytes(replica.directory.logLimit.maxBytes())
                .setDiskFreeBytes(config.dataDir().toFile().getUsableSpace())
                .setDiskBytes(config.dataDir().toFile().getTotalSpace());
    }

    void openClientPort(ComponentLifecycle lifecycle) {
        clientServer.firstOpening().exceptionally(cause -> {
            var error =
                    ServerStartException.cannotListen("client", config.listen().client(), cause);
            replica.context.fatalErrors.onFatalError(error.exitCode().value(), error);
            return null;
        });
        int replicaCount = replica.node
                .status()
                .membership()
                .map(group -> group.members().size())
                .orElse(replica.context.raftConfig.peers().size());
        try {
            clientServer.start(replicaCount > 1);
        } catch (IOException e) {
            throw ServerStartException.cannotListen("client", config.listen().client(), e);
        }
        lifecycle.onStop("client listener", () -> {
            leader.gate().throttle().stop();
            clientServer.closeListener();
            clientServer.awaitDrained(DRAIN_TIMEOUT);
        });
        replica.state.topics().lifecycle().onChange(() -> replica.timers.schedule(0, this::closeIfBrokerGroupRemoved));
        closeIfBrokerGroupRemoved();
    }

    private void closeIfBrokerGroupRemoved() {
        if (brokerGroupRemovedNotice().isPresent()) {
            clientServer.closeListener();
        }
    }

    /** Tells operators to stop this replica if its broker group was removed from the cluster. */
    Optional<String> brokerGroupRemovedNotice() {
        return replica.state.topics().brokerGroupStage() == BrokerGroupStage.GONE
                ? Optional.of("broker group " + config.group() + " was removed from the cluster: stop this replica")
                : Optional.empty();
    }

    /**
     * Returns this broker group's replicas for the topic routes that clients look up.
     */
    private List<RouteSource.Replica> replicas() {
        RaftStatus status = replica.node.status();
        Optional<Set<Integer>> remoting = replica.otherGroupRoutes.remotingEnabledReplicaIds();
        return addressBook.advertisedAddresses(status).stream()
                .map(address -> {
                    ReplicaId id = new ReplicaId(address.getReplicaId());
                    HostPort client = registeredAddress(id, status)
                            .orElseGet(() -> new HostPort(address.getClientHost(), address.getClientPort()));
                    return new RouteSource.Replica(
                            id.value(),
                            client.host(),
                            client.port(),
                            new HostPort(address.getAdminHost(), address.getAdminPort()).toString(),
                            isConnected(id, status),
                            replica.otherGroupRoutes.incarnationOf(id.value()),
                            remoting.map(known -> known.contains(id.value()))
                                    .orElseGet(() -> isInRemotingRoutes(id, status)),
                            replica.otherGroupRoutes.usesLegacyAutoCreate(id.value()),
                            placements.of(id));
                })
                .toList();
    }

    /** A follower has no contact with the other followers, and relies on a name server for them. */
    private boolean isConnected(ReplicaId id, RaftStatus status) {
        if (id.equals(status.self()) || status.leader().filter(id::equals).isPresent()) {
            return true;
        }
        if (!status.isLeader()) {
            return replica.otherGroupRoutes.isReportedConnected(id.value());
        }
        return status.peers().stream()
                        .anyMatch(peer -> peer.id().equals(id) && peer.reachable() && !isFarBehind(peer, status))
                && FollowerSilence.of(status.peers())
                                .getOrDefault(id, Duration.ZERO)
                                .compareTo(FollowerSilence.TIMEOUT)
                        < 0;
    }

    /** A drained replica stays in the routes while it leads, because some admin tool requests need the leader. */
    private boolean isInRemotingRoutes() {
        boolean drained =
                raftServer.isDone() && !raftServer.join().remainingDrainTime().isZero();
        return config.acceptsRemotingClients()
                && (!drained || replica.node.status().isLeader());
    }

    /** Decides the same for any replica, without a name server. A drained follower reports a slow disk to the leader. */
    private boolean isInRemotingRoutes(ReplicaId id, RaftStatus status) {
        return id.equals(status.self())
                ? isInRemotingRoutes()
                : status.peers().stream().noneMatch(peer -> peer.id().equals(id) && peer.diskSlow());
    }

    /**
     * Returns the client address that another running replica has registered with the name servers. That replica may
     * set its own {@code advertisedClientAddress}, so the address can differ from the one configured here.
     */
    private Optional<HostPort> registeredAddress(ReplicaId id, RaftStatus status) {
        return replica.otherGroupRoutes.ownRoute().stream()
                .filter(group -> group.groupUuid().equals(status.groupUuid()) && !id.equals(status.self()))
                .flatMap(group -> group.replicas().stream())
                .filter(registered -> registered.id() == id.value() && registered.connected())
                .map(registered -> new HostPort(registered.clientHost(), registered.clientPort()))
                .findFirst();
    }

    /** Returns whether a follower presumably lags too far to serve clients; false without an applied index. */
    private static boolean isFarBehind(RaftStatus.PeerStatus peer, RaftStatus status) {
        return peer.appliedIndex() > 0
                && status.commitIndex() - peer.appliedIndex() > StartupCatchUpTracker.FOLLOWER_LAG_MAX;
    }

    private static boolean otherVotersFormMajority(RaftStatus status) {
        int voters = status.membership().map(members -> members.voters().size()).orElse(1);
        return voters - 1 > voters / 2;
    }

    /** Returns the settings for the consumer group's push consumers, including the retry policy. */
    static ClientSettingsPolicy pushConsumerSettingsOf(ConsumerGroupSettings group) {
        ClientSettingsPolicy all = ClientSettingsPolicy.DEFAULT;
        return group.deliveryAttempts().isEmpty() && group.retryDelays().isEmpty()
                ? all
                : all.withRedelivery(group.effectiveDeliveryAttempts(), group.effectiveRetryDelays());
    }
}
