package io.argosy.chaos.run;

import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.RunDirectoryCleaner;
import io.argosy.chaos.TestClusterOptions;
import io.argosy.chaos.flood.FloodRun;
import io.argosy.chaos.history.AnomalyCollector;
import io.argosy.chaos.history.FailureTraceExtractor;
import io.argosy.chaos.link.ClusterLinkProxies;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The chaos test command. It injects faults into a cluster of real processes while clients send and consume, and
 * reports whether any guarantee was violated. The seed determines the faults and their timing.
 */
@Command(name = "chaos", mixinStandardHelpOptions = true)
public final class ChaosRun implements Callable<Integer> {

    /** Limits a run, because the checker keeps about 200 bytes in memory for each message. */
    private static final long MESSAGES_MAX = 4_000_000;

    private final PrintStream out;

    @Mixin
    private TestClusterOptions clusterOptions = new TestClusterOptions();

    @Option(names = "--scenario", defaultValue = "S2", description = "${COMPLETION-CANDIDATES}")
    private ChaosScenario scenario = ChaosScenario.S2;

    @Option(names = "--seconds", defaultValue = "300", description = "Seconds for which faults are injected")
    private int seconds;

    @Mixin
    private FaultSelection faultSelection = new FaultSelection();

    @Option(
            names = "--argosy-client-only",
            hidden = true,
            defaultValue = "${env:CHAOS_ARGOSY_CLIENT_ONLY:-false}",
            description = "For the smoke test: omit the RocketMQ gRPC client, as the packages do")
    private boolean argosyClientOnly;

    @Option(names = "--server-java-options", hidden = true, description = "Additional JVM flags for the servers")
    private String serverJavaOptions = System.getenv().getOrDefault("ARGOSY_JAVA_OPTS", "");

    @Option(names = "--rate", defaultValue = "300", description = "Messages per second")
    private int rate;

    @Option(names = "--seed", defaultValue = "1")
    private long seed;

    @Option(names = "--planted", description = "Deliberate broker bug that this run must detect")
    private Optional<String> planted = Optional.empty();

    @Option(names = "--first-release", description = "JAR file with the broker of the first release")
    private Optional<Path> firstRelease = Optional.empty();

    /** @param out the stream for progress and the final result */
    public ChaosRun(PrintStream out) {
        this.out = out;
    }

    public static void main(String[] args) {
        System.exit(new CommandLine(new ChaosRun(System.out)).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        Optional<PlantedBrokerBug> fault = Optional.empty();
        if (planted.isPresent()) {
            fault = PlantedBrokerBug.find(clusterOptions.home(), planted.get());
            if (fault.isEmpty()) {
                out.println("no planted fault is called " + planted.get() + "; there are "
                        + PlantedBrokerBug.names(clusterOptions.home()));
                return 2;
            }
        }
        if (fault.isPresent()) {
            out.printf(Locale.ROOT, "planted: %s%n", fault.get().description());
            if (fault.get().scenario().equals(FloodRun.SCENARIO)) {
                AnomalyCollector anomalies =
                        FloodRun.runWithFault(out, clusterOptions, rate, seed, compilePlantedBug(fault.get()));
                return reportPlantedBugDetection(
                        fault.get(),
                        anomalies.count(fault.get().expectedViolation().orElseThrow()) > 0);
            }
            scenario = ChaosScenario.valueOf(fault.get().scenario());
        }
        if ((long) seconds * rate > MESSAGES_MAX) {
            out.printf(
                    Locale.ROOT,
                    "a run tracks each message in memory: at %d messages/s it can inject faults for %d minutes%n",
                    rate,
                    MESSAGES_MAX / rate / 60);
            return 2;
        }
        try (ProcessCluster cluster = clusterOptions.cluster(Map.of())) {
            Path directory = Files.createDirectories(cluster.directory().toAbsolutePath());
            deleteTraces(directory);
            for (String earlier : List.of("report.html", "result.json", "planted")) {
                RunDirectoryCleaner.delete(directory.resolve(earlier));
            }
            Map<String, String> environment = scenario.environment(serverJavaOptions);
            if (fault.isPresent()) {
                environment.putAll(compilePlantedBug(fault.get()));
            }
            ChaosRunResult outcome = run(cluster.withEnvironment(environment), directory);
            if (fault.isPresent()) {
                return reportPlantedBugDetection(fault.get(), fault.get().isFoundBy(outcome));
            }
            return outcome.passed() ? 0 : 1;
        }
    }

    /** Returns the environment that makes brokers load the planted fault. */
    private Map<String, String> compilePlantedBug(PlantedBrokerBug fault) throws IOException {
        Path directory = clusterOptions.cluster(Map.of()).directory().toAbsolutePath();
        RunDirectoryCleaner.delete(directory.resolve("planted"));
        return Map.of(
                "CHAOS_RELEASE", fault.compile(clusterOptions.home(), directory).toString());
    }

    private int reportPlantedBugDetection(PlantedBrokerBug fault, boolean found) {
        out.printf(Locale.ROOT, "%s: %s%n", found ? "FOUND" : "NOT FOUND", fault.description());
        return found ? 0 : 1;
    }

    private ChaosRunResult run(ProcessCluster cluster, Path directory) throws Exception {
        Optional<ProcessCluster> earlier =
                firstRelease.map(jar -> cluster.withEnvironment(Map.of("CHAOS_RELEASE", jar.toString())));
        try (ClusterLinkProxies links = new ClusterLinkProxies(
                        cluster.replicaCount(), directory.resolve("proxies"), cluster::replicaPort);
                HistoryFileTailer tailer = new HistoryFileTailer()) {
            out.printf(Locale.ROOT, "%s, %s%nseed %d, %d messages/s, ", scenario, scenario.title(), seed, rate);
            out.println(seconds == 0 ? "each fault once" : seconds + " s");
            (scenario == ChaosScenario.S9 ? earlier.orElse(cluster) : cluster).start();
            // If a bug was deliberately added to the broker, messages are expected to be lost, so wait only briefly for
            // the final deliveries.
            ChaosRunExecutor.RunOptions orders = new ChaosRunExecutor.RunOptions(
                    scenario,
                    seconds,
                    faultSelection,
                    rate,
                    seed,
                    planted.isEmpty(),
                    argosyClientOnly,
                    clusterOptions.home());
            ChaosRunResult outcome = new ChaosRunExecutor(cluster, earlier, links, tailer, orders, out).run();
            report(outcome, tailer, directory);
            return outcome;
        }
    }

    private void report(ChaosRunResult outcome, HistoryFileTailer tailer, Path directory) throws IOException {
        Set<Long> ids = outcome.anomalies().examples().stream()
                .map(AnomalyCollector.Example::id)
                .collect(Collectors.toSet());
        Map<Long, List<String>> evidence = ids.isEmpty()
                ? Map.of()
                : FailureTraceExtractor.extract(
                        ids, tailer.files(), tailer.history().baseNanos());
        new ChaosTextReport(out).print(outcome, evidence);
        Path page = directory.resolve("report.html");
        ChaosHtmlReport.write(page, outcome, tailer.timeline(), evidence);
        ChaosResultWriter.write(directory.resolve("result.json"), outcome);
        out.println("the whole report: " + page);
        if (outcome.passed()) {
            deleteTraces(directory);
        } else {
            out.println(
                    "the client history and the server logs are in the same directory; the next run there deletes them");
        }
    }

    private static void deleteTraces(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(path -> path.getFileName().toString().startsWith("client-"))
                    .toList()) {
                Files.delete(file);
            }
        }
    }
}
