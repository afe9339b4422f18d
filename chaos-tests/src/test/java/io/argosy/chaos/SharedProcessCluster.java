package io.argosy.chaos;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.embedded.PortBlockReservation;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;

/**
 * A name server and three machines, for which the addresses 127.0.0.x stand. A machine runs its replicas in one process,
 * with the heap that the start script chooses, or each in a process of an earlier release.
 */
public final class SharedProcessCluster implements AutoCloseable {

    public static final List<String> MACHINES = List.of("127.0.0.1", "127.0.0.2", "127.0.0.3");

    private static final List<String> DEFAULT_SETTINGS = List.of("raft.electionMin: 3s", "raft.electionMax: 6s");

    public final List<String> brokerGroups;
    public final ProcessCluster cli;

    private final HttpClient http = HttpClient.newHttpClient();
    private final Path directory;
    private final PortBlockReservation ports;
    private final int port;
    private final BackgroundProgram nameServer;
    private final Map<String, List<BackgroundProgram>> processes = new HashMap<>();

    /** Writes each machine's file with the given top-level settings, which override the defaults, and starts the name server. */
    public SharedProcessCluster(Path directory, int groups, String... settings) throws IOException {
        this.directory = directory;
        brokerGroups = IntStream.rangeClosed(1, groups)
                .mapToObj(number -> "g" + number)
                .toList();
        ports = PortBlockReservation.take(groups);
        port = ports.ports().namesrv();
        cli = new ProcessCluster(MachineCluster.HOME, directory, port, 3, Map.of());
        Path secret = Files.writeString(directory.resolve("cluster.secret"), "5".repeat(64));
        for (String machine : MACHINES) {
            writeFile(machine, secret, List.of(settings));
        }
        nameServer = run(
                "namesrv",
                argosy(),
                List.of(
                        "namesrv",
                        "--secretFile=" + secret,
                        "--client.port=" + port,
                        "--registration.port=" + (port + 1),
                        "--ops.port=" + (port + 2)));
    }

    private void writeFile(String machine, Path secret, List<String> settings) throws IOException {
        Map<String, String> linesByKey = new LinkedHashMap<>();
        Stream.concat(DEFAULT_SETTINGS.stream(), settings.stream())
                .forEach(line -> linesByKey.put(line.substring(0, line.indexOf(':')), line));
        List<String> lines = new ArrayList<>(linesByKey.values());
        lines.addAll(List.of(
                "self: " + machine,
                "secretFile: " + secret,
                "namesrv: 127.0.0.1:" + (port + 1),
                "bootstrap.at: " + Files.getLastModifiedTime(secret).toInstant()));
        Stream.of("client", "peer", "admin", "ops").forEach(name -> lines.add(name + ".host: " + machine));
        lines.add("groups:");
        for (String group : brokerGroups) {
            lines.add("  " + group + ":");
            lines.add("    hosts: [" + addresses(group) + "]");
            lines.add("    dataDir: " + dataDirectory(machine, group));
        }
        Files.write(Files.createDirectories(directory.resolve(machine)).resolve("brokers.yaml"), lines);
    }

    /** Returns the client addresses of a broker group. */
    public String addresses(String group) {
        return MACHINES.stream()
                .map(machine -> machine + ":" + clientPort(group))
                .collect(Collectors.joining(","));
    }

    public Path dataDirectory(String machine, String group) {
        return directory.resolve(machine).resolve(group);
    }

    /** Returns the process of a machine that {@link #start} has started. */
    public ProcessHandle process(String machine) {
        return requireNonNull(processes.get(machine)).getFirst().handle();
    }

    private int clientPort(String group) {
        return port + 10 * (1 + brokerGroups.indexOf(group));
    }

    public void start(String machine) throws IOException {
        var arguments = List.of(
                "broker",
                configOption(machine),
                "--machine.admin.port=" + (port + 3),
                "--machine.ops.port=" + (port + 4));
        processes.put(machine, List.of(run(machine, argosy(), arguments)));
    }

    /** @param release the jar of {@link Release#unpack} */
    void startEachReplica(String machine, Path release) throws IOException {
        List<BackgroundProgram> started = new ArrayList<>();
        processes.put(machine, started);
        String classPath = release + ":" + MachineCluster.HOME.resolve("tools/cli/target/argosy-cli/lib/*");
        for (String group : brokerGroups) {
            var java = new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-Xmx256m", "-cp", classPath);
            java.command().addAll(TestCluster.JVM_FLAGS);
            var arguments = List.of("io.argosy.broker.BrokerMain", configOption(machine), "--group=" + group);
            started.add(run(machine + "-" + group, java, arguments));
        }
    }

    private String configOption(String machine) {
        return "--config=" + directory.resolve(machine).resolve("brokers.yaml");
    }

    /** Stops a machine's processes gracefully. */
    void stop(String machine) {
        requireNonNull(processes.remove(machine)).forEach(BackgroundProgram::stop);
    }

    void kill(String machine) {
        requireNonNull(processes.remove(machine)).forEach(BackgroundProgram::close);
    }

    /** Asks the replicas first, because each run of the CLI takes CPU time from them. */
    public void awaitHealthy() {
        for (String machine : processes.keySet()) {
            for (String group : brokerGroups) {
                var readiness = HttpRequest.newBuilder(
                                URI.create("http://" + machine + ":" + (clientPort(group) + 3) + "/readyz"))
                        .timeout(TestCluster.REQUEST_TIMEOUT)
                        .build();
                patiently()
                        .pollDelay(Duration.ZERO)
                        .ignoreExceptionsInstanceOf(IOException.class)
                        .untilAsserted(() -> assertThat(http.send(readiness, HttpResponse.BodyHandlers.ofString())
                                        .body())
                                .startsWith("ready"));
            }
        }
        patiently().untilAsserted(() -> {
            var status = cli.cliResult("cluster", "status", "--no-groups");
            assertThat(status.exitCode()).as(status.output()).isZero();
            brokerGroups.forEach(group -> assertThat(status.output()).contains(group + "/3 "));
        });
    }

    /** Runs {@code argosy replica} for all machines. */
    String replica(String... arguments) {
        String machines =
                MACHINES.stream().map(machine -> machine + ":" + (port + 3)).collect(Collectors.joining(","));
        return cli.runCli(Stream.of(List.of("replica"), List.of(arguments), List.of("--machines=" + machines))
                .flatMap(List::stream)
                .toArray(String[]::new));
    }

    /** Returns the highest resident memory that a machine's processes and the name server have had. */
    long peakResidentMebibytes(String machine) throws IOException {
        long sum = nameServer.peakResidentMebibytes();
        for (BackgroundProgram process : requireNonNull(processes.get(machine))) {
            sum += process.peakResidentMebibytes();
        }
        return sum;
    }

    static ConditionFactory patiently() {
        return await().atMost(Duration.ofMinutes(3)).pollInterval(Duration.ofMillis(500));
    }

    private static ProcessBuilder argosy() {
        var builder =
                new ProcessBuilder(MachineCluster.HOME.resolve("scripts/argosy").toString());
        builder.environment().put("ARGOSY_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        return builder;
    }

    private BackgroundProgram run(String name, ProcessBuilder program, List<String> arguments) throws IOException {
        return new BackgroundProgram(
                "shared-" + brokerGroups.size() + "-" + name, program, arguments.toArray(String[]::new));
    }

    @Override
    public void close() {
        List.copyOf(processes.keySet()).forEach(this::kill);
        nameServer.close();
        ports.close();
    }
}
