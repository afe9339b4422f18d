package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Samples the replica processes for exits, leader changes and peak memory use. Not thread-safe. */
final class ReplicaProcessMonitor {

    private static final int MIB = 1 << 20;
    private static final Pattern TERM_METRIC = metricPattern("argosy_raft_term");
    private static final Pattern LEADER_CHANGES_METRIC = metricPattern("argosy_raft_leader_changes_total");
    private static final Pattern HEAP_METRIC = metricPattern("jvm_memory_used_bytes", "area=\"heap\"");
    private static final Pattern CPU_METRIC = metricPattern("process_cpu_time_ns_total");
    private static final Pattern PEAK_RSS_PATTERN = Pattern.compile("^VmHWM:\\s+(\\d+) kB$", Pattern.MULTILINE);

    private final ProcessCluster cluster;
    private final List<Long> pids = new ArrayList<>();
    private final long[] heapBytes;
    private final long[] residentKib;
    private final TreeSet<Integer> exitedReplicas = new TreeSet<>();
    private final long firstTerm;
    private long term;

    /** Creates the monitor and reads each replica's initial memory use and Raft term. The cluster must be running. */
    ReplicaProcessMonitor(ProcessCluster cluster) throws IOException {
        this.cluster = cluster;
        heapBytes = new long[cluster.replicaCount()];
        residentKib = new long[cluster.replicaCount()];
        for (int replica = 1; replica <= cluster.replicaCount(); replica++) {
            pids.add(pid(cluster, "broker-" + replica));
        }
        sample();
        firstTerm = term;
    }

    static long pid(ProcessCluster cluster, String server) throws IOException {
        return Long.parseLong(
                Files.readString(cluster.directory().resolve(server + ".pid")).strip());
    }

    static long leaderChangesSeenBy(ProcessCluster cluster, int replica) {
        return (long) sumMetric(LEADER_CHANGES_METRIC, cluster.metrics(replica));
    }

    static int leader(ProcessCluster cluster) {
        return cluster.leader().orElseThrow(() -> new IllegalStateException("there is no leader"));
    }

    static int follower(ProcessCluster cluster) {
        return 1 + leader(cluster) % cluster.replicaCount();
    }

    static double cpuSeconds(ProcessCluster cluster, int replica) {
        return sumMetric(CPU_METRIC, cluster.metrics(replica)) / 1e9;
    }

    /** Reads each replica's current memory use and Raft term, and returns whether all replicas are still running. */
    boolean sample() throws IOException {
        for (int i = 0; i < pids.size(); i++) {
            OptionalLong resident = peakRssKib(pids.get(i));
            if (resident.isEmpty()) {
                exitedReplicas.add(i + 1);
                continue;
            }
            residentKib[i] = Math.max(residentKib[i], resident.getAsLong());
            String metrics = cluster.metrics(i + 1);
            heapBytes[i] = Math.max(heapBytes[i], (long) sumMetric(HEAP_METRIC, metrics));
            term = Math.max(term, (long) sumMetric(TERM_METRIC, metrics));
        }
        return exitedReplicas.isEmpty();
    }

    /** Returns the peak resident memory of a process in KiB, or empty if the process has exited. */
    static OptionalLong peakRssKib(long pid) throws IOException {
        Path status = Path.of("/proc/" + pid + "/status");
        Matcher found = PEAK_RSS_PATTERN.matcher(Files.exists(status) ? Files.readString(status) : "");
        return found.find() ? OptionalLong.of(Long.parseLong(found.group(1))) : OptionalLong.empty();
    }

    private static Pattern metricPattern(String name, String... labels) {
        return Pattern.compile(
                "^" + name + "(?:\\{[^}]*" + String.join("", labels) + "[^}]*\\})? (\\S+)$", Pattern.MULTILINE);
    }

    private static double sumMetric(Pattern metric, String metrics) {
        return metric.matcher(metrics)
                .results()
                .mapToDouble(found -> Double.parseDouble(found.group(1)))
                .sum();
    }

    boolean hadNoExitOrElection() {
        return exitedReplicas.isEmpty() && term == firstTerm;
    }

    String exitedReplicas() {
        return exitedReplicas.isEmpty()
                ? "none"
                : exitedReplicas.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    long leaderChanges() {
        return term - firstTerm;
    }

    String formatHeapMib() {
        return formatMib(heapBytes, MIB);
    }

    String formatResidentMib() {
        return formatMib(residentKib, 1024);
    }

    private static String formatMib(long[] values, int unit) {
        return LongStream.of(values)
                .mapToObj(value -> Long.toString(value / unit))
                .collect(Collectors.joining(" "));
    }
}
