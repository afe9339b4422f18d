package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.MeasuredCluster.await;
import static io.argosy.benchmarks.harness.MeasuredCluster.delete;

import io.argosy.benchmarks.ProcStatReader;
import io.argosy.benchmarks.ReplicaMetricsScraper;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The processes of one backup benchmark run: a primary cluster with a backup, and optionally three standby replicas.
 * Closing it stops the processes, and deletes their data and the backup. Not thread-safe.
 */
final class BackupBenchmarkCluster implements AutoCloseable {

    static final int REPLICAS = 3;

    /** The value of the metric {@code argosy_backup_state} while the backup is running normally. */
    private static final double STATE_ARCHIVING = 2;

    /**
     * The locations of a run.
     *
     * @param workDirectory the directory for data and logs
     * @param backupDirectory the directory of the backup, which must not exist
     * @param basePort the name server's port; the replicas use the next 80 ports
     */
    record Setup(Path workDirectory, Path backupDirectory, int basePort) {

        /** Returns the locations of a second cluster that runs at the same time, in place of the standby. */
        Setup forSecondCluster() {
            return new Setup(
                    workDirectory.resolve("second"),
                    Path.of(backupDirectory + "-second"),
                    basePort + 10 * (REPLICAS + 1));
        }
    }

    private final Setup setup;
    private final MeasuredCluster primary;
    private final Path standbyDirectory;
    private final Path keyFile;
    private final List<Process> standbys = new ArrayList<>();

    private BackupBenchmarkCluster(Setup setup, int replicas) {
        this.setup = setup;
        primary = new MeasuredCluster(setup.workDirectory.resolve("primary"), setup.basePort, replicas);
        standbyDirectory = setup.workDirectory.resolve("standby");
        keyFile = setup.workDirectory.resolve("backup.key");
    }

    /** Starts the primary cluster with an encrypted backup that is configured, but not enabled. */
    static BackupBenchmarkCluster start(Setup setup, String logSize, int replicas) throws Exception {
        return start(setup, logSize, replicas, Map.of("ARGOSY_BACKUP_URL", "file:" + setup.backupDirectory));
    }

    /** Like the other method, with the environment variables that select the store. */
    static BackupBenchmarkCluster start(Setup setup, String logSize, int replicas, Map<String, String> store)
            throws Exception {
        BackupBenchmarkCluster cluster = new BackupBenchmarkCluster(setup, replicas);
        try {
            cluster.startPrimary(logSize, store);
            return cluster;
        } catch (Exception e) {
            try (cluster) {
                throw e;
            }
        }
    }

    private void startPrimary(String logSize, Map<String, String> store) throws Exception {
        Files.createDirectories(setup.workDirectory);
        primary.runCli("backup", "keygen", keyFile.toString());
        Map<String, String> settings = new HashMap<>(store);
        settings.put("ARGOSY_RAFT_MAX_BYTES", logSize);
        settings.put("ARGOSY_BACKUP_KEY_FILE", keyFile.toString());
        primary.start(settings);
    }

    MeasuredCluster primary() {
        return primary;
    }

    /** Fails if the leader has changed or the backup has missed log entries, which would distort the results. */
    Map<String, Double> leaderMetrics() throws IOException, InterruptedException {
        Map<String, Double> metrics = primary.leaderMetrics();
        if (metrics.getOrDefault("argosy_backup_gaps_total", 0.0) > 0) {
            throw new IOException("the backup was slower than the load, and has a gap");
        }
        return metrics;
    }

    double leaderMetric(String name) throws IOException, InterruptedException {
        return Optional.ofNullable(leaderMetrics().get(name))
                .orElseThrow(() -> new IOException("the leader has no metric " + name));
    }

    /** Returns the CPU time that the primary cluster's processes have used. */
    double serverCpuSeconds() {
        return primary.resourceUsageMeter().serverPids().values().stream()
                .mapToDouble(pid ->
                        ProcStatReader.ofThisMachine().processCpuSeconds(pid).orElseThrow())
                .sum();
    }

    double leaderPeakMebibytes() {
        return peakMebibytes(primary.leaderPid());
    }

    /** Enables the backup, and waits until it has uploaded the existing log. */
    void enableBackup() throws Exception {
        primary.runCli("backup", "enable");
        await("the first checkpoint of the backup", () -> leaderMetric("argosy_backup_state") == STATE_ARCHIVING);
    }

