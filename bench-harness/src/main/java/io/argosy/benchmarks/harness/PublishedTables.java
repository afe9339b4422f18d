package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.ComparisonResultLine.ARGOSY;
import static io.argosy.benchmarks.harness.ComparisonResultLine.KAFKA;
import static io.argosy.benchmarks.harness.ComparisonResultLine.KAFKA_FSYNC;
import static io.argosy.benchmarks.harness.ComparisonResultLine.ROCKETMQ;
import static io.argosy.benchmarks.harness.ComparisonResultLine.ROCKETMQ_PROXY;
import static io.argosy.benchmarks.harness.ComparisonTables.format;
import static io.argosy.benchmarks.harness.ComparisonTables.formatHeader;
import static io.argosy.benchmarks.harness.ComparisonTables.formatNumber;
import static io.argosy.benchmarks.harness.ComparisonTables.formatRow;

import io.argosy.benchmarks.MedianAndRange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Formats the tables of the README and the benchmark page. Neither shows the figures of a cold or disturbed system. */
final class PublishedTables {

    private record Headline(ComparisonWorkload workload, String other, String english, String chinese) {}

    /** The rows of the README, whichever system is ahead. Each shows its workload's first summary metric. */
    private static final List<Headline> HEADLINES = List.of(
            new Headline(
                    ComparisonWorkload.PRODUCER_TOOL_FSYNC, KAFKA_FSYNC, "Kafka's producer, tuned", "Kafka 生产者，已调优"),
            new Headline(ComparisonWorkload.PRODUCER_TOOL, KAFKA, "Kafka's producer, tuned", "Kafka 生产者，已调优"),
            new Headline(
                    ComparisonWorkload.PRODUCER_TOOL_DEFAULTS, KAFKA, "Kafka's producer, defaults", "Kafka 生产者，默认配置"),
            new Headline(ComparisonWorkload.CONSUMER_TOOL, KAFKA, "Kafka's consumer, backlog", "Kafka 消费者，读取堆积"),
            new Headline(
                    ComparisonWorkload.LATENCY_EQUAL_LINGERS,
                    KAFKA,
                    "2,000 sends/s, native clients, equal lingers",
                    "每秒发送 2,000 条，原生客户端，linger 相同"),
            new Headline(
                    ComparisonWorkload.CONSUME,
                    KAFKA,
                    "Send, consume and acknowledge, native clients",
                    "发送、消费并确认，原生客户端"),
            new Headline(ComparisonWorkload.SINGLE_SENDS, ROCKETMQ, "Remoting client, sends", "Remoting 客户端，发送"),
            new Headline(
                    ComparisonWorkload.CONSUME_REMOTING,
                    ROCKETMQ,
                    "Remoting client, send and consume",
                    "Remoting 客户端，发送并消费"),
            new Headline(
                    ComparisonWorkload.CONSUME_GRPC,
                    ROCKETMQ_PROXY,
                    "gRPC client, send and consume",
                    "gRPC 客户端，发送并消费"));

    private final ComparisonResults results;
    private final DocumentationLanguage language;

    PublishedTables(ComparisonResults results, DocumentationLanguage language) {
        this.results = results;
        this.language = language;
    }

