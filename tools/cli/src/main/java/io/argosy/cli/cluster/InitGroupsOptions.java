package io.argosy.cli.cluster;

import static io.argosy.admin.CommandFailure.throwUsageErrorIf;
import static io.argosy.cli.cluster.InitClusterCommand.toYaml;
import static java.util.Collections.frequency;

import io.argosy.broker.MachineShares;
import io.argosy.server.config.ConfigValueType;
import io.argosy.server.config.HostPort;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options of {@code cluster init} for several broker groups, and the keys that they generate. */
final class InitGroupsOptions {

    static final String ENTRIES_START =
            "# An entry can override the other keys. Never reorder its hosts or update its bootstrap.at.\ngroups:\n";

    private static final ConfigValueType<Long> SIZE = ConfigValueType.bytes(16 << 20, 1L << 50);
    private static final int GROUPS_MAX = 10;
    private static final int PORT_STEP = 10;
    private static final int REPLICAS = 3;

    @Option(
            names = "--groups",
            required = true,
            paramLabel = "N",
            description = "Write N broker groups to one file; needs --storage")
    private int count;

    @Option(names = "--storage", required = true, paramLabel = "SIZE", description = "Disk space per machine to divide")
    private String storage = "";

    @Option(names = "--memory", paramLabel = "SIZE", description = "Memory per machine to divide (default: detected)")
    private String memory = "";

    @Option(names = "--zones", paramLabel = "ZONE", split = ",", description = "Zone of each host, in the same order")
    private List<String> zones = new ArrayList<>();

    private List<String> names(String first) {
        throwUsageErrorIf(count < 1 || count > GROUPS_MAX, "--groups must be from 1 to " + GROUPS_MAX);
        throwUsageErrorIf(!first.matches("g[1-9][0-9]?"), "with --groups, --group is the first name, such as g4");
        int number = Integer.parseInt(first.substring(1));
        return IntStream.range(number, number + count).mapToObj(n -> "g" + n).toList();
    }

    String yaml(List<HostPort> hosts, String first, Path data, Instant now) {
        throwUsageErrorIf(!zones.isEmpty() && zones.size() != hosts.size(), "--zones needs one name per host");
        List<String> used = new ArrayList<>();
        StringBuilder entries = new StringBuilder();
        for (String name : names(first)) {
            int offset = PORT_STEP * (Integer.parseInt(name.substring(1)) - 1);
            var own = place(hosts, used).map(host -> host.withPort(host.port() + offset));
            entries.append(entry(name, own.toList(), data, now));
        }
        var loads = hosts.stream().map(host -> frequency(used, host.host())).toList();
        throwUsageErrorIf(loads.contains(0), "some hosts would have no replica: raise --groups");
        var pairs = IntStream.range(0, zones.size()).mapToObj(i -> hosts.get(i).host() + "=" + zones.get(i));
        return "raft.maxBytes: " + share(storage, 0, loads)
                + (memory.isEmpty() ? "" : "memory.replicaBytes: " + memoryShare(loads))
                + (zones.isEmpty() ? "" : "zones: " + toYaml(pairs.distinct().toList()) + "\n")
                + "topic.groups: all\n"
                + ENTRIES_START + entries;
    }

    static String entry(String name, List<?> hosts, Path data, Instant now) {
        return "  " + toYaml(name) + ":\n"
                + "    hosts: " + toYaml(hosts) + "\n"
                + "    bootstrap.at: " + now + "\n"
                + "    dataDir: " + toYaml(data.resolve("broker-" + name).toString()) + "\n";
    }

    /** Places a broker group in as many zones as possible, and there on the hosts with the fewest replicas. */
    private Stream<HostPort> place(List<HostPort> hosts, List<String> used) {
        List<String> zoneOf = zones.isEmpty() ? Collections.nCopies(hosts.size(), "") : zones;
        List<HostPort> free = new ArrayList<>(hosts);
        List<String> taken = new ArrayList<>();
        Comparator<HostPort> byZone =
                Comparator.comparingInt(host -> frequency(taken, zoneOf.get(hosts.indexOf(host))));
        while (!free.isEmpty() && taken.size() < REPLICAS) {
            HostPort next = Collections.min(free, byZone.thenComparingInt(host -> frequency(used, host.host())));
            free.remove(next);
            used.add(next.host());
            taken.add(zoneOf.get(hosts.indexOf(next)));
        }
        return hosts.stream().filter(host -> !free.contains(host));
    }

    private String memoryShare(List<Integer> loads) {
        long nameServer = MachineShares.MEMORY_MIN;
        long process = Math.max(MachineShares.MEMORY_MIN, Collections.max(loads) * MachineShares.REPLICA_MEMORY_MIN);
        throwUsageErrorIf(
                SIZE.read(memory) < nameServer + process,
                "--memory must be at least " + SIZE.write(nameServer + process) + ": " + SIZE.write(nameServer)
                        + " for a name server, and " + SIZE.write(process) + " for the replicas of a host");
        return share(memory, nameServer, loads);
    }

    /** Divides by the replicas of the fullest host, because a broker group has the same limits on all its hosts. */
    private static String share(String size, long reserved, List<Integer> loads) {
        return SIZE.write(Math.max(1, ((SIZE.read(size) - reserved) / Collections.max(loads)) >> 20) << 20) + "\n";
    }
}
