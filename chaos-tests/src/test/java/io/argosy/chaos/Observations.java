package io.argosy.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The observations of one run of a side-by-side suite: a value for each key {@code scenario/label}. */
record Observations(Map<String, String> values) {

    static final List<String> CLIENT_VERSIONS = List.of("4.9.8", "5.3.3");

    /** Runs only the scenarios of priority topics, which the other versions predate, against a broker of its version. */
    static final String PRIORITY_VERSION = "5.5.1";

    static final List<String> ALL_VERSIONS =
            Stream.concat(CLIENT_VERSIONS.stream(), Stream.of(PRIORITY_VERSION)).toList();

    /** Tests run in the directory of their module. */
    static final Path DIRECTORY = Path.of("src/test/resources/side-by-side");

    /** The value of a key that one side lacks, because an earlier step of the scenario had another result. */
    static final String ABSENT_VALUE = "(not observed)";

    private static final String SEPARATOR = ": ";

    static Path recordedObservationsFile(String version) {
        return DIRECTORY.resolve("rocketmq-with-client-" + version + ".txt");
    }

    /** Reads the record of RocketMQ for a client version. */
    static Observations readRecorded(String version) throws IOException {
        return read(recordedObservationsFile(version));
    }

    static Observations read(Path file) throws IOException {
        return parse(Files.readAllLines(file).stream()
                .filter(line -> !line.startsWith("#"))
                .toList());
    }

    static Observations parse(List<String> lines) {
        Map<String, String> values = new LinkedHashMap<>();
        for (String line : lines) {
            String[] parts = line.split(SEPARATOR, 2);
            if (parts.length != 2 || values.put(parts[0], parts[1]) != null) {
                throw new IllegalArgumentException("malformed or duplicate observation: " + line);
            }
        }
        return new Observations(values);
    }

    static String scenarioOf(String key) {
        return key.substring(0, key.indexOf('/'));
    }

    String get(String key) {
        return values.getOrDefault(key, ABSENT_VALUE);
    }

    Set<String> scenarios() {
        return values.keySet().stream().map(Observations::scenarioOf).collect(Collectors.toSet());
    }

    boolean isLongRunOnly(String scenario) {
        return values.containsKey(scenario + "/long run only");
    }

    Observations filterScenarios(Predicate<String> scenarios) {
        Map<String, String> kept = new LinkedHashMap<>(values);
        kept.keySet().removeIf(key -> !scenarios.test(scenarioOf(key)));
        return new Observations(kept);
    }

    Observations overriddenBy(Observations other) {
        Map<String, String> merged = new LinkedHashMap<>(values);
        merged.putAll(other.values);
        return new Observations(merged);
    }

    /** Describes each key whose value is not the expected one. */
    List<String> deviationsFrom(Observations expected) {
        Set<String> keys = new LinkedHashSet<>(expected.values.keySet());
        keys.addAll(values.keySet());
        List<String> deviations = new ArrayList<>();
        for (String key : keys) {
            if (!get(key).equals(expected.get(key))) {
                deviations.add(key + SEPARATOR + get(key) + "   (expected " + expected.get(key) + ")");
            }
        }
        return deviations;
    }

    /** Replaces the selected scenarios in a record with these observations, and keeps the others. */
    void rewrite(Path file, Predicate<String> selected, String origin) throws IOException {
        List<String> lines = new ArrayList<>(
                read(file).filterScenarios(selected.negate()).overriddenBy(this).lines());
        lines.sort(Comparator.comparing(Observations::scenarioOf));
        lines.add(0, "# " + origin + ". Do not edit.");
        Files.write(file, lines);
    }

    List<String> lines() {
        return values.entrySet().stream()
                .map(entry -> entry.getKey() + SEPARATOR + entry.getValue())
                .toList();
    }
}
