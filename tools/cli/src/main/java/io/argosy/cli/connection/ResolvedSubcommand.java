package io.argosy.cli.connection;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine;

/**
 * The subcommand that a list of command-line arguments selects.
 *
 * @param name the leading arguments that name the command, such as {@code topic create}
 * @param arguments the remaining arguments
 */
public record ResolvedSubcommand(CommandLine command, List<String> name, List<String> arguments) {

    public ResolvedSubcommand {
        name = List.copyOf(name);
        arguments = List.copyOf(arguments);
    }

    /** @param program the root command, {@code argosy} */
    public static ResolvedSubcommand of(CommandLine program, List<String> args) {
        CommandLine command = program;
        int depth = 0;
        while (depth < args.size() && command.getSubcommands().containsKey(args.get(depth))) {
            command = Objects.requireNonNull(command.getSubcommands().get(args.get(depth++)));
        }
        return new ResolvedSubcommand(command, args.subList(0, depth), args.subList(depth, args.size()));
    }

    /** Returns whether the command accepts the cluster connection options. */
    public boolean connectsToCluster() {
        return command.getCommandSpec().findOption("--secret-file") != null;
    }

    /**
     * Returns the full command line with the given options added. They are inserted directly after the command's name,
     * because nothing after a {@code --} in the arguments would be parsed as an option.
     */
    public String[] withOptions(List<String> options) {
        return Stream.of(name, options, arguments).flatMap(List::stream).toArray(String[]::new);
    }
}
