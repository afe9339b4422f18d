package io.argosy.benchmarks;

import static io.argosy.benchmarks.BenchmarkedConfiguration.options;
import static io.argosy.benchmarks.BenchmarkedConfiguration.plus;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * A benchmark scenario, which runs for several configurations and gets one table in the report.
 *
 * @param figures the metrics to show, in column order
 * @param extraSeconds the estimated time needed in addition to warm-up and measurement
 * @param command returns the benchmark's arguments for a configuration
 */
record BenchmarkScenario(
        String id,
        String title,
        ClusterReuse cluster,
        List<String> contestants,
        List<String> figures,
        int extraSeconds,
        Function<BenchmarkedConfiguration, List<String>> command) {

    /** The kind of cluster that a scenario needs. */
    enum ClusterReuse {
        /** A warmed-up cluster that the next scenario can reuse. */
        SHARED,
        /** A warmed-up cluster that is discarded afterward. */
        OWN,
        /** A newly started cluster that is not warmed up, because the scenario does its own warm-up. */
        NEW
    }

    private static final List<String> THROUGHPUT =
            List.of("messagesPerSecond", "megabytesPerSecond", "cpuSecondsPerMillion", "diskLimitMessagesPerSecond");
    private static final List<String> LATENCY = List.of("p50Micros", "p99Micros", "p999Micros", "messagesPerSecond");

    static final List<BenchmarkScenario> ALL = all();

    private static List<BenchmarkScenario> all() {
        List<BenchmarkScenario> rows = new ArrayList<>();
        rows.add(new BenchmarkScenario(
                "limits",
                "what the machine can do",
                ClusterReuse.NEW,
                List.of("machine"),
                List.of(
                        "memcpyGigabytesPerSecond",
                        "loopbackMegabytesPerSecond",
                        "fsyncsPerSecond",
                        "fsyncP50Micros",
                        "fsyncP99Micros",
                        "growingFsyncP50Micros",
                        "diskMegabytesPerSecond",
                        "threeWritersMegabytesPerSecond",
                        "growingThreeWritersMegabytesPerSecond"),
                60,
                contestant -> List.of("limits")));
        for (int queues : List.of(4, 64)) {
            for (int bytes : List.of(10, 100, 1024)) {
                rows.add(produce(bytes, queues));
            }
        }
        rows.add(official("leader"));
        rows.add(official("follower"));
        rows.add(clientRow(
                "official-transaction",
                "official Java client, transactions that are committed, 1 KiB",
                List.of("argosy-official", "rocketmq-official"),
                options("kind=transaction")));
        rows.add(remoting("classic-1k", "single messages", "argosy-classic", "rocketmq"));
        rows.add(remoting("classic-1k-batch", "64 messages a send", "argosy-classic-batch", "rocketmq-batch"));
        rows.add(new BenchmarkScenario(
                "sync-1k",
                "one in flight, 1 KiB",
                ClusterReuse.SHARED,
                List.of("argosy", "kafka", "kafka-fsync", "rocketmq"),
                LATENCY,
                5,
                contestant -> plus(List.of("produce", "--in-flight", "1", "--queues", "4"), contestant.latency())));
        rows.add(new BenchmarkScenario(
                "open-2000",
                "open loop, 2,000/s, 1 KiB",
                ClusterReuse.SHARED,
                List.of("argosy", "kafka", "kafka-linger", "rocketmq"),
                LATENCY,
                5,
                contestant -> plus(List.of("produce", "--rate", "2000", "--queues", "4"), contestant.latency())));
        rows.add(new BenchmarkScenario(
                "e2e-1000",
                "produce to consumer, 1,000/s, 1 KiB",
                ClusterReuse.SHARED,
                List.of("argosy", "argosy-push", "kafka", "kafka-linger", "rocketmq"),
                LATENCY,
                8,
                contestant -> plus(
                        plus(List.of("e2e", "--rate", "1000", "--queues", "4"), contestant.latency()),
                        contestant.consume().contains("--driver") ? List.of() : contestant.consume())));
        rows.add(new BenchmarkScenario(
                "drain-2m",
                "drain 2 million messages of 1 KiB (RocketMQ 1 million, official client half a million)",
                ClusterReuse.SHARED,
                List.of("argosy", "argosy-push", "argosy-official", "kafka", "rocketmq"),
                List.of("messagesPerSecond", "megabytesPerSecond", "firstMessageMillis"),
                180,
                contestant -> {
                    // Use a smaller backlog in two cases: with the RocketMQ server, which does not free disk space, and
                    // with RocketMQ's gRPC client (named "official" here), which writes the backlog slowly.
                    String messages = contestant.system().equals("rocketmq")
                            ? "1000000"
                            : contestant.name().equals("argosy-official") ? "500000" : "2000000";
                    List<String> fill = contestant.name().equals("argosy-official")
                            ? List.of("--in-flight", "1024")
                            : contestant.name().equals("rocketmq")
                                    ? plus(options("mode=batch"), List.of("--in-flight", "4096"))
                                    : contestant.throughput();
                    return plus(
                            plus(List.of("consume", "--messages", messages, "--queues", "4"), fill),
                            contestant.consume());
                }));
        rows.add(new BenchmarkScenario(
                "failover",
                "longest gap at kill -9 of the leader",
                ClusterReuse.OWN,
                List.of("argosy", "kafka", "rocketmq"),
                List.of("gapMedianMillis", "gapMaxMillis", "lost", "duplicated", "errors"),
                240,
                contestant -> plus(
                        List.of(
                                "failover",
                                "--queues",
                                contestant.system().equals("kafka") ? "1" : "4",
                                "--kills",
                                "5"),
                        contestant.latency())));
        rows.add(many("many-8", 1, 8));
        rows.add(many("many-50000", 1, 50_000));
        rows.add(manyFlatOut("many-peers-rocketmq", 15, "rocketmq", List.of()));
        // The Kafka scenario uses small batches, because Kafka's producer keeps one batch per partition and would
        // otherwise run out of memory.
        rows.add(manyFlatOut(
                "many-peers",
                5,
                "kafka",
                options("batchBytes=16384", "bufferBytes=268435456", "requestBytes=4194304")));
        rows.add(many("many-1m", 20, 50_000));
        rows.add(new BenchmarkScenario(
                "mixed",
                "a backlog that does not fit into memory, and its drain, beside publishing at a rate",
                ClusterReuse.NEW,
                List.of("argosy"),
                List.of(
                        "p99CalmMicros",
                        "p99DrainMicros",
                        "p99Ratio",
                        "drainPerSecond",
                        "publishPerSecond",
                        "backlogGigabytes"),
                200,
                contestant -> plus(List.of("mixed", "--queues", "4"), contestant.throughput())));
        rows.add(new BenchmarkScenario(
                "overload",
                "three times the peak, 1 KiB",
                ClusterReuse.SHARED,
                List.of("argosy"),
                List.of(
                        "goodputShare",
                        "peakPerSecond",
                        "goodputPerSecond",
                        "refusedRetryable",
                        "refusedForGood",
                        "residentMaxMiB"),
                60,
                contestant -> plus(List.of("overload", "--queues", "4"), contestant.throughput())));
        rows.add(new BenchmarkScenario(
                "idle",
                "idle, warm",
                ClusterReuse.SHARED,
                List.of("argosy", "kafka"),
                List.of("cpuPercentOfACore", "residentMiB"),
                25,
                contestant -> plus(List.of("idle", "--queues", "4"), contestant.throughput())));
        return List.copyOf(rows);
    }

    private static BenchmarkScenario produce(int bytes, int queues) {
        String size = bytes == 1024 ? "1k" : Integer.toString(bytes);
        List<String> command = List.of("produce", "--size", "" + bytes, "--queues", "" + queues, "--slice", "4");
        return new BenchmarkScenario(
                "produce-" + size + "-" + queues,
                "produce " + (bytes == 1024 ? "1 KiB" : bytes + " B") + ", " + queues + " queues, batched",
                ClusterReuse.SHARED,
                List.of("argosy", "argosy-async", "kafka", "kafka-fsync", "rocketmq-batch", "rocketmq-autobatch"),
                THROUGHPUT,
                10,
                contestant -> {
                    List<String> arguments = plus(command, contestant.throughput());
                    return contestant.name().equals("argosy")
                            ? plus(arguments, List.of("--disk-limit", "DATA"))
                            : arguments;
                });
    }

    private static BenchmarkScenario official(String where) {
        String title = "official Java client, async, single messages, 1 KiB, connected to "
                + (where.equals("leader") ? "the leader" : "a follower");
        List<String> contestants = List.of("argosy-official-" + where, "rocketmq-official");
        return clientRow("official-1k-" + where, title, contestants, List.of());
    }

    private static BenchmarkScenario remoting(String id, String sent, String ours, String theirs) {
        return clientRow(id, "classic Java client, async, " + sent + ", 1 KiB", List.of(ours, theirs), List.of());
    }

    /**
     * Returns a scenario that measures the throughput of one RocketMQ client library, both with Argosy and with
     * RocketMQ as the server.
     */
    private static BenchmarkScenario clientRow(
            String id, String title, List<String> contestants, List<String> options) {
        List<String> command = plus(List.of("produce", "--queues", "8", "--slice", "4"), options);
        return new BenchmarkScenario(
                id, title, ClusterReuse.SHARED, contestants, THROUGHPUT, 20, each -> plus(command, each.throughput()));
    }

    private static BenchmarkScenario many(String id, int topics, int queues) {
        return new BenchmarkScenario(
                id,
                String.format(Locale.ROOT, "%,d queues, 20,000/s spread over them, 1 KiB", topics * queues),
                ClusterReuse.OWN,
                List.of("argosy"),
                List.of(
                        "messagesPerSecond",
                        "p99Micros",
                        "peakPerSecond",
                        "idlePercentOfACore",
                        "residentMaxMiB",
                        "restartMillis"),
                150,
                contestant -> plus(
                        plus(List.of("many", "--rate", "20000"), everyQueue(topics, queues)), contestant.throughput()));
    }

    private static BenchmarkScenario manyFlatOut(String id, int topics, String name, List<String> more) {
        int queues = 1000;
        return new BenchmarkScenario(
                id,
                String.format(Locale.ROOT, "%,d queues, as fast as possible, spread over them, 1 KiB", topics * queues),
                ClusterReuse.OWN,
                List.of(name),
                THROUGHPUT,
                50,
                contestant -> plus(
                        plus(List.of("produce", "--slice", "4"), everyQueue(topics, queues)),
                        plus(contestant.throughput(), more)));
    }

    private static List<String> everyQueue(int topics, int queues) {
        return List.of("--topics", Integer.toString(topics), "--queues", Integer.toString(queues), "--every-queue");
    }

    static BenchmarkScenario named(String id) {
        return ALL.stream()
                .filter(each -> each.id.equals(id))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no row " + id + "; there are "
                        + String.join(
                                ", ", ALL.stream().map(BenchmarkScenario::id).toList())));
    }
}
