package io.argosy.embedded;

import io.argosy.broker.ReplicaAddresses;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.ServerStartException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The ports of a development cluster.
 *
 * @param namesrv the name server's client port; the next two port numbers are its registration and health ports
 * @param replicas the client port of each replica of the first broker group; the next three port numbers are that
 *     replica's peer, admin and health ports
 * @param groups the number of broker groups; each group after the first has one replica, whose ports come after those
 *     of the previous group
 */
public record DevPorts(int namesrv, List<Integer> replicas, int groups) {

    public static final int REPLICAS = 3;

    private static final int DEFAULT_NAME_SERVER_PORT = 8081;
    private static final int DEFAULT_REPLICA_PORT = 10911;
    private static final int PORT_STRIDE = 10;
    private static final int PORTS_PER_NAME_SERVER = 3;
    private static final int PORTS_PER_REPLICA = 4;
    private static final String LOOPBACK = "127.0.0.1";

    public DevPorts {
        replicas = List.copyOf(replicas);
    }

    /** Creates the ports of a cluster with one broker group. */
    public DevPorts(int namesrv, List<Integer> replicas) {
        this(namesrv, replicas, 1);
    }

    public DevPorts withGroups(int count) {
        return new DevPorts(namesrv, replicas, count);
    }

    /** Returns the ports of one broker group. Groups are numbered from 1. */
    public DevPorts ofGroup(int group) {
        return new DevPorts(
                namesrv,
                group == 1 ? replicas : List.of(replicas.get(replicas.size() - 1) + (group - 1) * PORT_STRIDE));
    }

    /** Returns the default ports, which the tutorials use. */
    public static DevPorts usual() {
        return new DevPorts(
                DEFAULT_NAME_SERVER_PORT,
                List.of(
                        DEFAULT_REPLICA_PORT,
                        DEFAULT_REPLICA_PORT + PORT_STRIDE,
                        DEFAULT_REPLICA_PORT + 2 * PORT_STRIDE));
    }

    public static DevPorts from(int base) {
        return new DevPorts(base, List.of(base + PORT_STRIDE, base + 2 * PORT_STRIDE, base + 3 * PORT_STRIDE));
    }

    /**
     * Returns a block of ports for the given number of broker groups. The ports are currently neither in use nor
     * reserved by another cluster.
     *
     * @throws ServerStartException if there is no such block
     */
    public static DevPorts free(int groups) {
        try (PortBlockReservation reservation = PortBlockReservation.take(groups)) {
            return reservation.ports();
        }
    }

    /** Returns a copy with the ports of only the first replica, for a single-replica cluster that starts faster. */
    public DevPorts alone() {
        return new DevPorts(namesrv, replicas.subList(0, 1), groups);
    }

    /**
     * Returns whether all ports of the cluster are free. The check briefly binds each port, which could disturb another
     * cluster that is restarting a replica on it. It therefore stops at the first port that is in use.
     */
    public boolean areFree() {
        return all().allMatch(DevPorts::isFree);
    }

    public List<Integer> taken() {
        return all().filter(port -> !isFree(port)).boxed().toList();
    }

    /** Returns the highest port of the cluster. */
    int lastPort() {
        return all().max().orElseThrow();
    }

    private IntStream all() {
        return IntStream.concat(
                IntStream.range(namesrv, namesrv + PORTS_PER_NAME_SERVER),
                IntStream.rangeClosed(1, groups)
                        .boxed()
                        .flatMap(group -> ofGroup(group).replicas.stream())
                        .flatMapToInt(port -> IntStream.range(port, port + PORTS_PER_REPLICA)));
    }

    public static String inWords(List<Integer> taken) {
        String few = taken.stream().limit(3).map(String::valueOf).collect(Collectors.joining(", "));
        return taken.size() == 1
                ? "port " + few + " is taken"
                : "ports " + few + (taken.size() > 3 ? " and " + (taken.size() - 3) + " more" : "") + " are taken";
    }

    public static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the port of the web console, which comes right after the name server's ports. */
    public int console() {
        return namesrv + PORTS_PER_NAME_SERVER;
    }

    public HostPort namesrvAt(int offset) {
        return new HostPort(LOOPBACK, namesrv + offset);
    }

    /** Returns each replica's client, peer and admin addresses, by replica ID. IDs start at 1. */
    public SortedMap<Integer, ReplicaAddresses> addresses() {
        SortedMap<Integer, ReplicaAddresses> addresses = new TreeMap<>();
        for (int i = 0; i < replicas.size(); i++) {
            int port = replicas.get(i);
            addresses.put(
                    i + 1,
                    new ReplicaAddresses(
                            new HostPort(LOOPBACK, port),
                            new HostPort(LOOPBACK, port + 1),
                            new HostPort(LOOPBACK, port + 2)));
        }
        return addresses;
    }

    HostPort opsAddress(int replica) {
        return new HostPort(LOOPBACK, replicas.get(replica - 1) + 3);
    }
}
