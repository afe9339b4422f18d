package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.BenchmarkReport;
import io.argosy.benchmarks.BenchmarkResultFiles;
import io.argosy.benchmarks.CommandWorkload;
import io.argosy.benchmarks.DiskWriteBenchmark;
import io.argosy.benchmarks.harness.ComparisonResultLine.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code compare} command, which runs a {@link BrokerComparisonRunner}. It is called by scripts/bench-compare.sh,
 * which documents and validates the options. The working directory must be the root of a checkout. The {@code argosy}
 * command-line tool does not offer this command.
 */
@Command(name = "compare", description = "Runs the published comparison and generates the pages that show it.")
final class CompareCommand implements Callable<Integer> {

    private static final Path ROOT = Path.of("").toAbsolutePath();
    private static final double SETTLE_SECONDS_MAX = 6;
    private static final double DISK_BENCHMARK_SECONDS = 2;
    private static final int DISK_WRITE_BYTES = 1 << 20;
    private static final int REPLICAS = 3;

    @Option(names = "--dir", required = true)
    private Path directory = ROOT;

    @Option(names = "--commit", required = true)
    private String commit = "";

    @Option(names = "--parts", split = ",")
    private List<BrokerComparisonRunner.Part> parts = List.of();

    @Option(names = "--baseline")
    private @Nullable Path baseline;

    @Option(names = "--rounds", defaultValue = "5")
    private int rounds;

    @Option(names = "--time-percent", defaultValue = "100")
    private int timePercent;

    @Option(names = "--warm-up-percent", defaultValue = "100")
    private int warmUpPercent;

    @Option(names = "--systems", split = ",")
    private List<String> systemScripts = List.of();

    @Option(names = "--tunings", split = ",")
    private List<String> rocketMqTunings = List.of();

    @Option(names = "--publish")
    private boolean publish;

    @Mixin
    private final CommandWorkloadRunner unpublishedWorkloadRunner = new CommandWorkloadRunner();

