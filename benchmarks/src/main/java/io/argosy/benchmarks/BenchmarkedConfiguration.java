package io.argosy.benchmarks;

import java.util.List;
import java.util.stream.Stream;

/**
 * A benchmarked configuration: a system, its server settings and a client.
 *
 * @param system the name of the system's script in {@code benchmarks/systems}
 * @param variant the server configuration that the script starts
 * @param durability the description of where a message is stored when it is acknowledged
 * @param throughput the best known arguments for maximum throughput
 * @param latency the arguments for minimum latency
 */
record BenchmarkedConfiguration(
        String name,
        String system,
        String variant,
        String durability,
        List<String> throughput,
        List<String> latency,
        List<String> consume) {

    private static final String MAJORITY_FSYNC = "fsync on a majority";
    private static final String MAJORITY_MEMORY = "memory of a majority, no fsync";
    private static final String ALL_MEMORY = "memory of all in-sync replicas, no fsync";
    private static final String ALL_FSYNC = "fsync on all in-sync replicas";

    private static final List<String> ARGOSY_BATCHED = options("lingerMillis=5");
    /**
     * The Argosy producer options for latency benchmarks, which use the client's default linger time. With a linger
     * time of 0, each message becomes its own request, which doubles the p99 latency at 2,000 messages per second.
     */
    private static final List<String> ARGOSY_AT_ONCE = options("lingerMillis=1");

    private static final List<String> KAFKA_BATCHED = options("lingerMillis=20", "batchBytes=262144");
    private static final List<String> KAFKA_AT_ONCE = options("lingerMillis=0");
    private static final List<String> OFFICIAL = List.of("--driver", "official", "--in-flight", "1024");
    private static final List<String> ROCKETMQ_AT_ONCE = options("mode=async");
    private static final List<String> ROCKETMQ_SINGLE = remoting("mode=async", "4096");
    /**
     * The throughput options of the RocketMQ remoting client: batches of 64 messages, with 16,384 messages in flight.
     * In measurements, higher values gained nothing and lower values were much slower.
     */
    private static final List<String> ROCKETMQ_BATCHED = remoting("mode=batch", "16384");

    static final List<BenchmarkedConfiguration> ALL = List.of(
            new BenchmarkedConfiguration("machine", "machine", "none", "-", List.of(), List.of(), List.of()),
            argosy("argosy", "fsync", MAJORITY_FSYNC, "consumer=pull"),
            argosy("argosy-async", "async", MAJORITY_MEMORY, "consumer=pull"),
            argosy("argosy-push", "fsync", MAJORITY_FSYNC, "consumer=push"),
            official("argosy-official", "argosy", "fsync", MAJORITY_FSYNC, List.of()),
            official("argosy-official-leader", "argosy", "fsync", MAJORITY_FSYNC, options("connect=leader")),
            official("argosy-official-follower", "argosy", "fsync", MAJORITY_FSYNC, options("connect=follower")),
            argosyRemoting("argosy-classic", ROCKETMQ_SINGLE),
            argosyRemoting("argosy-classic-batch", ROCKETMQ_BATCHED),
            kafka("kafka", "default", ALL_MEMORY, KAFKA_AT_ONCE),
            // 5 ms is Kafka's default linger.ms since 4.0. At low message rates, it gives fewer requests and lower tail
            // latency than a linger.ms of 0.
            kafka("kafka-linger", "default", ALL_MEMORY, options("lingerMillis=5")),
            kafka("kafka-fsync", "fsync", ALL_FSYNC, KAFKA_AT_ONCE),
            rocketmq("rocketmq-batch", ROCKETMQ_BATCHED),
            rocketmq("rocketmq-autobatch", remoting("mode=autobatch", "16384")),
            rocketmq("rocketmq", ROCKETMQ_SINGLE),
            official("rocketmq-official", "rocketmq", "proxy", MAJORITY_MEMORY, List.of()));

    private static BenchmarkedConfiguration argosy(String name, String variant, String durability, String consumer) {
        return new BenchmarkedConfiguration(
                name, "argosy", variant, durability, ARGOSY_BATCHED, ARGOSY_AT_ONCE, options(consumer));
    }

    private static BenchmarkedConfiguration kafka(
            String name, String variant, String durability, List<String> latency) {
        return new BenchmarkedConfiguration(name, "kafka", variant, durability, KAFKA_BATCHED, latency, List.of());
    }

    private static BenchmarkedConfiguration official(
            String name, String system, String variant, String durability, List<String> more) {
        List<String> throughput = plus(OFFICIAL, more);
        List<String> atOnce = plus(List.of("--driver", "official"), more);
        return new BenchmarkedConfiguration(name, system, variant, durability, throughput, atOnce, atOnce);
    }

    private static BenchmarkedConfiguration rocketmq(String name, List<String> throughput) {
        return new BenchmarkedConfiguration(
                name, "rocketmq", "dledger", MAJORITY_MEMORY, throughput, ROCKETMQ_AT_ONCE, List.of());
    }

    /** Returns a configuration of Argosy with the RocketMQ remoting client. */
    private static BenchmarkedConfiguration argosyRemoting(String name, List<String> throughput) {
        List<String> driver = List.of("--driver", "rocketmq");
        return new BenchmarkedConfiguration(
                name,
                "argosy",
                "fsync",
                MAJORITY_FSYNC,
                plus(driver, throughput),
                plus(driver, ROCKETMQ_AT_ONCE),
                driver);
    }

    private static List<String> remoting(String mode, String inFlight) {
        return plus(options(mode), List.of("--in-flight", inFlight, "--threads", "2"));
    }

    static BenchmarkedConfiguration named(String name) {
        return ALL.stream()
                .filter(each -> each.name.equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no contestant " + name));
    }

    String cluster() {
        return system + "/" + variant;
    }

    static List<String> options(String... settings) {
        return Stream.of(settings).flatMap(setting -> Stream.of("-O", setting)).toList();
    }

    static List<String> plus(List<String> some, List<String> more) {
        return Stream.concat(some.stream(), more.stream()).toList();
    }
}
