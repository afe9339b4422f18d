package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.BackupBenchmark.print;

import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.MedianAndRange;
import io.argosy.benchmarks.ProcStatReader;
import io.argosy.benchmarks.ResourceUsageMeter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;

/**
 * Measures the send latency and the broker's memory while a flood pushes the backlog of a quiet topic out of the log
 * and into history files. benchmarks/README.md describes the method.
 *
 * @param dataSizeFactor the factor by which data sizes are multiplied
 */
record MovedBacklogBenchmark(Path workDirectory, int basePort, double dataSizeFactor) {

    private static final int LATENCY_LOG_MEBIBYTES = 768;
    private static final int MEMORY_LOG_MEBIBYTES = 1024;

    /** The rate of the memory benchmark, which must fill a large log twice. */
    private static final double MEMORY_MEGABYTES_PER_SECOND = 200;

    /** The bodies of the quiet topic as a fraction of the limit. With headers, they fit the tenth that small backlogs keep. */
    private static final double BACKLOG_TO_LIMIT_RATIO = 0.09;

    /** The fraction of the log limit at which the oldest messages are deleted. */
    private static final double TRIM_THRESHOLD_RATIO = 0.75;

    private static final double SAMPLE_SECONDS = 0.25;

    /** The phases of a round. After the first round, the log is being trimmed in all of them. */
    private enum Phase {
        /** The quiet messages are being sent, and none has been moved. */
        UNMOVED,
        /** Each trim moves quiet messages. */
        MOVING,
        /** All quiet messages are moved. */
        MOVED
    }

    private record Sample(
            Histogram latencyNanos, double peakMebibytes, double movedMessageMebibytes, double externalCpuShare) {

        double p99Millis() {
            return latencyNanos.getValueAtPercentile(99) / 1e6;
        }
    }

    /** Measures the p99 of sends to three replicas in each phase. */
    void measureLatency(double megabytesPerSecond, int rounds) throws Exception {
        List<Map<Phase, Sample>> results = measure(3, LATENCY_LOG_MEBIBYTES, megabytesPerSecond, 0, rounds);
        for (Phase phase : Phase.values()) {
            printSummary(
                    "send p99, backlog " + nameOf(phase) + ", ms",
                    results,
                    round -> sampleOf(round, phase).p99Millis());
        }
        for (Phase phase : List.of(Phase.MOVING, Phase.MOVED)) {
            printSummary(
                    "ratio of " + nameOf(phase) + " to unmoved",
                    results,
                    round -> sampleOf(round, phase).p99Millis()
                            / sampleOf(round, Phase.UNMOVED).p99Millis());
        }
    }

    /** Measures the resident memory of one replica in each phase, with a small backlog and with one ten times as large. */
    void measureMemory() throws Exception {
        for (int factor : List.of(1, 10)) {
            measure(1, factor * MEMORY_LOG_MEBIBYTES, MEMORY_MEGABYTES_PER_SECOND, 1, 1);
        }
    }

