package io.argosy.cli;

import io.argosy.cli.connection.RootCommandOptions;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code argosy generate-completion}: prints the shell completion script. The script completes commands, options and
 * fixed values by itself. For topic, consumer group and profile names, it runs this command with {@code --names}.
 */
@Command(
        name = "generate-completion",
        description = {
            "Prints a shell completion script for Bash and Zsh.",
            "The script completes commands, options, and the names of topics, consumer groups and profiles. To enable"
                    + " it in the current shell, run: source <(argosy generate-completion)"
        },
        mixinStandardHelpOptions = true,
        footer = "argosy generate-completion")
final class CompletionCommand implements Runnable {

    /**
     * A placeholder for the argument being completed. After parsing, it shows which option or parameter the cursor is
     * on. It is a NUL character, which no real shell argument can contain.
     */
    private static final String CURSOR_MARKER = "\0";

    /**
     * The shell function that completes topic, consumer group and profile names. It splits COMP_LINE itself, because
     * Bash's COMP_WORDS breaks HOST:PORT at the colon.
     */
    private static final String NAME_COMPLETION_SCRIPT = """

            # Adds the names of topics, consumer groups and profiles.
            function _complete_argosy_names() {
              _complete_argosy "$@"
              [[ -z ${COMPREPLY[*]} && $2 != -* ]] || return 0
              case $3 in OTHER_OPTIONS) return 0 ;; esac
              local line=${COMP_LINE:0:$COMP_POINT} name words=()
              line=${line% *}
              while IFS= read -r name; do words+=("$name"); done < <(xargs printf '%s\\n' <<<"${line#* }" 2>/dev/null)
              COMPREPLY=()
              while IFS= read -r name; do
                if [[ $name == "$2"* ]]; then COMPREPLY+=("$(printf %q "$name")"); fi
              done < <("$1" generate-completion --names -- "${words[@]}" 2>/dev/null)
            }
            complete -F _complete_argosy_names -o default argosy argosy.sh argosy.bash
            """;

    @Spec
    @SuppressWarnings("NullAway.Init") // Set by picocli before run.
    private CommandSpec spec;

    @Option(names = "--names", hidden = true, description = "Print the names that can follow the given words")
    private boolean completeResourceNames;

    @Parameters(hidden = true, paramLabel = "WORD", description = "The words between 'argosy' and the cursor")
    private List<String> typedArgs = new ArrayList<>();

    @Override
    public void run() {
        PrintWriter out = spec.commandLine().getOut();
        if (completeResourceNames) {
            candidates().forEach(out::println);
        } else {
            out.print(script(ArgosyMain.commandLine()));
        }
        out.flush();
    }

    private static String script(CommandLine root) {
        // The options whose value is a profile or consumer group name. To complete such a value, the shell script must
        // run the CLI. The script is told all other options that take a value, so that it avoids starting a JVM for
        // them.
        List<String> nameOptions = List.of("--profile", "--group", "-g");
        String others = withSubcommands(root)
                .flatMap(command -> command.getCommandSpec().options().stream())
                .filter(option -> option.arity().min() > 0)
                .flatMap(option -> Stream.of(option.names()))
                .filter(name -> !nameOptions.contains(name))
                .distinct()
                .sorted()
                .collect(Collectors.joining("|"));
        return AutoComplete.bash("argosy", root) + NAME_COMPLETION_SCRIPT.replace("OTHER_OPTIONS", others);
    }

    private List<String> candidates() {
        String[] typed =
                Stream.concat(typedArgs.stream(), Stream.of(CURSOR_MARKER)).toArray(String[]::new);
        CommandLine root = ArgosyMain.commandLineFor(typed, RootCommandOptions.environmentOf(spec));
        // Tolerate parse errors, because the user is still typing the command line.
        withSubcommands(root)
                .forEach(command -> command.getCommandSpec().parser().collectErrors(true));
        for (CommandLine command : root.parseArgs(typed).asCommandLineList()) {
            for (ArgSpec arg : command.getCommandSpec().args()) {
                if (arg.originalStringValues().contains(CURSOR_MARKER)) {
                    return ResourceNameKind.of(arg)
                            .map(kind -> kind.existingNames(command.getCommandSpec()))
                            .orElse(List.of());
                }
            }
        }
        return List.of();
    }

    static Stream<CommandLine> withSubcommands(CommandLine command) {
        return Stream.concat(
                Stream.of(command),
                command.getSubcommands().values().stream().flatMap(CompletionCommand::withSubcommands));
    }
}
