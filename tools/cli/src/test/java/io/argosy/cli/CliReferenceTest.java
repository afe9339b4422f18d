package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The CLI reference matches the help texts. Run with {@code -Dargosy.golden=write} to regenerate it. */
final class CliReferenceTest {

    private static final Path DIRECTORY = Path.of("../../docs/reference/cli");

    @Test
    void referenceIsUpToDate() throws IOException {
        Map<String, String> pages = CliReference.pages(CommandTree.ROOT.getCommandSpec());
        if (System.getProperty("argosy.golden", "").equals("write")) {
            Files.createDirectories(DIRECTORY);
            for (Map.Entry<String, String> page : pages.entrySet()) {
                Files.writeString(DIRECTORY.resolve(page.getKey()), page.getValue());
            }
        }

        try (Stream<Path> files = Files.list(DIRECTORY)) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrderElementsOf(pages.keySet());
        }
        for (Map.Entry<String, String> page : pages.entrySet()) {
            assertThat(Files.readString(DIRECTORY.resolve(page.getKey())))
                    .as("%s is stale; regenerate it with -Dargosy.golden=write", page.getKey())
                    .isEqualTo(page.getValue());
        }
    }
}