    /** Disables the backup, without deleting the files in the backup directory. */
    void disableBackup() {
        primary.runCli("backup", "disable", "--yes");
    }

    /** Kills all replicas of the primary cluster at once. The cluster's name server keeps running. */
    void killPrimary() {
        primary.runScript("kill", "all");
    }

    /** Starts three empty replicas, which replay the backup and then follow it. */
    void startStandby(String logSize) throws IOException {
        Files.createDirectories(standbyDirectory);
        for (int replica = 1; replica <= REPLICAS; replica++) {
            Path config = standbyDirectory.resolve("broker-" + replica + ".yaml");
            Files.writeString(
                    config,
                    String.join(
                            "\n",
                            "group: g1",
                            "hosts: [" + standbyAddress(1, 0) + ", " + standbyAddress(2, 0) + ", "
                                    + standbyAddress(3, 0) + "]",
                            "self: " + replica,
                            "dataDir: " + quoteYaml(standbyDirectory.resolve("broker-" + replica)),
                            "secretFile: " + quoteYaml(primary.secretFile()),
                            "namesrv: 127.0.0.1:" + (setup.basePort + 1),
                            "raft: {maxBytes: " + logSize + "}",
                            "backup: {url: " + quoteYaml("file:" + setup.backupDirectory) + ", keyFile: "
                                    + quoteYaml(keyFile) + "}",
                            "restore: {from: " + quoteYaml("file:" + setup.backupDirectory) + "}"));
            standbys.add(new ProcessBuilder("scripts/argosy", "broker", "--config", config.toString())
                    .redirectErrorStream(true)
                    .redirectOutput(Redirect.appendTo(setup.workDirectory
                            .resolve("standby-" + replica + ".log")
                            .toFile()))
                    .start());
        }
    }

    /** Returns how far a standby replica has replayed the backup, or empty if the replay has not begun. */
    Optional<ReplayProgress> standbyProgress(int replica) throws IOException, InterruptedException {
        if (!standbys.get(replica - 1).isAlive()) {
            throw new IOException("standby replica " + replica + " has exited; see its log in " + setup.workDirectory);
        }
        return ReplicaMetricsScraper.readiness(Integer.toString(standbyPort(replica, 3)))
                .flatMap(ReplayProgress::parse);
    }

    double standbyPeakMebibytes(int replica) {
        return peakMebibytes(standbys.get(replica - 1).pid());
    }

    /** Runs {@code argosy backup promote --take-over} in a new process, as an operator would, and returns its JSON output. */
    String promoteStandby() throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder(
                "scripts/argosy",
                "backup",
                "promote",
                "--admin",
                standbyAddress(1, 2),
                "--take-over",
                "--yes",
                "-o",
                "json");
        command.environment().put("ARGOSY_ENDPOINTS", primary.endpoints());
        command.environment().put("ARGOSY_SECRET_FILE", primary.secretFile().toString());
        Path output = setup.workDirectory.resolve("promote.json");
        Path log = setup.workDirectory.resolve("promote.log");
        Process process = command.redirectOutput(output.toFile())
                .redirectError(log.toFile())
                .start();
        if (!process.waitFor(2, TimeUnit.MINUTES) || process.exitValue() != 0) {
            process.destroyForcibly();
            throw new IOException("the promotion failed; see " + log);
        }
        return Files.readString(output);
    }

    /** Kills the standby replicas, and deletes their data. */
    void deleteStandby() throws IOException {
        standbys.forEach(Process::destroyForcibly);
        standbys.forEach(process -> process.onExit().join());
        standbys.clear();
        delete(standbyDirectory);
    }

    @Override
    public void close() throws IOException {
        deleteStandby();
        primary.close();
        delete(keyFile);
        delete(setup.backupDirectory);
    }

    private static double peakMebibytes(long pid) {
        return ProcStatReader.ofThisMachine()
                .peakResidentMebibytes(pid)
                .orElseThrow(() -> new IllegalStateException("process " + pid + " has exited"));
    }

    private String standbyAddress(int replica, int portOffset) {
        return "127.0.0.1:" + standbyPort(replica, portOffset);
    }

    private int standbyPort(int replica, int portOffset) {
        return primary.replicaPort(REPLICAS + replica) + portOffset;
    }

    static String quoteYaml(Object yamlValue) {
        return "'" + yamlValue.toString().replace("'", "''") + "'";
    }
}
