package io.argosy.build;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Maven rejects a cycle between modules, but not between the top-level directories that group them (ADR 47). */
class DirectoryArchitectureTest {

    private final List<MavenModule> modules;

    DirectoryArchitectureTest() throws IOException {
        modules = MavenModule.list(Path.of("../.."));
    }

    @Test
    void productionCodeOfTopLevelDirectoriesHasNoCycle() {
        assertThat(directoriesInCycles(modules)).isEmpty();
    }

    @Test
    void cycleThroughSeveralDirectoriesIsFound() {
        List<MavenModule> misplaced = modules.stream()
                .map(module -> module.name().equals("bench-harness")
                        ? new MavenModule("benchmarks/harness", module.directory(), module.pom())
                        : module)
                .toList();

        assertThat(directoriesInCycles(misplaced)).containsExactly("benchmarks", "chaos-tests", "tools");
    }

    private static List<String> directoriesInCycles(List<MavenModule> modules) {
        Map<String, Set<String>> reachable = new TreeMap<>();
        for (MavenModule module : modules) {
            Set<String> used = reachable.computeIfAbsent(topLevelDirectory(module), name -> new TreeSet<>());
            for (MavenModule other : modules) {
                if (module.dependenciesOn(other).stream().anyMatch(xml -> !xml.contains("<scope>test</scope>"))) {
                    used.add(topLevelDirectory(other));
                }
            }
            used.remove(topLevelDirectory(module));
        }
        // Warshall's algorithm adds the indirect dependencies.
        reachable.forEach((via, indirect) ->
                reachable.values().stream().filter(used -> used.contains(via)).forEach(used -> used.addAll(indirect)));
        return reachable.entrySet().stream()
                .filter(directory -> directory.getValue().contains(directory.getKey()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private static String topLevelDirectory(MavenModule module) {
        return Path.of(module.name()).getName(0).toString();
    }
}
