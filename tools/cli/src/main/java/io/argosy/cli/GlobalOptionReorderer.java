package io.argosy.cli;

import io.argosy.cli.connection.ClusterClientCommand;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Lets the user put the output, connection, login and TLS options anywhere, as in {@code argosy -o json topic list}.
 * Before parsing, it moves such options to the position where picocli expects them, for example to {@code argosy topic
 * list -o json}.
 */
final class GlobalOptionReorderer implements IParameterPreprocessor {

    /** Loads the global options lazily, so that a command line without leading options avoids the reflection. */
    private static final class OptionSpecHolder {
        static final CommandSpec SPEC = CommandSpec.forAnnotatedObject(new ClusterClientCommand() {});
    }

    /** Returns the global options, which every command that contacts a cluster accepts. */
    static List<OptionSpec> globalOptions() {
        return OptionSpecHolder.SPEC.options().stream()
                .filter(option -> !option.usageHelp() && !option.versionHelp())
                .toList();
    }

    /** Returns the words that follow the leading global options and their values. */
    static List<String> skipGlobalOptions(List<String> args) {
        int at = 0;
        while (at < args.size() && findGlobalOption(args.get(at)).isPresent()) {
            at += argCountOfOption(args.get(at));
        }
        return args.subList(Math.min(at, args.size()), args.size());
    }

    /** Finds a global option in any of the forms {@code --output}, {@code --output=json} and {@code -ojson}. */
    private static Optional<OptionSpec> findGlobalOption(String word) {
        if (!word.startsWith("-") || word.length() < 2) {
            return Optional.empty();
        }
        String name = word.startsWith("--") ? word.split("=", 2)[0] : word.substring(0, 2);
        return globalOptions().stream()
                .filter(option -> List.of(option.names()).contains(name))
                .findFirst();
    }

    /** The number of words that the option and its value occupy. */
    private static int argCountOfOption(String word) {
        OptionSpec option = findGlobalOption(word).orElseThrow();
        return option.arity().min() == 1 && List.of(option.names()).contains(word) ? 2 : 1;
    }

    @Override
    @SuppressWarnings("JdkObsolete") // The interface requires a Stack.
    public boolean preprocess(Stack<String> args, CommandSpec root, @Nullable ArgSpec arg, Map<String, Object> info) {
        List<String> words = new ArrayList<>(args);
        Collections.reverse(words);
        List<String> reordered = reorder(root, words);
        Collections.reverse(reordered);
        args.clear();
        args.addAll(reordered);
        return false;
    }

    private static List<String> reorder(CommandSpec root, List<String> args) {
        List<String> rootOptions = new ArrayList<>();
        List<String> name = new ArrayList<>();
        List<String> commandOptions = new ArrayList<>();
        CommandSpec command = root;
        int at = 0;
        while (at < args.size() && !command.subcommands().isEmpty()) {
            String word = args.get(at);
            CommandLine subcommand = command.subcommands().get(word);
            Optional<OptionSpec> option = findGlobalOption(word);
            if (subcommand != null) {
                command = subcommand.getCommandSpec();
                name.add(word);
                at++;
            } else if (option.isPresent() && at + argCountOfOption(word) <= args.size()) {
                boolean ofRoot = root.findOption(option.get().longestName()) != null;
                (ofRoot ? rootOptions : commandOptions).addAll(args.subList(at, at + argCountOfOption(word)));
                at += argCountOfOption(word);
            } else {
                break;
            }
        }
        List<String> reordered = new ArrayList<>(rootOptions);
        reordered.addAll(name);
        // Drop the moved options if the subcommand's name is incomplete or misspelled, so that picocli reports the
        // wrong name instead of an unknown option.
        if (command.subcommands().isEmpty()) {
            reordered.addAll(commandOptions);
        }
        reordered.addAll(args.subList(at, args.size()));
        return reordered;
    }
}
