package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.BackupBenchmarkCluster.quoteYaml;

import io.argosy.admin.AdminClient;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.chaos.ProcessCluster;
import io.argosy.client.ArgosyClient;
import io.argosy.proto.v1.DescribeReplicaResponse;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A name server and the replicas of one broker group, configured with {@code hosts} as in production. Each address 127.0.0.x stands for
 * a machine. Closing it kills the processes, and deletes their data. Their logs stay beside its directory. Not thread-safe.
 */
final class MachineProcesses implements AutoCloseable {

    private static final String NAME_SERVER = "namesrv";
    private static final String NAME_SERVER_HOST = "127.0.0.1";

    private final Path directory;
    private final int basePort;
    private final Path secretFile;
    private final ProcessCluster cli;
    private final AdminClient admin;
    private final Map<String, Process> processes = new LinkedHashMap<>();

    /**
     * Writes the configuration, without starting a process.
     *
     * @param basePort the name server's port; the replicas use the four ports from ten above it
     * @param secret the cluster secret
     * @param settings further lines of the brokers' file
     */
    MachineProcesses(Path directory, int basePort, String secret, List<String> hosts, List<String> settings)
            throws IOException {
        this.directory = Files.createDirectories(directory);
        this.basePort = basePort;
        cli = new ProcessCluster(Path.of("").toAbsolutePath(), directory, basePort, hosts.size(), Map.of());
        secretFile = cli.secretFile();
        Files.writeString(
                Files.createFile(
                        secretFile, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))),
                secret);
        List<String> lines = new ArrayList<>(List.of(
                "group: g1",
                "secretFile: " + quoteYaml(secretFile),
                // The plan needs this key. Each broker overrides it.
                "dataDir: " + quoteYaml(directory.resolve("data")),
                "hosts: ["
                        + hosts.stream().map(host -> host + ":" + clientPort()).collect(Collectors.joining(", ")) + "]",
                "namesrv: " + NAME_SERVER_HOST + ":" + (basePort + 1)));
        lines.addAll(settings);
        Files.write(configFile(), lines);
        admin = AdminClient.open(ClusterConnectionConfig.local(cli.endpoints(), secretFile), Duration.ofSeconds(5));
    }

    /** Returns the setting that lets empty replicas create their broker group. */
    static String bootstrapSetting() {
        return "bootstrap.at: " + Instant.now().truncatedTo(ChronoUnit.SECONDS);
    }

    Path configFile() {
        return directory.resolve("broker-g1.yaml");
    }

    /** Runs commands of the CLI against this cluster, in this process. */
    ProcessCluster cli() {
        return cli;
    }

    ArgosyClient openClient() {
        return ProcessCluster.client(cli.endpoints()).build();
    }

    String adminAddress(String host) {
        return host + ":" + (clientPort() + 2);
    }

    private int clientPort() {
        return basePort + 10;
    }

    void startNameServer() throws IOException {
        start(
                NAME_SERVER,
                Stream.of(
                        "namesrv",
                        "--client.host=" + NAME_SERVER_HOST,
                        "--client.port=" + basePort,
                        "--registration.host=" + NAME_SERVER_HOST,
                        "--registration.port=" + (basePort + 1),
                        "--ops.host=" + NAME_SERVER_HOST,
                        "--ops.port=" + (basePort + 2)));
    }

    void startBroker(String host) throws IOException {
        start(
                host,
                Stream.concat(
                        Stream.of(
                                "broker",
                                "--config=" + configFile(),
                                "--self=" + host,
                                "--dataDir=" + directory.resolve(host)),
                        Stream.of("client", "peer", "admin", "ops")
                                .map(listener -> "--" + listener + ".host=" + host)));
    }

    private void start(String name, Stream<String> arguments) throws IOException {
        var builder = new ProcessBuilder("scripts/argosy");
        arguments.forEach(builder.command()::add);
        builder.command().add("--secretFile=" + secretFile);
        builder.redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(logOf(name).toFile()));
        processes.put(name, builder.start());
    }

    private Path logOf(String name) {
        return directory.resolveSibling(directory.getFileName() + "-" + name + ".log");
    }

    /** Kills a broker, and deletes its data. */
    void wipe(String host) throws IOException {
        Objects.requireNonNull(processes.remove(host))
                .destroyForcibly()
                .onExit()
                .join();
        MeasuredCluster.delete(directory.resolve(host));
    }

    /** Returns the machines whose brokers run, the longest-running first. */
    List<String> hosts() {
        return processes.keySet().stream()
                .filter(name -> !name.equals(NAME_SERVER))
                .toList();
    }

    /** Returns empty while the broker does not respond. Fails if any process has exited. */
    Optional<DescribeReplicaResponse> describe(String host) throws IOException {
        for (Map.Entry<String, Process> process : processes.entrySet()) {
            if (!process.getValue().isAlive()) {
                throw new IOException("a server has exited; see " + logOf(process.getKey()));
            }
        }
        return CommandFailure.emptyOnFailure(
                CommandFailure::isUnreachable, () -> admin.describeReplicaAt(adminAddress(host)));
    }

    @Override
    public void close() throws IOException {
        admin.close();
        processes.values().forEach(Process::destroyForcibly);
        processes.values().forEach(process -> process.onExit().join());
        MeasuredCluster.delete(directory);
    }
}
