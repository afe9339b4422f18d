package io.argosy.broker;

import io.argosy.broker.hosts.HostEntry;
import io.argosy.broker.hosts.OwnSlotFinder;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.ServerConfigKeys;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The replicas that a file with {@code groups} places on this machine, and the ports of the process that runs them. */
public final class MachineConfig {

    public static final int ADMIN_PORT_DEFAULT = 10903;
    public static final int OPS_PORT_DEFAULT = 10904;

    static final ConfigKey<Integer> ADMIN_PORT = ConfigKey.of(
            "machine.admin.port",
            ServerConfigKeys.PORT,
            ADMIN_PORT_DEFAULT,
            "Port on admin.host for `argosy replica`. Only a process that runs all replicas of a machine opens it");
    static final ConfigKey<Integer> OPS_PORT = ConfigKey.of(
            "machine.ops.port",
            ServerConfigKeys.PORT,
            OPS_PORT_DEFAULT,
            "Port on ops.host for the /metrics, /livez and /readyz of all replicas. Only a process that runs all replicas"
                    + " of a machine opens it");

    private final NavigableMap<String, ResolvedConfig> replicas;

    private MachineConfig(NavigableMap<String, ResolvedConfig> replicas) {
        this.replicas = replicas;
    }

    /** Returns whether {@code argosy broker} would run all replicas of the machine with this file. */
    public static boolean isSelected(Path file, Map<String, String> environment) {
        return new BrokerFiles(Optional.of(file), environment, List.of()).selectsMachine();
    }

    /** Returns the file beside the given one that applies instead of its entry for a broker group. */
    public static Optional<Path> fileReplacingEntry(Path file, String brokerGroup) {
        return new BrokerFiles(Optional.of(file), Map.of(), List.of()).completeFileOf(brokerGroup);
    }

    /**
     * Reads the configuration as {@code argosy broker --config FILE} does.
     *
     * @throws ConfigException if a file is invalid, or if no broker group has a replica on this machine
     */
    public static MachineConfig read(Path file, Map<String, String> environment) {
        return readRequiringReplicas(new BrokerFiles(Optional.of(file), environment, List.of()));
    }

    static MachineConfig readRequiringReplicas(BrokerFiles files) {
        MachineConfig machine = read(files);
        if (machine.replicas.isEmpty()) {
            throw new ConfigException(List.of(files.file().orElseThrow() + ": none of the broker groups "
                    + files.brokerGroups()
                    + " has this machine among its hosts: check the lists for typos, or name this"
                    + " machine with the key 'self', ARGOSY_SELF or --self=HOST"));
        }
        return machine;
    }

    static MachineConfig read(BrokerFiles files) {
        if (!files.hasEntries()) {
            throw new ConfigException(List.of(files.file().orElseThrow() + " has no entries under 'groups'"));
        }
        NavigableMap<String, ResolvedConfig> replicas = new TreeMap<>();
        for (String name : files.brokerGroups()) {
            ResolvedConfig config = files.loadGroup(name);
            if (isOnThisMachine(config)) {
                replicas.put(name, config);
            }
        }
        MachineConfig machine = new MachineConfig(replicas);
        List<String> conflicts = machine.conflicts();
        if (!conflicts.isEmpty()) {
            throw new ConfigException(conflicts);
        }
        return machine;
    }

    /** A file without hosts describes one replica, which belongs to the machine that has the file. */
    private static boolean isOnThisMachine(ResolvedConfig config) {
        List<HostEntry> hosts = HostEntry.processes(config.get(HostKeys.HOSTS));
        return hosts.isEmpty()
                || config.build(HostKeys.OWN_HOST, c -> OwnSlotFinder.SYSTEM.isListed(hosts, c.get(HostKeys.OWN_HOST)));
    }

    private List<String> conflicts() {
        List<String> conflicts = new ArrayList<>();
        for (ConfigKey<Integer> port : List.of(ADMIN_PORT, OPS_PORT)) {
            if (explicitValues(port).size() > 1) {
                conflicts.add(port.name() + " must be the same for all replicas of a machine, but is "
                        + explicitValues(port));
            }
        }
        replicas.forEach((name, config) -> replicas.headMap(name).forEach((earlier, other) -> {
            String both = "broker groups " + earlier + " and " + name + " ";
            GroupKeys.collision(config, other).ifPresent(what -> conflicts.add(both + "would both use " + what));
            if (selfNamesDifferentHosts(config, other)) {
                conflicts.add(config.origin(HostKeys.OWN_HOST) + ": self: " + both
                        + "have different hosts at this position: use the host's name");
            }
        }));
        return conflicts;
    }

