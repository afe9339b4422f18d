package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.console.ClusterChangeRunner.ChangeOutput;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Sends the requests of browsers and of cross-site pages to a console with a scripted cluster. */
class WebConsoleServerTest {

    private static final String GROUPS_JSON = """
            {"items": [
              {"name": "billing", "brokerGroup": "g1", "lag": 4000, "lagSeconds": 90, "done": 10, "clients": 0, "deadLetters": 3, "topics": ["orders"]},
              {"name": "%REDRIVE%billing", "brokerGroup": "g1", "lag": 2, "done": 1},
              {"name": "old", "brokerGroup": "g1"},
              {"name": "<b>mail</b>", "lag": 0, "lagSeconds": 0, "done": 5, "clients": 1, "deadLetters": 0, "topics": []}]}
            """;

    private final Queue<List<String>> executedCommands = new ConcurrentLinkedQueue<>();
    private final HttpClient http = HttpClient.newHttpClient();

    @AutoClose
    private WebConsoleServer console;

    private String token = "";

    private ChangeOutput respond(List<String> words, boolean json) {
        executedCommands.add(words);
        String out = switch (String.join(" ", words)) {
            case "dlq list" -> "{\"items\": [{\"name\": \"billing\", \"letters\": 3, \"waiting\": 2}]}";
            case "cluster status --no-groups" -> "{\"healthy\": true, \"problems\": [], \"notes\": [], \"groups\": []}";
            case "topic list" -> """
                    {"items": [{"name": "orders", "queues": 8, "messages": 5, "written": 9},
                      {"name": "%DLQ%billing", "brokerGroup": "g1", "queues": 1, "messages": 3, "written": 3}]}
                    """;
            case "group list" -> GROUPS_JSON;
            case "message list --limit=26 -- orders" -> messagesJson(26);
            case "message query --limit=26 --key=order-7" -> messagesJson(2);
            case "message list --limit=1 --id=page-1" -> messagesJson(1);
            case "message list --limit=51 --to=2026-01-31T12:00:00.001Z -- orders" -> messagesJson(30);
            case "client list" -> """
                    {"items": [{"name": "shop", "group": "billing", "leftAt": "2026-01-31T12:00:00Z"},
                      {"name": "looked", "group": "argosy-cli-reader", "leftAt": "2026-01-31T12:00:00Z"},
                      {"name": "looks", "group": "argosy-cli-reader"}]}
                    """;
            default -> json ? "{}" : "done";
        };
        return words.contains("nothing")
                ? new ChangeOutput(4, "", "argosy: there is no such thing")
                : new ChangeOutput(0, out, "");
    }

