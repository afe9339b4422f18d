package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.ComparisonResultLine.ARGOSY;
import static io.argosy.benchmarks.harness.ComparisonResultLine.KAFKA;
import static io.argosy.benchmarks.harness.ComparisonResultLine.KAFKA_FSYNC;
import static io.argosy.benchmarks.harness.ComparisonResultLine.RABBITMQ;

import java.util.Map;

/**
 * The client settings of the published comparison, by the system names in {@link ComparisonResultLine}. The benchmark
 * documentation describes them, so update it together with this class.
 */
final class ComparisonClients {

    /** The driver of the RocketMQ gRPC client. */
    static final String GRPC = "official";

    /** The driver of the RocketMQ remoting client. */
    static final String REMOTING = "rocketmq";

    private static final int LOW_RATE = 200;

    private ComparisonClients() {}

    static Workload batched(String system, String topic, int queues) {
        return switch (system) {
            case KAFKA ->
                Workload.of(
                        KAFKA,
                        Map.of(
                                "lingerMillis",
                                "20",
                                "batchBytes",
                                "262144",
                                "assign",
                                "true",
                                "receiveBufferBytes",
                                "-1"),
                        topic,
                        queues);
            case KAFKA_FSYNC ->
                Workload.of(
                        KAFKA,
                        Map.of("lingerMillis", "20", "batchBytes", "1000000", "sendBufferBytes", "-1"),
                        topic,
                        queues);
            default -> Workload.of(ARGOSY, Map.of("lingerMillis", "5"), topic, queues);
        };
    }

    /** Sends 2,000 messages per second with the client's default linger. Kafka's p99 is higher without lingering. */
    static Workload paced(String system) {
        boolean kafka = system.equals(KAFKA);
        return Workload.of(kafka ? KAFKA : ARGOSY, Map.of("lingerMillis", kafka ? "5" : "1"), "paced", 4)
                .withRate(2000);
    }

    static Workload pacedWithKafkasLinger(String system) {
        return system.equals(KAFKA)
                ? paced(KAFKA)
                : paced(system).withOption("lingerMillis", "5").withTopic("paced-equal");
    }

    static Workload singleRemotingSends() {
        return Workload.of(REMOTING, Map.of("mode", "async"), "single", 8).withConcurrency(2, 1024);
    }

    /** Runs Kafka's performance tools, with the same settings for every system. */
    static Workload kafkaTools(String topic) {
        return Workload.of(KAFKA, Map.of("tools", "true", "lingerMillis", "20", "batchBytes", "262144"), topic, 64);
    }

    /** Names Kafka's defaults, because the driver's producer, which writes backlogs, has larger batches by default. */
    static Workload kafkaToolsWithDefaults(String topic) {
        return Workload.of(KAFKA, Map.of("tools", "true", "lingerMillis", "5", "batchBytes", "16384"), topic, 64);
    }

    static Workload kafkaToolsWithThreeGroups(String topic) {
        return kafkaTools(topic).withOption("consumerGroups", "3");
    }

    /** Runs ShareConsumerPerformance with large batches and polls, which multiply Kafka's rate. */
    static Workload shareConsumers(String system, int consumers) {
        return inShareGroup(system, kafkaTools("share-backlog"), consumers, 5000);
    }

    /** Each fetch returns one batch of Kafka's default size. */
    static Workload shareConsumersWithSmallFetches(String system) {
        return inShareGroup(system, kafkaToolsWithDefaults("share-warm-up"), 4, 15);
    }

    private static Workload inShareGroup(String system, Workload tools, int consumers, int pollRecords) {
        // The long linger fills every batch, so that all systems store the same backlog.
        Workload workload = Workload.of(KAFKA, tools.options(), tools.topic(), 8)
                .toEveryQueue()
                .withOption("lingerMillis", "200")
                .withOption("shareConsumers", Integer.toString(consumers))
                .withOption("pollRecords", Integer.toString(pollRecords));
        // Kafka assigns partitions only with a later heartbeat, so by default its consumers would start seconds apart.
        return system.equals(KAFKA) ? workload.withOption("shareHeartbeatMillis", "250") : workload;
    }

    /** Sends, consumes and acknowledges at maximum speed, with a system's own client, {@link #REMOTING} or {@link #GRPC}. */
    static Workload consumed(String client) {
        return switch (client) {
            case KAFKA ->
                Workload.of(
                        KAFKA,
                        Map.of(
                                "consumer",
                                "push",
                                "lingerMillis",
                                "20",
                                "batchBytes",
                                "262144",
                                "pollRecords",
                                "5000",
                                "receiveBufferBytes",
                                "-1"),
                        "consumed",
                        8);
            case RABBITMQ ->
                Workload.of(RABBITMQ, Map.of("consumer", "push", "ackMessages", "100"), "consumed", 1)
                        .withConcurrency(1, 1024);
            case REMOTING, GRPC ->
                Workload.of(client, Map.of("consumer", "push"), "consumed", 8).withConcurrency(1, 1024);
            default -> Workload.of(ARGOSY, Map.of("consumer", "push", "lingerMillis", "5"), "consumed", 8);
        };
    }

    /**
     * Returns how long a workload runs before it is measured. Until the consumer's lag has reached its limit, sends
     * take CPU time from deliveries, which takes RocketMQ's proxy about ten seconds.
     */
    static int leadInSeconds(Workload workload) {
        if (workload.driver().equals(GRPC)) {
            return 15;
        }
        return workload.ratePerSecond() > 0 ? 1 : 2;
    }

    /** Sends to one queue at a low rate, and consumes. Argosy's producer has its default linger. */
    static Workload lowRate(String client) {
        Workload workload = switch (client) {
            case KAFKA -> Workload.of(KAFKA, Map.of("consumer", "push", "lingerMillis", "0"), "low-rate", 1);
            case RABBITMQ -> Workload.of(client, Map.of("consumer", "push"), "low-rate", 1);
            default -> Workload.of(ARGOSY, Map.of("consumer", "push", "lingerMillis", "1"), "low-rate", 1);
        };
        return workload.withRate(LOW_RATE);
    }
}
