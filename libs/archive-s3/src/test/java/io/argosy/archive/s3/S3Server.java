package io.argosy.archive.s3;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.archive.ObjectStore;
import io.argosy.archive.ObjectStores;
import io.argosy.archive.StoreOptions;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * Runs an S3 server as a child process on a loopback port, with one bucket in a directory. The long run uses SeaweedFS if it is
 * installed, and all other runs use S3Proxy, which starts faster. Its clients use dummy
 * credentials, and never read the user's AWS files or contact the instance metadata service.
 */
public final class S3Server implements AutoCloseable {

    public static final String BUCKET = "backup";
    public static final String REGION = "us-east-1";

    static final String ACCESS_KEY = "test-access-key";
    static final String SECRET_KEY = "test-secret-key";

    interface Product {
        Process launch(Path directory) throws IOException;

        /** Returns empty until the bucket can be used. */
        OptionalInt readyPort(Path directory) throws IOException;
    }

    private final Path directory;
    private final Process process;
    private final Map<String, Optional<String>> originalSystemProperties = new HashMap<>();
    private int port;

    private S3Server(Path directory, Process process) {
        this.directory = directory;
        this.process = process;
    }

    /**
     * Starts the server, and gives this JVM its credentials until {@link #close()}. Skips the calling test if
     * {@code scripts/setup-tests.sh s3proxy} has not been run.
     *
     * @param directory receives the bucket and the server's log
     */
    public static S3Server start(Path directory) throws IOException {
        Optional<Product> product = findTool("seaweedfs/bin/weed")
                .filter(any -> LongRun.ENABLED)
                .<Product>map(SeaweedFs::new)
                .or(() -> findTool("s3proxy/s3proxy.jar").map(S3Proxy::new));
        assumeTrue(product.isPresent(), "S3Proxy is missing: run scripts/setup-tests.sh s3proxy");
        Process process = product.orElseThrow().launch(Files.createDirectories(directory));
        S3Server server = new S3Server(directory, process);
        try {
            server.setCredentials();
            server.awaitPort(product.orElseThrow());
            server.warmUp();
        } catch (IOException | RuntimeException e) {
            server.close();
            throw e;
        }
        return server;
    }

    private static Optional<Path> findTool(String path) {
        return Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
                .map(root -> root.resolve("target/tools").resolve(path))
                .filter(Files::exists)
                .findFirst();
    }

    /** Returns the value for {@code backup.s3.endpoint}. Clients must use path-style requests. */
    public String endpoint() {
        return "http://127.0.0.1:" + port;
    }

    public StoreOptions options() {
        StoreOptions defaults = StoreOptions.DEFAULT;
        return new StoreOptions(
                Optional.of(endpoint()),
                Optional.of(REGION),
                true,
                defaults.s3CreateOnlyHeader(),
                defaults.requestTimeout());
    }

    /** Returns the environment variables with which another process can use the server. */
    public Map<String, String> environment() {
        return Map.of(
                "AWS_ACCESS_KEY_ID",
                ACCESS_KEY,
                "AWS_SECRET_ACCESS_KEY",
                SECRET_KEY,
                "AWS_SESSION_TOKEN",
                "",
                "AWS_REGION",
                REGION,
                "AWS_EC2_METADATA_DISABLED",
                "true",
                "AWS_CONFIG_FILE",
                nonexistentFilePath(),
                "AWS_SHARED_CREDENTIALS_FILE",
                nonexistentFilePath());
    }

    /** Returns the process ID, with which a test can pause the server. */
    public long pid() {
        return process.pid();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        originalSystemProperties.forEach((name, value) ->
                value.ifPresentOrElse(old -> System.setProperty(name, old), () -> System.clearProperty(name)));
    }

    private void awaitPort(Product product) throws IOException {
        OptionalInt ready = await().atMost(Duration.ofSeconds(60))
                .until(() -> product.readyPort(directory), found -> found.isPresent() || !process.isAlive());
        if (ready.isEmpty()) {
            throw new IOException("the S3 server did not start:\n" + readLog(directory));
        }
        port = ready.getAsInt();
    }

    /**
     * Loads the classes of the server and the SDK. On a busy machine, that exceeds a broker's timeout for its store. So does the second
     * upload to a new SeaweedFS, which can wait until about 15 seconds after its start.
     */
    private void warmUp() throws IOException {
        try (ObjectStore store = ObjectStores.open("s3://" + BUCKET, options())) {
            for (int round = 0; round < 2; round++) {
                store.create("warm-up", new byte[1]);
                store.get("warm-up", 0, 1);
                store.listDirectories("");
                store.delete("warm-up");
            }
        }
    }

    static Path logOf(Path directory) {
        return directory.resolve("server.log");
    }

    static String readLog(Path directory) throws IOException {
        return Files.readString(logOf(directory), StandardCharsets.ISO_8859_1);
    }

    /** System properties come first in the SDK's chain, so no other source of credentials is consulted. */
    private void setCredentials() {
        Map.of(
                        "aws.accessKeyId",
                        ACCESS_KEY,
                        "aws.secretAccessKey",
                        SECRET_KEY,
                        "aws.disableEc2Metadata",
                        "true",
                        "aws.configFile",
                        nonexistentFilePath(),
                        "aws.sharedCredentialsFile",
                        nonexistentFilePath())
                .forEach((name, value) ->
                        originalSystemProperties.put(name, Optional.ofNullable(System.setProperty(name, value))));
    }

    private String nonexistentFilePath() {
        return directory.toAbsolutePath().resolve("absent").toString();
    }
}
