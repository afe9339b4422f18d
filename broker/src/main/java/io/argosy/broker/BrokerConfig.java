package io.argosy.broker;

import io.argosy.broker.hosts.HostList;
import io.argosy.broker.leader.access.OpenTo;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftConfig.ElectionTiming;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import io.argosy.wire.route.Placement;
import io.argosy.wire.tls.ServerTlsConfig;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The configuration of a broker. {@link BrokerConfigKeys} defines the key, default and range of each setting.
 *
 * @param group the name of the broker group (the Raft group that this broker is a replica of)
 * @param replica the ID of this replica in the broker group
 * @param replicas the addresses of all replicas of the broker group, including this one
 * @param hosts the host list, if the broker group is configured with one. {@code replicas} then has the first ID of
 *     every other host
 * @param peerAddressOverrides the addresses at which this replica reaches peers behind a proxy or NAT, by replica ID
 * @param listen the addresses that this process binds
 * @param dataDir the data directory, which only this process may use
 * @param secretFile the file with the cluster secret
 * @param nameServers the addresses of the name servers to register with; may be empty, because clients can also get
 *     topic routes from brokers
 * @param tls the TLS settings for clients and other servers
 * @param connectionsPerAddress the maximum number of client connections per IP address; 0 for unlimited
 * @param disconnectTimeout how long a push consumer of Argosy's client keeps its messages without a connection
 * @param acceptsRemotingClients whether the client port also accepts remoting, RocketMQ's older TCP protocol
 * @param acceptsKafkaClients whether the client port also accepts the Kafka protocol
 * @param kafkaLocalAdmin whether anonymous Kafka clients on this machine may manage topics and consumer groups
 * @param openTo which clients may connect while access control is not enforced
 * @param raft the timing, limits and log storage of Raft
 * @param topics the defaults for new topics
 * @param memory the memory limits
 * @param registrationHeartbeat the interval between heartbeats to name servers
 * @param consumerGroupExpiry how long a consumer group may have neither clients nor progress before topics stop retaining its
 *     unread messages; zero for no limit
 * @param backup the object store and the timing of the continuous backup
 */
