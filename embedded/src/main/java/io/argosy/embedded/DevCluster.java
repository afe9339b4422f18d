package io.argosy.embedded;

import io.argosy.broker.BrokerConfig;
import io.argosy.broker.ClusterReadiness;
import io.argosy.broker.ReplicaAddresses;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.namesrv.Namesrv;
import io.argosy.namesrv.NamesrvConfig;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftConfig.StorageConfig;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.tls.ServerTlsConfig;
import io.argosy.wire.tls.TlsUse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster in this process for development and tests: one name server, a broker group of three replicas, and
 * optionally more broker groups.
 */
public final class DevCluster implements AutoCloseable, Replicas.Owner {

    public static final int GROUPS_MAX = 9;

    /**
     * The maximum number of attempts to start the cluster. An attempt fails if another process binds one of the ports
     * after that port was found free.
     */
    private static final int PORT_ATTEMPTS = 20;

    /** Shorter than in production, so that the backup has nearly everything when the developer stops the cluster. */
    private static final Duration BACKUP_INTERVAL = Duration.ofSeconds(1);

    /** Determines the cluster's log segment size and election timeouts. */
    private enum Purpose {
        /**
         * Uses smaller log segments than production, because the logs of three replicas share one disk and default-size
         * segments would be mostly empty.
         */
        DEVELOPMENT(64L << 20),
        /**
         * Uses very small log segments, because each segment is preallocated with zeros and most tests do not fill even
         * one.
         */
        TESTS(8L << 20);

        private final long segmentBytes;

        Purpose(long segmentBytes) {
            this.segmentBytes = segmentBytes;
        }

        BrokerConfig.Raft raftConfig(int replicas, int replicasPerDisk) {
            return new BrokerConfig.Raft(
                    this == TESTS
                            ? RaftConfig.ElectionTiming.withLongTestTimeouts(replicas)
                            : RaftConfig.ElectionTiming.DEFAULT,
                    REPLICATION_LIMITS,
                    new StorageConfig(RaftConfig.FlushMode.FSYNC, segmentBytes, StorageConfig.DEFAULT.maxBytes()),
                    replicasPerDisk);
        }
    }

    private static final RaftConfig.ReplicationLimits REPLICATION_LIMITS = new RaftConfig.ReplicationLimits(
            RaftConfig.ReplicationLimits.DEFAULT.batchBytesMax(),
            RaftConfig.ReplicationLimits.DEFAULT.inflightBytesMax(),
            64L << 20,
            16L << 20,
            RaftConfig.ReplicationLimits.DEFAULT.readerThreads(),
            RaftConfig.ReplicationLimits.DEFAULT.catchupBytesPerSecond());

    /**
     * The TLS settings, which require TLS between servers. Compatibility with older server versions is not needed,
     * because all servers run in this process.
     */
    private static final ServerTlsConfig TLS_CONFIG = new ServerTlsConfig(Optional.empty(), TlsUse.REQUIRED);

    /**
     * The hosts for the client, admin and metrics ports. Replicas always communicate over loopback.
     *
     * @param listen the local address to bind, or a wildcard address
     * @param advertised the host that clients are told to connect to
     */
    public record Hosts(String listen, String advertised) {

        static final Hosts LOOPBACK = new Hosts("127.0.0.1", "127.0.0.1");

        private static final Set<String> WILDCARD_HOSTS = Set.of("0.0.0.0", "::");

        /**
         * Creates the pair of listen and advertised hosts. If {@code advertised} is null, the listen address is
         * advertised, or loopback if the listen address is a wildcard.
         */
        public static Hosts of(String listen, @Nullable String advertised) {
            return new Hosts(
                    listen,
                    advertised != null ? advertised : WILDCARD_HOSTS.contains(listen) ? LOOPBACK.listen : listen);
        }

