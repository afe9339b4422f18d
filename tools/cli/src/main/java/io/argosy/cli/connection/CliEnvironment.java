package io.argosy.cli.connection;

import io.argosy.admin.CommandFailure;
import io.argosy.benchmarks.ConnectionOptionDefaults;
import java.util.Map;
import java.util.Optional;

/** The inputs of a command besides its arguments: environment variables and saved profiles. */
public record CliEnvironment(Map<String, String> environment, Optional<ProfileStore> profiles) {

    public CliEnvironment {
        environment = Map.copyOf(environment);
    }

    /** Returns the given environment variables with the profiles of the current OS user. */
    public static CliEnvironment ofUser(Map<String, String> environment) {
        return new CliEnvironment(environment, ProfileStore.of(environment, System.getProperty("user.home", "")));
    }

    /** Returns this process's variables without saved profiles, for tests and programs that embed the CLI. */
    public static CliEnvironment embedded() {
        return new CliEnvironment(System.getenv(), Optional.empty());
    }

    /** Returns the value of {@code ARGOSY_PROFILE}. */
    public Optional<String> profileFromEnv() {
        return ConnectionOptionDefaults.fromEnvironment(environment).of("profile");
    }

    /** Returns the name of the profile that commands use if {@code --profile} is omitted. */
    public Optional<String> currentProfileName() {
        return profiles.flatMap(all -> profileFromEnv().or(all::currentProfileName))
                .filter(name -> !name.equals(ProfileStore.NO_PROFILE));
    }

    /** Returns the profiles, or fails with a usage error if there is no profile directory. */
    public ProfileStore requireProfiles() {
        return profiles.orElseThrow(
                () -> CommandFailure.usage("there is no directory for profiles: set HOME or XDG_CONFIG_HOME"));
    }
}
