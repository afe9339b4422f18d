package io.argosy.chaos.flood;

import static io.argosy.chaos.flood.FloodWorkload.FLOOD_TOPIC;
import static io.argosy.chaos.flood.FloodWorkload.QUIET_TOPIC;
import static io.argosy.chaos.flood.FloodWorkload.RESERVED_SPACE_TOPIC;

import io.argosy.chaos.LeaderKillOptions;
import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.RemotingProgramCommand;
import io.argosy.chaos.RunDirectoryCleaner;
import io.argosy.chaos.ScenarioReport;
import io.argosy.chaos.TestClusterOptions;
import io.argosy.chaos.history.AnomalyCollector;
import io.argosy.chaos.history.FloodHistoryChecker;
import io.argosy.chaos.history.GuaranteeViolation;
import io.argosy.client.ArgosyClient;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The chaos test for retention (scenario S17). The seed determines the quiet messages, the moments of the leader
 * kills, and the replica that is replaced.
 *
 * <p>The run has two sets of consumer groups:
 * the first reads from an original replica, and the second from the replica that joined from a snapshot.
 */
@Command(name = "flood", description = "Floods the log with messages of 32 KiB.", mixinStandardHelpOptions = true)
public final class FloodRun implements Callable<Integer> {

    public static final String SCENARIO = "S17";

    static final int NEW_REPLICA = 4;

    private static final Duration SPACE_RELEASE_TIMEOUT = Duration.ofSeconds(60);

    private final PrintStream out;
    private final ScenarioReport report;
    private final FloodHistoryChecker checker =
            new FloodHistoryChecker(Map.of(RESERVED_SPACE_TOPIC, FloodWorkload.RESERVED_SPACE_BYTES));
    private final List<Integer> members = new ArrayList<>(List.of(1, 2, 3));

    private long floodMessageCount;

    @Mixin
    private TestClusterOptions clusterOptions = new TestClusterOptions();

    @Mixin
    private LeaderKillOptions options = new LeaderKillOptions();

    /** @param out the stream for progress and the final result */
    public FloodRun(PrintStream out) {
        this.out = out;
        this.report = new ScenarioReport(SCENARIO, out);
    }

