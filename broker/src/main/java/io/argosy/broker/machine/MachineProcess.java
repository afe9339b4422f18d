package io.argosy.broker.machine;

import io.argosy.raft.storage.Disk;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.HostPort;
import io.argosy.server.ops.MetricsAndHealthServer;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerCredentials;
import io.argosy.wire.grpc.BlockingRpcExecutor;
import io.argosy.wire.grpc.DaemonThreads;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Assembles the process that runs all replicas of a machine, with its admin and metrics ports. */
public final class MachineProcess implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MachineProcess.class);

    private static final int REQUEST_BYTES_MAX = 64 << 10;
    private static final int ADMIN_THREADS = 8;
    private static final int QUEUED_REQUESTS_MAX = 16;
    private static final int CREDENTIALS_RELOAD_SECONDS = 1;
    private static final int RETIREMENT_CHECK_SECONDS = 30;
    private static final int PORT_RELEASE_SECONDS_MAX = 5;

    /**
     * The settings of the process.
     *
     * @param configuration reads the configuration again, and throws {@link ConfigException} if it is invalid
     * @param disks returns a disk for each start of a replica
     */
    public record Settings(
            List<ReplicaDefinition> replicas,
            Supplier<List<ReplicaDefinition>> configuration,
            Supplier<Disk> disks,
            long stateCacheBytes,
            HostPort admin,
            HostPort ops,
            PeerCredentials credentials,
            LongSupplier nanoClock) {}

    private final ComponentLifecycle lifecycle;

    /**
     * Opens the ports and starts the replicas. Returns when one of them runs, or is meant to stay stopped.
     *
     * @throws ServerStartException if a port cannot be opened or no replica starts; nothing is left running
     */
    public static MachineProcess start(Settings settings) {
        return ComponentLifecycle.start(lifecycle -> new MachineProcess(settings, lifecycle));
    }

    private MachineProcess(Settings settings, ComponentLifecycle lifecycle) {
        this.lifecycle = lifecycle;
        var replicas = new MachineReplicas(
                settings.replicas(), settings.configuration(), settings.disks(), settings.stateCacheBytes());
        MachineStatus status = lifecycle.add("machine metrics", new MachineStatus(replicas, settings.nanoClock()));
        // The metrics port stays open while the replicas stop.
        var ops = lifecycle.add("machine ops", MetricsAndHealthServer.start("machine.ops", settings.ops(), status));
        lifecycle.onStop("replicas", replicas);
        int adminPort = openAdminPort(settings, replicas, lifecycle);
        startTimer(settings.credentials(), replicas, lifecycle);
        log.info(
                "starting the replicas of this machine groups={} admin={} ops={}",
                settings.replicas().stream().map(ReplicaDefinition::brokerGroup).toList(),
                settings.admin().withPort(adminPort),
                settings.ops().withPort(ops.port()));
        replicas.startAll();
    }

    private static int openAdminPort(Settings settings, MachineReplicas replicas, ComponentLifecycle lifecycle) {
        var threads = lifecycle.add(
                "machine admin threads", new BlockingRpcExecutor("machine-admin", ADMIN_THREADS, QUEUED_REQUESTS_MAX));
        var authenticator = new PeerAuthenticator(settings.credentials(), new SecureRandom(), settings.nanoClock());
        try {
            Server server = authenticator
                    .serverBuilder(settings.admin().resolve(), REQUEST_BYTES_MAX)
                    .addService(ServerInterceptors.intercept(new MachineAdminService(replicas), threads))
                    .build()
                    .start();
            lifecycle.onStop(
                    "machine admin",
                    () -> server.shutdownNow().awaitTermination(PORT_RELEASE_SECONDS_MAX, TimeUnit.SECONDS));
            return server.getPort();
        } catch (IOException e) {
            throw ServerStartException.cannotListen("machine.admin", settings.admin(), e);
        }
    }

    private static void startTimer(
            PeerCredentials credentials, MachineReplicas replicas, ComponentLifecycle lifecycle) {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("machine"));
        lifecycle.onStop("machine timer", timer::shutdownNow);
        repeat(timer, CREDENTIALS_RELOAD_SECONDS, credentials::reload);
        repeat(timer, RETIREMENT_CHECK_SECONDS, replicas::forgetRetired);
    }

    private static void repeat(ScheduledExecutorService timer, int seconds, Runnable task) {
        Runnable surviving = () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                log.warn("a periodic task of the process failed", e);
            }
        };
        var _ = timer.scheduleWithFixedDelay(surviving, seconds, seconds, TimeUnit.SECONDS);
    }

    /** Stops all replicas gracefully. */
    @Override
    public void close() {
        lifecycle.close();
    }
}
