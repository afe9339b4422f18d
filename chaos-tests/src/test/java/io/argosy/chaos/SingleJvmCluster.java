package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.BrokerMain;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.namesrv.NamesrvMain;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.process.ServerLauncher;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;

/**
 * A name server and three replicas that start on an earlier release, and restart on the current one. They use the ports
 * and directories of {@code cluster.sh}, but run in the test's JVM, so each release is loaded and compiled only once.
 * The servers cannot be killed or paused, and a fatal error in a replica halts the JVM.
 */
final class SingleJvmCluster extends ProcessCluster {

    private static final int NAME_SERVER = 0;
    private static final List<Integer> REPLICAS = List.of(1, 2, 3);

    /** Replica N of the optional second broker group is server N + 3. */
    static final List<Integer> G2_SERVERS = List.of(4, 5, 6);

    private final PortBlockReservation reservation;
    private final NavigableMap<Integer, AutoCloseable> servers = new TreeMap<>();

    private SingleJvmCluster(String name, PortBlockReservation reservation) {
        super(
                TestCluster.homePath(),
                TestCluster.workPath(name),
                reservation.ports().namesrv(),
                REPLICAS.size(),
                Map.of());
        this.reservation = reservation;
    }

    static SingleJvmCluster start(String name, ReleaseClassLoader release) throws Exception {
        SingleJvmCluster cluster = new SingleJvmCluster(name, TestCluster.claimPorts());
        try {
            cluster.bootstrap(release);
        } catch (Exception | Error e) {
            cluster.close();
            throw e;
        }
        return cluster;
    }

    private void bootstrap(ReleaseClassLoader release) throws Exception {
        RunDirectoryCleaner.delete(directory());
        Files.createDirectories(directory());
        runCli("cluster", "secret", "--new", secretFile().toString());
        launch(
                NAME_SERVER,
                release.loadClass("io.argosy.namesrv.NamesrvMain")
                        .getMethod("launcher")
                        .invoke(null));
        startBrokerGroup(REPLICAS, release);
    }

    void startBrokerGroup(List<Integer> groupServers, ReleaseClassLoader release) throws ReflectiveOperationException {
        for (int server : groupServers) {
            launch(server, brokerLauncherOf(release));
        }
        runCli("raft", "bootstrap", "--admin", address(groupServers.get(0), 2));
        awaitHealthy();
    }

    private static Object brokerLauncherOf(ReleaseClassLoader release) throws ReflectiveOperationException {
        Object disk = release.loadClass("io.argosy.raft.storage.FileSystemDisk")
                .getConstructor()
                .newInstance();
        return release.loadClass("io.argosy.broker.BrokerMain")
                .getMethod("launcher", release.loadClass("io.argosy.raft.storage.Disk"), InstantSource.class)
                .invoke(null, disk, InstantSource.system());
    }

    @Override
    public void restart(int replica) {
        if (servers.containsKey(replica)) {
            stopServer(replica);
        }
        launch(replica, BrokerMain.launcher(new FileSystemDisk(), InstantSource.system()));
        await().until(() -> isReady(replica) && TestCluster.isListening(replicaPort(replica)));
    }

    @Override
    public void restartNameServers() {
        stopServer(NAME_SERVER);
        launch(NAME_SERVER, NamesrvMain.launcher());
        awaitHealthy();
    }

    private void awaitHealthy() {
        await().until(() ->
                servers.tailMap(NAME_SERVER, false).keySet().stream().allMatch(this::isReady));
        await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> cliResult("cluster", "status"), status -> status.exitCode() == 0);
    }

    /** Starts a server with the {@link ServerLauncher} of either release. */
    private void launch(int server, Object launcher) {
        var output = new ByteArrayOutputStream();
        try (PrintStream printer = new PrintStream(output, true, UTF_8)) {
            Object result = launcher.getClass()
                    .getMethod("start", List.class, Map.class, PrintStream.class, PrintStream.class)
                    .invoke(launcher, argumentsOf(server), TestCluster.withTestDefaults(Map.of()), printer, printer);
            var started = (Optional<?>) result.getClass().getMethod("server").invoke(result);
            servers.put(server, (AutoCloseable)
                    started.orElseThrow(() -> new IllegalStateException(output.toString(UTF_8))));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot launch server " + server, e);
        }
    }

    private List<String> argumentsOf(int server) {
        int port = replicaPort(server);
        List<String> arguments = new ArrayList<>(List.of("--secretFile=" + secretFile(), "--client.port=" + port));
        if (server == NAME_SERVER) {
            arguments.addAll(List.of("--registration.port=" + (port + 1), "--ops.port=" + (port + 2)));
            return arguments;
        }
        int offset = G2_SERVERS.contains(server) ? REPLICAS.size() : 0;
        arguments.addAll(List.of(
                "--group=" + (offset == 0 ? "g1" : "g2"),
                "--replica=" + (server - offset),
                "--dataDir=" + replicaDirectory(server),
                "--namesrv=" + address(NAME_SERVER, 1),
                "--raft.segmentSize=8MiB",
                "--peer.port=" + (port + 1),
                "--admin.port=" + (port + 2),
                "--ops.port=" + (port + 3)));
        StringJoiner replicas = new StringJoiner(",", "--replicas=", "");
        for (int replica : REPLICAS) {
            replicas.add(replica + ".client=" + address(offset + replica, 0));
            replicas.add(replica + ".peer=" + address(offset + replica, 1));
            replicas.add(replica + ".admin=" + address(offset + replica, 2));
        }
        arguments.add(replicas.toString());
        return arguments;
    }

    private String address(int server, int portOffset) {
        return "127.0.0.1:" + (replicaPort(server) + portOffset);
    }

    void stopServer(int server) {
        try {
            requireNonNull(servers.remove(server)).close();
        } catch (Exception e) {
            throw new IllegalStateException("cannot stop server " + server, e);
        }
    }

    @Override
    public void close() {
        try (reservation) {
            List.copyOf(servers.descendingKeySet()).forEach(this::stopServer);
            RunDirectoryCleaner.delete(directory());
        }
    }
}
