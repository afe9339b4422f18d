package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.ArgosyDriver;
import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.ReplicaMetricsScraper;
import io.argosy.benchmarks.ResourceUsageMeter;
import io.argosy.chaos.ProcessCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A {@link ProcessCluster} whose leader a benchmark measures.
 * Closing it stops the processes and deletes their data, but keeps their logs. Not thread-safe.
 */
final class MeasuredCluster extends ProcessCluster {

    private static final Duration WAIT_MAX = Duration.ofMinutes(2);
    private static final double POLL_SECONDS = 0.2;

    private final Path workDirectory;
    private int leader;

    /**
     * Describes a cluster without starting it.
     *
     * @param directory the directory for its data; the parent directory receives the logs
     * @param basePort the name server's port; each replica uses the next ten ports
     */
    MeasuredCluster(Path directory, int basePort, int replicas) {
        super(Path.of("").toAbsolutePath(), directory, basePort, replicas, Map.of());
        this.workDirectory = directory.toAbsolutePath().resolve("..").normalize();
    }

    /** Starts the servers with the given environment variables, and waits for a leader. */
    void start(Map<String, String> settings) {
        withEnvironment(settings).start();
        awaitLeader();
    }

    /** Finds the current leader, to which the other methods then refer. */
    void awaitLeader() {
        leader = awaitReadyLeader(
                IntStream.rangeClosed(1, replicaCount()).boxed().toList());
    }

    Driver openDriver() {
        return openDriver("pull");
    }

    Driver openDriver(String consumerType) {
        return new ArgosyDriver(new Driver.Setup(
                endpoints(),
                Map.of("secretFile", secretFile().toString(), "consumer", consumerType),
                Optional.empty()));
    }

    ResourceUsageMeter resourceUsageMeter() {
        return new ResourceUsageMeter(Optional.of(directory()));
    }

    String leaderName() {
        return "broker-" + leader;
    }

    long leaderPid() {
        return Optional.ofNullable(resourceUsageMeter().serverPids().get(leaderName()))
                .orElseThrow();
    }

    /** Returns the leader's metrics. Fails if the leader has changed, which would distort the results. */
    Map<String, Double> leaderMetrics() throws IOException, InterruptedException {
        Map<String, Double> metrics = ReplicaMetricsScraper.read(Integer.toString(replicaPort(leader) + 3));
        if (metrics.getOrDefault("argosy_raft_leader", 0.0) != 1) {
            throw new IOException("replica " + leader + " has lost its leadership; see the logs in " + workDirectory);
        }
        return metrics;
    }

    /** Polls until the condition holds, and fails after two minutes. */
    static void await(String what, Callable<Boolean> condition) throws Exception {
        long startNanos = System.nanoTime();
        while (!condition.call()) {
            if (System.nanoTime() - startNanos > WAIT_MAX.toNanos()) {
                throw new IOException("timed out while waiting for " + what);
            }
            DeadlineSleeper.sleepSeconds(POLL_SECONDS);
        }
    }

    @Override
    public void close() {
        super.close();
        Path logs = directory().resolve("logs");
        try {
            if (Files.exists(logs)) {
                Path kept = workDirectory.resolve(directory().getFileName() + "-logs");
                delete(kept);
                Files.move(logs, kept);
            }
            delete(directory());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete the cluster in " + directory(), e);
        }
    }

    /** Deletes a file or a directory with its contents, if it exists. */
    static void delete(Path tree) throws IOException {
        if (Files.exists(tree)) {
            try (Stream<Path> files = Files.walk(tree)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
