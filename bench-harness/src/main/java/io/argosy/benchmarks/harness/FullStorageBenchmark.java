package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.BackupBenchmark.print;

import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.MedianAndRange;
import java.io.Closeable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToDoubleFunction;

/** Measures the send rate while the storage is at its limit. benchmarks/README.md describes the method. */
record FullStorageBenchmark(Path workDirectory, int basePort, double dataSizeFactor, boolean isConsumed) {

    private static final int LIMIT_MEBIBYTES = 512;
    private static final int QUEUES = 8;

    /** Each turn sends half of the limit. The slowest topic fills its share in the fifth. */
    private static final int SETTLING_TURNS = 5;

    private static final int MEASURED_TURNS = 4;

    /** The turns of each load. Each letter is one message for that topic. */
    private static final List<List<String>> LOADS = List.of(List.of("a"), List.of("aaaaaabbbc"), List.of("a", "b"));

    void measure(int rounds) throws Exception {
        try (var cluster = new MeasuredCluster(workDirectory.resolve("primary"), basePort, 3)) {
            cluster.start(Map.of("ARGOSY_RAFT_MAX_BYTES", (limitBytes() >> 20) + "MiB"));
            var _ = measureRate(cluster, "warm-up", LOADS.get(1));
            Map<List<String>, List<Double>> ratios = new LinkedHashMap<>();
            for (int round = 1; round <= rounds; round++) {
                double oneTopicRate = measureRate(cluster, "round " + round, LOADS.get(0));
                for (List<String> load : LOADS.subList(1, LOADS.size())) {
                    ratios.computeIfAbsent(load, any -> new ArrayList<>())
                            .add(measureRate(cluster, "round " + round, load) / oneTopicRate);
                }
            }
            ratios.forEach((load, values) -> {
                var ratio = MedianAndRange.of(values);
                print(
                        "%s against one topic: median %.2f, range %.2f to %.2f",
                        load, ratio.median(), ratio.min(), ratio.max());
            });
        }
    }

    private long limitBytes() {
        return Math.round(LIMIT_MEBIBYTES * dataSizeFactor) << 20;
    }

    private double measureRate(MeasuredCluster cluster, String label, List<String> load) throws Exception {
        Set<String> topics = new TreeSet<>(topicsOf(String.join("", load)));
        topics.forEach(topic -> cluster.runCli("topic", "create", topic, "--queues", Integer.toString(QUEUES)));
        double rate;
        List<Closeable> consumers = new ArrayList<>();
        try (Driver driver = cluster.openDriver("push");
                Driver.Sender sender = driver.sender()) {
            for (String topic : isConsumed ? topics : Set.<String>of()) {
                consumers.add(driver.consumer(topic, true, body -> {}));
            }
            sendTurns(sender, load, 0, SETTLING_TURNS);
            Map<String, Double> before = cluster.leaderMetrics();
            long startNanos = System.nanoTime();
            sendTurns(sender, load, SETTLING_TURNS, MEASURED_TURNS);
            double bytes = MEASURED_TURNS * limitBytes() / 2.0;
            rate = bytes * 1000 / (System.nanoTime() - startNanos);
            Map<String, Double> after = cluster.leaderMetrics();
            ToDoubleFunction<String> growth = name -> after.getOrDefault(name, 0.0) - before.getOrDefault(name, 0.0);
            print(
                    "%s, %s: %.0f MB/s, %.0f%% written again, %.0f delayed responses",
                    label,
                    load,
                    rate,
                    100 * growth.applyAsDouble("argosy_history_written_bytes_total") / bytes,
                    growth.applyAsDouble("argosy_log_throttled_total"));
            for (Closeable consumer : consumers) {
                consumer.close();
            }
        }
        topics.forEach(topic -> cluster.runCli("topic", "delete", topic, "--permanent", "--yes"));
        return rate;
    }

    private void sendTurns(Driver.Sender sender, List<String> load, int first, int count) throws Exception {
        for (int turn = first; turn < first + count; turn++) {
            BulkLoad.send(sender, topicsOf(load.get(turn % load.size())), QUEUES, limitBytes() / 2);
        }
    }

    private static List<String> topicsOf(String letters) {
        return letters.chars().mapToObj(Character::toString).toList();
    }
}
