package io.argosy.benchmarks.harness;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.chaos.failover.ClientFamily;
import io.argosy.chaos.failover.MeasuredClient;
import io.argosy.chaos.failover.ReplicaFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Formats the results of {@code scripts/bench-failover.sh} as Markdown. */
final class FailoverTables {

    private final List<JsonNode> lines;
    private final DocumentationLanguage language;
    private final StringBuilder text = new StringBuilder();

    private FailoverTables(List<JsonNode> lines, DocumentationLanguage language) {
        this.lines = lines;
        this.language = language;
    }

    /** Reads a result file, and keeps the lines of the commit that each part measured last. */
    static List<JsonNode> read(Path file) throws IOException {
        List<JsonNode> lines = new ArrayList<>();
        Map<JsonNode, JsonNode> commitByPart = new HashMap<>();
        ObjectMapper mapper = new ObjectMapper();
        for (String json : Files.readAllLines(file)) {
            JsonNode line = mapper.readTree(json);
            lines.add(line);
            commitByPart.put(line.path("part"), line.path("commit"));
        }
        lines.removeIf(line -> !line.path("commit").equals(commitByPart.get(line.path("part"))));
        return lines;
    }

    static String format(List<JsonNode> lines, DocumentationLanguage language) {
        FailoverTables tables = new FailoverTables(lines, language);
        tables.addPauses("argosy", "Argosy");
        tables.addPauses("machines", tables.translate("three broker groups on three machines", "三台机器上的三个 Broker 组"));
        tables.addRocketMq();
        tables.addPauses("kafka", "Kafka");
        tables.addOverload();
        tables.addConnections();
        return tables.text.toString().strip() + "\n";
    }

    /** Results without a mode are from earlier versions, which ran RocketMQ in DLedger mode, and are omitted. */
    private void addRocketMq() {
        List<JsonNode> part = where(lines, "part", "rocketmq");
        if (part.stream().noneMatch(line -> line.path("mode").asText().equals("Controller"))) {
            return;
        }
        addPauses("rocketmq", translate("RocketMQ in Controller mode", "RocketMQ（Controller 模式）"));
        text.append(translate(
                "With RocketMQ's [sample settings](../../benchmarks/README.md#rocketmq-in-a-failover), a new leader"
                        + " acknowledges sends alone until a follower joins it. Argosy and Kafka require two replicas here.",
                "使用 RocketMQ 的[示例配置](../../../benchmarks/README.md#rocketmq-in-a-failover)时，"
                        + "新 Leader 在有 Follower 加入之前会独自确认发送。在这些测量中，Argosy 和 Kafka 始终要求两个副本。"));
        text.append("\n\n");
    }

    private void addPauses(String name, String system) {
        List<JsonNode> part = where(lines, "part", name);
        Map<String, List<JsonNode>> columns = new LinkedHashMap<>();
        for (ReplicaFailure failure : ReplicaFailure.values()) {
            List<JsonNode> trials = where(part, "failure", failure.name());
            if (!trials.isEmpty()) {
                columns.put(title(failure) + " (" + trials.size() + ")", trials);
            }
        }
        if (columns.isEmpty()) {
            return;
        }
        beginTable(
                translate("Pauses with ", "暂停时间：") + system,
                translate("Client | ", "客户端 | ") + String.join(" | ", columns.keySet()));
        for (MeasuredClient client : MeasuredClient.values()) {
            if (part.get(0).path("pauses").has(client.name())) {
                addRow(
                        title(client),
                        columns.values().stream()
                                .map(trials -> formatPauses(trials, client))
                                .collect(Collectors.joining(" | ")));
            }
        }
        text.append('\n').append(formatChecks(part));
        endTable(part);
    }

    private static String formatPauses(List<JsonNode> trials, MeasuredClient client) {
        long producerMillis = 0;
        long consumerMillis = 0;
        boolean recovered = true;
        for (JsonNode trial : trials) {
            for (String period : List.of("pauses", "repairPauses")) {
                JsonNode pauses = trial.path(period).path(client.name());
                producerMillis =
                        Math.max(producerMillis, pauses.path("producerMillis").asLong());
                consumerMillis =
                        Math.max(consumerMillis, pauses.path("consumerMillis").asLong());
            }
            for (JsonNode unrecovered : trial.path("unrecovered")) {
                recovered &= !unrecovered.asText().equals(client.name());
            }
        }
        return String.format(
                Locale.ROOT, "%.1f / %.1f%s", producerMillis / 1e3, consumerMillis / 1e3, recovered ? "" : " †");
    }

    private String formatChecks(List<JsonNode> part) {
        if (!part.get(part.size() - 1).has("checks")) {
            return translate("Loss and order were not checked.", "未检查丢失和顺序。");
        }
        return String.format(
                Locale.ROOT,
                translate(
                        "Delivered messages: %,d. Undelivered: %,d. Order violations: %,d.",
                        "已投递消息：%,d。未投递：%,d。顺序违规：%,d。"),
                total(part, "delivered"),
                total(part, "undelivered"),
                total(part, "orderViolations"));
    }