    private final Instant startTime = Instant.now();
    private int failures;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!parts.isEmpty()) {
            measure();
        }
        if (!parts.isEmpty() || !unpublishedWorkloadRunner.hasSelectedSuiteParts()) {
            writeReport();
        }
        if (unpublishedWorkloadRunner.hasSelectedSuiteParts()) {
            failures += unpublishedWorkloadRunner.run(this::clusterFor, settings(), directory, commit);
            String report = BenchmarkReport.toMarkdown(BenchmarkResultFiles.read(directory.resolve("results")));
            System.out.println(report + "report: " + Files.writeString(directory.resolve("report.md"), report));
        }
        if (failures > 0) {
            System.err.println(failures + " runs failed; see the logs in " + directory + ", then use --parts to retry");
        }
        return failures == 0 ? 0 : 1;
    }

    private void writeReport() throws IOException {
        ComparisonResults results = ComparisonResults.read(resultFile()).forLatestCommit();
        Path report = directory.resolve("comparison.md");
        Files.writeString(report, new ComparisonTables(results, DocumentationLanguage.ENGLISH).allTables());
        System.out.println("\n" + new ComparisonTables(results, DocumentationLanguage.ENGLISH).formatSummaryTable());
        System.out.println("every round: " + report + ", results: " + resultFile());
        if (publish && results.lines().stream().anyMatch(line -> line.kind() == Kind.ROUND)) {
            BenchmarkDocsGenerator.publish(ROOT, results.forPublication());
            System.out.println(
                    "updated " + BenchmarkDocsGenerator.RESULTS_FILE + ", the benchmark pages and the READMEs");
        }
    }

    private BrokerComparisonRunner.Settings settings() {
        return new BrokerComparisonRunner.Settings(rounds, timePercent / 100.0, warmUpPercent / 100.0);
    }

    private ComparedSystem clusterFor(CommandWorkload workload) {
        Map<String, String> environment = new HashMap<>(Map.of("BENCH_WORK", directory.toString()));
        if (workload.use() == CommandWorkload.ClusterUse.COLD) {
            environment.put("BENCH_ARGOSY_MAX_BYTES", "0B");
        }
        String system = workload.configuration().systemName();
        String pids = system.equals(ComparisonResultLine.ARGOSY) ? system : system + "/pids";
        return new LocalBenchmarkCluster(
                clusterSetup(system, workload.configuration().serverConfigurationName(), environment, pids, false),
                Duration.ZERO);
    }

    private void measure() throws IOException, InterruptedException {
        double scale = settings().scaleFactor();
        Map<String, ComparedSystem> systems = systems(seconds(SETTLE_SECONDS_MAX * scale));
        recordResult(
                Kind.MACHINE, ComparisonWorkload.DISK, ComparisonResultLine.MACHINE, 0, Map.of(), describeMachine());
        Callable<Double> disk = () -> {
            var mode = DiskWriteBenchmark.WriteMode.WRITTEN_BEFORE;
            Duration time = seconds(DISK_BENCHMARK_SECONDS * scale);
            var result = DiskWriteBenchmark.measure(directory, DISK_WRITE_BYTES, REPLICAS, mode, time);
            return result.writerBytesPerSecond() / 1e6;
        };
        // No cleanup is needed here. scripts/bench-compare.sh stops the clusters even if this process crashes, and the
        // client processes exit when their standard input closes.
        new BrokerComparisonRunner(
                        systems,
                        disk,
                        () -> new ReplicaDelayProxy(ROOT.resolve("benchmarks/systems/delay.sh")),
                        settings(),
                        this::recordResult)
                .run(parts);
    }

    private Map<String, ComparedSystem> systems(Duration settleMax) {
        Map<String, LocalBenchmarkCluster.Setup> setups = new HashMap<>();
        // Kafka's admin client sets the start of each share group.
        Map<String, String> localAdmin = Map.of("ARGOSY_CLIENT_KAFKA_LOCAL_ADMIN", "true");
        setups.put(ComparisonResultLine.ARGOSY, instanceSetup("argosy", "fsync", 0, localAdmin));
        setups.put(ComparisonResultLine.ARGOSY_ASYNC, instanceSetup("argosy", "async-plaintext", 1, Map.of()));
        setups.put(ComparisonResultLine.KAFKA, instanceSetup("kafka", "default", 0, Map.of()));
        setups.put(ComparisonResultLine.KAFKA_FSYNC, instanceSetup("kafka", "fsync-tls", 1, Map.of()));
        setups.put(ComparisonResultLine.ROCKETMQ, instanceSetup("rocketmq", "controller", 0, Map.of()));
        setups.put(ComparisonResultLine.ROCKETMQ_PROXY, instanceSetup("rocketmq", "proxy", 0, Map.of()));
        setups.put(ComparisonResultLine.ROCKETMQ_SYNC_FLUSH, instanceSetup("rocketmq", "sync-flush", 1, Map.of()));
        setups.put(ComparisonResultLine.RABBITMQ, instanceSetup("rabbitmq", "default", 0, Map.of()));
        int instance = 2;
        for (String tuning : rocketMqTunings) {
            // With only C1, a cluster is warm in seconds instead of minutes.
            Map<String, String> settings =
                    Map.of("BENCH_ROCKETMQ_TUNING", tuning, "JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");
            setups.put(
                    ComparisonResultLine.ROCKETMQ_TUNING_PREFIX + tuning,
                    instanceSetup("rocketmq", "controller", instance++, settings));
        }
        setups.values()
                .removeIf(setup ->
                        systemScripts.stream().noneMatch(name -> setup.script().endsWith(name + ".sh")));
        if (baseline != null) {
            Map<String, String> other =
                    Map.of("BENCH_WORK", directory.toString(), "BENCH_BASELINE", baseline.toString());
            setups.put(
                    ComparisonResultLine.SYSTEM_ARGOSY_BASELINE,
                    clusterSetup("argosy", "fsync", other, "baseline", false));
        }
        Map<String, ComparedSystem> systems = new HashMap<>();
        setups.forEach((name, setup) -> systems.put(name, new LocalBenchmarkCluster(setup, settleMax)));
        return systems;
    }

    /** @param instance distinguishes the clusters of one script that run at the same time, from 0 */
    private LocalBenchmarkCluster.Setup instanceSetup(
            String script, String variant, int instance, Map<String, String> settings) {
        Map<String, String> environment = new HashMap<>(settings);
        environment.put("BENCH_WORK", directory.toString());
        String cluster = script;
        if (instance > 0) {
            environment.put("BENCH_INSTANCE", Integer.toString(instance));
            cluster = script + "-" + instance;
        }
        String pids = script.equals("argosy") ? cluster : cluster + "/pids";
        return clusterSetup(script, variant, environment, pids, /* suspendWhenIdle= */ script.equals("rocketmq"));
    }

    private LocalBenchmarkCluster.Setup clusterSetup(
            String script, String variant, Map<String, String> environment, String pids, boolean suspendWhenIdle) {
        return new LocalBenchmarkCluster.Setup(
                ROOT.resolve("benchmarks/systems/" + script + ".sh"),
                variant,
                environment,
                directory.resolve(pids),
                directory.resolve("comparison-" + Path.of(pids).getName(0) + ".log"),
                suspendWhenIdle);
    }

    private void recordResult(
            Kind kind,
            ComparisonWorkload row,
            String system,
            int round,
            Map<String, Double> figures,
            Map<String, String> details)
            throws IOException {
        Map<String, Double> rounded = new TreeMap<>(figures);
        rounded.replaceAll((name, value) -> Math.round(value * 1000) / 1000.0);
        String invocation = startTime.truncatedTo(ChronoUnit.SECONDS).toString();
        ComparisonResults.append(
                resultFile(), new ComparisonResultLine(kind, commit, invocation, row, system, round, rounded, details));
        if (kind == Kind.FAILURE) {
            failures++;
        }
        Duration elapsed = Duration.between(startTime, Instant.now());
        System.out.printf(
                Locale.ROOT,
                "%2d:%02d %s %s %s %d %s %s%n",
                elapsed.toMinutes(),
                elapsed.toSecondsPart(),
                row,
                system,
                kind,
                round,
                rounded,
                details.isEmpty() ? "" : details);
    }

    private Map<String, String> describeMachine() throws IOException {
        long memoryKib = Long.parseLong(readProcFileValue("meminfo", "MemTotal").replace(" kB", ""));
        return Map.of(
                "processor", readProcFileValue("cpuinfo", "model name"),
                "cores", Integer.toString(Runtime.getRuntime().availableProcessors()),
                "memoryGiB", Long.toString(Math.round(memoryKib / 1048576.0)),
                "fileSystem", Files.getFileStore(directory).type(),
                "kernel", System.getProperty("os.version").split("-", -1)[0],
                "client", System.getenv().getOrDefault("BENCH_CLIENT", "shaded"),
                "java", System.getProperty("java.version"));
    }

    /**
     * Returns the value of {@code key} in a file under {@code /proc}, or the CPU architecture if the key is missing. On
     * ARM, for example, {@code /proc/cpuinfo} has no model name.
     */
    private static String readProcFileValue(String file, String key) throws IOException {
        return Files.readAllLines(Path.of("/proc", file)).stream()
                .filter(line -> line.startsWith(key))
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .findFirst()
                .orElse(System.getProperty("os.arch"));
    }

    private Path resultFile() {
        return directory.resolve("comparison.jsonl");
    }

    private static Duration seconds(double seconds) {
        return Duration.ofNanos((long) (seconds * 1e9));
    }
}
