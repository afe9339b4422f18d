package io.argosy.benchmarks;

import static io.argosy.benchmarks.Figures.CLIENT_CPU;
import static io.argosy.benchmarks.Figures.CPU;
import static io.argosy.benchmarks.Figures.DEFERRED_CPU;
import static io.argosy.benchmarks.Figures.DRAIN_RATE;
import static io.argosy.benchmarks.Figures.FAILURES;
import static io.argosy.benchmarks.Figures.IO_WAIT;
import static io.argosy.benchmarks.Figures.OTHERS;
import static io.argosy.benchmarks.Figures.P50;
import static io.argosy.benchmarks.Figures.P99;
import static io.argosy.benchmarks.Figures.RATE;

import java.util.List;

/** The workloads of a {@link Comparison}, in the order in which the pages show them. */
enum ComparisonRow {
    THROUGHPUT_1K(Measurement.KAFKA),
    THROUGHPUT_100(Measurement.KAFKA),
    MANY_QUEUES(Measurement.FEW_QUEUES),
    SINGLE_SENDS(Measurement.ROCKETMQ),
    LATENCY(Measurement.KAFKA),
    DRAIN(Measurement.KAFKA),
    LATENCY_DURING_DRAIN(Measurement.KAFKA),
    /** The disk's maximum write throughput, which is reported without a comparison. */
    DISK(Measurement.MACHINE);

    private final String reference;

    ComparisonRow(String reference) {
        this.reference = reference;
    }

    /** Returns the system that Argosy is compared with. */
    String reference() {
        return reference;
    }

    /** Returns the metrics that the summary table shows. */
    List<String> headline() {
        return switch (this) {
            case THROUGHPUT_1K, THROUGHPUT_100, MANY_QUEUES, SINGLE_SENDS -> List.of(RATE, CPU);
            case LATENCY -> List.of(P99);
            case LATENCY_DURING_DRAIN -> List.of(P99, DRAIN_RATE);
            case DRAIN -> List.of(RATE);
            case DISK -> List.of();
        };
    }

    /** Returns the metrics that are shown for every round. */
    List<String> columns() {
        return switch (this) {
            case THROUGHPUT_1K, THROUGHPUT_100, MANY_QUEUES, SINGLE_SENDS ->
                List.of(RATE, CPU, CLIENT_CPU, DEFERRED_CPU, FAILURES, IO_WAIT, OTHERS);
            case LATENCY -> List.of(P99, P50, RATE, CPU, FAILURES, IO_WAIT, OTHERS);
            case DRAIN -> List.of(RATE, CPU, CLIENT_CPU, IO_WAIT, OTHERS);
            case LATENCY_DURING_DRAIN -> List.of(P99, P50, RATE, DRAIN_RATE, FAILURES, IO_WAIT, OTHERS);
            case DISK -> List.of(Figures.DISK);
        };
    }
}
