package io.argosy.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the completion script in Bash. A shell function replaces the CLI, and records its arguments. */
final class CompletionScriptTest {

    private static final String TAB_COMPLETION_SCRIPT = """
            source ./completion.sh
            argosy() { printf '[%s]' "$@" >arguments; printf '%s\\n' orders 'orders|eu' payments; }
            COMP_LINE=$1 COMP_POINT=${#1}
            read -ra COMP_WORDS <<<"$1"
            COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
            _complete_argosy_names argosy "${COMP_WORDS[COMP_CWORD]}" "${COMP_WORDS[COMP_CWORD - 1]}" 2>/dev/null
            printf '%s\\n' "${COMPREPLY[@]}"
            """;

    @TempDir
    private static Path directory;

    @BeforeAll
    static void writeScript() throws IOException {
        Files.writeString(
                directory.resolve("completion.sh"),
                Run.of("generate-completion").out());
    }

    @Test
    void completedResourceNamesComeFromTheCliAndAreQuoted() throws Exception {
        assertThat(complete("argosy topic describe -e a:1 --secret-file 'my file' or"))
                .containsExactly("orders", "orders\\|eu");
        assertThat(directory.resolve("arguments"))
                .hasContent("[generate-completion][--names][--][topic][describe][-e][a:1][--secret-file][my file]");
    }

    @Test
    void commandsOptionsAndFilesAreNotCompletedAsResourceNames() throws Exception {
        assertThat(complete("argosy topic cr")).containsExactly("create");
        assertThat(complete("argosy broker --c")).containsExactlyInAnyOrder("--config", "--check");
        assertThat(complete("argosy produce orders --file or")).isEmpty();
    }

    private static List<String> complete(String line) throws IOException, InterruptedException {
        Host.assumeLinux("bash 4 or later");
        Process bash = new ProcessBuilder("bash", "-c", TAB_COMPLETION_SCRIPT, "bash", line)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(bash.getInputStream().readAllBytes(), UTF_8);
        assertThat(bash.waitFor()).as(output).isZero();
        return output.lines().filter(word -> !word.isEmpty()).toList();
    }
}
