package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.BenchmarkResultFiles;
import io.argosy.benchmarks.BenchmarkResultFiles.Entry;
import io.argosy.benchmarks.CommandWorkload;
import io.argosy.benchmarks.CommandWorkload.ClusterUse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import picocli.CommandLine.Option;

/**
 * Runs the unpublished parts of the comparison. The clusters take turns in each round. Only one runs at a time, because
 * the variants of a system share its ports, and some workloads need the machine's whole memory.
 */
final class CommandWorkloadRunner {

    private static final int WARM_UP_SECONDS_MIN = 4;
    private static final int MEASURED_SECONDS_MIN = 8;
    private static final int CLUSTER_START_SECONDS = 25;
    private static final int CLUSTER_WARM_UP_SECONDS = 30;

    @Option(names = "--workloads", split = ",")
    private List<String> parts = List.of();

    @Option(names = "--configurations", split = ",")
    private List<String> configurations = List.of();

    @Option(names = "--minutes")
    private int minutes;

    @Option(names = "--warm-up", defaultValue = "30")
    private int warmUpSeconds;

    @Option(names = "--seconds", defaultValue = "60")
    private int measuredSeconds;

    /** The workloads between the start and the stop of one cluster. */
    private record ClusterRun(int round, List<CommandWorkload> workloads) {}

    boolean hasSelectedSuiteParts() {
        return !parts.isEmpty();
    }

    /** Measures the selected workloads that have no result yet, and returns the number of failures. */
    int run(
            Function<CommandWorkload, ComparedSystem> clusters,
            BrokerComparisonRunner.Settings settings,
            Path directory,
            String commit)
            throws IOException, InterruptedException {
        Path results = directory.resolve("results");
        List<ClusterRun> turns = remainingClusterRuns(settings.rounds(), BenchmarkResultFiles.read(results));
        double scale = Math.min(settings.scaleFactor(), scaleForTimeLimit(turns));
        int warmUp = Math.max(WARM_UP_SECONDS_MIN, (int) (warmUpSeconds * scale));
        int measured = Math.max(MEASURED_SECONDS_MIN, (int) (measuredSeconds * scale));
        System.out.printf(Locale.ROOT, "estimated time: %.0f min%n", estimateSeconds(turns, warmUp + measured) / 60);
        int failures = 0;
        for (ClusterRun turn : turns) {
            ComparedSystem cluster = clusters.apply(turn.workloads.get(0));
            boolean warm = false;
            for (CommandWorkload workload : turn.workloads) {
                CommandWorkload.Configuration configuration = workload.configuration();
                System.out.println(
                        "==> round " + turn.round + ": " + workload.suitePart() + ", " + configuration.name());
                List<String> command = buildCommandLine(workload.arguments(), warmUp, measured);
                command.replaceAll(word -> word.equals("DATA")
                        ? directory.resolve(configuration.systemName()).toString()
                        : word);
                command.add("--results=" + results.resolve("results.jsonl"));
                command.addAll(
                        List.of("--label=row=" + workload.suitePart(), "--label=contestant=" + configuration.name()));
                command.addAll(List.of("--label=run=" + turn.round, "--label=commit=" + commit));
                Duration timeout = Duration.ofSeconds(
                        2L * warmUp + 4L * measured + 10L * workload.estimatedOverheadSeconds() + 240);
                try {
                    if (!warm && workload.use() != ClusterUse.COLD) {
                        System.out.println("warming up the cluster; the next table is not a result");
                        String produce = "produce --queues 8 " + configuration.throughputArguments();
                        cluster.runCommand(
                                buildCommandLine(produce, Math.min(CLUSTER_WARM_UP_SECONDS, measured), 2), timeout);
                        warm = true;
                    }
                    cluster.runCommand(command, timeout);
                } catch (IOException e) {
                    System.err.println("FAILED: " + e.getMessage());
                    failures++;
                }
            }
            cluster.stop();
        }
        return failures;
    }

    private static List<String> buildCommandLine(String arguments, int warmUp, int measured) {
        return new ArrayList<>(List.of((arguments + " --warm-up " + warmUp + " --seconds " + measured).split(" ", -1)));
    }

    private List<ClusterRun> remainingClusterRuns(int rounds, List<Entry> results) throws IOException {
        List<CommandWorkload> all = CommandWorkload.all();
        List<ClusterRun> turns = new ArrayList<>();
        for (int round = 1; round <= rounds; round++) {
            Map<String, List<CommandWorkload>> byCluster = new LinkedHashMap<>();
            for (CommandWorkload workload : all) {
                String name = workload.configuration().name();
                if (parts.contains(workload.suitePart())
                        && configurations.contains(name)
                        && !hasResult(results, workload.suitePart(), name, round)) {
                    String key = workload.use() == ClusterUse.SHARED
                            ? workload.configuration().cluster()
                            : workload.suitePart() + " " + name;
                    byCluster.computeIfAbsent(key, _ -> new ArrayList<>()).add(workload);
                }
            }
            for (List<CommandWorkload> workloads : byCluster.values()) {
                turns.add(new ClusterRun(round, workloads));
            }
        }
        return turns;
    }

    private static boolean hasResult(List<Entry> results, String part, String name, int round) {
        return results.stream()
                .anyMatch(
                        entry -> entry.row().equals(part) && entry.contestant().equals(name) && entry.run() == round);
    }

    private double scaleForTimeLimit(List<ClusterRun> turns) {
        double fixed = estimateSeconds(turns, 0);
        double scalable = estimateSeconds(turns, warmUpSeconds + measuredSeconds) - fixed;
        return minutes == 0 ? 1 : (minutes * 60.0 - fixed) / Math.max(1, scalable);
    }

    private static double estimateSeconds(List<ClusterRun> turns, int secondsPerWorkload) {
        return turns.size() * (double) (CLUSTER_START_SECONDS + CLUSTER_WARM_UP_SECONDS)
                + turns.stream()
                        .flatMap(turn -> turn.workloads.stream())
                        .mapToDouble(workload -> workload.estimatedOverheadSeconds() + secondsPerWorkload)
                        .sum();
    }
}
