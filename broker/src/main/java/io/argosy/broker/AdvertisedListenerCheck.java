package io.argosy.broker;

import io.argosy.server.config.HostPort;
import io.argosy.server.doctor.SystemCheckResult;
import io.argosy.wire.name.HostPortFormat;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * Checks that a replica listens on the addresses that it advertises. It resolves host names but opens no connection.
 */
record AdvertisedListenerCheck(BrokerConfig config, Function<HostPort, InetSocketAddress> resolver) {

    List<SystemCheckResult> runAll() {
        BrokerConfig.Listen listen = config.listen();
        List<SystemCheckResult> all = new ArrayList<>(List.of(
                checkOwnAddress("client", "clients", listen.client(), ReplicaAddresses::client),
                checkOwnAddress("peer", "the other replicas", listen.peer(), ReplicaAddresses::peer),
                checkOwnAddress("admin", "tools", listen.admin(), ReplicaAddresses::admin)));
        config.replicas().forEach((id, told) -> {
            if (id != config.replica()) {
                all.add(checkAddressResolves(
                        "replica " + id, config.peerAddressOverrides().getOrDefault(id, told.peer())));
            }
        });
        config.nameServers().forEach(address -> all.add(checkAddressResolves("name server", address)));
        return all;
    }

    private SystemCheckResult checkOwnAddress(
            String port, String who, HostPort listen, Function<ReplicaAddresses, HostPort> part) {
        HostPort advertised =
                part.apply(Objects.requireNonNull(config.replicas().get(config.replica())));
        Optional<InetAddress> bound = resolve(listen);
        Optional<InetAddress> sentTo = resolve(advertised);
        boolean bindsAll = bound.filter(InetAddress::isAnyLocalAddress).isPresent();
        boolean bindsLoopback = bound.filter(InetAddress::isLoopbackAddress).isPresent();
        boolean toldHere = sentTo.filter(AdvertisedListenerCheck::isLocal).isPresent();
        // Matches by text, because a name may resolve to loopback here and to this machine's address elsewhere.
        boolean advertisesLoopback = HostPortFormat.isLoopback(advertised.host());
        boolean mappedToLoopback = !advertisesLoopback
                && sentTo.filter(InetAddress::isLoopbackAddress).isPresent();
        boolean othersAreElsewhere = config.replicas().values().stream()
                .map(ReplicaAddresses::peer)
                .anyMatch(peer ->
                        resolve(peer).filter(AdvertisedListenerCheck::isLocal).isEmpty());
        String key = config.hosts().isPresent()
                ? "this machine's entry in hosts"
                : "replicas." + config.replica() + "." + port;
        String name = "set " + key + " to an address of this machine that " + who + " reach"
                + (port.equals("client") ? ", or advertisedClientAddress" : "");
        String open = "set " + port + ".host: 0.0.0.0";
        String mapping = "the name " + advertised.host() + " resolves to a loopback address on this machine";
        String remap = "map " + advertised.host() + " to this machine's network address in /etc/hosts";
        return SystemCheckResult.ok(
                        port + " address", advertised + ", listens on " + listen, "one that " + who + " reach")
                .problemIf(
                        !bindsAll
                                && bound.filter(AdvertisedListenerCheck::isLocal)
                                        .isEmpty(),
                        "this machine has no address " + listen.host() + " to listen on",
                        open)
                .problemIf(
                        sentTo.filter(InetAddress::isAnyLocalAddress).isPresent(),
                        who + " are sent to " + advertised.host() + ", which is a wildcard address",
                        name)
                .problemIf(
                        advertisesLoopback && othersAreElsewhere,
                        "the broker group spans several machines, and " + who
                                + " on the other machines are sent to their own loopback address",
                        name)
                .problemIf(
                        !bindsAll && !sentTo.equals(bound) && (toldHere || bindsLoopback),
                        who + " are sent to " + advertised.host() + ", where this replica does not listen",
                        open)
                .problemIf(
                        advertisesLoopback && !bindsLoopback && port.equals("client"),
                        "clients on other machines can connect, but are then sent to their own loopback address",
                        name)
                .problemIf(
                        mappedToLoopback && bindsLoopback && othersAreElsewhere,
                        mapping + ", and this replica listens only there",
                        open)
                .adviceIf(
                        mappedToLoopback && port.equals("client"),
                        mapping
                                + ", so the message IDs of remoting clients contain the local address of their connection,"
                                + " which is unreachable behind port forwarding",
                        remap)
                .adviceIf(
                        sentTo.isEmpty(), "the name " + advertised.host() + " cannot be resolved on this machine", name)
                .adviceIf(
                        listen.port() != 0 && listen.port() != advertised.port(),
                        "the ports differ, which works only with port forwarding",
                        "set " + port + ".port: " + advertised.port())
                .adviceIf(
                        !toldHere,
                        "the address does not belong to this machine, which works only with port forwarding",
                        name);
    }

    private SystemCheckResult checkAddressResolves(String check, HostPort address) {
        return SystemCheckResult.ok(check, address.toString(), "a host name that can be resolved")
                .problemIf(
                        resolve(address).isEmpty(),
                        "the name " + address.host() + " cannot be resolved on this machine",
                        "correct the name, or add it to the DNS or to /etc/hosts");
    }

    private Optional<InetAddress> resolve(HostPort address) {
        return Optional.ofNullable(resolver.apply(address).getAddress());
    }

    private static boolean isLocal(InetAddress address) {
        try {
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return true; // The machine's network interfaces cannot be listed, so assume that the address is correct.
        }
    }
}