    private static boolean selfNamesDifferentHosts(ResolvedConfig one, ResolvedConfig other) {
        Optional<String> host = hostAtOwnPosition(one);
        Optional<String> otherHost = hostAtOwnPosition(other);
        return one.origin(HostKeys.OWN_HOST).equals(other.origin(HostKeys.OWN_HOST))
                && host.isPresent()
                && otherHost.isPresent()
                && !host.get().equalsIgnoreCase(otherHost.get());
    }

    private static Optional<String> hostAtOwnPosition(ResolvedConfig config) {
        List<HostEntry> hosts = HostEntry.processes(config.get(HostKeys.HOSTS));
        return config.get(HostKeys.OWN_HOST)
                .filter(self -> OwnSlotFinder.isPosition(self) && !hosts.isEmpty())
                .map(self ->
                        hosts.get(OwnSlotFinder.configuredSlot(hosts, self) - 1).host());
    }

    private Set<Integer> explicitValues(ConfigKey<Integer> port) {
        Set<Integer> values = new TreeSet<>();
        replicas.values().stream()
                .filter(config -> !config.isDefault(port))
                .forEach(config -> values.add(config.get(port)));
        return values;
    }

    /** Returns the names of the broker groups that have a replica on this machine, in order. */
    public List<String> brokerGroups() {
        return List.copyOf(replicas.keySet());
    }

    /**
     * Returns the configuration of one of {@link #brokerGroups}.
     *
     * @throws ConfigException if its values contradict each other
     */
    public BrokerConfig replica(String brokerGroup) {
        return BrokerConfigKeys.configOf(Objects.requireNonNull(replicas.get(brokerGroup), brokerGroup));
    }

    /** Returns the listen address for {@code argosy replica}, whose host is that of the first replica. */
    public HostPort adminAddress() {
        return address(first(), BrokerConfigKeys.ADMIN_HOST, ADMIN_PORT);
    }

    /** Returns the listen address for the metrics of all replicas, whose host is that of the first replica. */
    public HostPort opsAddress() {
        return address(first(), ServerConfigKeys.OPS_HOST, OPS_PORT);
    }

    private HostPort address(ResolvedConfig replica, ConfigKey<String> host, ConfigKey<Integer> port) {
        return new HostPort(
                replica.get(host), explicitValues(port).stream().findFirst().orElse(replica.get(port)));
    }

    /**
     * Rejects changes of the settings that the process has applied to its own ports, which a replica's restart would leave
     * on the old values.
     *
     * @throws ConfigException if one of them differs
     */
    void requireSameProcessSettings(MachineConfig current) {
        // Another replica can have become the first one, and may always have had other settings.
        Optional<String> common =
                replicas.keySet().stream().filter(current.replicas::containsKey).findFirst();
        if (common.isEmpty()) {
            return;
        }
        Map<String, Object> changed = new TreeMap<>(current.processSettingsOf(common.get()));
        changed.entrySet().removeAll(processSettingsOf(common.get()).entrySet());
        if (!changed.isEmpty()) {
            throw new ConfigException(List.of("a change of " + String.join(", ", changed.keySet())
                    + " also applies to the machine's ports, so it needs a restart of the whole service"));
        }
    }

    private Map<String, Object> processSettingsOf(String brokerGroup) {
        ResolvedConfig replica = Objects.requireNonNull(replicas.get(brokerGroup));
        return Map.of(
                "admin.host or machine.admin.port", address(replica, BrokerConfigKeys.ADMIN_HOST, ADMIN_PORT),
                "ops.host or machine.ops.port", address(replica, ServerConfigKeys.OPS_HOST, OPS_PORT),
                "secretFile", replica.get(ServerConfigKeys.SECRET_FILE),
                "the TLS settings", ServerConfigKeys.tlsConfig(replica));
    }

    /** Returns the replica whose listen hosts and credentials the process uses too. */
    ResolvedConfig first() {
        return replicas.values().iterator().next();
    }

    NavigableMap<String, ResolvedConfig> resolved() {
        return replicas;
    }
}
