package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.TestClusterOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Runs each stress workload on a cluster with small heaps, and reports whether a replica exited or the leader changed.
 */
@Command(name = "loads", mixinStandardHelpOptions = true)
public final class Loads implements Callable<Integer> {

    /** The JVM options that limit each broker to a third of its default heap. */
    private static final String HEAP_OPTIONS = "-Xms256m -Xmx256m";

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    @Mixin
    private TestClusterOptions clusterOptions = new TestClusterOptions();

    @Option(names = "--load", description = "Load to run: ${COMPLETION-CANDIDATES} (default: all)")
    private @Nullable StressWorkloadType one;

    @Option(names = "--minutes", defaultValue = "6", description = "Minutes after which a load is aborted")
    private int minutes;

    public static void main(String[] args) {
        System.exit(new CommandLine(new Loads()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        printRow("load", "took s", "ended", "leaders", "heap MiB", "resident MiB", "what came of it");
        boolean good = true;
        boolean first = true;
        for (StressWorkloadType type : one == null ? List.of(StressWorkloadType.values()) : List.of(one)) {
            try (ProcessCluster cluster = clusterOptions.cluster(Map.of("ARGOSY_JAVA_OPTS", HEAP_OPTIONS))) {
                if (!first) {
                    cluster.wipeData();
                }
                first = false;
                cluster.start();
                good &= run(type, cluster);
            }
        }
        return good ? 0 : 1;
    }

    private boolean run(StressWorkloadType type, ProcessCluster cluster) throws IOException, InterruptedException {
        ReplicaProcessMonitor replicas = new ReplicaProcessMonitor(cluster);
        ExecutorService thread = Executors.newSingleThreadExecutor(task -> {
            Thread worker = new Thread(task, type.name());
            worker.setDaemon(true);
            return worker;
        });
        long startNanos = System.nanoTime();
        boolean done = false;
        String outcome;
        Future<String> load = thread.submit(() -> type.createWorkload().run(cluster));
        try {
            outcome = awaitResult(load, replicas, startNanos + TimeUnit.MINUTES.toNanos(minutes));
            done = load.isDone() && !load.isCancelled();
        } catch (ExecutionException e) {
            outcome = "failed: " + e.getCause();
        } finally {
            thread.shutdownNow();
        }
        replicas.sample();
        long seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
        String leaders = "+" + replicas.leaderChanges();
        printRow(
                type,
                seconds,
                replicas.exitedReplicas(),
                leaders,
                replicas.formatHeapMib(),
                replicas.formatResidentMib(),
                outcome);
        return done && replicas.hadNoExitOrElection();
    }

    /** Waits for the workload's result. Cancels the workload if the deadline passes or a replica exits. */
    private static String awaitResult(Future<String> load, ReplicaProcessMonitor replicas, long deadlineNanos)
            throws ExecutionException, InterruptedException, IOException {
        while (true) {
            try {
                return load.get(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            } catch (TimeoutException stillRunning) {
                boolean allRun = replicas.sample();
                if (!allRun || System.nanoTime() - deadlineNanos > 0) {
                    load.cancel(true);
                    return allRun ? "broken off: not done in time" : "broken off";
                }
            }
        }
    }

    private static void printRow(Object... cells) {
        System.out.printf(Locale.ROOT, "%-13s %6s  %-7s %7s  %-13s %-13s %s%n", cells);
    }
}
