package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.MedianAndRange;
import io.argosy.benchmarks.harness.ComparisonResultLine.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Formats all results of a {@link BrokerComparisonRunner} as Markdown. {@link PublishedTables} selects from them. */
final class ComparisonTables {

    private final ComparisonResults results;
    private final DocumentationLanguage language;

    ComparisonTables(ComparisonResults results, DocumentationLanguage language) {
        this.results = results;
        this.language = language;
    }

    /** Returns a table of each workload's median and range, followed by a description of the machine. */
    String formatSummaryTable() {
        List<String> rows = new ArrayList<>();
        for (ComparisonWorkload row : ComparisonWorkload.values()) {
            for (String other : systems(row)) {
                if (isMeasured(row) && !other.equals(ComparisonResultLine.ARGOSY)) {
                    row.summaryMetrics().forEach(metric -> rows.add(formatRow(summaryCells(row, other, metric))));
                }
            }
        }
        transactionRateShare(ComparisonResultLine.ARGOSY).ifPresent(ours -> {
            Optional<Double> theirs = transactionRateShare(ComparisonResultLine.KAFKA);
            rows.add(formatRow(List.of(
                    title(ComparisonWorkload.PRODUCER_TOOL_TRANSACTIONS),
                    "Share of the idempotent rate",
                    format("%.2f", ours),
                    displayName(ComparisonResultLine.KAFKA),
                    theirs.map(share -> format("%.2f", share)).orElse(notMeasured()),
                    theirs.map(share -> format("%.2f", ours / share)).orElse("–"))));
        });
        return formatSummary(rows);
    }

    private Optional<Double> transactionRateShare(String system) {
        Function<ComparisonWorkload, Optional<Double>> rate =
                row -> results.medianAndRange(row, system, ComparisonMetricNames.MESSAGES_PER_SECOND)
                        .map(MedianAndRange::median);
        return rate.apply(ComparisonWorkload.PRODUCER_TOOL_TRANSACTIONS)
                .flatMap(with ->
                        rate.apply(ComparisonWorkload.PRODUCER_TOOL_IDEMPOTENT).map(without -> with / without));
    }

    private boolean isMeasured(ComparisonWorkload row) {
        return systems(row).stream().anyMatch(system -> hasRounds(row, system));
    }

    private String formatSummary(List<String> rows) {
        if (results.lines().isEmpty()) {
            return "No results have been recorded yet.\n";
        }
        return formatHeader(summaryLabels()) + String.join("", rows) + "\nMedians and ranges of the rounds; "
                + describeSetup() + ".\n";
    }

    List<String> summaryLabels() {
        return List.of(
                language.selectTranslation("Workload", "负载"),
                language.selectTranslation("Metric", "指标"),
                "Argosy",
                language.selectTranslation("Compared with", "对比对象"),
                language.selectTranslation("Its result", "对比对象的结果"),
                language.selectTranslation("Ratio", "比值"));
    }

    /** Returns the summary table, followed by one table per workload with the results of each measurement round. */
    String allTables() {
        StringBuilder text = new StringBuilder(formatSummaryTable());
        for (ComparisonWorkload row : ComparisonWorkload.values()) {
            if (isMeasured(row)) {
                text.append("\n### ").append(title(row)).append("\n\n").append(roundsTable(row));
            }
        }
        return text.toString();
    }

    private List<String> systems(ComparisonWorkload row) {
        return Stream.concat(
                        Stream.of(ComparisonResultLine.ARGOSY, row.referenceSystem()),
                        results.lines().stream().map(ComparisonResultLine::system))
                .distinct()
                .filter(system -> system.equals(row.referenceSystem()) || hasRounds(row, system))
                .toList();
    }

    private boolean hasRounds(ComparisonWorkload row, String system) {
        return !results.linesMatching(Kind.ROUND, row, system).isEmpty();
    }

