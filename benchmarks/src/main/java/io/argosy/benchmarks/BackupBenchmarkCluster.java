package io.argosy.benchmarks;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The processes of one backup benchmark run: a primary cluster that {@code scripts/cluster.sh} starts, and optionally
 * three standby replicas. It uses only commands, metrics and health checks, as an operator would. Closing it kills the
 * processes and deletes their data and the backup. Not thread-safe.
 */
final class BackupBenchmarkCluster implements AutoCloseable {

    static final int REPLICAS = 3;

    private static final Duration WAIT_MAX = Duration.ofMinutes(2);
    private static final double POLL_SECONDS = 0.2;

    /** The value of the metric {@code argosy_backup_state} while the backup is running normally. */
    private static final double ARCHIVING = 2;

    /**
     * The locations of a run.
     *
     * @param work the directory for data and logs
     * @param backup the directory of the backup, which must not exist
     * @param basePort the name server's port; the replicas use the next 70 ports
     */
    record Setup(Path work, Path backup, int basePort) {}

    private final Setup setup;
    private final Path primary;
    private final Path standby;
    private final Path keyFile;
    private final Path log;
    private final List<Process> standbys = new ArrayList<>();
    private int leader;

    private BackupBenchmarkCluster(Setup setup) {
        this.setup = setup;
        primary = setup.work.resolve("primary");
        standby = setup.work.resolve("standby");
        keyFile = setup.work.resolve("backup.key");
        log = setup.work.resolve("commands.log");
    }

    /** Starts the primary cluster with an encrypted backup that is configured, but not enabled. */
    static BackupBenchmarkCluster start(Setup setup, String logSize) throws Exception {
        BackupBenchmarkCluster cluster = new BackupBenchmarkCluster(setup);
        try {
            cluster.startPrimary(logSize);
            return cluster;
        } catch (Exception e) {
            try (cluster) {
                throw e;
            }
        }
    }

    private void startPrimary(String logSize) throws Exception {
        execute(new ProcessBuilder("scripts/argosy", "backup", "keygen", keyFile.toString()));
        ProcessBuilder start = clusterScript("start");
        start.environment()
                .putAll(Map.of(
                        "ARGOSY_RAFT_MAX_BYTES",
                        logSize,
                        "ARGOSY_BACKUP_URL",
                        "file:" + setup.backup,
                        "ARGOSY_BACKUP_KEY_FILE",
                        keyFile.toString()));
        execute(start);
        await("a leader", () -> {
            leader = leader % REPLICAS + 1;
            return scrapeLeader().getOrDefault("argosy_raft_leader", 0.0) == 1;
        });
    }

    Driver openDriver() {
        return new ArgosyDriver(
                new Driver.Setup(endpoints(), Map.of("secretFile", secretFile().toString()), Optional.empty()));
    }

    ResourceUsageMeter meter() {
        return new ResourceUsageMeter(Optional.of(primary));
    }

    String leaderName() {
        return "broker-" + leader;
    }

    /**
     * Returns the leader's metrics. Fails if the leader has changed, or if the backup has missed some log entries.
     * Either event would distort the benchmark results.
     */
    Map<String, Double> leaderMetrics() throws IOException, InterruptedException {
        Map<String, Double> metrics = scrapeLeader();
        if (metrics.getOrDefault("argosy_raft_leader", 0.0) != 1) {
            throw new IOException("replica " + leader + " has lost its leadership; see the logs in " + setup.work);
        }
        if (metrics.getOrDefault("argosy_backup_gaps_total", 0.0) > 0) {
            throw new IOException("the backup was slower than the load, and has a gap");
        }
        return metrics;
    }

    double leaderMetric(String name) throws IOException, InterruptedException {
        return Optional.ofNullable(leaderMetrics().get(name))
                .orElseThrow(() -> new IOException("the leader has no metric " + name));
    }

    private Map<String, Double> scrapeLeader() throws IOException, InterruptedException {
        return ReplicaMetricsScraper.read(Integer.toString(port(leader) + 3));
    }

    double leaderPeakMebibytes() {
        return peakMebibytes(
                Optional.ofNullable(meter().servers().get(leaderName())).orElseThrow());
    }

    /** Enables the backup, and waits until it has uploaded the existing log. */
    void enableBackup() throws Exception {
        argosy("backup", "enable");
        await("the first checkpoint of the backup", () -> leaderMetric("argosy_backup_state") == ARCHIVING);
    }

    /** Disables the backup, without deleting the files in the backup directory. */
    void disableBackup() throws IOException, InterruptedException {
        argosy("backup", "disable", "--yes");
    }

    void deleteBackup() throws IOException {
        delete(setup.backup);
    }

    /** Kills all replicas of the primary cluster at once. The cluster's name server keeps running. */
    void killPrimary() throws IOException, InterruptedException {
        execute(clusterScript("kill", "all"));
    }

