package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.embedded.PortBlockReservation;
import io.argosy.raft.RaftConfig.ElectionTiming;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A name server and three broker processes on loopback that run from the files of {@code argosy cluster init}. Flags
 * override only what must differ because the processes share one machine.
 */
final class HostListCluster implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** The key of the name server among the processes, whose other keys are the brokers' slots. */
    static final int NAME_SERVER_PROCESS_KEY = 0;

    private final Path argosyHome = Path.of(Objects.requireNonNull(System.getProperty("argosy.home")));
    private final PortBlockReservation ports = PortBlockReservation.take(1);
    private final Map<Integer, Process> processes = new HashMap<>();
    private final HttpClient http = HttpClient.newHttpClient();
    private final Path directory;
    private final ProcessCluster cliRunner;

    /** Writes the files, but starts no server. */
    HostListCluster(Path directory) {
        this.directory = directory;
        this.cliRunner = new ProcessCluster(argosyHome, directory, ports.ports().namesrv(), 3, Map.of());
        String hosts = String.join(",", address(1), address(2), address(3));
        String out = directory.toString();
        runCli("cluster", "init", "--hosts", hosts, "--out", out, "--config-dir", out);
    }

    /** Runs a CLI command with the cluster secret, and returns its output. */
    String runCli(String... arguments) {
        return cliRunner.runCli(arguments);
    }

    String endpoints() {
        return cliRunner.endpoints();
    }

    String address(int slot) {
        return cliRunner.replicaAddress(slot);
    }

    String peerAddress(int slot) {
        return cliRunner.peerAddress(slot);
    }

    String adminAddress(int slot) {
        return "127.0.0.1:" + (cliRunner.replicaPort(slot) + 2);
    }

    Path brokerConfigFile() {
        return directory.resolve("broker-g1.yaml");
    }

    Path dataDirectory(int slot) {
        return cliRunner.replicaDirectory(slot);
    }

    void start(int... slots) {
        for (int slot : slots) {
            List<String> command =
                    new ArrayList<>(List.of(argosyHome.resolve("scripts/argosy").toString()));
            command.addAll(slot == NAME_SERVER_PROCESS_KEY ? nameServerArguments() : brokerArguments(slot));
            command.addAll(List.of("--client.host=127.0.0.1", "--ops.host=127.0.0.1"));
            ProcessBuilder builder = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(logFile(slot).toFile());
            builder.environment().put("ARGOSY_JAVA_OPTS", String.join(" ", TestCluster.JVM_FLAGS));
            assertThat(processes).doesNotContainKey(slot);
            try {
                processes.put(slot, builder.start());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private List<String> nameServerArguments() {
        int port = ports.ports().namesrv();
        return List.of(
                "namesrv",
                "--config=" + directory.resolve("namesrv.yaml"),
                "--client.port=" + port,
                "--registration.host=127.0.0.1",
                "--registration.port=" + (port + 1),
                "--ops.port=" + (port + 2));
    }

    private List<String> brokerArguments(int slot) {
        ElectionTiming timing = ElectionTiming.withLongTestTimeouts(3);
        return List.of(
                "broker",
                "--config=" + brokerConfigFile(),
                "--self=" + slot,
                "--dataDir=" + dataDirectory(slot),
                "--namesrv=127.0.0.1:" + (ports.ports().namesrv() + 1),
                "--peer.host=127.0.0.1",
                "--admin.host=127.0.0.1",
                "--raft.segmentSize=4MiB",
                "--raft.electionMin=" + timing.electionMin().toMillis() + "ms",
                "--raft.electionMax=" + timing.electionMax().toMillis() + "ms");
    }

    /** Kills processes with SIGKILL, and waits until they have ended. */
    void kill(int... slots) {
        for (int slot : slots) {
            Objects.requireNonNull(processes.remove(slot))
                    .destroyForcibly()
                    .onExit()
                    .join();
        }
    }

    /** Kills brokers and deletes their data directories. */
    void wipe(int... slots) {
        kill(slots);
        for (int slot : slots) {
            RunDirectoryCleaner.delete(dataDirectory(slot));
        }
    }

    /** Returns the output of the slot's latest process. */
    String readLog(int slot) throws IOException {
        return Files.readString(logFile(slot));
    }

    private Path logFile(int slot) {
        return directory.resolve("process-" + slot + ".log");
    }

    /** Returns the body of a broker's {@code /readyz}, or the error if the broker does not respond. */
    String readinessText(int slot) throws InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + (cliRunner.replicaPort(slot) + 3) + "/readyz");
        try {
            return http.send(HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(), BodyHandlers.ofString())
                    .body();
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** Waits until each broker's {@code /readyz} contains the text. */
    void awaitReadiness(String text, int... slots) {
        for (int slot : slots) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() ->
                            assertThat(readinessText(slot)).as(readLog(slot)).contains(text));
        }
    }

    void awaitReady(int... slots) {
        awaitReadiness("ready\n", slots);
    }

    @Override
    public void close() {
        List.copyOf(processes.keySet()).forEach(this::kill);
        ports.close();
    }
}
