package io.argosy.archive.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.ObjectStoreContract;
import io.argosy.archive.ObjectStores;
import io.argosy.archive.StoreOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowingConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class S3StoreTest extends ObjectStoreContract {

    private static final AtomicInteger TEST_COUNTER = new AtomicInteger();
    private static @Nullable S3Server server;

    private final String url = "s3://" + S3Server.BUCKET + "/test " + TEST_COUNTER.incrementAndGet() + "/prod+eu";
    private final List<String> warnings = new ArrayList<>();
    private final ObjectStore store;

    S3StoreTest() throws IOException {
        store = ObjectStores.open(url, server().options());
    }

    @BeforeAll
    static void startServer(@TempDir Path directory) throws IOException {
        server = S3Server.start(directory);
    }

    @AfterAll
    static void stopServer() {
        if (server != null) {
            server.close();
        }
    }

    @AfterEach
    void closeStore() {
        store.close();
    }

    @Override
    protected ObjectStore store() {
        return store;
    }

    @Test
    void storeThatIgnoresTheCreateOnlyHeaderIsDetected() throws IOException {
        new Archive(store, ArchiveKeys.NONE, "g1").writeProbeObject(new UUID(1, 1));

        try (ObjectStore ignoring = open(server().endpoint(), "x-oss-forbid-overwrite: true", Duration.ofSeconds(60))) {
            assertThatThrownBy(() -> new Archive(ignoring, ArchiveKeys.NONE, "g1").writeProbeObject(new UUID(1, 2)))
                    .hasMessageContaining("backup.s3.createOnlyHeader");
        }
    }

    @Test
    void missingBucketIsAnErrorAndNotAMissingObject() throws IOException {
        try (ObjectStore absent = ObjectStores.open("s3://absent/prod", server().options())) {
            assertThatThrownBy(() -> absent.get("g/a", 0, 1))
                    .isInstanceOf(IOException.class)
                    .hasMessageStartingWith("cannot read s3://absent/prod/g/a: NoSuchBucket");
            assertThatThrownBy(() -> absent.read("g/a", (in, sizeBytes) -> {})).hasMessageContaining("NoSuchBucket");
        }
    }

    @Test
    void requestToAServerThatNeverRespondsEndsAtItsDeadline() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
                ObjectStore stalled =
                        open("http://127.0.0.1:" + silent.getLocalPort(), "If-None-Match: *", Duration.ofMillis(300))) {
            assertThatThrownBy(() -> stalled.create("g/a", new byte[1 << 20]))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("timeout");
            assertThat(Thread.interrupted()).isFalse();
        }
    }

    @Test
    void errorForAnUnsupportedCreateOnlyHeaderNamesTheConfigKey() throws IOException {
        byte[] error = "<Error><Code>NotImplemented</Code></Error>".getBytes(StandardCharsets.UTF_8);
        withStub(
                exchange -> {
                    exchange.getRequestBody().readAllBytes();
                    exchange.sendResponseHeaders(400, error.length);
                    exchange.getResponseBody().write(error);
                    exchange.close();
                },
                stub -> assertThatThrownBy(() -> stub.create("g/a", new byte[1]))
                        .hasMessageContainingAll("NotImplemented", "backup.s3.createOnlyHeader"));
    }

    @Test
    void versionedBucketIsReportedOnce() throws IOException {
        withStub(
                exchange -> {
                    if (exchange.getRequestURI().getPath().endsWith("versioned")) {
                        exchange.getResponseHeaders().add("x-amz-delete-marker", "true");
                    }
                    exchange.sendResponseHeaders(204, -1);
                    exchange.close();
                },
                stub -> {
                    stub.delete("g/plain");
                    assertThat(warnings).isEmpty();
                    stub.delete("g/versioned");
                    stub.delete("g/versioned");
                });

        assertThat(warnings).singleElement().asString().contains("NoncurrentVersionExpiration");
    }

    private void withStub(HttpHandler handler, ThrowingConsumer<ObjectStore> test) throws IOException {
        HttpServer stub = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        stub.createContext("/", handler);
        stub.start();
        try (ObjectStore stubbed =
                open("http://127.0.0.1:" + stub.getAddress().getPort(), "If-None-Match: *", Duration.ofSeconds(60))) {
            test.accept(stubbed);
        } finally {
            stub.stop(0);
        }
    }

    private ObjectStore open(String endpoint, String header, Duration timeout) throws IOException {
        return new S3Store(
                S3Location.parse(url),
                new StoreOptions(Optional.of(endpoint), Optional.of(S3Server.REGION), true, header, timeout),
                warnings::add);
    }

    private static S3Server server() {
        return Objects.requireNonNull(server);
    }
}
