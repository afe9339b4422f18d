package io.argosy.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The pair of configuration keys that define a listen address. */
public record ListenAddressKeys(ConfigKey<String> host, ConfigKey<Integer> port) {

    /** The wildcard hosts, which bind a port on all interfaces. */
    private static final Set<String> WILDCARD_HOSTS = Set.of("0.0.0.0", "::", "[::]", "*");

    /** Returns an error for each pair of listeners that would bind the same port. Port 0 never conflicts. */
    public static List<String> portConflicts(ResolvedConfig config, List<ListenAddressKeys> listeners) {
        List<String> conflicts = new ArrayList<>();
        for (int i = 0; i < listeners.size(); i++) {
            for (int j = i + 1; j < listeners.size(); j++) {
                ListenAddressKeys one = listeners.get(i);
                ListenAddressKeys other = listeners.get(j);
                int port = config.get(one.port);
                if (port != 0 && port == config.get(other.port) && sameAddress(config, one, other)) {
                    conflicts.add(config.conflictMessage(
                            one.port.name() + " and " + other.port.name() + " must be two ports, and both are " + port,
                            other.port,
                            one.port));
                }
            }
        }
        return conflicts;
    }

    private static boolean sameAddress(ResolvedConfig config, ListenAddressKeys one, ListenAddressKeys other) {
        String host = config.get(one.host);
        String otherHost = config.get(other.host);
        return host.equals(otherHost) || WILDCARD_HOSTS.contains(host) || WILDCARD_HOSTS.contains(otherHost);
    }
}