    /** Returns each row with the number of its setup, then the machines of the setups, and then the names of the omitted rows. */
    String formatBenchmarkTable() {
        StringBuilder text = new StringBuilder(formatHeader(append(
                new ComparisonTables(results, language).summaryLabels(), language.selectTranslation("Setup", "环境"))));
        List<String> setups = new ArrayList<>();
        Map<String, List<String>> setupNumbersByMachine = new LinkedHashMap<>();
        StringBuilder omitted = new StringBuilder();
        for (ComparisonRow row : results.rows()) {
            ComparisonTables tables = tablesOf(row);
            if (!row.isPublished()) {
                omitted.append(format("- %s (%s)\n", tables.title(row.workload()), tables.displayName(row.other())));
                continue;
            }
            String setup = tables.describeSetup();
            if (!setups.contains(setup)) {
                setups.add(setup);
                setupNumbersByMachine
                        .computeIfAbsent(tables.describeMachine(), _ -> new ArrayList<>())
                        .add(Integer.toString(setups.size()));
            }
            List<String> metrics = row.workload().summaryMetrics();
            for (String metric : metrics) {
                List<String> cells = new ArrayList<>(tables.summaryCells(row.workload(), row.other(), metric));
                if (!metric.equals(metrics.get(0))) {
                    cells.set(0, ""); // The line above names the workload.
                }
                text.append(formatRow(append(cells, Integer.toString(setups.indexOf(setup) + 1))));
            }
        }
        text.append('\n');
        setupNumbersByMachine.forEach((machine, numbers) -> text.append(format(
                language.selectTranslation("- Setup %s: %s.\n", "- 环境 %s：%s。\n"),
                String.join(language.selectTranslation(", ", "、"), numbers),
                machine)));
        if (!omitted.isEmpty()) {
            text.append(language.selectTranslation(
                            "\nThese rows are omitted because of a [trend](#method) or an incomplete warm-up:\n\n",
                            "\n以下各行的轮次呈现[趋势](#测量方法)，或预热未完成，因此省略：\n\n"))
                    .append(omitted);
        }
        return text.toString();
    }

    /** Returns the main comparisons, each with its result in words, and a line that names each machine once. */
    String formatReadmeTable() {
        StringBuilder text = new StringBuilder(formatHeader(List.of(
                language.selectTranslation("Compared with", "对比对象"),
                language.selectTranslation("Workload, 1 KiB", "负载，1 KiB"),
                language.selectTranslation("Argosy's result", "Argosy 的结果"),
                language.selectTranslation("Medians, Argosy first", "中位数（Argosy 在前）"))));
        Set<String> machines = new LinkedHashSet<>();
        for (Headline headline : HEADLINES) {
            results.row(headline.workload, headline.other)
                    .filter(ComparisonRow::isPublished)
                    .ifPresent(row -> {
                        text.append(
                                formatReadmeRow(language.selectTranslation(headline.english, headline.chinese), row));
                        machines.add(tablesOf(row).describeMachine());
                    });
        }
        return text
                + format(
                        language.selectTranslation(
                                "\n`scripts/bench-compare.sh` ran three replicas of each system on one machine: %s.\n",
                                "\n`scripts/bench-compare.sh` 在同一台机器上为每个系统运行三个副本：%s。\n"),
                        String.join("; ", machines));
    }

    private String formatReadmeRow(String title, ComparisonRow row) {
        ComparisonWorkload workload = row.workload();
        String metric = workload.summaryMetrics().get(0);
        MedianAndRange ours =
                row.results().medianAndRange(workload, ARGOSY, metric).orElseThrow();
        MedianAndRange theirs =
                row.results().medianAndRange(workload, row.other(), metric).orElseThrow();
        boolean isLatency = metric.equals(ComparisonMetricNames.P99);
        String medians = format(
                isLatency
                        ? language.selectTranslation("p99 of %s and %s ms", "p99 为 %s 与 %s ms")
                        : language.selectTranslation("%s and %s messages/s", "每秒 %s 与 %s 条"),
                formatNumber(metric, ours.median()),
                formatNumber(metric, theirs.median()));
        ComparisonTables tables = tablesOf(row);
        String result = describeDifference(ours, theirs, isLatency)
                + tables.formatFailedSends(workload, ARGOSY)
                + tables.formatCaveats(workload, ARGOSY, row.other());
        return formatRow(List.of(tables.displayName(row.other()), title, result, medians));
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

    private ComparisonTables tablesOf(ComparisonRow row) {
        return new ComparisonTables(row.results(), language);
    }

    private static List<String> append(List<String> cells, String last) {
        return Stream.concat(cells.stream(), Stream.of(last)).toList();
    }
}
