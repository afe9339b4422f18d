package io.argosy.archive.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.ObjectStoreContract;
import io.argosy.archive.ObjectStores;
import io.argosy.archive.StoreOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class S3StoreTest extends ObjectStoreContract {

    private static final AtomicInteger TESTS = new AtomicInteger();
    private static @Nullable S3ProxyServer server;

    private final String url = "s3://" + S3ProxyServer.BUCKET + "/test " + TESTS.incrementAndGet() + "/prod+eu";
    private final ObjectStore store;

    S3StoreTest() throws IOException {
        store = ObjectStores.open(url, server().options());
    }

    @BeforeAll
    static void startServer(@TempDir Path directory) throws IOException {
        server = S3ProxyServer.start(directory);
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
        new Archive(store, ArchiveKeys.NONE, "g1").writeProbe(new UUID(1, 1));

        try (ObjectStore ignoring = open(server().endpoint(), "x-oss-forbid-overwrite: true", Duration.ofSeconds(60))) {
            assertThatThrownBy(() -> new Archive(ignoring, ArchiveKeys.NONE, "g1").writeProbe(new UUID(1, 2)))
                    .hasMessageContaining("backup.s3.createOnlyHeader");
        }
    }

    @Test
    void missingBucketIsAnErrorAndNotAMissingObject() throws IOException {
        try (ObjectStore absent = ObjectStores.open("s3://absent/prod", server().options())) {
            assertThatThrownBy(() -> absent.get("g/a", 0, 1))
                    .isInstanceOf(IOException.class)
                    .hasMessageStartingWith("cannot read s3://absent/prod/g/a: NoSuchBucket");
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

    private ObjectStore open(String endpoint, String header, Duration timeout) throws IOException {
        return ObjectStores.open(
                url, new StoreOptions(Optional.of(endpoint), Optional.of(S3ProxyServer.REGION), true, header, timeout));
    }

    private static S3ProxyServer server() {
        return Objects.requireNonNull(server);
    }
}
