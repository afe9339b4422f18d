package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

    /** These let the broker create their topic. Most others need two partitions. */
    private static final Set<String> AUTO_CREATING = Set.of("defaults", "sarama", "spring");

    /** These need three partitions, and permission to administer their share group. */
    private static final List<String> WITH_SHARE_GROUPS = List.of("share-spring", "share-tools");

    /** These read the variable {@code GROUP_PROTOCOL}. */
    private static final Set<String> WITH_BOTH_PROTOCOLS =
            Set.of(KafkaPrograms.NEWEST_JAVA_CLIENT, "librdkafka", "spring");

    /** In the consumer protocol, a static member cannot replace one that is still active. */
    private static final Set<String> CLASSIC_OBSERVATIONS = Set.of(
            KafkaPrograms.NEWEST_JAVA_CLIENT + "/rebalances for a static member",
            KafkaPrograms.NEWEST_JAVA_CLIENT + "/commit of the replaced member");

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
                .filter(KafkaApplications::isSelected);
    }

    static Stream<String> namesWithShareGroups() {
        return WITH_SHARE_GROUPS.stream().filter(KafkaApplications::isSelected);
    }

    private static boolean isSelected(String name) {
        return name.matches(System.getProperty("argosy.scenarios", ".*"));
    }

    static Stream<String> namesWithBothProtocols() {
        return names().filter(WITH_BOTH_PROTOCOLS::contains);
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
            case "tools" -> KafkaPrograms.tools("tools.sh");
            case "share-spring" -> KafkaPrograms.java("spring", "spring/Workshop.java", "workshop.Workshop");
            case "share-tools" -> KafkaPrograms.tools("share-tools.sh");
            default -> KafkaPrograms.java(name, "java/Application.java", "Application");
        };
    }

    static Observations run(String name, String broker, String bootstrapServers, Path workingDirectory)
            throws IOException, InterruptedException, ExecutionException {
        return run(name, "classic", broker, bootstrapServers, workingDirectory);
    }

    /** Checks that an application observes with {@code group.protocol=consumer} what it does with the classic protocol. */
    static void assertSameWithConsumerProtocol(
            Observations classic, String name, String broker, String bootstrapServers, Path workingDirectory)
            throws IOException, InterruptedException, ExecutionException {
        Map<String, String> expected =
                new LinkedHashMap<>(classic.filterScenarios(name::equals).values());
        expected.keySet().removeAll(CLASSIC_OBSERVATIONS);
        Observations observed = run(name, "consumer", broker, bootstrapServers, workingDirectory);
        assertThat(observed.deviationsFrom(new Observations(expected))).isEmpty();
    }

    private static Observations run(
            String name, String protocol, String broker, String bootstrapServers, Path workingDirectory)
            throws IOException, InterruptedException, ExecutionException {
        String topic = protocol.equals("classic") ? name : name + '-' + protocol;
        Path logs = KafkaPrograms.logDirectory("applications-on-" + broker);
        Path output = logs.resolve(topic + ".out");
        ProcessBuilder program = program(name)
                .directory(workingDirectory.toFile())
                .redirectOutput(output.toFile())
                .redirectError(logs.resolve(topic + ".err").toFile());
        program.command().addAll(List.of(bootstrapServers, topic));
        program.environment().put("GROUP_PROTOCOL", protocol);
        if (!AUTO_CREATING.contains(name)) {
            KafkaTopics.create(bootstrapServers, topic, WITH_SHARE_GROUPS.contains(name) ? 3 : 2);
        }
        List<String> lines = new ArrayList<>();
        Process process = program.start();
        try {
            if (!process.waitFor(Long.getLong("argosy.scenarioTimeoutSeconds", 180), TimeUnit.SECONDS)
                    || process.exitValue() != 0) {
                lines.add(name + "/ABORTED: see " + logs);
            } else {
                // librdkafka silently turns off a codec if the advertised versions do not suit it.
                lines.add(name + "/stored codecs: " + KafkaTopics.codecs(bootstrapServers, topic));
            }
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        Files.readAllLines(output).stream()
                .filter(line -> line.startsWith("> "))
                .forEach(line -> lines.add(name + "/" + line.substring(2).replace(topic, name)));
        return Observations.parse(lines);
    }
}