    /** @param firstRound 0 to start with a round that only fills the log and warms up the JVMs; otherwise 1 */
    private List<Map<Phase, Sample>> measure(
            int replicas, int logMebibytes, double megabytesPerSecond, int firstRound, int rounds) throws Exception {
        long logBytes = Math.max(1, Math.round(logMebibytes * dataSizeFactor)) << 20;
        long backlogBytes = (long) (BACKLOG_TO_LIMIT_RATIO * logBytes);
        print("%d MiB of log, %d MiB of backlog, %.0f MB/s", logBytes >> 20, backlogBytes >> 20, megabytesPerSecond);
        List<Map<Phase, Sample>> results = new ArrayList<>();
        try (MeasuredCluster cluster = new MeasuredCluster(workDirectory.resolve("primary"), basePort, replicas)) {
            cluster.start(
                    Map.of("ARGOSY_RAFT_MAX_BYTES", (logBytes >> 20) + "MiB", "ARGOSY_RAFT_SEGMENT_SIZE", "16MiB"));
            try (FixedRateLoad load = new FixedRateLoad(cluster).start(megabytesPerSecond)) {
                for (int round = firstRound; round <= rounds; round++) {
                    String topic = "quiet-" + round;
                    load.divertSendsToNewTopic(topic, backlogBytes);
                    Map<Phase, Sample> samples = new EnumMap<>(Phase.class);
                    for (Phase phase : Phase.values()) {
                        Sample sample = sample(cluster, load, phase, logBytes, backlogBytes);
                        samples.put(phase, sample);
                        print(
                                "%-8s backlog %-8s p50 %5.1f ms, p99 %6.1f ms, moved %4.0f MiB, resident memory %4.0f MiB, other load %.0f %%",
                                round == 0 ? "warm-up" : "round " + round,
                                nameOf(phase) + ":",
                                sample.latencyNanos.getValueAtPercentile(50) / 1e6,
                                sample.p99Millis(),
                                sample.movedMessageMebibytes,
                                sample.peakMebibytes,
                                100 * sample.externalCpuShare);
                    }
                    if (round > 0) {
                        results.add(samples);
                    }
                    cluster.runCli("topic", "delete", topic, "--permanent", "--yes");
                    MeasuredCluster.await("the deletion of the moved messages", () -> movedMessageBytes(cluster) == 0);
                }
            }
        }
        return results;
    }

    /** Samples the latency and the memory until the phase is over. */
    private static Sample sample(
            MeasuredCluster cluster, FixedRateLoad load, Phase phase, long logBytes, long backlogBytes)
            throws Exception {
        Histogram latencyNanos = new Histogram(3);
        double peakMebibytes = 0;
        double movedBytes = 0;
        long startCount = load.acknowledgedCount();
        long pid = cluster.leaderPid();
        ResourceUsageMeter.OpenInterval interval = cluster.resourceUsageMeter().startInterval();
        load.takeLatencies();
        for (boolean over = false; !over; ) {
            DeadlineSleeper.sleepSeconds(SAMPLE_SECONDS);
            movedBytes = movedMessageBytes(cluster);
            if (phase == Phase.UNMOVED && movedBytes > 0) {
                break; // The latencies of the first move belong to the next phase.
            }
            latencyNanos.add(load.takeLatencies());
            peakMebibytes = Math.max(
                    peakMebibytes,
                    ProcStatReader.ofThisMachine().residentMebibytes(pid).orElseThrow());
            long sentBytes = (load.acknowledgedCount() - startCount) * FixedRateLoad.BODY_BYTES;
            if (sentBytes > 2 * logBytes || (phase == Phase.MOVED && movedBytes < backlogBytes)) {
                throw new IOException(
                        "history files hold " + (long) movedBytes + " of " + backlogBytes + " unread bytes");
            }
            over = switch (phase) {
                case UNMOVED -> false;
                case MOVING -> movedBytes >= backlogBytes;
                case MOVED -> sentBytes > TRIM_THRESHOLD_RATIO * logBytes / 2;
            };
        }
        return new Sample(
                latencyNanos,
                peakMebibytes,
                movedBytes / (1 << 20),
                interval.end(0, 0).externalCpuShare());
    }

    private static double movedMessageBytes(MeasuredCluster cluster) throws IOException, InterruptedException {
        return cluster.leaderMetrics().getOrDefault("argosy_topic_saved_bytes", 0.0);
    }

    private static Sample sampleOf(Map<Phase, Sample> round, Phase phase) {
        return Objects.requireNonNull(round.get(phase));
    }

    private static String nameOf(Phase phase) {
        return phase.name().toLowerCase(Locale.ROOT);
    }

    private static <T> void printSummary(String name, List<T> rounds, ToDoubleFunction<T> metric) {
        MedianAndRange values =
                MedianAndRange.of(rounds.stream().mapToDouble(metric).boxed().toList());
        print("%s: median %.2f, range %.2f to %.2f", name, values.median(), values.min(), values.max());
    }
}
