package io.argosy.broker;

import io.argosy.broker.metrics.AlertRules;
import io.argosy.server.config.HostPort;
import io.argosy.server.ops.MetricCatalog;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Metric samples as Prometheus would store them. The test triggers each one, and they count as 15 seconds apart. */
final class RecordedSeries {

    static final int INTERVAL_SECONDS = 15;

    private static final Pattern SAMPLE_LINE_PATTERN = Pattern.compile("(argosy_[a-z_]+)(?:\\{(.*)})? (\\S+)");

    private final HttpClient http = HttpClient.newHttpClient();
    private final Map<String, List<String>> series = new TreeMap<>();
    private int sampleCount;

    /** Asks each port once. A process that does not answer has only the sample "up", as with Prometheus. */
    void scrape(Map<String, HostPort> opsPorts) throws InterruptedException {
        for (Map.Entry<String, HostPort> process : opsPorts.entrySet()) {
            String target = "job=\"argosy\",instance=\"" + process.getKey() + "\"";
            try {
                HttpResponse<String> response = http.send(
                        HttpRequest.newBuilder(URI.create("http://" + process.getValue() + "/metrics"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
                add("up{" + target + "}", "1");
                response.body()
                        .lines()
                        .map(SAMPLE_LINE_PATTERN::matcher)
                        .filter(Matcher::matches)
                        .forEach(line -> {
                            String labels = line.group(2) == null ? "" : "," + line.group(2);
                            add(line.group(1) + "{" + target + labels + "}", toPlainDecimal(line.group(3)));
                        });
            } catch (IOException e) {
                add("up{" + target + "}", "0");
            }
        }
        sampleCount++;
    }

    /** Without an exponent, which the notation of the rule tests lacks. */
    private static String toPlainDecimal(String value) {
        return value.equals("NaN") ? value : new BigDecimal(value).toPlainString();
    }

    private void add(String name, String value) {
        List<String> values = series.computeIfAbsent(name, _ -> new ArrayList<>());
        while (values.size() < sampleCount) {
            values.add("_");
        }
        values.add(value);
    }

    /** The time of the last sample. */
    int lastSampleSeconds() {
        return (sampleCount - 1) * INTERVAL_SECONDS;
    }

    /** That each query of a dashboard finds something, for metrics that were served. */
    String dashboardQueryTestsYaml(int seconds) {
        return MetricCatalog.all().stream()
                .filter(metric -> series.keySet().stream()
                        .anyMatch(name ->
                                name.startsWith(metric.name() + "{") || name.startsWith(metric.name() + "_bucket{")))
                .map(metric -> "      - expr: 'count(" + metric.toPromQlQuery("job=~\"argosy.*\"", "1m")
                        + ") > bool 0'\n" + "        eval_time: " + seconds
                        + "s\n        exp_samples: [{labels: \"{}\", value: 1}]\n")
                .collect(Collectors.joining());
    }

    /** The part {@code input_series} of a test of rules. */
    String toYaml() {
        return series.entrySet().stream()
                .map(entry -> "      - series: '" + entry.getKey() + "'\n        values: '"
                        + String.join(" ", entry.getValue()) + "'\n")
                .collect(Collectors.joining());
    }

    /** The alerts that come at a time, each with its labels and its text as JSON; no other one may. */
    static String expectedAlertsYaml(int seconds, Map<String, String> alerts) throws IOException {
        StringBuilder text = new StringBuilder();
        for (AlertRules.Rule rule : AlertRules.all()) {
            text.append("      - alertname: " + rule.alert() + "\n        eval_time: " + seconds
                    + "s\n        exp_alerts: [" + alerts.getOrDefault(rule.alert(), "") + "]\n");
        }
        return text.toString();
    }
}
