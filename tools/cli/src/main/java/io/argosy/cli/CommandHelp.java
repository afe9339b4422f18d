package io.argosy.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_FOOTER;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_PARAMETER_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_SYNOPSIS;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * The layout of {@code --help}: a short synopsis, the options in sections, and examples. A command declares its
 * examples in {@code @Command(footer = ...)}, one complete command line in each element.
 */
final class CommandHelp {

    /** The sections of the option list, in the order in which they are printed. */
    enum Section {
        COMMAND("Options"),
        CONNECTION("Connection options"),
        LOGIN("Login options"),
        TLS("TLS options"),
        GENERAL("General options");

        final String heading;

        Section(String heading) {
            this.heading = heading;
        }

        static Section of(OptionSpec option) {
            return switch (option.longestName()) {
                case "--endpoints", "--profile", "--timeout" -> CONNECTION;
                case "--secret-file", "--user", "--user-secret-file", "--token-file" -> LOGIN;
                case "--output", "--help", "--version" -> GENERAL;
                default -> option.longestName().startsWith("--tls") ? TLS : COMMAND;
            };
        }
    }

    private CommandHelp() {}

    /** Applies this help layout to the command and its current subcommands, but not to those added later. */
    static void install(CommandLine line) {
        Map<String, IHelpSectionRenderer> sections = new LinkedHashMap<>(line.getHelpSectionMap());
        sections.put(SECTION_KEY_SYNOPSIS, help -> synopsis(help.commandSpec()) + System.lineSeparator());
        sections.put(
                SECTION_KEY_PARAMETER_LIST_HEADING,
                help -> arguments(help.commandSpec()).isEmpty() ? "" : heading("Arguments"));
        sections.put(SECTION_KEY_OPTION_LIST, CommandHelp::optionList);
        sections.put(
                SECTION_KEY_COMMAND_LIST_HEADING, help -> help.subcommands().isEmpty() ? "" : heading("Commands"));
        sections.put(SECTION_KEY_FOOTER, help -> exampleList(help.commandSpec()));
        line.setHelpSectionMap(sections);
    }

    /** The command with its arguments and required options, such as {@code argosy topic create TOPIC [OPTIONS]}. */
    static String synopsis(CommandSpec command) {
        List<String> words = new ArrayList<>(List.of(command.qualifiedName()));
        if (!command.subcommands().isEmpty()) {
            words.add("COMMAND");
        }
        for (PositionalParamSpec argument : arguments(command)) {
            words.add(argument.arity().min() == 0 ? "[" + argument.paramLabel() + "]" : argument.paramLabel());
        }
        command.options().stream()
                .filter(option -> option.required() && option.group() == null)
                .forEach(option -> words.add(optionSynopsis(option)));
        for (ArgGroupSpec group : command.argGroups()) {
            if (group.multiplicity().min() > 0) {
                words.add(group.options().stream()
                        .map(CommandHelp::optionSynopsis)
                        .collect(Collectors.joining(" | ", "(", ")")));
            }
        }
        words.add("[OPTIONS]");
        return String.join(" ", words);
    }

    private static String optionSynopsis(OptionSpec option) {
        return option.longestName() + (option.arity().max() == 0 ? "" : " " + option.paramLabel());
    }

    static List<PositionalParamSpec> arguments(CommandSpec command) {
        return command.positionalParameters().stream()
                .filter(argument -> !argument.hidden())
                .toList();
    }

    /** The visible options of a section: required options first, {@code --broker-group} last, others as declared. */
    static List<OptionSpec> options(CommandSpec command, Section section) {
        return command.options().stream()
                .filter(option -> !option.hidden() && Section.of(option) == section)
                .sorted(Comparator.comparing((OptionSpec option) -> !isRequired(option))
                        .thenComparing(option -> option.longestName().equals("--broker-group"))
                        // Sort options that are declared on methods by name, because reflection returns methods in no
                        // fixed order.
                        .thenComparing(option -> option.userObject() instanceof Method ? option.longestName() : ""))
                .toList();
    }

    private static boolean isRequired(OptionSpec option) {
        return option.group() == null
                ? option.required()
                : option.group().multiplicity().min() > 0;
    }

    static List<String> examples(CommandSpec command) {
        return Arrays.stream(command.usageMessage().footer())
                .map(line -> String.format(Locale.ROOT, line))
                .toList();
    }

    private static String optionList(Help help) {
        StringBuilder text = new StringBuilder();
        for (Section section : Section.values()) {
            List<OptionSpec> options = options(help.commandSpec(), section);
            if (!options.isEmpty()) {
                Help.Layout layout = help.createDefaultLayout();
                options.forEach(option -> layout.addOption(option, help.parameterLabelRenderer()));
                text.append(heading(section.heading)).append(layout);
            }
        }
        return text.toString();
    }

    /** Long examples are not wrapped, so that they can be copied into a shell. */
    private static String exampleList(CommandSpec command) {
        List<String> examples = examples(command);
        return examples.isEmpty()
                ? ""
                : examples.stream()
                        .map(example -> "  " + example + System.lineSeparator())
                        .collect(Collectors.joining("", heading("Examples"), ""));
    }

    private static String heading(String text) {
        return System.lineSeparator() + text + ":" + System.lineSeparator();
    }
}