        /**
         * Returns the host at which clients in this process connect to the cluster: the listen address, or loopback if
         * that is a wildcard.
         */
        private String localHost() {
            return WILDCARD_HOSTS.contains(listen) ? LOOPBACK.listen : listen;
        }

        private HostPort listen(HostPort address) {
            return new HostPort(listen, address.port());
        }

        private HostPort advertised(HostPort address) {
            return new HostPort(advertised, address.port());
        }
    }

    private final Path secretFile;
    private final DevPorts ports;
    private final Hosts hosts;
    private final ComponentLifecycle lifecycle;
    /** The broker groups in order; group 1 has index 0. */
    private final List<EmbeddedBrokerGroup> groups = new ArrayList<>();

    private final EmbeddedBrokerGroup replicas;

    /** Like {@link #start(Path, DevPorts, Hosts)}, on loopback. */
    public static DevCluster start(Path directory, DevPorts ports) {
        return start(directory, ports, Hosts.LOOPBACK);
    }

    /**
     * Starts all servers, and bootstraps the broker groups if the data directory is new. Returns before a leader is
     * elected. A fatal error in any replica halts the process, because the error would go unnoticed if the other
     * replicas kept serving.
     *
     * @throws ServerStartException if the cluster cannot start; no server is left running
     */
    public static DevCluster start(Path directory, DevPorts ports, Hosts hosts) {
        return ComponentLifecycle.start(lifecycle ->
                new DevCluster(directory, ports, hosts, Purpose.DEVELOPMENT, FatalErrorHandler.HALT, lifecycle));
    }

    /**
     * Starts a cluster for tests on loopback, with reserved ports and longer election timeouts. Returns before a leader
     * is elected.
     *
     * @param directory a new data directory
     * @param chosen selects the ports to use, given a block of free ports
     * @param fatalErrors called when a replica fails fatally
     * @throws ServerStartException if the cluster cannot start; no server is left running
     */
    public static DevCluster startOnFreePorts(
            Path directory, UnaryOperator<DevPorts> chosen, FatalErrorHandler fatalErrors) {
        return startOnFreePorts(directory, chosen, Hosts.LOOPBACK, fatalErrors);
    }

