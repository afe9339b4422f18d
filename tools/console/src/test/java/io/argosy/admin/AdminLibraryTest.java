package io.argosy.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the direction of the dependencies between the admin library, the console and the CLI. */
final class AdminLibraryTest {

    private static final Pattern PACKAGE_REFERENCE =
            Pattern.compile("picocli(?=\\.\\w)|io\\.argosy\\.(admin|console|cli)\\b(\\.[a-z]+)*");

    @ParameterizedTest
    @CsvSource({
        "admin/format, admin.format",
        "admin, admin admin.format",
        "admin/health, admin.health admin admin.format",
        "admin/query, admin.query admin.health admin admin.format",
        "admin/change, admin.change admin.query admin.health admin admin.format",
        "admin/oidc, admin.oidc admin",
        "console, console admin.oidc admin.change admin.query admin.health admin admin.format"
    })
    void packageUsesOnlyThePackagesBelowItAndNeverPicocli(String directory, String allowed) throws IOException {
        Set<String> used = new TreeSet<>();
        try (Stream<Path> files = Files.list(Path.of("src/main/java/io/argosy", directory))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                PACKAGE_REFERENCE
                        .matcher(Files.readString(file))
                        .results()
                        .map(MatchResult::group)
                        .forEach(name -> used.add(name.replace("io.argosy.", "")));
            }
        }

        assertThat(used).isNotEmpty().isSubsetOf(allowed.split(" "));
    }
}
