package io.argosy.cli.servers;

import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.TimeArgumentParser;
import io.argosy.broker.restore.RestoreTimeParser;
import io.argosy.cli.basics.AcceptLossOption;
import io.argosy.cli.connection.CliEnvironment;
import io.argosy.cli.connection.RootCommandOptions;
import io.argosy.cli.profiles.LocalClusterProfile;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import io.argosy.console.WebConsoleServer;
import io.argosy.embedded.DevBackup;
import io.argosy.embedded.DevCluster;
import io.argosy.embedded.DevPorts;
import io.argosy.server.config.ConfigValueType;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.name.ShellQuoting;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code argosy dev}: runs a name server, three replicas and the web console in one process. */
@Command(
        name = "dev",
        description = {
            "Runs a development cluster with one name server and three replicas in a single process.",
            "The data directory is kept between runs. Press Ctrl-C to stop the cluster.",
            "The data directory also has a backup of the last day, which --restore-to uses.",
            "The command writes the profile 'dev', through which other commands find the cluster. To"
                    + " write no profile, set ARGOSY_PROFILE=none."
        },
        mixinStandardHelpOptions = true,
        footer = {"argosy dev", "argosy dev --dir sandbox --base-port 20000", "argosy dev --restore-to 10m"})
public final class DevClusterCommand implements Runnable {

    private static final Duration READY_TIMEOUT = Duration.ofSeconds(30);
    private static final long POLL_MILLIS = 20;
    private static final String RESTORE_EXAMPLES = "2026-01-31 12:00 Europe/Berlin, " + TimeArgumentParser.EXAMPLES;

    @Spec
    @SuppressWarnings("NullAway.Init") // Set by picocli before run.
    private CommandSpec spec;

    @Option(
            names = {"-d", "--dir"},
            paramLabel = "DIR",
            defaultValue = "argosy-dev",
            description = "Data directory (default: ${DEFAULT-VALUE})")
    private Path directory = Path.of("argosy-dev");

    @Option(
            names = "--base-port",
            paramLabel = "PORT",
            description = "Port of the name server. Replica N listens on PORT+10*N. By default, the name server uses"
                    + " 8081 and the replicas use 10911, 10921 and 10931. If the default ports are in use, free"
                    + " ports are chosen")
    private @Nullable Integer basePort;

    @Option(
            names = "--host",
            paramLabel = "ADDRESS",
            defaultValue = "127.0.0.1",
            description =
                    "Address to listen on for clients, admin requests and metrics. Use 0.0.0.0 for all interfaces, for"
                            + " example in a container (default: ${DEFAULT-VALUE})")
    private String host = "127.0.0.1";

    @Option(
            names = "--advertise",
            paramLabel = "NAME",
            description = "Host name or address to advertise to clients. The default is the value of --host, or"
                    + " 127.0.0.1 if --host is 0.0.0.0")
    private @Nullable String advertisedHost;

    @Option(
            names = "--groups",
            paramLabel = "N",
            description = "Number of broker groups, from 1 to " + DevCluster.GROUPS_MAX
                    + ". The first broker group has three replicas, and each additional one has a single"
                    + " replica. By default, the command starts the broker groups that exist in the data directory")
    private int brokerGroupCount = 1;

    @Option(
            names = "--restore-to",
            paramLabel = "TIME",
            description = "Undo everything after this time before the cluster starts, from the cluster's own backup."
                    + " Examples: " + RESTORE_EXAMPLES)
    private @Nullable String restoreTo;

    @Mixin
    private final AcceptLossOption acceptedLosses = new AcceptLossOption();

    @Option(
            names = "--backup-limit",
            paramLabel = "SIZE",
            defaultValue = "2GiB",
            description = "Size above which the backup of a broker group is disabled (default: ${DEFAULT-VALUE})")
    private String backupLimit = "2GiB";

