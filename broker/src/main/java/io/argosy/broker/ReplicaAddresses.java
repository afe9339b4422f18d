package io.argosy.broker;

import io.argosy.server.config.ConfigValueType;
import io.argosy.server.config.HostPort;
import io.argosy.wire.name.ReplicaIdRange;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The advertised addresses of a replica.
 *
 * @param client the address for clients; it is published in routes, so it must be valid on every machine
 * @param peer the address for Raft traffic from the other replicas
 * @param admin the address for admin requests from tools and other replicas
 */
public record ReplicaAddresses(HostPort client, HostPort peer, HostPort admin) {

    static final ConfigValueType<Integer> ID = ConfigValueType.integer(1, ReplicaIdRange.MAX);

    /**
     * Parses {@code 1.client=host:port,1.peer=host:port,1.admin=host:port,2.client=...}, or the equivalent nested map
     * in a file.
     */
    static final ConfigValueType<SortedMap<Integer, ReplicaAddresses>> MAP = new ConfigValueType<>(
            "map",
            "for each replica id (1 to " + ReplicaIdRange.MAX + "): client, peer and admin = host:port",
            ReplicaAddresses::parseAll,
            ReplicaAddresses::formatAll);

    private static SortedMap<Integer, ReplicaAddresses> parseAll(String text) {
        SortedMap<Integer, Map<String, HostPort>> partsById = new TreeMap<>();
        for (String part : ConfigValueType.splitOnCommas(text)) {
            int dot = part.indexOf('.');
            int equals = part.indexOf('=');
            if (dot < 0 || equals < dot) {
                throw new IllegalArgumentException("'" + part + "' is not ID.client=, ID.peer= or ID.admin=host:port");
            }
            String plane = part.substring(dot + 1, equals).strip();
            if (!List.of("client", "peer", "admin").contains(plane)) {
                throw new IllegalArgumentException("'" + plane + "' must be client, peer or admin");
            }
            Integer id = ID.read(part.substring(0, dot).strip());
            HostPort address = HostPort.parse(part.substring(equals + 1).strip());
            if (partsById.computeIfAbsent(id, i -> new TreeMap<>()).put(plane, address) != null) {
                throw new IllegalArgumentException("'" + id + "." + plane + "' occurs twice");
            }
        }
        SortedMap<Integer, ReplicaAddresses> addresses = new TreeMap<>();
        partsById.forEach((id, parts) -> addresses.put(
                id,
                new ReplicaAddresses(
                        requireAddress(id, parts, "client"),
                        requireAddress(id, parts, "peer"),
                        requireAddress(id, parts, "admin"))));
        return Collections.unmodifiableSortedMap(addresses);
    }

    private static HostPort requireAddress(Integer id, Map<String, HostPort> parts, String plane) {
        return Optional.ofNullable(parts.get(plane))
                .orElseThrow(() -> new IllegalArgumentException("replica " + id + " lacks its " + plane + " address"));
    }

    private static String formatAll(SortedMap<Integer, ReplicaAddresses> addresses) {
        return addresses.entrySet().stream()
                .map(e -> e.getKey() + ".client=" + e.getValue().client() + "," + e.getKey() + ".peer="
                        + e.getValue().peer() + "," + e.getKey() + ".admin="
                        + e.getValue().admin())
                .collect(Collectors.joining(","));
    }
}
