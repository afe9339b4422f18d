package io.argosy.cli.profiles;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Json;
import io.argosy.cli.basics.CommandGroup;
import io.argosy.cli.connection.MainOptions;
import io.argosy.cli.connection.OnCluster;
import io.argosy.cli.connection.Profile;
import io.argosy.cli.connection.Profiles;
import io.argosy.cli.connection.Surroundings;
import io.argosy.cli.output.OfflineCommand;
import io.argosy.cli.output.OutputOptions;
import io.argosy.cli.output.Table;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy profile}: manages profiles, which are named sets of connection options. */
@Command(
        name = "profile",
        description = {
            "Manages profiles, which are named sets of connection options.",
            "Each profile is a file in ~/.config/argosy or $XDG_CONFIG_HOME/argosy. It stores the paths of"
                    + " secret files, never the secrets."
        },
        subcommands = {
            ProfileCommand.Create.class,
            ProfileCommand.ListAll.class,
            ProfileCommand.Use.class,
            ProfileCommand.Show.class,
            ProfileCommand.Remove.class,
            ProfileCommand.Started.class
        },
        footer = {"argosy profile list", "argosy profile use production"})
public final class ProfileCommand extends CommandGroup {

    private static Surroundings around(OutputOptions options) {
        return MainOptions.surroundingsOf(options.command());
    }

    /** The base class of profile commands that take no connection options. */
    abstract static class OnProfiles extends OfflineCommand implements Runnable {

        final Profiles profiles() {
            return around(common).requireProfiles();
        }

        /** Warns if an environment variable overrides the selected profile. */
        final void sayWhatCountsFirst() {
            for (String variable : List.of("ARGOSY_ENDPOINTS", "ARGOSY_PROFILE")) {
                if (!around(common).environment().getOrDefault(variable, "").isBlank()) {
                    common.say("argosy: " + variable
                            + " is set in this shell and takes precedence over the profile; to use the profile, run: unset "
                            + variable);
                }
            }
        }
    }

    @Command(
            name = "create",
            description = {
                "Saves connection, login and TLS options as a new profile.",
                "The profile stores the options that you pass on the command line or set in ARGOSY_*"
                        + " environment variables. The command does not contact the cluster."
            },
            footer = "argosy profile create production --endpoints namesrv1:8081 --secret-file cluster.secret")
    static final class Create extends OnCluster implements Runnable {

        @Parameters(paramLabel = "NAME", description = "Name of the new profile")
        private String name = "";

        @Override
        public void run() {
            Profiles profiles = around(common).requireProfiles();
            Path file = profiles.file(name);
            CommandFailure.usageIf(
                    Files.exists(file),
                    "profile '" + name + "' already exists: edit " + file + ", or first run 'argosy profile remove "
                            + name + "'");
            common.requireTls();
            Map<String, String> options = new HashMap<>(common.clusterOptions());
            CommandFailure.usageIf(
                    options.containsKey("user") != options.containsKey("user-secret-file"),
                    "--user and --user-secret-file must be used together");
            options.replaceAll((option, value) -> Profile.FILES.contains(option) ? absolute(option, value) : value);
            try {
                profiles.save(new Profile(name, options, Optional.empty()));
            } catch (IllegalArgumentException e) {
                throw CommandFailure.usage(String.valueOf(e.getMessage()));
            }
            common.show(
                    "ProfileCreated",
                    Json.object().put("name", name).put("file", file.toString()),
                    () -> Table.of(Show.FIELDS, Show.rows(common.clusterOptions(), common.defaults()::origin))
                            + "saved in " + file + "; to select it: argosy profile use " + name
                            + System.lineSeparator());
        }

        /**
         * Returns the absolute path of an existing file. Any other value may be a secret passed by mistake, so it is
         * neither saved nor printed.
         */
        private static String absolute(String option, String value) {
            Path file = Path.of(value);
            CommandFailure.usageIf(!Files.isRegularFile(file), "--" + option + " must name a file that exists");
            return file.toAbsolutePath().toString();
        }
    }

    @Command(
            name = "list",
            description = "Lists the profiles, and marks the current profile.",
            footer = "argosy profile list")
    static final class ListAll extends OnProfiles {

        /**
         * The table row of one profile.
         *
         * @param profile empty if the profile's file is invalid
         */
        private record Row(String name, boolean isCurrent, Optional<Profile> profile) {

