package io.argosy.benchmarks;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A cluster that a benchmark runs with {@code scripts/cluster.sh}. It uses only commands and metrics, as an operator
 * would. Closing it stops the processes and deletes their data, but keeps their logs. Not thread-safe.
 */
final class ScriptedCluster implements AutoCloseable {

    private static final Duration WAIT_MAX = Duration.ofMinutes(2);
    private static final double POLL_SECONDS = 0.2;

    private final Path workDirectory;
    private final Path directory;
    private final int basePort;
    private final int replicas;
    private int leader;

    /**
     * Describes a cluster without starting it.
     *
     * @param directory the directory for its data; the parent directory receives the logs
     * @param basePort the name server's port; each replica uses the next ten ports
     */
    ScriptedCluster(Path directory, int basePort, int replicas) {
        this.workDirectory = directory.toAbsolutePath().resolve("..").normalize();
        this.directory = directory;
        this.basePort = basePort;
        this.replicas = replicas;
    }

    /** Keeps the broker group at a feature level, as {@code argosy raft features --hold} does. Call it before {@link #start}. */
    void capFeatureLevel(int level) throws IOException {
        for (int replica = 1; replica <= replicas; replica++) {
            Path data = Files.createDirectories(directory.resolve("broker-" + replica));
            Files.writeString(data.resolve("feature-hold"), level + "\n");
        }
        // The script creates the broker group only if the data directories are missing or this marker exists.
        Files.createFile(directory.resolve("bootstrap-unfinished"));
    }

    /** Starts the servers with the given environment variables, and waits for a leader. */
    void start(Map<String, String> settings) throws Exception {
        ProcessBuilder start = scriptCommand("start", "--nodes", Integer.toString(replicas));
        start.environment().putAll(settings);
        execute(start);
        awaitLeader();
    }

    /** Finds the current leader, to which the other methods then refer. */
    void awaitLeader() throws Exception {
        await("a leader", () -> {
            leader = leader % replicas + 1;
            return scrapeLeader().getOrDefault("argosy_raft_leader", 0.0) == 1;
        });
    }

    Driver openDriver() {
        return new ArgosyDriver(
                new Driver.Setup(endpoints(), Map.of("secretFile", secretFile().toString()), Optional.empty()));
    }

    ResourceUsageMeter resourceUsageMeter() {
        return new ResourceUsageMeter(Optional.of(directory));
    }

    String leaderName() {
        return "broker-" + leader;
    }

    long leaderPid() {
        return Optional.ofNullable(resourceUsageMeter().serverPids().get(leaderName()))
                .orElseThrow();
    }

    /** Returns the leader's metrics. Fails if the leader has changed, which would distort the results. */
    Map<String, Double> leaderMetrics() throws IOException, InterruptedException {
        Map<String, Double> metrics = scrapeLeader();
        if (metrics.getOrDefault("argosy_raft_leader", 0.0) != 1) {
            throw new IOException("replica " + leader + " has lost its leadership; see the logs in " + workDirectory);
        }
        return metrics;
    }

    private Map<String, Double> scrapeLeader() throws IOException, InterruptedException {
        return ReplicaMetricsScraper.read(Integer.toString(port(leader) + 3));
    }

    int port(int replica) {
        return basePort + 10 * replica;
    }

    Path secretFile() {
        return directory.resolve("cluster.secret");
    }

    private String endpoints() {
        return "127.0.0.1:" + basePort;
    }

    /** Runs {@code scripts/cluster.sh} on this cluster. */
    void runScript(String... arguments) throws IOException, InterruptedException {
        execute(scriptCommand(arguments));
    }

    private ProcessBuilder scriptCommand(String... arguments) {
        ProcessBuilder command = new ProcessBuilder("scripts/cluster.sh");
        command.command().addAll(List.of(arguments));
        command.command().addAll(List.of("--dir", directory.toString(), "--base-port", Integer.toString(basePort)));
        return command;
    }

    /** Runs {@code runCli} on this cluster, and returns its standard output. */
    String runCli(String... arguments) throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder("scripts/argosy");
        command.command().addAll(List.of(arguments));
        command.command()
                .addAll(List.of(
                        "--endpoints",
                        endpoints(),
                        "--secret-file",
                        secretFile().toString()));
        return execute(command);
    }

    /** Runs a command, and returns its standard output. */
    String execute(ProcessBuilder command) throws IOException, InterruptedException {
        Path output = workDirectory.resolve("command.out");
        Path log = workDirectory.resolve("commands.log");
        Process process = command.redirectOutput(output.toFile())
                .redirectError(Redirect.appendTo(log.toFile()))
                .start();
        if (!process.waitFor(WAIT_MAX.toSeconds(), TimeUnit.SECONDS) || process.exitValue() != 0) {
            process.destroyForcibly();
            throw new IOException(String.join(" ", command.command()) + " failed; see " + log);
        }
        return Files.readString(output);
    }

    /** Polls until the condition holds, and fails after two minutes. */
    static void await(String what, Callable<Boolean> condition) throws Exception {
        long startNanos = System.nanoTime();
        while (!condition.call()) {
            if (System.nanoTime() - startNanos > WAIT_MAX.toNanos()) {
                throw new IOException("timed out while waiting for " + what);
            }
            DeadlineSleeper.sleepSeconds(POLL_SECONDS);
        }
    }

    @Override
    public void close() throws IOException {
        if (Files.exists(directory.resolve("cluster.env"))) {
            try {
                runScript("stop");
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while stopping the cluster in " + directory, e);
            }
        }
        if (Files.exists(directory.resolve("logs"))) {
            Path kept = workDirectory.resolve(directory.getFileName() + "-logs");
            delete(kept);
            Files.move(directory.resolve("logs"), kept);
        }
        delete(directory);
    }

    /** Deletes a file or a directory with its contents, if it exists. */
    static void delete(Path tree) throws IOException {
        if (Files.exists(tree)) {
            try (Stream<Path> files = Files.walk(tree)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
