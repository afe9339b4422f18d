package io.argosy.build;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the modules whose tests a set of changed files can affect. */
final class AffectedModules {

    /** This module checks the test code and the links of all modules. */
    private static final String ALWAYS_AFFECTED = "examples";

    private static final Pattern DOCUMENT_PATH = Pattern.compile("\\.md\"|docs[/\"]");

    private AffectedModules() {}

    /** Reads one changed file per line, and prints one module per line. */
    public static void main(String[] arguments) throws IOException {
        List<String> files = new String(System.in.readAllBytes(), UTF_8).lines().toList();
        of(MavenModule.list(Path.of("")), files).forEach(System.out::println);
    }

    static List<String> of(List<MavenModule> modules, List<String> changedFiles) throws IOException {
        Set<MavenModule> changedCode = new HashSet<>();
        Set<MavenModule> changedTests = new HashSet<>();
        boolean documentsChanged = false;
        for (String file : changedFiles) {
            Optional<MavenModule> owner = modules.stream()
                    .filter(module -> file.startsWith(module.name() + '/'))
                    .findFirst();
            if (file.startsWith("docs/") || file.endsWith(".md")) {
                documentsChanged = true;
            } else if (owner.isEmpty()) {
                changedCode.addAll(modules);
            } else {
                (file.contains("/src/test/") ? changedTests : changedCode).add(owner.get());
            }
        }
        Stream.Builder<String> affected = Stream.builder();
        for (MavenModule module : modules) {
            if (changedCode.stream().anyMatch(module::dependsOn)) {
                changedCode.add(module);
            }
            if (changedCode.contains(module)
                    || changedTests.contains(module)
                    || changedTests.stream().anyMatch(module::usesTestsOf)
                    || (documentsChanged && readsDocuments(module))
                    || (module.name().equals(ALWAYS_AFFECTED) && !changedFiles.isEmpty())) {
                affected.add(module.name());
            }
        }
        return affected.build().toList();
    }

    private static boolean readsDocuments(MavenModule module) throws IOException {
        SourceSet tests = module.tests();
        for (String type : tests.types()) {
            if (DOCUMENT_PATH.matcher(Files.readString(tests.sourceFile(type))).find()) {
                return true;
            }
        }
        return false;
    }
}
