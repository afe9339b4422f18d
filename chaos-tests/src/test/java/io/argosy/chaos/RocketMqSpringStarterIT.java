package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Builds and runs the {@code rocketmq-v5-client-spring-boot-starter} sample of docs/guides/spring-boot.md. */
@ExtendWith(SharedCluster.class)
@LongRun
class RocketMqSpringStarterIT {

    private static final String SAMPLE_SPRING_BOOT_VERSION = "3.5.16";

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {SAMPLE_SPRING_BOOT_VERSION, "4.2.0"})
    void sampleApplicationReceivesEveryMessageType(String boot, TestCluster cluster) throws Exception {
        copySample(boot);
        run(cluster, "mvn", "-B", "-q", "package");

        String output = run(
                cluster,
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Duser.home=" + directory,
                "-jar",
                "target/shop-1.jar");

        assertThat(output.lines().filter(line -> line.startsWith("got: ")))
                .as(output)
                .containsExactlyInAnyOrder(
                        "got: plain", "got: fails once", "got: delayed", "got: committed", "got: checked");
    }

    /** With a topic for each version, so that no run gets the messages of another. */
    private void copySample(String boot) throws IOException {
        Path sample = TestCluster.homePath("examples/rocketmq-spring");
        assertThat(sample.resolve("pom.xml")).content().contains(SAMPLE_SPRING_BOOT_VERSION);
        try (Stream<Path> sources = Files.walk(sample.resolve("src"))) {
            for (Path file : Stream.concat(Stream.of(sample.resolve("pom.xml")), sources.filter(Files::isRegularFile))
                    .toList()) {
                Path copy = directory.resolve(sample.relativize(file));
                Files.createDirectories(copy.getParent());
                Files.writeString(
                        copy,
                        Files.readString(file)
                                .replace(SAMPLE_SPRING_BOOT_VERSION, boot)
                                .replace("shop-orders", "shop-orders-" + boot.replace('.', '-')));
            }
        }
    }

    /** What it printed; it must succeed. */
    private String run(TestCluster cluster, String... command) throws Exception {
        Path printed = Files.createTempFile(directory, "printed", ".txt");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(printed.toFile());
        builder.environment().put("ARGOSY_ENDPOINTS", cluster.endpoints());
        Process process = builder.start();
        try {
            int code = process.waitFor();
            assertThat(code).as(Files.readString(printed)).isZero();
            return Files.readString(printed);
        } finally {
            process.destroyForcibly();
        }
    }
}
