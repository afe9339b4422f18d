package io.argosy.cli.connection;

import io.argosy.admin.CommandFailure;
import io.argosy.benchmarks.OptionDefaults;
import java.util.Map;
import java.util.Optional;

/** What a command line knows beside its words. */
public record Surroundings(Map<String, String> environment, Optional<Profiles> profiles) {

    /** For a command that another one runs, and tells all that it needs. */
    public static final Surroundings NOTHING = new Surroundings(Map.of(), Optional.empty());

    public Surroundings {
        environment = Map.copyOf(environment);
    }

    /** Of the user who has typed the command. */
    public static Surroundings ofUser(Map<String, String> environment) {
        return new Surroundings(environment, Profiles.of(environment, System.getProperty("user.home", "")));
    }

    /** Of a program that has the command line in its process, as tests do: no profile is read or written. */
    public static Surroundings embedded() {
        return new Surroundings(System.getenv(), Optional.empty());
    }

    /** What {@code ARGOSY_PROFILE} names. */
    public Optional<String> profileOfShell() {
        return OptionDefaults.in(environment).of("profile");
    }

    /** The name of the profile for commands that are given no option. */
    public Optional<String> current() {
        return profiles.flatMap(all -> profileOfShell().or(all::current)).filter(name -> !name.equals(Profiles.NONE));
    }

    /** For a command that cannot do without. */
    public Profiles requireProfiles() {
        return profiles.orElseThrow(
                () -> CommandFailure.usage("there is no directory for profiles: set HOME or XDG_CONFIG_HOME"));
    }
}
