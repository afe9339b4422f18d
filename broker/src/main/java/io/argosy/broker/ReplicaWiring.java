package io.argosy.broker;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.leader.access.ClientNamespaces;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.quota.CreationQuotas;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.leader.retention.RetentionConfig;
import io.argosy.broker.leader.upgrade.FeatureLevelHold;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.metrics.BrokerMetrics;
import io.argosy.broker.protocol.admin.ReplicaStopReasonExchange;
import io.argosy.broker.protocol.registration.BrokerGroupRouteCache;
import io.argosy.broker.protocol.rocketmq.SystemTimeScheduler;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.node.RaftEnvironment;
import io.argosy.raft.node.RaftServer;
import io.argosy.raft.storage.CorruptStoreException;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.transport.GrpcPeerTransport;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.ops.MetricsAndHealthServer;
import io.argosy.server.ops.ReadinessChecks;
import io.argosy.server.ops.ServerMetrics;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import io.argosy.server.process.ServerVersion;
import io.argosy.wire.grpc.DeferredServiceRegistry;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.UUID;
import java.util.random.RandomGeneratorFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles one replica: its data directory, its replicated state, and the Raft node that {@link #run} starts. It also
 * holds the metrics, memory limits and timers that the whole broker shares.
 */
final class ReplicaWiring {

    private static final Logger log = LoggerFactory.getLogger(ReplicaWiring.class);

    /** The estimated heap usage of one client connection. */
    private static final int CONNECTION_BYTES = 32 << 10;

    final BrokerContext ground;
    final ServerMetrics serverMetrics;
    final BrokerMetrics metrics;
    final ReadinessChecks readiness = new ReadinessChecks();
    final MetricsAndHealthServer ops;
    final ReplicaStopReasonExchange stops;
    final ClientLimits clientLimits;
    final BrokerDataDirectory folder;
    final ReplicatedState state;
    final GrpcPeerTransport transport;
    final LateBoundRaftNodeProxy node;
    final MessageLog messageLog;
    final BrokerGroupRouteCache otherGroups;
    /**
     * Checks the permissions of clients. Like {@code namespaces} and {@code quotas} below, it is updated whenever the
     * replicated cluster settings change.
     */
    final ClientAuthorizer rights;

    final ClientNamespaces namespaces = new ClientNamespaces();
    final UserQuotaRegistry quotas;
    final SystemTimeScheduler timers;

    private final LeaderMemoryBudget workingMemory = LeaderMemoryBudget.ofProcess();
    private final DeferredServiceRegistry peerServices = new DeferredServiceRegistry();
    private final ThreadedLoopFactory loops;

    /**
     * Opens the data directory and the metrics port.
     *
     * @throws ServerStartException if either is unusable; its message says how to fix the problem
     */
    ReplicaWiring(BrokerContext ground, Disk disk, ComponentLifecycle lifecycle) {
        this.ground = ground;
        BrokerConfig config = ground.config;
        serverMetrics = lifecycle.add("metrics", new ServerMetrics("broker", ServerVersion.current()));
        metrics = new BrokerMetrics(serverMetrics.registry(), ground.nanoClock);
        ops = lifecycle.add("ops", MetricsAndHealthServer.start(config.listen().ops(), serverMetrics, readiness));
        stops = new ReplicaStopReasonExchange(ground.clock);
        clientLimits = ClientLimits.ofProcess(CONNECTION_BYTES, config.connectionsPerAddress());
        clientLimits.describeTo(metrics::gauge);
        clientLimits.onRejectedSend(metrics::countRejection);
        ground.clientTls.describeTo(metrics::gauge, ground.clock);
        ground.credentials.describeTo(metrics::gauge);
        metrics.workingMemory(workingMemory);
        ReplicaRestore.registerLag(serverMetrics, () -> 0);
        readiness.close("starting: opening the data directory and recovering the log");
        folder = new BrokerDataDirectory(ground, metrics.metered(disk), stops, lifecycle);
        state = ReplicatedState.of(folder.state);
        lifecycle.onStop("state flush", () -> flushUnlessClosed(state));
        // Stop the metrics endpoint before the state store, because scrapes read the state. The endpoint was started
        // before the store so that it serves /livez during recovery.
        lifecycle.onStop("ops", ops);
        metrics.gauge(
                "argosy.feature.level",
                "Feature level of the broker group; the same on all its replicas",
                state.features()::current);
        transport = new GrpcPeerTransport(
                ground.raftConfig,
                folder.store.storeUuid(),
                folder.store::recoveryEpoch,
                ground.credentials,
                ground.random,
                ground.nanoClock,
                ground.clock,
                peerServices);
        node = new LateBoundRaftNodeProxy(metrics.commits(), ground.nanoClock);
        messageLog = new MessageLog(node::log);
        otherGroups = lifecycle.add(
                "other groups",
                new BrokerGroupRouteCache(
                        config.group(),
                        config.replica(),
                        config.nameServers(),
                        ground.prover,
                        config.registrationHeartbeat(),
                        config.dataFolder()));
        rights = new ClientAuthorizer(ground.secret, ground.clock, ground.nanoClock);
        rights.openTo(config.openTo());
        rights.follow(state.settings());
        namespaces.follow(state.settings());
        quotas = new UserQuotaRegistry(metrics.quotas(), ground.nanoClock);
        quotas.follow(state.settings());
        loops = lifecycle.add(
                "loops", new ThreadedLoopFactory(ground.self.toString(), ground.nanoClock, ground::onFatalError));
        timers = lifecycle.add("timers", new SystemTimeScheduler("client-timers-" + ground.self, ground.nanoClock));
    }

    CreationQuotas creationQuotas() {
        return new CreationQuotas(rights, quotas, state.topics(), state.progress(), ground.nanoClock);
    }

    /**
     * Creates the components that serve requests while this replica is the Raft leader. Call this before {@link #run}
     * starts the Raft node, because those components must see every applied log entry.
     */
    LeaderWiring leading(ComponentLifecycle lifecycle) {
        BrokerConfig config = ground.config;
        BackupWiring backup = lifecycle.add(
                "backup store",
                new BackupWiring(
                        config.group(),
                        ground.self,
                        config.backup(),
                        config.dataFolder(),
                        state.machine(),
                        folder.store::recoveryEpoch));
        return new LeaderWiring(
                new LeaderWiring.Dependencies(
                        config.group(),
                        ground.self,
                        node,
                        messageLog,
                        state,
                        creationQuotas(),
                        config.topics(),
                        config.groupExpiry(),
                        RetentionConfig.of(
                                folder.logLimit, ground.raftConfig.storage().segmentBytes()),
                        loops,
                        timers,
                        clientLimits.responses(),
                        workingMemory,
                        otherGroups,
                        levelHold(config),
                        backup.environment,
                        ground.clock,
                        () -> ground.clock.isCompared() || isAlone(node.status()),
                        ground.nanoClock),
                lifecycle);
    }

    private static void flushUnlessClosed(ReplicatedState state) {
        try {
            state.machine().flush();
        } catch (StoreClosedException e) {
            log.debug("the state is not flushed: a failed restore has closed the store");
        }
    }

    private static boolean isAlone(RaftStatus status) {
        return status.membership()
                .filter(members -> members.voters().size() > 1)
                .isEmpty();
    }

    private static FeatureLevelHold levelHold(BrokerConfig config) {
        try {
            return FeatureLevelHold.open(config.dataFolder());
        } catch (IOException e) {
            throw new ServerStartException(ExitCode.START_FAILED, String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Starts the Raft node.
     *
     * @param relays the services that accept client requests forwarded by other replicas
     * @return the node, which the lifecycle closes
     */
    RaftServer run(List<ServerServiceDefinition> relays, ComponentLifecycle lifecycle) {
        relays.forEach(peerServices::add);
        ground.clock.remember(state.machine().entryTimeMillis());
        RaftServer raft = startRaft();
        lifecycle.onStop("raft", raft);
        node.attach(raft);
        folder.state.beforeFlush(raft::syncLog);
        metrics.disk(ground.config.dataFolder());
        metrics.scrub(raft::scrubStatus);
        metrics.clock(ground.clock::skew);
        metrics.total(
                "argosy.raft.copies",
                "Processes that this replica rejected because they run on a copy of a peer's data directory",
                transport::copiesSeen);
        return raft;
    }

    private RaftServer startRaft() {
        BrokerConfig config = ground.config;
        RaftEnvironment environment = new RaftEnvironment(
                ground.nanoClock,
                RandomGeneratorFactory.getDefault().create(),
                UUID::randomUUID,
                Thread::new,
                ground.failure,
                ground.clock);
        try {
            return RaftServer.start(
                    ground.raftConfig, folder.disk, folder.handOver.take(), state.machine(), transport, environment);
        } catch (UncheckedIOException e) {
            throw ServerStartException.cannotListen("peer", config.listen().peer(), e);
        } catch (CorruptStoreException e) {
            throw BrokerDataDirectory.rejected(config, e);
        } catch (DiskFullException e) {
            throw BrokerDataDirectory.diskFull(config, e);
        } catch (IOException e) {
            throw new ServerStartException(
                    ExitCode.START_FAILED, "cannot start with data directory " + config.dataFolder() + ": " + e, e);
        }
    }
}
