package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** The layout of {@code --help}, and the examples in it. */
final class CommandHelpTest {

    private static final Pattern SHELL_WORD = Pattern.compile("(['\"])(.*?)\\1|(\\S+)");

    @Test
    void helpOfEveryCommandShowsAValidExampleOfThatCommand() {
        CommandLine root = Run.commandLineFor();
        List<CommandSpec> commands = CompletionCommand.withSubcommands(root)
                .map(CommandLine::getCommandSpec)
                .toList();

        assertThat(commands).hasSizeGreaterThan(100).allSatisfy(command -> {
            String usage = command.commandLine().getUsageMessage();
            assertThat(usage).contains("--help");
            if (command.usageMessage().hidden()) {
                return;
            }
            assertThat(CommandHelp.examples(command))
                    .as(command.qualifiedName())
                    .isNotEmpty();
            for (String example : CommandHelp.examples(command)) {
                String[] words = SHELL_WORD
                        .matcher(example)
                        .results()
                        .map(word -> word.group(word.group(1) == null ? 3 : 2))
                        .skip(1)
                        .toArray(String[]::new);

                List<CommandLine> called = root.parseArgs(words).asCommandLineList();

                assertThat(example).startsWith("argosy ");
                assertThat(called).as(example).contains(command.commandLine());
                assertThat(called.get(called.size() - 1).getSubcommands())
                        .as(example)
                        .isEmpty();
                assertThat(usage).contains(example);
            }
        });
    }

    @Test
    void commonOptionsAreListedFirstAndOthersInSeparateSections() {
        assertThat(Run.of("produce --help").out())
                .containsSubsequence(
                        "Usage: argosy produce TOPIC (--message ",
                        "Arguments:",
                        "Options:",
                        "-m, --message",
                        "--tag",
                        "Connection options:",
                        "--endpoints",
                        "Login options:",
                        "--user",
                        "TLS options:",
                        "--tls-ca",
                        "General options:",
                        "--output",
                        "Examples:",
                        "argosy produce orders -m");
    }
}
