package io.argosy.cli.config;

import static io.argosy.cli.config.TopicCase.BROKER_GROUP;
import static io.argosy.cli.config.TopicCase.GROUPS;
import static io.argosy.cli.config.TopicCase.PIN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.UserCredential;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.Run;
import io.argosy.cli.TopicCluster;
import io.argosy.console.ConsoleBackend;
import io.argosy.console.WebConsoleServer;
import io.argosy.server.ops.HttpServerFactory;
import io.argosy.wire.topic.SettingType;
import io.argosy.wire.topic.TopicSetting;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The tools that take the CLI's commands: the CLI itself, {@code argosy apply} and the console. */
final class CommandTools {

    private CommandTools() {}

    /** Runs {@code topic create}, {@code topic alter} or {@code topic spread}. */
    record Cli(TopicCluster cluster) implements TopicTool {
        @Override
        public String name() {
            return "CLI";
        }

        @Override
        public Optional<Response> run(TopicCase change, String topic, boolean dryRun) {
            return commandOf(change, topic, dryRun)
                    .map(words -> cluster.run(words.toArray(String[]::new)))
                    .map(run -> Response.ofCommand(run.exitCode(), run.err()));
        }
    }

    record Apply(TopicCluster cluster, Path directory) implements TopicTool {
        @Override
        public String name() {
            return "apply";
        }

        @Override
        public Optional<Response> run(TopicCase change, String topic, boolean dryRun) throws IOException {
            // JSON is also YAML.
            String content = JsonDocuments.MAPPER.writeValueAsString(Map.of("topics", Map.of(topic, change.wanted())));
            Path file = Files.writeString(directory.resolve(topic + ".yaml"), content);
            Run run = cluster.run(dryRun ? "apply --dry-run" : "apply", "--file", file.toString());
            return Optional.of(Response.ofCommand(run.exitCode(), run.err().replace(file.toString(), "FILE")));
        }
    }

    /** Sends the requests of the console's buttons to its HTTP API. */
    static final class Console implements TopicTool, AutoCloseable {
        private static final int NOT_OFFERED = 403;

        private final HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        private final WebConsoleServer server;

        Console(TopicCluster cluster) throws IOException {
            var config = ClusterConnectionConfig.local(cluster.nameServerAddress(), cluster.secretFile());
            server = WebConsoleServer.start(
                    HttpServerFactory.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), "console"),
                    ConsoleBackend.of(config),
                    (user, secret) -> ConsoleBackend.of(config.asUser(new UserCredential(user, secret))),
                    Optional.empty(),
                    InstantSource.system(),
                    new SecureRandom());
        }

        void awaitConnected() {
            await().until(() -> post(List.of("topic", "create")).statusCode() == 200);
        }

        @Override
        public String name() {
            return "console";
        }

        @Override
        public Optional<Response> run(TopicCase change, String topic, boolean dryRun) throws Exception {
            Optional<List<String>> words = commandOf(change, topic, dryRun);
            if (words.isEmpty()) {
                return Optional.empty();
            }
            HttpResponse<String> response = post(words.get());
            if (response.statusCode() == NOT_OFFERED) {
                return Optional.empty();
            }
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
            JsonNode result = JsonDocuments.MAPPER.readTree(response.body());
            return Optional.of(Response.ofCommand(
                    result.path("exitCode").asInt(), result.path("err").asText()));
        }

        private HttpResponse<String> post(List<String> words) throws IOException, InterruptedException {
            URI page = URI.create(server.address("127.0.0.1"));
            var request = HttpRequest.newBuilder(page.resolve("/api/run"))
                    .header("X-Argosy-Console", page.getQuery().substring("token=".length()))
                    .POST(BodyPublishers.ofString(JsonDocuments.MAPPER.writeValueAsString(Map.of("words", words))));
            return http.send(request.build(), BodyHandlers.ofString());
        }

        @Override
        public void close() {
            server.close();
        }
    }

    private static Optional<List<String>> commandOf(TopicCase change, String topic, boolean dryRun) {
        if (change.isCreation() && (dryRun || !isSetAtCreation(change))) {
            return Optional.empty();
        }
        // A file lists the hosts. The option --broker-group lists the broker groups among which --groups chooses.
        if (change.isCreation()
                && change.wanted().getOrDefault(BROKER_GROUP, "").contains(",")
                && change.wanted().getOrDefault(GROUPS, "").equals("1")) {
            return Optional.empty();
        }
        List<String> words = new ArrayList<>();
        if (change.isCreation()) {
            words.addAll(List.of("topic", "create", topic));
            change.wanted().forEach((key, value) -> words.add(optionOf(key, value)));
            words.remove("--unpin");
        } else if (!change.wanted().containsKey(GROUPS) && !change.wanted().containsKey(BROKER_GROUP)) {
            words.addAll(List.of("topic", "alter", topic));
            change.wanted().forEach((key, value) -> words.add(optionOf(key, value)));
        } else if (wantsAllBrokerGroups(change)) {
            words.addAll(List.of("topic", "spread", topic));
        } else {
            return Optional.empty();
        }
        if (dryRun) {
            words.add("--dry-run");
        }
        return Optional.of(words);
    }

    private static boolean isSetAtCreation(TopicCase change) {
        return change.wanted().keySet().stream()
                .flatMap(key -> TopicCase.settingOf(key).stream())
                .allMatch(TopicSetting::isSetAtCreation);
    }

    private static boolean wantsAllBrokerGroups(TopicCase change) {
        List<String> all = TopicCase.firstBrokerGroups(change.brokerGroups());
        return change.wanted().equals(Map.of(GROUPS, Integer.toString(all.size())))
                || change.wanted().equals(Map.of(BROKER_GROUP, String.join(",", all)));
    }

    static String optionOf(String key, String value) {
        boolean isFlag = key.equals(PIN)
                || TopicCase.settingOf(key)
                        .map(setting -> setting.type().kind() == SettingType.Kind.FLAG)
                        .orElse(false);
        if (isFlag && value.equals("true")) {
            return "--" + key;
        }
        if (isFlag && value.equals("false")) {
            return key.equals(PIN) ? "--unpin" : "--no-" + key;
        }
        return "--" + key + "=" + value;
    }
}
