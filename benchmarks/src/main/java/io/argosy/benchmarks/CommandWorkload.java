package io.argosy.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * An unpublished part of the comparison for one configuration: an {@code argosy bench} command from the resource
 * {@code workloads.txt}.
 *
 * @param estimatedOverheadSeconds the estimated time needed in addition to warm-up and measurement
 */
public record CommandWorkload(
        String suitePart, ClusterUse use, int estimatedOverheadSeconds, Configuration configuration, String arguments) {

    public enum ClusterUse {
        /** A warmed-up cluster that the next workload can reuse. */
        SHARED,
        /** A warmed-up cluster that is discarded afterward. */
        OWN,
        /** A new cluster that retains all messages, and is therefore not warmed up. */
        COLD
    }

    /** A line of the resource {@code configurations.txt}. */
    public record Configuration(
            String name, String cluster, String durability, String throughputArguments, String latencyArguments) {
        public String systemName() {
            return cluster.substring(0, cluster.indexOf('/'));
        }

        public String serverConfigurationName() {
            return cluster.substring(cluster.indexOf('/') + 1);
        }
    }

    public static Map<String, Configuration> configurations() throws IOException {
        Map<String, Configuration> byName = new HashMap<>();
        for (String[] cells : readTable("configurations.txt")) {
            byName.put(cells[0], new Configuration(cells[0], cells[1], cells[2], cells[3], cells[4]));
        }
        return byName;
    }

    public static List<CommandWorkload> all() throws IOException {
        Map<String, Configuration> configurations = configurations();
        List<CommandWorkload> all = new ArrayList<>();
        for (String[] cells : readTable("workloads.txt")) {
            ClusterUse use = ClusterUse.valueOf(cells[1].toUpperCase(Locale.ROOT));
            for (String name : cells[3].split(" ", -1)) {
                Configuration configuration = Objects.requireNonNull(configurations.get(name), name);
                String arguments = cells[4].replace("THROUGHPUT", configuration.throughputArguments)
                        .replace("LATENCY", configuration.latencyArguments);
                all.add(new CommandWorkload(cells[0], use, Integer.parseInt(cells[2]), configuration, arguments));
            }
        }
        return all;
    }

    private static List<String[]> readTable(String resource) throws IOException {
        try (InputStream in = Objects.requireNonNull(CommandWorkload.class.getResourceAsStream(resource))) {
            return new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split(" *\\| *", -1))
                    .toList();
        }
    }
}
