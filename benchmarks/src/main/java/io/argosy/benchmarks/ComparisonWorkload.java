package io.argosy.benchmarks;

import static io.argosy.benchmarks.ComparisonMetricNames.CLIENT_CPU;
import static io.argosy.benchmarks.ComparisonMetricNames.DRAIN_RATE;
import static io.argosy.benchmarks.ComparisonMetricNames.EXTERNAL_CPU;
import static io.argosy.benchmarks.ComparisonMetricNames.FAILURES;
import static io.argosy.benchmarks.ComparisonMetricNames.IO_WAIT;
import static io.argosy.benchmarks.ComparisonMetricNames.MESSAGES_PER_SECOND;
import static io.argosy.benchmarks.ComparisonMetricNames.P50;
import static io.argosy.benchmarks.ComparisonMetricNames.P99;
import static io.argosy.benchmarks.ComparisonMetricNames.SERVER_CPU_AFTER_RUN;
import static io.argosy.benchmarks.ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE;

import java.util.List;

/** The workloads that a {@link BrokerComparisonRunner} measures, in the order in which the documentation shows them. */
enum ComparisonWorkload {
    THROUGHPUT_1K(ComparisonResultLine.KAFKA),
    THROUGHPUT_100(ComparisonResultLine.KAFKA),
    MANY_QUEUES(ComparisonResultLine.SYSTEM_ARGOSY_FEW_QUEUES),
    SINGLE_SENDS(ComparisonResultLine.ROCKETMQ),
    LATENCY(ComparisonResultLine.KAFKA),
    DRAIN(ComparisonResultLine.KAFKA),
    LATENCY_DURING_DRAIN(ComparisonResultLine.KAFKA),
    /** The disk's maximum write throughput, which is reported without a comparison. */
    DISK(ComparisonResultLine.MACHINE);

    private final String reference;

    ComparisonWorkload(String referenceSystem) {
        this.reference = referenceSystem;
    }

    /** Returns the system that Argosy is compared with. */
    String referenceSystem() {
        return reference;
    }

    /** Returns the metrics that the summary table shows. */
    List<String> summaryMetrics() {
        return switch (this) {
            case THROUGHPUT_1K, THROUGHPUT_100, MANY_QUEUES, SINGLE_SENDS ->
                List.of(MESSAGES_PER_SECOND, TOTAL_CPU_PER_MESSAGE);
            case LATENCY -> List.of(P99);
            case LATENCY_DURING_DRAIN -> List.of(P99, DRAIN_RATE);
            case DRAIN -> List.of(MESSAGES_PER_SECOND);
            case DISK -> List.of();
        };
    }

    /** Returns the metrics in this workload's table of rounds. */
    List<String> columns() {
        return switch (this) {
            case THROUGHPUT_1K, THROUGHPUT_100, MANY_QUEUES, SINGLE_SENDS ->
                List.of(
                        MESSAGES_PER_SECOND,
                        TOTAL_CPU_PER_MESSAGE,
                        CLIENT_CPU,
                        SERVER_CPU_AFTER_RUN,
                        FAILURES,
                        IO_WAIT,
                        EXTERNAL_CPU);
            case LATENCY ->
                List.of(P99, P50, MESSAGES_PER_SECOND, TOTAL_CPU_PER_MESSAGE, FAILURES, IO_WAIT, EXTERNAL_CPU);
            case DRAIN -> List.of(MESSAGES_PER_SECOND, TOTAL_CPU_PER_MESSAGE, CLIENT_CPU, IO_WAIT, EXTERNAL_CPU);
            case LATENCY_DURING_DRAIN ->
                List.of(P99, P50, MESSAGES_PER_SECOND, DRAIN_RATE, FAILURES, IO_WAIT, EXTERNAL_CPU);
            case DISK -> List.of(ComparisonMetricNames.DISK_RATE);
        };
    }
}
