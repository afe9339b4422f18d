package io.argosy.cli;

import io.argosy.wire.name.ShellQuoting;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/** Finds what the user probably meant by a mistyped command, option or name. */
final class TypoSuggestions {

    /** Options of other brokers' tools, and their equivalents here. */
    private static final Map<String, String> SYNONYMS = Map.of(
            "--partitions", "--queues",
            "--partition", "--queue",
            "--bootstrap-server", "--endpoints",
            "--brokers", "--endpoints",
            "--namesrvAddr", "--endpoints",
            "--from-beginning", "--from",
            "--max-messages", "--count",
            "--header", "--property",
            "--force", "--yes");

    private TypoSuggestions() {}

    /** Suggests what the user may have meant by a command-line word that could not be parsed. */
    static Optional<String> forUnmatchedArgument(String word, CommandSpec command) {
        if (word.startsWith("-")) {
            String option = word.split("=", 2)[0];
            return Optional.ofNullable(SYNONYMS.get(option))
                    .filter(command.optionsMap()::containsKey)
                    .or(() -> TypoMatcher.closestMatch(
                            option,
                            command.optionsMap().keySet().stream()
                                    .filter(name -> !command.findOption(name).hidden())
                                    .toList()))
                    .filter(suggestion -> option.startsWith("--"));
        }
        if (command.findOption("--message") != null) {
            return Optional.of("-m " + ShellQuoting.quote(word));
        }
        return TypoMatcher.closestMatch(word, command.subcommands().keySet())
                .map(name -> command.qualifiedName() + " " + name);
    }

    /** Returns an existing topic or consumer group whose name is similar to a name that the command did not find. */
    static Optional<String> suggestSimilarResourceName(CommandSpec command) {
        for (ArgSpec arg : command.args()) {
            Optional<ResourceNameKind> kind =
                    ResourceNameKind.of(arg).filter(found -> found != ResourceNameKind.PROFILE);
            if (kind.isPresent() && arg.getValue() instanceof String typed && !typed.isEmpty()) {
                List<String> names = kind.get().existingNames(command);
                Optional<String> suggestion =
                        names.contains(typed) ? Optional.empty() : TypoMatcher.closestMatch(typed, names);
                if (suggestion.isPresent()) {
                    return suggestion;
                }
            }
        }
        return Optional.empty();
    }
}
