package io.argosy.cli.connection;

import io.argosy.benchmarks.ConnectionOptionDefaults;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Supplies values for omitted connection options, first from environment variables and then from a profile.
 *
 * <p>Credentials for one cluster must not be sent to another. A command with an explicit address therefore uses no
 * profile unless {@code --profile} names one, and {@code --profile} disables the environment variables.
 */
public final class ConnectionDefaults implements ConnectionOptionDefaults {

    /**
     * Maps each option of a saved connection profile to the command-line options that cause it to be ignored. For
     * example, {@code --user} causes the profile's {@code secret-file} and {@code user-secret-file} to be ignored.
     * Otherwise the command would log in with the cluster secret or with another user's secret.
     */
    private static final Map<String, List<String>> CLI_OVERRIDES_BY_PROFILE_OPTION = Map.of(
            "secret-file", List.of("user", "tls-certificate", "token-file", "oidc-issuer"),
            "user", List.of("tls-certificate", "token-file", "oidc-issuer"),
            "user-secret-file", List.of("user", "tls-certificate", "token-file", "oidc-issuer"),
            "tls-insecure", List.of("tls-ca"));

    /** The options that replace a profile's login with a token, for example while the identity provider is down. */
    private static final List<String> OTHER_LOGINS = List.of("secret-file", "user-secret-file", "tls-certificate");

    private final CommandSpec command;
    private final ConnectionOptionDefaults environmentDefaults;
    private final Optional<ConnectionProfile> profile;

    private ConnectionDefaults(
            CommandSpec command, ConnectionOptionDefaults environmentDefaults, Optional<ConnectionProfile> profile) {
        this.command = command;
        this.environmentDefaults = environmentDefaults;
        this.profile = profile;
    }

    /** Determines which profile and environment variables supply the omitted connection options of a parsed command. */
    static ConnectionDefaults of(CommandSpec command, CliEnvironment around) {
        ConnectionOptionDefaults environment = ConnectionOptionDefaults.fromEnvironment(around.environment());
        Optional<String> named = ConnectionOptionDefaults.commandLineValue(command, "profile");
        if (named.isPresent() && !named.get().equals(ProfileStore.NO_PROFILE)) {
            ConnectionProfile profile = around.requireProfiles().readForConnecting(named.get());
            return new ConnectionDefaults(
                    command, ConnectionOptionDefaults.fromEnvironment(Map.of()), Optional.of(profile));
        }
        boolean without = named.isPresent()
                || hasExplicitAddress(command)
                || environment.of("endpoints").isPresent();
        return new ConnectionDefaults(
                command,
                environment,
                without
                        ? Optional.empty()
                        : around.currentProfileName()
                                .map(name -> around.requireProfiles().readForConnecting(name)));
    }

    /** Returns whether the command line has {@code --endpoints} or a required {@code --admin}. */
    private static boolean hasExplicitAddress(CommandSpec command) {
        OptionSpec admin = command.findOption("--admin");
        return ConnectionOptionDefaults.commandLineValue(command, "endpoints").isPresent()
                || (admin != null && admin.required());
    }

    @Override
    public Optional<String> of(String option) {
        return environmentDefaults.of(option).or(() -> profileValue(option));
    }

    private Optional<String> profileValue(String option) {
        return overridesOf(option).anyMatch(this::isGiven)
                ? Optional.empty()
                : profile.map(used -> used.options().get(option));
    }

    private Stream<String> overridesOf(String option) {
        boolean hasToken = profile.filter(
                        used -> ConnectionProfile.TOKEN_OPTIONS.stream().anyMatch(used.options()::containsKey))
                .isPresent();
        if (hasToken && option.equals("user")) {
            return OTHER_LOGINS.stream();
        }
        return ConnectionProfile.TOKEN_OPTIONS.contains(option)
                ? Stream.concat(
                        OTHER_LOGINS.stream(), Stream.of(option.equals("token-file") ? "oidc-issuer" : "token-file"))
                : CLI_OVERRIDES_BY_PROFILE_OPTION.getOrDefault(option, List.of()).stream();
    }

    private boolean isGiven(String option) {
        return commandLineValue(option).or(() -> environmentDefaults.of(option)).isPresent();
    }

    /** Ignores the console's options with the names of {@link OidcOptions}, which are for the people who use it. */
    Optional<String> commandLineValue(String option) {
        boolean isForeign = option.startsWith("oidc-")
                && command.mixins().values().stream().noneMatch(mixin -> mixin.userObject() instanceof OidcOptions);
        return isForeign ? Optional.empty() : ConnectionOptionDefaults.commandLineValue(command, option);
    }

    /** Returns whether an option, an environment variable or a profile gives the cluster's address. */
    boolean hasClusterAddress() {
        return hasExplicitAddress(command) || of("endpoints").isPresent();
    }

    /** Returns the name of the profile in use, if any. */
    public Optional<String> profile() {
        return profile.map(ConnectionProfile::name);
    }

    /** Names the source of an option's value: the command line, an environment variable, a profile or the default. */
    public String valueSourceOf(String option) {
        if (ConnectionOptionDefaults.commandLineValue(command, option)
                .filter(value -> !value.equals("false"))
                .isPresent()) {
            return "option";
        }
        if (environmentDefaults.of(option).isPresent()) {
            return ConnectionOptionDefaults.environmentVariableName(option);
        }
        return profileValue(option)
                .flatMap(value -> profile())
                .map("profile "::concat)
                .orElse("default");
    }
}
