package io.argosy.broker;

import io.argosy.server.config.HostPort;
import io.argosy.server.ops.MetricCatalog;
import io.argosy.server.ops.MetricCatalog.Metric;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A response of {@code /metrics}. */
record ServedMetrics(List<Sample> samples) {

    private static final Pattern SAMPLE_LINE_PATTERN = Pattern.compile("([a-z_]+)(?:\\{(.*)})? (\\S+)");
    private static final Pattern LABEL_PATTERN = Pattern.compile("([a-z_]+)=\"(?:[^\"\\\\]|\\\\.)*\"");

    record Sample(String name, Set<String> labels, double value) {}

    static String scrape(HostPort opsPort) throws IOException, InterruptedException {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://" + opsPort + "/metrics"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body();
    }

    static ServedMetrics of(String text) {
        return new ServedMetrics(text.lines()
                .map(SAMPLE_LINE_PATTERN::matcher)
                .filter(Matcher::matches)
                .map(line -> new Sample(
                        line.group(1),
                        LABEL_PATTERN
                                .matcher(Optional.ofNullable(line.group(2)).orElse(""))
                                .results()
                                .map(label -> label.group(1))
                                .collect(Collectors.toSet()),
                        Double.parseDouble(line.group(3))))
                .toList());
    }

    /** The label names of each metric in {@link MetricCatalog}. */
    static Map<String, Set<String>> documentedLabels() {
        return MetricCatalog.all().stream()
                .collect(Collectors.toMap(Metric::name, metric -> Set.copyOf(metric.labels())));
    }

    /** Of a metric, or of a histogram; empty if it is not served. */
    Optional<Set<String>> labels(String metric) {
        return samples.stream()
                .filter(sample -> sample.name.equals(metric) || sample.name.equals(metric + "_count"))
                .map(Sample::labels)
                .findFirst();
    }

    List<Double> values(String metric) {
        return samples.stream()
                .filter(sample -> sample.name.equals(metric))
                .map(Sample::value)
                .toList();
    }
}
