package io.argosy.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** The command-line options that all benchmarks share, and the code that runs a benchmark with them. */
public final class BenchmarkOptions {

    private static final String ENDPOINTS = "127.0.0.1:8081";

    /** The default data directory of {@code scripts/cluster.sh}. */
    private static final Path CLUSTER_DIRECTORY = Path.of("data");

    private static final Path CLUSTER_SCRIPT = Path.of("scripts", "cluster.sh");

    @Spec(Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // Set by picocli.
    private CommandSpec command;

    @Option(
            names = {"-e", "--endpoints"},
            paramLabel = "HOST:PORT[,...]",
            description = "Addresses of the system to measure (default: $ARGOSY_ENDPOINTS, then the profile, then"
                    + " 127.0.0.1:8081)")
    private @Nullable String endpoints;

    @Option(
            names = "--profile",
            paramLabel = "NAME",
            description = "Profile to read connection options from; see 'argosy profile'")
    @SuppressWarnings("UnusedVariable") // OptionDefaults reads this option from picocli, not from this field.
    private @Nullable String profile;

    private @Nullable ConnectionOptionDefaults defaults;

    @Option(
            names = "--driver",
            defaultValue = "argosy",
            description = "Client to run the benchmark with. To use a driver other than argosy, start the benchmark"
                    + " through scripts/bench.sh (default: argosy)")
    private String driver = "";

    @Option(
            names = {"-O", "--option"},
            paramLabel = "NAME=VALUE",
            description = "Driver option, such as lingerMillis=5 or consumer=push. Can be repeated")
    private Map<String, String> options = new TreeMap<>();

    @Option(
            names = "--secret-file",
            paramLabel = "FILE",
            description = "File that contains the cluster secret, which the benchmark uses to create topics. Without"
                    + " the secret, each topic is created automatically by its first message (default:"
                    + " $ARGOSY_SECRET_FILE)")
    private @Nullable String secretFile;

    @Mixin
    private final TlsOptions tls = new TlsOptions(option -> defaults().of(option));

    @Option(names = "--user", paramLabel = "NAME", description = "User to authenticate as (default: $ARGOSY_USER)")
    private @Nullable String user;

    @Option(
            names = "--user-secret-file",
            paramLabel = "FILE",
            description = "File that contains the user's secret (default: $ARGOSY_USER_SECRET_FILE)")
    private @Nullable String userSecretFile;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description =
                    "File that contains an access token, instead of a user's secret (default: $ARGOSY_TOKEN_FILE)")
    private @Nullable String tokenFile;

    @Option(
            names = "--pids",
            paramLabel = "DIR",
            description = "Directory that contains a NAME.pid file for each local server. The benchmark measures the"
                    + " CPU and memory use of these processes. If scripts/cluster.sh started the cluster in"
                    + " ./data, that directory is the default")
    private @Nullable Path pidDirectory;

    @Option(
            names = "--control",
            paramLabel = "PROGRAM",
            description = "Program that kills and restarts servers. The benchmark calls it as 'PROGRAM kill N' or"
                    + " 'PROGRAM restart N', where N is a replica ID or 'all'. For a cluster that"
                    + " scripts/cluster.sh started, 'bench failover' uses that script by default")
    private @Nullable Path controlScript;

    @Option(
            names = "--warm-up",
            defaultValue = "10",
            description = "Warm-up time in seconds, excluded from the results (default: 10)")
    private double warmUpSeconds;

    @Option(
            names = "--seconds",
            defaultValue = "20",
            description = "Measurement time in seconds. Periods in which other processes load the machine are"
                    + " excluded (default: 20)")
    private double seconds;

