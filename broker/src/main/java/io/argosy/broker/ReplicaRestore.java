package io.argosy.broker;

import io.argosy.archive.Archive;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.ObjectStores;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.leader.retention.LogCapacity;
import io.argosy.broker.leader.retention.LogSizeLimit;
import io.argosy.broker.machine.ReplicaResources;
import io.argosy.broker.restore.ArchiveOpener;
import io.argosy.broker.restore.DiskReplayStorage;
import io.argosy.broker.restore.GrpcRestorePeers;
import io.argosy.broker.restore.RestoreConfig;
import io.argosy.broker.restore.RestoreListener;
import io.argosy.broker.restore.RestoringReplica;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.HostPort;
import io.argosy.server.ops.MetricsAndHealthServer;
import io.argosy.server.ops.ReadinessChecks;
import io.argosy.server.ops.ServerMetrics;
import io.argosy.server.ops.ServerStatus;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.ServerStartException;
import io.argosy.server.process.ServerVersion;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.grpc.DaemonThreads;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.DoubleSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles a replica that is restored from a backup, with its admin and metrics ports. The client and peer ports stay
 * closed, so the replica can neither serve clients nor be bootstrapped as part of an empty broker group.
 */
public final class ReplicaRestore implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ReplicaRestore.class);

    private static final int READ_AHEAD_THREADS = 3;

    private final ComponentLifecycle lifecycle;
    private final RestoringReplica replica;

    /**
     * Starts or resumes the restore of a replica whose data directory belongs to no running broker group.
     *
     * @throws ServerStartException if the start fails; its message says how to fix the problem
     */
    public static ReplicaRestore start(BrokerConfig config, RestoreConfig restore) {
        return start(config, restore, new FileSystemDisk(), InstantSource.system(), ReplicaResources.ofOwnProcess());
    }

    static ReplicaRestore start(
            BrokerConfig config, RestoreConfig restore, Disk disk, InstantSource clock, ReplicaResources resources) {
        return ComponentLifecycle.start(
                lifecycle -> new ReplicaRestore(config, restore, disk, clock, resources, lifecycle));
    }

    private ReplicaRestore(
            BrokerConfig config,
            RestoreConfig restore,
            Disk disk,
            InstantSource clock,
            ReplicaResources resources,
            ComponentLifecycle lifecycle) {
        this.lifecycle = lifecycle;
        BrokerContext context = new BrokerContext(config, clock, FatalErrorHandler.HALT);
        SortedMap<Integer, HostPort> adminAddresses = new TreeMap<>();
        config.replicas().forEach((id, addresses) -> adminAddresses.put(id, addresses.admin()));
        SortedMap<Integer, HostPort> others = new TreeMap<>(adminAddresses);
        others.remove(config.replica());
        ExecutorService readAhead =
                Executors.newFixedThreadPool(READ_AHEAD_THREADS, DaemonThreads.numbered("restore-reader"));
        lifecycle.onStop("restore readers", readAhead::shutdownNow);
        ArchiveOpener source = openArchive(config, "restore.from", restore.backupUrl(), lifecycle);
        try {
            replica = lifecycle.add(
                    "restore",
                    new RestoringReplica(new RestoringReplica.Dependencies(
                            restore,
                            source,
                            config.backup()
                                    .url()
                                    .map(url -> url.equals(restore.backupUrl())
                                            ? source
                                            : openArchive(config, "backup.url", url, lifecycle)),
                            config.backup().interval(),
                            context.raftConfig,
                            disk,
                            new DiskReplayStorage(
                                    disk, context.raftConfig, config.memory().stateBytes()),
                            new LogSizeLimit(
                                    config.raft().storage().maxBytes(),
                                    LogCapacity.fromFreeDiskSpace(
                                            disk,
                                            config.dataDir(),
                                            config.raft().replicasPerDisk())),
                            context.secret,
                            adminAddresses,
                            lifecycle.add("peers", new GrpcRestorePeers(others, context.prover, context.nanoClock)),
                            readAhead,
                            context.credentials::reload,
                            clock,
                            context.nanoClock,
                            context.random)));
        } catch (IOException e) {
            throw ServerStartException.badFile("the state of the restore", e);
        }
        openMetricsServer(config, resources, lifecycle);
        try {
            var authenticator = new PeerAuthenticator(context.credentials, context.random, context.nanoClock);
            lifecycle.add("admin", new RestoreListener(config.listen().admin().resolve(), replica, authenticator));
        } catch (IOException e) {
            throw ServerStartException.cannotListen("admin", config.listen().admin(), e);
        }
        replica.start();
        log.info(
                "started a restore group={} replica={} from={} to={} admin={} data={}",
                config.group(),
                config.replica(),
                restore.backupUrl(),
                restore.targetTime().map(Object::toString).orElse("newest"),
                config.listen().admin(),
                config.dataDir().toAbsolutePath());
    }

    private static ArchiveOpener openArchive(
            BrokerConfig config, String key, String url, ComponentLifecycle lifecycle) {
        BackupConfig backup = config.backup();
        try {
            var _ = backup.loadKeys(); // Fail at startup if the encryption key file is unusable.
            ObjectStore store = lifecycle.add("backup store", ObjectStores.open(url, backup.storeOptions()));
            return () -> new Archive(store, backup.loadKeys(), config.group());
        } catch (IOException | IllegalArgumentException e) {
            throw ServerStartException.badFile(key + " and backup.keyFile", e);
        }
    }

    private void openMetricsServer(BrokerConfig config, ReplicaResources resources, ComponentLifecycle lifecycle) {
        ServerMetrics metrics = lifecycle.add("metrics", new ServerMetrics("broker", ServerVersion.current()));
        registerLagMetric(metrics, () -> replica.info().getLagMillis() / 1000.0);
        ReadinessChecks readiness = new ReadinessChecks();
        readiness.addCheck("restore", () -> Optional.of(replica.notServingReason()));
        readiness.markStarted();
        lifecycle.add("ops", MetricsAndHealthServer.start(config.listen().ops(), metrics, readiness));
        lifecycle.onStop("published status", resources.statusPublisher().apply(ServerStatus.of(metrics, readiness)));
    }

    /** Registers a standby's lag behind its backup. Other brokers report 0, so the metric survives a promotion. */
    static void registerLagMetric(ServerMetrics metrics, DoubleSupplier seconds) {
        metrics.registerGauge(
                "argosy.standby.lag.seconds", "Age of the last log entry that a standby has replayed", seconds);
    }

    public RestoringReplica replica() {
        return replica;
    }

    /** Closes the ports and releases the data directory. */
    @Override
    public void close() {
        lifecycle.close();
    }
}
