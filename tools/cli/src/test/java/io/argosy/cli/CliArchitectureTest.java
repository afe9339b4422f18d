package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Enforces the package dependencies that ARCHITECTURE.md describes. Changing them is a design decision. */
final class CliArchitectureTest {

    private static final Path SOURCES = Path.of("src/main/java/io/argosy/cli");

    /** All command packages may use these packages, and each of them may use the ones before it. */
    private static final List<String> SHARED_PACKAGES = List.of("basics", "output", "connection");

    /** Maps each command package to the other command packages that it may use. */
    private static final Map<String, List<String>> COMMAND_PACKAGES = Map.ofEntries(
            Map.entry("topics", List.of()),
            Map.entry("groups", List.of()),
            Map.entry("messages", List.of("groups")),
            Map.entry("dlq", List.of()),
            Map.entry("backup", List.of()),
            Map.entry("users", List.of()),
            Map.entry("config", List.of("topics", "users")),
            Map.entry("secrets", List.of()),
            Map.entry("cluster", List.of("users", "secrets", "topics")),
            Map.entry("support", List.of("config", "cluster")),
            Map.entry("migrate", List.of("config", "topics", "users")),
            Map.entry("profiles", List.of()),
            Map.entry("servers", List.of("profiles")),
            Map.entry("monitoring", List.of()));

    private static final Pattern PACKAGE_REFERENCE = Pattern.compile("io\\.argosy\\.cli\\.(\\w+)");

    @Test
    void packagesDependOnlyOnLowerLayers() throws IOException {
        List<String> upwards = new ArrayList<>();
        int seen = 0;
        for (Path file : sources()) {
            String directory = SOURCES.relativize(file).getName(0).toString();
            Matcher named = PACKAGE_REFERENCE.matcher(Files.readString(file));
            while (named.find()) {
                seen++;
                if (!named.group(1).equals(directory)
                        && !allowedDependencies(directory).contains(named.group(1))) {
                    upwards.add(file.getFileName() + " uses " + named.group());
                }
            }
        }

        assertThat(upwards).isEmpty();
        assertThat(seen).isGreaterThan(100);
    }

    /** Omits the root package, which starts the program and may use all packages. */
    private static List<Path> sources() throws IOException {
        try (Stream<Path> files = Files.walk(SOURCES)) {
            return files.filter(file -> file.toString().endsWith(".java") && !SOURCES.equals(file.getParent()))
                    .toList();
        }
    }

    private static List<String> allowedDependencies(String directory) {
        int shared = SHARED_PACKAGES.indexOf(directory);
        if (shared >= 0) {
            return SHARED_PACKAGES.subList(0, shared);
        }
        List<String> known = Optional.ofNullable(COMMAND_PACKAGES.get(directory))
                .orElseThrow(() -> new AssertionError("add the new package to this test: " + directory));
        return Stream.concat(SHARED_PACKAGES.stream(), known.stream()).toList();
    }
}
