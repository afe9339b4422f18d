package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;

/**
 * The files of a suite that compares Argosy with {@link ApacheKafka}: {@code kafka.txt} has Kafka's observations, and
 * {@code differences.txt} has those in which Argosy differs. A predicate selects the scenarios that ran.
 */
record KafkaRecording(Path directory) {

    static final Path SUITES = Observations.DIRECTORY.resolve("kafka");

    static KafkaRecording of(String suite) {
        return new KafkaRecording(SUITES.resolve(suite));
    }

    Observations kafka() throws IOException {
        return Observations.read(directory.resolve("kafka.txt"));
    }

    Observations differences() throws IOException {
        return Observations.parse(Difference.read(directory).stream()
                .flatMap(difference -> difference.argosyObservationLines().stream())
                .toList());
    }

    Observations argosy() throws IOException {
        return kafka().overriddenBy(differences());
    }

    /** {@code -Dargosy.golden=write} rewrites the record first. */
    void assertKafkaMatches(Observations observed, Predicate<String> scenarios) throws IOException {
        if ("write".equals(System.getProperty("argosy.golden"))) {
            observed.rewrite(
                    directory.resolve("kafka.txt"),
                    scenarios,
                    "Written from a run against Apache Kafka " + ApacheKafka.VERSION);
        }
        assertMatches("Kafka", observed, kafka().filterScenarios(scenarios));
        assertThat(observed.lines())
                .filteredOn(line -> line.contains("/ABORTED: "))
                .isEmpty();
    }

    void assertArgosyMatches(Observations observed, Predicate<String> scenarios) throws IOException {
        assertMatches("Argosy", observed, argosy().filterScenarios(scenarios));
    }

    private void assertMatches(String broker, Observations observed, Observations expected) {
        assertThat(expected.values())
                .as("the selected scenarios in %s", directory)
                .isNotEmpty();
        List<String> deviations = observed.deviationsFrom(expected);
        assertThat(deviations)
                .withFailMessage(
                        "%s differs from the files in %s:%n%s", broker, directory, String.join("\n", deviations))
                .isEmpty();
    }
}