    /** Returns messages with the same store time, as in a batch. */
    private static String messagesJson(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "{\"messageId\": \"" + i + "\", \"storedAt\": \"2026-01-31T12:00:00Z\"}")
                .collect(Collectors.joining(",", "{\"items\": [", "]}"));
    }

    @BeforeEach
    void start() throws IOException, InterruptedException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(Executors.newCachedThreadPool());
        console = WebConsoleServer.start(
                server,
                ScriptedCluster.backend(this::respond),
                (user, secret) -> ScriptedCluster.backend(this::respond),
                Optional.empty(),
                InstantSource.system(),
                RandomGenerator.of("L64X128MixRandom"));
        URI entrance = URI.create(console.address("127.0.0.1"));
        HttpResponse<String> entered = send(HttpRequest.newBuilder(entrance));
        assertThat(entered.body()).contains("app.js");
        assertThat(entered.headers().map())
                .as("other programs on this host would get a cookie")
                .doesNotContainKey("set-cookie");
        token = entrance.getQuery().replace("token=", "");
        await().until(() -> get("/api/overview").statusCode() == 200);
    }

    @Test
    void requestsWithoutTheTokenAreRejected() throws Exception {
        String known = token;
        for (String wrong : List.of("", "1", "0".repeat(32))) {
            token = wrong;
            assertThat(get("/api/overview?token=" + known).statusCode()).isEqualTo(401);
        }
    }

    @Test
    void pagesAreStaticFilesWithoutInlineCode() throws Exception {
        HttpResponse<String> page = get("/");

        assertThat(page.headers().firstValue("content-security-policy").orElseThrow())
                .contains("default-src 'none'", "script-src 'self'", "frame-ancestors 'none'")
                .doesNotContain("unsafe-inline");
        assertThat(page.body()).doesNotContain("style=").doesNotContain("onclick");
        for (String file : List.of(
                "/console.css",
                "/components.js",
                "/charts.js",
                "/pages.js",
                "/messages.js",
                "/session.js",
                "/app.js")) {
            assertThat(get(file).statusCode()).as(file).isEqualTo(200);
        }
    }

    @Test
    void linksStayWithinAPathPrefix() throws Exception {
        Pattern named = Pattern.compile("(?:href=\"|src=\"|} from '|import '|fetch\\(')([^\"']+)");
        Set<URI> seen = new HashSet<>();
        Deque<URI> next = new ArrayDeque<>(List.of(URI.create("/tools/argosy/")));
        while (!next.isEmpty()) {
            URI file = next.pop();
            assertThat(file.getPath()).startsWith("/tools/argosy/");
            if (seen.add(file) && !file.getPath().contains("/api/")) {
                HttpResponse<String> response = get(file.getPath());
                assertThat(response.statusCode()).as(file.getPath()).isEqualTo(200);
                named.matcher(response.body()).results().forEach(found -> next.add(file.resolve(found.group(1))));
            }
        }

        assertThat(seen).contains(URI.create("/tools/argosy/session.js"), URI.create("/tools/argosy/api/"));
        assertThat(json(get("/tools/argosy/api/groups")).path("all").asInt()).isPositive();
        assertThat(get("/tools/argosy?token=1").headers().firstValue("location"))
                .hasValue("./argosy/?token=1");
    }

    @Test
    void serverTimeZoneDoesNotAffectTimes() throws Exception {
        Map.of(
                        "2026-01-31T12:00:00", "2026-01-31T12:00:00Z",
                        "2026-01-31%2012:00", "2026-01-31T12:00Z",
                        "2026-01-31", "2026-01-31T00:00Z",
                        "2026-01-31T12:00:00-05:00", "2026-01-31T12:00:00-05:00",
                        "1h", "1h")
                .forEach((typed, meant) -> {
                    executedCommands.clear();
                    assertThatCode(() -> get("/api/messages?topic=orders&from=" + typed + "&to=" + typed))
                            .doesNotThrowAnyException();
                    assertThat(executedCommands)
                            .anyMatch(words -> words.containsAll(List.of("--from=" + meant, "--to=" + meant)));
                });
    }

    @Test
    void clientListOmitsFinishedCliCommandsThatOnlyBrowsedMessages() throws Exception {
        assertThat(json(get("/api/clients")).path("items").findValuesAsText("name"))
                .containsExactly("looks", "shop");
    }

    @Test
    void overviewListsTheWorstIssueFirstAndTreatsHtmlInNamesAsText() throws Exception {
        JsonNode overview = json(get("/api/overview"));

        assertThat(overview.path("troubles").findValuesAsText("code")).containsExactly("NO_CONSUMER", "LETTERS");
        assertThat(overview.path("troubles").get(1).path("messages").asInt())
                .as("dead-letter messages that were not redriven")
                .isEqualTo(2);
        JsonNode groups = json(get("/api/groups")).path("items");
        assertThat(groups.findValuesAsText("name")).containsExactly("billing", "old", "<b>mail</b>");
        assertThat(groups.get(1).path("state").asText()).isEqualTo("UNKNOWN");
        assertThat(groups.get(1).path("lag").isNull()).isTrue();
        assertThat(json(get("/api/groups?find=%3Cb%3E")).path("all").asInt()).isEqualTo(1);
        assertThat(get("/api/groups").headers().firstValue("content-type")).hasValue("application/json");
    }

    @Test
    void keyWithoutATopicIsSearchedInAllTopics() throws Exception {
        JsonNode found = json(get("/api/messages?key=order-7"));

        assertThat(found.path("topic").asText()).isEmpty();
        assertThat(found.path("messages")).hasSize(2);
    }

    @Test
    void unknownKeyIsSearchedAsAnId() throws Exception {
        assertThat(json(get("/api/messages?key=page-1")).path("foundAsId").asBoolean())
                .isTrue();
        assertThat(json(get("/api/messages?key=page-2")).path("foundAsId").asBoolean())
                .isFalse();
    }

    @Test
    void pagingToOlderMessagesLeavesNoGap() throws Exception {
        JsonNode first = json(get("/api/messages?topic=orders"));
        JsonNode older = first.path("older");
        JsonNode second = json(get("/api/messages?topic=orders&to="
                + older.path("to").asText() + "&skip=" + older.path("skip").asText()));

        assertThat(first.path("messages").findValuesAsText("messageId"))
                .hasSize(25)
                .endsWith("24");
        assertThat(second.path("messages").findValuesAsText("messageId")).containsExactly("25", "26", "27", "28", "29");
        assertThat(second.has("older")).isFalse();
    }

    @Test
    void crossSiteChangeRequestsAreRejected() throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(address("/api/run"))
                .POST(HttpRequest.BodyPublishers.ofString("{\"words\": [\"group\", \"resume\", \"billing\"]}"));

        assertThat(send(request).statusCode()).isEqualTo(401);
        assertThat(executedCommands).doesNotContain(List.of("group", "resume", "billing"));

        request.header(AccessTokenAuthenticator.HEADER, token);
        assertThat(json(send(request)).path("out").asText()).isEqualTo("done");
        assertThat(executedCommands).contains(List.of("group", "resume", "billing"));
    }

    @Test
    void rejectedCommandReturnsItsOwnErrorMessage() throws Exception {
        HttpResponse<String> rejected = send(post("{\"words\": [\"group\", \"resume\", \"nothing\"]}"));

        assertThat(json(rejected).path("exitCode").asInt()).isEqualTo(4);
        assertThat(json(rejected).path("err").asText()).isEqualTo("there is no such thing");
    }

    @Test
    void badRequestsGetErrorResponses() throws Exception {
        assertThat(send(post("{")).statusCode()).isEqualTo(400);
        assertThat(send(post("x".repeat(70_000))).statusCode()).isEqualTo(413);
        assertThat(get("/api/nowhere").statusCode()).isEqualTo(404);
        assertThat(get("/api/topics?from=-5&find=%25").statusCode()).isEqualTo(200);
    }

    @Test
    void bodyIsNotParsedBeforeAuthentication() throws Exception {
        for (String path : List.of("/api/run", "/api/user", "/api/logout")) {
            var request = HttpRequest.newBuilder(address(path)).POST(HttpRequest.BodyPublishers.ofString("{"));

            assertThat(send(request).statusCode()).as(path).isEqualTo(401);
        }
    }

    private HttpRequest.Builder post(String body) {
        return HttpRequest.newBuilder(address("/api/run"))
                .header(AccessTokenAuthenticator.HEADER, token)
                .POST(HttpRequest.BodyPublishers.ofString(body));
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(address(path)).header(AccessTokenAuthenticator.HEADER, token));
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return http.send(request.build(), BodyHandlers.ofString());
    }

    private URI address(String path) {
        return URI.create("http://127.0.0.1:" + console.port() + path);
    }

    private static JsonNode json(HttpResponse<String> response) throws IOException {
        return JsonDocuments.MAPPER.readTree(response.body());
    }
}
