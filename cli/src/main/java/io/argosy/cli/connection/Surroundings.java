package io.argosy.cli.connection;

import io.argosy.admin.CommandFailure;
import io.argosy.benchmarks.OptionDefaults;
import java.util.Map;
import java.util.Optional;

/** The inputs of a command other than its arguments: environment variables and profiles. */
public record Surroundings(Map<String, String> environment, Optional<Profiles> profiles) {

    public Surroundings {
        environment = Map.copyOf(environment);
    }

    /** Returns the given environment variables with the profiles of the current OS user. */
    public static Surroundings ofUser(Map<String, String> environment) {
        return new Surroundings(environment, Profiles.of(environment, System.getProperty("user.home", "")));
    }

    /** Returns the process's environment variables without profiles, for tests and programs that embed the CLI. */
    public static Surroundings embedded() {
        return new Surroundings(System.getenv(), Optional.empty());
    }

    /** Returns the value of {@code ARGOSY_PROFILE}. */
    public Optional<String> profileOfShell() {
        return OptionDefaults.in(environment).of("profile");
    }

    /** Returns the name of the profile that commands use if {@code --profile} is omitted. */
    public Optional<String> current() {
        return profiles.flatMap(all -> profileOfShell().or(all::current)).filter(name -> !name.equals(Profiles.NONE));
    }

    /** Returns the profiles, or fails with a usage error if there is no profile directory. */
    public Profiles requireProfiles() {
        return profiles.orElseThrow(
                () -> CommandFailure.usage("there is no directory for profiles: set HOME or XDG_CONFIG_HOME"));
    }
}
