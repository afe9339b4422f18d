package io.argosy.benchmarks;

import io.argosy.benchmarks.BenchmarkScenario.ClusterReuse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Computes the list of benchmark invocations that {@code scripts/bench.sh} executes. The list has all benchmarks of one
 * system, then those of the next, and this sequence is repeated as often as the user requested.
 */
final class BenchmarkPlanner {

    static final int WARM_UP_SECONDS = 30;
    static final int COUNTED_SECONDS = 60;

    private static final int WARM_UP_SECONDS_MIN = 4;
    private static final int COUNTED_SECONDS_MIN = 8;
    private static final int START_SECONDS = 25;
    private static final int CLUSTER_WARM_UP_SECONDS = 30;
    /**
     * The clusters to benchmark, each as {@code system/server configuration}, in the order in which they are
     * benchmarked.
     */
    private static final List<String> CLUSTERS = List.of(
            "machine/none",
            "argosy/fsync",
            "kafka/default",
            "argosy/async",
            "kafka/fsync",
            "rocketmq/dledger",
            "rocketmq/proxy");

    private BenchmarkPlanner() {}

    /**
     * The user's selection of benchmarks and durations.
     *
     * @param against the systems to run in addition to Argosy
     * @param only the configurations to run, or empty for all configurations of the selected systems
     * @param minutes the total time budget, or 0 for no limit
     */
    record Selection(
            List<BenchmarkScenario> rows,
            Set<String> against,
            Set<String> only,
            int runs,
            int minutes,
            int warmUpSeconds,
            int countedSeconds) {

        boolean wants(BenchmarkedConfiguration contestant) {
            return (Set.of("argosy", "machine").contains(contestant.system()) || against.contains(contestant.system()))
                    && (only.isEmpty() || only.contains(contestant.name()));
        }
    }

    /** Identifies a benchmark run whose result is already in the results directory, so that the planner skips it. */
    record CompletedRun(String row, String contestant, int run) {}

    /**
     * One benchmark invocation.
     *
     * @param fresh whether the step starts a new cluster
     * @param row the scenario's ID, or empty if the step only warms up the cluster
     */
    record Step(
            int run,
            boolean fresh,
            BenchmarkedConfiguration contestant,
            String row,
            int timeoutSeconds,
            List<String> arguments) {

        /**
         * Returns this benchmark invocation as a line of tab-separated fields, which {@code scripts/bench.sh} parses.
         */
        String line() {
            return String.join(
                    "\t",
                    Integer.toString(run),
                    contestant.system(),
                    contestant.variant(),
                    fresh ? "fresh" : "same",
                    contestant.name(),
                    row.isEmpty() ? "-" : row,
                    Integer.toString(timeoutSeconds),
                    String.join(" ", arguments));
        }
    }

    private record Task(BenchmarkScenario row, BenchmarkedConfiguration contestant) {

        /**
         * Returns whether this benchmark needs a newly started cluster.
         *
         * @param warm whether the previous benchmark left a running cluster that may be reused
         */
        boolean startsCluster(boolean warm) {
            return !warm || row.cluster() != ClusterReuse.SHARED;
        }
    }

    static List<Step> steps(Selection wish, Set<CompletedRun> done) {
        double share = share(wish, done);
        int warmUp = Math.max(WARM_UP_SECONDS_MIN, (int) (wish.warmUpSeconds * share));
        int counted = Math.max(COUNTED_SECONDS_MIN, (int) (wish.countedSeconds * share));
        List<Step> steps = new ArrayList<>();
        for (int run = 1; run <= wish.runs; run++) {
            for (String cluster : CLUSTERS) {
                boolean warm = false;
                for (Task task : tasks(wish, done, run, cluster)) {
                    boolean starts = task.startsCluster(warm);
                    boolean warmsUp = starts && task.row.cluster() != ClusterReuse.NEW;
                    if (warmsUp) {
                        steps.add(warmUp(run, task.contestant, Math.min(CLUSTER_WARM_UP_SECONDS, counted)));
                    }
                    steps.add(step(run, starts && !warmsUp, task, warmUp, counted));
                    warm = task.row.cluster() == ClusterReuse.SHARED;
                }
            }
        }
        return steps;
    }

    private static Step warmUp(int run, BenchmarkedConfiguration contestant, int seconds) {
        List<String> arguments = new ArrayList<>(
                List.of("produce", "--queues", "8", "--warm-up", Integer.toString(seconds), "--seconds", "2"));
        arguments.addAll(contestant.throughput());
        return new Step(run, true, contestant, "", seconds + 240, arguments);
    }

    private static Step step(int run, boolean fresh, Task task, int warmUp, int counted) {
        List<String> arguments = new ArrayList<>(task.row.command().apply(task.contestant));
        arguments.addAll(List.of("--warm-up", Integer.toString(warmUp), "--seconds", Integer.toString(counted)));
        int timeout = 2 * warmUp + 4 * counted + 10 * task.row.extraSeconds() + 240;
        return new Step(run, fresh, task.contestant, task.row.id(), timeout, arguments);
    }

    private static List<Task> tasks(Selection wish, Set<CompletedRun> done, int run, String cluster) {
        List<Task> tasks = new ArrayList<>();
        // Scenarios that can share a cluster run first, back to back.
        for (boolean shares : List.of(true, false)) {
            for (BenchmarkScenario row : wish.rows) {
                for (String name : row.contestants()) {
                    BenchmarkedConfiguration contestant = BenchmarkedConfiguration.named(name);
                    if ((row.cluster() == ClusterReuse.SHARED) == shares
                            && contestant.cluster().equals(cluster)
                            && wish.wants(contestant)
                            && !done.contains(new CompletedRun(row.id(), name, run))) {
                        tasks.add(new Task(row, contestant));
                    }
                }
            }
        }
        return tasks;
    }

    /**
     * Returns the factor, from 0 to 1, by which the warm-up and measurement durations must be scaled so that all
     * benchmarks finish within the user's time limit.
     */
    private static double share(Selection wish, Set<CompletedRun> done) {
        if (wish.minutes == 0) {
            return 1;
        }
        double fixed = 0;
        double scaled = 0;
        for (int run = 1; run <= wish.runs; run++) {
            for (String cluster : CLUSTERS) {
                List<Task> tasks = tasks(wish, done, run, cluster);
                boolean warm = false;
                for (Task task : tasks) {
                    fixed += task.row.extraSeconds()
                            + (task.startsCluster(warm) ? START_SECONDS + CLUSTER_WARM_UP_SECONDS : 0);
                    scaled += wish.warmUpSeconds + wish.countedSeconds;
                    warm = task.row.cluster() == ClusterReuse.SHARED;
                }
            }
        }
        return Math.max(0, Math.min(1, (wish.minutes * 60.0 - fixed) / Math.max(1, scaled)));
    }

    static String summary(List<Step> steps) {
        long measured = steps.stream().filter(step -> !step.row.isEmpty()).count();
        double seconds = 0;
        for (Step step : steps) {
            seconds += step.fresh ? START_SECONDS : 0;
            seconds += step.row.isEmpty()
                    ? CLUSTER_WARM_UP_SECONDS
                    : BenchmarkScenario.named(step.row).extraSeconds();
            seconds += number(step, "--warm-up") + (step.row.isEmpty() ? 0 : number(step, "--seconds"));
        }
        return String.format(Locale.ROOT, "%d measurements, about %.0f minutes", measured, seconds / 60);
    }

    private static int number(Step step, String option) {
        return Integer.parseInt(step.arguments.get(step.arguments.lastIndexOf(option) + 1));
    }
}
