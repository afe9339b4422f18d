package io.argosy.api;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Programs that were compiled against an earlier release keep working with the packaged jars. This test is in the
 * starter's module because only its integration tests have all those jars. {@code -Dargosy.golden=write} records new
 * signatures.
 */
final class PublicApiTest {

    private static final Path DOC_PAGE = Path.of("../../docs/reference/public-api.md");
    private static final Path BASELINE_FILE = Path.of("src/test/resources/io/argosy/api/public-api.txt");
    private static final Pattern TABLE_ROW = Pattern.compile("^\\| *`?(io\\.[\\w.]+)", Pattern.MULTILINE);

    private final Set<String> packages;
    private final Set<String> currentSignatures;
    private final Set<String> baselineLines;

    PublicApiTest() throws IOException {
        packages = TABLE_ROW
                .matcher(Files.readString(DOC_PAGE))
                .results()
                .map(row -> row.group(1))
                .collect(toSet());
        currentSignatures = PublicApi.signatureLines(packages);
        baselineLines = new TreeSet<>(Files.readAllLines(BASELINE_FILE));
    }

    @BeforeAll
    static void requirePackagedJars() {
        assertThat(PublicApiTest.class.getResource("/io/argosy/test/ArgosyCluster.class"))
                .withFailMessage("PublicApiTest needs the packaged jars, which a unit test run does not have. Run: "
                        + "mvn -pl client/spring -am verify -Dtest=none -Dit.test=PublicApiTest "
                        + "-Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false")
                .isNotNull()
                .hasProtocol("jar");
    }

    @Test
    void noPublicApiMemberIsRemovedOrChanged() {
        assertThat(baselineLines)
                .filteredOn(line -> !currentSignatures.contains(line))
                .isEmpty();
    }

    @Test
    void interfacesThatApplicationsImplementRequireNoNewMethod() {
        assertThat(abstractMethodsAddedSinceBaseline()).isEmpty();
    }

    @Test
    void onlyTheEmbeddedClusterExposesInternalTypes() {
        assertThat(currentSignatures)
                .filteredOn(line -> !line.startsWith("io.argosy.embedded."))
                .noneMatch(line -> line.contains(PublicApi.INTERNAL_TYPE_PLACEHOLDER));
    }

    @Test
    void documentationListsExactlyThePublicApiPackages() throws IOException {
        if ("write".equals(System.getProperty("argosy.golden"))
                && abstractMethodsAddedSinceBaseline().isEmpty()) {
            baselineLines.addAll(currentSignatures);
            Files.write(BASELINE_FILE, baselineLines);
        }

        assertThat(baselineLines.stream()
                        .map(line -> PublicApi.packageOf(typeOf(line)))
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(packages);
    }

    private Set<String> abstractMethodsAddedSinceBaseline() {
        return currentSignatures.stream()
                .filter(line -> PublicApi.isAbstractMethod(line) && !baselineLines.contains(line))
                .filter(line -> baselineLines.contains(typeOf(line) + " can be extended"))
                .collect(toSet());
    }

    private static String typeOf(String line) {
        return line.substring(0, line.indexOf(' '));
    }
}