    List<String> summaryCells(ComparisonWorkload row, String other, String metric) {
        Optional<MedianAndRange> ours = results.medianAndRange(row, ComparisonResultLine.ARGOSY, metric);
        Optional<MedianAndRange> theirs = results.medianAndRange(row, other, metric);
        String ratio = ours.isPresent() && theirs.isPresent()
                ? format("%.2f", ours.get().median() / theirs.get().median())
                : "–";
        return List.of(
                title(row),
                metricLabel(metric),
                formatMedianAndRange(row, ComparisonResultLine.ARGOSY, metric),
                displayName(other),
                formatMedianAndRange(row, other, metric),
                ratio);
    }

    /** Returns a note on failed sends, which a rate or latency alone would hide, or nothing if none failed. */
    String formatFailedSends(ComparisonWorkload row, String system) {
        double failed = results.linesMatching(Kind.ROUND, row, system).stream()
                .mapToDouble(round -> round.figures().getOrDefault(ComparisonMetricNames.FAILURES, 0.0))
                .sum();
        return failed > 0 ? format(language.selectTranslation("; failed sends: %,.0f", "；发送失败 %,.0f 次"), failed) : "";
    }

    /** Returns a note for each reason to doubt the figures of these systems. */
    String formatCaveats(ComparisonWorkload row, String... systems) {
        boolean complete = Stream.of(systems).allMatch(system -> results.isWarmedUp(row, system));
        boolean failed = Stream.of(systems)
                .flatMap(system -> results.linesMatching(Kind.FAILURE, row, system).stream())
                .anyMatch(failure -> failure.round() > 0);
        boolean trend = Stream.of(systems).anyMatch(system -> results.hasTrend(row, system));
        return (complete ? "" : language.selectTranslation("; warm-up incomplete", "；预热未完成"))
                + (failed ? language.selectTranslation("; a round failed", "；有轮次失败") : "")
                + (trend ? "; not published because of a trend" : "");
    }

    private String notMeasured() {
        return language.selectTranslation("not measured", "未测量");
    }

    private String formatMedianAndRange(ComparisonWorkload row, String system, String metric) {
        String note = metric.equals(row.summaryMetrics().get(0))
                ? formatFailedSends(row, system) + formatCaveats(row, system)
                : "";
        return results.medianAndRange(row, system, metric)
                .map(range -> format(
                        "%s (%s–%s)%s",
                        formatNumber(metric, range.median()),
                        formatNumber(metric, range.min()),
                        formatNumber(metric, range.max()),
                        note))
                .orElse(notMeasured());
    }

    /** Returns the commit of the results, and their machine. */
    String describeSetup() {
        return format(
                language.selectTranslation("commit `%s`, %s", "提交 `%s`，%s"),
                results.lines().get(0).commit(),
                describeMachine());
    }

    /** Returns the recorded properties of the machine. */
    String describeMachine() {
        Map<String, String> machine =
                results.machineDescription().map(ComparisonResultLine::details).orElse(Map.of());
        List<String> parts = new ArrayList<>();
        Stream.of(
                        Map.entry("processor", "%s"),
                        Map.entry("cores", language.selectTranslation("%s cores", "%s 核")),
                        Map.entry("memoryGiB", "%s GiB"),
                        Map.entry("fileSystem", "%s"),
                        Map.entry("kernel", "Linux %s"),
                        Map.entry("java", "Java %s"))
                .filter(property -> machine.containsKey(property.getKey()))
                .forEach(property -> parts.add(format(property.getValue(), machine.get(property.getKey()))));
        if ("plain".equals(machine.get("client"))) {
            parts.add(language.selectTranslation("unshaded Argosy client", "未经 shade 的 Argosy 客户端"));
        }
        return String.join(language.selectTranslation(", ", "，"), parts);
    }

