package io.argosy.namesrv;

import static java.util.concurrent.Executors.newSingleThreadScheduledExecutor;

import io.argosy.namesrv.registration.RegistrationService;
import io.argosy.namesrv.registration.RoutesService;
import io.argosy.namesrv.route.RouteTable;
import io.argosy.namesrv.route.RouteTableSource;
import io.argosy.namesrv.rpc.NameServerClientListener;
import io.argosy.server.config.HostPort;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ClientPortTls;
import io.argosy.server.ops.MetricsAndHealthServer;
import io.argosy.server.ops.ReadinessChecks;
import io.argosy.server.ops.ServerMetrics;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.ServerStartException;
import io.argosy.server.process.ServerVersion;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerCredentials;
import io.argosy.wire.grpc.DaemonThreads;
import io.argosy.wire.grpc.GracefulGrpcShutdown;
import io.argosy.wire.grpc.GrpcServerStart;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.OptionalLong;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A name server, which tells clients which broker groups host each topic. One process can run several. */
public final class Namesrv implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Namesrv.class);

    /** Large enough for a registration that lists several hundred thousand topics. */
    private static final int REGISTRATION_BYTES_MAX = 64 << 20;

    private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(2);

    private final ComponentLifecycle lifecycle;
    private final HostPort clientAddress;
    private final HostPort registrationAddress;
    private final HostPort opsAddress;

    private Namesrv(
            ComponentLifecycle lifecycle, HostPort clientAddress, HostPort registrationAddress, HostPort opsAddress) {
        this.lifecycle = lifecycle;
        this.clientAddress = clientAddress;
        this.registrationAddress = registrationAddress;
        this.opsAddress = opsAddress;
    }

    /**
     * Starts a name server.
     *
     * @throws ServerStartException if the secret cannot be read or a port cannot be bound; nothing is left running
     */
    public static Namesrv start(NamesrvConfig config) {
        // No broker can have registered before at a port that is chosen at random (port 0).
        boolean newCluster = config.registrationAddress().port() == 0;
        return ComponentLifecycle.start(lifecycle -> start(config, newCluster, lifecycle));
    }

    /** Like {@link #start}, for an address that no running broker uses. Accepts new broker groups immediately. */
    public static Namesrv startForNewCluster(NamesrvConfig config) {
        return ComponentLifecycle.start(lifecycle -> start(config, true, lifecycle));
    }

    private static Namesrv start(NamesrvConfig config, boolean newCluster, ComponentLifecycle lifecycle) {
        LongSupplier nanoClock = System::nanoTime;
        ServerMetrics metrics = lifecycle.add("metrics", new ServerMetrics("namesrv", ServerVersion.current()));
        ReadinessChecks readiness = new ReadinessChecks();
        MetricsAndHealthServer ops =
                lifecycle.add("ops", MetricsAndHealthServer.start(config.opsAddress(), metrics, readiness));
        // After a restart, the route table accepts no new broker group for a few seconds, so that the known ones can
        // reclaim their names first.
        OptionalLong startNanos = newCluster ? OptionalLong.empty() : OptionalLong.of(nanoClock.getAsLong());
        RouteTable table = new RouteTable(config.routeExpiry(), startNanos);
        metrics.registerGauge(
                "argosy.namesrv.groups", "Broker groups that have a route (name server only)", table::liveGroupCount);
        metrics.registerGauge(
                "argosy.namesrv.refused",
                "Replicas whose registration is rejected because another broker group or process uses their name"
                        + " (name server only)",
                () -> table.rejectedReplicas().size());
        ClientLimits limits = ClientLimits.fromProcessResources(0);
        limits.registerGauges(metrics::registerGauge);
        InstantSource clock = InstantSource.system();
        SecurityFiles files = SecurityFiles.read(config, clock);
        ClientPortTls tls = files.tls;
        tls.registerGauges(metrics::registerGauge, clock);
        files.credentials.registerGauges(metrics::registerGauge);
        Runnable looks = () -> {
            limits.closeExcessConnections();
            tls.reload();
            files.credentials.reload();
        };

        var registrations = new RegistrationService(table, nanoClock, () -> tls.describe(clock.instant()));
        var authenticator = new PeerAuthenticator(files.credentials, files.random, nanoClock);
        Server registration = startRegistrationServer(config, authenticator, registrations, table, lifecycle);
        NameServerClientListener clients = startClientListener(config, limits, tls, table, clock, nanoClock, lifecycle);
        scheduleHousekeepingTasks(config, table, looks, nanoClock, lifecycle);
        lifecycle.onStop("readiness", () -> readiness.close("stopping"));
        readiness.markStarted();
        Namesrv started = new Namesrv(
                lifecycle,
                config.clientAddress().withPort(clients.port()),
                config.registrationAddress().withPort(registration.getPort()),
                config.opsAddress().withPort(ops.port()));
        log.info(
                "started client={} registration={} ops={}",
                started.clientAddress,
                started.registrationAddress,
                started.opsAddress);
        return started;
    }

    private static void scheduleHousekeepingTasks(
            NamesrvConfig config,
            RouteTable table,
            Runnable looks,
            LongSupplier nanoClock,
            ComponentLifecycle lifecycle) {
        ScheduledExecutorService timer = newSingleThreadScheduledExecutor(DaemonThreads.named("housekeeping"));
        lifecycle.onStop("housekeeping", timer::shutdownNow);
        schedulePeriodic(
                timer, config.scanInterval().toNanos(), () -> table.removeExpiredReplicas(nanoClock.getAsLong()));
        schedulePeriodic(timer, CHECK_INTERVAL_NANOS, looks);
        var _ = timer.schedule(table::markComplete, RouteTable.REGISTRATION_PERIOD.toNanos(), TimeUnit.NANOSECONDS);
    }

    private static void schedulePeriodic(ScheduledExecutorService timer, long nanos, Runnable task) {
        var _ = timer.scheduleWithFixedDelay(task, nanos, nanos, TimeUnit.NANOSECONDS);
    }

    private static Server startRegistrationServer(
            NamesrvConfig config,
            PeerAuthenticator authenticator,
            RegistrationService registrations,
            RouteTable table,
            ComponentLifecycle lifecycle) {
        ServerBuilder<?> builder =
                authenticator.serverBuilder(config.registrationAddress().resolve(), REGISTRATION_BYTES_MAX);
        builder.addService(registrations);
        builder.addService(new RoutesService(table));
        try {
            Server server = GrpcServerStart.start(builder.build());
            lifecycle.onStop("registration", () -> GracefulGrpcShutdown.stop(server, SHUTDOWN_GRACE));
            return server;
        } catch (IOException e) {
            throw ServerStartException.cannotListen("registration", config.registrationAddress(), e);
        }
    }

    private static NameServerClientListener startClientListener(
            NamesrvConfig config,
            ClientLimits limits,
            ClientPortTls tls,
            RouteTable table,
            InstantSource clock,
            LongSupplier nanoClock,
            ComponentLifecycle lifecycle) {
        try {
            return lifecycle.add(
                    "client",
                    NameServerClientListener.start(
                            config.clientAddress().resolve(),
                            tls,
                            limits,
                            new RouteTableSource(table),
                            table::namespaces,
                            table::retryPolicy,
                            table::isAccessControlOn,
                            config.remotingEnabled(),
                            clock,
                            nanoClock));
        } catch (IOException e) {
            throw ServerStartException.cannotListen("client", config.clientAddress(), e);
        }
    }

    /** The credentials and TLS settings loaded from the files that the configuration names. */
    record SecurityFiles(SecureRandom random, PeerCredentials credentials, ClientPortTls tls) {

        /**
         * Loads the cluster secret, certificates and keys.
         *
         * @throws ServerStartException if one of the files is unreadable or invalid
         */
        static SecurityFiles read(NamesrvConfig config, InstantSource clock) {
            SecureRandom random = new SecureRandom();
            PeerCredentials credentials = credentials(config, random);
            try {
                return new SecurityFiles(
                        random,
                        credentials,
                        ClientPortTls.of(config.tls(), credentials.tls(), "argosy-namesrv", clock.instant(), random));
            } catch (IOException e) {
                throw ServerStartException.badFile("certificate and key for clients", e);
            }
        }

        private static PeerCredentials credentials(NamesrvConfig config, SecureRandom random) {
            ClusterSecret secret = readClusterSecret(config.secretFile());
            try {
                return PeerCredentials.of(
                        secret, config.tls().peerFiles(), config.tls().peerTlsUse(), random);
            } catch (IOException | GeneralSecurityException e) {
                throw ServerStartException.badFile("certificate, key and CA for other servers", e);
            }
        }

        private static ClusterSecret readClusterSecret(Path file) {
            try {
                return ClusterSecret.load(file);
            } catch (IOException | IllegalArgumentException e) {
                throw ServerStartException.badFile("the cluster secret", e);
            }
        }
    }

    /** Returns the address for clients, with the bound port even if port 0 was configured. */
    public HostPort clientAddress() {
        return clientAddress;
    }

    /** Returns the address at which brokers register, with the bound port even if port 0 was configured. */
    public HostPort registrationAddress() {
        return registrationAddress;
    }

    /** Returns the address for metrics and health checks, with the bound port even if port 0 was configured. */
    public HostPort opsAddress() {
        return opsAddress;
    }

    @Override
    public void close() {
        lifecycle.close();
    }
}
