package io.argosy.benchmarks;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Scrapes the Prometheus metrics of a local replica, and sums the series of each metric across their labels. */
public final class ReplicaMetricsScraper {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Pattern METRIC_NAME_END = Pattern.compile("[{ ]");
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private ReplicaMetricsScraper() {}

    public static Map<String, Double> read(String port) throws IOException, InterruptedException {
        return parse(get(port, "/metrics"));
    }

    /** Returns the body of the replica's {@code /readyz}, or empty if the replica does not listen yet. */
    public static Optional<String> readiness(String port) throws IOException, InterruptedException {
        try {
            return Optional.of(get(port, "/readyz"));
        } catch (ConnectException starting) {
            return Optional.empty();
        }
    }

    private static String get(String port, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .timeout(TIMEOUT)
                .build();
        return CLIENT.send(request, BodyHandlers.ofString()).body();
    }

    static Map<String, Double> parse(String text) {
        Map<String, Double> metrics = new HashMap<>();
        text.lines().filter(line -> !line.startsWith("#") && !line.isBlank()).forEach(line -> {
            String name = METRIC_NAME_END.split(line, 2)[0];
            metrics.merge(name, Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)), Double::sum);
        });
        return metrics;
    }
}
