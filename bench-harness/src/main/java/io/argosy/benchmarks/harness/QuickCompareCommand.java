package io.argosy.benchmarks.harness;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.benchmarks.ProcStatReader;
import io.argosy.benchmarks.harness.QuickComparison.Round;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code quick} command, which runs a {@link QuickComparison}. It is called by scripts/bench-compare.sh, which
 * documents and validates the options, and stops the clusters afterwards.
 */
@Command(name = "quick", description = "Compares two builds on one workload.")
final class QuickCompareCommand implements Callable<Integer> {

    private static final int CURRENT_BASE_PORT = 24300;
    private static final int BASELINE_BASE_PORT = 24500;
    private static final double PROFILE_SECONDS = 20;

    @Option(names = "--dir", required = true)
    private Path directory = Path.of("");

    @Option(names = "--workload", required = true)
    private QuickWorkload workload = QuickWorkload.SEND;

    @Option(names = "--warm-up")
    private @Nullable Integer warmUpSeconds;

    @Option(names = "--seconds", defaultValue = "110")
    private int seconds;

    @Option(names = "--c2")
    private boolean optimizingCompiler;

    @Option(names = "--profile")
    private boolean profile;

    @Override
    public Integer call() throws InterruptedException {
        try {
            compare(
                    new LocalBuild(directory, "baseline", BASELINE_BASE_PORT, settings()),
                    new LocalBuild(directory, "argosy", CURRENT_BASE_PORT, settings()));
            return 0;
        } catch (IOException | ExecutionException e) {
            System.err.println("The comparison failed: " + e.getMessage() + ". The logs are in " + directory);
            return 1;
        }
    }

    private void compare(LocalBuild baseline, LocalBuild current)
            throws IOException, InterruptedException, ExecutionException {
        System.out.println("==> starting both clusters");
        for (LoadWorkerRequest request : workload.preparation()) {
            FutureTask<Map<String, Double>> onBaseline = new FutureTask<>(() -> baseline.run(request));
            new Thread(onBaseline, "prepare-baseline").start();
            current.run(request);
            onBaseline.get();
        }
        QuickComparison comparison = new QuickComparison(workload, baseline, current, System::nanoTime);
        int warmUp = Objects.requireNonNullElse(warmUpSeconds, optimizingCompiler ? 300 : 35);
        System.out.println("==> warming up for " + warmUp + " s");
        comparison.runUnmeasured(warmUp);

        System.out.println("==> measuring for " + seconds + " s");
        long startNanos = System.nanoTime();
        double externalBefore = externalCpuSeconds(baseline, current);
        List<Round> rounds = comparison.measure(seconds);
        double machineSeconds =
                (System.nanoTime() - startNanos) / 1e9 * Runtime.getRuntime().availableProcessors();
        double externalShare = (externalCpuSeconds(baseline, current) - externalBefore) / machineSeconds;
        System.out.println(new QuickComparisonReport(rounds, externalShare).format());
        new ObjectMapper().writeValue(directory.resolve("quick.json").toFile(), rounds);

        if (profile) {
            System.out.println("==> writing profiles to " + directory.resolve("profiles"));
            baseline.profile("start");
            current.profile("start");
            comparison.runUnmeasured(PROFILE_SECONDS);
            baseline.profile("stop");
            current.profile("stop");
        }
    }

    private static double externalCpuSeconds(LocalBuild baseline, LocalBuild current) throws IOException {
        ProcStatReader proc = ProcStatReader.ofThisMachine();
        ProcStatReader.Machine machine = proc.machineCpu();
        return machine.busySeconds()
                + machine.stealSeconds()
                // This process works only between the turns.
                - proc.processCpuSeconds(ProcessHandle.current().pid()).orElseThrow()
                - baseline.cpuSeconds().total()
                - current.cpuSeconds().total();
    }

    /** Returns the environment variables of both builds. Those of the caller take precedence. */
    private Map<String, String> settings() {
        Map<String, String> settings = new HashMap<>(Map.of(
                // A small log is trimmed, and reuses its files, before the warm-up ends. A backlog must not be trimmed.
                "BENCH_ARGOSY_MAX_BYTES", workload.readsBacklog() ? "4GiB" : "1GiB",
                "ARGOSY_RAFT_ELECTION_MIN", "2s",
                "ARGOSY_RAFT_ELECTION_MAX", "3s"));
        settings.keySet().removeAll(System.getenv().keySet());
        // The CPU time of a compiler thread that has ended could not be subtracted.
        String flags = "-XX:-UseDynamicNumberOfCompilerThreads -XX:ReservedCodeCacheSize=240m "
                // This only shortens the start.
                + "-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote "
                + (optimizingCompiler ? "" : "-XX:TieredStopAtLevel=1 ")
                + (profile ? "-XX:+DebugNonSafepoints " : "");
        for (String variable : List.of("ARGOSY_JAVA_OPTS", "BENCH_JAVA_OPTS")) {
            settings.put(variable, flags + System.getenv().getOrDefault(variable, ""));
        }
        return settings;
    }
}
