package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Programs that were compiled against an older client go on working with this one. */
final class PublicApiTest {

    @Test
    void nothingThatProgramsUseIsMissingOrChanged() throws IOException {
        Set<String> missing = promised();

        missing.removeAll(PublicApi.lines());

        assertThat(missing).isEmpty();
    }

    @Test
    void interfacesThatApplicationsImplementRequireNoNewMethod() throws IOException {
        Set<String> promised = promised();
        Set<String> added = PublicApi.lines();
        added.removeAll(promised);

        assertThat(added)
                .filteredOn(PublicApi::isAskedOfPrograms)
                .filteredOn(line -> promised.contains(line.substring(0, line.indexOf(' ')) + " can be extended"))
                .isEmpty();
    }

    @Test
    void programsSeeNothingOfTheInternalPackages() {
        assertThat(PublicApi.lines()).noneMatch(line -> line.contains("internal"));
    }

    private static Set<String> promised() throws IOException {
        try (InputStream in = PublicApiTest.class.getResourceAsStream("public-api.txt")) {
            assertThat(in).isNotNull();
            return new TreeSet<>(new String(in.readAllBytes(), UTF_8).lines().toList());
        }
    }
}