    private String roundsTable(ComparisonWorkload row) {
        List<String> labels = new ArrayList<>(List.of("System", "Round"));
        List<String> alwaysZero = row.columns().stream()
                .filter(metric -> isAlwaysZero(row, metric))
                .toList();
        List<String> columns = row.columns().stream()
                .filter(metric -> !alwaysZero.contains(metric))
                .toList();
        columns.forEach(metric -> labels.add(metricLabel(metric)));
        StringBuilder table = new StringBuilder(formatHeader(labels));
        StringBuilder notes = new StringBuilder();
        alwaysZero.forEach(metric -> notes.append(format("- %s: 0.\n", metricLabel(metric))));
        for (String system : systems(row)) {
            for (ComparisonResultLine round : results.linesMatching(Kind.ROUND, row, system)) {
                table.append(formatRoundRow(
                        columns,
                        system,
                        Integer.toString(round.round()),
                        metric -> Optional.ofNullable(round.figures().get(metric))));
            }
            if (hasRounds(row, system)) {
                table.append(formatRoundRow(
                        columns,
                        system,
                        "**Median**",
                        metric -> results.medianAndRange(row, system, metric).map(MedianAndRange::median)));
            }
            notes.append(formatNotes(row, system));
        }
        return notes.isEmpty() ? table.toString() : table + "\n" + notes;
    }

    private boolean isAlwaysZero(ComparisonWorkload row, String metric) {
        return systems(row).stream()
                .allMatch(system -> results.medianAndRange(row, system, metric)
                        .filter(range -> range.min() == 0 && range.max() == 0)
                        .isPresent());
    }

    private String formatRoundRow(
            List<String> columns, String system, String round, Function<String, Optional<Double>> figures) {
        List<String> cells = new ArrayList<>(List.of(displayName(system), round));
        columns.forEach(metric -> cells.add(
                figures.apply(metric).map(value -> formatNumber(metric, value)).orElse("–")));
        return formatRow(cells);
    }

    private String formatNotes(ComparisonWorkload row, String system) {
        StringBuilder text = new StringBuilder();
        for (ComparisonResultLine warmUp : results.linesMatching(Kind.WARM_UP, row, system)) {
            text.append(format(
                    ComparisonResults.isComplete(warmUp)
                            ? "- %s: warmed up for %.0f s.\n"
                            : "- %s: warm-up incomplete after %.0f s.\n",
                    displayName(system),
                    warmUp.figures().get(ComparisonMetricNames.SECONDS)));
        }
        for (ComparisonResultLine failure : results.linesMatching(Kind.FAILURE, row, system)) {
            String note =
                    failure.round() == 0 ? "- %s: a step outside the rounds failed.\n" : "- %s: round %d failed.\n";
            text.append(format(note, displayName(system), failure.round()));
        }
        return text.toString();
    }

