package io.argosy.chaos.restore;

import io.argosy.chaos.LeaderKillOptions;
import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.ReplicaAdminConnections;
import io.argosy.chaos.RunDirectoryCleaner;
import io.argosy.chaos.ScenarioReport;
import io.argosy.chaos.TestClusterOptions;
import io.argosy.chaos.history.GuaranteeViolation;
import io.argosy.chaos.restore.RestoreChecker.Expectation;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.DescribeReplicaRequest;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The chaos test for backup and restore (scenario S16). It kills leaders under load, and then restores the cluster to
 * several points in time. The seed determines the messages, the pauses between the kills, and those points in time.
 * Each restored cluster takes over writing the backup from the previous cluster. The name server keeps running
 * throughout.
 */
@Command(name = "restore", mixinStandardHelpOptions = true)
public final class RestoreRun implements Callable<Integer> {

    private static final int RESTORE_COUNT = 3;
    private static final int LEADER_KILLS_MIN = 2;
    private static final int VIOLATION_EXAMPLES_MAX = 10;

    private final PrintStream out;
    private final ScenarioReport report;
    private final Map<GuaranteeViolation, Long> violations = new EnumMap<>(GuaranteeViolation.class);
    private final Set<Expectation> untestedExpectations = EnumSet.allOf(Expectation.class);

    @Mixin
    private TestClusterOptions clusterOptions = new TestClusterOptions();

    @Mixin
    private LeaderKillOptions options = new LeaderKillOptions();

    /** @param out the stream for progress and the final result */
    public RestoreRun(PrintStream out) {
        this.out = out;
        this.report = new ScenarioReport("S16", out);
    }

