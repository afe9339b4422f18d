package io.argosy.chaos;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Enforces the module dependencies in ARCHITECTURE.md. Changing one is a design decision. */
class ArchitectureIT {

    /** The other modules that each module may use. */
    private static final Map<String, List<String>> ALLOWED_DEPENDENCIES = Map.ofEntries(
            Map.entry("archive", List.of()),
            Map.entry("proto", List.of()),
            Map.entry("server", List.of("proto", "wire")),
            Map.entry("wire", List.of("proto")),
            Map.entry("raft", List.of("proto", "wire")),
            Map.entry("client", List.of("proto", "wire")),
            Map.entry("admin", List.of("proto", "wire", "client")),
            Map.entry("console", List.of("proto", "wire", "client", "admin")),
            Map.entry("namesrv", List.of("proto", "wire", "server")),
            Map.entry("broker", List.of("proto", "wire", "server", "raft", "archive")),
            Map.entry("embedded", List.of("proto", "wire", "server", "raft", "archive", "namesrv", "broker")));

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            // Generated, thousands of them, and built without any other module of ours.
            .withImportOption(location -> !location.contains("/io/argosy/proto/"))
            .importPackages("io.argosy");

    static Stream<String> modules() {
        return ALLOWED_DEPENDENCIES.keySet().stream()
                .filter(module -> !module.equals("proto"))
                .sorted();
    }

    @ParameterizedTest
    @MethodSource("modules")
    void moduleHasOnlyAllowedDependencies(String module) {
        String[] forbidden = ALLOWED_DEPENDENCIES.keySet().stream()
                .filter(other -> !other.equals(module))
                .filter(other ->
                        !ALLOWED_DEPENDENCIES.getOrDefault(module, List.of()).contains(other))
                .map(other -> "io.argosy." + other + "..")
                .toArray(String[]::new);

        assertThat(CLASSES.stream().anyMatch(type -> type.getPackageName().startsWith("io.argosy." + module)))
                .as("classes of %s are on the class path", module)
                .isTrue();
        noClasses()
                .that()
                .resideInAPackage("io.argosy." + module + "..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(forbidden)
                .check(CLASSES);
    }

    @Test
    void onlyTheS3StoreUsesTheAwsSdk() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.argosy.archive.s3")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("software.amazon..", "io.argosy.archive.s3")
                .check(CLASSES);
    }

    @Test
    void serversAndClientDoNotUseTheRocketMqClientPackage() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.argosy.chaos..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("apache.rocketmq.v2..")
                .check(CLASSES);
    }
}