    public static void main(String[] args) {
        System.exit(new CommandLine(new FloodRun(System.out)).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        return run(Map.of()) ? 0 : 1;
    }

    /** Runs the scenario on brokers with a planted fault, which the environment selects, and returns the violations. */
    public static AnomalyCollector runWithFault(
            PrintStream out, TestClusterOptions clusterOptions, int rate, long seed, Map<String, String> environment)
            throws IOException, InterruptedException {
        FloodRun run = new FloodRun(out);
        run.clusterOptions = clusterOptions;
        run.options = LeaderKillOptions.of(rate, seed);
        run.run(environment);
        return run.checker.anomalies();
    }

    private boolean run(Map<String, String> additionalEnvironment) throws IOException, InterruptedException {
        if (!RemotingProgramCommand.isAvailable(clusterOptions.home())) {
            out.println("S17 needs the libraries of the RocketMQ remoting client; scripts/verify.sh fetches them");
            return false;
        }
        Map<String, String> environment = new HashMap<>(additionalEnvironment);
        environment.put("ARGOSY_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        environment.put("ARGOSY_RAFT_SEGMENT_SIZE", "1MiB");
        environment.put("ARGOSY_RAFT_MAX_BYTES", (FloodWorkload.LOG_BYTES >> 20) + "MiB");
        out.printf(
                Locale.ROOT,
                "S17, a flood beside two quiet topics%nseed %d, up to %d messages/s%n",
                options.seed(),
                options.rate());
        try (ProcessCluster cluster = clusterOptions.cluster(environment)) {
            RunDirectoryCleaner.delete(cluster.directory().resolve("report.html"));
            RunDirectoryCleaner.delete(cluster.directory().resolve("result.json"));
            try {
                start(cluster);
                floodAndRead(cluster);
            } catch (ExecutionException | RuntimeException e) {
                report.require(false, "the run was aborted: " + e);
            }
            return reportVerdict(cluster.directory());
        }
    }

    private static void start(ProcessCluster cluster) {
        cluster.start();
        createTopic(cluster, FLOOD_TOPIC);
        createTopic(cluster, QUIET_TOPIC);
        String reserve = (FloodWorkload.RESERVED_SPACE_BYTES >> 20) + "MiB";
        createTopic(cluster, RESERVED_SPACE_TOPIC, "--when-full", "refuse", "--reserve", reserve);
    }

    private static void createTopic(ProcessCluster cluster, String topic, String... options) {
        List<String> words = new ArrayList<>(List.of("topic", "create", topic, "--timeout", "1m"));
        words.addAll(List.of("--queues", Integer.toString(FloodWorkload.QUEUES)));
        words.addAll(List.of(options));
        cluster.runCli(words.toArray(String[]::new));
    }

    private void floodAndRead(ProcessCluster cluster) throws InterruptedException, ExecutionException {
        SplittableRandom random = new SplittableRandom(options.seed());
        BacklogReaders readers = new BacklogReaders(cluster, clusterOptions.home(), checker);
        try (ArgosyClient client =
                        ArgosyClient.builder().endpoints(cluster.endpoints()).build();
                FloodWorkload load = new FloodWorkload(cluster, client, checker, random.split())) {
            load.sendFirstMessages();
            readers.readAll("first", "second");
            report.print("all consumer groups have read the first messages and stopped");

            load.start(options.rate());
            injectFaults(cluster, load, random);
            load.finish();
            floodMessageCount = load.floodMessageCount();
            report.print(String.format(Locale.ROOT, "the flood has filled the log %.1f times", load.logFillRatio()));
            checkThatMessagesWereMoved(cluster);

            readFromReplica(cluster, readers, members.get(0), "first");
            readFromReplica(cluster, readers, NEW_REPLICA, "second");
            if (checker.anomalies().isEmpty()) {
                checkThatSpaceIsReleased(cluster, load);
            }
        }
    }

    /** The first trim happens at 0.75 fills, so every kill can interrupt a history job. */
    private void injectFaults(ProcessCluster cluster, FloodWorkload load, SplittableRandom random) {
        long endMillis = System.currentTimeMillis() + 1_000L * options.seconds();
        load.awaitLogFilledTimes(0.7 + random.nextDouble(0.5));
        killLeader(cluster, load);

        load.awaitLogFilledTimes(2 + random.nextDouble(0.5));
        int leader = cluster.awaitReadyLeader(members);
        int follower = members.stream().filter(id -> id != leader).toList().get(random.nextInt(2));
        cluster.kill(follower);
        cluster.replaceReplica(follower, NEW_REPLICA);
        members.remove(Integer.valueOf(follower));
        members.add(NEW_REPLICA);
        report.countFault("MEMBERS");
        report.print("replaced replica " + follower + " with replica " + NEW_REPLICA);
        report.require(
                cluster.readLog(NEW_REPLICA).contains("a snapshot is installed"), "the new replica needed no snapshot");

        do {
            load.awaitLogFilledTimes(load.logFillRatio() + 0.2 + random.nextDouble(0.5));
            killLeader(cluster, load);
        } while (load.logFillRatio() < FloodWorkload.TIMES_TO_FILL_LOG - 1 || System.currentTimeMillis() < endMillis);
        load.awaitLogFilledTimes(FloodWorkload.TIMES_TO_FILL_LOG);
    }

    private void killLeader(ProcessCluster cluster, FloodWorkload load) {
        int leader = cluster.awaitReadyLeader(members);
        cluster.kill(leader);
        report.countLeaderKill();
        report.print(String.format(
                Locale.ROOT, "killed the leader, replica %d, after %.1f fills", leader, load.logFillRatio()));
        cluster.restart(leader);
        PollingWaiter.await("replica " + leader + " is ready", () -> cluster.isReady(leader));
    }

    /** Ensures that the run has tested what it is meant to test. */
    private void checkThatMessagesWereMoved(ProcessCluster cluster) {
        report.require(
                checker.hasFilledReservedSpace(RESERVED_SPACE_TOPIC),
                "no send to " + RESERVED_SPACE_TOPIC + " was rejected");
        int leader = cluster.awaitReadyLeader(members);
        for (String topic : List.of(QUIET_TOPIC, RESERVED_SPACE_TOPIC)) {
            long bytes = movedBytes(cluster, leader, topic);
            report.print(String.format(Locale.ROOT, "%s has %,d bytes in history files", topic, bytes));
            report.require(bytes > 0, "no message of " + topic + " was moved");
        }
    }

    private void readFromReplica(ProcessCluster cluster, BacklogReaders readers, int replica, String groups)
            throws InterruptedException, ExecutionException {
        PollingWaiter.await("replica " + replica + " becomes the leader", () -> {
            if (!cluster.isLeader(replica)) {
                cluster.cliResult("raft", "transfer", "--timeout", "30s", "--to", Integer.toString(replica));
            }
            return cluster.isLeader(replica);
        });
        long term = cluster.term(replica);
        readers.readAll(groups);
        report.require(
                cluster.term(replica) == term, "replica " + replica + " lost its leadership while consumers read");
        report.print("the " + groups + " consumer groups have read from replica " + replica);
    }

    private void checkThatSpaceIsReleased(ProcessCluster cluster, FloodWorkload load) {
        // This precedes the next send, which can start a cut of the read messages.
        for (String topic : List.of(QUIET_TOPIC, RESERVED_SPACE_TOPIC)) {
            report.require(movedBytes(cluster, NEW_REPLICA, topic) > 0, "reading has deleted the messages of " + topic);
        }
        report.require(
                PollingWaiter.waitUntil(SPACE_RELEASE_TIMEOUT, load::isReservedTopicWritable),
                RESERVED_SPACE_TOPIC + " rejects sends after all consumer groups have read it");
        for (String topic : List.of(QUIET_TOPIC, RESERVED_SPACE_TOPIC)) {
            report.require(cluster.cliSucceeds("topic", "truncate", topic, "--yes"), "the truncation has failed");
            report.require(
                    PollingWaiter.waitUntil(
                            SPACE_RELEASE_TIMEOUT,
                            () -> members.stream().allMatch(id -> movedBytes(cluster, id, topic) == 0)),
                    topic + " has messages in history files after it was truncated");
        }
    }

    private static long movedBytes(ProcessCluster cluster, int replica, String topic) {
        String metrics = cluster.metrics(replica);
        if (metrics.isEmpty()) {
            throw new IllegalStateException("replica " + replica + " does not respond");
        }
        return metrics.lines()
                .filter(line -> line.startsWith("argosy_topic_saved_bytes") && line.contains("\"" + topic + "\""))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    /** Prints the result, writes {@code result.json}, and returns whether the run passed. */
    private boolean reportVerdict(Path directory) throws IOException {
        Map<GuaranteeViolation, Long> violations = new EnumMap<>(GuaranteeViolation.class);
        AnomalyCollector anomalies = checker.anomalies();
        anomalies.examples().forEach(example -> violations.put(example.kind(), anomalies.count(example.kind())));
        out.printf(
                Locale.ROOT,
                "%n%,d messages of the flood and %,d quiet messages acknowledged, %,d redeliveries; violations: %s%n",
                floodMessageCount,
                checker.acknowledgedCount(),
                checker.redeliveries(),
                violations.isEmpty() ? "none" : violations);
        checker.anomalies().examples().forEach(example -> out.println(example.kind() + ": " + example.description()));
        long stored = floodMessageCount + checker.acknowledgedCount();
        var totals = new ScenarioReport.Totals(stored, stored, checker.redeliveries(), 0);
        return report.finish(directory, options.seed(), violations, totals);
    }
}