    String title(ComparisonWorkload row) {
        return switch (row) {
            case THROUGHPUT_1K -> language.selectTranslation("Batched sends, 1 KiB, 64 queues", "批量发送，1 KiB，64 个队列");
            case THROUGHPUT_100 -> language.selectTranslation("Batched sends, 100 B, 64 queues", "批量发送，100 B，64 个队列");
            case THROUGHPUT_10 -> language.selectTranslation("Batched sends, 10 B, 64 queues", "批量发送，10 B，64 个队列");
            case MANY_QUEUES_ANY ->
                language.selectTranslation(
                        "Batched sends, 1 KiB, 50,000 queues, chosen by the producer",
                        "批量发送，1 KiB，50,000 个队列，由生产者选择队列");
            case MANY_QUEUES ->
                language.selectTranslation("Batched sends, 1 KiB, 50,000 queues in turn", "批量发送，1 KiB，轮流发往 50,000 个队列");
            case SINGLE_SENDS_10 ->
                language.selectTranslation(
                        "Single sends, 10 B, RocketMQ remoting client", "单条发送，10 B，RocketMQ Remoting 客户端");
            case LATENCY_EQUAL_LINGERS ->
                title(ComparisonWorkload.LATENCY)
                        + language.selectTranslation(", both with a linger of 5 ms", "，双方的 linger 都是 5 ms");
            case PRODUCER_TOOL_DEFAULTS ->
                producerToolTitle() + language.selectTranslation(", default settings", "，默认配置");
            case SINGLE_SENDS ->
                language.selectTranslation(
                        "Single sends, 1 KiB, RocketMQ remoting client", "单条发送，1 KiB，RocketMQ Remoting 客户端");
            case LATENCY -> language.selectTranslation("2,000 sends per second, 1 KiB", "每秒发送 2,000 条，1 KiB");
            case DRAIN -> language.selectTranslation("Reading a backlog, 1 KiB", "读取堆积的消息，1 KiB");
            case LATENCY_DURING_DRAIN ->
                language.selectTranslation("2,000 sends per second while a backlog is read", "读取堆积消息的同时每秒发送 2,000 条");
            case CONSUME -> language.selectTranslation("Send, consume and acknowledge, 1 KiB", "发送、消费并确认，1 KiB");
            case CONSUME_GRPC ->
                language.selectTranslation(
                        "Send, consume and acknowledge, RocketMQ gRPC client", "发送、消费并确认，RocketMQ gRPC 客户端");
            case CONSUME_REMOTING ->
                language.selectTranslation(
                        "Send, consume and acknowledge, RocketMQ remoting client", "发送、消费并确认，RocketMQ Remoting 客户端");
            case END_TO_END ->
                language.selectTranslation("From send to listener, 200 messages per second", "从发送到监听器，每秒 200 条");
            case THROUGHPUT_FSYNC -> language.selectTranslation("Batched sends, 1 KiB, 3 queues", "批量发送，1 KiB，3 个队列");
            case PRODUCER_TOOL -> producerToolTitle() + language.selectTranslation(", tuned", "，已调优");
            case PRODUCER_TOOL_FSYNC ->
                title(ComparisonWorkload.PRODUCER_TOOL)
                        + language.selectTranslation(", both with fsync", "，双方都启用 fsync");
            case PRODUCER_TOOL_ASYNC ->
                title(ComparisonWorkload.PRODUCER_TOOL)
                        + language.selectTranslation(", both without fsync and TLS", "，双方都不启用 fsync 和 TLS");
            case PRODUCER_TOOL_TRANSACTIONS ->
                title(ComparisonWorkload.PRODUCER_TOOL)
                        + language.selectTranslation(", transactions of 100 ms", "，每个事务 100 ms");
            case PRODUCER_TOOL_IDEMPOTENT ->
                title(ComparisonWorkload.PRODUCER_TOOL)
                        + language.selectTranslation(", idempotent without transactions", "，幂等，不使用事务");
            case CONSUMER_TOOL -> consumerToolTitle() + language.selectTranslation(", large batches", "，大批次");
            case CONSUMER_TOOL_GROUPS ->
                title(ComparisonWorkload.CONSUMER_TOOL)
                        + language.selectTranslation(", three consumer groups", "，三个消费者组");
            case CONSUMER_TOOL_DEFAULTS ->
                consumerToolTitle() + language.selectTranslation(", default batches", "，默认大小的批次");
            case SHARE_CONSUMER_TOOL -> "Kafka's ShareConsumerPerformance, 1 KiB, 8 partitions";
            case SHARE_CONSUMER_TOOL_FOUR -> title(ComparisonWorkload.SHARE_CONSUMER_TOOL) + ", four consumers";
            case ROCKETMQ_TUNING -> title(ComparisonWorkload.CONSUME_REMOTING) + ", C1 compiler only";
            case DELAYED_THROUGHPUT -> delayedTitle(ComparisonWorkload.THROUGHPUT_1K);
            case DELAYED_CONSUME -> delayedTitle(ComparisonWorkload.CONSUME);
            case DELAYED_END_TO_END -> delayedTitle(ComparisonWorkload.END_TO_END);
            case DISK -> language.selectTranslation("Write limit of the disk", "磁盘的写入上限");
        };
    }

    private String producerToolTitle() {
        return language.selectTranslation(
                "Kafka's ProducerPerformance, 1 KiB, 64 partitions", "Kafka 的 ProducerPerformance，1 KiB，64 个分区");
    }

    private String consumerToolTitle() {
        return language.selectTranslation(
                "Kafka's ConsumerPerformance, 1 KiB, 64 partitions", "Kafka 的 ConsumerPerformance，1 KiB，64 个分区");
    }

    private String delayedTitle(ComparisonWorkload row) {
        return title(row) + language.selectTranslation(", 1 ms between replicas", "，副本间延迟 1 ms");
    }

