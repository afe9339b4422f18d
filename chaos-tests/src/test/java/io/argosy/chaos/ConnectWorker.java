package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.wire.testing.FreePort;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;

/** A distributed Kafka Connect worker. All settings that concern the broker have their defaults. */
final class ConnectWorker implements AutoCloseable {
    private static final String SETTINGS = """
            bootstrap.servers=%1$s
            group.id=%2$s
            config.storage.topic=%2$s-configs
            offset.storage.topic=%2$s-offsets
            status.storage.topic=%2$s-statuses
            listeners=http://127.0.0.1:%3$s
            plugin.discovery=service_load
            """;

    private final int port = FreePort.address().getPort();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final String name;
    private final Path settingsFile;
    private BackgroundProgram program;
    private int starts;

    /** @param settings further lines of the worker's properties, which must name the converters */
    ConnectWorker(String name, String servers, Path directory, String settings) throws IOException {
        this.name = name;
        settingsFile = Files.writeString(
                directory.resolve("worker.properties"), SETTINGS.formatted(servers, name, port) + settings);
        program = launch();
    }

    private BackgroundProgram launch() throws IOException {
        starts++;
        return new BackgroundProgram(name + "-" + starts, KafkaPrograms.connectDistributed(), settingsFile.toString());
    }

    List<String> internalTopics() {
        return List.of(name + "-configs", name + "-offsets", name + "-statuses");
    }

    /** Creates a connector, or changes its settings. */
    void configure(String connector, Map<String, String> settings) throws IOException {
        HttpRequest request = request(connector + "/config")
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString(new ObjectMapper().writeValueAsString(settings)))
                .build();
        awaitAsserted(() -> send(request));
    }

    /** Returns a resource of the REST API below {@code /connectors}. */
    String get(String path) throws IOException, InterruptedException {
        return send(request(path).build());
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/connectors/" + path));
    }

    private String send(HttpRequest request) throws IOException, InterruptedException {
        assertThat(TestCluster.isListening(port)).as("the worker listens").isTrue();
        HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
        return response.body();
    }

    void awaitAsserted(ThrowingRunnable assertion) {
        program.awaitAsserted(assertion);
    }

    void stop() {
        program.stop();
    }

    void startAgain() throws IOException {
        program = launch();
    }

    @Override
    public void close() {
        program.close();
    }
}
