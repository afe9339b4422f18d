package io.argosy.test;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class PageTest {

    @Test
    void testingGuideShowsTheTestsOfThisModule() throws IOException {
        String source = Files.readString(Path.of("src/test/java/io/argosy/test/OrdersTest.java"));
        String page = Files.readString(Path.of("../../docs/guides/testing.md"));

        assertThat(page).containsIgnoringWhitespaces(source.substring(source.indexOf("@ArgosyTest")));
    }
}