    public static void main(String[] args) {
        System.exit(new CommandLine(new RestoreRun(System.out)).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        Path directory = clusterOptions.cluster(Map.of()).directory().toAbsolutePath();
        for (String earlier : List.of("backup", "backup.key", "report.html", "result.json")) {
            RunDirectoryCleaner.delete(directory.resolve(earlier));
        }
        String url = "file:" + Files.createDirectories(directory.resolve("backup"));
        Map<String, String> environment = Map.of(
                "ARGOSY_JAVA_OPTS", "-XX:TieredStopAtLevel=1",
                "ARGOSY_BACKUP_URL", url,
                "ARGOSY_BACKUP_KEY_FILE", directory.resolve("backup.key").toString(),
                "ARGOSY_BACKUP_INTERVAL", "200ms",
                "ARGOSY_BACKUP_CHECKPOINT_INTERVAL", "3s");
        out.printf(
                Locale.ROOT,
                "S16, restores after leader failures%nseed %d, %d messages/s%n",
                options.seed(),
                options.rate());
        SplittableRandom random = new SplittableRandom(options.seed());
        try (ProcessCluster cluster = clusterOptions.cluster(environment)) {
            start(cluster, directory);
            RecordingWorkload load = new RecordingWorkload(cluster.endpoints(), options.rate(), random.split());
            List<Long> times;
            try (load) {
                times = killUnderLoad(cluster, load, random);
            }
            for (long time : times) {
                Map<String, String> restoring = new HashMap<>(environment);
                restoring.put("ARGOSY_RESTORE_FROM", url);
                restoring.put("ARGOSY_RESTORE_TO", Instant.ofEpochMilli(time).toString());
                restore(cluster, cluster.withEnvironment(restoring));
                report.countFault("RESTORE");
                check(load.history(), time, RestoredStateReader.read(cluster, awaitLeader(cluster)));
                cluster.runScript("kill", "all");
            }
            String key = directory.resolve("backup.key").toString();
            report.print(cluster.runCli("backup", "verify", "--from", url, "--key-file", key, "--read"));
            return reportVerdict(load, directory) ? 0 : 1;
        }
    }

    private void start(ProcessCluster cluster, Path directory) {
        cluster.runCli("backup", "keygen", directory.resolve("backup.key").toString());
        cluster.start();
        cluster.runCli("topic", "create", RecordingWorkload.TOPIC, "--queues", "4");
        cluster.runCli("backup", "enable");
        PollingWaiter.await(
                "the backup is restorable", () -> backupInfo(cluster).getState() == BackupInfo.State.ARCHIVING);
        report.print("the backup is running");
    }

    /**
     * Kills the leader repeatedly while clients are sending, and finally kills all replicas. Returns three random
     * points in time to restore to, one from each third of that period.
     */
    private List<Long> killUnderLoad(ProcessCluster cluster, RecordingWorkload load, SplittableRandom random) {
        List<Double> fractions = new ArrayList<>();
        for (int i = 0; i < RESTORE_COUNT; i++) {
            fractions.add((i + random.nextDouble()) / RESTORE_COUNT);
        }
        Collections.shuffle(fractions, new Random(random.nextLong()));
        PollingWaiter.await("a send succeeds", () -> load.hasSentAfter(0));
        long firstMillis = System.currentTimeMillis();
        long endMillis = firstMillis + 1_000L * options.seconds();
        for (int kills = 0; kills < LEADER_KILLS_MIN || System.currentTimeMillis() < endMillis; kills++) {
            PollingWaiter.pause(1_000 + random.nextInt(3_000));
            int leader = awaitLeader(cluster);
            cluster.kill(leader);
            report.countLeaderKill();
            report.print("killed the leader, replica " + leader);
            long killedMillis = System.currentTimeMillis();
            cluster.restart(leader);
            PollingWaiter.await("replica " + leader + " is ready", () -> cluster.isReady(leader));
            PollingWaiter.await("a send succeeds", () -> load.hasSentAfter(killedMillis));
        }
        long lastMillis = System.currentTimeMillis();
        PollingWaiter.await("the backup catches up", () -> backupInfo(cluster).getArchivedMillis() > lastMillis);
        cluster.runScript("kill", "all");
        report.print("killed all replicas");
        return fractions.stream()
                .map(fraction -> firstMillis + (long) (fraction * (lastMillis - firstMillis)))
                .toList();
    }

    private void restore(ProcessCluster cluster, ProcessCluster restoring) {
        IntStream.rangeClosed(1, cluster.replicaCount()).forEach(cluster::wipeData);
        // Run the start script in the background. It waits for the client ports, and restored replicas open those only
        // after the "backup promote" command below.
        CompletableFuture<String> started = CompletableFuture.supplyAsync(() -> restoring.runScript("restart", "all"));
        try {
            PollingWaiter.await("the replicas start", () -> started.isDone() || cluster.isAlive(1));
            String admin = "127.0.0.1:" + (cluster.replicaPort(1) + 2);
            report.print(cluster.runCli("backup", "promote", "--admin", admin, "--take-over", "--yes"));
        } finally {
            started.exceptionally(Throwable::toString).thenAccept(report::print).join();
        }
        cluster.runCli("topic", "describe", RecordingWorkload.TOPIC);
    }

    private void check(Collection<RecordedMessage> history, long timeMillis, RestoredState restored) {
        RestoreChecker.Result result = RestoreChecker.check(history, timeMillis, restored);
        report.print("restored to " + Instant.ofEpochMilli(timeMillis) + ": "
                + result.violations().size() + " violations; checked " + result.checkCounts());
        result.violations().stream()
                .limit(VIOLATION_EXAMPLES_MAX)
                .forEach(violation ->
                        report.print(violation.kind() + ": message " + violation.id() + " " + violation.detail()));
        result.violations().forEach(violation -> violations.merge(violation.kind(), 1L, Long::sum));
        untestedExpectations.removeAll(result.checkCounts().keySet());
    }

    private static int awaitLeader(ProcessCluster cluster) {
        return cluster.awaitReadyLeader(
                IntStream.rangeClosed(1, cluster.replicaCount()).boxed().toList());
    }

    private static BackupInfo backupInfo(ProcessCluster cluster) {
        try (ReplicaAdminConnections admin = new ReplicaAdminConnections()) {
            return admin.stubOf(cluster, awaitLeader(cluster))
                    .describeReplica(DescribeReplicaRequest.getDefaultInstance())
                    .getBackup();
        }
    }

    /** Prints the result, writes {@code result.json}, and returns whether the run passed. */
    private boolean reportVerdict(RecordingWorkload load, Path directory) throws IOException {
        long sent = load.history().size();
        long now = System.currentTimeMillis();
        long stored = load.history().stream()
                .filter(message -> message.sendRequest.hadSucceededAt(now))
                .count();
        out.printf(
                Locale.ROOT,
                "%n%,d messages sent, %,d acknowledged, %,d failed requests; violations: %s%n",
                sent,
                stored,
                load.failedRequests(),
                violations.isEmpty() ? "none" : violations);
        report.require(
                untestedExpectations.isEmpty(), "no restore tested " + untestedExpectations + "; use a higher --rate");
        var totals = new ScenarioReport.Totals(sent, stored, 0, sent - stored);
        return report.finish(directory, options.seed(), violations, totals);
    }
}
