package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.console.ConsoleApiHandler.JsonResponse;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The console's HTTP server, which serves static files and a JSON API under {@code api/}. A proxy may mount it under
 * any path, with or without stripping the prefix. All URLs in responses are therefore relative, and any path prefix in
 * a request is ignored.
 */
public final class WebConsoleServer implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(WebConsoleServer.class);

    private static final int REQUEST_BYTES_MAX = 64 << 10;
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(20);

    private static final String API_PREFIX = "/api/";

    private static final Map<String, String> CONTENT_TYPES = Map.ofEntries(
            Map.entry("/", "text/html; charset=utf-8"),
            Map.entry("/console.css", "text/css; charset=utf-8"),
            Map.entry("/icon.svg", "image/svg+xml"),
            Map.entry("/components.js", "text/javascript; charset=utf-8"),
            Map.entry("/charts.js", "text/javascript; charset=utf-8"),
            Map.entry("/pages.js", "text/javascript; charset=utf-8"),
            Map.entry("/troubles.js", "text/javascript; charset=utf-8"),
            Map.entry("/messages.js", "text/javascript; charset=utf-8"),
            Map.entry("/backup.js", "text/javascript; charset=utf-8"),
            Map.entry("/settings.js", "text/javascript; charset=utf-8"),
            Map.entry("/space.js", "text/javascript; charset=utf-8"),
            Map.entry("/content.js", "text/javascript; charset=utf-8"),
            Map.entry("/json.js", "text/javascript; charset=utf-8"),
            Map.entry("/api.js", "text/javascript; charset=utf-8"),
            Map.entry("/dialog.js", "text/javascript; charset=utf-8"),
            Map.entry("/layout.js", "text/javascript; charset=utf-8"),
            Map.entry("/navigation.js", "text/javascript; charset=utf-8"),
            Map.entry("/session.js", "text/javascript; charset=utf-8"),
            Map.entry("/app.js", "text/javascript; charset=utf-8"));

    private final HttpServer http;
    private final ClusterPoller poller;
    private final AccessTokenAuthenticator tokenAuthenticator;
    private final BackgroundChangeRunner changeRunner;
    private final ConsoleAuthenticator auth;

    private WebConsoleServer(
            HttpServer http,
            ConsoleBackend backend,
            ConsoleBackend.UserBackendFactory users,
            Optional<CompanyLoginConfig> company,
            InstantSource clock,
            RandomGenerator random) {
        this.http = http;
        this.poller = new ClusterPoller(backend.queryRunner(), clock, POLL_INTERVAL);
        this.tokenAuthenticator = new AccessTokenAuthenticator(random);
        this.changeRunner = new BackgroundChangeRunner(CHANGE_TIMEOUT);
        BiFunction<String, ConsoleBackend, ConsoleApiHandler> handlers = (user, own) -> {
            var visible = new UserSnapshotFilter(poller, own.queryRunner(), System::nanoTime);
            return new ConsoleApiHandler(poller, visible, own, user, changeRunner, clock);
        };
        this.auth = new ConsoleAuthenticator(
                poller::requiresLogin,
                () -> poller.snapshot().clusterDown(),
                tokenAuthenticator,
                new ConsoleApiHandler(poller, poller::snapshot, backend, "", changeRunner, clock),
                new LoginSessionStore(clock, random, http.getAddress().getPort()),
                users,
                handlers,
                company.map(config -> new CompanyLogin.Context(
                        config, handlers, () -> poller.snapshot().clusterDown(), clock)),
                new PendingLogins(clock, random));
    }

    /**
     * Starts the console.
     *
     * @param http a bound server that has not been started; the console takes ownership of it and its executor
     * @param backend the console's own, unrestricted access to the cluster
     * @param users creates the backends of logged-in users while access control is enabled
     * @param company enables the login through an identity provider
     * @param random the source of the access token and session secrets
     */
    public static WebConsoleServer start(
            HttpServer http,
            ConsoleBackend backend,
            ConsoleBackend.UserBackendFactory users,
            Optional<CompanyLoginConfig> company,
            InstantSource clock,
            RandomGenerator random) {
        WebConsoleServer console = new WebConsoleServer(http, backend, users, company, clock, random);
        http.createContext("/", console::serve);
        console.poller.start();
        http.start();
        return console;
    }

    /** Returns the URL to open first, which contains the access token. The browser tab then remembers the token. */
    public String address(String host) {
        String name = host.indexOf(':') >= 0 ? "[" + host + "]" : host;
        return "http://" + name + ":" + http.getAddress().getPort() + "/?token=" + tokenAuthenticator.token();
    }

    public int port() {
        return http.getAddress().getPort();
    }

    @Override
    public void close() {
        http.stop(0);
        poller.close();
        changeRunner.close();
        if (http.getExecutor() instanceof ExecutorService threads) {
            threads.shutdownNow();
        }
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Headers headers = exchange.getResponseHeaders();
            headers.set(
                    "Content-Security-Policy",
                    "default-src 'none'; script-src 'self'; style-src 'self';"
                            + " img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'");
            headers.set("X-Content-Type-Options", "nosniff");
            headers.set("Referrer-Policy", "no-referrer");
            headers.set("Cache-Control", "no-store");
            String path = exchange.getRequestURI().getPath();
            Map<String, String> query =
                    parseQueryString(exchange.getRequestURI().getRawQuery());
            String file = lastPathSegment(exchange.getRequestURI().getRawPath());
            if (path.contains(API_PREFIX)) {
                JsonResponse reply = handleApiRequest(
                        exchange, path.substring(path.indexOf(API_PREFIX) + API_PREFIX.length()), query);
                headers.set("Content-Type", "application/json");
                send(exchange, reply.status(), JsonDocuments.MAPPER.writeValueAsBytes(reply.body()));
            } else if (CONTENT_TYPES.containsKey(file)) {
                serveStaticFile(exchange, file);
            } else {
                // Treat an unknown path as a proxy's prefix for the console. Redirect to it with a trailing slash,
                // which the page's relative URLs need.
                Optional<String> asked =
                        Optional.ofNullable(exchange.getRequestURI().getRawQuery());
                headers.set(
                        "Location", "." + file + "/" + asked.map("?"::concat).orElse(""));
                exchange.sendResponseHeaders(302, -1);
            }
        } catch (RuntimeException e) {
            // Only log the error. The browser sees a closed connection and retries the request.
            log.error("a request failed path={}", exchange.getRequestURI().getPath(), e);
        }
    }

    /** Returns the last path segment with its leading slash. */
    private static String lastPathSegment(String path) {
        return "/" + path.substring(path.lastIndexOf('/') + 1);
    }

    private JsonResponse handleApiRequest(HttpExchange exchange, String path, Map<String, String> query) {
        if (!exchange.getRequestMethod().equals("POST")) {
            return auth.withApi(exchange, api -> api.handleRead(path, query));
        }
        // No path has a slash, because the session cookie applies only to the directory of the request that sets it.
        return switch (path) {
            case "login" -> withJsonBody(exchange, request -> auth.logIn(exchange, request));
            case "start-company-login" -> withJsonBody(exchange, request -> auth.startCompanyLogin(exchange, request));
            case "finish-company-login" ->
                withJsonBody(exchange, request -> auth.finishCompanyLogin(exchange, request));
            case "user" ->
                auth.withSession(
                        exchange, session -> withJsonBody(exchange, request -> auth.switchUser(session, request)));
            case "logout" -> auth.withSession(exchange, session -> auth.logOut(exchange, session));
            default ->
                auth.withApi(exchange, api -> withJsonBody(exchange, request -> api.handleChange(path, request)));
        };
    }

    private static JsonResponse withJsonBody(HttpExchange exchange, Function<JsonNode, JsonResponse> response) {
        try {
            byte[] body = exchange.getRequestBody().readNBytes(REQUEST_BYTES_MAX + 1);
            return body.length > REQUEST_BYTES_MAX
                    ? JsonResponse.error(413, "the request exceeds 64 KiB; use the CLI instead")
                    : response.apply(JsonDocuments.MAPPER.readTree(body));
        } catch (IOException incompleteOrMalformed) {
            return JsonResponse.error(400, "the request body is not valid JSON");
        }
    }

    private static void serveStaticFile(HttpExchange exchange, String path) throws IOException {
        String name = path.equals("/") ? "/index.html" : path;
        try (InputStream file = WebConsoleServer.class.getResourceAsStream("web" + name)) {
            if (file == null) {
                throw new IllegalStateException("missing console resource " + name);
            }
            exchange.getResponseHeaders().set("Content-Type", CONTENT_TYPES.getOrDefault(path, ""));
            send(exchange, 200, file.readAllBytes());
        }
    }

    private static void send(HttpExchange exchange, int status, byte[] bytes) throws IOException {
        if (exchange.getRequestMethod().equals("HEAD")) {
            exchange.sendResponseHeaders(status, -1);
            return;
        }
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
    }

    private static Map<String, String> parseQueryString(@org.jspecify.annotations.Nullable String raw) {
        Map<String, String> query = new HashMap<>();
        for (String pair : raw == null ? new String[0] : raw.split("&")) {
            int equals = pair.indexOf('=');
            if (equals > 0) {
                query.put(decode(pair.substring(0, equals)), decode(pair.substring(equals + 1)));
            }
        }
        return query;
    }

    static String decode(String text) {
        try {
            return URLDecoder.decode(text, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return text; // Treat a malformed % escape as literal text.
        }
    }
}
