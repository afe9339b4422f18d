package io.argosy.namesrv;

import io.argosy.namesrv.registration.RegistrationService;
import io.argosy.namesrv.registration.RoutesService;
import io.argosy.namesrv.route.RegisteredRoutes;
import io.argosy.namesrv.route.RouteTable;
import io.argosy.namesrv.rpc.NameServerPlane;
import io.argosy.server.config.HostPort;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ServerTls;
import io.argosy.server.ops.OpsServer;
import io.argosy.server.ops.Readiness;
import io.argosy.server.ops.ServerMetrics;
import io.argosy.server.process.Lifecycle;
import io.argosy.server.process.ServerVersion;
import io.argosy.server.process.StartException;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerCredentials;
import io.argosy.wire.grpc.DaemonThreads;
import io.argosy.wire.grpc.OrderlyStop;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.OptionalLong;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running name server. One process can run several instances. */
public final class Namesrv implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Namesrv.class);

    /** Large enough for the full state of a broker group with several hundred thousand topics. */
    private static final int REGISTRATION_BYTES_MAX = 64 << 20;

    /** Estimated heap bytes per client connection. Connections account for most of a name server's heap. */
    private static final int CONNECTION_BYTES = 12 << 10;

    private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Duration GRACE = Duration.ofSeconds(2);

    private final Lifecycle lifecycle;
    private final HostPort clientAddress;
    private final HostPort registrationAddress;
    private final HostPort opsAddress;

    private Namesrv(Lifecycle lifecycle, HostPort clientAddress, HostPort registrationAddress, HostPort opsAddress) {
        this.lifecycle = lifecycle;
        this.clientAddress = clientAddress;
        this.registrationAddress = registrationAddress;
        this.opsAddress = opsAddress;
    }

    /**
     * Starts a name server.
     *
     * @throws StartException if the secret cannot be read or a port cannot be bound; nothing is left running
     */
    public static Namesrv start(NamesrvConfig config) {
        return Lifecycle.start(lifecycle -> start(config, lifecycle));
    }

    private static Namesrv start(NamesrvConfig config, Lifecycle lifecycle) {
        LongSupplier nanoClock = System::nanoTime;
        ServerMetrics metrics = lifecycle.add("metrics", new ServerMetrics("namesrv", ServerVersion.current()));
        Readiness readiness = new Readiness();
        OpsServer ops = lifecycle.add("ops", OpsServer.start(config.ops(), metrics, readiness));
        // Port 0 selects a free port, so no broker can have registered here before this start.
        OptionalLong startNanos =
                config.registration().port() == 0 ? OptionalLong.empty() : OptionalLong.of(nanoClock.getAsLong());
        RouteTable table = new RouteTable(config.expiry(), startNanos);
        metrics.gauge("argosy.namesrv.groups", "Broker groups with a route", table::groupsWithRoutes);
        metrics.gauge(
                "argosy.namesrv.refused",
                "Replicas that are kept out, because another group or process has their name",
                () -> table.refused().size());
        ClientLimits limits = ClientLimits.ofProcess(CONNECTION_BYTES);
        limits.describeTo(metrics::gauge);
        InstantSource clock = InstantSource.system();
        Files files = Files.read(config, clock);
        ServerTls tls = files.tls;
        tls.describeTo(metrics::gauge, clock);
        files.credentials.describeTo(metrics::gauge);
        Runnable looks = () -> {
            limits.look();
            tls.look();
            files.credentials.look();
        };
        lookRegularly(config, table, looks, nanoClock, lifecycle);
        RegistrationService registrations =
                new RegistrationService(table, nanoClock, () -> tls.describe(clock.instant()));
        Server registration = startRegistration(
                config,
                new PeerAuthenticator(files.credentials, files.random, nanoClock),
                registrations,
                table,
                lifecycle);
        NameServerPlane clients = startClientPlane(config, limits, tls, table, clock, nanoClock, lifecycle);
        lifecycle.onStop("readiness", () -> readiness.close("stopping"));
        readiness.open();
        Namesrv started = new Namesrv(
                lifecycle,
                config.client().withPort(clients.port()),
                config.registration().withPort(registration.getPort()),
                config.ops().withPort(ops.port()));
        log.info(
                "started client={} registration={} ops={}",
                started.clientAddress,
                started.registrationAddress,
                started.opsAddress);
        return started;
    }

    private static void lookRegularly(
            NamesrvConfig config, RouteTable table, Runnable looks, LongSupplier nanoClock, Lifecycle lifecycle) {
        ScheduledExecutorService timer =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("housekeeping"));
        lifecycle.onStop("housekeeping", timer::shutdownNow);
        every(timer, config.scanInterval().toNanos(), () -> table.expire(nanoClock.getAsLong()));
        every(timer, LOOK_NANOS, looks);
    }

    private static void every(ScheduledExecutorService timer, long nanos, Runnable task) {
        var unused = timer.scheduleWithFixedDelay(task, nanos, nanos, TimeUnit.NANOSECONDS);
    }

    private static Server startRegistration(
            NamesrvConfig config,
            PeerAuthenticator authenticator,
            RegistrationService registrations,
            RouteTable table,
            Lifecycle lifecycle) {
        NettyServerBuilder builder =
                PeerEndpoints.listener(config.registration().resolve(), REGISTRATION_BYTES_MAX);
        authenticator.guard(builder);
        builder.addService(registrations);
        builder.addService(new RoutesService(table));
        try {
            Server server = builder.build().start();
            lifecycle.onStop("registration", () -> OrderlyStop.stop(server, GRACE));
            return server;
        } catch (IOException e) {
            throw StartException.cannotListen("registration", config.registration(), e);
        }
    }

    private static NameServerPlane startClientPlane(
            NamesrvConfig config,
            ClientLimits limits,
            ServerTls tls,
            RouteTable table,
            InstantSource clock,
            LongSupplier nanoClock,
            Lifecycle lifecycle) {
        try {
            return lifecycle.add(
                    "client",
                    NameServerPlane.start(
                            config.client().resolve(),
                            tls,
                            limits,
                            new RegisteredRoutes(table),
                            table::namespaces,
                            table::retries,
                            table::isAccessOn,
                            config.classicClients(),
                            clock,
                            nanoClock));
        } catch (IOException e) {
            throw StartException.cannotListen("client", config.client(), e);
        }
    }

    /** The credentials and TLS settings loaded from the files that the configuration names. */
    record Files(SecureRandom random, PeerCredentials credentials, ServerTls tls) {

        /**
         * Loads the cluster secret, certificates and keys.
         *
         * @throws StartException if one of the files is unreadable or invalid
         */
        static Files read(NamesrvConfig config, InstantSource clock) {
            SecureRandom random = new SecureRandom();
            PeerCredentials credentials = credentials(config, random);
            try {
                return new Files(
                        random,
                        credentials,
                        ServerTls.of(config.tls(), credentials.tls(), "argosy-namesrv", clock.instant(), random));
            } catch (IOException e) {
                throw StartException.badFile("certificate and key for clients", e);
            }
        }

        private static PeerCredentials credentials(NamesrvConfig config, SecureRandom random) {
            ClusterSecret secret = secret(config.secretFile());
            try {
                return PeerCredentials.of(
                        secret, config.tls().peerFiles(), config.tls().peers(), random);
            } catch (IOException | GeneralSecurityException e) {
                throw StartException.badFile("certificate, key and authority for other servers", e);
            }
        }

        private static ClusterSecret secret(Path file) {
            try {
                return ClusterSecret.load(file);
            } catch (IOException | IllegalArgumentException e) {
                throw StartException.badFile("the cluster secret", e);
            }
        }
    }

    /** Returns the address for client connections, with the bound port. */
    public HostPort clientAddress() {
        return clientAddress;
    }

    /** Returns the address for broker registration, with the bound port. */
    public HostPort registrationAddress() {
        return registrationAddress;
    }

    /** Returns the address of the metrics and health endpoints, with the bound port. */
    public HostPort opsAddress() {
        return opsAddress;
    }

    @Override
    public void close() {
        lifecycle.close();
    }
}
