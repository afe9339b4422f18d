package io.argosy.chaos;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs Kafka clients, Connect and Streams over SASL_SSL, as a user with only the permissions of an application. */
@LongRun
class KafkaSecuredApplicationsIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    private static Path directory;

    @AutoClose
    private static TestCluster cluster;

    @AutoClose
    private static Admin admin;

    private static String password;

    private final List<Process> processes = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        cluster = TestCluster.start(
                "kafka-secured",
                3,
                Map.of(
                        "ARGOSY_CLIENT_TLS_CERTIFICATE", directory + "/server-localhost.pem",
                        "ARGOSY_CLIENT_TLS_KEY", directory + "/server-localhost.key"),
                unstarted -> unstarted.runCli("tls", "init", "--hosts", "localhost", "--out", directory.toString()));
        cluster.createUser("admin", "--superuser");
        password = cluster.createUser("shop");
        write("shop.secret", password);
        cluster.runCli("acl", "grant", "shop", "publish", "topic:shop.*");
        cluster.runCli("acl", "grant", "shop", "subscribe", "topic:shop.*");
        cluster.runCli("acl", "grant", "shop", "subscribe", "group:shop.*");
        cluster.runCli("acl", "grant", "shop", "subscribe", "group:connect-sink");
        cluster.runCli("cluster", "access", "on", "--yes");
        cluster.runCli("topic", "create", "foreign");
        admin = Admin.create(Utils.loadProps(write("admin.properties", javaSettings("SCRAM-SHA-256"))));
    }

    @AfterEach
    void stopPrograms() {
        for (Process process : processes) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().onExit().join();
        }
    }

    /** Each program creates a topic, sends and consumes a record, and prints its first error for two mistakes. */
    @ParameterizedTest
    @CsvSource({
        "java-2.8.2, SCRAM-SHA-256, SaslAuthenticationException",
        "java-3.9.1, PLAIN, SaslAuthenticationException",
        "java-4.4.0, SCRAM-SHA-512, SaslAuthenticationException",
        "librdkafka, SCRAM-SHA-512, _AUTHENTICATION",
        "librdkafka, PLAIN, _AUTHENTICATION",
        "kcat, SCRAM-SHA-256, SASL authentication error",
        "kafka-python, SCRAM-SHA-512, SaslAuthenticationFailedError",
        "kafka-python, PLAIN, SaslAuthenticationFailedError",
        "sarama, PLAIN, SASL Authentication failed",
        "kafkajs, SCRAM-SHA-256, KafkaJSSASLAuthenticationError",
        "kafkajs, PLAIN, KafkaJSSASLAuthenticationError"
    })
    void clientWorksAndReportsAWrongPasswordInsteadOfATimeout(String client, String mechanism, String loginError)
            throws Exception {
        String topic = "shop." + client + "." + mechanism;
        ProcessBuilder program = switch (client) {
            case "librdkafka" -> KafkaPrograms.python("secured_librdkafka.py");
            case "kcat" -> KafkaPrograms.kcat("secured-kcat.sh");
            case "kafka-python" -> KafkaPrograms.python("secured_kafka_python.py");
            case "sarama" -> KafkaPrograms.sarama("secured.go");
            case "kafkajs" -> KafkaPrograms.kafkaJs("secured.js");
            case "java-2.8.2" -> KafkaPrograms.onJava17(client, "java/Secured.java");
            default -> KafkaPrograms.java(client, "java/Secured.java", "Secured");
        };
        write("client.properties", javaSettings(mechanism));
        program.environment()
                .putAll(Map.of(
                        "SERVERS", cluster.replicaAddress(cluster.awaitLeader() % 3 + 1),
                        "CA", directory + "/authority.pem",
                        "MECHANISM", mechanism,
                        "PASSWORD", password,
                        "TOPIC", topic));

        Process process = launch(topic, program);

        assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS) && process.exitValue() == 0)
                .as("the program succeeds; see %s", log(topic + ".err"))
                .isTrue();
        assertThat(Files.readString(log(topic + ".out")))
                .contains("> received: hello\n")
                .containsPattern("(?i)> foreign topic: .*(topic.?authorization|not authorized to access this topic)")
                .containsPattern("> wrong password: .*" + loginError);
        assertThat(committedRecords(topic)).isEqualTo(1);
    }

    @Test
    void standaloneConnectCopiesAFileThroughATopicAcrossAFailover() throws Exception {
        List<String> lines =
                IntStream.range(0, 1000).mapToObj(number -> "line " + number).toList();
        Path source = Files.write(directory.resolve("source.txt"), lines);
        Path copy = Files.createFile(directory.resolve("copy.txt"));
        String clients = Stream.of("", "producer.", "consumer.", "admin.")
                .map(prefix -> javaSettings("SCRAM-SHA-512").replaceAll("(?m)^", prefix))
                .collect(Collectors.joining());
        String worker = write("worker.properties", clients + """
                producer.enable.idempotence=true
                listeners=http://127.0.0.1:0
                plugin.discovery=service_load
                key.converter=org.apache.kafka.connect.storage.StringConverter
                value.converter=org.apache.kafka.connect.storage.StringConverter
                offset.storage.file.filename=connect.offsets
                offset.flush.interval.ms=500
                """);
        String reader = write("source.properties", """
                name=source
                connector.class=FileStreamSource
                file=source.txt
                topic=shop.lines
                topic.creation.default.partitions=1
                topic.creation.default.replication.factor=3
                """);
        String writer = write("sink.properties", """
                name=sink
                connector.class=FileStreamSink
                file=copy.txt
                topics=shop.lines
                consumer.override.allow.auto.create.topics=false
                """);

        Process connect = launch("connect", KafkaPrograms.connectStandalone(), worker, reader, writer);
        awaitWhileRunning(
                connect, () -> assertThat(committedRecords("connect-sink")).isEqualTo(1000));
        cluster.killAndRestartLeader();
        Files.write(source, lines, APPEND);

        awaitWhileRunning(
                connect, () -> assertThat(committedRecords("connect-sink")).isEqualTo(2000));
        assertThat(copy).hasSameTextualContentAs(source);
    }

    @Test
    void statelessStreamsApplicationTransformsMessagesOfAnotherProtocol() throws Exception {
        cluster.runCli("topic", "create", "shop.words", "--queues", "2");
        runAsShop("produce", "shop.words", "--file", write("words.txt", "home\n#comment\ncart\n"));
        String settings = write("streams.properties", javaSettings("SCRAM-SHA-256") + """
                application.id=shop.streams
                state.dir=streams
                commit.interval.ms=500
                """);

        Process streams =
                launch("streams", KafkaPrograms.java("frameworks", "frameworks/Uppercase.java", "Uppercase"), settings);

        awaitWhileRunning(
                streams, () -> assertThat(committedRecords("shop.streams")).isEqualTo(3));
        assertThat(runAsShop("consume", "shop.uppercase", "--until-end"))
                .contains("HOME", "CART")
                .doesNotContain("COMMENT");
    }

    private static String javaSettings(String mechanism) {
        return """
                bootstrap.servers=%s
                security.protocol=SASL_SSL
                ssl.truststore.type=PEM
                ssl.truststore.location=%s/authority.pem
                sasl.mechanism=%s
                sasl.jaas.config=org.apache.kafka.common.security.%sLoginModule required username="shop" password="%s";
                """.formatted(
                        KafkaTopics.bootstrapServers(cluster),
                        directory,
                        mechanism,
                        mechanism.equals("PLAIN") ? "plain.Plain" : "scram.Scram",
                        password);
    }

    private static long committedRecords(String group) throws Exception {
        return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().values().stream()
                .mapToLong(OffsetAndMetadata::offset)
                .sum();
    }

    private static String runAsShop(String... arguments) {
        Stream<String> user = Stream.of("--user=shop", "--user-secret-file=" + directory.resolve("shop.secret"));
        return cluster.runCli(Stream.concat(Stream.of(arguments), user).toArray(String[]::new));
    }

    private Process launch(String name, ProcessBuilder program, String... arguments) throws IOException {
        program.command().addAll(List.of(arguments));
        Process process = program.directory(directory.toFile())
                .redirectOutput(log(name + ".out").toFile())
                .redirectError(log(name + ".err").toFile())
                .start();
        processes.add(process);
        return process;
    }

    private static void awaitWhileRunning(Process process, ThrowingRunnable assertion) {
        await().atMost(TIMEOUT)
                .failFast("the program has ended", () -> !process.isAlive())
                .untilAsserted(assertion);
    }

    private static Path log(String name) throws IOException {
        return KafkaPrograms.logDirectory("secured-applications").resolve(name);
    }

    private static String write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text).toString();
    }
}
