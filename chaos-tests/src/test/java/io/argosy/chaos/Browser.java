package io.argosy.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** A headless browser, controlled through the DevTools protocol. It can reach only this machine. */
final class Browser implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Process process;
    private final Path directory;
    private final WebSocket socket;
    private final AtomicInteger commandIdCounter = new AtomicInteger();
    private final Map<Integer, CompletableFuture<JsonNode>> pendingCommands = new ConcurrentHashMap<>();
    private final Queue<String> errors = new ConcurrentLinkedQueue<>();

    /** Debian's chromium or another one of its family; empty if there is none. */
    static Optional<Path> findExecutable() {
        return Stream.of("chromium", "chromium-browser", "google-chrome", "chrome")
                .flatMap(name -> Arrays.stream(
                                System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                        .map(directory -> Path.of(directory, name)))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** @param directory of its own; deleted at the end */
    Browser(Path program, Path directory) throws Exception {
        this.directory = directory;
        Files.createDirectories(directory);
        process = new ProcessBuilder(
                        program.toString(),
                        "--headless=new",
                        "--no-sandbox",
                        "--disable-gpu",
                        "--disable-dev-shm-usage",
                        "--disable-background-networking",
                        "--disable-component-update",
                        "--disable-default-apps",
                        "--disable-sync",
                        "--no-first-run",
                        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                        "--remote-debugging-port=0",
                        "--user-data-dir=" + directory.resolve("profile"),
                        "about:blank")
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("browser.log").toFile())
                .start();
        try {
            socket = connect(port());
        } catch (Exception e) {
            close();
            throw e;
        }
        sendCommand("Page.enable", Map.of());
        sendCommand("Runtime.enable", Map.of());
        sendCommand("Log.enable", Map.of());
    }

    private int port() throws IOException, InterruptedException {
        Path file = directory.resolve("profile/DevToolsActivePort");
        long endNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (!Files.exists(file) || Files.readString(file).lines().count() < 2) {
            if (!process.isAlive() || System.nanoTime() - endNanos > 0) {
                throw new IOException(
                        "the browser does not start: " + Files.readString(directory.resolve("browser.log")));
            }
            TimeUnit.MILLISECONDS.sleep(20);
        }
        return Integer.parseInt(Files.readString(file).lines().findFirst().orElseThrow());
    }

    private WebSocket connect(int port) throws Exception {
        HttpClient http = HttpClient.newHttpClient();
        URI list = URI.create("http://127.0.0.1:" + port + "/json/list");
        var response = http.send(HttpRequest.newBuilder(list).build(), BodyHandlers.ofString());
        JsonNode pages = JSON.readTree(response.body());
        for (JsonNode page : pages) {
            if (page.path("type").asText().equals("page")) {
                return http.newWebSocketBuilder()
                        .buildAsync(URI.create(page.path("webSocketDebuggerUrl").asText()), new SocketListener())
                        .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
        }
        throw new IOException("the browser has no page: " + pages);
    }

    private final class SocketListener implements WebSocket.Listener {

        private final StringBuilder text = new StringBuilder();

        @Override
        public CompletionStage<?> onText(WebSocket from, CharSequence data, boolean last) {
            text.append(data);
            if (last) {
                onMessage(text.toString());
                text.setLength(0);
            }
            from.request(1);
            return CompletableFuture.completedFuture(null);
        }
    }

    private void onMessage(String text) {
        try {
            JsonNode message = JSON.readTree(text);
            if (message.has("id")) {
                Optional.ofNullable(pendingCommands.remove(message.path("id").asInt()))
                        .ifPresent(response -> response.complete(message));
            } else if (message.path("method").asText().equals("Runtime.exceptionThrown")) {
                errors.add(message.path("params").path("exceptionDetails").toString());
            } else if (message.path("method").asText().equals("Log.entryAdded")
                    && message.at("/params/entry/level").asText().equals("error")
                    // A request that failed because the console was asked during an outage is no fault of a page.
                    && !message.at("/params/entry/source").asText().equals("network")) {
                errors.add(message.at("/params/entry/text").asText());
            }
        } catch (IOException e) {
            errors.add("the browser sent invalid JSON: " + e);
        }
    }

    /** Returns the script errors of all pages so far. */
    List<String> errors() {
        return List.copyOf(errors);
    }

    private JsonNode sendCommand(String method, Map<String, Object> parameters) throws Exception {
        int id = commandIdCounter.incrementAndGet();
        CompletableFuture<JsonNode> response = new CompletableFuture<>();
        pendingCommands.put(id, response);
        ObjectNode request = JSON.createObjectNode().put("id", id).put("method", method);
        request.set("params", JSON.valueToTree(parameters));
        socket.sendText(request.toString(), true).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        JsonNode message = response.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        if (message.has("error")) {
            throw new IllegalStateException(method + ": " + message.path("error"));
        }
        return message.path("result");
    }

    void open(String address) throws Exception {
        sendCommand("Page.navigate", Map.of("url", address));
    }

    /** Runs a script as a user gesture, so that it may open windows, and returns its value as text. */
    String evaluate(String script) throws Exception {
        JsonNode result = sendCommand(
                "Runtime.evaluate",
                Map.of("expression", script, "awaitPromise", true, "returnByValue", true, "userGesture", true));
        if (result.has("exceptionDetails")) {
            throw new IllegalStateException(script + ": " + result.path("exceptionDetails"));
        }
        JsonNode value = result.at("/result/value");
        return value.isValueNode() ? value.asText() : value.toString();
    }

    String text(String selector) throws Exception {
        return evaluate("document.querySelector('" + selector + "').textContent");
    }

    void click(String selector) throws Exception {
        evaluate("document.querySelector('" + selector + "').click()");
    }

    /** Waits until the script says true. */
    void await(String script) throws Exception {
        long endNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (!isTrue(script)) {
            if (System.nanoTime() - endNanos > 0) {
                throw new AssertionError(script + " never came true; the page says: "
                        + evaluate("document.body ? document.body.innerText : ''"));
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }

    /** A script that a navigation interrupts is not true yet. */
    private boolean isTrue(String script) throws Exception {
        try {
            return evaluate(script).equals("true");
        } catch (IllegalStateException e) {
            if (String.valueOf(e.getMessage()).startsWith("Runtime.evaluate: ")) {
                return false;
            }
            throw e;
        }
    }

    /** For servers of the test whose CA the browser does not know. */
    void acceptPrivateCertificates() throws Exception {
        sendCommand("Security.setIgnoreCertificateErrors", Map.of("ignore", true));
    }

    void saveScreenshot(String name) throws Exception {
        String png =
                sendCommand("Page.captureScreenshot", Map.of()).path("data").asText();
        Files.write(
                KafkaPrograms.logDirectory("screenshots").resolve(name + ".png"),
                Base64.getDecoder().decode(png));
    }

    void setWidth(int width) throws Exception {
        sendCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", 900, "deviceScaleFactor", 1, "mobile", width < 600));
        sendCommand(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", "light"))));
    }

    /** @param name such as {@code Europe/Berlin} */
    void setTimeZone(String name) throws Exception {
        sendCommand("Emulation.setTimezoneOverride", Map.of("timezoneId", name));
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        try {
            var _ = process.waitFor(10, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        RunDirectoryCleaner.delete(directory);
    }
}
