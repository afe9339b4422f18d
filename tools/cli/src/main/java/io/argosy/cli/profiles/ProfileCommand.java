package io.argosy.cli.profiles;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.CliEnvironment;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.cli.connection.ConnectionProfile;
import io.argosy.cli.connection.OidcOptions;
import io.argosy.cli.connection.ProfileStore;
import io.argosy.cli.connection.RootCommandOptions;
import io.argosy.cli.output.OfflineCommand;
import io.argosy.cli.output.OutputOptions;
import io.argosy.cli.output.TerminalTable;
import io.argosy.wire.tls.PemCodec;
import io.argosy.wire.tls.PemFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
            ProfileCommand.Alter.class,
            ProfileCommand.ListAll.class,
            ProfileCommand.Use.class,
            ProfileCommand.Show.class,
            ProfileCommand.Remove.class,
            ProfileCommand.RegisterLocalCluster.class
        },
        footer = {"argosy profile list", "argosy profile use production"})
public final class ProfileCommand extends ParentCommand {

    private static CliEnvironment environment(OutputOptions options) {
        return RootCommandOptions.environmentOf(options.command());
    }

    /** Saves the connection options that are in effect for the command. */
    private static void save(ClusterConnectionOptions connection, String name, Optional<Path> clusterDirectory) {
        connection.validateTls();
        Map<String, String> options = new HashMap<>(connection.effectiveOptionsByName());
        boolean hasProvider = options.keySet().stream().anyMatch(option -> option.startsWith("oidc-"));
        boolean hasToken = hasProvider || options.containsKey("token-file");
        CommandFailure.throwUsageErrorIf(
                hasToken
                        && (options.containsKey("user-secret-file")
                                || (hasProvider && options.containsKey("token-file"))),
                "use only one of --user-secret-file, --token-file and --oidc-issuer");
        CommandFailure.throwUsageErrorIf(
                !hasToken && options.containsKey("user") != options.containsKey("user-secret-file"),
                "--user and --user-secret-file must be used together");
        CommandFailure.throwUsageErrorIf(
                hasToken && options.containsKey("secret-file"),
                "the cluster secret (from " + connection.defaults().valueSourceOf("secret-file")
                        + ") would take precedence over this profile's token; leave it out");
        if (hasProvider) {
            CommandFailure.throwUsageErrorIf(
                    !options.containsKey("oidc-issuer") || !options.containsKey("oidc-client"),
                    "a login at an identity provider needs both --oidc-issuer and --oidc-client");
            var _ = connection.savedLogin();
        }
        options.replaceAll((option, value) ->
                ConnectionProfile.FILE_OPTIONS.contains(option) ? absolutePath(option, value) : value);
        Optional.ofNullable(options.get("tls-ca")).map(Path::of).ifPresent(ProfileCommand::requireCertificates);
        try {
            environment(connection).requireProfiles().save(new ConnectionProfile(name, options, clusterDirectory));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the absolute path of the file that an option names, and fails if there is no such file. The error
     * omits the value, because the user may have passed a secret instead of a path.
     */
    private static String absolutePath(String option, String value) {
        Path file = Path.of(value);
        CommandFailure.throwUsageErrorIf(!Files.isRegularFile(file), "--" + option + " must name a file that exists");
        return file.toAbsolutePath().toString();
    }

    private static void requireCertificates(Path file) {
        try {
            var _ = PemCodec.parseCertificates(file, PemFiles.readText(file));
        } catch (IOException | GeneralSecurityException e) {
            throw CommandFailure.usage("--tls-ca: " + e.getMessage());
        }
    }

    /** The base class of profile commands that take no connection options. */
    abstract static class ProfileStoreCommand extends OfflineCommand implements Runnable {

        final ProfileStore profiles() {
            return environment(outputOptions).requireProfiles();
        }

        /** Warns if an environment variable overrides the selected profile. */
        final void warnIfOverridden() {
            for (String variable : List.of("ARGOSY_ENDPOINTS", "ARGOSY_PROFILE")) {
                if (!environment(outputOptions)
                        .environment()
                        .getOrDefault(variable, "")
                        .isBlank()) {
                    outputOptions.printNote("argosy: " + variable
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
    static final class Create extends ClusterClientCommand implements Runnable {

        @Parameters(paramLabel = "NAME", description = "Name of the new profile")
        private String name = "";

        @Mixin
        @SuppressWarnings("UnusedVariable") // The connection options read them through picocli.
        private final OidcOptions oidc = new OidcOptions();

        @Override
        public void run() {
            ProfileStore profiles = environment(connection).requireProfiles();
            Path file = profiles.file(name);
            CommandFailure.throwUsageErrorIf(
                    Files.exists(file),
                    "profile '" + name + "' already exists: change it with 'argosy profile alter " + name + "'");
            save(connection, name, Optional.empty());
            connection.printResult(
                    "ProfileCreated",
                    JsonDocuments.newObject().put("name", name).put("file", file.toString()),
                    () -> TerminalTable.render(
                                    Show.FIELDS,
                                    Show.rows(
                                            connection.effectiveOptionsByName(), connection.defaults()::valueSourceOf))
                            + "saved in " + file + "; to select it: argosy profile use " + name
                            + System.lineSeparator());
        }
    }

    @Command(
            name = "alter",
            description = {
                "Adds or changes connection, login and TLS options in a profile.",
                "The other options are kept, except that a new way to log in replaces the saved one, and"
                        + " --tls-ca replaces --tls-insecure. The ARGOSY_* connection variables are ignored. To remove"
                        + " an option, edit the profile's file."
            },
            footer = "argosy profile alter production --tls-ca authority.pem")
    static final class Alter extends ClusterClientCommand implements Runnable {

        @Parameters(paramLabel = "NAME", description = "Name of the profile")
        private String name = "";

        @Mixin
        @SuppressWarnings("UnusedVariable") // The connection options read them through picocli.
        private final OidcOptions oidc = new OidcOptions();

        @Override
        public void run() {
            ProfileStore profiles = environment(connection).requireProfiles();
            ConnectionProfile before = profiles.read(name);
            // Combine the options as every command does that is run with --profile NAME.
            connection.command().findOption("--profile").setValue(name);
            save(connection, name, before.clusterDirectory());
            Map<String, String> after = profiles.read(name).options();
            connection
                    .output()
                    .printList("ProfileOption", Show.rows(after, connection.defaults()::valueSourceOf), Show.FIELDS);
            ConnectionProfile.OPTIONS.stream()
                    .filter(option -> before.options().containsKey(option) && !after.containsKey(option))
                    .forEach(option -> connection.printNote("argosy: removed --" + option + " from the profile"));
        }
    }

    @Command(
            name = "list",
            description = "Lists the profiles, and marks the current profile.",
            footer = "argosy profile list")
    static final class ListAll extends ProfileStoreCommand {

        /** @param profile empty if the profile's file is invalid */
        private record Row(String name, boolean isCurrent, Optional<ConnectionProfile> profile) {

            String state() {
                return profile.map(read -> read.clusterDirectory().isEmpty()
                                ? "saved"
                                : read.isClusterStopped() ? "ended" : "running")
                        .orElse("not valid");
            }
        }

        private static final OutputFields<Row> FIELDS = new OutputFields<Row>()
                .columnAndJson("PROFILE", "name", Row::name)
                .json("current", Row::isCurrent)
                .column("CURRENT", row -> row.isCurrent ? "yes" : "")
                .columnAndJson("STATE", "state", Row::state)
                .columnAndJson(
                        "USER",
                        "user",
                        row -> row.profile.map(read -> read.options().get("user")))
                .columnAndJson("ENDPOINTS", "endpoints", row -> row.profile.map(ConnectionProfile::endpoints));

        @Override
        public void run() {
            Optional<String> current = environment(outputOptions).currentProfileName();
            List<Row> rows = profiles().names().stream()
                    .map(name -> new Row(name, current.equals(Optional.of(name)), read(name)))
                    .toList();
            outputOptions.output().printList("Profile", rows, FIELDS);
            warnIfOverridden();
        }

        private Optional<ConnectionProfile> read(String name) {
            try {
                return Optional.of(profiles().read(name));
            } catch (CommandFailure e) {
                outputOptions.printNote("argosy: " + e.getMessage());
                return Optional.empty();
            }
        }
    }

    @Command(
            name = "use",
            description = "Selects the profile that commands use by default.",
            footer = "argosy profile use production")
    static final class Use extends ProfileStoreCommand {

        @Parameters(paramLabel = "NAME", description = "Name of the profile, or 'none' to use no profile")
        private String name = "";

        @Override
        public void run() {
            profiles().setDefault(name);
            outputOptions.printOneLineResult(
                    "ProfileChosen",
                    JsonDocuments.newObject().put("name", name),
                    name.equals(ProfileStore.NO_PROFILE)
                            ? "commands use no profile"
                            : "commands use profile " + name + ", at "
                                    + profiles().read(name).endpoints());
            warnIfOverridden();
        }
    }

    @Command(
            name = "show",
            description = "Shows a profile. If you omit the name, the command shows the connection options in effect"
                    + " and the source of each option.",
            footer = "argosy profile show production")
    static final class Show extends ClusterClientCommand implements Runnable {

        private record OptionRow(String option, String value, String origin) {}

        private static final OutputFields<OptionRow> FIELDS = new OutputFields<OptionRow>()
                .columnAndJson("OPTION", "option", OptionRow::option)
                .columnAndJson("FROM", "from", OptionRow::origin)
                .columnAndJson("VALUE", "value", OptionRow::value);

        @Parameters(paramLabel = "NAME", arity = "0..1", description = "Name of the profile")
        private @Nullable String name;

        @Override
        public void run() {
            List<OptionRow> rows = name == null
                    ? rows(connection.effectiveOptionsByName(), connection.defaults()::valueSourceOf)
                    : rows(environment(connection).requireProfiles().read(name).options(), option -> "profile " + name);
            connection.output().printList("ProfileOption", rows, FIELDS);
        }

        private static List<OptionRow> rows(Map<String, String> options, UnaryOperator<String> origin) {
            return ConnectionProfile.OPTIONS.stream()
                    .filter(options::containsKey)
                    .map(option -> new OptionRow(option, options.getOrDefault(option, ""), origin.apply(option)))
                    .toList();
        }
    }

    @Command(
            name = "remove",
            description = "Deletes a profile. The cluster and the files that the profile refers to are not affected.",
            footer = "argosy profile remove production")
    static final class Remove extends ProfileStoreCommand {

        @Parameters(paramLabel = "NAME", description = "Name of the profile")
        private String name = "";

        @Override
        public void run() {
            profiles().remove(name);
            outputOptions.printOneLineResult(
                    "ProfileRemoved", JsonDocuments.newObject().put("name", name), "removed profile " + name);
        }
    }

    @Command(
            name = "started",
            hidden = true,
            description = "Writes the profile of a newly started cluster, for use by cluster.sh. Prints the"
                    + " profile's name and the option that selects the profile.")
    static final class RegisterLocalCluster extends ClusterClientCommand implements Runnable {

        @Option(
                names = "--dir",
                required = true,
                paramLabel = "DIR",
                description = "Directory that contains the cluster's PID files")
        private Path directory = Path.of("");

        @Override
        public void run() {
            LocalClusterProfile written = LocalClusterProfile.write(
                    environment(connection),
                    "local",
                    connection.endpoints(),
                    connection
                            .secretFile()
                            .orElseThrow(() -> CommandFailure.usage(
                                    "cannot write the profile 'local' because --secret-file is missing; pass the file that"
                                            + " contains the cluster secret")),
                    directory);
            connection.printOneLineResult(
                    "ProfileStarted",
                    JsonDocuments.newObject().put("name", written.name()).put("current", written.isCurrent()),
                    written.name() + written.profileArgs());
        }
    }
}
