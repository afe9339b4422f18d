package io.argosy.cli;

import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.benchmarks.BenchCommand;
import io.argosy.cli.backup.BackupCommand;
import io.argosy.cli.basics.DurationConverter;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.cluster.BrokerGroupCommand;
import io.argosy.cli.cluster.ClusterCommand;
import io.argosy.cli.cluster.InspectRaftLogCommand;
import io.argosy.cli.cluster.RaftCommand;
import io.argosy.cli.cluster.ReplicaCommand;
import io.argosy.cli.config.ApplyCommand;
import io.argosy.cli.config.ExportCommand;
import io.argosy.cli.connection.CliEnvironment;
import io.argosy.cli.connection.RootCommandOptions;
import io.argosy.cli.dlq.DlqCommand;
import io.argosy.cli.groups.ConsumerGroupCommand;
import io.argosy.cli.messages.ConsumeCommand;
import io.argosy.cli.messages.DelayedMessageCommand;
import io.argosy.cli.messages.MessageCommand;
import io.argosy.cli.messages.ProduceCommand;
import io.argosy.cli.messages.TailCommand;
import io.argosy.cli.messages.TxnCommand;
import io.argosy.cli.migrate.MigrateCommand;
import io.argosy.cli.monitoring.GenerateMonitoringCommand;
import io.argosy.cli.output.StandardOutput;
import io.argosy.cli.profiles.ProfileCommand;
import io.argosy.cli.secrets.GenerateCertsCommand;
import io.argosy.cli.servers.ChaosCommand;
import io.argosy.cli.servers.ConsoleCommand;
import io.argosy.cli.servers.DevClusterCommand;
import io.argosy.cli.servers.DoctorCommand;
import io.argosy.cli.servers.RunServerCommand;
import io.argosy.cli.servers.SimulationCommand;
import io.argosy.cli.support.SupportBundleCommand;
import io.argosy.cli.topics.TopicCommand;
import io.argosy.cli.users.AclCommand;
import io.argosy.cli.users.AuditCommand;
import io.argosy.cli.users.ClientCommand;
import io.argosy.cli.users.LoginCommand;
import io.argosy.cli.users.NamespaceCommand;
import io.argosy.cli.users.UserCommand;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.logging.LogManager;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The entry point of the {@code argosy} command-line tool. Builds the command tree, runs one command and exits. */
@Command(
        name = "argosy",
        description = {
            "Manages an Argosy cluster, and sends and receives messages.",
            "Output, connection, login and TLS options can come before or after the command. The help of each command lists them."
        },
        mixinStandardHelpOptions = true,
        versionProvider = VersionCommand.class,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:Success",
            "1:The command failed, or its outcome is unknown",
            "2:Invalid usage",
            "3:The cluster is unreachable or has no leader",
            "4:The cluster rejected the request",
            "5:The command succeeded only in part, or found a health issue"
        },
        footer = {
            "argosy dev",
            "argosy topic create orders --queues 8",
            "argosy produce orders -m 'first order'",
            "argosy consume orders --group billing --count 1"
        })
public final class ArgosyMain extends RootCommandOptions implements Runnable {

    @Spec
    @SuppressWarnings("NullAway.Init") // Set by picocli before run.
    private CommandSpec spec;

