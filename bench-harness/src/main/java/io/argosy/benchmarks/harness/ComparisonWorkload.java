package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.ComparisonMetricNames.CLIENT_CPU;
import static io.argosy.benchmarks.harness.ComparisonMetricNames.DRAIN_RATE;
import static io.argosy.benchmarks.harness.ComparisonMetricNames.DUPLICATES;
import static io.argosy.benchmarks.harness.ComparisonMetricNames.EXTERNAL_CPU;
import static io.argosy.benchmarks.harness.ComparisonMetricNames.FAILURES;
import static io.argosy.benchmarks.harness.ComparisonMetricNames.IO_WAIT;
import static io.argosy.benchmarks.harness.ComparisonMetricNames.MESSAGES_PER_SECOND;
import static io.argosy.benchmarks.harness.ComparisonMetricNames.P50;
import static io.argosy.benchmarks.harness.ComparisonMetricNames.P99;
import static io.argosy.benchmarks.harness.ComparisonMetricNames.SERVER_CPU_AFTER_RUN;
import static io.argosy.benchmarks.harness.ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE;

import java.util.List;

/** The workloads that a {@link BrokerComparisonRunner} measures, in the order in which the documentation shows them. */
enum ComparisonWorkload {
    CONSUME(ComparisonResultLine.KAFKA),
    CONSUME_GRPC(ComparisonResultLine.ROCKETMQ_PROXY),
    CONSUME_REMOTING(ComparisonResultLine.ROCKETMQ),
    END_TO_END(ComparisonResultLine.RABBITMQ),
    THROUGHPUT_1K(ComparisonResultLine.KAFKA),
    THROUGHPUT_FSYNC(ComparisonResultLine.KAFKA_FSYNC),
    THROUGHPUT_100(ComparisonResultLine.KAFKA),
    THROUGHPUT_10(ComparisonResultLine.KAFKA),
    MANY_QUEUES_ANY(ComparisonResultLine.SYSTEM_ARGOSY_FEW_QUEUES),
    MANY_QUEUES(ComparisonResultLine.SYSTEM_ARGOSY_FEW_QUEUES),
    SINGLE_SENDS(ComparisonResultLine.ROCKETMQ),
    SINGLE_SENDS_10(ComparisonResultLine.ROCKETMQ),
    LATENCY(ComparisonResultLine.KAFKA),
    LATENCY_EQUAL_LINGERS(ComparisonResultLine.KAFKA),
    DRAIN(ComparisonResultLine.KAFKA),
    LATENCY_DURING_DRAIN(ComparisonResultLine.KAFKA),
    PRODUCER_TOOL(ComparisonResultLine.KAFKA),
    PRODUCER_TOOL_DEFAULTS(ComparisonResultLine.KAFKA),
    /** Measured in the rounds of {@link #PRODUCER_TOOL}, whose results of Argosy it shares. */
    PRODUCER_TOOL_FSYNC(ComparisonResultLine.KAFKA_FSYNC),
    /** Argosy with Kafka's default guarantees, in the rounds of {@link #PRODUCER_TOOL}, whose results of Kafka it shares. */
    PRODUCER_TOOL_ASYNC(ComparisonResultLine.KAFKA),
    PRODUCER_TOOL_TRANSACTIONS(ComparisonResultLine.KAFKA),
    /** The workload of {@link #PRODUCER_TOOL}, in the rounds of {@link #PRODUCER_TOOL_TRANSACTIONS}. */
    PRODUCER_TOOL_IDEMPOTENT(ComparisonResultLine.KAFKA),
    CONSUMER_TOOL(ComparisonResultLine.KAFKA),
    CONSUMER_TOOL_GROUPS(ComparisonResultLine.KAFKA),
    CONSUMER_TOOL_DEFAULTS(ComparisonResultLine.KAFKA),
    SHARE_CONSUMER_TOOL(ComparisonResultLine.KAFKA),
    /** Four consumers in one share group, in the rounds of {@link #SHARE_CONSUMER_TOOL}. */
    SHARE_CONSUMER_TOOL_FOUR(ComparisonResultLine.KAFKA),
    DELAYED_THROUGHPUT(ComparisonResultLine.KAFKA),
    DELAYED_CONSUME(ComparisonResultLine.KAFKA),
    DELAYED_END_TO_END(ComparisonResultLine.RABBITMQ),
    /** RocketMQ with several tunings. Argosy takes no part, so the row is never published. */
    ROCKETMQ_TUNING(ComparisonResultLine.ROCKETMQ_TUNING_PREFIX + "none"),
    /** The disk's maximum write throughput, which is reported without a comparison. */
    DISK(ComparisonResultLine.MACHINE);

    /** A row of the result file, and the name that a system has in it. */
    record RowEntry(ComparisonWorkload row, String system) {}

    private final String reference;

    ComparisonWorkload(String referenceSystem) {
        this.reference = referenceSystem;
    }

    /** Returns the main system that Argosy is compared with. */
    String referenceSystem() {
        return reference;
    }

