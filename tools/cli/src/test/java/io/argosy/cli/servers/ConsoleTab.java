package io.argosy.cli.servers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.format.JsonDocuments;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLDecoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Sends requests as the console's scripts do, through a proxy that reports another host. */
final class ConsoleTab {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private final int port;
    private final Consumer<String> responses;
    volatile String cookie = "";
    volatile String key = "login";

    /** @param responses receives the headers and the body of each response */
    ConsoleTab(int port, Consumer<String> responses) {
        this.port = port;
        this.responses = responses;
    }

    /** Opens the provider's login page, and returns the query with which it redirects. */
    static Map<String, String> approve(JsonNode started) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(started.path("url").asText()));
        return queryOf(HTTP.send(request.build(), BodyHandlers.discarding())
                .headers()
                .firstValue("location")
                .orElseThrow());
    }

    static Map<String, String> queryOf(String url) {
        Map<String, String> query = new HashMap<>();
        for (String pair : URI.create(url).getRawQuery().split("&", -1)) {
            String[] parts = pair.split("=", 2);
            query.put(parts[0], URLDecoder.decode(parts[1], UTF_8));
        }
        return query;
    }

    JsonNode start() throws IOException {
        return post("start-company-login", Map.of());
    }

    JsonNode finish(JsonNode started, Map<String, String> query) throws IOException {
        return post("finish-company-login", Map.of("pending", started.path("pending"), "query", query));
    }

    JsonNode logIn() throws Exception {
        JsonNode started = start();
        return finish(started, approve(started));
    }

    List<String> topics() {
        return await().until(() -> get("topics").path("items").findValuesAsText("name"), names -> !names.isEmpty());
    }

    JsonNode get(String path) {
        return send(path, HttpRequest.newBuilder());
    }

    JsonNode post(String path, Map<String, ?> body) throws IOException {
        String json = JsonDocuments.MAPPER.writeValueAsString(body);
        return send(path, HttpRequest.newBuilder().POST(BodyPublishers.ofString(json)));
    }

    private JsonNode send(String path, HttpRequest.Builder request) {
        request.uri(URI.create("http://127.0.0.1:" + port + "/other/api/" + path))
                .headers("X-Argosy-Console", key, "Cookie", cookie, "X-Forwarded-Host", "other.example");
        HttpResponse<String> response =
                HTTP.sendAsync(request.build(), BodyHandlers.ofString()).join();
        responses.accept(response.headers().map() + response.body());
        response.headers().firstValue("set-cookie").ifPresent(set -> cookie = set.replaceFirst(";.*", ""));
        try {
            JsonNode json = JsonDocuments.MAPPER.readTree(response.body());
            if (json.has("key")) {
                key = json.path("key").asText();
            }
            return json;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
