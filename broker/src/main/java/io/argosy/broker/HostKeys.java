package io.argosy.broker;

import static io.argosy.broker.BrokerConfigKeys.ADMIN_HOST;
import static io.argosy.broker.BrokerConfigKeys.ADMIN_PORT;
import static io.argosy.broker.BrokerConfigKeys.ADVERTISED_CLIENT_ADDRESS;
import static io.argosy.broker.BrokerConfigKeys.CLIENT_PORT;
import static io.argosy.broker.BrokerConfigKeys.OPS_PORT;
import static io.argosy.broker.BrokerConfigKeys.PEER_ADDRESS_OVERRIDES;
import static io.argosy.broker.BrokerConfigKeys.PEER_HOST;
import static io.argosy.broker.BrokerConfigKeys.PEER_PORT;
import static io.argosy.broker.BrokerConfigKeys.REPLICA;
import static io.argosy.broker.BrokerConfigKeys.REPLICAS;

import io.argosy.broker.hosts.HostEntry;
import io.argosy.broker.hosts.HostList;
import io.argosy.broker.hosts.OwnSlotFinder;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.ConfigValueType;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.ServerConfigKeys;
import io.argosy.wire.name.HostPortFormat;
import io.argosy.wire.text.OffsetTimes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Defines and validates the keys {@code hosts}, {@code self} and {@code bootstrap.at}, which let all replicas of a
 * broker group share one configuration file. They are the alternative to {@code replica} and {@code replicas}.
 */
final class HostKeys {

    /** Each host replaces this with its own slot in {@code advertisedClientAddress}. */
    private static final String SLOT_PLACEHOLDER = "{slot}";

    /** An address whose host or port may contain {@code {slot}}. */
    static final ConfigValueType<String> ADDRESS_PATTERN = new ConfigValueType<>(
            "address",
            "host:port",
            text -> {
                var _ = addressForSlot(text, HostList.HOST_SLOTS_MAX);
                return text;
            },
            text -> text);

    static final ConfigKey<List<HostEntry>> HOSTS = ConfigKey.of(
            "hosts",
            HostEntry.LIST_WITH_MOVES,
            List.of(),
            "Hosts of the broker group, instead of replica and replicas. The list must be the same on all of them;"
                    + " append to it, but never reorder it. With host:port, the client, peer, admin and metrics"
                    + " ports are that port and the next three. The entry OLD>NEW moves a replica; see `argosy cluster plan`");
    static final ConfigKey<Optional<String>> OWN_HOST = ConfigKey.of(
            "self",
            ConfigValueType.optional(ConfigValueType.text(Pattern.compile("\\S+"), "an entry of hosts, or 1 to 9")),
            Optional.empty(),
            "Entry of hosts that stands for this broker, or its position. By default, the entry with this"
                    + " machine's host name or one of its addresses");
    static final ConfigKey<Optional<Instant>> BOOTSTRAP_TIME = ConfigKey.of(
            "bootstrap.at",
            ConfigValueType.optional(new ConfigValueType<>(
                    "time", "a time such as 2027-01-15T09:00:00Z", HostKeys::parseTime, Instant::toString)),
            Optional.empty(),
            "Start of the hour in which the hosts create the broker group if all of them are empty. Store a fixed"
                    + " time; never compute it at each start. Without this key, run `argosy raft bootstrap`");

    private HostKeys() {}

    private static Instant parseTime(String text) {
        return OffsetTimes.parse(text)
                .orElseThrow(
                        () -> new IllegalArgumentException("'" + text + "' is not a date and time with a UTC offset"));
    }

    /** Returns an error per missing or disallowed key, which depends on whether {@code hosts} is configured. */
    static List<String> conflicts(ResolvedConfig config) {
        List<String> conflicts = new ArrayList<>();
        if (!config.get(HOSTS).isEmpty()) {
            Stream.of(REPLICA, REPLICAS, PEER_ADDRESS_OVERRIDES)
                    .filter(key -> isSet(config, key))
                    .forEach(key -> conflicts.add(
                            config.conflictMessage(key.name() + " cannot be used with hosts", key, HOSTS)));
            return conflicts;
        }
        Stream.of(REPLICA, REPLICAS)
                .filter(key -> !isSet(config, key))
                .forEach(key ->
                        conflicts.add("key '" + key.name() + "' must be set, in the file, as " + key.envVariable()
                                + " or with --" + key.name() + "=... (allowed: "
                                + key.type().allowedValuesDescription() + "), unless 'hosts' is set"));
        Stream.of(OWN_HOST, BOOTSTRAP_TIME)
                .filter(key -> isSet(config, key))
                .forEach(key -> conflicts.add(config.conflictMessage(key.name() + " requires hosts", key)));
        if (config.get(ADVERTISED_CLIENT_ADDRESS)
                .filter(text -> text.contains(SLOT_PLACEHOLDER))
                .isPresent()) {
            conflicts.add(config.conflictMessage(SLOT_PLACEHOLDER + " requires hosts", ADVERTISED_CLIENT_ADDRESS));
        }
        return conflicts;
    }

    private static boolean isSet(ResolvedConfig config, ConfigKey<?> key) {
        return !key.defaultValue().equals(Optional.of(config.get(key)));
    }