    /** Returns where the results of a system in this workload's rounds are recorded. */
    List<RowEntry> entriesOf(String system) {
        RowEntry own = new RowEntry(this, system);
        if (this != PRODUCER_TOOL) {
            return List.of(own);
        }
        return switch (system) {
            case ComparisonResultLine.ARGOSY -> List.of(own, new RowEntry(PRODUCER_TOOL_FSYNC, system));
            case ComparisonResultLine.KAFKA -> List.of(own, new RowEntry(PRODUCER_TOOL_ASYNC, system));
            case ComparisonResultLine.KAFKA_FSYNC -> List.of(new RowEntry(PRODUCER_TOOL_FSYNC, system));
            case ComparisonResultLine.ARGOSY_ASYNC ->
                List.of(new RowEntry(PRODUCER_TOOL_ASYNC, ComparisonResultLine.ARGOSY));
            default -> List.of(own);
        };
    }

    /** Returns the metrics that the summary table shows. */
    List<String> summaryMetrics() {
        return switch (this) {
            case THROUGHPUT_1K,
                    THROUGHPUT_100,
                    THROUGHPUT_10,
                    MANY_QUEUES_ANY,
                    MANY_QUEUES,
                    SINGLE_SENDS_10,
                    PRODUCER_TOOL_DEFAULTS,
                    SINGLE_SENDS,
                    THROUGHPUT_FSYNC,
                    DELAYED_THROUGHPUT,
                    CONSUME,
                    CONSUME_GRPC,
                    CONSUME_REMOTING,
                    DELAYED_CONSUME,
                    PRODUCER_TOOL,
                    PRODUCER_TOOL_FSYNC,
                    PRODUCER_TOOL_TRANSACTIONS,
                    PRODUCER_TOOL_IDEMPOTENT,
                    PRODUCER_TOOL_ASYNC,
                    CONSUMER_TOOL,
                    CONSUMER_TOOL_GROUPS,
                    CONSUMER_TOOL_DEFAULTS,
                    SHARE_CONSUMER_TOOL,
                    SHARE_CONSUMER_TOOL_FOUR,
                    ROCKETMQ_TUNING -> List.of(MESSAGES_PER_SECOND, TOTAL_CPU_PER_MESSAGE);
            case LATENCY -> List.of(P99);
            case LATENCY_EQUAL_LINGERS -> List.of(P99, TOTAL_CPU_PER_MESSAGE);
            case LATENCY_DURING_DRAIN -> List.of(P99, DRAIN_RATE);
            case DRAIN -> List.of(MESSAGES_PER_SECOND);
            case END_TO_END, DELAYED_END_TO_END -> List.of(P50, P99);
            case DISK -> List.of();
        };
    }

    /** Returns the metrics in this workload's table of rounds. */
    List<String> columns() {
        return switch (this) {
            case THROUGHPUT_1K,
                    THROUGHPUT_100,
                    THROUGHPUT_10,
                    MANY_QUEUES_ANY,
                    MANY_QUEUES,
                    SINGLE_SENDS,
                    SINGLE_SENDS_10,
                    THROUGHPUT_FSYNC,
                    DELAYED_THROUGHPUT ->
                List.of(
                        MESSAGES_PER_SECOND,
                        TOTAL_CPU_PER_MESSAGE,
                        CLIENT_CPU,
                        SERVER_CPU_AFTER_RUN,
                        FAILURES,
                        IO_WAIT,
                        EXTERNAL_CPU);
            case LATENCY, LATENCY_EQUAL_LINGERS ->
                List.of(P99, P50, MESSAGES_PER_SECOND, TOTAL_CPU_PER_MESSAGE, FAILURES, IO_WAIT, EXTERNAL_CPU);
            case DRAIN,
                    PRODUCER_TOOL,
                    PRODUCER_TOOL_DEFAULTS,
                    PRODUCER_TOOL_FSYNC,
                    PRODUCER_TOOL_TRANSACTIONS,
                    PRODUCER_TOOL_IDEMPOTENT,
                    PRODUCER_TOOL_ASYNC,
                    CONSUMER_TOOL,
                    CONSUMER_TOOL_GROUPS,
                    CONSUMER_TOOL_DEFAULTS,
                    SHARE_CONSUMER_TOOL,
                    SHARE_CONSUMER_TOOL_FOUR ->
                List.of(MESSAGES_PER_SECOND, TOTAL_CPU_PER_MESSAGE, CLIENT_CPU, IO_WAIT, EXTERNAL_CPU);
            case LATENCY_DURING_DRAIN ->
                List.of(P99, P50, MESSAGES_PER_SECOND, DRAIN_RATE, FAILURES, IO_WAIT, EXTERNAL_CPU);
            case CONSUME, CONSUME_GRPC, CONSUME_REMOTING, DELAYED_CONSUME, ROCKETMQ_TUNING ->
                List.of(
                        MESSAGES_PER_SECOND,
                        TOTAL_CPU_PER_MESSAGE,
                        CLIENT_CPU,
                        DUPLICATES,
                        FAILURES,
                        IO_WAIT,
                        EXTERNAL_CPU);
            case END_TO_END, DELAYED_END_TO_END ->
                List.of(P50, P99, TOTAL_CPU_PER_MESSAGE, DUPLICATES, FAILURES, IO_WAIT, EXTERNAL_CPU);
            case DISK -> List.of(ComparisonMetricNames.DISK_RATE);
        };
    }
}
