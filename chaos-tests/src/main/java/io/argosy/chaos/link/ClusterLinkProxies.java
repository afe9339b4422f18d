package io.argosy.chaos.link;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;

/**
 * Owns a {@link FaultProxy} for each directed link of a cluster: from each replica to each other replica, and from the
 * clients to each replica. When a replica is added, the existing replicas share one proxy to it.
 */
public final class ClusterLinkProxies implements AutoCloseable {

    /**
     * A pseudo replica ID that means "any existing replica" as the source of a link. When a replica is added, all
     * existing replicas reach it through one shared proxy, which is registered under this ID.
     */
    private static final int ANY_EXISTING_REPLICA = 0;

    private record DirectedLink(int from, int to) {}

    private final Path linksFile;
    private final IntUnaryOperator clientPortOfReplica;
    private final Map<DirectedLink, FaultProxy> peerProxies =
            new TreeMap<>(Comparator.comparingInt(DirectedLink::from).thenComparingInt(DirectedLink::to));
    private final Map<Integer, FaultProxy> clientProxies = new TreeMap<>();

    /**
     * @param linksFile the file from which {@code cluster.sh} reads the proxy ports
     * @param clientPortOfReplica maps a replica ID, starting at 1, to its client port; the peer port is one higher
     */
    public ClusterLinkProxies(int replicas, Path linksFile, IntUnaryOperator clientPortOfReplica) {
        this.linksFile = linksFile;
        this.clientPortOfReplica = clientPortOfReplica;
        for (int to = 1; to <= replicas; to++) {
            clientProxies.put(to, new FaultProxy(clientPortOfReplica.applyAsInt(to)));
            for (int from = 1; from <= replicas; from++) {
                if (from != to) {
                    peerProxies.put(new DirectedLink(from, to), new FaultProxy(clientPortOfReplica.applyAsInt(to) + 1));
                }
            }
        }
        writeLinksFile();
    }

    /** Creates the proxies for a new replica. Call this before starting the replica. */
    public void add(int replica) {
        for (int other : clientProxies.keySet()) {
            peerProxies.put(
                    new DirectedLink(replica, other), new FaultProxy(clientPortOfReplica.applyAsInt(other) + 1));
        }
        clientProxies.put(replica, new FaultProxy(clientPortOfReplica.applyAsInt(replica)));
        peerProxies.put(
                new DirectedLink(ANY_EXISTING_REPLICA, replica),
                new FaultProxy(clientPortOfReplica.applyAsInt(replica) + 1));
        writeLinksFile();
    }

    public void remove(int replica) {
        peerProxies.entrySet().removeIf(link -> {
            boolean ends = link.getKey().from == replica || link.getKey().to == replica;
            if (ends) {
                link.getValue().close();
            }
            return ends;
        });
        Optional.ofNullable(clientProxies.remove(replica)).ifPresent(FaultProxy::close);
        writeLinksFile();
    }

    private void writeLinksFile() {
        List<String> lines = new ArrayList<>();
        clientProxies.forEach((replica, link) -> lines.add("client " + replica + " " + link.port()));
        peerProxies.forEach((pair, link) -> lines.add("peer " + pair.from + " " + pair.to + " " + link.port()));
        try {
            Files.createDirectories(linksFile.toAbsolutePath().getParent());
            Files.write(linksFile, lines);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private FaultProxy proxyBetween(int from, int to) {
        return Optional.ofNullable(peerProxies.get(new DirectedLink(from, to)))
                .or(() -> Optional.ofNullable(peerProxies.get(new DirectedLink(ANY_EXISTING_REPLICA, to))))
                .orElseThrow(() -> new IllegalArgumentException("no link from " + from + " to " + to));
    }

    /**
     * Returns the proxy directions that carry bytes from replica {@code from} to replica {@code to}. There are two,
     * because either replica can open a connection to the other.
     */
    public List<FaultProxy.Direction> trafficDirectionsBetween(int from, int to) {
        return List.of(proxyBetween(from, to).upstream(), proxyBetween(to, from).downstream());
    }

    /** Returns the directions that carry bytes from all other replicas to this one. */
    public List<FaultProxy.Direction> directionsToReplica(int replica) {
        return otherReplicas(replica)
                .flatMap(other -> trafficDirectionsBetween(other, replica).stream())
                .toList();
    }

    /** Returns the directions that carry bytes from this replica to all others. */
    public List<FaultProxy.Direction> directionsFromReplica(int replica) {
        return otherReplicas(replica)
                .flatMap(other -> trafficDirectionsBetween(replica, other).stream())
                .toList();
    }

    private Stream<Integer> otherReplicas(int replica) {
        return clientProxies.keySet().stream().filter(other -> other != replica);
    }

    /** Returns both directions of all links between clients and replicas. */
    public List<FaultProxy.Direction> clientTrafficDirections() {
        return clientProxies.values().stream()
                .flatMap(link -> Stream.of(link.upstream(), link.downstream()))
                .toList();
    }

    /** Calls {@link FaultProxy#setRejectingConnections} on the proxy for a replica's client connections. */
    public long rejectClients(int replica, boolean on) {
        return Optional.ofNullable(clientProxies.get(replica)).orElseThrow().setRejectingConnections(on);
    }

    /** Resets all client connections and returns their number. */
    public int resetClientConnections() {
        return clientProxies.values().stream()
                .mapToInt(FaultProxy::resetConnections)
                .sum();
    }

    /** Resets all connections between replicas and returns their number. */
    public int resetPeerConnections() {
        return peerProxies.values().stream()
                .mapToInt(FaultProxy::resetConnections)
                .sum();
    }

    @Override
    public void close() {
        peerProxies.values().forEach(FaultProxy::close);
        clientProxies.values().forEach(FaultProxy::close);
    }
}
