package io.argosy.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Applications with unmodified Kafka clients, which print their observations as {@code > label: value}. Each uses a
 * topic of its own name, and most read {@link #FOREIGN_TOPIC}. Both brokers keep their defaults for topics.
 * {@code -Dargosy.scenarios=REGEX} selects some of them.
 */
final class KafkaApplications {
    static final KafkaRecording RECORDING = KafkaRecording.of("applications");

    /** Has the messages "first" and "second", which another client has sent. */
    static final String FOREIGN_TOPIC = "foreign";

    /** These let the broker create their topic. The others need two partitions. */
    private static final Set<String> AUTO_CREATING = Set.of("defaults", "sarama", "spring");

    private KafkaApplications() {}

    static Stream<String> names() {
        return Stream.of(
                        "java-2.8.2",
                        "java-3.9.1",
                        KafkaPrograms.NEWEST_JAVA_CLIENT,
                        "librdkafka",
                        "kcat",
                        "kafka-python",
                        "kafkajs",
                        "sarama",
                        "defaults",
                        "spring",
                        "tools")
                .filter(name -> name.matches(System.getProperty("argosy.scenarios", ".*")));
    }

    private static ProcessBuilder program(String name) throws IOException {
        return switch (name) {
            case "librdkafka" -> KafkaPrograms.python("with_librdkafka.py");
            case "kcat" -> KafkaPrograms.kcat("kcat.sh");
            case "kafka-python" -> KafkaPrograms.python("with_kafka_python.py");
            case "kafkajs" -> KafkaPrograms.kafkaJs("application.js");
            case "sarama" -> KafkaPrograms.sarama("application.go");
            case "defaults" -> KafkaPrograms.java(KafkaPrograms.NEWEST_JAVA_CLIENT, "java/Defaults.java", "Defaults");
            case "spring" -> KafkaPrograms.java(name, "spring/Shop.java", "shop.Shop");
            case "tools" -> KafkaPrograms.tools();
            default -> KafkaPrograms.java(name, "java/Application.java", "Application");
        };
    }

    static Observations run(String name, String broker, String bootstrapServers, Path workingDirectory)
            throws IOException, InterruptedException, ExecutionException {
        Path logs = KafkaPrograms.logDirectory("applications-on-" + broker);
        Path output = logs.resolve(name + ".out");
        ProcessBuilder program = program(name)
                .directory(workingDirectory.toFile())
                .redirectOutput(output.toFile())
                .redirectError(logs.resolve(name + ".err").toFile());
        program.command().addAll(List.of(bootstrapServers, name));
        if (!AUTO_CREATING.contains(name)) {
            KafkaTopics.create(bootstrapServers, name, 2);
        }
        List<String> lines = new ArrayList<>();
        Process process = program.start();
        try {
            if (!process.waitFor(Long.getLong("argosy.scenarioTimeoutSeconds", 180), TimeUnit.SECONDS)
                    || process.exitValue() != 0) {
                lines.add(name + "/ABORTED: see " + logs);
            } else {
                // librdkafka silently turns off a codec if the advertised versions do not suit it.
                lines.add(name + "/stored codecs: " + KafkaTopics.codecs(bootstrapServers, name));
            }
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        Files.readAllLines(output).stream()
                .filter(line -> line.startsWith("> "))
                .forEach(line -> lines.add(name + "/" + line.substring(2)));
        return Observations.parse(lines);
    }
}
