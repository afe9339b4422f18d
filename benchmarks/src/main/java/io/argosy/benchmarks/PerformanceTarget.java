package io.argosy.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.function.Function;

/**
 * A performance target that the benchmark report checks, usually a bound on the ratio between the results of two
 * systems.
 *
 * @param row the ID of the benchmark scenario that the target belongs to
 * @param text the report's description of what is compared
 * @param contestants the compared system configurations, whose durability guarantees the report prints next to the
 *     target
 * @param atLeast true if {@code bound} is a minimum, false if it is a maximum
 * @param value computes the value that is compared with {@code bound}; its result is empty if a measurement is missing
 */
record PerformanceTarget(
        String row,
        String text,
        List<String> contestants,
        boolean atLeast,
        double bound,
        Function<Medians, OptionalDouble> value) {

    /** Looks up the median of a metric over all runs. */
    interface Medians {
        OptionalDouble of(String row, String contestant, String figure);
    }

    boolean met(double measured) {
        return atLeast ? measured >= bound : measured <= bound;
    }

    static final List<PerformanceTarget> ALL = all();

    private static List<PerformanceTarget> all() {
        List<PerformanceTarget> aims = new ArrayList<>();
        for (String queues : List.of("4", "64")) {
            produce(aims, "produce-10-" + queues, 1.0, 3, 10);
            produce(aims, "produce-100-" + queues, 1.3, 3, 10);
            produce(aims, "produce-1k-" + queues, 1.3, 1.2, 4);
        }
        for (String where : List.of("leader", "follower")) {
            aims.add(atLeast("official-1k-" + where, "argosy-official-" + where, "rocketmq-official", 3));
        }
        aims.add(atLeast("classic-1k", "argosy-classic", "rocketmq", 1));
        aims.add(atLeast("classic-1k-batch", "argosy-classic-batch", "rocketmq-batch", 1));
        for (String figure : List.of("p50Micros", "p99Micros")) {
            aims.add(atMost("sync-1k", "argosy", "kafka-fsync", figure, 0.6));
            aims.add(atMost("sync-1k", "argosy", "kafka", figure, 1.3));
        }
        aims.add(atMostOfKafkasBest("open-2000", "argosy", "p99Micros", 0.5));
        aims.add(atMostOfKafkasBest("open-2000", "argosy", "p999Micros", 0.5));
        for (String client : List.of("argosy", "argosy-push")) {
            aims.add(atMostOfKafkasBest("e2e-1000", client, "p50Micros", 1.2));
            aims.add(atMostOfKafkasBest("e2e-1000", client, "p99Micros", 0.5));
        }
        aims.add(atLeast("drain-2m", "argosy", "kafka", 1));
        aims.add(atMost("failover", "argosy", "kafka", "gapMedianMillis", 1 / 40.0));
        aims.add(atMost("failover", "argosy", "rocketmq", "gapMedianMillis", 1 / 40.0));
        aims.add(manyQueues("rate", true, 0.95, "messagesPerSecond"));
        aims.add(manyQueues("p99", false, 1.2, "p99Micros"));
        aims.add(own("many-1m", "restart, ms", false, 30_000, "restartMillis"));
        aims.add(own("many-1m", "memory of a replica, MiB", false, 2048, "residentMaxMiB"));
        aims.add(own("mixed", "publish p99 beside the drain / without", false, 1.5, "p99Ratio"));
        aims.add(new PerformanceTarget(
                "mixed",
                "drain rate / publish rate",
                List.of("argosy"),
                true,
                1,
                medians -> divide(
                        medians.of("mixed", "argosy", "drainPerSecond"),
                        medians.of("mixed", "argosy", "publishPerSecond"))));
        aims.add(own("overload", "goodput / peak", true, 0.9, "goodputShare"));
        aims.add(own("overload", "refusals that a retry cannot cure", false, 0, "refusedForGood"));
        aims.add(atMost("idle", "argosy", "kafka", "cpuPercentOfACore", 0.5));
        aims.add(atMost("idle", "argosy", "kafka", "residentMiB", 0.5));
        return List.copyOf(aims);
    }

    private static void produce(
            List<PerformanceTarget> aims, String row, double kafka, double kafkaFsync, double rocketmq) {
        String rate = "messagesPerSecond";
        aims.add(atLeast(row, "argosy-async", "kafka", kafka));
        aims.add(new PerformanceTarget(
                row,
                "argosy / smaller of argosy-async and the disk's limit",
                List.of("argosy", "argosy-async"),
                true,
                0.9,
                medians -> divide(
                        medians.of(row, "argosy", rate),
                        smaller(
                                medians.of(row, "argosy-async", rate),
                                medians.of(row, "argosy", "diskLimitMessagesPerSecond")))));
        aims.add(atLeast(row, "argosy", "kafka-fsync", kafkaFsync));
        aims.add(new PerformanceTarget(
                row,
                "argosy / better of rocketmq-batch and rocketmq-autobatch",
                List.of("argosy", "rocketmq-batch"),
                true,
                rocketmq,
                medians -> divide(
                        medians.of(row, "argosy", rate),
                        larger(medians.of(row, "rocketmq-batch", rate), medians.of(row, "rocketmq-autobatch", rate)))));
        aims.add(atMost(row, "argosy-async", "kafka", "cpuSecondsPerMillion", 0.8));
        aims.add(atMost(row, "argosy", "kafka", "cpuSecondsPerMillion", 0.8));
    }

    /**
     * Returns a target that requires the message rate of {@code ours} to be at least {@code bound} times that of
     * {@code theirs}.
     */
    private static PerformanceTarget atLeast(String row, String ours, String theirs, double bound) {
        String text = ours + " / " + theirs;
        return new PerformanceTarget(
                row, text, List.of(ours, theirs), true, bound, ratio(row, ours, theirs, "messagesPerSecond"));
    }

    private static PerformanceTarget atMost(String row, String ours, String theirs, String figure, double bound) {
        String text = ours + " / " + theirs + ", " + figure;
        return new PerformanceTarget(row, text, List.of(ours, theirs), false, bound, ratio(row, ours, theirs, figure));
    }

    private static PerformanceTarget manyQueues(String label, boolean atLeast, double bound, String figure) {
        Function<Medians, OptionalDouble> ratio =
                medians -> divide(medians.of("many-50000", "argosy", figure), medians.of("many-8", "argosy", figure));
        String text = "50,000 queues / 8 queues, " + label + " at 20,000/s";
        return new PerformanceTarget("many-50000", text, List.of("argosy"), atLeast, bound, ratio);
    }

    /**
     * Returns a target that requires a latency of {@code ours} to be at most {@code bound} times Kafka's. Kafka is
     * measured with two linger.ms values and its better result is used, because the best value depends on the traffic.
     */
    private static PerformanceTarget atMostOfKafkasBest(String row, String ours, String figure, double bound) {
        return new PerformanceTarget(
                row,
                ours + " / better of kafka and kafka-linger, " + figure,
                List.of(ours, "kafka"),
                false,
                bound,
                medians -> divide(
                        medians.of(row, ours, figure),
                        smaller(medians.of(row, "kafka", figure), medians.of(row, "kafka-linger", figure))));
    }

    private static PerformanceTarget own(String row, String text, boolean atLeast, double bound, String figure) {
        return new PerformanceTarget(
                row, text, List.of("argosy"), atLeast, bound, medians -> medians.of(row, "argosy", figure));
    }

    private static Function<Medians, OptionalDouble> ratio(String row, String ours, String theirs, String figure) {
        return medians -> divide(medians.of(row, ours, figure), medians.of(row, theirs, figure));
    }

    private static OptionalDouble divide(OptionalDouble above, OptionalDouble below) {
        return above.isPresent() && below.isPresent() && below.getAsDouble() != 0
                ? OptionalDouble.of(above.getAsDouble() / below.getAsDouble())
                : OptionalDouble.empty();
    }

    /** Returns the smaller value, or empty unless both values were measured. */
    private static OptionalDouble smaller(OptionalDouble one, OptionalDouble other) {
        return one.isPresent() && other.isPresent()
                ? OptionalDouble.of(Math.min(one.getAsDouble(), other.getAsDouble()))
                : OptionalDouble.empty();
    }

    private static OptionalDouble larger(OptionalDouble one, OptionalDouble other) {
        return one.isPresent() && other.isPresent()
                ? OptionalDouble.of(Math.max(one.getAsDouble(), other.getAsDouble()))
                : OptionalDouble.empty();
    }
}
