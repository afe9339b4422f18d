package io.argosy.rules;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.properties.HasAnnotations;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.argosy.client.ArgosyClient;
import java.io.File;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Forbids the known causes of flaky tests in the test code of all modules. This class is in the module that is built
 * last.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TestCodeRulesTest {

    private static final Path RULE_EXEMPTIONS_FILE = Path.of("src/test/resources/test-code-exceptions.txt");

    private final JavaClasses classes;

    private final Set<String> compiledClassNames = new HashSet<>();

    /** The class file of every violator contains one of the {@code markers}. Other files skip the slow import. */
    record Rule(String name, String advice, List<String> markers, Predicate<JavaClass> isViolatedBy) {
        @Override
        public String toString() {
            return name;
        }
    }

    TestCodeRulesTest() throws IOException {
        List<String> markers =
                rules().stream().flatMap(rule -> rule.markers().stream()).toList();
        List<Path> roots = Pattern.compile("<module>(.*)</module>")
                .matcher(Files.readString(Path.of("../pom.xml")))
                .results()
                .map(module -> Path.of("..", module.group(1), "target/test-classes"))
                .filter(Files::exists)
                .toList();
        List<Path> candidates = new ArrayList<>();
        for (Path root : roots) {
            try (Stream<Path> files = Files.walk(root)) {
                for (Path file :
                        files.filter(path -> path.toString().endsWith(".class")).toList()) {
                    compiledClassNames.add(root.relativize(file)
                            .toString()
                            .replace(".class", "")
                            .replace(File.separatorChar, '.'));
                    if (markers.stream().anyMatch(Files.readString(file, ISO_8859_1)::contains)) {
                        candidates.add(file);
                    }
                }
            }
        }
        classes = new ClassFileImporter().importPaths(candidates);
    }

    static List<Rule> rules() {
        return List.of(
                new Rule(
                        "sleep",
                        "wait for a condition",
                        List.of("sleep", "parkNanos"),
                        callsMethodMatching(
                                "java\\..*\\.(Thread\\.sleep|TimeUnit\\.sleep|LockSupport\\.parkNanos)\\(.*")),
                new Rule(
                        "clock",
                        "inject a clock, or take the time from the system's own records",
                        List.of("nanoTime", "currentTimeMillis", "\3now"), // A name follows its length.
                        callsMethodMatching(
                                "java\\.(lang\\.System\\.(nanoTime|currentTimeMillis)|time\\.\\w+\\.now)\\(\\)")),
                new Rule(
                        "client",
                        "get the client from the fixture, which sets a long request timeout",
                        List.of("ArgosyClient$Builder", "ClientConfigurationBuilder"),
                        callsMethodMatching(
                                ".*\\.(ArgosyClient\\.builder|apis\\.ClientConfiguration\\.newBuilder)\\(\\)")),
                new Rule(
                        "common-pool",
                        "pass Background.THREADS",
                        List.of("supplyAsync", "runAsync"),
                        callsMethodMatching(".*\\.CompletableFuture\\.(supply|run)Async\\([^,]*\\)")),
                new Rule(
                        "timeout",
                        "keep the default timeout, or allow at least 180 seconds",
                        List.of("/Timeout;"),
                        type -> annotations(type, Timeout.class)
                                .anyMatch(timeout -> timeout.unit().toSeconds(timeout.value()) < 180)),
                new Rule(
                        "disabled",
                        "use @LongRun, or an assumption that names what the host lacks",
                        List.of("/EnabledIfSystemProperty;", "/Disabled;"),
                        type -> Stream.of(EnabledIfSystemProperty.class, Disabled.class)
                                .anyMatch(kind ->
                                        annotations(type, kind).findAny().isPresent())));
    }

    @ParameterizedTest
    @MethodSource("rules")
    void eachRuleIsViolatedOnlyByClassesOnTheExceptionList(Rule rule) throws IOException {
        Set<String> violators = new TreeSet<>();
        classes.stream()
                .filter(rule.isViolatedBy())
                .forEach(type -> violators.add(type.getName().split("\\$", 2)[0]));
        List<String> exceptions = Files.readAllLines(RULE_EXEMPTIONS_FILE).stream()
                .map(line -> line.split(" +", 3))
                .filter(fields -> fields[0].equals(rule.name()))
                .map(fields -> "io.argosy." + fields[1])
                .toList();

        assertThat(violators.remove(getClass().getName()))
                .as("the rule '%s' finds the planted violation", rule.name())
                .isTrue();
        assertThat(violators)
                .filteredOn(name -> !exceptions.contains(name))
                .as("violations of the rule '%s': %s", rule.name(), rule.advice())
                .isEmpty();
        assertThat(exceptions)
                .filteredOn(name -> compiledClassNames.contains(name) && !violators.contains(name))
                .as("exceptions to the rule '%s' to remove from %s", rule.name(), RULE_EXEMPTIONS_FILE)
                .isEmpty();
    }

    private static Predicate<JavaClass> callsMethodMatching(String methodRegex) {
        Predicate<String> method = Pattern.compile(methodRegex).asMatchPredicate();
        return type -> type.getCodeUnitAccessesFromSelf().stream()
                .anyMatch(access -> method.test(access.getTarget().getFullName()));
    }

    private static <A extends Annotation> Stream<A> annotations(JavaClass type, Class<A> kind) {
        return Stream.<HasAnnotations<?>>concat(Stream.of(type), type.getMethods().stream())
                .flatMap(element -> element.tryGetAnnotationOfType(kind).stream());
    }

    /** Never runs. */
    @Timeout(60)
    @EnabledIfSystemProperty(named = "argosy.long", matches = "true")
    static LongSupplier deliberateRuleViolations() throws InterruptedException {
        Thread.sleep(1);
        CompletableFuture.supplyAsync(ArgosyClient::builder).join();
        return System::nanoTime;
    }
}
