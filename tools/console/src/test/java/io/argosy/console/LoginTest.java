package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.console.ClusterChangeRunner.ChangeOutput;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The console of a scripted cluster with access control. */
class LoginTest {

    private static final String LOGIN_BODY = "{\"user\": \"anna\", \"secret\": \"right\"}";

    private final Queue<String> executedCommands = new ConcurrentLinkedQueue<>();
    private final HttpClient http = HttpClient.newHttpClient();
    private volatile Instant now = Instant.parse("2026-01-31T08:00:00Z");
    private volatile String deletedUser = "nobody";
    private volatile String accessMode = "log";

    @AutoClose
    private WebConsoleServer console;

    private String token = "";
    private String csrfToken = "";
    private String cookie = "";

    private ConsoleBackend backendFor(String user, String secret) {
        return ScriptedCluster.backend((words, json) -> {
            executedCommands.add(user + ": " + String.join(" ", words));
            if (!secret.equals("right") || user.equals(deletedUser)) {
                return new ChangeOutput(4, "", "argosy: there is no user '" + user + "' with this secret");
            }
            String topics = "{\"name\": \"orders\"}" + (user.isEmpty() ? ", {\"name\": \"salaries\"}" : "");
            String out = switch (String.join(" ", words)) {
                case "user whoami" -> "{\"user\": \"" + user + "\", \"access\": \"" + accessMode + "\"}";
                case "cluster status --no-groups" -> "{\"healthy\": true, \"groups\": []}";
                case "topic list" -> "{\"items\": [" + topics + "]}";
                case "group list" -> user.isEmpty() ? """
                            {"items": [{"name": "payroll", "lag": 7}, {"name": "billing", "done": 1, "topics": ["orders", "salaries"]}]}""" : """
                            {"items": [{"name": "billing", "done": 1, "topics": ["orders", "(hidden, id 2)"]}]}""";
                default -> json ? "{}" : "done";
            };
            return new ChangeOutput(0, out, "");
        });
    }