    private static long total(List<JsonNode> part, String count) {
        return part.stream()
                .flatMap(line -> line.path("checks").findValues(count).stream())
                .mapToLong(JsonNode::asLong)
                .sum();
    }

    private void addOverload() {
        List<JsonNode> part = where(lines, "part", "overload");
        if (part.isEmpty()) {
            return;
        }
        beginTable(
                translate("Goodput under overload", "过载时的有效吞吐量"),
                translate(
                        "Client | Sustainable sends/s | Offered | Goodput | Goodput recovers in | Latency recovers in",
                        "客户端 | 可持续速率，条/秒 | 施加的负载 | 有效吞吐量 | 吞吐量恢复用时 | 延迟恢复用时"));
        for (JsonNode run : part) {
            long sustainable = run.path("sustainable").asLong();
            addRow(
                    ClientFamily.valueOf(run.path("client").asText()).title(),
                    Long.toString(sustainable),
                    100 * run.path("offered").asLong() / sustainable + "%",
                    100 * run.path("goodput").asLong() / sustainable + "%",
                    formatRecovery(run.path("goodputRecoverySeconds")),
                    formatRecovery(run.path("latencyRecoverySeconds")));
        }
        endTable(part);
    }

    private String formatRecovery(JsonNode seconds) {
        return seconds.asInt() < 0 ? translate("Not recovered", "未恢复") : seconds.asInt() + " s";
    }

    private void addConnections() {
        List<JsonNode> part = where(lines, "part", "connections");
        if (part.isEmpty()) {
            return;
        }
        beginTable(
                translate("Leader kill with many clients", "大量客户端连接时终止 Leader"),
                translate("Clients | Fewest clients that sent again | Longest pause", "客户端数 | 恢复发送的最少客户端数 | 最长暂停"));
        part.stream()
                .collect(
                        Collectors.groupingBy(FailoverTables::describeClients, LinkedHashMap::new, Collectors.toList()))
                .forEach((clients, trials) -> {
                    long sent = trials.stream()
                            .mapToLong(run -> run.path("sent").asLong())
                            .min()
                            .orElseThrow();
                    double seconds = trials.stream()
                            .mapToDouble(run -> run.path("seconds").asDouble())
                            .max()
                            .orElseThrow();
                    addRow(clients, Long.toString(sent), seconds + " (" + trials.size() + ")");
                });
        endTable(part);
    }

    /** Returns the number of clients. Only a local report has the trials of a baseline, which are marked with its build. */
    private static String describeClients(JsonNode run) {
        String clients = run.path("clients").asText();
        if (run.path("build").equals(run.path("commit"))) {
            return clients;
        }
        return clients + " (`" + run.path("build").asText() + "`)";
    }

    private void beginTable(String heading, String header) {
        text.append("### ").append(heading).append("\n\n");
        addRow(header);
        text.append("|---".repeat(header.split("\\|", -1).length)).append("|\n");
    }

    private void addRow(String... cells) {
        text.append("| ").append(String.join(" | ", cells)).append(" |\n");
    }

    private void endTable(List<JsonNode> part) {
        JsonNode line = part.get(0);
        String source = translate(
                "`scripts/bench-failover.sh --parts %s` ran on %s.",
                "由 `scripts/bench-failover.sh --parts %s` 测得（%s）。");
        text.append('\n')
                .append(source.formatted(
                        line.path("part").asText(), line.path("machine").asText()))
                .append("\n\n");
    }

    private String title(ReplicaFailure failure) {
        return switch (failure) {
            case KILL_LEADER -> translate("Leader killed", "Leader 被终止");
            case KILL_FOLLOWER -> translate("Follower killed", "Follower 被终止");
            case FREEZE_LEADER -> translate("Leader frozen", "Leader 冻结");
            case FREEZE_FOLLOWER -> translate("Follower frozen", "Follower 冻结");
            case CUT_LEADER -> translate("Leader cut off", "Leader 失联");
            case CUT_FOLLOWER -> translate("Follower cut off", "Follower 失联");
            case KILL_MACHINE -> translate("Machine killed", "整台机器的进程被终止");
        };
    }

    private String title(MeasuredClient client) {
        return client.family().title()
                + (client.isOrdered() ? translate(", ordered", "，顺序") : "")
                + (client == MeasuredClient.KAFKA_SHARE ? translate(", share consumer", "，共享消费者") : "")
                + (client.isTuned() ? translate(", recommended setting", "，推荐设置") : "");
    }

    private String translate(String english, String chinese) {
        return language.selectTranslation(english, chinese);
    }

    private static List<JsonNode> where(List<JsonNode> lines, String field, String value) {
        return lines.stream()
                .filter(line -> line.path(field).asText().equals(value))
                .toList();
    }
}
