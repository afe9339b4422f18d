package io.argosy.cli;

import io.argosy.cli.CommandHelp.Section;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Renders the pages of docs/reference/cli from the help texts of the commands. */
final class CliReference {

    private static final int MIN_SHARED_OPTIONS = 10;

    private static final String GENERATED_NOTICE =
            "<!-- Generated from the help texts by CliReferenceTest. Do not edit: see README.md#update-this-reference. -->";

    private static final String INDEX_PAGE = """
            # CLI reference

            This reference describes every `argosy` command. `argosy COMMAND --help` prints the same information.

            ## Commands

            %s
            ## Common options

            Commands that contact a cluster accept the following options. You can put them before or after the command:
            `argosy -o json topic list` and `argosy topic list -o json` are equivalent.

            %s
            Each option that lists an environment variable takes its value from the command line, then from that
            variable, then from the current [profile](profile.md). Two rules keep the credentials of one cluster from being
            sent to another:

            - If you pass `--profile`, the environment variables are ignored.
            - If you pass `--endpoints` or set `ARGOSY_ENDPOINTS`, no profile is used unless you also pass `--profile`.

            ## Exit codes

            | Code | Meaning |
            |---|---|
            %s
            `argosy broker`, `argosy namesrv`, `argosy chaos run` and `argosy sim` start separate programs, which have their
            own exit codes.

            Errors are written to standard error. With `-o json` or `-o jsonl`, an error is a JSON object with the fields
            `kind`, `exitCode` and `message`.

            If a broker group is down, the JSON or YAML result of a read-only command names it in `missingBrokerGroups`, or in
            `leaderlessBrokerGroups` if a replica without a leader has responded. Once the outage has lasted five seconds, such a
            command waits only a tenth of `--timeout` for it, and at least a second. Changes wait for the whole timeout.

            ## Shell completion

            To enable completion in the current Bash or Zsh session, run:

            ```console
            $ source <(argosy generate-completion)
            ```

            Add the line to `~/.bashrc` or `~/.zshrc` to make it permanent. The Debian package installs Bash completion for you.

            The script completes commands, options, and the names of topics, consumer groups and profiles. It requests topic
            and consumer group names from the cluster, so it needs the cluster secret or a user, from the command line, the
            environment or a profile.

            ## Update this reference

            These pages are generated from the help texts, and a test fails when they are out of date. After you change a help
            text, run this command in the repository:

            ```console
            $ mvn -pl tools/cli -am test -Dtest=CliReferenceTest -Dsurefire.failIfNoSpecifiedTests=false -Dargosy.golden=write
            ```
            """;

    private CliReference() {}

    /** Returns the content of each page by its file name. */
    static Map<String, String> pages(CommandSpec root) {
        Map<String, String> pages = new TreeMap<>();
        for (CommandSpec command : subcommands(root)) {
            pages.put(command.name() + ".md", GENERATED_NOTICE + "\n\n" + renderPage(command));
        }
        String exitCodes = root.usageMessage().exitCodeList().entrySet().stream()
                .map(code -> renderRow(code.getKey(), code.getValue()))
                .collect(Collectors.joining());
        String options = renderTable(
                "Option",
                GlobalOptionReorderer.globalOptions().stream()
                        .sorted(Comparator.comparing(Section::of))
                        .toList());
        pages.put(
                "README.md", GENERATED_NOTICE + "\n\n" + INDEX_PAGE.formatted(commandTable(root), options, exitCodes));
        return pages;
    }

    private static String renderPage(CommandSpec command) {
        List<OptionSpec> shared = sharedOptions(command);
        List<String> blocks = new ArrayList<>(markdownBlocks("#", command, List.of()));
        for (CommandSpec subcommand : subcommands(command)) {
            blocks.addAll(markdownBlocks("##", subcommand, shared));
            subcommands(subcommand).forEach(nested -> blocks.addAll(markdownBlocks("###", nested, shared)));
        }
        if (!shared.isEmpty()) {
            blocks.add("## Shared options\n\n" + renderTable("Option", shared));
        }
        blocks.add("See also: [all commands](README.md#commands), [exit codes](README.md#exit-codes).\n");
        return String.join("\n", blocks);
    }

