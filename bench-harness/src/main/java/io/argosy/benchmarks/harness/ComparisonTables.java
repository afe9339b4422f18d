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

/** Formats the results of a {@link BrokerComparisonRunner} as Markdown. */
final class ComparisonTables {

    private record Comparison(ComparisonWorkload workload, String other) {}

    /** The rows of the README, whichever system is ahead. Each shows its workload's first summary metric. */
    private static final List<Comparison> README_ROWS = List.of(
            new Comparison(ComparisonWorkload.SINGLE_SENDS, ComparisonResultLine.ROCKETMQ),
            new Comparison(ComparisonWorkload.CONSUME, ComparisonResultLine.RABBITMQ),
            new Comparison(ComparisonWorkload.CONSUME, ComparisonResultLine.KAFKA),
            new Comparison(ComparisonWorkload.PRODUCER_TOOL_FSYNC, ComparisonResultLine.KAFKA_FSYNC),
            new Comparison(ComparisonWorkload.PRODUCER_TOOL, ComparisonResultLine.KAFKA),
            new Comparison(ComparisonWorkload.DRAIN, ComparisonResultLine.KAFKA),
            new Comparison(ComparisonWorkload.LATENCY, ComparisonResultLine.KAFKA));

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
                    row.summaryMetrics().forEach(metric -> rows.add(formatSummaryRow(row, other, metric)));
                }
            }
        }
        transactionRateShare(ComparisonResultLine.ARGOSY).ifPresent(ours -> {
            Optional<Double> theirs = transactionRateShare(ComparisonResultLine.KAFKA);
            rows.add(formatRow(List.of(
                    title(ComparisonWorkload.PRODUCER_TOOL_TRANSACTIONS),
                    language.selectTranslation("Share of the idempotent rate", "与幂等发送速率之比"),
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

    /** Returns the main comparisons, each with its result in words. */
    String formatReadmeTable() {
        StringBuilder text = new StringBuilder(formatHeader(List.of(
                language.selectTranslation("Compared with", "对比对象"),
                language.selectTranslation("Workload", "负载"),
                language.selectTranslation("Argosy's result", "Argosy 的结果"),
                language.selectTranslation("Medians, Argosy first", "中位数（Argosy 在前）"))));
        README_ROWS.forEach(row -> text.append(formatReadmeRow(row.workload, row.other)));
        text.append('\n')
                .append(language.selectTranslation(
                        "A difference is not significant if the ranges of the rounds overlap.\n",
                        "双方各轮的范围有重叠时，差异不显著。\n"))
                .append(describeDurability());
        results.machineDescription().ifPresent(machine -> text.append(describeMachine(machine)));
        return text.toString();
    }

    private String formatReadmeRow(ComparisonWorkload row, String other) {
        String metric = row.summaryMetrics().get(0);
        Optional<MedianAndRange> ours = results.medianAndRange(row, ComparisonResultLine.ARGOSY, metric);
        Optional<MedianAndRange> theirs = results.medianAndRange(row, other, metric);
        if (ours.isEmpty() || theirs.isEmpty()) {
            return formatRow(List.of(displayName(other), title(row), notMeasured(), "–"));
        }
        boolean isLatency = metric.equals(ComparisonMetricNames.P99);
        String medians = format(
                isLatency
                        ? language.selectTranslation("p99 latency of %s and %s ms", "p99 延迟 %s 与 %s ms")
                        : language.selectTranslation("%s and %s messages/s", "每秒 %s 与 %s 条"),
                formatNumber(metric, ours.get().median()),
                formatNumber(metric, theirs.get().median()));
        return formatRow(List.of(
                displayName(other),
                title(row),
                describeDifference(ours.get(), theirs.get(), isLatency)
                        + formatFailedSends(row, ComparisonResultLine.ARGOSY)
                        + formatIncompleteWarmUp(row, ComparisonResultLine.ARGOSY, other),
                medians));
    }

    private String describeDifference(MedianAndRange ours, MedianAndRange theirs, boolean lowerIsFaster) {
        if (ours.min() <= theirs.max() && theirs.min() <= ours.max()) {
            return language.selectTranslation("**No significant difference**", "**无显著差异**");
        }
        double ratio = ours.median() / theirs.median();
        boolean faster = lowerIsFaster ? ratio < 1 : ratio > 1;
        return format(
                faster
                        ? language.selectTranslation("**%.1f times faster**", "**更快，速度是对方的 %.1f 倍**")
                        : language.selectTranslation("**%.1f times slower**", "**更慢，对方的速度是其 %.1f 倍**"),
                Math.max(ratio, 1 / ratio));
    }

    private boolean isMeasured(ComparisonWorkload row) {
        return systems(row).stream().anyMatch(system -> hasRounds(row, system));
    }

    private String formatSummary(List<String> rows) {
        if (results.lines().isEmpty()) {
            return language.selectTranslation("No results have been recorded yet.\n", "尚未记录任何结果。\n");
        }
        StringBuilder text = new StringBuilder(formatHeader(List.of(
                language.selectTranslation("Workload", "负载"),
                language.selectTranslation("Metric", "指标"),
                "Argosy",
                language.selectTranslation("Compared with", "对比对象"),
                language.selectTranslation("Its result", "对比对象的结果"),
                language.selectTranslation("Ratio", "比值"))));
        rows.forEach(text::append);
        text.append('\n')
                .append(language.selectTranslation(
                        "Each result is the median of the rounds, followed by their range. The ratio is Argosy's median"
                                + " divided by the other median.\n",
                        "每项结果是各轮的中位数，括号内是各轮的范围。比值是 Argosy 的中位数除以对比对象的中位数。\n"));
        results.machineDescription().ifPresent(machine -> text.append(describeMachine(machine)));
        return text.append('\n').append(describeTestConditions()).toString();
    }

    private String describeDurability() {
        return language.selectTranslation("""
                Each system runs three replicas. Argosy uses fsync and TLS between replicas, and RabbitMQ only fsync. Kafka and RocketMQ use neither, unless the row says so.
                """, """
                每个系统都运行三个副本。Argosy 使用 fsync，副本之间使用 TLS；RabbitMQ 只使用 fsync。除非该行另有说明，Kafka 和 RocketMQ 两者都不使用。
                """);
    }

    /** Describes the settings of {@link BrokerComparisonRunner} that differ between the systems. */
    private String describeTestConditions() {
        String conditions = "- " + describeDurability() + language.selectTranslation("""
                - Batched sends use a linger of 5 ms for Argosy, and 20 ms with batches of at least 256 KiB for Kafka. At 2,000 sends per second, they use their defaults, 1 ms and 5 ms.
                """, """
                - 批量发送时，Argosy 的 linger 为 5 ms；Kafka 为 20 ms，批次大小至少为 256 KiB。每秒发送 2,000 条时使用各自的默认值 1 ms 和 5 ms。
                """);
        boolean shaded = results.machineDescription()
                .filter(machine -> "shaded".equals(machine.details().get("client")))
                .isPresent();
        return shaded ? conditions : conditions + language.selectTranslation("""
                - The Argosy Java client was measured unshaded. The shaded `argosy-client` that applications use lacks epoll and BoringSSL, so its results can differ.
                """, """
                - 测量使用未经 shade 的 Argosy Java 客户端。应用使用的 `argosy-client` 经过 shade，不含 epoll 和 BoringSSL，结果可能不同。
                """);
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

    private String formatSummaryRow(ComparisonWorkload row, String other, String metric) {
        Optional<MedianAndRange> ours = results.medianAndRange(row, ComparisonResultLine.ARGOSY, metric);
        Optional<MedianAndRange> theirs = results.medianAndRange(row, other, metric);
        String ratio = ours.isPresent() && theirs.isPresent()
                ? format("%.2f", ours.get().median() / theirs.get().median())
                : "–";
        return formatRow(List.of(
                title(row),
                metricLabel(metric),
                formatMedianAndRange(row, ComparisonResultLine.ARGOSY, metric),
                displayName(other),
                formatMedianAndRange(row, other, metric),
                ratio));
    }

    /** Returns a note on failed sends, which a rate or latency alone would hide, or nothing if none failed. */
    private String formatFailedSends(ComparisonWorkload row, String system) {
        double failed = results.linesMatching(Kind.ROUND, row, system).stream()
                .mapToDouble(round -> round.figures().getOrDefault(ComparisonMetricNames.FAILURES, 0.0))
                .sum();
        return failed > 0 ? format(language.selectTranslation("; failed sends: %,.0f", "；发送失败 %,.0f 次"), failed) : "";
    }

    private String formatIncompleteWarmUp(ComparisonWorkload row, String... systems) {
        boolean complete = Stream.of(systems)
                .flatMap(system -> results.linesMatching(Kind.WARM_UP, row, system).stream())
                .allMatch(ComparisonTables::isComplete);
        return complete ? "" : language.selectTranslation("; warm-up incomplete", "；预热未完成");
    }

    private static boolean isComplete(ComparisonResultLine warmUp) {
        return warmUp.figures().getOrDefault(ComparisonMetricNames.WARM_UP_STABLE, 0.0) > 0;
    }

    private String notMeasured() {
        return language.selectTranslation("not measured", "未测量");
    }

    private String formatMedianAndRange(ComparisonWorkload row, String system, String metric) {
        String note = metric.equals(row.summaryMetrics().get(0))
                ? formatFailedSends(row, system) + formatIncompleteWarmUp(row, system)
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

    private String describeMachine(ComparisonResultLine machine) {
        Map<String, String> details = machine.details();
        return format(
                language.selectTranslation(
                        "`scripts/bench-compare.sh` measured commit `%s` on %s. The client and all servers shared one"
                                + " machine: %s, %s cores, %s GiB of memory, %s, Linux %s, Java %s.\n",
                        "以上结果由 `scripts/bench-compare.sh` 在提交 `%s` 上测得，日期为 %s。"
                                + "客户端和所有服务端共用一台机器：%s，%s 核，%s GiB 内存，%s，Linux %s，Java %s。\n"),
                machine.commit(),
                machine.started().substring(0, machine.started().indexOf('T')),
                details.get("processor"),
                details.get("cores"),
                details.get("memoryGiB"),
                details.get("fileSystem"),
                details.get("kernel"),
                details.get("java"));
    }

    private String roundsTable(ComparisonWorkload row) {
        List<String> labels = new ArrayList<>(
                List.of(language.selectTranslation("System", "系统"), language.selectTranslation("Round", "轮次")));
        List<String> alwaysZero = row.columns().stream()
                .filter(metric -> isAlwaysZero(row, metric))
                .toList();
        List<String> columns = row.columns().stream()
                .filter(metric -> !alwaysZero.contains(metric))
                .toList();
        columns.forEach(metric -> labels.add(metricLabel(metric)));
        StringBuilder table = new StringBuilder(formatHeader(labels));
        StringBuilder notes = new StringBuilder();
        alwaysZero.forEach(metric ->
                notes.append(format(language.selectTranslation("- %s: 0.\n", "- %s：0。\n"), metricLabel(metric))));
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
                        language.selectTranslation("**Median**", "**中位数**"),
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
                    isComplete(warmUp)
                            ? language.selectTranslation("- %s: warmed up for %.0f s.\n", "- %s：预热 %.0f 秒。\n")
                            : language.selectTranslation(
                                    "- %s: warm-up incomplete after %.0f s.\n", "- %s：预热 %.0f 秒后仍未完成。\n"),
                    displayName(system),
                    warmUp.figures().get(ComparisonMetricNames.SECONDS)));
        }
        for (ComparisonResultLine failure : results.linesMatching(Kind.FAILURE, row, system)) {
            String note = failure.round() == 0
                    ? language.selectTranslation("- %s: a step outside the rounds failed.\n", "- %s：测量轮次之外的一个步骤失败。\n")
                    : language.selectTranslation("- %s: round %d failed.\n", "- %s：第 %d 轮失败。\n");
            text.append(format(note, displayName(system), failure.round()));
        }
        return text.toString();
    }

    private String title(ComparisonWorkload row) {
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
                title(ComparisonWorkload.PRODUCER_TOOL) + language.selectTranslation(", default settings", "，默认配置");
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
            case PRODUCER_TOOL ->
                language.selectTranslation(
                        "Kafka's ProducerPerformance, 1 KiB, 64 partitions",
                        "Kafka 的 ProducerPerformance，1 KiB，64 个分区");
            case PRODUCER_TOOL_FSYNC ->
                title(ComparisonWorkload.PRODUCER_TOOL)
                        + language.selectTranslation(", both with fsync", "，双方都启用 fsync");
            case PRODUCER_TOOL_TRANSACTIONS ->
                title(ComparisonWorkload.PRODUCER_TOOL)
                        + language.selectTranslation(", transactions of 100 ms", "，每个事务 100 ms");
            case PRODUCER_TOOL_IDEMPOTENT ->
                title(ComparisonWorkload.PRODUCER_TOOL)
                        + language.selectTranslation(", idempotent without transactions", "，幂等，不使用事务");
            case CONSUMER_TOOL ->
                language.selectTranslation(
                        "Kafka's ConsumerPerformance, 1 KiB, 64 partitions",
                        "Kafka 的 ConsumerPerformance，1 KiB，64 个分区");
            case DELAYED_THROUGHPUT -> delayedTitle(ComparisonWorkload.THROUGHPUT_1K);
            case DELAYED_CONSUME -> delayedTitle(ComparisonWorkload.CONSUME);
            case DELAYED_END_TO_END -> delayedTitle(ComparisonWorkload.END_TO_END);
            case DISK -> language.selectTranslation("Write limit of the disk", "磁盘的写入上限");
        };
    }

    private String delayedTitle(ComparisonWorkload row) {
        return title(row) + language.selectTranslation(", 1 ms between replicas", "，副本间延迟 1 ms");
    }

    private String displayName(String system) {
        return switch (system) {
            case ComparisonResultLine.ARGOSY -> "Argosy";
            case ComparisonResultLine.SYSTEM_ARGOSY_FEW_QUEUES ->
                language.selectTranslation("Argosy, 8 queues", "Argosy，8 个队列");
            case ComparisonResultLine.SYSTEM_ARGOSY_BASELINE -> language.selectTranslation("Baseline", "基线");
            case ComparisonResultLine.KAFKA -> "Kafka";
            case ComparisonResultLine.ROCKETMQ -> "RocketMQ";
            case ComparisonResultLine.RABBITMQ -> "RabbitMQ";
            case ComparisonResultLine.KAFKA_FSYNC ->
                language.selectTranslation("Kafka with fsync and TLS", "Kafka，启用 fsync 和 TLS");
            case ComparisonResultLine.ROCKETMQ_PROXY ->
                language.selectTranslation("RocketMQ with its proxy", "RocketMQ 及其 Proxy");
            case ComparisonResultLine.MACHINE -> language.selectTranslation("Disk", "磁盘");
            default -> throw new IllegalArgumentException("unknown system " + system);
        };
    }

    private String metricLabel(String metric) {
        return switch (metric) {
            case ComparisonMetricNames.MESSAGES_PER_SECOND -> language.selectTranslation("Messages/s", "消息数/秒");
            case ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE ->
                language.selectTranslation("CPU µs/message", "CPU µs/消息");
            case ComparisonMetricNames.CLIENT_CPU -> language.selectTranslation("Client's part, µs", "其中客户端，µs");
            case ComparisonMetricNames.SERVER_CPU_AFTER_RUN ->
                language.selectTranslation("Deferred CPU µs/message", "延后的 CPU µs/消息");
            case ComparisonMetricNames.P50 -> "p50, ms";
            case ComparisonMetricNames.P99 -> "p99, ms";
            case ComparisonMetricNames.FAILURES -> language.selectTranslation("Failed sends", "发送失败数");
            case ComparisonMetricNames.DUPLICATES -> language.selectTranslation("Duplicates", "重复投递数");
            case ComparisonMetricNames.DRAIN_RATE -> language.selectTranslation("Messages read/s", "读取的消息数/秒");
            case ComparisonMetricNames.IO_WAIT -> language.selectTranslation("I/O wait, %", "I/O 等待，%");
            case ComparisonMetricNames.EXTERNAL_CPU -> language.selectTranslation("Other load, %", "其他负载，%");
            case ComparisonMetricNames.DISK_RATE ->
                language.selectTranslation("MB/s for each of three writers", "三个写入者各自的 MB/s");
            default -> throw new IllegalArgumentException("unknown figure " + metric);
        };
    }

    private static String formatNumber(String metric, double value) {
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

    private static String formatHeader(List<String> labels) {
        return formatRow(labels) + "|" + String.join("|", Collections.nCopies(labels.size(), "---")) + "|\n";
    }

    private static String formatRow(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }

    @SuppressWarnings("AnnotateFormatMethod") // The format string is not constant; it depends on the language.
    private static String format(String format, @Nullable Object... arguments) {
        return String.format(Locale.ROOT, format, arguments);
    }
}