    @Override
    public void run() {
        long startNanos = System.nanoTime();
        Path where = directory.toAbsolutePath().normalize();
        CommandFailure.throwUsageErrorIf(
                Files.isRegularFile(where), where + " is a file, but --dir must be a directory");
        CommandFailure.throwUsageErrorIf(
                brokerGroupCount < 1 || brokerGroupCount > DevCluster.GROUPS_MAX,
                "--groups must be from 1 to " + DevCluster.GROUPS_MAX);
        brokerGroupCount = Math.max(brokerGroupCount, DevCluster.groupsIn(where));
        Optional<Instant> restoreTime = Optional.ofNullable(restoreTo).map(DevClusterCommand::parseRestoreTime);
        CommandFailure.throwUsageErrorIf(
                restoreTime.isEmpty() && !acceptedLosses.acceptedLossNames().isEmpty(),
                "--accept-loss requires --restore-to");
        long backupLimitBytes = backupLimitBytes();
        DevPorts ports;
        DevCluster cluster;
        try {
            ports = ports();
            if (restoreTime.isPresent()) {
                restore(where, ports, restoreTime.get());
            }
            print("starting a name server and " + (DevPorts.REPLICAS + brokerGroupCount - 1) + " replicas"
                    + (brokerGroupCount == 1 ? "" : " in " + brokerGroupCount + " broker groups") + ", data in " + where
                    + " ...");
            cluster = DevCluster.start(where, ports, DevCluster.Hosts.of(host, advertisedHost));
        } catch (ServerStartException e) {
            throw CommandFailure.failed(failureMessage(e, where));
        }
        CountDownLatch stopped = new CountDownLatch(1);
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> {
                            print("stopping ...");
                            cluster.close();
                            stopped.countDown();
                        },
                        "shutdown"));
        try {
            if (awaitReady(cluster, stopped)) {
                Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
                reportRemovedGroups(cluster, where);
                Optional<LocalClusterProfile> profile = saveProfile(cluster, where);
                try (WebConsoleServer console = startConsole(cluster, ports)) {
                    printInstructions(cluster, took, console, profile);
                    DevBackup backup = cluster.manageBackup(backupLimitBytes, this::print);
                    try (backup) {
                        stopped.await();
                    }
                }
            }
        } catch (InterruptedException e) {
            cluster.close();
            Thread.currentThread().interrupt();
        }
    }

    /** Accepts every time that {@code restore.to} accepts, and also the CLI's short forms such as {@code 10m}. */
    static Instant parseRestoreTime(String text) {
        if (!RestoreTimeParser.isDateWithTime(text)) {
            return TimeArgumentParser.tryParse(text)
                    .orElseThrow(() ->
                            CommandFailure.usage("invalid --restore-to '" + text + "'; examples: " + RESTORE_EXAMPLES));
        }
        try {
            return RestoreTimeParser.parse(text, ZoneId.systemDefault());
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("invalid --restore-to: " + e.getMessage());
        }
    }

    private long backupLimitBytes() {
        try {
            return ConfigValueType.bytes(0, Long.MAX_VALUE)
                    .read(backupLimit.matches("\\d+") ? backupLimit + "B" : backupLimit);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(
                    "invalid --backup-limit '" + backupLimit + "': it must be a size such as 500MiB or 10GiB");
        }
    }

    private void restore(Path where, DevPorts ports, Instant time) {
        print("restoring " + where + " to " + time.truncatedTo(ChronoUnit.SECONDS) + " ...");
        Path replaced = DevCluster.restore(
                where,
                ports.withGroups(DevCluster.groupsIn(where)),
                time,
                acceptedLosses.acceptedLossNames(),
                this::print);
        print("restored; the previous data is kept in " + replaced);
    }

    private static String failureMessage(ServerStartException failure, Path directory) {
        if (failure.exitCode() == ExitCode.DATA_FOLDER_IN_USE) {
            return "'argosy dev' is already running on " + directory
                    + "; stop it, or choose another directory with --dir";
        }
        return failure.getMessage()
                + (failure.exitCode() == ExitCode.CANNOT_LISTEN ? ", or choose other ports with --base-port" : "");
    }

    private DevPorts ports() {
        if (basePort != null) {
            CommandFailure.throwUsageErrorIf(
                    basePort < 1024 || basePort > 65_400, "--base-port must be from 1024 to 65400");
            DevPorts wanted = DevPorts.from(basePort).withGroups(brokerGroupCount);
            List<Integer> taken = wanted.taken();
            if (!taken.isEmpty()) {
                throw CommandFailure.failed(DevPorts.inWords(taken) + "; choose another --base-port");
            }
            return wanted;
        }
        DevPorts usual = DevPorts.usual().withGroups(brokerGroupCount);
        List<Integer> taken = usual.taken();
        if (taken.isEmpty()) {
            return usual;
        }
        DevPorts other = DevPorts.free(brokerGroupCount);
        print(DevPorts.inWords(taken) + "; using ports from " + other.namesrv() + " on");
        return other;
    }

    private void print(String text) {
        var out = spec.commandLine().getOut();
        out.println(text);
        out.flush();
    }

    /** Returns the command for printed examples: {@code argosy} if it is on the PATH, or else the launcher's path. */
    private static String launcherCommand() {
        for (String directory : System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1)) {
            if (!directory.isEmpty() && Files.isExecutable(Path.of(directory, "argosy"))) {
                return "argosy";
            }
        }
        var source = DevClusterCommand.class.getProtectionDomain().getCodeSource();
        if (source == null) {
            return "argosy";
        }
        try {
            for (Path directory = Path.of(source.getLocation().toURI());
                    directory != null;
                    directory = directory.getParent()) {
                for (String scripts : List.of("scripts", "bin")) {
                    Path script = directory.resolve(scripts).resolve("argosy");
                    if (Files.isExecutable(script) && Files.isRegularFile(script)) {
                        // Return the script's absolute path, because the user runs the examples in another terminal and
                        // directory.
                        return script.toString();
                    }
                }
            }
        } catch (URISyntaxException e) {
            return "argosy";
        }
        return "argosy";
    }

    /**
     * Waits until the name server reports a leader for every broker group that has not been removed, and new broker
     * groups offer all features.
     *
     * @return false if the cluster was stopped first
     */
    private boolean awaitReady(DevCluster cluster, CountDownLatch stopped) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + READY_TIMEOUT.toNanos();
        try (ArgosyClient client =
                ArgosyClient.builder().endpoints(cluster.endpoints()).build()) {
            while (!hasLeaders(cluster, client) || !cluster.areNewGroupsReady()) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    cluster.close();
                    throw CommandFailure.failed("the cluster was not ready within " + READY_TIMEOUT.toSeconds()
                            + " s; set ARGOSY_LOG_LEVEL=INFO and check the log output");
                }
                if (stopped.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                    return false;
                }
            }
        }
        return true;
    }

    private static boolean hasLeaders(DevCluster cluster, ArgosyClient client) {
        try {
            return client.describeCluster().groups().stream()
                    .filter(group -> group.leaderId().isPresent())
                    .map(ClusterDescription.Group::name)
                    .toList()
                    .containsAll(cluster.servingGroups());
        } catch (ArgosyException e) {
            return false;
        }
    }

    private void reportRemovedGroups(DevCluster cluster, Path where) {
        for (String name : cluster.removedGroups()) {
            print("broker group " + name
                    + " was removed from the cluster and is not used. To create a new one with that name, delete "
                    + where + File.separator + (name.equals("g1") ? "broker-*" : name) + " and start with --groups "
                    + brokerGroupCount);
        }
    }

    /**
     * Saves a connection profile through which other CLI commands find this cluster. A failure to save is printed but
     * not fatal, because the cluster also works without a profile.
     */
    private Optional<LocalClusterProfile> saveProfile(DevCluster cluster, Path where) {
        CliEnvironment environment = RootCommandOptions.environmentOf(spec);
        if (!LocalClusterProfile.isEnabled(environment)) {
            return Optional.empty();
        }
        Path pidFile = where.resolve("dev.pid");
        try {
            Files.writeString(pidFile, ProcessHandle.current().pid() + "\n");
            pidFile.toFile().deleteOnExit();
            return Optional.of(
                    LocalClusterProfile.write(environment, "dev", cluster.endpoints(), cluster.secretFile(), where));
        } catch (IOException e) {
            print("no profile was created: cannot write " + pidFile + ": " + FileErrorText.describe(e));
        } catch (CommandFailure e) {
            print("no profile: " + e.getMessage());
        }
        return Optional.empty();
    }

    /** Starts the web console on its usual port, or on a free port if that port is in use. */
    private WebConsoleServer startConsole(DevCluster cluster, DevPorts ports) {

        int port = basePort == null ? ConsoleCommand.PORT_DEFAULT : ports.console();
        ClusterConnectionConfig config = ClusterConnectionConfig.local(cluster.endpoints(), cluster.secretFile());
        return ConsoleCommand.start(host, DevPorts.isFree(port) ? port : 0, config);
    }

    /** Returns a shell command that sets the environment variables with which the CLI connects to this cluster. */
    static String shellExportLine(String endpoints, Path secretFile) {
        return "export ARGOSY_ENDPOINTS=" + ShellQuoting.quote(endpoints) + " ARGOSY_SECRET_FILE="
                + ShellQuoting.quote(secretFile.toString());
    }

    private void printInstructions(
            DevCluster cluster, Duration took, WebConsoleServer console, Optional<LocalClusterProfile> profile) {
        String argosy = ShellQuoting.quote(launcherCommand())
                + profile.map(LocalClusterProfile::profileArgs).orElse("");
        String endpoints = cluster.advertisedEndpoints();
        var out = spec.commandLine().getOut();
        out.printf(Locale.ROOT, "Argosy is ready after %.1f s at %s%n", took.toMillis() / 1000.0, endpoints);
        out.println();
        out.println("Try, in another terminal:");
        String export = "  " + shellExportLine(endpoints, cluster.secretFile());
        if (profile.isEmpty()) {
            out.println(export);
        }
        out.println("  " + argosy + " produce hello -m 'hello, world'");
        out.println("  " + argosy + " consume hello --group me --count 1");
        out.println("  " + argosy + " cluster status");
        profile.ifPresent(written -> {
            out.println("Its profile is '" + written.name() + "'. To connect without a profile:");
            out.println(export);
        });
        out.println("Or open the web console: " + console.address(cluster.advertisedHost()));
        out.println("Kafka clients connect with bootstrap.servers=" + cluster.kafkaBootstrapServers());
        out.println("Ctrl-C stops it.");
        out.flush();
    }
}
