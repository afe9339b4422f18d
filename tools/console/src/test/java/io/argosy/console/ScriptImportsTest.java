package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the console's JavaScript modules have no import cycle. */
final class ScriptImportsTest {

    private static final Path SCRIPTS = Path.of("src/main/resources/io/argosy/console/web");

    /** Matches static imports, imports for side effects, re-exports and dynamic imports. */
    private static final Pattern IMPORT = Pattern.compile("\\b(?:from|import)\\s*\\(?\\s*['\"]\\./([^'\"]+)['\"]");

    @Test
    void modulesHaveNoImportCycle() throws IOException {
        Map<String, String> sources = new TreeMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(SCRIPTS, "*.js")) {
            for (Path file : files) {
                sources.put(file.getFileName().toString(), Files.readString(file));
            }
        }

        assertThat(sources).isNotEmpty();
        assertThat(modulesInCycles(sources)).isEmpty();
    }

    @Test
    void indirectCycleIsFound() {
        Map<String, String> sources = Map.of(
                "a.js", "import { b } from './b.js';\nimport { d } from './d.js';",
                "b.js", "import './c.js';",
                "c.js", "export { a } from \"./a.js\";",
                "d.js", "export const d = 1;");

        assertThat(modulesInCycles(sources)).containsExactly("a.js", "b.js", "c.js");
    }

    /** Returns the modules that a topological sort leaves over: those in a cycle, and those that import one. */
    private static Set<String> modulesInCycles(Map<String, String> sources) {
        Map<String, List<String>> imports = new TreeMap<>();
        sources.forEach((name, source) -> imports.put(
                name,
                IMPORT.matcher(source).results().map(match -> match.group(1)).toList()));
        boolean removed = true;
        while (removed) {
            removed = imports.values().removeIf(names -> names.stream().noneMatch(imports::containsKey));
        }
        return imports.keySet();
    }
}
