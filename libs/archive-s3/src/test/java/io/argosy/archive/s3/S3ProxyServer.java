package io.argosy.archive.s3;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.archive.ObjectStore;
import io.argosy.archive.ObjectStores;
import io.argosy.archive.StoreOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs S3Proxy as a child process on a loopback port, with one bucket in a directory. Its clients use dummy
 * credentials, and never read the user's AWS files or contact the instance metadata service.
 */
public final class S3ProxyServer implements AutoCloseable {

    public static final String BUCKET = "backup";
    public static final String REGION = "us-east-1";

    private static final String ACCESS_KEY = "test-access-key";
    private static final String SECRET_KEY = "test-secret-key";
    private static final Pattern STARTED_LOG_LINE = Pattern.compile("Started .*\\{127\\.0\\.0\\.1:(\\d+)}");

    private final Path directory;
    private final Process process;
    private final Map<String, Optional<String>> originalSystemProperties = new HashMap<>();
    private int port;

    private S3ProxyServer(Path directory, Process process) {
        this.directory = directory;
        this.process = process;
    }

    /**
     * Starts the server, and gives this JVM its credentials until {@link #close()}. Skips the calling test if
     * {@code scripts/setup-tests.sh s3proxy} has not been run.
     *
     * @param directory receives the bucket and the server's log
     */
    public static S3ProxyServer start(Path directory) throws IOException {
        Optional<Path> jar = Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
                .map(root -> root.resolve("target/tools/s3proxy/s3proxy.jar"))
                .filter(Files::exists)
                .findFirst();
        assumeTrue(jar.isPresent(), "S3Proxy is missing: run scripts/setup-tests.sh s3proxy");
        Path buckets = directory.toAbsolutePath().resolve("buckets");
        Files.createDirectories(buckets.resolve(BUCKET));
        Properties settings = new Properties();
        settings.putAll(Map.of(
                "s3proxy.endpoint",
                "http://127.0.0.1:0",
                "s3proxy.authorization",
                "aws-v2-or-v4",
                "s3proxy.identity",
                ACCESS_KEY,
                "s3proxy.credential",
                SECRET_KEY,
                "jclouds.provider",
                "filesystem-nio2",
                "jclouds.identity",
                ACCESS_KEY,
                "jclouds.credential",
                SECRET_KEY,
                "jclouds.filesystem.basedir",
                buckets.toString()));
        Path settingsFile = directory.resolve("s3proxy.properties");
        try (OutputStream out = Files.newOutputStream(settingsFile)) {
            settings.store(out, null);
        }
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx512m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UnlockDiagnosticVMOptions",
                        "-XX:-BytecodeVerificationRemote",
                        "-Daws.disableEc2Metadata=true",
                        "-jar",
                        jar.orElseThrow().toString(),
                        "--properties",
                        settingsFile.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("s3proxy.log").toFile())
                .start();
        S3ProxyServer server = new S3ProxyServer(directory, process);
        try {
            server.awaitPort();
            server.setCredentials();
            server.warmUp();
        } catch (IOException | RuntimeException e) {
            server.close();
            throw e;
        }
        return server;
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

    private void awaitPort() throws IOException {
        await().atMost(Duration.ofSeconds(60))
                .until(() -> !process.isAlive()
                        || STARTED_LOG_LINE.matcher(readLog()).find());
        Matcher listening = STARTED_LOG_LINE.matcher(readLog());
        if (!listening.find()) {
            throw new IOException("S3Proxy did not start:\n" + readLog());
        }
        port = Integer.parseInt(listening.group(1));
    }

    /** Loads the classes of the server and the SDK. On a busy machine, that exceeds a broker's timeout for its store. */
    private void warmUp() throws IOException {
        try (ObjectStore store = ObjectStores.open("s3://" + BUCKET, options())) {
            store.create("warm-up", new byte[1]);
            store.get("warm-up", 0, 1);
            store.listDirectories("");
            store.delete("warm-up");
        }
    }

    private String readLog() throws IOException {
        return Files.readString(directory.resolve("s3proxy.log"), StandardCharsets.ISO_8859_1);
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