public record BrokerConfig(
        String group,
        int replica,
        SortedMap<Integer, ReplicaAddresses> replicas,
        Optional<HostList> hosts,
        Map<Integer, HostPort> peerAddressOverrides,
        Listen listen,
        Path dataDir,
        Path secretFile,
        List<HostPort> nameServers,
        ServerTlsConfig tls,
        int connectionsPerAddress,
        Duration disconnectTimeout,
        boolean acceptsRemotingClients,
        boolean acceptsKafkaClients,
        boolean kafkaLocalAdmin,
        OpenTo openTo,
        Raft raft,
        TopicDefaults topics,
        Memory memory,
        Duration registrationHeartbeat,
        Duration consumerGroupExpiry,
        BackupConfig backup,
        PlacementConfig placement) {

    public BrokerConfig {
        replicas = Collections.unmodifiableSortedMap(new TreeMap<>(replicas));
        peerAddressOverrides = Map.copyOf(peerAddressOverrides);
        nameServers = List.copyOf(nameServers);
        if (!replicas.containsKey(replica)) {
            throw new IllegalArgumentException(
                    "replica " + replica + " is not among the replicas " + replicas.keySet());
        }
        if (!replicas.keySet().containsAll(peerAddressOverrides.keySet())) {
            throw new IllegalArgumentException("peerAddressOverrides name replicas that do not exist: "
                    + peerAddressOverrides.keySet() + ", there are " + replicas.keySet());
        }
    }

    /** The listen addresses. Port 0 selects any free port. */
    public record Listen(HostPort client, HostPort peer, HostPort admin, HostPort ops) {}

    /**
     * The parts of {@link RaftConfig} that the broker configuration sets.
     *
     * @param replicasPerDisk the number of replicas that divide the free space of this replica's disk
     * @param peerPlaintext whether log entries are sent without TLS between this replica and peers with the same setting
     */
    public record Raft(
            ElectionTiming timing,
            RaftConfig.ReplicationLimits limits,
            RaftConfig.StorageConfig storage,
            int replicasPerDisk,
            boolean peerPlaintext) {
        public static final Raft DEFAULT = new Raft(
                ElectionTiming.DEFAULT, RaftConfig.ReplicationLimits.DEFAULT, RaftConfig.StorageConfig.DEFAULT);

        /** Creates the settings of a replica that has its own disk. */
        public Raft(ElectionTiming timing, RaftConfig.ReplicationLimits limits, RaftConfig.StorageConfig storage) {
            this(timing, limits, storage, 1);
        }

        /** Creates the settings of a replica that always uses TLS. */
        public Raft(
                ElectionTiming timing,
                RaftConfig.ReplicationLimits limits,
                RaftConfig.StorageConfig storage,
                int replicasPerDisk) {
            this(timing, limits, storage, replicasPerDisk, false);
        }
    }

    /**
     * The broker's configurable memory limits.
     *
     * @param stateBytes the native memory for RocksDB's block cache and write buffers; default 64 MiB
     * @param bufferedRequestBytes the memory for client requests that are buffered while no leader is known; default 32 MiB
     */
    public record Memory(long stateBytes, long bufferedRequestBytes) {
        public static final Memory DEFAULT = new Memory(64L << 20, 32L << 20);
    }

    /** Returns the defaults for an embedded broker, which listens on its addresses in {@code replicas}. */
    public static BrokerConfig forEmbeddedBroker(
            int replica,
            SortedMap<Integer, ReplicaAddresses> replicas,
            HostPort ops,
            Path dataDir,
            Path secretFile,
            List<HostPort> nameServers) {
        ReplicaAddresses self = replicas.get(replica);
        if (self == null) {
            throw new IllegalArgumentException("replica " + replica + " is not among " + replicas.keySet());
        }
        return new BrokerConfig(
                BrokerConfigKeys.GROUP_DEFAULT,
                replica,
                replicas,
                Optional.empty(),
                Map.of(),
                new Listen(self.client(), self.peer(), self.admin(), ops),
                dataDir,
                secretFile,
                nameServers,
                ServerTlsConfig.DEFAULT,
                0,
                ClientRegistry.DISCONNECTED_EXPIRY,
                true,
                true,
                false,
                OpenTo.EVERYBODY,
                Raft.DEFAULT,
                TopicDefaults.DEFAULT,
                Memory.DEFAULT,
                BrokerConfigKeys.REGISTRATION_HEARTBEAT_DEFAULT,
                BrokerConfigKeys.GROUP_EXPIRY_DEFAULT,
                BackupConfig.DEFAULT,
                PlacementConfig.DEFAULT);
    }

    public BrokerConfig withGroup(String other) {
        return copyWith(other, replica, listen, tls, raft, backup, kafkaLocalAdmin);
    }

    /** Returns a copy with other Raft settings, for tests. */
    public BrokerConfig withRaft(Raft other) {
        return copyWith(group, replica, listen, tls, other, backup, kafkaLocalAdmin);
    }

    /** Returns a copy with other listen addresses. The advertised addresses stay the same. */
    public BrokerConfig withListen(Listen other) {
        return copyWith(group, replica, other, tls, raft, backup, kafkaLocalAdmin);
    }

    public BrokerConfig withTls(ServerTlsConfig other) {
        return copyWith(group, replica, listen, other, raft, backup, kafkaLocalAdmin);
    }

    public BrokerConfig withBackup(BackupConfig other) {
        return copyWith(group, replica, listen, tls, raft, other, kafkaLocalAdmin);
    }

    public BrokerConfig withKafkaLocalAdmin(boolean allowed) {
        return copyWith(group, replica, listen, tls, raft, backup, allowed);
    }

    /** Returns a copy with another replica ID, as after a disk replacement. Requires a configured host list. */
    BrokerConfig withReplica(int id) {
        return copyWith(group, id, listen, tls, raft, backup, kafkaLocalAdmin);
    }

    private BrokerConfig copyWith(
            String newGroup,
            int newReplica,
            Listen newListen,
            ServerTlsConfig newTls,
            Raft newRaft,
            BackupConfig newBackup,
            boolean newKafkaLocalAdmin) {
        return new BrokerConfig(
                newGroup,
                newReplica,
                hosts.map(list -> list.replicas(newReplica)).orElse(replicas),
                hosts,
                peerAddressOverrides,
                newListen,
                dataDir,
                secretFile,
                nameServers,
                newTls,
                connectionsPerAddress,
                disconnectTimeout,
                acceptsRemotingClients,
                acceptsKafkaClients,
                newKafkaLocalAdmin,
                openTo,
                newRaft,
                topics,
                memory,
                registrationHeartbeat,
                consumerGroupExpiry,
                newBackup,
                placement);
    }

    /** Returns the configured addresses of a replica or, with a host list, of the host that the ID belongs to. */
    public Optional<ReplicaAddresses> addressesOf(int replicaId) {
        return Optional.ofNullable(replicas.get(replicaId))
                .or(() -> hosts.flatMap(list -> list.addressesAt(HostList.hostSlotOf(replicaId))));
    }

    /** Returns this broker's machine and zone. */
    public Placement ownPlacement() {
        return placement.ownAt(
                Objects.requireNonNull(replicas.get(replica)).admin().host());
    }

    public RaftConfig raftConfig() {
        return new RaftConfig(
                group,
                new ReplicaId(replica),
                replicas.keySet().stream().collect(Collectors.toMap(ReplicaId::new, this::peerAddress)),
                listen.peer().resolve(),
                dataDir,
                raft.timing(),
                raft.limits(),
                storageThatFitsTheDisk());
    }

    /** Without {@code raft.maxBytes}, the disk is the storage limit, so it caps the segment size in the same way. */
    private RaftConfig.StorageConfig storageThatFitsTheDisk() {
        Path existing = dataDir.toAbsolutePath();
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = Objects.requireNonNull(existing.getParent());
        }
        // An unknown size is 0, which caps nothing.
        long diskBytes = existing.toFile().getTotalSpace() / raft.replicasPerDisk();
        RaftConfig.StorageConfig wanted = raft.storage();
        return new RaftConfig.StorageConfig(
                wanted.flush(),
                BrokerConfigKeys.segmentBytes(wanted.segmentBytes(), diskBytes),
                wanted.maxBytes(),
                wanted.scrub());
    }

    /** Returns a peer's address unresolved, so that its host name is resolved again for each connection. */
    private InetSocketAddress peerAddress(Integer id) {
        HostPort address = peerAddressOverrides.getOrDefault(
                id, Objects.requireNonNull(replicas.get(id)).peer());
        return InetSocketAddress.createUnresolved(address.host(), address.port());
    }
}
