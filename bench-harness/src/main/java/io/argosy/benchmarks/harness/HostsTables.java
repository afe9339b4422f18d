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

    /** The rounds are too short to rank two rates that differ by less than this factor. */
    private static final double RANKABLE_RATIO_MIN = 1.15;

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
                rows.computeIfAbsent(key, _ -> new ArrayList<>()).add(line);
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
        String setup = language.selectTranslation("- Machine: %s, %s cores.\n", "- 机器：%s，%s 核。\n");
        text.append('\n');
        lines().map(line -> format(setup, texts(line, "processor", "cores").toArray()))
                .distinct()
                .forEach(text::append);
        return text.toString();
    }

    /** Returns sentences that compare one and three broker groups with Kafka, with the same client and link speed. */
    String formatReadmeSummary(DocumentationLanguage language) {
        List<JsonNode> kafka = readmeRounds("kafka", "3");
        List<JsonNode> oneGroup = readmeRounds("groups-1", "3");
        List<JsonNode> threeGroups = readmeRounds("groups-3", "3");
        if (kafka.isEmpty() || oneGroup.isEmpty() || threeGroups.isEmpty()) {
            return "";
        }
        return format(
                language.selectTranslation(
                        "One broker group reaches %s. Three reach %s, with %.1f times its CPU time and up to %.1f times its memory.\n",
                        "一个 Broker 组的速率%s。三个 Broker 组的速率%s，CPU 时间是它的 %.1f 倍，内存最多是它的 %.1f 倍。\n"),
                describeRate(oneGroup, kafka, language),
                describeRate(threeGroups, kafka, language),
                ratio(threeGroups, kafka, "/serverCpuMicros"),
                highestMemoryRatio());
    }

    /** The resident size grows while the JVM touches more of its heap, so the first row alone would understate it. */
    private double highestMemoryRatio() {
        double highest = 0;
        for (String consumerGroups : List.of("3", "1", "0")) {
            List<JsonNode> argosy = readmeRounds("groups-3", consumerGroups);
            List<JsonNode> kafka = readmeRounds("kafka", consumerGroups);
            if (!argosy.isEmpty() && !kafka.isEmpty()) {
                highest = Math.max(highest, ratio(argosy, kafka, "/residentMiB"));
            }
        }
        return highest;
    }

    private List<JsonNode> readmeRounds(String setup, String consumerGroups) {
        return rows.getOrDefault(List.of(setup, "kafka", consumerGroups, "10", ""), List.of());
    }

    private static String describeRate(List<JsonNode> argosy, List<JsonNode> kafka, DocumentationLanguage language) {
        double ratio = ratio(argosy, kafka, "/messagesPerSecond");
        String marks = marks(argosy) + marks(kafka);
        if (Math.max(ratio, 1 / ratio) < RANKABLE_RATIO_MIN) {
            return language.selectTranslation("about Kafka's rate", "与 Kafka 相当") + marks;
        }
        return format(language.selectTranslation("%.1f times Kafka's rate", "是 Kafka 的 %.1f 倍"), ratio) + marks;
    }

    private static double ratio(List<JsonNode> rounds, List<JsonNode> other, String pointer) {
        return median(rounds, pointer) / median(other, pointer);
    }

    private String formatRatio(List<JsonNode> rounds) {
        List<String> key = texts(rounds.get(0), "against", "againstClient", "groups", "mbit", "experiment");
        List<String> withoutExperiment =
                Stream.concat(key.stream().limit(4), Stream.of("")).toList();
        List<JsonNode> other = rows.getOrDefault(key, rows.getOrDefault(withoutExperiment, List.of()));
        if (other.isEmpty()) {
            return "";
        }
        return format("%.2f × `%s`%s", ratio(rounds, other, "/messagesPerSecond"), key.get(0), marks(other));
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