    @Option(
            names = "--slice",
            defaultValue = "2",
            description =
                    "Length of each measurement interval, in seconds. An interval is excluded from the results if other"
                            + " processes put load on the machine during that interval (default: 2)")
    private double sliceSeconds;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "Output format: table or json (default: table)")
    private Format format = Format.TABLE;

    @Option(names = "--results", paramLabel = "FILE", description = "Append the result to this file, as a line of JSON")
    private @Nullable Path results;

    @Option(
            names = "--label",
            paramLabel = "NAME=VALUE",
            description = "Label to record in the result. Can be repeated")
    private Map<String, String> labels = new TreeMap<>();

    enum Format {
        TABLE,
        JSON
    }

    /** A benchmark that runs against a system and returns its result. */
    interface Measurement {
        BenchmarkResult measure(BenchmarkContext context) throws Exception;
    }

    int run(Map<String, String> parameters, Measurement measurement) throws Exception {
        WarmUpAndMeasureTimes timing = timing();
        ResourceUsageMeter meter = resourceUsageMeter();
        try (Driver opened = openDriver(Map.of());
                BenchmarkContext context = new BenchmarkContext(
                        opened,
                        meter,
                        timing,
                        Optional.ofNullable(controlScript).map(NodeControlScript::new))) {
            if (!meter.hasServerPids()) {
                context.printProgress(
                        "without --pids, the benchmark cannot identify the server processes. It therefore measures"
                                + " neither their CPU and memory use nor other load on the machine");
            }
            BenchmarkResult result = measurement.measure(context);
            printAndSaveResult(parameters, timing, result);
        }
        return 0;
    }

    /** Prints a result, and appends it to the results file if one was given. */
    void printAndSaveResult(Map<String, String> parameters, WarmUpAndMeasureTimes timing, BenchmarkResult result)
            throws IOException {
        BenchmarkResultLine line = new BenchmarkResultLine(
                command.name(), labels, Instant.now(), driver, options, parameters, timing, result);
        command.commandLine().getOut().print(format == Format.JSON ? line.toJson() + "\n" : line.formatTable());
        command.commandLine().getOut().flush();
        if (results != null) {
            BenchmarkResultFiles.append(results, line.toJson());
        }
    }

    public ResourceUsageMeter resourceUsageMeter() {
        return new ResourceUsageMeter(findPidDirectory());
    }

    WarmUpAndMeasureTimes timing() {
        return new WarmUpAndMeasureTimes(duration(warmUpSeconds), duration(seconds), duration(sliceSeconds));
    }

    /** Opens a driver with the command line's driver options plus {@code extraOptions}. */
    public Driver openDriver(Map<String, String> extraOptions) throws Exception {
        Driver.Provider provider = ServiceLoader.load(Driver.Provider.class).stream()
                .map(ServiceLoader.Provider::get)
                .filter(each -> each.name().equals(driver))
                .findFirst()
                .orElseThrow(() -> usageError("no driver '" + driver + "' on the class path"));
        try {
            return provider.open(driverSetup(extraOptions));
        } catch (IllegalArgumentException e) {
            throw usageError(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the driver's connection settings, with additional driver options. */
    Driver.Setup driverSetup(Map<String, String> extraOptions) {
        Map<String, String> all = driverOptions();
        all.putAll(extraOptions);
        return new Driver.Setup(targetEndpoints(), all, Optional.ofNullable(controlScript));
    }

    /** Fails with a usage error without the servers' PIDs, which are needed to measure CPU and memory use. */
    void requireServerPids() {
        if (findPidDirectory().isEmpty()) {
            throw usageError(
                    "--pids is required: pass the directory with a NAME.pid file for each server, such as the --dir of"
                            + " scripts/cluster.sh");
        }
    }

    /** Returns the program that kills and restarts nodes, or fails with a usage error if there is none. */
    public NodeControlScript requireControlScript() {
        return Optional.ofNullable(controlScript)
                .or(() -> isClusterLocal() ? Optional.of(CLUSTER_SCRIPT).filter(Files::isExecutable) : Optional.empty())
                .map(NodeControlScript::new)
                .orElseThrow(
                        () -> usageError(
                                "--control is required: pass a program that kills and restarts nodes, such as scripts/cluster.sh"));
    }

    /** Returns the directory of the PID files, assumed to be on the servers' disk, or else the working directory. */
    Path directoryOnServerDisk() {
        return findPidDirectory().orElse(Path.of("."));
    }

    private Optional<Path> findPidDirectory() {
        if (pidDirectory != null && !Files.isDirectory(pidDirectory)) {
            throw usageError("--pids: there is no directory " + pidDirectory);
        }
        return Optional.ofNullable(pidDirectory)
                .or(() -> isClusterLocal() ? Optional.of(CLUSTER_DIRECTORY) : Optional.empty());
    }

    private boolean isClusterLocal() {
        return driver.equals("argosy")
                && targetEndpoints().equals(ENDPOINTS)
                && Files.exists(CLUSTER_DIRECTORY.resolve("cluster.env"));
    }

    private ParameterException usageError(String message) {
        return new ParameterException(command.commandLine(), message);
    }

    String targetEndpoints() {
        return optionValue(endpoints, "endpoints").orElse(ENDPOINTS);
    }

    /**
     * Returns an option's value from the first source that has one: the arguments of this subcommand, the arguments
     * before the word {@code bench}, or the defaults from the environment and the connection profile.
     */
    private Optional<String> optionValue(@Nullable String here, String option) {
        return Optional.ofNullable(here)
                .or(() -> ConnectionOptionDefaults.commandLineValue(command, option))
                .or(() -> defaults().of(option))
                .filter(text -> !text.isBlank());
    }

    /**
     * Returns the default connection options, from the environment and the user's connection profile. They are read
     * once, so that editing the profile cannot redirect a running benchmark to another cluster.
     */
    private ConnectionOptionDefaults defaults() {
        if (defaults == null) {
            defaults = ConnectionOptionDefaults.ofCommand(command);
        }
        return defaults;
    }

    private Map<String, String> driverOptions() {
        Map<String, String> all = new LinkedHashMap<>(options);
        if (driver.equals("argosy")) {
            tls.validationError().ifPresent(problem -> {
                throw usageError(problem);
            });
            optionValue(secretFile, "secret-file").ifPresent(file -> all.put("secretFile", file));
            optionValue(user, "user").ifPresent(name -> all.put("user", name));
            optionValue(userSecretFile, "user-secret-file").ifPresent(file -> all.put("userSecretFile", file));
            optionValue(tokenFile, "token-file").ifPresent(file -> all.put("tokenFile", file));
            if (all.containsKey("tokenFile") && all.containsKey("userSecretFile")) {
                throw usageError(ConnectionOptionDefaults.TOKEN_AND_SECRET_ERROR);
            }
            all.put("tls", Boolean.toString(tls.isEnabled()));
            all.put("tlsInsecure", Boolean.toString(tls.isInsecure()));
            tls.caFile().ifPresent(file -> all.put("tlsAuthority", file.toString()));
            tls.certificate().ifPresent(files -> {
                all.put("tlsCertificate", files.certificateChain().toString());
                all.put("tlsKey", files.key().toString());
            });
        }
        return all;
    }

    private static Duration duration(double seconds) {
        return Duration.ofNanos((long) (seconds * 1e9));
    }
}