    @BeforeEach
    void start() throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(Executors.newCachedThreadPool());
        console = WebConsoleServer.start(
                server,
                backendFor("", "right"),
                this::backendFor,
                Optional.empty(),
                () -> now,
                RandomGenerator.of("L64X128MixRandom"));
        token = console.address("127.0.0.1").replaceFirst(".*token=", "");
        await().until(() -> requiredCredential().equals("user"));
    }

    private String requiredCredential() throws Exception {
        return json(get("/api/overview", token, "")).path("wants").asText();
    }

    private void logIn() throws Exception {
        HttpResponse<String> in = post("/api/login", LOGIN_BODY, "login", "");
        assertThat(in.statusCode()).as(in.body()).isEqualTo(200);
        String set = in.headers().firstValue("set-cookie").orElseThrow();
        assertThat(set).contains("HttpOnly", "SameSite=Strict").doesNotContain("Path", "Secure");
        cookie = set.replaceFirst(";.*", "");
        csrfToken = json(in).path("key").asText();
    }

    @Test
    void sessionEndsWithItsUser() throws Exception {
        logIn();
        assertThat(get("/api/topics", csrfToken, cookie).statusCode()).isEqualTo(200);

        deletedUser = "anna";

        assertThat(get("/api/topics", csrfToken, cookie).statusCode()).isEqualTo(401);
    }

    @Test
    void cookieSetOverTlsIsMarkedSecure() throws Exception {
        HttpResponse<String> in = send(request("/api/login", "login", "")
                .header("Origin", "https://tools.example")
                .POST(BodyPublishers.ofString(LOGIN_BODY)));

        assertThat(in.headers().firstValue("set-cookie").orElseThrow()).endsWith("; Secure");
    }

    @Test
    void unauthenticatedClientsWithUnfinishedRequestsBlockNoUser() throws Exception {
        List<Socket> anonymousSockets = new ArrayList<>();
        try {
            for (int i = 0; i < 64; i++) {
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), console.port());
                anonymousSockets.add(socket);
                socket.getOutputStream().write("GET / HTTP/1.1\r\n".getBytes(StandardCharsets.US_ASCII));
            }

            logIn();

            // The first connection is still open, so the login did not have to wait for it to end.
            anonymousSockets.get(0).getOutputStream().write("Host: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(anonymousSockets.get(0).getInputStream().readNBytes(12))
                    .asString(StandardCharsets.US_ASCII)
                    .isEqualTo("HTTP/1.1 200");
        } finally {
            for (Socket socket : anonymousSockets) {
                socket.close();
            }
        }
    }

    @Test
    void consoleTokenCannotReplaceALoginAndAWrongSecretIsRejected() throws Exception {
        assertThat(get("/api/topics", token, "").statusCode()).isEqualTo(401);

        HttpResponse<String> wrong = post("/api/login", LOGIN_BODY.replace("right", "wrong"), "login", "");

        assertThat(wrong.statusCode()).isEqualTo(403);
        assertThat(json(wrong).path("error").asText()).isEqualTo("there is no user 'anna' with this secret");
        assertThat(wrong.headers().map()).doesNotContainKey("set-cookie");
        assertThat(post("/api/login", "{}", "login", "").statusCode()).isEqualTo(400);
    }

    @Test
    void userSeesOnlyPermittedResourcesAndCommandsRunAsThatUser() throws Exception {
        logIn();

        JsonNode topics = json(get("/api/topics", csrfToken, cookie));
        assertThat(topics.path("items").findValuesAsText("name")).containsExactly("orders");
        assertThat(topics.path("user").asText()).isEqualTo("anna");
        assertThat(get("/api/groups", csrfToken, cookie).body())
                .contains("billing", "(hidden, id 2)")
                .doesNotContain("salaries", "payroll");
        assertThat(get("/api/find?text=a", csrfToken, cookie).body()).doesNotContain("salaries", "payroll");

        assertThat(json(post("/api/run", "{\"words\": [\"group\", \"resume\", \"billing\"]}", csrfToken, cookie))
                        .path("out")
                        .asText())
                .isEqualTo("done");
        assertThat(executedCommands).contains("anna: group resume billing").doesNotContain(": group resume billing");
    }

    @Test
    void sameNamedCookieFromAnotherPathDoesNotShadowTheSession() throws Exception {
        logIn();

        assertThat(get("/api/overview", csrfToken, cookie.replaceFirst("=.*", "=old; ") + cookie)
                        .statusCode())
                .isEqualTo(200);
    }

    /** Browsers attach the cookie to requests from a page on another port of this host. */
    @Test
    void crossSiteRequestCannotUseASessionOrLogIn() throws Exception {
        logIn();
        String resume = "{\"words\": [\"group\", \"resume\", \"billing\"]}";

        for (String guess : List.of("", "login", token)) {
            assertThat(post("/api/run", resume, guess, cookie).statusCode()).isEqualTo(401);
            assertThat(get("/api/overview", guess, cookie).statusCode()).isEqualTo(401);
        }
        assertThat(get("/api/overview", csrfToken, "").statusCode()).isEqualTo(401);
        assertThat(post("/api/login", LOGIN_BODY, "", "").statusCode()).isEqualTo(401);
        assertThat(executedCommands).doesNotContain("anna: group resume billing");
    }

    @Test
    void sessionEndsOnLogoutOrTimeout() throws Exception {
        logIn();
        assertThat(post("/api/logout", "{}", csrfToken, cookie).headers().firstValue("set-cookie"))
                .hasValueSatisfying(gone -> assertThat(gone).contains("Max-Age=0"));
        assertThat(get("/api/overview", csrfToken, cookie).statusCode()).isEqualTo(401);

        logIn();
        now = now.plus(LoginSessionStore.IDLE_TIMEOUT);
        assertThat(get("/api/overview", csrfToken, cookie).statusCode()).isEqualTo(200);
        now = now.plus(LoginSessionStore.IDLE_TIMEOUT).plusMillis(1);
        assertThat(get("/api/overview", csrfToken, cookie).statusCode()).isEqualTo(401);

        logIn();
        Instant end = now.plus(LoginSessionStore.LIFETIME_MAX);
        while (!now.isAfter(end)) {
            assertThat(get("/api/overview", csrfToken, cookie).statusCode()).isEqualTo(200);
            now = now.plus(LoginSessionStore.IDLE_TIMEOUT);
        }
        now = end.plusMillis(1);
        assertThat(get("/api/overview", csrfToken, cookie).statusCode()).isEqualTo(401);
    }

    private HttpResponse<String> post(String path, String body, String header, String sent) throws Exception {
        return send(request(path, header, sent).POST(BodyPublishers.ofString(body)));
    }

    private HttpResponse<String> get(String path, String header, String sent) throws Exception {
        return send(request(path, header, sent));
    }

    private HttpRequest.Builder request(String path, String header, String sent) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + console.port() + path));
        if (!header.isEmpty()) {
            request.header(AccessTokenAuthenticator.HEADER, header);
        }
        return sent.isEmpty() ? request : request.header("Cookie", "other=1; " + sent);
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return http.send(request.build(), BodyHandlers.ofString());
    }

    private static JsonNode json(HttpResponse<String> response) throws IOException {
        return JsonDocuments.MAPPER.readTree(response.body());
    }
}