    /** Returns the options that most subcommands have, if there are enough of them for a table of their own. */
    private static List<OptionSpec> sharedOptions(CommandSpec parent) {
        List<CommandSpec> commands = subcommands(parent);
        List<String> global = renderRows(GlobalOptionReorderer.globalOptions());
        Map<String, List<OptionSpec>> byRow = commands.stream()
                .flatMap(command -> options(command).stream())
                .filter(option -> !global.contains(renderRow(option)))
                .collect(Collectors.groupingBy(CliReference::renderRow, LinkedHashMap::new, Collectors.toList()));
        List<OptionSpec> shared = byRow.values().stream()
                .filter(uses -> uses.size() > Math.max(1, commands.size() / 2))
                .map(uses -> uses.get(0))
                .toList();
        return shared.size() < MIN_SHARED_OPTIONS ? List.of() : shared;
    }

    private static List<OptionSpec> options(CommandSpec command) {
        return Arrays.stream(Section.values())
                .flatMap(section -> CommandHelp.options(command, section).stream())
                .filter(option -> !option.usageHelp() && !option.versionHelp())
                .toList();
    }

    /** Removes the subset only if the options contain all of it, and returns whether anything was removed. */
    private static boolean removeSubset(List<OptionSpec> options, Collection<OptionSpec> subset) {
        List<String> rows = renderRows(subset);
        return renderRows(options).containsAll(rows) && options.removeIf(option -> rows.contains(renderRow(option)));
    }

    private static List<String> renderRows(Collection<OptionSpec> options) {
        return options.stream().map(CliReference::renderRow).toList();
    }

    private static List<String> markdownBlocks(String level, CommandSpec command, List<OptionSpec> shared) {
        List<String> blocks = new ArrayList<>();
        blocks.add(level + " " + command.qualifiedName() + "\n");
        blocks.add(String.join("\n\n", description(command)) + "\n");
        if (!command.subcommands().isEmpty()) {
            blocks.add(commandTable(command));
            return blocks;
        }
        blocks.add("Usage: `" + CommandHelp.synopsis(command) + "`\n");
        blocks.add(renderTable("Argument", CommandHelp.arguments(command)));
        List<OptionSpec> options = new ArrayList<>(options(command));
        boolean hasAllGlobal = removeSubset(options, GlobalOptionReorderer.globalOptions());
        boolean hasAllShared = removeSubset(options, shared);
        blocks.add(renderTable("Option", options));
        if (hasAllShared) {
            blocks.add("This command accepts the [shared options](#shared-options).\n");
        }
        if (hasAllGlobal) {
            blocks.add("This command accepts the [common options](README.md#common-options).\n");
        }
        blocks.add(CommandHelp.examples(command).stream()
                .map(example -> "$ " + example + "\n")
                .collect(Collectors.joining("", "```console\n", "```\n")));
        blocks.removeIf(String::isEmpty);
        return blocks;
    }

    private static String commandTable(CommandSpec parent) {
        StringBuilder table = new StringBuilder("| Command | Description |\n|---|---|\n");
        for (CommandSpec command : subcommands(parent)) {
            String link = parent.parent() == null
                    ? command.name() + ".md"
                    : "#" + command.qualifiedName().replace(' ', '-');
            table.append(renderRow(
                    "[`" + command.qualifiedName() + "`](" + link + ")",
                    description(command).get(0)));
        }
        return table.toString();
    }

    private static String renderTable(String header, List<? extends ArgSpec> args) {
        return args.isEmpty()
                ? ""
                : args.stream()
                        .map(CliReference::renderRow)
                        .collect(Collectors.joining("", "| " + header + " | Description |\n|---|---|\n", ""));
    }

    private static String renderRow(ArgSpec arg) {
        String name = arg instanceof OptionSpec option
                ? String.join(", ", option.names()) + (option.arity().max() == 0 ? "" : " " + option.paramLabel())
                : arg.paramLabel();
        return renderRow("`" + name + "`", toMarkdown(String.join(" ", arg.description())));
    }

    private static String renderRow(String left, String right) {
        return "| " + left.replace("|", "\\|") + " | " + right.replace("|", "\\|") + " |\n";
    }

    private static List<String> description(CommandSpec command) {
        return Arrays.stream(command.usageMessage().description())
                .map(line -> toMarkdown(String.format(Locale.ROOT, line)))
                .toList();
    }

    /** Sets commands, options and variables as code, and escapes the characters that Markdown would interpret. */
    private static String toMarkdown(String text) {
        return text.replaceAll("'(argosy [^']*)'|(?<![\\w-])(--[a-z][a-z-]*|\\$[A-Z_]+)", "`$1$2`")
                .replaceAll("[*<~]", "\\\\$0");
    }

    private static List<CommandSpec> subcommands(CommandSpec command) {
        return command.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(subcommand -> !subcommand.usageMessage().hidden())
                .toList();
    }
}
