package io.argosy.benchmarks.harness;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.argosy.benchmarks.DeadlineSleeper;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The part of the S3 API that the backup uses, on loopback, with an adjustable latency and outages. A complete server would take much of
 * the CPU from the measured broker. It checks no signature, and its objects do not survive it. Thread-safe.
 */
final class SlowS3Server implements AutoCloseable {

    private static final String HOST = "127.0.0.1";
    private static final String BUCKET = "backup";
    private static final Pattern RANGE = Pattern.compile("bytes=(\\d+)-(\\d+)");
    private static final int TRANSFER_BYTES = 256 << 10;

    private record StoredObject(Path file, long sizeBytes) {}

    private final Path directory;
    private final HttpServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final NavigableMap<String, StoredObject> objects = new ConcurrentSkipListMap<>();
    private final AtomicLong blockedRequests = new AtomicLong();
    private volatile Duration latency = Duration.ZERO;
    private volatile CompletableFuture<?> endOfOutage = CompletableFuture.completedFuture(null);

    /** Starts the server on a free port. The caller deletes the directory afterwards. */
    SlowS3Server(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        // Nagle's algorithm would add 40 ms to some responses.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        var address = new InetSocketAddress(InetAddress.ofLiteral(HOST), 0);
        server = HttpServer.create(address, 0, "/" + BUCKET, this::handle);
        server.setExecutor(threads);
        server.start();
    }

    /** Returns the environment variables with which a broker backs up to this server. */
    Map<String, String> brokerSettings() {
        return Map.of(
                "ARGOSY_BACKUP_URL", "s3://" + BUCKET + "/bench",
                "ARGOSY_BACKUP_S3_ENDPOINT",
                        "http://" + HOST + ":" + server.getAddress().getPort(),
                "ARGOSY_BACKUP_S3_REGION", "us-east-1",
                "ARGOSY_BACKUP_S3_PATH_STYLE", "true",
                "AWS_ACCESS_KEY_ID", "unchecked",
                "AWS_SECRET_ACCESS_KEY", "unchecked",
                "AWS_EC2_METADATA_DISABLED", "true");
    }

    /** Sets the time for which each request waits before it is served. */
    void setLatency(Duration latency) {
        this.latency = latency;
    }

    /** Makes all requests hang. They fail when the outage ends. */
    void beginOutage() {
        endOfOutage = new CompletableFuture<>();
    }

    /** Returns the number of requests that the outage has blocked. */
    long endOutage() {
        endOfOutage.complete(null);
        return blockedRequests.getAndSet(0);
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            CompletableFuture<?> outage = endOfOutage;
            if (!outage.isDone()) {
                blockedRequests.incrementAndGet();
                outage.join();
                respondWithError(exchange, 503, "ServiceUnavailable");
                return;
            }
            DeadlineSleeper.sleepUntil(System.nanoTime() + latency.toNanos());
            String key = exchange.getRequestURI().getPath().replaceFirst("^/" + BUCKET + "/?", "");
            switch (exchange.getRequestMethod()) {
                case "PUT" -> create(exchange, key);
                case "DELETE" -> delete(exchange, key);
                case "GET" -> {
                    if (key.isEmpty()) {
                        list(exchange);
                    } else {
                        get(exchange, key);
                    }
                }
                default -> respondWithError(exchange, 501, "NotImplemented");
            }
        }
    }

    private void create(HttpExchange exchange, String key) throws IOException {
        Path file = directory.resolve(UUID.randomUUID().toString());
        long sizeBytes;
        try (OutputStream content = Files.newOutputStream(file)) {
            sizeBytes = copy(exchange.getRequestBody(), content, Long.MAX_VALUE);
        }
        if (objects.putIfAbsent(key, new StoredObject(file, sizeBytes)) == null) {
            exchange.sendResponseHeaders(200, -1);
        } else {
            Files.delete(file);
            respondWithError(exchange, 412, "PreconditionFailed");
        }
    }

    private void delete(HttpExchange exchange, String key) throws IOException {
        StoredObject object = objects.remove(key);
        if (object != null) {
            Files.delete(object.file);
        }
        exchange.sendResponseHeaders(204, -1);
    }

    private void get(HttpExchange exchange, String key) throws IOException {
        StoredObject object = objects.get(key);
        if (object == null) {
            respondWithError(exchange, 404, "NoSuchKey");
            return;
        }
        Matcher range = RANGE.matcher(
                Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst("Range"), ""));
        boolean isPartial = range.matches();
        long start = isPartial ? Long.parseLong(range.group(1)) : 0;
        long end = isPartial ? Math.min(object.sizeBytes, Long.parseLong(range.group(2)) + 1) : object.sizeBytes;
        if (isPartial) {
            if (start >= end) {
                respondWithError(exchange, 416, "InvalidRange");
                return;
            }
            exchange.getResponseHeaders()
                    .set("Content-Range", "bytes " + start + "-" + (end - 1) + "/" + object.sizeBytes);
        }
        try (InputStream content = Files.newInputStream(object.file)) {
            content.skipNBytes(start);
            exchange.sendResponseHeaders(isPartial ? 206 : 200, end - start);
            copy(content, exchange.getResponseBody(), end - start);
        }
    }

    /** Uses larger transfers than {@link InputStream#transferTo}, and therefore less CPU. */
    private static long copy(InputStream from, OutputStream to, long bytesMax) throws IOException {
        byte[] buffer = new byte[(int) Math.min(TRANSFER_BYTES, bytesMax)];
        long copied = 0;
        while (true) {
            int count = from.readNBytes(buffer, 0, (int) Math.min(buffer.length, bytesMax - copied));
            if (count == 0) {
                return copied;
            }
            to.write(buffer, 0, count);
            copied += count;
        }
    }

    /** Responds with one page that lists all keys. The keys of a backup need no escaping in XML. */
    private void list(HttpExchange exchange) throws IOException {
        Map<String, String> query = new HashMap<>();
        for (String parameter : exchange.getRequestURI().getRawQuery().split("&", -1)) {
            String[] parts = parameter.split("=", 2);
            query.put(parts[0], parts.length == 2 ? URLDecoder.decode(parts[1], StandardCharsets.UTF_8) : "");
        }
        String prefix = query.getOrDefault("prefix", "");
        String after = query.getOrDefault("start-after", "");
        var xml = new StringBuilder("<ListBucketResult><IsTruncated>false</IsTruncated>");
        objects.subMap(prefix, prefix + Character.MAX_VALUE).entrySet().stream()
                .filter(object -> object.getKey().compareTo(after) > 0)
                .map(object -> listingOf(prefix, object.getKey(), object.getValue()))
                .distinct()
                .forEach(xml::append);
        respond(exchange, 200, xml.append("</ListBucketResult>").toString());
    }

    private static String listingOf(String prefix, String key, StoredObject object) {
        int slash = key.indexOf('/', prefix.length());
        if (slash >= 0) {
            return "<CommonPrefixes><Prefix>" + key.substring(0, slash + 1) + "</Prefix></CommonPrefixes>";
        }
        return "<Contents><Key>" + key + "</Key><Size>" + object.sizeBytes + "</Size></Contents>";
    }

    private static void respondWithError(HttpExchange exchange, int status, String code) throws IOException {
        respond(exchange, status, "<Error><Code>" + code + "</Code></Error>");
    }

    private static void respond(HttpExchange exchange, int status, String xml) throws IOException {
        byte[] body = xml.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        endOfOutage.complete(null);
        server.stop(0);
        threads.close();
    }
}