    String displayName(String system) {
        if (system.startsWith(ComparisonResultLine.ROCKETMQ_TUNING_PREFIX)) {
            return "RocketMQ, tuning " + system.substring(ComparisonResultLine.ROCKETMQ_TUNING_PREFIX.length());
        }
        return switch (system) {
            case ComparisonResultLine.ARGOSY -> "Argosy";
            case ComparisonResultLine.SYSTEM_ARGOSY_FEW_QUEUES ->
                language.selectTranslation("Argosy, 8 queues", "Argosy，8 个队列");
            case ComparisonResultLine.SYSTEM_ARGOSY_BASELINE -> language.selectTranslation("Baseline", "基线");
            case ComparisonResultLine.KAFKA -> "Kafka";
            case ComparisonResultLine.ROCKETMQ ->
                language.selectTranslation("RocketMQ, Controller mode", "RocketMQ，Controller 模式");
            case ComparisonResultLine.ROCKETMQ_SYNC_FLUSH ->
                displayName(ComparisonResultLine.ROCKETMQ)
                        + language.selectTranslation(", `SYNC_FLUSH`", "，`SYNC_FLUSH`");
            case ComparisonResultLine.RABBITMQ -> "RabbitMQ";
            case ComparisonResultLine.KAFKA_FSYNC ->
                language.selectTranslation("Kafka with fsync and TLS", "Kafka，启用 fsync 和 TLS");
            case ComparisonResultLine.ROCKETMQ_PROXY ->
                displayName(ComparisonResultLine.ROCKETMQ) + language.selectTranslation(", proxy", "，Proxy");
            case ComparisonResultLine.MACHINE -> language.selectTranslation("Disk", "磁盘");
            default -> throw new IllegalArgumentException("unknown system " + system);
        };
    }

    private String metricLabel(String metric) {
        return switch (metric) {
            case ComparisonMetricNames.MESSAGES_PER_SECOND -> language.selectTranslation("Messages/s", "消息数/秒");
            case ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE ->
                language.selectTranslation("CPU µs/message", "CPU µs/消息");
            case ComparisonMetricNames.CLIENT_CPU -> "Client's part, µs";
            case ComparisonMetricNames.SERVER_CPU_AFTER_RUN -> "Deferred CPU µs/message";
            case ComparisonMetricNames.P50 -> "p50, ms";
            case ComparisonMetricNames.P99 -> "p99, ms";
            case ComparisonMetricNames.FAILURES -> "Failed sends";
            case ComparisonMetricNames.DUPLICATES -> "Duplicates";
            case ComparisonMetricNames.DRAIN_RATE -> language.selectTranslation("Messages read/s", "读取的消息数/秒");
            case ComparisonMetricNames.IO_WAIT -> "I/O wait, %";
            case ComparisonMetricNames.EXTERNAL_CPU -> "Other load, %";
            case ComparisonMetricNames.DISK_RATE -> "MB/s for each of three writers";
            default -> throw new IllegalArgumentException("unknown figure " + metric);
        };
    }

    static String formatNumber(String metric, double value) {
        return switch (metric) {
            case ComparisonMetricNames.MESSAGES_PER_SECOND,
                    ComparisonMetricNames.DRAIN_RATE,
                    ComparisonMetricNames.FAILURES,
                    ComparisonMetricNames.DUPLICATES,
                    ComparisonMetricNames.DISK_RATE -> format("%,.0f", value);
            case ComparisonMetricNames.IO_WAIT, ComparisonMetricNames.EXTERNAL_CPU -> format("%.1f", value);
            default -> format(value < 10 ? "%.2f" : "%,.1f", value);
        };
    }

    static String formatHeader(List<String> labels) {
        return formatRow(labels) + "|" + String.join("|", Collections.nCopies(labels.size(), "---")) + "|\n";
    }

    static String formatRow(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }

    @SuppressWarnings("AnnotateFormatMethod") // The format string is not constant; it depends on the language.
    static String format(String format, @Nullable Object... arguments) {
        return String.format(Locale.ROOT, format, arguments);
    }
}
