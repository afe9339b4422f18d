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
import java.util.stream.Collectors;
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
            share.coordinator.state.topic.num.partitions=1
            share.coordinator.state.topic.replication.factor=1
            share.coordinator.state.topic.min.isr=1
            group.initial.rebalance.delay.ms=0
            """;

    private static final String SASL_SETTINGS = """
            listeners=PLAINTEXT://127.0.0.1:%1$s,CONTROLLER://127.0.0.1:%2$s,SASL_PLAINTEXT://127.0.0.1:%4$s
            listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
            authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
            super.users=User:ANONYMOUS;User:root
            sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
            listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required %5$s;
            listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
            listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
            """;

    private final int port = FreePort.address().getPort();
    private final int saslPort = FreePort.address().getPort();
    private final Path directory;
    private final Path log;
    private final String file;
    private Process process;

    private ApacheKafka(String name, List<String> users, String password, String... settings) throws IOException {
        directory = TestCluster.workPath(name);
        RunDirectoryCleaner.delete(directory);
        log = Files.createDirectories(TestCluster.homePath("chaos-tests/target/cluster-logs"))
                .resolve(name + ".log");
        String template = users.isEmpty() ? SETTINGS : SETTINGS + SASL_SETTINGS;
        String plainUsers = users.stream()
                .map(user -> "user_%s=\"%s\"".formatted(user, password))
                .collect(Collectors.joining(" "));
        file = Files.writeString(
                        Files.createDirectories(directory).resolve("server.properties"),
                        template.formatted(
                                        port,
                                        FreePort.address().getPort(),
                                        directory.resolve("data"),
                                        saslPort,
                                        plainUsers)
                                + String.join("\n", settings))
                .toString();
        List<String> arguments = new ArrayList<>(List.of(
                "kafka.tools.StorageTool", "format", "-t", Uuid.randomUuid().toString(), "-c", file));
        for (String user : users) {
            for (String mechanism : List.of("SCRAM-SHA-256", "SCRAM-SHA-512")) {
                arguments.addAll(
                        List.of("--add-scram", "%s=[name=%s,password=%s]".formatted(mechanism, user, password)));
            }
        }
        Process format = launch(arguments.toArray(String[]::new));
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
        return startWithUsers(name, List.of(), "", settings);
    }

    /** Also opens {@link #saslPort()}, which requires a login, and ACLs for all users except "root". */
    static ApacheKafka startWithUsers(String name, List<String> users, String password, String... settings)
            throws IOException {
        ApacheKafka kafka = new ApacheKafka(name, users, password, settings);
        try {
            PollingWaiter.await(
                    "the start of Kafka; see " + kafka.log,
                    () -> TestCluster.isListening(kafka.port)
                            && (users.isEmpty() || TestCluster.isListening(kafka.saslPort)));
        } catch (RuntimeException e) {
            kafka.close();
            throw e;
        }
        return kafka;
    }

    /** Shuts the node down gracefully and starts it again, which raises the leader epochs of its partitions. */
    void restart() throws IOException {
        process.destroy();
        process.onExit().join();
        process = launch("kafka.Kafka", file);
        PollingWaiter.await("the restart of Kafka; see " + log, () -> TestCluster.isListening(port));
    }

    static String classPath() {
        return libraries() + "/*";
    }

    /** Returns the directory with the jars of the broker and its tools. Skips the test if they are not installed. */
    static Path libraries() {
        Path libraries = TestCluster.homePath("target/tools/kafka/lib");
        assumeTrue(
                Files.exists(libraries.resolve("kafka-server-" + VERSION + ".jar")),
                "SKIPPED: needs Apache Kafka; run scripts/setup-tests.sh kafka");
        return libraries;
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

    int saslPort() {
        return saslPort;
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
