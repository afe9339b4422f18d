package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.ComparisonTables.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.benchmarks.MedianAndRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The results of {@code scripts/bench-hosts.sh}. A row consists of the rounds of the latest run with its parameters. */
record HostsTables(Map<List<String>, List<JsonNode>> rows) {
    private static final int CPU_PERCENT_MAX = 85;

    static HostsTables read(Path... files) throws IOException {
        Map<List<String>, List<JsonNode>> rows = new LinkedHashMap<>();
        var mapper = new ObjectMapper();
        for (Path file : Stream.of(files).filter(Files::exists).toList()) {
            for (String json : Files.readAllLines(file)) {
                JsonNode line = mapper.readTree(json);
                var key = texts(line, "setup", "client", "groups", "mbit", "experiment");
                if (line.path("round").asInt() == 1) {
                    rows.remove(key);
                }
                rows.computeIfAbsent(key, unused -> new ArrayList<>()).add(line);
            }
        }
        return new HostsTables(rows);
    }

    Stream<JsonNode> lines() {
        return rows.values().stream().flatMap(List::stream);
    }

    String formatTable(DocumentationLanguage language) {
        String labels = language.selectTranslation(
                "Setup;Client;Consumer groups;Link, Mbit/s;Messages/s;Limit;Ratio;Mbit/s in/out of each host;Machine's CPU;Servers' CPU µs/message;MiB per host;p50, ms",
                "部署;客户端;消费组数;链路，Mbit/s;消息数/秒;上限;比值;各主机入/出 Mbit/s;整机 CPU;服务端 CPU µs/消息;每台主机 MiB;p50，ms");
        var text = new StringBuilder(ComparisonTables.formatHeader(List.of(labels.split(";", -1))));
        rows.values().forEach(rounds -> text.append(formatRounds(rounds, formatRatio(rounds))));
        String setup = language.selectTranslation("- Commit `%s`, %s, %s cores.\n", "- 提交 `%s`，%s，%s 核。\n");
        text.append('\n');
        lines().map(line -> format(
                        setup, texts(line, "commit", "processor", "cores").toArray()))
                .distinct()
                .forEach(text::append);
        return text.toString();
    }

    /** Returns the rows that compare one and three broker groups with Kafka, with the same client and link speed. */
    String formatReadmeTable(DocumentationLanguage language) {
        var text = new StringBuilder(ComparisonTables.formatHeader(List.of(
                language.selectTranslation("Three hosts, 10 Mbit/s each", "三台主机，每台 10 Mbit/s"),
                language.selectTranslation("Share of Kafka's rate", "与 Kafka 速率之比"),
                language.selectTranslation("Medians, Argosy first", "中位数（Argosy 在前）"))));
        List<JsonNode> kafka = rows.getOrDefault(List.of("kafka", "kafka", "3", "10", ""), List.of());
        for (int groups : List.of(1, 3)) {
            List<JsonNode> argosy = rows.getOrDefault(List.of("groups-" + groups, "kafka", "3", "10", ""), List.of());
            if (!argosy.isEmpty() && !kafka.isEmpty()) {
                double ours = median(argosy, "/messagesPerSecond");
                double theirs = median(kafka, "/messagesPerSecond");
                text.append(ComparisonTables.formatRow(List.of(
                        groups == 1
                                ? language.selectTranslation("One broker group (the default)", "一个 Broker 组（默认）")
                                : language.selectTranslation("Three broker groups", "三个 Broker 组"),
                        format("**%.1f**%s%s", ours / theirs, marks(argosy), marks(kafka)),
                        format(
                                language.selectTranslation("%,.0f and %,.0f messages/s", "每秒 %,.0f 与 %,.0f 条"),
                                ours,
                                theirs))));
            }
        }
        return text.toString();
    }

    private String formatRatio(List<JsonNode> rounds) {
        List<String> key = texts(rounds.get(0), "against", "againstClient", "groups", "mbit", "experiment");
        List<String> withoutExperiment =
                Stream.concat(key.stream().limit(4), Stream.of("")).toList();
        List<JsonNode> other = rows.getOrDefault(key, rows.getOrDefault(withoutExperiment, List.of()));
        if (other.isEmpty()) {
            return "";
        }
        double ratio = median(rounds, "/messagesPerSecond") / median(other, "/messagesPerSecond");
        return format("%.2f × `%s`%s", ratio, key.get(0), marks(other));
    }

    static String formatRounds(List<JsonNode> rounds, String ratio) {
        JsonNode first = rounds.get(0);
        List<String> links = new ArrayList<>();
        for (int i = 0; i < first.path("mbitInOut").size(); i += 2) {
            links.add(format("%.1f/%.1f", median(rounds, "/mbitInOut/" + i), median(rounds, "/mbitInOut/" + (i + 1))));
        }
        MedianAndRange rate = range(rounds, "/messagesPerSecond");
        return ComparisonTables.formatRow(List.of(
                format(
                        "`%s%s` | %s | %s | %s",
                        texts(first, "setup", "experiment", "client", "groups", "mbit")
                                .toArray()),
                format("%,.0f (%,.0f–%,.0f)%s", rate.median(), rate.min(), rate.max(), marks(rounds)),
                format("%,.0f | %s | %s", median(rounds, "/limit"), ratio, String.join(" ", links)),
                format("%.0f%% | %,.0f", median(rounds, "/cpuPercent"), median(rounds, "/serverCpuMicros")),
                format("%,.0f", median(rounds, "/residentMiB")),
                first.has("p50Millis") ? format("%.1f", median(rounds, "/p50Millis")) : ""));
    }

    private static String marks(List<JsonNode> rounds) {
        return (median(rounds, "/cpuPercent") > CPU_PERCENT_MAX ? " †" : "")
                + (range(rounds, "/failures").max() > 0 ? " ‡" : "");
    }

    private static double median(List<JsonNode> rounds, String pointer) {
        return range(rounds, pointer).median();
    }

    private static MedianAndRange range(List<JsonNode> rounds, String pointer) {
        return MedianAndRange.of(
                rounds.stream().map(line -> line.at(pointer).asDouble()).toList());
    }

    private static List<String> texts(JsonNode line, String... fields) {
        return Stream.of(fields).map(field -> line.path(field).asText()).toList();
    }
}
