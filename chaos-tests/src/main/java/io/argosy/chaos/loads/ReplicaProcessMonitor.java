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
    private static final Pattern TERM = metric("argosy_raft_term");
    private static final Pattern LEADERS = metric("argosy_raft_leader_changes_total");
    private static final Pattern HEAP = metric("jvm_memory_used_bytes", "area=\"heap\"");
    private static final Pattern CPU = metric("process_cpu_time_ns_total");
    private static final Pattern RESIDENT = Pattern.compile("^VmHWM:\\s+(\\d+) kB$", Pattern.MULTILINE);

    private final ProcessCluster cluster;
    private final List<Long> processes = new ArrayList<>();
    private final long[] heapBytes;
    private final long[] residentKib;
    private final TreeSet<Integer> exitedReplicas = new TreeSet<>();
    private final long firstTerm;
    private long term;

    /** Creates the monitor and reads each replica's initial memory use and Raft term. The cluster must be running. */
    ReplicaProcessMonitor(ProcessCluster cluster) throws IOException {
        this.cluster = cluster;
        heapBytes = new long[cluster.nodes()];
        residentKib = new long[cluster.nodes()];
        for (int replica = 1; replica <= cluster.nodes(); replica++) {
            processes.add(pid(cluster, "broker-" + replica));
        }
        sample();
        firstTerm = term;
    }

    static long pid(ProcessCluster cluster, String server) throws IOException {
        return Long.parseLong(
                Files.readString(cluster.directory().resolve(server + ".pid")).strip());
    }

    static long leadersSeen(ProcessCluster cluster, int replica) {
        return (long) sum(LEADERS, cluster.metrics(replica));
    }

    static int leader(ProcessCluster cluster) {
        return cluster.leader().orElseThrow(() -> new IllegalStateException("there is no leader"));
    }

    static int follower(ProcessCluster cluster) {
        return 1 + leader(cluster) % cluster.nodes();
    }

    static double cpuSeconds(ProcessCluster cluster, int replica) {
        return sum(CPU, cluster.metrics(replica)) / 1e9;
    }

    /** Reads each replica's current memory use and Raft term, and returns whether all replicas are still running. */
    boolean sample() throws IOException {
        for (int i = 0; i < processes.size(); i++) {
            OptionalLong resident = resident(processes.get(i));
            if (resident.isEmpty()) {
                exitedReplicas.add(i + 1);
                continue;
            }
            residentKib[i] = Math.max(residentKib[i], resident.getAsLong());
            String metrics = cluster.metrics(i + 1);
            heapBytes[i] = Math.max(heapBytes[i], (long) sum(HEAP, metrics));
            term = Math.max(term, (long) sum(TERM, metrics));
        }
        return exitedReplicas.isEmpty();
    }

    /** Returns the peak resident memory of a process in KiB, or empty if the process has exited. */
    static OptionalLong resident(long pid) throws IOException {
        Path status = Path.of("/proc/" + pid + "/status");
        Matcher found = RESIDENT.matcher(Files.exists(status) ? Files.readString(status) : "");
        return found.find() ? OptionalLong.of(Long.parseLong(found.group(1))) : OptionalLong.empty();
    }

    private static Pattern metric(String name, String... labels) {
        return Pattern.compile(
                "^" + name + "(?:\\{[^}]*" + String.join("", labels) + "[^}]*\\})? (\\S+)$", Pattern.MULTILINE);
    }

    private static double sum(Pattern metric, String metrics) {
        return metric.matcher(metrics)
                .results()
                .mapToDouble(found -> Double.parseDouble(found.group(1)))
                .sum();
    }

    boolean isStable() {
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

    String heapMib() {
        return mib(heapBytes, MIB);
    }

    String residentMib() {
        return mib(residentKib, 1024);
    }

    private static String mib(long[] values, int unit) {
        return LongStream.of(values)
                .mapToObj(value -> Long.toString(value / unit))
                .collect(Collectors.joining(" "));
    }
}
