package io.argosy.cli.monitoring;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.server.ops.MetricCatalog.Metric;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Generates the Grafana dashboard: the key charts, followed by collapsed rows with a chart for every metric. */
final class GrafanaDashboardGenerator {

    private static final int WIDTH = 24;
    private static final int PANEL_WIDTH = 8;
    private static final int PANEL_HEIGHT = 7;
    private static final String RATE_WINDOW = "$__rate_interval";

    /** The metrics whose charts are always visible at the top. */
    private static final List<String> ALWAYS_VISIBLE_METRICS = List.of(
            "argosy_publish_total",
            "argosy_deliver_total",
            "argosy_call_latency_seconds",
            "argosy_group_lag_messages",
            "argosy_group_lag_seconds",
            "argosy_group_dead_letters_total",
            "argosy_raft_leader",
            "argosy_log_fsync_seconds",
            "argosy_disk_free_ratio");

    /** The metric name prefixes of each dashboard row, by row title. The last row takes all remaining metrics. */
    private static final Map<String, List<String>> PREFIXES_BY_ROW = new LinkedHashMap<>();

    static {
        PREFIXES_BY_ROW.put("Consumer groups", List.of("argosy_group_"));
        PREFIXES_BY_ROW.put(
                "Messages",
                List.of(
                        "argosy_publish_",
                        "argosy_deliver_",
                        "argosy_call_",
                        "argosy_refused_",
                        "argosy_produce_",
                        "argosy_fetch_",
                        "argosy_topics_",
                        "argosy_waiting_",
                        "argosy_transactions_"));
        PREFIXES_BY_ROW.put(
                "Replicas",
                List.of(
                        "argosy_replica_",
                        "argosy_raft_",
                        "argosy_feature_",
                        "argosy_clock_",
                        "argosy_registration_",
                        "argosy_namesrv_"));
        PREFIXES_BY_ROW.put(
                "Disks",
                List.of(
                        "argosy_log_",
                        "argosy_history_",
                        "argosy_retained_",
                        "argosy_retention_",
                        "argosy_scrub_",
                        "argosy_disk_"));
        PREFIXES_BY_ROW.put("Topics", List.of("argosy_topic_", "argosy_reserve_"));
        PREFIXES_BY_ROW.put("Backup and offloading", List.of("argosy_backup_", "argosy_standby_", "argosy_offload_"));
        PREFIXES_BY_ROW.put("Processes", List.of(""));
    }

    private final List<Metric> metrics;
    private final String job;
    private int nextPanelId = 1;
    private int gridY;

    /** @param job a regular expression for the Prometheus job name; must not contain quotes */
    GrafanaDashboardGenerator(List<Metric> metrics, String job) {
        this.metrics = metrics;
        this.job = job;
    }

    String json() {
        ObjectNode dashboard = JsonDocuments.newObject()
                .put("title", "Argosy")
                .put("uid", "argosy")
                .put("schemaVersion", 39)
                .put("editable", true)
                .put("refresh", "30s");
        dashboard.putArray("tags").add("argosy");
        dashboard.putObject("time").put("from", "now-3h").put("to", "now");
        ArrayNode variables = dashboard.putObject("templating").putArray("list");
        variables
                .addObject()
                .put("name", "datasource")
                .put("label", "Prometheus")
                .put("type", "datasource")
                .put("query", "prometheus");
        ArrayNode panels = dashboard.putArray("panels");
        addPanels(
                ALWAYS_VISIBLE_METRICS.stream()
                        .flatMap(name ->
                                metrics.stream().filter(metric -> metric.name().equals(name)))
                        .toList(),
                panels);
        Map<String, List<Metric>> rows =
                metrics.stream().collect(Collectors.groupingBy(GrafanaDashboardGenerator::rowOf));
        PREFIXES_BY_ROW.keySet().forEach(title -> {
            ObjectNode row = panels.addObject()
                    .put("id", nextPanelId++)
                    .put("type", "row")
                    .put("title", title)
                    .put("collapsed", true);
            setGridPosition(row, 0, WIDTH, 1);
            gridY++;
            addPanels(rows.getOrDefault(title, List.of()), row.putArray("panels"));
        });
        return dashboard.toPrettyString();
    }

    private static String rowOf(Metric metric) {
        return PREFIXES_BY_ROW.entrySet().stream()
                .filter(row -> row.getValue().stream().anyMatch(metric.name()::startsWith))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Adds one chart per metric to the dashboard. A metric named {@code X_max} is the limit of metric {@code X}, and is
     * drawn in the chart of {@code X}.
     */
    private void addPanels(List<Metric> charts, ArrayNode panels) {
        int x = 0;
        for (Metric metric : charts) {
            if (metrics.stream().anyMatch(other -> metric.name().equals(other.name() + "_max"))) {
                continue;
            }
            ObjectNode panel = panels.addObject()
                    .put("id", nextPanelId++)
                    .put("type", "timeseries")
                    .put("title", title(metric))
                    .put("description", metric.description());
            setGridPosition(panel, x, PANEL_WIDTH, PANEL_HEIGHT);
            setDataSource(panel);
            panel.putObject("fieldConfig")
                    .putObject("defaults")
                    .put("unit", metric.unit())
                    .put("min", metric.name().contains("ahead") ? null : 0);
            panel.putObject("options").putObject("tooltip").put("mode", "multi").put("sort", "desc");
            ArrayNode targets = panel.putArray("targets");
            addQueryTarget(targets, metric);
            metrics.stream()
                    .filter(limit -> limit.name().equals(metric.name() + "_max"))
                    .forEach(limit -> addQueryTarget(targets, limit));
            x += PANEL_WIDTH;
            if (x >= WIDTH) {
                x = 0;
                gridY += PANEL_HEIGHT;
            }
        }
        gridY += x > 0 ? PANEL_HEIGHT : 0;
    }

    private void setGridPosition(ObjectNode panel, int x, int width, int height) {
        panel.putObject("gridPos").put("x", x).put("y", gridY).put("w", width).put("h", height);
    }

    private static void setDataSource(ObjectNode node) {
        node.putObject("datasource").put("type", "prometheus").put("uid", "${datasource}");
    }

    private void addQueryTarget(ArrayNode targets, Metric metric) {
        List<String> labels = new ArrayList<>(metric.labels());
        // Grafana leaves this empty for the series of a whole process, and for those from a replica's own port.
        if (!labels.contains("broker_group")) {
            labels.add(0, "broker_group");
        }
        if (!metric.isPerConsumerGroup()) {
            labels.add(0, "instance");
        }
        String legend = labels.stream().map(label -> "{{" + label + "}}").collect(Collectors.joining(" "));
        ObjectNode target = targets.addObject()
                .put("refId", String.valueOf((char) ('A' + targets.size() - 1)))
                .put("expr", metric.toPromQlQuery("job=~\"" + job + "\"", RATE_WINDOW))
                .put("legendFormat", legend + (metric.name().endsWith("_max") ? " limit" : ""));
        setDataSource(target);
    }

    /** Derives a panel title from the metric's name and type. */
    private static String title(Metric metric) {
        return metric.name()
                        .replaceFirst("^argosy_", "")
                        .replaceFirst("_total$", "")
                        .replace('_', ' ')
                + switch (metric.kind()) {
                    case COUNTER -> ", per second";
                    case HISTOGRAM -> ", 99 %";
                    case GAUGE -> "";
                };
    }
}