    /**
     * Starts a standby cluster of three empty replicas. They replay the existing backup, and then keep replaying
     * the entries that are added to it.
     */
    void startStandby(String logSize) throws IOException {
        Files.createDirectories(standby);
        for (int replica = 1; replica <= REPLICAS; replica++) {
            Path config = standby.resolve("broker-" + replica + ".yaml");
            Files.writeString(
                    config,
                    String.join(
                            "\n",
                            "group: g1",
                            "hosts: [" + standbyAddress(1, 0) + ", " + standbyAddress(2, 0) + ", "
                                    + standbyAddress(3, 0) + "]",
                            "self: " + replica,
                            "dataFolder: " + quoted(standby.resolve("broker-" + replica)),
                            "secretFile: " + quoted(secretFile()),
                            "namesrv: 127.0.0.1:" + (setup.basePort + 1),
                            "raft: {maxBytes: " + logSize + "}",
                            "backup: {url: " + quoted("file:" + setup.backup) + ", keyFile: " + quoted(keyFile) + "}",
                            "restore: {from: " + quoted("file:" + setup.backup) + "}"));
            standbys.add(new ProcessBuilder("scripts/argosy", "broker", "--config", config.toString())
                    .redirectErrorStream(true)
                    .redirectOutput(Redirect.appendTo(
                            setup.work.resolve("standby-" + replica + ".log").toFile()))
                    .start());
        }
    }

    /** Returns how far a standby replica has replayed the backup, or empty if the replay has not begun. */
    Optional<ReplayProgress> standbyProgress(int replica) throws IOException, InterruptedException {
        if (!standbys.get(replica - 1).isAlive()) {
            throw new IOException("standby replica " + replica + " has exited; see its log in " + setup.work);
        }
        return ReplicaMetricsScraper.readiness(Integer.toString(port(REPLICAS + replica) + 3))
                .flatMap(ReplayProgress::parse);
    }

    double standbyPeakMebibytes(int replica) {
        return peakMebibytes(standbys.get(replica - 1).pid());
    }

    /**
     * Promotes the standby cluster to primary with {@code argosy backup promote --take-over}, and returns that
     * command's JSON output.
     */
    String promoteStandby() throws IOException, InterruptedException {
        return argosy("backup", "promote", "--admin", standbyAddress(1, 2), "--take-over", "--yes", "-o", "json");
    }

    /** Kills the standby replicas, and deletes their data. */
    void deleteStandby() throws IOException {
        standbys.forEach(Process::destroyForcibly);
        standbys.forEach(process -> process.onExit().join());
        standbys.clear();
        delete(standby);
    }

    /** Polls until the condition holds, and fails after two minutes. */
    static void await(String what, Callable<Boolean> condition) throws Exception {
        long startNanos = System.nanoTime();
        while (!condition.call()) {
            if (System.nanoTime() - startNanos > WAIT_MAX.toNanos()) {
                throw new IOException("timed out while waiting for " + what);
            }
            DeadlineSleeper.seconds(POLL_SECONDS);
        }
    }

    @Override
    public void close() throws IOException {
        deleteStandby();
        if (Files.exists(primary.resolve("cluster.env"))) {
            try {
                execute(clusterScript("stop"));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while stopping the cluster in " + primary, e);
            }
        }
        if (Files.exists(primary.resolve("logs"))) {
            delete(setup.work.resolve("primary-logs"));
            Files.move(primary.resolve("logs"), setup.work.resolve("primary-logs"));
        }
        delete(primary);
        delete(keyFile);
        deleteBackup();
    }

    private static double peakMebibytes(long pid) {
        return ProcStatReader.ofThisMachine()
                .peakResidentMebibytes(pid)
                .orElseThrow(() -> new IllegalStateException("process " + pid + " has exited"));
    }

    private int port(int replica) {
        return setup.basePort + 10 * replica;
    }

    private String standbyAddress(int replica, int portOffset) {
        return "127.0.0.1:" + (port(REPLICAS + replica) + portOffset);
    }

    private String endpoints() {
        return "127.0.0.1:" + setup.basePort;
    }

    private Path secretFile() {
        return primary.resolve("cluster.secret");
    }

    private static String quoted(Object yamlValue) {
        return "'" + yamlValue.toString().replace("'", "''") + "'";
    }

    private ProcessBuilder clusterScript(String... arguments) {
        ProcessBuilder command = new ProcessBuilder("scripts/cluster.sh");
        command.command().addAll(List.of(arguments));
        command.command().addAll(List.of("--dir", primary.toString(), "--base-port", Integer.toString(setup.basePort)));
        return command;
    }

    private String argosy(String... arguments) throws IOException, InterruptedException {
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
    private String execute(ProcessBuilder command) throws IOException, InterruptedException {
        Path output = setup.work.resolve("command.out");
        Process process = command.redirectOutput(output.toFile())
                .redirectError(Redirect.appendTo(log.toFile()))
                .start();
        if (!process.waitFor(WAIT_MAX.toSeconds(), TimeUnit.SECONDS) || process.exitValue() != 0) {
            process.destroyForcibly();
            throw new IOException(String.join(" ", command.command()) + " failed; see " + log);
        }
        return Files.readString(output);
    }

    private static void delete(Path tree) throws IOException {
        if (Files.exists(tree)) {
            try (Stream<Path> files = Files.walk(tree)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