    /** Like {@link #startOnFreePorts(Path, UnaryOperator, FatalErrorHandler)}, on the given hosts. */
    public static DevCluster startOnFreePorts(
            Path directory, UnaryOperator<DevPorts> chosen, Hosts hosts, FatalErrorHandler fatalErrors) {
        for (int attempt = 1; ; attempt++) {
            try {
                return ComponentLifecycle.start(lifecycle -> {
                    DevPorts free =
                            lifecycle.add("ports", PortBlockReservation.take(1)).ports();
                    return new DevCluster(directory, chosen.apply(free), hosts, Purpose.TESTS, fatalErrors, lifecycle);
                });
            } catch (ServerStartException e) {
                if (e.exitCode() != ExitCode.CANNOT_LISTEN || attempt == PORT_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private DevCluster(
            Path directory,
            DevPorts ports,
            Hosts hosts,
            Purpose purpose,
            FatalErrorHandler fatalErrors,
            ComponentLifecycle lifecycle) {
        this.secretFile = ensureSecretFile(directory);
        this.ports = ports;
        this.hosts = hosts;
        this.lifecycle = lifecycle;
        newDevRestore(directory, ports).installRestoredData();
        NamesrvConfig defaults = NamesrvConfig.forEmbeddedServer(secretFile);
        NamesrvConfig namesrv = new NamesrvConfig(
                hosts.listen(ports.namesrvAt(0)),
                ports.namesrvAt(1),
                hosts.listen(ports.namesrvAt(2)),
                secretFile,
                defaults.scanInterval(),
                defaults.routeExpiry(),
                TLS_CONFIG,
                defaults.remotingEnabled());
        lifecycle.add(
                "name server", purpose == Purpose.TESTS ? Namesrv.startForNewCluster(namesrv) : Namesrv.start(namesrv));
        for (int group = 1; group <= ports.groups(); group++) {
            groups.add(startGroup(replicaConfigs(group, directory, secretFile, ports, hosts, purpose), fatalErrors));
        }
        replicas = groups.get(0);
    }

    private static String brokerGroupName(int group) {
        return "g" + group;
    }

    /** Returns the highest number of a broker group that has data in the directory, or 1 for a new directory. */
    public static int groupsIn(Path directory) {
        return IntStream.rangeClosed(2, GROUPS_MAX)
                .filter(group -> Files.isDirectory(directory.resolve(brokerGroupName(group))))
                .max()
                .orElse(1);
    }

    /** Returns the names of the broker groups that are members of the cluster. */
    public List<String> servingGroups() {
        return brokerGroupNames(false);
    }

    /**
     * Returns the names of the broker groups that were removed from the cluster. Their replicas are still started, but
     * name servers do not advertise them to clients.
     */
    public List<String> removedGroups() {
        return brokerGroupNames(true);
    }

    private List<String> brokerGroupNames(boolean removed) {
        return IntStream.rangeClosed(1, groups.size())
                .filter(group -> groups.get(group - 1).isRemovedFromCluster() == removed)
                .mapToObj(DevCluster::brokerGroupName)
                .toList();
    }

    private EmbeddedBrokerGroup startGroup(List<BrokerConfig> configs, FatalErrorHandler fatalErrors) {
        EmbeddedBrokerGroup started = lifecycle.add(
                "replicas",
                new EmbeddedBrokerGroup(configs, new HostPort(hosts.localHost(), ports.namesrv()), fatalErrors));
        started.startAll();
        return started;
    }

    /** Returns the configurations of a broker group's replicas, with their data directories below {@code root}. */
    private static List<BrokerConfig> replicaConfigs(
            int group, Path root, Path secretFile, DevPorts ports, Hosts hosts, Purpose purpose) {
        Path directory = group == 1 ? root : root.resolve(brokerGroupName(group));
        DevPorts own = ports.ofGroup(group);
        // Each broker group after the first has one replica.
        int replicasPerDisk = ports.replicas().size() + ports.groups() - 1;
        SortedMap<Integer, ReplicaAddresses> advertised = new TreeMap<>();
        own.addresses()
                .forEach((replica, addresses) -> advertised.put(
                        replica,
                        new ReplicaAddresses(
                                hosts.advertised(addresses.client()),
                                addresses.peer(),
                                hosts.advertised(addresses.admin()))));
        List<BrokerConfig> configs = new ArrayList<>();
        own.addresses().forEach((replica, addresses) -> {
            HostPort ops = hosts.listen(own.opsAddress(replica));
            BrokerConfig config = BrokerConfig.forEmbeddedBroker(
                            replica,
                            advertised,
                            ops,
                            directory.resolve("broker-" + replica),
                            secretFile,
                            List.of(ports.namesrvAt(1)))
                    .withGroup(brokerGroupName(group))
                    .withTls(TLS_CONFIG)
                    .withKafkaLocalAdmin(true)
                    .withBackup(BackupConfig.toDirectory(
                            secretFile.resolveSibling("backup"),
                            BACKUP_INTERVAL,
                            BackupConfig.DEFAULT.checkpointInterval()))
                    .withRaft(purpose.raftConfig(advertised.size(), replicasPerDisk))
                    .withListen(new BrokerConfig.Listen(
                            hosts.listen(addresses.client()), addresses.peer(), hosts.listen(addresses.admin()), ops));
            configs.add(config);
        });
        return configs;
    }

    /**
     * Enables the backup and limits its size, until the result is closed. Does not block.
     *
     * @param limitBytes the size above which the backup of a broker group is disabled
     * @param notes receives a line for the user when a broker group is left without a backup
     */
    public DevBackup manageBackup(long limitBytes, Consumer<String> notes) {
        return new DevBackup(groups, limitBytes, notes);
    }

    /** Like {@link #restore(Path, DevPorts, Instant, List, Consumer)}, but accepts no loss. */
    public static Path restore(Path directory, DevPorts ports, Instant time, Consumer<String> progress) {
        return restore(directory, ports, time, List.of(), progress);
    }

    /**
     * Restores a stopped cluster to an earlier time from its backup. The next {@link #start} runs the cluster with the
     * restored data.
     *
     * @param acceptedLosses the names of the losses that do not reject the restore
     * @param progress receives a line for the user when the restore has advanced
     * @return the directory into which the next start moves the replicas' old data
     * @throws ServerStartException if the cluster is running, or the time cannot be restored
     */
    public static Path restore(
            Path directory, DevPorts ports, Instant time, List<String> acceptedLosses, Consumer<String> progress) {
        if (!Files.isDirectory(directory.resolve("backup"))) {
            throw new ServerStartException(
                    ExitCode.START_FAILED,
                    directory + " has no backup: only times after the start of its backup can be restored");
        }
        newDevRestore(directory, ports).restoreTo(time, acceptedLosses, progress);
        return directory.resolve(DevRestore.PRE_RESTORE_DATA_DIR);
    }

    private static DevRestore newDevRestore(Path directory, DevPorts ports) {
        Path secretFile = ensureSecretFile(directory);
        return new DevRestore(
                directory,
                root -> IntStream.rangeClosed(1, ports.groups())
                        .mapToObj(group ->
                                replicaConfigs(group, root, secretFile, ports, Hosts.LOOPBACK, Purpose.DEVELOPMENT))
                        .flatMap(List::stream)
                        .toList());
    }

    private static Path ensureSecretFile(Path directory) {
        Path file = directory.resolve("cluster.secret");
        try {
            Files.createDirectories(directory);
            if (!Files.exists(file)) {
                ClusterSecret.generateFile(file, new SecureRandom());
            }
        } catch (IOException e) {
            throw ServerStartException.cannotWrite(directory, e);
        }
        return file;
    }

    /** Returns the replicas of the first broker group, to kill or restart them or to advance their clock. */
    @Override
    public EmbeddedBrokerGroup replicas() {
        return replicas;
    }

    /**
     * Waits until clients can use every broker group; see {@link ClusterReadiness}.
     *
     * @throws IllegalStateException if a broker group is not ready within two minutes
     */
    public DevCluster awaitReady() {
        groups.forEach(EmbeddedBrokerGroup::awaitReady);
        return this;
    }

    /**
     * Returns whether the broker groups that this start has created are ready, which includes the highest feature
     * level. An existing broker group can stay at a lower level, or run without one of its replicas.
     */
    public boolean areNewGroupsReady() {
        return groups.stream().noneMatch(EmbeddedBrokerGroup::isNewAndNotReady);
    }

    public DevPorts ports() {
        return ports;
    }

    public Path secretFile() {
        return secretFile;
    }

    /** Returns the name server's address for clients in this process. */
    public String endpoints() {
        return new HostPort(hosts.localHost(), ports.namesrv()).toString();
    }

    /** Returns the name server's address for clients on other hosts. */
    public String advertisedEndpoints() {
        return hosts.advertised(ports.namesrvAt(0)).toString();
    }

    /** Returns {@code bootstrap.servers} for Kafka clients: the replicas of all broker groups that were not removed. */
    public String kafkaBootstrapServers() {
        return IntStream.rangeClosed(1, groups.size())
                .filter(group -> !groups.get(group - 1).isRemovedFromCluster())
                .mapToObj(ports::ofGroup)
                .flatMap(group -> group.addresses().values().stream())
                .map(replica -> hosts.advertised(replica.client()).toString())
                .collect(Collectors.joining(","));
    }

    public String advertisedHost() {
        return hosts.advertised();
    }

    /** Stops the servers in reverse start order. Each flushes its data to disk. */
    @Override
    public void close() {
        lifecycle.close();
    }
}
