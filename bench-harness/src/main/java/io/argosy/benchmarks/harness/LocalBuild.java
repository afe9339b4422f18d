package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.NodeControlScript;
import io.argosy.benchmarks.ProcStatReader;
import io.argosy.benchmarks.ReplicaMetricsScraper;
import io.argosy.benchmarks.ResourceUsageMeter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** A build that {@code scripts/bench-compare.sh} has copied to {@code builds/NAME}, and its processes. */
final class LocalBuild implements ComparedBuild {

    private static final Path SCRIPTS = Path.of("benchmarks/systems").toAbsolutePath();
    private static final List<String> COMPILER_THREADS = List.of("C1 Compiler", "C2 Compiler", "Sweeper");
    private static final List<String> APPLIER_THREADS = List.of("raft-applier");
    private static final int FIRST_METRICS_PORT_OFFSET = 13;

    private final ProcStatReader proc = ProcStatReader.ofThisMachine();
    private final Path directory;
    private final String name;
    private final int basePort;
    private final LocalBenchmarkCluster cluster;
    private final ResourceUsageMeter servers;

    /** @param name {@code argosy} or {@code baseline}, which is also the cluster's directory */
    LocalBuild(Path directory, String name, int basePort, Map<String, String> settings) {
        this.directory = directory;
        this.name = name;
        this.basePort = basePort;
        Map<String, String> environment = new HashMap<>(settings);
        environment.put("BENCH_WORK", directory.toString());
        environment.put("BENCH_BUILD", name);
        environment.put("BENCH_BASE_PORT", Integer.toString(basePort));
        Path log = directory.resolve("comparison-" + name + ".log");
        cluster = new LocalBenchmarkCluster(
                new LocalBenchmarkCluster.Setup(
                        SCRIPTS.resolve("argosy.sh"), "fsync", environment, directory.resolve(name), log, false),
                Duration.ZERO);
        servers = new ResourceUsageMeter(Optional.of(directory.resolve(name)));
    }

    @Override
    public Map<String, Double> run(LoadWorkerRequest request) throws IOException, InterruptedException {
        return cluster.run(request);
    }

    @Override
    public CpuSeconds cpuSeconds() throws IOException {
        double serverSeconds = 0;
        double applierSeconds = 0;
        double clientSeconds = 0;
        double compilerSeconds = 0;
        for (Map.Entry<String, Long> process : pids().entrySet()) {
            // Unlike a sum over its threads, the total of a process includes the threads that have ended.
            double total = proc.processCpuSeconds(process.getValue())
                    .orElseThrow(() -> new IOException(process.getKey() + " of " + name + " has exited"));
            double compilers = proc.threadCpuSeconds(process.getValue(), COMPILER_THREADS);
            compilerSeconds += compilers;
            if (process.getKey().equals("client")) {
                clientSeconds += total - compilers;
            } else {
                serverSeconds += total - compilers;
                // The leader's applier is the busiest, and a comparison fails if the leader changes.
                applierSeconds = Math.max(applierSeconds, proc.threadCpuSeconds(process.getValue(), APPLIER_THREADS));
            }
        }
        return new CpuSeconds(serverSeconds, applierSeconds, clientSeconds, compilerSeconds);
    }

    @Override
    public long raftTerm() throws IOException, InterruptedException {
        Map<String, Double> metrics =
                ReplicaMetricsScraper.read(Integer.toString(basePort + FIRST_METRICS_PORT_OFFSET));
        return Objects.requireNonNull(metrics.get("argosy_raft_term")).longValue();
    }

    /** Runs a command of {@code profile.sh} for the client and each broker. */
    void profile(String command) throws IOException, InterruptedException {
        NodeControlScript script = new NodeControlScript(SCRIPTS.resolve("profile.sh"));
        for (Map.Entry<String, Long> process : pids().entrySet()) {
            if (!process.getKey().startsWith("namesrv")) {
                Path file = directory.resolve("profiles/" + name + "-" + process.getKey());
                script.run(command, process.getValue().toString(), file.toString());
            }
        }
    }

    private Map<String, Long> pids() {
        Map<String, Long> pids = new HashMap<>(servers.serverPids());
        pids.put("client", cluster.clientPids().get(0));
        return pids;
    }
}