    /**
     * Returns the host list, or empty if the configuration uses {@code replica} and {@code replicas}.
     *
     * @throws io.argosy.server.config.ConfigException if the list does not identify this process, or its ports overlap
     */
    static Optional<HostList> hostList(ResolvedConfig config, OwnSlotFinder machine) {
        List<HostEntry> hosts = config.get(HOSTS);
        if (hosts.isEmpty()) {
            return Optional.empty();
        }
        List<HostEntry> processes = HostEntry.processes(hosts);
        List<ReplicaAddresses> addresses = config.build(HOSTS, HostKeys::addresses);
        int own = config.get(OWN_HOST)
                .map(self -> config.build(OWN_HOST, c -> OwnSlotFinder.configuredSlot(processes, self)))
                .orElseGet(() -> config.build(HOSTS, c -> machine.detectLocalSlot(processes)));
        Map<Integer, ReplicaAddresses> targets = new HashMap<>();
        for (int i = hosts.size(); i < processes.size(); i++) {
            targets.put(slotOf(processes.get(i), hosts), addresses.get(i));
        }
        int ownKey = own <= hosts.size() ? own : slotOf(processes.get(own - 1), hosts) + HostList.REPLICA_ID_STEP;
        return Optional.of(
                new HostList(addresses.subList(0, hosts.size()), targets, ownKey, config.get(BOOTSTRAP_TIME)));
    }

    private static int slotOf(HostEntry process, List<HostEntry> hosts) {
        return 1
                + (int) hosts.stream()
                        .takeWhile(entry -> !HostEntry.processes(List.of(entry)).contains(process))
                        .count();
    }

    private static List<ReplicaAddresses> addresses(ResolvedConfig config) {
        List<ReplicaAddresses> all = new ArrayList<>();
        Set<HostPort> used = new HashSet<>();
        for (HostEntry entry : HostEntry.processes(config.get(HOSTS))) {
            HostPort client = entry.address(0, config.get(CLIENT_PORT));
            HostPort peer = entry.address(HostEntry.PEER_PORT_OFFSET, config.get(PEER_PORT));
            HostPort admin = entry.address(HostEntry.ADMIN_PORT_OFFSET, config.get(ADMIN_PORT));
            for (HostPort address : List.of(client, peer, admin)) {
                if (address.port() == 0) {
                    throw new IllegalArgumentException("the client, peer and admin ports must not be 0");
                }
                if (!used.add(address)) {
                    throw new IllegalArgumentException(
                            "two hosts would use " + address + ": keep the ports of one machine at least 4 apart");
                }
            }
            int slot = slotOf(entry, config.get(HOSTS));
            all.add(new ReplicaAddresses(
                    config.get(ADVERTISED_CLIENT_ADDRESS)
                            .map(pattern -> addressForSlot(pattern, slot))
                            .orElse(client),
                    peer,
                    admin));
        }
        return all;
    }

    private static HostPort addressForSlot(String pattern, int slot) {
        return HostPort.parse(pattern.replace(SLOT_PLACEHOLDER, Integer.toString(slot)));
    }

    /** If this broker's host entry is {@code host:port}, the default ports are that port and the next three. */
    static BrokerConfig.Listen listenAddresses(ResolvedConfig config, Optional<HostList> hosts) {
        OptionalInt own = hosts.map(list -> {
                    HostEntry entry = config.get(HOSTS).get(list.ownHostSlot() - 1);
                    return (list.isTarget() ? entry.target().orElseThrow() : entry).clientPort();
                })
                .orElse(OptionalInt.empty());
        return new BrokerConfig.Listen(
                new HostPort(config.get(ServerConfigKeys.CLIENT_HOST), port(config, CLIENT_PORT, own, 0)),
                new HostPort(config.get(PEER_HOST), port(config, PEER_PORT, own, HostEntry.PEER_PORT_OFFSET)),
                new HostPort(config.get(ADMIN_HOST), port(config, ADMIN_PORT, own, HostEntry.ADMIN_PORT_OFFSET)),
                new HostPort(
                        config.get(ServerConfigKeys.OPS_HOST), port(config, OPS_PORT, own, HostEntry.OPS_PORT_OFFSET)));
    }

    private static int port(ResolvedConfig config, ConfigKey<Integer> key, OptionalInt ownClientPort, int offset) {
        return ownClientPort.isPresent() && config.isDefault(key) ? ownClientPort.getAsInt() + offset : config.get(key);
    }

    /** Warns of each port that other brokers need but that is still bound to the default loopback address. */
    static List<String> warnings(ResolvedConfig config) {
        boolean remote = HostEntry.processes(config.get(HOSTS)).stream()
                .anyMatch(entry -> !HostPortFormat.isLoopback(entry.host()));
        return Stream.of(PEER_HOST, ADMIN_HOST)
                .filter(key -> remote && config.isDefault(key))
                .map(key -> config.origin(HOSTS) + ": the other hosts cannot reach this broker, because " + key.name()
                        + " is " + config.get(key) + ". Set '" + key.name() + ": 0.0.0.0'")
                .toList();
    }
}
