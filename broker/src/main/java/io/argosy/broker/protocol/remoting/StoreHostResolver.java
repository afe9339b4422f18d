package io.argosy.broker.protocol.remoting;

import io.argosy.server.remoting.RemotingRouteHandler;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.Replica;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Provides the broker address (RocketMQ's "store host") that is written into messages for remoting clients. Clients
 * connect to it to return a failed message or to look a message up. Tools expect it to equal the master's address in
 * the topic route. It is therefore the advertised address of the replica that the route lists as master. Thread-safe.
 */
final class StoreHostResolver {

    static final long REFRESH_MILLIS = Duration.ofSeconds(30).toMillis();

    private final RouteSource routes;
    private final HostResolver resolver;
    private final InstantSource clock;

    // The cached DNS lookup, guarded by this. It has a lock instead of an owner thread, because network threads read it
    // for each response.
    private String host = "";
    private Optional<InetAddress> address = Optional.empty();
    private long refreshAtMillis;

    /** The master in one list of broker groups. The routes return the same list for many messages. */
    private record Master(List<RouteSource.BrokerGroup> groups, Replica replica) {}

    private volatile @Nullable Master lastMaster;

    StoreHostResolver(RouteSource routes, HostResolver resolver, InstantSource clock) {
        this.routes = routes;
        this.resolver = resolver;
        this.clock = clock;
    }

    /** Returns the address of the routes' master, preferably IPv4; empty until it resolves to a usable one. */
    Optional<HostAddress> advertisedAddress() {
        List<RouteSource.BrokerGroup> own = routes.localBrokerGroups();
        if (own.isEmpty() || own.get(0).replicas().isEmpty()) {
            return Optional.empty();
        }
        Replica master = masterOf(own);
        return addressOf(master.clientHost()).map(known -> HostAddress.of(known, master.clientPort()));
    }

    @SuppressWarnings("ReferenceEquality") // Comparing the contents would cost more than finding the master.
    private Replica masterOf(List<RouteSource.BrokerGroup> groups) {
        Master master = lastMaster;
        if (master == null || master.groups != groups) {
            master = new Master(groups, RemotingRouteHandler.masterReplica(groups.get(0)));
            lastMaster = master;
        }
        return master.replica;
    }

    private synchronized Optional<InetAddress> addressOf(String name) {
        long nowMillis = clock.millis();
        if (!name.equals(host)) {
            host = name;
            address = PeerEndpoints.parseIpAddress(name);
            refreshAtMillis = address.isEmpty() ? nowMillis : Long.MAX_VALUE;
        }
        if (nowMillis >= refreshAtMillis) {
            refreshAtMillis = nowMillis + REFRESH_MILLIS;
            var _ = resolver.resolve(name).thenAccept(addresses -> onResolved(name, addresses));
        }
        return address;
    }

    /**
     * Stores the result of a DNS lookup. After a failed lookup, the previous address is kept. Loopback addresses count
     * only for {@code localhost}: Debian and Ubuntu map a machine's own name to 127.0.1.1, which its clients do not.
     */
    private synchronized void onResolved(String name, List<InetAddress> found) {
        List<InetAddress> addresses = found.stream()
                .filter(address -> !address.isLoopbackAddress() || name.equalsIgnoreCase("localhost"))
                .toList();
        if (name.equals(host) && !addresses.isEmpty()) {
            address = addresses.stream()
                    .filter(Inet4Address.class::isInstance)
                    .findFirst()
                    .or(() -> Optional.of(addresses.get(0)));
        }
    }
}
