package io.argosy.benchmarks.harness;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * One line of a comparison's result file.
 *
 * @param started the start time of the command that wrote the line, which identifies that invocation
 * @param round the round number from 1, or 0 if the line belongs to no round
 * @param figures the measured values, keyed by the names in {@link ComparisonMetricNames}
 * @param details the machine description, the steps of a warm-up, or the reason for a failure
 */
record ComparisonResultLine(
        Kind kind,
        String commit,
        String started,
        ComparisonWorkload row,
        String system,
        int round,
        Map<String, Double> figures,
        Map<String, String> details) {

    static final String ARGOSY = "argosy";
    static final String SYSTEM_ARGOSY_FEW_QUEUES = "argosy-8-queues";
    /** A second Argosy checkout to compare with. Its results are never published. */
    static final String SYSTEM_ARGOSY_BASELINE = "baseline";

    /** Argosy with {@code flush: async} and without TLS between replicas, which are Kafka's default guarantees. */
    static final String ARGOSY_ASYNC = "argosy-async";

    static final String KAFKA = "kafka";
    static final String KAFKA_FSYNC = "kafka-fsync";
    static final String ROCKETMQ = "rocketmq-controller";
    static final String ROCKETMQ_SYNC_FLUSH = "rocketmq-controller-sync-flush";
    static final String ROCKETMQ_PROXY = "rocketmq-controller-proxy";
    /** Followed by the tunings of {@code benchmarks/systems/rocketmq.sh} that this cluster has. */
    static final String ROCKETMQ_TUNING_PREFIX = "rocketmq-tuning:";

    static final String RABBITMQ = "rabbitmq";
    static final String MACHINE = "machine";

    /** What a line of the result file records. */
    enum Kind {
        MACHINE,
        WARM_UP,
        ROUND,
        FAILURE
    }

    /** Sorts the maps, so that the same measurement is always written as the same text. */
    ComparisonResultLine {
        figures = Collections.unmodifiableMap(new TreeMap<>(figures));
        details = Collections.unmodifiableMap(new TreeMap<>(details));
    }
}
