package io.argosy.broker;

import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import io.argosy.wire.tls.Encryption;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Settings of a broker; {@link BrokerKeys} has the key, default and range of each.
 *
 * @param group name of the broker group
 * @param replica id of this replica in it
 * @param replicas addresses of all replicas of the group, this one included
 * @param peerAddressOverrides replica id to the address at which this replica reaches that peer, where it differs
 *     (fault proxy, address translation)
 * @param listen what this process binds
 * @param dataFolder exclusive to this process
 * @param secretFile holds what all processes of the cluster share
 * @param nameServers registration addresses; may be empty: brokers answer routes too
 * @param tls for clients and other servers
 * @param connectionsPerAddress that clients at one address may have; 0 for any number
 * @param classicClients whether the port for clients takes those of the remoting protocol, too
 * @param openToEverybody else clients on other machines need a user, whatever the mode of access control
 * @param raft timings, limits, storage of the log
 * @param topics what new topics are like
 * @param memory budgets
 * @param registrationHeartbeat between signs of life to name servers
 * @param groupExpiry after which a consumer group without clients and progress is removed; zero: never
 */
public record BrokerConfig(
        String group,
        int replica,
        SortedMap<Integer, ReplicaAddresses> replicas,
        Map<Integer, HostPort> peerAddressOverrides,
        Listen listen,
        Path dataFolder,
        Path secretFile,
        List<HostPort> nameServers,
        Encryption tls,
        int connectionsPerAddress,
        boolean classicClients,
        boolean openToEverybody,
        Raft raft,
        TopicDefaults topics,
        Memory memory,
        Duration registrationHeartbeat,
        Duration groupExpiry) {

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

    /** Port 0 takes any free one. */
    public record Listen(HostPort client, HostPort peer, HostPort admin, HostPort ops) {}

    /** Parts of {@link RaftConfig}. */
    public record Raft(RaftConfig.Timing timing, RaftConfig.Limits limits, RaftConfig.Storage storage) {
        public static final Raft DEFAULT =
                new Raft(RaftConfig.Timing.DEFAULT, RaftConfig.Limits.DEFAULT, RaftConfig.Storage.DEFAULT);
    }

    /**
     * @param stateBytes of native memory for RocksDB: block cache and write buffers; 64 MiB
     * @param heldCallsBytes of calls that wait for a leader; 32 MiB
     */
    public record Memory(long stateBytes, long heldCallsBytes) {
        public static final Memory DEFAULT = new Memory(64L << 20, 32L << 20);
    }

    /** For embedding: loopback, defaults everywhere, listening where the replicas' addresses say. */
    public static BrokerConfig local(
            int replica,
            SortedMap<Integer, ReplicaAddresses> replicas,
            HostPort ops,
            Path dataFolder,
            Path secretFile,
            List<HostPort> nameServers) {
        ReplicaAddresses self = replicas.get(replica);
        if (self == null) {
            throw new IllegalArgumentException("replica " + replica + " is not among " + replicas.keySet());
        }
        return new BrokerConfig(
                BrokerKeys.GROUP_DEFAULT,
                replica,
                replicas,
                Map.of(),
                new Listen(self.client(), self.peer(), self.admin(), ops),
                dataFolder,
                secretFile,
                nameServers,
                Encryption.DEFAULT,
                0,
                true,
                true,
                Raft.DEFAULT,
                TopicDefaults.DEFAULT,
                Memory.DEFAULT,
                BrokerKeys.REGISTRATION_HEARTBEAT_DEFAULT,
                BrokerKeys.GROUP_EXPIRY_DEFAULT);
    }

    /** The same in another broker group. */
    public BrokerConfig withGroup(String other) {
        return with(other, listen, tls, raft);
    }

    /** The same with other settings for Raft; for tests. */
    public BrokerConfig withRaft(Raft other) {
        return with(group, listen, tls, other);
    }

    /** The same, listening elsewhere than at the addresses that others are told. */
    public BrokerConfig withListen(Listen other) {
        return with(group, other, tls, raft);
    }

    /** The same with other encryption. */
    public BrokerConfig withTls(Encryption other) {
        return with(group, listen, other, raft);
    }

    private BrokerConfig with(String newGroup, Listen newListen, Encryption newTls, Raft newRaft) {
        return new BrokerConfig(
                newGroup,
                replica,
                replicas,
                peerAddressOverrides,
                newListen,
                dataFolder,
                secretFile,
                nameServers,
                newTls,
                connectionsPerAddress,
                classicClients,
                openToEverybody,
                newRaft,
                topics,
                memory,
                registrationHeartbeat,
                groupExpiry);
    }

    /** What the replica's node needs. */
    public RaftConfig raftConfig() {
        return new RaftConfig(
                group,
                new ReplicaId(replica),
                replicas.keySet().stream().collect(Collectors.toMap(ReplicaId::new, this::peerAddress)),
                listen.peer().resolve(),
                dataFolder,
                raft.timing(),
                raft.limits(),
                raft.storage());
    }

    /** A name stays a name, and is looked up again with each connection. */
    private InetSocketAddress peerAddress(Integer id) {
        ReplicaAddresses addresses = replicas.get(id);
        HostPort address = peerAddressOverrides.containsKey(id)
                ? peerAddressOverrides.get(id)
                : addresses == null ? listen.peer() : addresses.peer();
        return InetSocketAddress.createUnresolved(address.host(), address.port());
    }
}