    private ArgosyMain(CliEnvironment environment) {
        super(environment);
    }

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "a command is missing; 'argosy --help' lists the commands");
    }

    private static final List<Class<?>> COMMANDS = List.of(
            TopicCommand.class,
            ProduceCommand.class,
            ConsumeCommand.class,
            MessageCommand.class,
            TailCommand.class,
            ConsumerGroupCommand.class,
            ClientCommand.class,
            DlqCommand.class,
            DelayedMessageCommand.class,
            TxnCommand.class,
            ClusterCommand.class,
            BrokerGroupCommand.class,
            ReplicaCommand.class,
            BackupCommand.class,
            LoginCommand.class,
            LoginCommand.Logout.class,
            UserCommand.class,
            AclCommand.class,
            GenerateCertsCommand.class,
            NamespaceCommand.class,
            ExportCommand.class,
            ApplyCommand.class,
            MigrateCommand.class,
            AuditCommand.class,
            ProfileCommand.class,
            ConsoleCommand.class,
            InspectRaftLogCommand.class,
            RaftCommand.class,
            DoctorCommand.class,
            SupportBundleCommand.class,
            DevClusterCommand.class,
            ChaosCommand.class,
            SimulationCommand.class,
            RunServerCommand.Broker.class,
            RunServerCommand.Namesrv.class,
            BenchCommand.class,
            GenerateMonitoringCommand.class,
            VersionCommand.class,
            CompletionCommand.class,
            HelpCommand.class);

    /** The former names of renamed options, by current name. They still work, but the help does not show them. */
    private static final Map<String, String> FORMER_OPTION_NAMES = Map.of(
            "--permanent", "--for-good",
            "--immediately", "--at-once",
            "--lag-threshold", "--late",
            "--component", "--of",
            "--clear", "--forget");

    /** The options whose values are part of a message. */
    private static final Set<String> MESSAGE_CONTENT_OPTIONS = Set.of(
            "-m",
            "--message",
            "-k",
            "--key",
            "-t",
            "--tag",
            "-p",
            "--property",
            "--prop",
            "--partition-key",
            "--message-group");

    /** Returns the full command tree for tests and embedding programs. It ignores the user's saved profiles. */
    public static CommandLine commandLine() {
        return commandLineFor(new String[0]);
    }

    /**
     * Returns a picocli command line that contains only the subcommand that the arguments select. This speeds up
     * startup, because building all subcommands takes longer than running a short one.
     */
    public static CommandLine commandLineFor(String[] args) {
        return commandLineFor(args, CliEnvironment.embedded());
    }

    /** Like {@link #commandLineFor(String[])}, but with the given environment variables and profiles. */
    public static CommandLine commandLineFor(String[] words, CliEnvironment environment) {
        CommandLine line = new CommandLine(new ArgosyMain(environment)) {
            @Override
            public ParseResult parseArgs(String... args) {
                return super.parseArgs(escapeLeadingAtSigns(args));
            }
        };
        List<String> rest = GlobalOptionReorderer.skipGlobalOptions(List.of(words));
        Optional<Class<?>> called =
                rest.isEmpty() || rest.get(0).equals("help") ? Optional.empty() : findCommand(COMMANDS, rest.get(0));
        called.ifPresentOrElse(
                type -> line.addSubcommand(selectedCommand(type, rest)), () -> COMMANDS.forEach(line::addSubcommand));
        line.getCommandSpec().preprocessor(new GlobalOptionReorderer());
        Optional.ofNullable(line.getSubcommands().get("help")).ifPresent(ArgosyMain::customizeHelpCommand);
        CompletionCommand.withSubcommands(line).forEach(command -> addLegacyOptions(command.getCommandSpec()));
        CommandHelp.install(line);
        CliExceptionHandler failures = new CliExceptionHandler();
        return line.registerConverter(Duration.class, new DurationConverter())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setExecutionExceptionHandler(failures)
                .setParameterExceptionHandler(failures);
    }

    /**
     * Escapes each body, key or other part of a message that begins with {@code @}. Picocli would replace such a value
     * with the words of the file that it names, or remove the first of two at signs.
     */
    private static String[] escapeLeadingAtSigns(String[] args) {
        return IntStream.range(0, args.length)
                .mapToObj(i -> i > 0 && args[i].startsWith("@") && MESSAGE_CONTENT_OPTIONS.contains(args[i - 1])
                        ? "@" + args[i]
                        : args[i])
                .toArray(String[]::new);
    }

    private static void addLegacyOptions(CommandSpec command) {
        FORMER_OPTION_NAMES.forEach(
                (name, former) -> Optional.ofNullable(command.optionsMap().get(name))
                        .ifPresent(option -> command.addOption(
                                option.toBuilder().names(former).hidden(true).build())));
    }

    /** Rewrites the help text of picocli's built-in help command in the style of the other commands. */
    private static void customizeHelpCommand(CommandLine help) {
        help.getCommandSpec()
                .usageMessage()
                .header(new String[0])
                .synopsisHeading("Usage: ")
                .description("Shows the help of a command.")
                .footer("argosy help topic");
    }

    /**
     * Builds the picocli model of a top-level command. If the command only groups subcommands ({@link ParentCommand}),
     * builds just the subcommand that the arguments select, to save startup time.
     */
    private static CommandLine selectedCommand(Class<?> type, List<String> args) {
        if (!ParentCommand.class.isAssignableFrom(type)) {
            return new CommandLine(type);
        }
        return GlobalOptionReorderer.skipGlobalOptions(args.subList(1, args.size())).stream()
                .findFirst()
                .flatMap(name ->
                        findCommand(List.of(type.getAnnotation(Command.class).subcommands()), name))
                .map(called -> new CommandLine(CommandSpec.create().name(args.get(0))).addSubcommand(called))
                .orElseGet(() -> new CommandLine(type));
    }

    private static Optional<Class<?>> findCommand(List<Class<?>> commands, String name) {
        return commands.stream()
                .filter(type -> type.getAnnotation(Command.class).name().equals(name))
                .findFirst();
    }

    public static void main(String[] args) {
        if (RunServerCommand.tryRun(args)) {
            return;
        }
        if (System.getProperty("logback.configurationFile") == null) {
            System.setProperty("logback.configurationFile", "io/argosy/cli/logback.xml");
        }
        if (System.getenv("ARGOSY_LOG_LEVEL") == null) {
            // gRPC logs a stack trace through java.util.logging for each unresolvable host. The CLI reports that error
            // in one line.
            LogManager.getLogManager().reset();
        }
        System.exit(run(args));
    }

    private static int run(String[] args) {
        StandardOutput out = StandardOutput.out();
        StandardOutput err = StandardOutput.err();
        int code;
        try {
            String[] words = normalizeHelp(ArgumentCharsetRecovery.recoverArguments(args, localeCharset()));
            code = commandLineFor(words, CliEnvironment.ofUser(System.getenv()))
                    .setOut(out)
                    .setErr(err)
                    .execute(words);
        } catch (CommandFailure e) {
            err.println("argosy: " + e.getMessage());
            code = e.exitCode();
        }
        if (code == CliExitCodes.OK && out.checkError() && out.destination() != StandardOutput.Destination.PIPE) {
            err.println("argosy: cannot write the output (" + out.failure()
                    + "); check the file or device that standard output is redirected to");
            return CliExitCodes.FAILED;
        }
        return code;
    }

    /**
     * Rewrites {@code help topic create} to {@code topic create --help}. Also drops all arguments after an unknown
     * command, so that {@code unknown --help} fails. Scripts rely on that failure to test whether a command exists.
     */
    static String[] normalizeHelp(String[] args) {
        if (args.length > 2 && args[0].equals("help")) {
            String[] asked = Arrays.copyOfRange(args, 1, args.length + 1);
            asked[args.length - 1] = "--help";
            return asked;
        }
        boolean unknown = args.length > 1
                && !args[0].startsWith("-")
                && findCommand(COMMANDS, args[0]).isEmpty();
        return unknown ? new String[] {args[0]} : args;
    }

    /**
     * Returns the charset of the user's shell if it is not UTF-8. The launcher script passes it as a system property,
     * because the script always starts the JVM in UTF-8.
     */
    private static Optional<Charset> localeCharset() {
        String name = System.getProperty("argosy.locale.charset", "");
        return !name.isEmpty() && Charset.isSupported(name) ? Optional.of(Charset.forName(name)) : Optional.empty();
    }
}
