package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.wire.testing.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;

/** One node of Apache Kafka on loopback. Its log stays in {@code chaos-tests/target/cluster-logs}. */
final class ApacheKafka implements AutoCloseable {

    static final String VERSION = "4.3.0";

    private static final String SETTINGS = """
            process.roles=broker,controller
            node.id=1
            listeners=PLAINTEXT://127.0.0.1:%1$s,CONTROLLER://127.0.0.1:%2$s
            controller.quorum.voters=1@127.0.0.1:%2$s
            controller.listener.names=CONTROLLER
            log.dirs=%3$s
            log.cleaner.dedupe.buffer.size=4194304
            broker.session.timeout.ms=90000
            offsets.commit.timeout.ms=60000
            offsets.topic.num.partitions=1
            offsets.topic.replication.factor=1
            transaction.state.log.num.partitions=1
            transaction.state.log.replication.factor=1
            transaction.state.log.min.isr=1
            group.initial.rebalance.delay.ms=0
            """;

    private final int port = FreePort.address().getPort();
    private final Path directory;
    private final Path log;
    private final Process process;

    private ApacheKafka(String name, String... settings) throws IOException {
        directory = TestCluster.workPath(name);
        RunDirectoryCleaner.delete(directory);
        log = Files.createDirectories(TestCluster.homePath("chaos-tests/target/cluster-logs"))
                .resolve(name + ".log");
        String file = Files.writeString(
                        Files.createDirectories(directory).resolve("server.properties"),
                        SETTINGS.formatted(port, FreePort.address().getPort(), directory.resolve("data"))
                                + String.join("\n", settings))
                .toString();
        Process format = launch(
                "kafka.tools.StorageTool", "format", "-t", Uuid.randomUuid().toString(), "-c", file);
        assertThat(format.onExit().join().exitValue())
                .as("exit code; see %s", log)
                .isZero();
        process = launch("kafka.Kafka", file);
    }

    /**
     * Returns when the node is ready. Skips the test if Kafka is not installed.
     *
     * @param settings further lines of {@code server.properties}
     */
    static ApacheKafka start(String name, String... settings) throws IOException {
        ApacheKafka kafka = new ApacheKafka(name, settings);
        try {
            PollingWaiter.await("the start of Kafka; see " + kafka.log, () -> TestCluster.isListening(kafka.port));
        } catch (RuntimeException e) {
            kafka.close();
            throw e;
        }
        return kafka;
    }

    /** Returns the class path of the broker and its tools. Skips the test if they are not installed. */
    static String classPath() {
        Path libraries = TestCluster.homePath("target/tools/kafka/lib");
        assumeTrue(
                Files.exists(libraries.resolve("kafka-server-" + VERSION + ".jar")),
                "SKIPPED: needs Apache Kafka; run scripts/setup-tests.sh kafka");
        return libraries + "/*";
    }

    private Process launch(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
        command.addAll(TestCluster.JVM_FLAGS);
        command.addAll(List.of("-Xmx512m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", classPath()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    int port() {
        return port;
    }

    String bootstrapServers() {
        return "127.0.0.1:" + port;
    }

    Admin newAdmin() {
        return Admin.create(Map.of("bootstrap.servers", bootstrapServers()));
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        RunDirectoryCleaner.delete(directory);
    }
}
