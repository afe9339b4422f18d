package io.argosy.chaos.soak;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.RunDirectoryCleaner;
import io.argosy.chaos.TestClusterOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.apache.rocketmq.client.apis.ClientException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Runs the soak test. {@code scripts/soak.sh} describes and validates the options. */
@Command(name = "soak")
public final class Soak implements Callable<Integer> {

    private static final int INTERVAL_SECONDS = 10;

    @Mixin
    private TestClusterOptions clusterOptions = new TestClusterOptions();

    @Option(names = "--minutes", defaultValue = "45")
    private int minutes;

    @Option(names = "--warm-up", defaultValue = "180")
    private int warmUpSeconds;

    @Option(names = "--rate", defaultValue = "20000")
    private int rate;

    @Option(names = "--queues", defaultValue = "64")
    private int queues;

    @Option(names = "--unread")
    private boolean unread;

    @Option(names = "--log-size", defaultValue = "2048")
    private int logMib;

    @Option(names = "--trims", defaultValue = "10")
    private int trimsMin;

    private final List<ReplicaSampler> samplers = new ArrayList<>();
    private final List<SoakSample> samples = new ArrayList<>();
    private final Histogram latencyMicros = new Histogram(2);
    private final List<String> violations = new ArrayList<>();

    public static void main(String[] args) {
        System.exit(new CommandLine(new Soak()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        Path directory = clusterOptions.cluster(Map.of()).directory();
        Path backup = directory.resolve("backup").toAbsolutePath();
        RunDirectoryCleaner.delete(backup);
        Files.createDirectories(backup);
        Files.deleteIfExists(directory.resolve("soak.svg"));
        ProcessCluster cluster = clusterOptions.cluster(Map.of(
                "ARGOSY_RAFT_MAX_BYTES", logMib + "MiB",
                "ARGOSY_BACKUP_URL", "file:" + backup,
                // Backup objects expire only after a checkpoint, so this interval and the window limit the backup's
                // size.
                "ARGOSY_BACKUP_CHECKPOINT_INTERVAL", "1m",
                "ARGOSY_JAVA_OPTS",
                        ReplicaSampler.jvmOptions(directory) + " "
                                + System.getenv().getOrDefault("ARGOSY_JAVA_OPTS", "")));
        try (cluster) {
            cluster.start();
            cluster.runCli("backup", "enable", "--window=1m");
            for (int replica = 1; replica <= cluster.replicaCount(); replica++) {
                samplers.add(new ReplicaSampler(cluster, replica));
            }
            SoakClients clients = new SoakClients(cluster);
            try {
                run(clients, directory);
                check(clients);
            } finally {
                clients.close();
            }
        }
        ProcessCluster.ScriptResult verification = cluster.cliResult("backup", "verify", "--from=" + backup);
        System.out.print(verification.output());
        if (verification.exitCode() != 0) {
            violations.add("the backup failed its verification");
        }
        System.out.println("soak.csv, soak.svg and the logs are in " + directory);
        if (!violations.isEmpty()) {
            violations.forEach(violation -> System.out.println("FAILED: " + violation));
            return 1;
        }
        RunDirectoryCleaner.delete(backup);
        IntStream.rangeClosed(1, cluster.replicaCount()).forEach(cluster::wipeData);
        System.out.println("PASSED");
        return 0;
    }

    private void run(SoakClients clients, Path directory) throws IOException, ClientException {
        clients.startRemotingClients(clusterOptions.home());
        clients.startArgosyClients();
        clients.startGrpcClients();
        for (MessageTracker tracker : clients.trackers()) {
            PollingWaiter.await(
                    "the first message of topic " + tracker.topic(),
                    () -> !tracker.completedMessageCounts().containsValue(0L));
        }
        List<ReplicaSample> initial = sampleReplicas();
        clients.startMainLoad(queues, rate, warmUpSeconds * 0.75, unread);
        long startNanos = System.nanoTime();
        System.out.println("the load started at " + Instant.now());
        samples.add(new SoakSample(0, 0, 0, 0, 0, completedMessageCounts(clients), initial));
        Path csv = Files.writeString(directory.resolve("soak.csv"), SoakReport.csvHeader());
        double seconds = 0;
        while (seconds < warmUpSeconds + 60.0 * minutes) {
            double begin = seconds;
            while (seconds < begin + INTERVAL_SECONDS) {
                PollingWaiter.pause(20);
                seconds = (System.nanoTime() - startNanos) / 1e9;
            }
            Histogram interval = clients.takeLatencyHistogram();
            if (begin >= warmUpSeconds) {
                latencyMicros.add(interval);
            }
            SoakSample sample = new SoakSample(
                    seconds,
                    interval.getTotalCount() / (seconds - begin),
                    interval.getValueAtPercentile(99) / 1e3,
                    interval.getMaxValue() / 1e3,
                    clients.trackers().stream()
                            .mapToLong(MessageTracker::backlog)
                            .sum(),
                    completedMessageCounts(clients),
                    sampleReplicas());
            samples.add(sample);
            System.out.println(SoakReport.formatProgressLine(samples));
            Files.writeString(csv, SoakReport.csvRow(sample), StandardOpenOption.APPEND);
        }
        Files.writeString(directory.resolve("soak.svg"), SoakReport.svg(samples, warmUpSeconds));
    }

    private void check(SoakClients clients) throws IOException, InterruptedException {
        SoakRules rules = new SoakRules(warmUpSeconds, rate, trimsMin);
        violations.addAll(clients.finish());
        List<ReplicaSample> end = sampleReplicas();
        violations.addAll(rules.violations(samples, end));
        clients.trackers().forEach(System.out::println);
        System.out.printf(
                Locale.ROOT,
                "after the warm-up: %.0f sends/s, p50 %.1f ms, p99 %.1f ms, maximum %.0f ms%n"
                        + "longest JVM pause: %.0f ms after the warm-up, %.0f ms since the start%n",
                rules.meanRate(samples),
                latencyMicros.getValueAtPercentile(50) / 1e3,
                latencyMicros.getValueAtPercentile(99) / 1e3,
                latencyMicros.getMaxValue() / 1e3,
                longestPauseMillis(rules.samplesAfterWarmUp(samples)),
                longestPauseMillis(samples));
        for (int i = 0; i < samplers.size(); i++) {
            if (end.get(i).anonymousMemoryMib() == 0) {
                continue;
            }
            for (SoakRules.MemoryGrowth growth :
                    rules.memoryGrowth(samples, i, samplers.get(i).liveHeapMib())) {
                System.out.println(growth);
                if (growth.isViolation()) {
                    violations.add("growing " + growth);
                }
            }
        }
        if (!unread) {
            StalledConsumerHeap consumerHeap = clients.measureStalledConsumer();
            System.out.println(consumerHeap);
            if (consumerHeap.isViolation()) {
                violations.add(consumerHeap.toString());
            }
        }
    }

    private static double longestPauseMillis(List<SoakSample> samples) {
        return samples.stream()
                .mapToDouble(sample -> sample.maxOverReplicas(ReplicaSample::jvmPauseMillis))
                .max()
                .orElseThrow();
    }

    private static Map<String, Long> completedMessageCounts(SoakClients clients) {
        return clients.trackers().stream()
                .flatMap(tracker -> tracker.completedMessageCounts().entrySet().stream())
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private List<ReplicaSample> sampleReplicas() throws IOException {
        List<ReplicaSample> replicas = new ArrayList<>();
        for (ReplicaSampler sampler : samplers) {
            replicas.add(sampler.sample());
        }
        return replicas;
    }
}
