package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.CliExitCodes;
import io.argosy.cli.connection.ClusterConnectionOptions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Global options work in any position, and a mistake gets a suggestion. No command here contacts a cluster. */
final class CommandLineMistakesTest {

    @Test
    void globalOptionsWorkInAnyPosition() {
        for (String line : List.of(
                "-o json --timeout 5s --tls -e a:1 topic describe t",
                "topic -ojson --timeout=5s --endpoints a:1 --tls describe t",
                "--tls --output=json topic -e=a:1 describe --timeout 5s t")) {
            String[] words = line.split(" ", -1);
            CommandLine root = ArgosyMain.commandLineFor(words);

            List<CommandLine> called = root.parseArgs(words).asCommandLineList();

            ClusterConnectionOptions options =
                    ClusterConnectionOptions.of(called.get(2).getCommandSpec()).orElseThrow();
            assertThat(options.output().isTable()).as(line).isFalse();
            assertThat(options.timeout()).as(line).isEqualTo(Duration.ofSeconds(5));
            assertThat(options.effectiveOptionsByName())
                    .as(line)
                    .containsEntry("endpoints", "a:1")
                    .containsEntry("tls", "true");
            assertThat(root.getSubcommands()).as(line).containsOnlyKeys("topic");
        }
    }

    @Test
    void valueOfAGlobalOptionIsNotACommand() {
        String[] words = {"--secret-file", "group", "topic", "list"};

        assertThat(ArgosyMain.commandLineFor(words).parseArgs(words).asCommandLineList())
                .extracting(CommandLine::getCommandName)
                .containsExactly("argosy", "topic", "list");
    }

    @Test
    void mistakesGetASuggestion() {
        assertSuggests("topic create x --partitions 4", "unknown option '--partitions'", "--queues");
        assertSuggests("consume t --partition=1", "unknown option '--partition=1'", "--queue");
        assertSuggests("produce orders hello", "unexpected argument 'hello'", "-m hello");
        assertSuggests("topik", "unknown command 'topik'", "argosy topic");
        assertSuggests("--timeout 5s topic lsit", "unknown command 'lsit'", "argosy topic list");
    }

    @Test
    void optionThatTheCommandLacksIsNotSuggested() {
        assertThat(Run.of("version --partitions 4").err()).doesNotContain("--queues");
    }

    private static void assertSuggests(String line, String error, String suggestion) {
        Run run = Run.of(line);

        assertThat(run.exitCode()).as(line).isEqualTo(CliExitCodes.USAGE);
        assertThat(run.err()).as(line).contains("argosy: " + error, "Did you mean: " + suggestion + "?");
    }
}
