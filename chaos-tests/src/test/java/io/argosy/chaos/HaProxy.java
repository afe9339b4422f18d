package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An HAProxy process on loopback, from {@code scripts/setup-tests.sh} or from the system. */
final class HaProxy implements AutoCloseable {

    private final Process process;

    private HaProxy(Process process) {
        this.process = process;
    }

    private static Path installPath() {
        return TestCluster.homePath("target/tools/haproxy");
    }

    /** Returns the program, or skips the test if it is missing. */
    static Path requireExecutable() {
        Optional<Path> found = Stream.concat(
                        Stream.of(installPath().resolve("usr/sbin")),
                        Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                                .map(Path::of))
                .map(directory -> directory.resolve("haproxy"))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(found.isPresent(), "SKIPPED: needs HAProxy; run scripts/setup-tests.sh");
        return found.orElseThrow();
    }

    /** Starts HAProxy, and returns when it listens on the given port. Its files are stored in {@code directory}. */
    static HaProxy start(String configuration, int port, Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("haproxy.cfg"), configuration);
        Path log = directory.resolve("haproxy.log");
        ProcessBuilder builder = new ProcessBuilder(
                        requireExecutable().toString(), "-db", "-n", "500", "-f", file.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        if (requireExecutable().startsWith(installPath())) {
            try (Stream<Path> directories = Files.list(installPath().resolve("usr/lib"))) {
                builder.environment()
                        .put("LD_LIBRARY_PATH", directories.map(Path::toString).collect(Collectors.joining(":")));
            }
        }
        HaProxy proxy = new HaProxy(builder.start());
        try {
            await().until(() -> !proxy.process.isAlive() || TestCluster.isListening(port));
            assertThat(proxy.process.isAlive()).as(Files.readString(log)).isTrue();
            return proxy;
        } catch (RuntimeException | AssertionError e) {
            proxy.close();
            throw e;
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