            String state() {
                return profile.map(read -> read.runsIn().isEmpty() ? "saved" : read.hasEnded() ? "ended" : "running")
                        .orElse("not valid");
            }
        }

        private static final Fields<Row> FIELDS = new Fields<Row>()
                .both("PROFILE", "name", Row::name)
                .json("current", Row::isCurrent)
                .column("CURRENT", row -> row.isCurrent ? "yes" : "")
                .both("STATE", "state", Row::state)
                .both(
                        "USER",
                        "user",
                        row -> row.profile.map(read -> read.options().get("user")))
                .both("ENDPOINTS", "endpoints", row -> row.profile.map(Profile::endpoints));

        @Override
        public void run() {
            Optional<String> current = around(common).current();
            List<Row> rows = profiles().names().stream()
                    .map(name -> new Row(name, current.equals(Optional.of(name)), read(name)))
                    .toList();
            common.output().list("Profile", rows, FIELDS);
            sayWhatCountsFirst();
        }

        private Optional<Profile> read(String name) {
            try {
                return Optional.of(profiles().read(name));
            } catch (CommandFailure e) {
                common.say("argosy: " + e.getMessage());
                return Optional.empty();
            }
        }
    }

    @Command(
            name = "use",
            description = "Selects the profile that commands use by default.",
            footer = "argosy profile use production")
    static final class Use extends OnProfiles {

        @Parameters(paramLabel = "NAME", description = "Name of the profile, or 'none' to use no profile")
        private String name = "";

        @Override
        public void run() {
            profiles().choose(name);
            common.tell(
                    "ProfileChosen",
                    Json.object().put("name", name),
                    name.equals(Profiles.NONE)
                            ? "commands use no profile"
                            : "commands use profile " + name + ", at "
                                    + profiles().read(name).endpoints());
            sayWhatCountsFirst();
        }
    }

    @Command(
            name = "show",
            description = "Shows a profile. If you omit the name, the command shows the connection options in effect"
                    + " and the source of each option.",
            footer = "argosy profile show production")
    static final class Show extends OnCluster implements Runnable {

        private record Value(String option, String value, String origin) {}

        private static final Fields<Value> FIELDS = new Fields<Value>()
                .both("OPTION", "option", Value::option)
                .both("FROM", "from", Value::origin)
                .both("VALUE", "value", Value::value);

        @Parameters(paramLabel = "NAME", arity = "0..1", description = "Name of the profile")
        private @Nullable String name;

        @Override
        public void run() {
            List<Value> rows = name == null
                    ? rows(common.clusterOptions(), common.defaults()::origin)
                    : rows(around(common).requireProfiles().read(name).options(), option -> "profile " + name);
            common.output().list("ProfileOption", rows, FIELDS);
        }

        private static List<Value> rows(Map<String, String> options, UnaryOperator<String> origin) {
            return Profile.OPTIONS.stream()
                    .filter(options::containsKey)
                    .map(option -> new Value(option, options.getOrDefault(option, ""), origin.apply(option)))
                    .toList();
        }
    }

    @Command(
            name = "remove",
            description = "Deletes a profile. The cluster and the files that the profile refers to are not affected.",
            footer = "argosy profile remove production")
    static final class Remove extends OnProfiles {

        @Parameters(paramLabel = "NAME", description = "Name of the profile")
        private String name = "";

        @Override
        public void run() {
            profiles().remove(name);
            common.tell("ProfileRemoved", Json.object().put("name", name), "removed profile " + name);
        }
    }

    @Command(
            name = "started",
            hidden = true,
            description = "Writes the profile of a newly started cluster, for use by cluster.sh. Prints the"
                    + " profile's name and the option that selects the profile.")
    static final class Started extends OnCluster implements Runnable {

        @Option(
                names = "--dir",
                required = true,
                paramLabel = "FOLDER",
                description = "Directory that contains the cluster's PID files")
        private Path folder = Path.of("");

        @Override
        public void run() {
            LocalProfile written = LocalProfile.write(
                    around(common),
                    "local",
                    common.endpoints(),
                    common.secretFile()
                            .orElseThrow(() -> CommandFailure.usage(
                                    "cannot write the profile 'local' because --secret-file is missing; pass the file that"
                                            + " contains the cluster secret")),
                    folder);
            common.tell(
                    "ProfileStarted",
                    Json.object().put("name", written.name()).put("current", written.isCurrent()),
                    written.name() + written.words());
        }
    }
}
