package io.argosy.benchmarks;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/** Provides default values for the connection and authentication options that a command line omits. */
public interface ConnectionOptionDefaults {

    String TOKEN_AND_SECRET_ERROR =
            "both a token file and a user's secret file are set; keep only one of --token-file ($ARGOSY_TOKEN_FILE)"
                    + " and --user-secret-file ($ARGOSY_USER_SECRET_FILE)";

    /** A top-level CLI command with its own source of option defaults, such as connection profiles. */
    interface Source {
        /** Returns the defaults for a subcommand whose arguments have already been parsed. */
        ConnectionOptionDefaults defaultsOf(CommandSpec command);
    }

    /** @param option the option's long name without leading dashes, such as {@code secret-file} */
    Optional<String> of(String option);

    /** Returns the top-level command's option defaults if it has any, or else those from the environment. */
    static ConnectionOptionDefaults ofCommand(CommandSpec command) {
        return command.root().userObject() instanceof Source source
                ? source.defaultsOf(command)
                : fromEnvironment(System.getenv());
    }

    /** Returns defaults that come from environment variables. A blank variable is treated as unset. */
    static ConnectionOptionDefaults fromEnvironment(Map<String, String> environment) {
        return option -> Optional.ofNullable(environment.get(environmentVariableName(option)))
                .filter(text -> !text.isBlank());
    }

    /** Returns an option's environment variable, such as {@code ARGOSY_SECRET_FILE} for {@code secret-file}. */
    static String environmentVariableName(String option) {
        return "ARGOSY_" + option.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    /**
     * Returns the option's value on the command line, before or after the subcommand, or empty if it is missing or
     * blank.
     */
    static Optional<String> commandLineValue(CommandSpec command, String option) {
        return parsedOptionValue(command, option).or(() -> parsedOptionValue(command.root(), option));
    }

    private static Optional<String> parsedOptionValue(CommandSpec command, String option) {
        return Optional.ofNullable(command.findOption("--" + option))
                .map(found -> found.<Object>getValue())
                .map(Object::toString)
                .filter(text -> !text.isBlank());
    }
}
